/* SPDX-License-Identifier: Apache-2.0 */
/* response_rows.c – splits a response into rows. Arrays and tables arrive as lists, and
 * a dict of arrays as an object of columns.
 *
 * List items are not parsed here; they are validated once, when they are written. */
#include "serving/model/model.h"

#include "base/json_view.h"

#define RESPONSE_BYTES_MAX ((size_t)256 * 1024 * 1024)

/* A field of an object of columns. */
struct response_column {
    struct str key; /* with its quotes */
    struct json_items values;
};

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

static bool is_list_of(struct str json, size_t rows)
{
    if (json_view_kind(json) != JSON_VIEW_ARRAY) {
        return false;
    }
    struct json_items items = json_items(json);
    struct str item;
    size_t len = 0;
    while (json_items_next(&items, NULL, &item)) {
        len++;
    }
    return len == rows;
}

/* Writes the next value of each column, as one object. */
static void add_row(struct response_column *columns, size_t len, struct strbuf *out)
{
    for (size_t i = 0; i < len; i++) {
        struct str value = {};
        (void)json_items_next(&columns[i].values, NULL, &value);
        strbuf_addc(out, i == 0 ? '{' : ',');
        strbuf_add_str(out, columns[i].key);
        strbuf_addc(out, ':');
        strbuf_add_str(out, value);
    }
    strbuf_addc(out, '}');
}

/* False: it is no object of columns. */
static bool split_columns(struct str json, size_t rows, struct response_rows *out)
{
    AUTO_VEC VEC(struct response_column) columns = {};
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(RESPONSE_BYTES_MAX);
    AUTO_VEC VEC(size_t) ends = {};
    struct str key;
    struct str list;
    if (json_view_check(json, &json, NULL) != ERR_OK) {
        return false;
    }
    struct json_items fields = json_items(json);
    while (json_items_next(&fields, &key, &list)) {
        if (!is_list_of(list, rows)) {
            return false;
        }
        struct response_column column = { key, json_items(list) };
        vec_push(&columns, column);
    }
    for (size_t row = 0; row < rows; row++) {
        add_row(columns.ptr, columns.len, &text);
        vec_push(&ends, text.len);
    }
    if (columns.len == 0 || text.toobig) {
        return false;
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
    /* An empty list means that the model dropped the row. */
    bool is_empty = first == '\0' || (first == '[' && out->values.len == 0);
    if (!good && rows == 1 && !is_empty) {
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
