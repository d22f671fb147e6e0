/* SPDX-License-Identifier: Apache-2.0 */
/* cell_text.c – recognises text that a spreadsheet would run as a formula.
 *
 * Leading spaces, control characters and quotes are no protection, because some
 * programs drop them. The full-width forms of the operators count too. */
#include "core/table/table.h"

/* Apostrophes in front change nothing here, which is what makes the mark reversible. */
static bool looks_like_formula(struct str text)
{
    static const char *const wide[] = {
        "\xef\xbc\x9d", /* U+FF1D = */
        "\xef\xbc\x8b", /* U+FF0B + */
        "\xef\xbc\x8d", /* U+FF0D - */
        "\xef\xbc\xa0", /* U+FF20 @ */
    };
    size_t at = 0;
    while (at < text.len && text.ptr[at] != '\0'
           && strchr("=+-@\t\r\n", text.ptr[at]) == NULL) {
        unsigned char c = (unsigned char)text.ptr[at];
        if (c > ' ' && c != '\'' && c != '"') {
            struct str rest = str_sub(text, at, text.len);
            bool found = false;
            for (size_t i = 0; i < ARRAY_LEN(wide) && c >= 0x80; i++) {
                found = found || str_starts(rest, str_from(wide[i]));
            }
            return found;
        }
        at++;
    }
    return at < text.len;
}

static bool is_number(struct str text)
{
    double value = 0;
    enum err_code code = num_parse_f64_ext(text, &value);
    return code == ERR_OK || code == ERR_TOOBIG;
}

bool cell_text_needs_mark(struct str text)
{
    return looks_like_formula(text) && !is_number(text);
}

struct str cell_text_unmark(struct str cell)
{
    bool marked = cell.len > 0 && cell.ptr[0] == '\'' && looks_like_formula(cell);
    return str_sub(cell, marked ? 1 : 0, cell.len);
}
