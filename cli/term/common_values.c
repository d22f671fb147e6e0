/* SPDX-License-Identifier: Apache-2.0 */
/* common_values.c – lists constant values until the line is full, and counts the
 * rest. */
#include "cli/term/term.h"

#define LINE_BYTES ((size_t)1024 * 1024)

void common_values_init(struct common_values *common, size_t width, const char *end)
{
    *common = (struct common_values){ .width = width,
                                      .end = end,
                                      .line = STRBUF_INIT(LINE_BYTES) };
}

void common_values_add(struct common_values *common,
                       const char *name,
                       const json_t *value,
                       enum output_kind kind)
{
    size_t before = common->line.len;
    strbuf_adds(&common->line, before > 0 ? ", " : "");
    output_clean(name, &common->line);
    strbuf_adds(&common->line, " = ");
    output_cell_as(value, kind, &common->line);
    size_t width = display_width(strbuf_str(&common->line)) + strlen(common->end)
                   + strlen(" and 999 more");
    if (common->width > 0 && width > common->width) {
        strbuf_truncate(&common->line, before);
        common->left++;
    }
}

void common_values_end(struct common_values *common, struct strbuf *out)
{
    strbuf_add_str(out, strbuf_str(&common->line));
    if (common->left > 0) {
        strbuf_addf(out,
                    common->line.len > 0 ? " and %zu more" : "%zu columns are constant",
                    common->left);
    }
    if (common->line.len + common->left > 0) {
        strbuf_addf(out, "%s\n", common->end);
    }
    strbuf_fini(&common->line);
}
