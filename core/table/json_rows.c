/* SPDX-License-Identifier: Apache-2.0 */
/* json_rows.c – converts the common JSON layouts of tables to rows.
 *
 * A single object is either one row or a container of all rows. It is a container if
 * one of its values is a list of objects, because a row has only scalars and lists
 * of scalars. */
#include "core/table/table.h"

#include "base/json_view.h"
#include "base/loose_json.h"

#define BYTES_MAX ((size_t)512 * 1024 * 1024)

static enum err_code
add_row(struct csv_table *table, json_t *row, size_t place, struct err *err)
{
    if (!json_is_object(row)) {
        return err_set(err, ERR_INVALID, "expected a JSON object");
    }
    json_push(table->rows, json_incref(row));
    vec_push(&table->lines, place);
    return ERR_OK;
}

static enum err_code parse(struct str text, json_t **out, struct err *err)
{
    static const struct json_limits limits = { BYTES_MAX, JSON_DEPTH_MAX };
    return json_parse_within(text, &limits, out, err);
}

/* ---- one after another ---- */

/* Length of the object that the text starts with, or else of its first line. */
static size_t value_len(struct str text)
{
    size_t len = text.ptr[0] == '{' ? json_view_collection_len(text) : 0;
    return len > 0 ? len : str_chr(text, '\n');
}

/* Says what is wrong with the value, with its line in the file. */
static enum err_code explain_parse(struct str text, size_t line, struct err *err)
{
    AUTO_STRBUF struct strbuf padded = STRBUF_INIT(2 * BYTES_MAX);
    json_t *never = NULL;
    for (size_t i = 1; i < line; i++) {
        strbuf_addc(&padded, '\n');
    }
    strbuf_add_str(&padded, text);
    enum err_code code = parse(strbuf_str(&padded), &never, err);
    json_decref(never);
    return code;
}

static enum err_code
read_values(struct str text, struct csv_table *table, struct err *err)
{
    size_t line = 1;
    for (size_t at = 0; at < text.len;) {
        if (strchr(" \t\r\n", text.ptr[at]) != NULL) {
            line += text.ptr[at++] == '\n' ? 1u : 0u;
            continue;
        }
        AUTO_JSON json_t *row = NULL;
        struct str rest = str_sub(text, at, text.len);
        size_t len = value_len(rest);
        if (parse(str_sub(rest, 0, len), &row, NULL) != ERR_OK) {
            return explain_parse(str_sub(rest, 0, len), line, err);
        }
        enum err_code code = add_row(table, row, line, err);
        if (code != ERR_OK) {
            (void)err_wrap(err, "line %zu", line);
            return code;
        }
        for (size_t end = at + len; at < end; at++) {
            line += text.ptr[at] == '\n' ? 1u : 0u;
        }
    }
    return ERR_OK;
}

/* ---- all in one ---- */

static enum err_code
add_items(const json_t *items, struct csv_table *table, struct err *err)
{
    for (size_t i = 0; i < json_array_size(items); i++) {
        enum err_code code = add_row(table, json_array_get(items, i), i + 1, err);
        if (code != ERR_OK) {
            (void)err_wrap(err, "item %zu", i + 1);
            return code;
        }
    }
    return ERR_OK;
}

/* The longest member that is a list of objects; NULL: none. */
static json_t *list_within(json_t *object)
{
    json_t *found = NULL;
    const char *name = NULL;
    json_t *value = NULL;
    json_object_foreach(object, name, value)
    {
        size_t len = json_array_size(value);
        bool objects = len > json_array_size(found);
        for (size_t i = 0; i < len && objects; i++) {
            objects = json_is_object(json_array_get(value, i));
        }
        found = objects ? value : found;
    }
    return found;
}

/* {"columns": ["lr"], "data": [[0.1]]}; NULL: it is something else. New reference. */
static json_t *rows_of_split(const json_t *object)
{
    const json_t *names = json_object_get(object, "columns");
    const json_t *data = json_object_get(object, "data");
    if (!json_is_array(names) || !json_is_array(data)) {
        return NULL;
    }
    json_t *rows = json_array();
    for (size_t i = 0; i < json_array_size(data); i++) {
        json_t *row = json_object();
        for (size_t k = 0; k < json_array_size(names); k++) {
            const char *name = json_string_value(json_array_get(names, k));
            json_t *cell = json_array_get(json_array_get(data, i), k);
            if (name != NULL && cell != NULL) {
                json_put(row, name, json_incref(cell));
            }
        }
        json_push(rows, row);
    }
    return rows;
}

/* Whether each member is a column, its cells named by the numbers of their rows. */
static bool has_columns(json_t *object)
{
    const char *name = NULL;
    json_t *column = NULL;
    size_t len = 0;
    json_object_foreach(object, name, column)
    {
        const char *row = json_object_iter_key(json_object_iter(column));
        int64_t number = 0;
        len = len == 0 ? json_object_size(column) : len;
        if (row == NULL || json_object_size(column) != len
            || num_parse_i64(str_from(row), &number) != ERR_OK) {
            return false;
        }
    }
    return len > 0;
}

/* {"lr": {"0": 0.1}, "loss": {"0": 0.5}}. New reference. */
static json_t *rows_of_columns(json_t *object)
{
    AUTO_JSON json_t *by_number = json_object();
    json_t *rows = json_array();
    const char *name = NULL;
    json_t *column = NULL;
    json_object_foreach(object, name, column)
    {
        const char *number = NULL;
        json_t *cell = NULL;
        json_object_foreach(column, number, cell)
        {
            json_t *row = json_object_get(by_number, number);
            if (row == NULL) {
                row = json_object();
                json_put(by_number, number, row);
                json_push(rows, json_incref(row));
            }
            json_put(row, name, json_incref(cell));
        }
    }
    return rows;
}

/* A trial, which may have a list of its attempts. */
static bool is_trial(const json_t *object)
{
    return json_is_object(json_object_get(object, "params"))
           || json_is_object(json_object_get(object, "config"))
           || json_is_number(json_object_get(object, "value"));
}

/* The rows that the only one holds; NULL: it is a row itself. New reference. */
static json_t *rows_within(json_t *only)
{
    if (is_trial(only)) {
        return NULL;
    }
    json_t *list = list_within(only);
    json_t *rows = list != NULL        ? json_incref(list)
                   : has_columns(only) ? rows_of_columns(only)
                                       : rows_of_split(only);
    return rows;
}

static enum err_code unfold(struct csv_table *table, const char **unit, struct err *err)
{
    AUTO_JSON json_t *rows = json_array_size(table->rows) == 1
                                 ? rows_within(json_array_get(table->rows, 0))
                                 : NULL;
    if (rows == NULL) {
        return ERR_OK;
    }
    json_array_clear(table->rows);
    table->lines.len = 0;
    *unit = "item";
    return add_items(rows, table, err);
}

enum err_code json_rows_read(struct str text,
                             struct csv_table *out,
                             const char **unit_out,
                             struct err *err)
{
    AUTO_CSV_TABLE struct csv_table table = { .rows = json_array() };
    AUTO_STRBUF struct strbuf strict = STRBUF_INIT(BYTES_MAX);
    loose_json_add(text, &strict);
    struct str view = { strbuf_cstr(&strict), strict.len };
    bool is_array = str_starts(str_trim(view), STR_LIT("["));
    const char *unit = is_array ? "item" : "line";
    AUTO_JSON json_t *items = NULL;
    enum err_code code = strict.toobig
                             ? err_set(err, ERR_TOOBIG, "the file is too large")
                         : is_array ? parse(view, &items, err)
                                    : read_values(view, &table, err);
    if (code == ERR_OK) {
        code = is_array ? add_items(items, &table, err) : unfold(&table, &unit, err);
    }
    if (code == ERR_OK) {
        *out = table;
        *unit_out = unit;
        table = (struct csv_table){ .rows = NULL };
    }
    return code;
}
