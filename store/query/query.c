/* SPDX-License-Identifier: Apache-2.0 */
/* query.c – helpers shared by the queries: arguments, optional fields, and the params,
 * tags and metrics of a run. */
#include "store/query/query.h"

#include <math.h>

#include "core/value.h"

struct page arg_page(struct json_reader *args)
{
    struct page page = { .limit = INT64_MAX };
    json_read_opt_i64(args, "limit", &page.limit);
    json_read_opt_i64(args, "offset", &page.offset);
    if (page.limit < 0 || page.offset < 0) {
        json_reader_fail(args, ERR_INVALID, "%s: must not be negative",
                         page.limit < 0 ? "limit" : "offset");
    }
    return page;
}

double arg_smoothing(struct json_reader *args)
{
    const char *text = "0";
    double weight = 0;
    json_read_opt_str(args, "smooth", &text);
    if (num_parse_f64(str_from(text), &weight) != ERR_OK || weight < 0 || weight >= 1) {
        json_reader_fail(
            args, ERR_USAGE,
            "smooth is '%.50s', expected a weight from 0 to below 1, such as 0.9",
            text);
    }
    return weight;
}

int64_t arg_attempt(struct json_reader *args)
{
    const json_t *given = json_object_get(args->object, "attempt");
    const char *text = json_string_value(given);
    int64_t attempt = ATTEMPT_NONE;
    if (text != NULL && strcmp(text, "all") == 0) {
        json_read_opt_str(args, "attempt", &text);
        return ATTEMPT_ALL;
    }
    json_read_opt_i64(args, "attempt", &attempt);
    if (attempt < 0 && given != NULL && !json_is_null(given)) {
        json_reader_fail(args, ERR_INVALID, "attempt: must not be negative");
    }
    return attempt;
}

char *did_you_mean(const char *text, const char *const *names, size_t len)
{
    const char *near = str_nearest(str_from(text), names, len);
    return near != NULL ? mem_printf(", did you mean '%s'?", near) : mem_strdup("");
}

char *nearest_name(struct stmt *row, const char *text, const char *none)
{
    VEC(char *) names = {};
    while (stmt_next(row)) {
        vec_push(&names, mem_strdup(col_text(row, 0)));
    }
    char *near = names.len == 0
                     ? mem_strdup(none)
                     : did_you_mean(text, (const char *const *)names.ptr, names.len);
    vec_destroy_all(&names, mem_free);
    return near;
}

void put_col_text(json_t *object, const char *name, struct stmt *row, int column)
{
    const char *text = col_text(row, column);
    json_put_optional(object, name, text);
}

void put_col_i64(json_t *object, const char *name, struct stmt *row, int column)
{
    if (!col_is_null(row, column)) {
        json_put_i64(object, name, col_i64(row, column));
    }
}

void put_col_uuid(json_t *object, const char *name, struct stmt *row, int column)
{
    char hex[33];
    if (col_uuid(row, column, hex)) {
        json_put_str(object, name, hex);
    }
}

void put_col_f64(json_t *object, const char *name, struct stmt *row, int column)
{
    json_put_f64(object, name, col_f64(row, column));
}

json_t *put_array(json_t *object, const char *name)
{
    json_t *array = json_array();
    json_put(object, name, array);
    return array;
}

json_t *value_json(struct value value)
{
    json_t *text = NULL;
    switch (value.kind) {
    case VALUE_BOOL:
        return json_boolean(value.as.boolean);
    case VALUE_INT:
        return json_integer(value.as.integer);
    case VALUE_FLOAT:
        return isfinite(value.as.real) ? json_real(value.as.real) : json_null();
    case VALUE_STR:
        text = json_string(value.as.str);
        return text != NULL ? text : json_null();
    case VALUE_LIST:
        IGNORE_ERR(json_parse(value.as.str, strlen(value.as.str), &text, NULL),
                   "the space printed it");
        return text != NULL ? text : json_null();
    case VALUE_NONE:
    case VALUE_NULL:
    case VALUE_KIND_NR:
        break;
    }
    return json_null();
}

/* As json_put, for names that come from programs: one that is not UTF-8 is left out. */
void put_named(json_t *object, const char *name, json_t *value)
{
    /* The only failure besides memory, which would come up again at once. */
    IGNORE_ERR(json_object_set_new(object, name, value), "the name is not UTF-8");
}

json_t *typed_value(int64_t kind, const char *text)
{
    int64_t integer = 0;
    double real = 0;
    if (kind == VALUE_BOOL) {
        return json_boolean(str_eq_nocase_c(str_from(text), "true"));
    }
    if (kind == VALUE_INT && value_parse_int(text, &integer)) {
        return json_integer(integer);
    }
    if (kind == VALUE_FLOAT && num_parse_f64_ext(str_from(text), &real) == ERR_OK) {
        return json_f64(real);
    }
    if (kind == VALUE_NULL) {
        return json_null();
    }
    json_t *list = kind == VALUE_LIST ? json_loads(text, 0, NULL) : NULL;
    json_t *value = list != NULL ? list : json_string(text);
    return value != NULL ? value : json_string("\xef\xbf\xbd");
}

/* A string if the value alone would be shown otherwise, as 1.0 and 007 are. */
static json_t *spelled_value(int64_t kind, const char *text)
{
    AUTO_JSON json_t *value = typed_value(kind, text);
    AUTO_STRBUF struct strbuf shown = STRBUF_INIT(JSON_BYTES_MAX);
    if (json_is_real(value)) {
        value_print(
            (struct value){ .kind = VALUE_FLOAT, .as.real = json_real_value(value) },
            &shown);
    } else {
        json_emit(value, &shown, false);
    }
    return str_eq_c(strbuf_str(&shown), text) ? mem_take(&value)
                                              : typed_value(VALUE_STR, text);
}

static void
read_params(struct store_reader *reader, json_t *object, uint64_t run, bool also_logged)
{
    json_t *params = json_object();
    json_put(object, "params", params);
    struct stmt *row = stmt_of(&reader->db, SQL_PARAMS_OF, run);
    while (stmt_next(row)) {
        int64_t kind = col_i64(row, 1);
        if (kind != VALUE_NONE || also_logged) {
            const char *text = col_text(row, 2);
            put_named(params, col_text(row, 0),
                      reader->as_typed ? spelled_value(kind, text)
                                       : typed_value(kind, text));
        }
    }
}

void put_params(struct store_reader *reader, json_t *object, uint64_t run)
{
    read_params(reader, object, run, true);
}

void put_chosen_params(struct store_reader *reader, json_t *trial, uint64_t run)
{
    read_params(reader, trial, run, false);
}

void put_tags(struct store_reader *reader, json_t *object, uint64_t run)
{
    json_t *tags = json_object();
    json_put(object, "tags", tags);
    struct stmt *row = stmt_of(&reader->db, SQL_TAGS_OF, run);
    while (stmt_next(row)) {
        put_named(tags, col_text(row, 0), typed_value(VALUE_STR, col_text(row, 1)));
    }
}

void put_star(struct db *db, json_t *object, uint64_t run)
{
    if (stmt_i64(stmt_of(db, SQL_IS_STARRED, run), 0) != 0) {
        json_put_bool(object, "starred", true);
    }
}

/* The check takes system calls, so a query makes it once for each sweep. */
static bool is_interrupted(struct store_reader *reader, uint32_t sweep)
{
    char key[NUM_TEXT_SIZE];
    (void)num_format_i64(sweep, key);
    if (reader->interrupted == NULL) {
        reader->interrupted = json_object();
    }
    if (json_object_get(reader->interrupted, key) == NULL) {
        json_put_bool(reader->interrupted, key,
                      source_is_interrupted(&reader->source, sweep));
    }
    return json_flag(reader->interrupted, key);
}

void put_interrupted(struct store_reader *reader, json_t *object, uint64_t run)
{
    if (strcmp(json_text(object, "state"), "running") != 0
        && strcmp(json_text(object, "status"), "RUNNING") != 0) {
        return;
    }
    int64_t sweep = stmt_i64(stmt_of(&reader->db, SQL_RUNNING_SWEEP_OF, run), -1);
    if (sweep >= 0 && is_interrupted(reader, (uint32_t)sweep)) {
        json_put_bool(object, "interrupted", true);
    }
}
