/* SPDX-License-Identifier: Apache-2.0 */
/* rows_plain.c – reads requests that are not tables: lists of arbitrary values,
 * and opaque objects. These are the forms `values` and `whole` of work.c. */
#include "base/json_view.h"
#include "serving/model/internal.h"

static struct work make_work(const struct request_context *context,
                             const char *form,
                             struct strbuf *lines,
                             uint32_t count)
{
    AUTO_STRBUF struct strbuf head = STRBUF_INIT(SIZE_MAX / 2);
    strbuf_addf(&head, "{\"form\":\"%s\"", form);
    if (context->kind != MODEL_COMMAND) {
        row_writer_add_params(context, &head);
    }
    strbuf_addc(&head, '}');
    size_t len = lines->len;
    return (struct work){ .head = strbuf_take(&head),
                          .rows = strbuf_take(lines),
                          .rows_len = len,
                          .count = count };
}

/* Appends the item's id to `ids`, and returns the item without it, unless one of the
 * `inputs` has its name. The result may point into `rest`. */
static struct str take_id(const char *column,
                          const struct field *inputs,
                          size_t inputs_len,
                          struct str item,
                          struct strbuf *rest,
                          struct strbuf *ids)
{
    if (column == NULL || item.ptr[0] != '{') {
        strbuf_adds(ids, column != NULL ? "\n" : "");
        return item;
    }
    AUTO_STRBUF struct strbuf room = STRBUF_INIT(SIZE_MAX / 2);
    struct json_items items = json_items(item);
    struct str key = { .len = 0 };
    struct str value = { .len = 0 };
    struct str id = { .len = 0 };
    strbuf_reset(rest);
    strbuf_addc(rest, '{');
    while (json_items_next(&items, &key, &value)) {
        if (str_eq_c(json_view_string(key, &room), column)) {
            id = value;
        } else {
            strbuf_addf(rest, "%s%.*s:%.*s", rest->len > 1 ? "," : "", STR_ARG(key),
                        STR_ARG(value));
        }
    }
    strbuf_addc(rest, '}');
    work_add_id(id, ids);
    for (size_t i = 0; i < inputs_len; i++) {
        if (str_eq_c(str_from(inputs[i].name), column)) {
            return item;
        }
    }
    return strbuf_str(rest);
}

/* CSV and the C libraries have columns, and nothing else. */
static enum err_code check_reader(const struct request_context *context,
                                  struct err *err)
{
    bool reads = context->kind == MODEL_PYTHON
                 || (context->kind == MODEL_COMMAND && !context->model->csv);
    return reads ? ERR_OK
                 : err_set(err, ERR_USAGE, "the model accepts only tabular input");
}

enum err_code rows_values(const struct request_context *context,
                          const struct field *field,
                          struct str list,
                          struct work *out,
                          struct err *err)
{
    struct cells cells = { .rules = CELL_STRICT, .room = STRBUF_INIT(SIZE_MAX / 2) };
    AUTO_STRBUF struct strbuf lines = STRBUF_INIT(SIZE_MAX / 2);
    AUTO_STRBUF struct strbuf rest = STRBUF_INIT(SIZE_MAX / 2);
    AUTO_STRBUF struct strbuf ids = STRBUF_INIT(SIZE_MAX / 2);
    struct json_items items = json_items(list);
    struct str item = { .len = 0 };
    enum err_code code = check_reader(context, err);
    if (code == ERR_OK) {
        code = row_writer_check_unnamed(context, err);
    }
    uint32_t count = 0;
    while (code == ERR_OK && json_items_next(&items, NULL, &item)) {
        count++;
        item = take_id(context->model->id_column, field != NULL ? field->parts : NULL,
                       field != NULL ? field->parts_len : 0, item, &rest, &ids);
        struct err why = {};
        if (cell_add_json(&cells, field, item, &lines, &why) != ERR_OK) {
            code = err_set(err, ERR_INVALID, "item %u: %s", count, why.msg);
        }
        strbuf_addc(&lines, '\n');
    }
    strbuf_fini(&cells.room);
    if (code == ERR_OK && count == 0) {
        code = err_set(err, ERR_INVALID, "there are no rows");
    }
    if (code == ERR_OK) {
        *out = make_work(context, context->kind == MODEL_COMMAND ? "lines" : "values",
                         &lines, count);
        out->ids = ids.len > 0 ? strbuf_take(&ids) : NULL;
    }
    return code;
}

static bool is_param(const struct signature *signature, struct str name)
{
    for (size_t i = 0; signature != NULL && i < signature->params_len; i++) {
        if (str_eq_c(name, signature->params[i].name)) {
            return true;
        }
    }
    return false;
}

/* The object must have the signature's required columns, so that a chat request to a
 * tabular model is rejected. */
static enum err_code
check_members(const struct signature *signature, struct str object, struct err *err)
{
    AUTO_STRBUF struct strbuf room = STRBUF_INIT(SIZE_MAX / 2);
    AUTO_NAMES struct names names = { .len = 0 };
    struct json_items items = json_items(object);
    struct str key = { .len = 0 };
    struct str item = { .len = 0 };
    enum err_code code = ERR_OK;
    while (code == ERR_OK && json_items_next(&items, &key, &item)) {
        struct str name = json_view_string(key, &room);
        if (names_find(&names, name, names.len) == names.len) {
            code = names_add(&names, name, err);
        }
    }
    for (size_t i = 0;
         code == ERR_OK && signature != NULL && i < signature->columns_len; i++) {
        const struct field *column = &signature->columns[i];
        if (column->required && column->name != NULL
            && names_find(&names, str_from(column->name), i) == names.len) {
            code = err_set(err, ERR_INVALID,
                           "Model is missing inputs ['%s']: the request is a chat, but "
                           "the model expects a table",
                           column->name);
        }
    }
    return code;
}

enum err_code rows_whole(const struct request_context *context,
                         struct str object,
                         struct work *out,
                         struct err *err)
{
    enum err_code code = check_reader(context, err);
    if (code == ERR_OK) {
        code = check_members(context->model->signature, object, err);
    }
    if (code != ERR_OK) {
        return code;
    }
    const struct signature *signature = context->model->signature;
    AUTO_STRBUF struct strbuf rest = STRBUF_INIT(SIZE_MAX / 2);
    AUTO_STRBUF struct strbuf ids = STRBUF_INIT(SIZE_MAX / 2);
    object = take_id(
        context->model->id_column, signature != NULL ? signature->columns : NULL,
        signature != NULL ? signature->columns_len : 0, object, &rest, &ids);
    bool apart = context->kind == MODEL_PYTHON;
    AUTO_STRBUF struct strbuf room = STRBUF_INIT(SIZE_MAX / 2);
    AUTO_STRBUF struct strbuf line = STRBUF_INIT(SIZE_MAX / 2);
    struct json_items items = json_items(object);
    struct str key = { .len = 0 };
    struct str item = { .len = 0 };
    strbuf_addc(&line, '{');
    while (json_items_next(&items, &key, &item)) {
        if (apart
            && is_param(context->model->signature, json_view_string(key, &room))) {
            continue;
        }
        strbuf_adds(&line, line.len > 1 ? "," : "");
        strbuf_add_str(&line, key);
        strbuf_addc(&line, ':');
        json_view_copy(item, CELL_INFINITY, &line);
    }
    strbuf_adds(&line, "}\n");
    *out = make_work(context, "whole", &line, 1);
    out->ids = ids.len > 0 ? strbuf_take(&ids) : NULL;
    out->alone = true;
    return ERR_OK;
}

enum err_code rows_parquet(const struct request_context *context,
                           struct str file,
                           struct work *out,
                           struct err *err)
{
    if (context->kind != MODEL_PYTHON) {
        return err_set(
            err, ERR_UNSUPPORTED,
            "this model does not accept Parquet: send application/json or text/csv");
    }
    AUTO_STRBUF struct strbuf bytes = STRBUF_INIT(SIZE_MAX / 2);
    strbuf_add_str(&bytes, file);
    *out = make_work(context, "parquet", &bytes, 1);
    out->alone = true;
    return ERR_OK;
}
