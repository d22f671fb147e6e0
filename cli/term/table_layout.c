/* SPDX-License-Identifier: Apache-2.0 */
/* table_layout.c – chooses the visible columns of a table and their widths.
 *
 * Free text is shortened first. Then columns are placed from left to right, skipping
 * those that do not fit. */
#include "cli/term/term.h"

#include "base/minmax.h"

/* Shortened text keeps this width, or this fraction of the terminal if that is more. */
#define LONG_WIDTH_MIN 8
#define LONG_PART      4

/* Limits for TABLE_CUT_COLUMNS. */
#define NARROW_CELL_MAX  24
#define NARROW_TITLE_MAX 12
#define NARROW_CUT_MIN   6

static size_t max(size_t a, size_t b)
{
    return MAX_OF(a, b);
}

static bool is_long(const struct table_field *field)
{
    return field->column->role == TABLE_LONG;
}

static size_t full_width(const struct table *table, const struct table_field *field)
{
    size_t title = display_width(str_from(field->title));
    if (table->overflow == TABLE_CUT_COLUMNS) {
        return max(MIN_OF(title, NARROW_TITLE_MAX),
                   is_long(field) ? field->width
                                  : MIN_OF(field->width, NARROW_CELL_MAX));
    }
    return MIN_OF(max(title, field->width),
                  field->column->kind == OUTPUT_PATH ? SIZE_MAX : TABLE_CELL_WIDTH_MAX);
}

bool table_folds(const struct table *table, const struct table_field *field)
{
    return table->overflow == TABLE_DROP_COLUMNS && table->wanted == NULL
           && field->column->role != TABLE_KEY && table->rows > 1
           && field->filled == table->rows && !field->differs;
}

/* Lower ranks come first. Wide text would leave no room for the other varying values.
 */
static int rank_of(const struct table_field *field)
{
    if (field->column->role != TABLE_RANKED || field->is_objective) {
        return 0;
    }
    if (!field->differs || field->column->kind == OUTPUT_TIME) {
        return 3;
    }
    return field->width > NARROW_CELL_MAX ? 2 : 1;
}

/* The fields that an unlimited terminal would show, at their full widths. */
static struct table_field **candidates(const struct table *table, size_t *len_out)
{
    bool chosen = table->wanted != NULL;
    size_t count = chosen ? table->chosen.len : table->fields.len;
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): pointers are meant */
    struct table_field **list = mem_alloc_array(count + 1, sizeof *list);
    size_t len = 0;
    for (size_t i = 0; i < count; i++) {
        struct table_field *field =
            chosen ? table->chosen.ptr[i] : table->fields.ptr[i];
        bool empty = field->filled == 0 && table->rows > 0;
        if (chosen || (!empty && !table_folds(table, field))) {
            field->shown = full_width(table, field);
            size_t at = len++;
            for (; !chosen && at > 0 && rank_of(list[at - 1]) > rank_of(field); at--) {
                list[at] = list[at - 1];
            }
            list[at] = field;
        }
    }
    *len_out = len;
    return list;
}

/* Shortens free text if the table is wider than the terminal. */
static void shorten(struct table_field **fields, size_t len, size_t width)
{
    size_t total = 0;
    for (size_t i = 0; i < len; i++) {
        total += fields[i]->shown + (i > 0 ? TABLE_GAP : 0);
    }
    for (size_t i = 0; i < len && total > width; i++) {
        if (is_long(fields[i])) {
            fields[i]->shown =
                MIN_OF(fields[i]->shown, max(width / LONG_PART, LONG_WIDTH_MIN));
        }
    }
}

/* Returns the remaining space to the text that was shortened. */
static void
widen(const struct table *table, struct table_field **fields, size_t len, size_t left)
{
    for (size_t i = 0; i < len; i++) {
        if (is_long(fields[i])) {
            size_t more = MIN_OF(full_width(table, fields[i]) - fields[i]->shown, left);
            fields[i]->shown += more;
            left -= more;
        }
    }
}

struct table_field **
table_layout(const struct table *table, size_t *len_out, struct strbuf *omitted)
{
    struct table_field **fields = candidates(table, len_out);
    size_t len = *len_out;
    size_t left = table->width;
    bool cuts = table->overflow == TABLE_CUT_COLUMNS;
    if (left == 0 || table->overflow == TABLE_CUT_LINES) {
        return fields;
    }
    if (!cuts) {
        shorten(fields, len, left);
    }
    size_t placed = 0;
    for (size_t i = 0; i < len; i++) {
        size_t gap = placed > 0 ? TABLE_GAP : 0;
        if (cuts ? left >= gap + NARROW_CUT_MIN : placed == 0) {
            fields[i]->shown = MIN_OF(fields[i]->shown, left - gap);
        }
        if (gap + fields[i]->shown <= left) {
            left -= gap + fields[i]->shown;
            fields[placed++] = fields[i];
        } else {
            strbuf_addf(omitted, "%s%s", omitted->len > 0 ? ", " : "",
                        fields[i]->title);
        }
    }
    widen(table, fields, placed, left);
    *len_out = placed;
    return fields;
}
