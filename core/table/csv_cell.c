/* SPDX-License-Identifier: Apache-2.0 */
/* csv_cell.c – quotes and escapes cells as RFC 4180 specifies. */
#include "core/table/table.h"

#include "base/printable.h"

/* Maximum size of one cell. */
#define CELL_BYTES_MAX ((size_t)256 * 1024)

/* A comma asks for quotes under each separator: programs guess which one it is. */
static bool needs_quotes(struct str text, char sep)
{
    for (size_t i = 0; i < text.len; i++) {
        char c = text.ptr[i];
        if (c == '"' || c == '\n' || c == '\r' || c == ',' || c == sep) {
            return true;
        }
    }
    return false;
}

static void add_cell(struct str text, const char *mark, char sep, struct strbuf *out)
{
    if (sep == '\t') {
        strbuf_adds(out, mark);
        printable_add(text, "", out);
        return;
    }
    if (!needs_quotes(text, sep)) {
        strbuf_adds(out, mark);
        strbuf_add_str(out, text);
        return;
    }
    strbuf_addc(out, '"');
    strbuf_adds(out, mark);
    struct str rest = text;
    struct str part;
    for (bool first = true; str_split_next(&rest, '"', &part); first = false) {
        strbuf_adds(out, first ? "" : "\"\"");
        strbuf_add_str(out, part);
    }
    strbuf_addc(out, '"');
}

void csv_cell_add(struct str text, char sep, struct strbuf *out)
{
    add_cell(text, "", sep, out);
}

void csv_cell_add_marked(struct str text, char sep, struct strbuf *out)
{
    add_cell(text, cell_text_needs_mark(text) ? "'" : "", sep, out);
}

void csv_cell_add_json(const json_t *value, char sep, struct strbuf *out)
{
    if (value == NULL || json_is_null(value)) {
        return;
    }
    if (json_is_string(value)) {
        csv_cell_add_marked(str_from(json_string_value(value)), sep, out);
        return;
    }
    struct strbuf text = STRBUF_INIT(CELL_BYTES_MAX);
    json_emit(value, &text, false);
    csv_cell_add_marked(strbuf_str(&text), sep, out);
    strbuf_fini(&text);
}
