/* SPDX-License-Identifier: Apache-2.0 */
/* predictions.c – names and writes the prediction columns. The first predictions
 * determine them, because output begins before all input is read. */
#include "serving/score/predictions.h"

#include "base/json_reader.h"
#include "base/mem.h"

#define VALUE_BYTES_MAX ((size_t)256 * 1024 * 1024)

static const struct json_limits limits = { VALUE_BYTES_MAX, JSON_DEPTH_MAX };

void predictions_fini(struct predictions *predictions)
{
    row_columns_fini(&predictions->columns);
    mem_free(predictions->error);
    predictions->error = NULL;
}

/* ---- names ---- */

/* The name, or with a number the first that is free; owned. */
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

/* For that member of the responses; NULL: for all that they are. */
static void add_column(struct predictions *out,
                       const struct row_columns *input,
                       const char *name,
                       const char *member)
{
    struct column column = { .name = free_name(out, input, name),
                             .sent = mem_strdup(member) };
    vec_push(&out->columns.list, column);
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

void predictions_find(struct predictions *out,
                      const struct chunk *chunk,
                      const struct row_columns *input,
                      bool errors)
{
    const struct reply *reply = first_good(chunk);
    AUTO_JSON json_t *value = NULL;
    const char *member = NULL;
    json_t *unused = NULL;
    bool is_object = reply != NULL && str_starts(reply->text, STR_LIT("{"))
                     && json_parse_within(reply->text, &limits, &value, NULL) == ERR_OK;
    json_object_foreach(value, member, unused)
    {
        add_column(out, input, member, member);
    }
    if (!is_object || out->columns.list.len == 0) {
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

/* `value`: of the column; NULL: there is none. */
static void add_value(const struct form *form,
                      const struct column *column,
                      const json_t *value,
                      struct strbuf *out)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(VALUE_BYTES_MAX);
    form_add_next(form, str_from(column->name), out);
    strbuf_adds(&text, value == NULL ? "null" : "");
    if (value != NULL) {
        json_emit(value, &text, false);
    }
    form_add_value(form, strbuf_str(&text), out);
}

/* Why the response does not fit the columns; NULL: it does. Owned. */
static char *misfit_of(const struct predictions *predictions, json_t *value)
{
    const char *member = NULL;
    json_t *unused = NULL;
    if (!json_is_object(value)) {
        return mem_strdup("the prediction is not an object, unlike the first one");
    }
    json_object_foreach(value, member, unused)
    {
        bool known = false;
        for (size_t i = 0; i < predictions->columns.list.len && !known; i++) {
            known = str_eq_c(str_from(member), predictions->columns.list.ptr[i].sent);
        }
        if (!known) {
            return mem_printf(
                "the prediction has a field '%s' that the first one lacks", member);
        }
    }
    return NULL;
}

/* The fields of an object as columns; gives why they do not fit, or NULL. */
static char *add_members(const struct predictions *predictions,
                         const struct form *form,
                         const struct reply *reply,
                         struct strbuf *out)
{
    AUTO_JSON json_t *object = NULL;
    char *misfit = NULL;
    if (reply->code == ERR_OK) {
        /* Invalid JSON counts as not being an object. */
        IGNORE_ERR(json_parse_within(reply->text, &limits, &object, NULL), "see above");
        misfit = misfit_of(predictions, object);
    }
    for (size_t i = 0; i < predictions->columns.list.len; i++) {
        const struct column *column = &predictions->columns.list.ptr[i];
        const json_t *value = json_object_get(object, column->sent);
        add_value(form, column, misfit == NULL ? value : NULL, out);
    }
    return misfit;
}

enum err_code predictions_add(const struct predictions *predictions,
                              const struct form *form,
                              const struct reply *reply,
                              struct strbuf *out,
                              struct err *err)
{
    const struct column *first = &predictions->columns.list.ptr[0];
    AUTO_FREE char *misfit = NULL;
    if (first->sent != NULL) {
        misfit = add_members(predictions, form, reply, out);
    } else {
        form_add_next(form, str_from(first->name), out);
        form_add_value(form, reply->code == ERR_OK ? reply->text : STR_LIT("null"),
                       out);
    }
    if (misfit != NULL && predictions->error == NULL) {
        return err_set(err, ERR_CORRUPT, "%s", misfit);
    }
    if (predictions->error != NULL) {
        struct str why = reply->code != ERR_OK ? reply->text : str_from(misfit);
        form_add_next(form, str_from(predictions->error), out);
        if (why.len > 0) {
            form_add_text(form, why, out);
        } else if (form->json) {
            strbuf_adds(out, "null");
        }
    }
    return ERR_OK;
}
