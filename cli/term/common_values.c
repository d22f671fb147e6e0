/* SPDX-License-Identifier: Apache-2.0 */
/* common_values.c – see note.h. Does not know what the values are of. */
#include "cli/term/common_values.h"

#include <string.h>

#include "cli/term/display.h"

#define LINE_BYTES ((size_t)1024 * 1024)

void note_init(struct note *note, size_t width, const char *end)
{
    *note =
        (struct note){ .width = width, .end = end, .line = STRBUF_INIT(LINE_BYTES) };
}

void note_add(struct note *note,
              const char *name,
              const json_t *value,
              enum output_kind kind)
{
    size_t before = note->line.len;
    strbuf_adds(&note->line, before > 0 ? ", " : "");
    output_clean(name, &note->line);
    strbuf_adds(&note->line, " = ");
    output_cell_as(value, kind, &note->line);
    size_t width = display_width(strbuf_str(&note->line)) + strlen(note->end)
                   + strlen(" and 999 more");
    if (note->width > 0 && width > note->width) {
        strbuf_truncate(&note->line, before);
        note->left++;
    }
}

void note_end(struct note *note, struct strbuf *out)
{
    strbuf_add_str(out, strbuf_str(&note->line));
    if (note->left > 0) {
        strbuf_addf(out,
                    note->line.len > 0 ? " and %zu more" : "%zu columns are the same",
                    note->left);
    }
    if (note->line.len + note->left > 0) {
        strbuf_addf(out, "%s\n", note->end);
    }
    strbuf_fini(&note->line);
}
