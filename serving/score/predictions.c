/* SPDX-License-Identifier: Apache-2.0 */
/* predictions.c – names and writes the prediction columns. The first predictions
 * determine them, because output begins before all input is read. */
#include "serving/score/internal.h"

#include "base/json_reader.h"
#include "base/json_view.h"

#define VALUE_BYTES_MAX ((size_t)256 * 1024 * 1024)

void predictions_fini(struct predictions *predictions)
{
    row_columns_fini(&predictions->columns);
    mem_free(predictions->error);
    predictions->error = NULL;
}

/* ---- names ---- */

/* The name, with the first free suffix _2, _3, … if it is taken; owned. */
static char *free_name(const struct predictions *predictions,
                       const struct row_columns *input,
                       const char *name)
{
    char *found = mem_strdup(name);
    for (unsigned n = 2; row_columns_have(input, str_from(found))
                         || row_columns_have(&predictions->columns, str_from(found));
         n++) {
        mem_free(found);
        found = mem_printf("%s_%u", name, n);
    }
    return found;
}

/* `member` is the prediction's field for this column; NULL: the whole prediction. */
static void add_column(struct predictions *out,
                       const struct row_columns *input,
                       const char *name,
                       const char *member)
{
    AUTO_FREE char *unique = free_name(out, input, name);
    row_columns_add(&out->columns, str_from(unique));
    out->columns.list.ptr[out->columns.list.len - 1].sent = mem_strdup(member);
}

static const struct reply *first_good(const struct chunk *chunk)
{
    for (size_t i = 0; chunk != NULL && i < chunk_rows(chunk); i++) {
        if (chunk->replies[i].code == ERR_OK) {
            return &chunk->replies[i];
        }
    }
    return NULL;
}

bool predictions_exist(const struct chunk *chunk)
{
    return first_good(chunk) != NULL;
}

/* False: the text is not a JSON object. */
static bool fields_of(struct str json, struct json_items *out)
{
    if (!str_starts(json, STR_LIT("{"))
        || json_view_check(json, &json, NULL) != ERR_OK) {
        return false;
    }
    *out = json_items(json);
    return true;
}

void predictions_find(struct predictions *out,
                      const struct chunk *chunk,
                      const struct row_columns *input,
                      bool errors)
{
    const struct reply *reply = first_good(chunk);
    AUTO_STRBUF struct strbuf buffer = STRBUF_INIT(VALUE_BYTES_MAX);
    struct json_items fields;
    struct str key;
    struct str value;
    bool is_object = reply != NULL && fields_of(reply->text, &fields);
    while (is_object && json_items_next(&fields, &key, &value)) {
        struct str name = json_view_string(key, &buffer);
        AUTO_FREE char *member = mem_strndup(name.ptr, name.len);
        add_column(out, input, member, member);
    }
    if (out->columns.list.len == 0) {
        add_column(out, input, "prediction", NULL);
    }
    out->error = errors ? free_name(out, input, "error") : NULL;
}

json_t *predictions_save(const struct predictions *predictions)
{
    json_t *saved = json_object();
    json_t *columns = json_array();
    for (size_t i = 0; i < predictions->columns.list.len; i++) {
        const struct column *column = &predictions->columns.list.ptr[i];
        json_t *item = json_object_with("name", column->name);
        json_put_optional(item, "member", column->sent);
        json_push(columns, item);
    }
    json_put(saved, "columns", columns);
    json_put_optional(saved, "error", predictions->error);
    return saved;
}

enum err_code
predictions_load(struct predictions *out, const json_t *saved, struct err *err)
{
    struct json_reader r = json_reader(saved, err);
    const json_t *columns = json_read_array(&r, "columns");
    const char *error = NULL;
    json_read_opt_str(&r, "error", &error);
    const struct row_columns none = { .list = { .len = 0 } };
    enum err_code code = json_reader_end(&r);
    for (size_t i = 0; i < json_array_size(columns) && code == ERR_OK; i++) {
        struct json_reader item = json_reader(json_array_get(columns, i), err);
        const char *name = json_read_str(&item, "name");
        const char *member = NULL;
        json_read_opt_str(&item, "member", &member);
        code = json_reader_end(&item);
        add_column(out, &none, name, member);
    }
    out->error = mem_strdup(error);
    return code;
}

/* ---- cells ---- */

void predictions_titles(const struct predictions *predictions,
                        const struct form *form,
                        struct strbuf *out)
{
    for (size_t i = 0; i < predictions->columns.list.len; i++) {
        strbuf_addc(out, form->sep);
        form_add_text(form, str_from(predictions->columns.list.ptr[i].name), out);
    }
    if (predictions->error != NULL) {
        strbuf_addc(out, form->sep);
        form_add_text(form, str_from(predictions->error), out);
    }
}

/* The column of a field, or the number of columns. Fields usually keep their order, so
 * the search starts at `from`. */
static size_t column_of(const struct row_columns *columns, struct str name, size_t from)
{
    for (size_t i = 0; i < columns->list.len; i++) {
        size_t at = (from + i) % columns->list.len;
        if (str_eq_c(name, columns->list.ptr[at].sent)) {
            return at;
        }
    }
    return columns->list.len;
}

/* Stores each field of the object in `values`, at the index of its column. */
static enum err_code match_fields(const struct row_columns *columns,
                                  struct str object,
                                  struct str *values,
                                  struct err *err)
{
    AUTO_STRBUF struct strbuf buffer = STRBUF_INIT(VALUE_BYTES_MAX);
    struct json_items fields;
    struct str key;
    struct str value;
    if (!fields_of(object, &fields)) {
        return err_set(err, ERR_CORRUPT,
                       "the prediction is not an object, unlike the first one");
    }
    for (size_t at = 0; json_items_next(&fields, &key, &value); at++) {
        struct str name = json_view_string(key, &buffer);
        at = column_of(columns, name, at);
        if (at == columns->list.len) {
            return err_set(err, ERR_CORRUPT,
                           "the prediction has a field '%.*s' that the first one lacks",
                           STR_ARG(name));
        }
        values[at] = value;
    }
    return ERR_OK;
}

/* Appends an object's fields, one per column. */
static enum err_code add_fields(const struct row_columns *columns,
                                const struct form *form,
                                const struct reply *reply,
                                struct strbuf *out,
                                struct err *err)
{
    AUTO_FREE struct str *values = mem_alloc_array(columns->list.len, sizeof *values);
    enum err_code code = reply->code == ERR_OK
                             ? match_fields(columns, reply->text, values, err)
                             : reply->code;
    for (size_t i = 0; i < columns->list.len; i++) {
        bool has_value = code == ERR_OK && values[i].len > 0;
        form_add_next(form, str_from(columns->list.ptr[i].name), out);
        form_add_value(form, has_value ? values[i] : STR_LIT("null"), out);
    }
    return code;
}

enum err_code predictions_add(const struct predictions *predictions,
                              const struct form *form,
                              const struct reply *reply,
                              struct strbuf *out,
                              struct err *err)
{
    const struct column *first = &predictions->columns.list.ptr[0];
    enum err_code code = reply->code;
    if (code != ERR_OK) {
        (void)err_set(err, code, "%.*s", STR_ARG(reply->text));
    }
    if (first->sent != NULL) {
        code = add_fields(&predictions->columns, form, reply, out, err);
    } else {
        form_add_next(form, str_from(first->name), out);
        if (!form_add_value(form, code == ERR_OK ? reply->text : STR_LIT("null"),
                            out)) {
            code = err_set(err, ERR_CORRUPT, "the prediction is not valid JSON");
        }
    }
    if (predictions->error != NULL) {
        form_add_next(form, str_from(predictions->error), out);
        if (code == ERR_OK) {
            strbuf_adds(out, form->json ? "null" : "");
        } else {
            form_add_text(
                form, reply->code != ERR_OK ? reply->text : str_from(err->msg), out);
        }
    }
    return code;
}
