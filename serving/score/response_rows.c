/* SPDX-License-Identifier: Apache-2.0 */
/* response_rows.c – splits a response into rows. Arrays and tables arrive as lists, and
 * a dict of arrays as an object of columns.
 *
 * List items are not parsed here; they are validated once, when they are written. */
#include "serving/score/response_rows.h"

#include "base/json.h"
#include "base/json_view.h"
#include "base/strbuf.h"

#define RESPONSE_BYTES_MAX ((size_t)256 * 1024 * 1024)

static const struct json_limits limits = { RESPONSE_BYTES_MAX, JSON_DEPTH_MAX };

/* Appends the items of a list; false if its brackets do not match. */
static bool split_list(struct str json, struct response_rows *out)
{
    if (json_view_collection_len(json) != json.len) {
        return false;
    }
    struct json_items items = json_items(json);
    struct str item;
    while (json_items_next(&items, NULL, &item)) {
        if (item.len == 0) {
            return false;
        }
        vec_push(&out->values, item);
    }
    return true;
}

/* Whether each member is a list with a value for each row. */
static bool has_columns(json_t *object, size_t rows)
{
    const char *name = NULL;
    json_t *column = NULL;
    bool all = json_object_size(object) > 0;
    json_object_foreach(object, name, column)
    {
        all = all && json_is_array(column) && json_array_size(column) == rows;
    }
    return all;
}

/* Writes a row of the columns as an object. */
static void add_row(json_t *columns, size_t row, struct strbuf *out)
{
    const char *name = NULL;
    json_t *column = NULL;
    char before = '{';
    json_object_foreach(columns, name, column)
    {
        strbuf_addc(out, before);
        json_emit_str(str_from(name), out);
        strbuf_addc(out, ':');
        json_emit(json_array_get(column, row), out, false);
        before = ',';
    }
    strbuf_addc(out, '}');
}

/* False: it is no object of columns. */
static bool split_columns(struct str json, size_t rows, struct response_rows *out)
{
    AUTO_JSON json_t *columns = NULL;
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(RESPONSE_BYTES_MAX);
    AUTO_VEC VEC(size_t) ends = { 0 };
    if (json_parse_within(json, &limits, &columns, NULL) != ERR_OK
        || !has_columns(columns, rows)) {
        return false;
    }
    for (size_t row = 0; row < rows; row++) {
        add_row(columns, row, &text);
        vec_push(&ends, text.len);
    }
    out->text = strbuf_take(&text);
    for (size_t row = 0, at = 0; row < rows; at = ends.ptr[row++]) {
        struct str value = { out->text + at, ends.ptr[row] - at };
        vec_push(&out->values, value);
    }
    return true;
}

enum err_code response_split(struct str response,
                             size_t rows,
                             struct response_rows *out,
                             struct err *err)
{
    struct str json = str_trim(response);
    char first = (char)(json.len > 0 ? json.ptr[0] : '\0');
    bool good = first == '[' ? split_list(json, out) && out->values.len == rows
                             : first == '{' && split_columns(json, rows, out);
    if (!good && rows == 1 && first != '\0') {
        vec_reset(&out->values);
        vec_push(&out->values, json);
        good = true;
    }
    if (!good && first == '[') {
        return err_set(err, ERR_CORRUPT,
                       "the model returned %zu predictions for %zu rows",
                       out->values.len, rows);
    }
    return good ? ERR_OK
                : err_set(err, ERR_CORRUPT,
                          "the model returned one prediction for %zu rows: %.*s%s",
                          rows, json.len < 60 ? (int)json.len : 60, json.ptr,
                          json.len < 60 ? "" : "…");
}
