/* SPDX-License-Identifier: Apache-2.0 */
/* table_layout.c – which columns a screen has room for.
 * Owns the order in which they give way: first long texts get short, then what does not
 * fit is left out, from the left on. Does not know how cells look. */
#include "cli/tables/field.h"

#include "base/mem.h"
#include "cli/term/display.h"

/* Wider cells are cut, also without a screen. */
#define CELL_WIDTH_MAX 60
/* A long text keeps so much, or this part of the screen. */
#define LONG_WIDTH_MIN 8
#define LONG_PART      4
#define GAP            2

static size_t min(size_t a, size_t b)
{
    return a < b ? a : b;
}

static size_t full_width(const struct table_field *field)
{
    size_t title = display_width(str_from(field->title));
    return min(title > field->width ? title : field->width, CELL_WIDTH_MAX);
}

static bool is_long(const struct table *table, const struct table_field *field)
{
    return field_column(table, field)->role == TABLE_LONG;
}

/* Those that are shown if there is room: what was chosen, else what differs. */
static struct table_field **candidates(const struct table *table, size_t *len_out)
{
    bool chosen = table->wanted != NULL;
    size_t max = chosen ? table->chosen.len : table->fields.len;
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): pointers are meant */
    struct table_field **list = mem_alloc_array(max + 1, sizeof *list);
    size_t len = 0;
    for (size_t i = 0; i < max; i++) {
        struct table_field *field =
            chosen ? table->chosen.ptr[i] : table->fields.ptr[i];
        bool key = field_column(table, field)->role == TABLE_KEY;
        bool empty = field->filled == 0 && table->rows > 0;
        if (chosen || (!empty && (key || !field_is_same(table, field)))) {
            list[len++] = field;
        }
    }
    *len_out = len;
    return list;
}

/* Takes the widths that the fields want; gives what all of them need. */
static size_t want(const struct table *table,
                   struct table_field **fields,
                   size_t len,
                   size_t long_max)
{
    size_t total = 0;
    for (size_t i = 0; i < len; i++) {
        size_t width = full_width(fields[i]);
        fields[i]->shown = is_long(table, fields[i]) ? min(width, long_max) : width;
        total += fields[i]->shown + (i > 0 ? GAP : 0);
    }
    return total;
}

/* What is left over goes to the texts that were cut. */
static void
widen(const struct table *table, struct table_field **fields, size_t len, size_t left)
{
    for (size_t i = 0; i < len; i++) {
        if (is_long(table, fields[i])) {
            size_t more = min(full_width(fields[i]) - fields[i]->shown, left);
            fields[i]->shown += more;
            left -= more;
        }
    }
}

struct table_field **
field_layout(const struct table *table, size_t *len_out, struct strbuf *unshown)
{
    size_t len = 0;
    struct table_field **fields = candidates(table, &len);
    size_t width = table->width;
    size_t part =
        width / LONG_PART > LONG_WIDTH_MIN ? width / LONG_PART : LONG_WIDTH_MIN;
    *len_out = len;
    if (want(table, fields, len, CELL_WIDTH_MAX) <= width || width == 0) {
        return fields;
    }
    want(table, fields, len, part);
    size_t used = 0;
    size_t kept = 0;
    for (size_t i = 0; i < len; i++) {
        size_t gap = kept > 0 ? GAP : 0;
        if (kept == 0) {
            fields[i]->shown = min(fields[i]->shown, width);
        }
        if (used + gap + fields[i]->shown <= width) {
            used += gap + fields[i]->shown;
            fields[kept++] = fields[i];
            continue;
        }
        fields[i]->shown = 0;
        strbuf_addf(unshown, "%s%s", unshown->len > 0 ? ", " : "", fields[i]->title);
    }
    widen(table, fields, kept, width - used);
    *len_out = kept;
    return fields;
}
