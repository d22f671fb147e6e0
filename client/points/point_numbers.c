/* SPDX-License-Identifier: Apache-2.0 */
/* point_numbers.c – passes a table's cells through core/table/column.h. Cells stay
 * strings, because a choice is first compared literally (param_cell.c). */
#include "client/points/internal.h"

struct conversion {
    const struct map_str *used;
    struct map_str places; /* the index + 1 of each column */
    VEC(struct typed_column) columns;
    json_t *names; /* owns the columns' names */
    struct column_context context;
};

/* Whether the text is a choice, not a number. */
static bool is_text_choice(const struct param *param, const char *text)
{
    bool numbers = param->kind != PARAM_CHOICE;
    for (size_t k = 0; k < param->items_len; k++) {
        double number = 0;
        numbers = numbers || value_number(param->items[k], &number);
        if (param->items[k].kind == VALUE_STR
            && strcmp(param->items[k].as.str, text) == 0) {
            return true;
        }
    }
    return !numbers;
}

static struct typed_column *column_named(struct conversion *conversion,
                                         const char *name)
{
    size_t place = (uintptr_t)map_str_get(&conversion->places, str_from(name));
    if (place == 0) {
        json_t *copy = json_string(name);
        const struct param *param = map_str_get(conversion->used, str_from(name));
        struct typed_column column = {
            .name = json_string_value(copy),
            .declared = TABLE_NUMBER,
            .validated = true,
            .integers = param != NULL && param->kind == PARAM_INT,
            .unused = !map_str_has(conversion->used, str_from(name)),
        };
        json_push(conversion->names, copy);
        vec_push(&conversion->columns, column);
        place = conversion->columns.len;
        /* NOLINTNEXTLINE(performance-no-int-to-ptr): the map stores a number */
        (void)map_str_set(&conversion->places, str_from(name), (void *)place);
    }
    return &conversion->columns.ptr[place - 1];
}

/* False: the value cannot be a number. */
static bool cell_of(const struct conversion *conversion,
                    const char *name,
                    const json_t *value,
                    struct table_cell *out)
{
    const struct param *param = map_str_get(conversion->used, str_from(name));
    const char *text = json_string_value(value);
    out->raw = str_from(text);
    out->quoted = false;
    return text != NULL && (param == NULL || !is_text_choice(param, text));
}

static void observe_row(struct conversion *conversion, json_t *row)
{
    const struct table_options *options = conversion->context.options;
    const char *name = NULL;
    json_t *value = NULL;
    void *next = NULL;
    json_object_foreach_safe(row, next, name, value)
    {
        struct table_cell cell;
        bool may_be_number = cell_of(conversion, name, value, &cell);
        if (json_is_string(value) && table_options_is_na(options, str_trim(cell.raw))) {
            (void)json_object_del(row, name);
        } else if (may_be_number) {
            column_observe(column_named(conversion, name), options, &cell, 0);
        }
    }
}

static enum err_code
convert_row(struct conversion *conversion, json_t *row, struct err *err)
{
    const char *name = NULL;
    json_t *value = NULL;
    void *next = NULL;
    json_object_foreach_safe(row, next, name, value)
    {
        struct table_cell cell;
        if (!cell_of(conversion, name, value, &cell)
            || strpbrk(cell.raw.ptr, ".,") == NULL) {
            continue;
        }
        const struct typed_column *column = column_named(conversion, name);
        /* In a table without decimal commas, 64,32 is a list. */
        if (column->unused && column->decimal == ',' && !conversion->context.commas) {
            continue;
        }
        enum err_code code = column_read(column, &conversion->context, &cell, err);
        if (code != ERR_OK) {
            return code;
        }
        if (cell.kind == TABLE_CELL_MISSING) {
            (void)json_object_del(row, name);
        } else if (cell.kind == TABLE_CELL_NUMBER && cell.value.ptr == cell.number) {
            (void)json_string_setn(value, cell.value.ptr, cell.value.len);
        }
    }
    return ERR_OK;
}

enum err_code point_numbers_convert(const struct points_file *file,
                                    const struct map_str *used,
                                    struct err *err)
{
    const struct csv_table *table = &file->table;
    struct conversion conversion = { .used = used,
                                     .names = json_array(),
                                     .context.options = file->options };
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < table->lines.len; i++) {
        observe_row(&conversion, json_array_get(table->rows, i));
    }
    column_decide(conversion.columns.ptr, conversion.columns.len, &conversion.context);
    for (size_t i = 0; i < table->lines.len && code == ERR_OK; i++) {
        code = convert_row(&conversion, json_array_get(table->rows, i), err);
        if (code != ERR_OK) {
            (void)err_wrap(err, "line %zu", table->lines.ptr[i]);
        }
    }
    map_str_fini(&conversion.places);
    vec_fini(&conversion.columns);
    json_decref(conversion.names);
    return code;
}
