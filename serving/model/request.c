/* SPDX-License-Identifier: Apache-2.0 */
/* request.c – parses the content type, top-level keys and parameters of a
 * request. rows.c reads the rows. */
#include "serving/model/model.h"

#include "base/json_view.h"
#include "serving/model/internal.h"

/* The top-level keys that are recognised. */
enum key {
    KEY_SPLIT,
    KEY_RECORDS,
    KEY_INSTANCES,
    KEY_INPUTS,
    KEY_ROWS_NR, /* exactly one of the keys above holds the rows */
    KEY_PARAMS = KEY_ROWS_NR,
    KEY_MESSAGES, /* one of these makes it a chat */
    KEY_PROMPT,
    KEY_INPUT,
    KEY_NR
};

static const char *const keys[KEY_NR] = {
    [KEY_SPLIT] = "dataframe_split", [KEY_RECORDS] = "dataframe_records",
    [KEY_INSTANCES] = "instances",   [KEY_INPUTS] = "inputs",
    [KEY_PARAMS] = "params",         [KEY_MESSAGES] = "messages",
    [KEY_PROMPT] = "prompt",         [KEY_INPUT] = "input",
};

/* ---- content types ---- */

enum body_type {
    BODY_JSON,
    BODY_CSV,
    BODY_PARQUET
};

/* The only parameter allowed after a type is charset=utf-8. */
static enum err_code check_parameters(struct str rest, struct err *err)
{
    struct str part = { .len = 0 };
    while (str_split_next(&rest, ';', &part)) {
        part = str_trim(part);
        size_t equals = str_chr(part, '=');
        if (str_eq_nocase_c(str_sub(part, 0, equals), "charset")) {
            struct str charset = str_sub(part, equals + 1, part.len);
            if (!str_eq_nocase_c(charset, "utf-8")
                && !str_eq_nocase_c(charset, "\"utf-8\"")) {
                return err_set(err, ERR_UNSUPPORTED, "the charset must be UTF-8");
            }
        } else if (part.len > 0) {
            return err_set(err, ERR_UNSUPPORTED,
                           "the content type has a parameter besides charset");
        }
    }
    return ERR_OK;
}

static enum err_code read_type(const char *type, enum body_type *out, struct err *err)
{
    struct str rest = str_from(type);
    struct str name = { .len = 0 };
    str_split_next(&rest, ';', &name);
    name = str_trim(name);
    enum err_code code = check_parameters(rest, err);
    if (code != ERR_OK) {
        return code;
    }
    static const char *const names[] = {
        [BODY_JSON] = "application/json",
        [BODY_CSV] = "text/csv",
        [BODY_PARQUET] = "application/vnd.apache.parquet",
    };
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        if (str_eq_nocase_c(name, names[i])) {
            *out = (enum body_type)i;
            return ERR_OK;
        }
    }
    return err_set(err, ERR_UNSUPPORTED, "%s: send application/json or text/csv",
                   name.len == 0 ? "no content type" : "unsupported content type");
}

/* ---- parameters ---- */

/* Values as JSON, one for each of the signature's. */
struct params {
    char **values;
    size_t len;
    bool any_ignored;
    bool any_given; /* not all are defaults */
};

static void params_fini(struct params *params)
{
    for (size_t i = 0; i < params->len; i++) {
        mem_free(params->values[i]);
    }
    mem_free(params->values);
}

/* Converts a parameter for the model. A real always gets a fraction: 1 becomes 1.0. */
static enum err_code
param_value(const struct field *field, struct str value, char **out, struct err *err)
{
    struct cells cells = { .rules = CELL_STRICT, .room = STRBUF_INIT(SIZE_MAX / 2) };
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(SIZE_MAX / 2);
    enum err_code code = ERR_OK;
    if (str_eq_c(value, "null")) {
        strbuf_adds(&text, "null"); /* a parameter may always have no value */
    } else {
        code = cell_add_json(&cells, field, value, &text, err);
    }
    strbuf_fini(&cells.room);
    if (code != ERR_OK) {
        (void)err_set(err, ERR_INVALID, "parameter '%s': %s", field->name,
                      err != NULL ? err->msg : "");
        return ERR_INVALID;
    }
    if (field->type == FIELD_REAL
        && strspn(strbuf_cstr(&text), "-0123456789") == text.len) {
        strbuf_adds(&text, ".0");
    }
    *out = strbuf_take(&text);
    return ERR_OK;
}

static enum err_code
unknown_param(const struct signature *signature, struct str name, struct err *err)
{
    AUTO_STRBUF struct strbuf known = STRBUF_INIT(ERR_MSG_SIZE / 2);
    for (size_t i = 0; i < signature->params_len; i++) {
        strbuf_addf(&known, "%s'%s'", i > 0 ? ", " : "", signature->params[i].name);
    }
    AUTO_STRBUF struct strbuf quoted = STRBUF_INIT(ERR_MSG_SIZE);
    json_emit_str(str_head(name, 40), &quoted);
    return err_set(err, ERR_INVALID,
                   "unknown parameter %s: the model's signature declares %s%s",
                   strbuf_cstr(&quoted), strbuf_cstr(&known), known.toobig ? " …" : "");
}

/* Finds the given parameters; the last duplicate wins. An unknown name sets *ignored,
 * or is an error if `ignored` is NULL. */
static enum err_code find_params(const struct signature *signature,
                                 struct str given,
                                 bool *ignored,
                                 struct str *values,
                                 struct err *err)
{
    AUTO_STRBUF struct strbuf room = STRBUF_INIT(SIZE_MAX / 2);
    struct json_items items = json_items(given);
    struct str key = { .len = 0 };
    struct str item = { .len = 0 };
    while (json_items_next(&items, &key, &item)) {
        struct str name = json_view_string(key, &room);
        bool known = false;
        for (size_t i = 0; signature != NULL && i < signature->params_len; i++) {
            if (str_eq_c(name, signature->params[i].name)) {
                values[i] = item;
                known = true;
            }
        }
        if (!known) {
            if (ignored == NULL) {
                return unknown_param(signature, name, err);
            }
            *ignored = true;
        }
    }
    return ERR_OK;
}

/* given: an object, or nothing. In a chat, parameters appear among the other fields. */
static enum err_code read_params(const struct signature *signature,
                                 struct str given,
                                 bool allows_unknown,
                                 struct params *out,
                                 struct err *err)
{
    size_t len = signature != NULL ? signature->params_len : 0;
    bool any = given.len > 0 && !str_eq_c(given, "null");
    if (len == 0 && !any) {
        return ERR_OK;
    }
    if (any && given.ptr[0] != '{') {
        return err_set(err, ERR_INVALID, "'params' must be an object");
    }
    AUTO_FREE struct str *values = mem_alloc_array(len + 1, sizeof *values);
    out->values = mem_alloc_array(len + 1, sizeof *out->values);
    bool *ignored = allows_unknown ? &out->any_ignored : NULL;
    enum err_code code =
        any ? find_params(signature, given, ignored, values, err) : ERR_OK;
    for (; out->len < len && code == ERR_OK; out->len++) {
        const struct field *field = &signature->params[out->len];
        struct str value = values[out->len];
        out->any_given = out->any_given || value.len > 0;
        value = value.len > 0 ? value : str_from(field->head);
        code = param_value(field, value, &out->values[out->len], err);
    }
    return code;
}

/* Any are then ignored, as in MLflow, so that every model can get the same params. */
static bool declares_no_params(const struct signature *signature)
{
    return signature == NULL || signature->params_len == 0;
}

enum err_code request_check_params(const struct mlmodel *model,
                                   struct str json,
                                   warn_fn *warn,
                                   struct err *err)
{
    struct str given = { .len = 0 };
    struct err why = {};
    if (json_view_check(json, &given, &why) != ERR_OK) {
        return err_set(err, ERR_INVALID, "'params' is not valid JSON: %s", why.msg);
    }
    CLEANUP(params_fini) struct params params = { .len = 0 };
    enum err_code code = read_params(
        model->signature, given, declares_no_params(model->signature), &params, err);
    if (code == ERR_OK && params.any_ignored && warn != NULL) {
        warn("--params is ignored, because the model's signature declares no params");
    }
    return code;
}

/* ---- bodies ---- */

/* The values of the known keys; of equal ones the last counts, as in Python. */
static void find_keys(struct str body, struct str *values)
{
    AUTO_STRBUF struct strbuf room = STRBUF_INIT(SIZE_MAX / 2);
    struct json_items items = json_items(body);
    struct str key = { .len = 0 };
    struct str item = { .len = 0 };
    while (json_items_next(&items, &key, &item)) {
        struct str name = json_view_string(key, &room);
        for (size_t i = 0; i < KEY_NR; i++) {
            values[i] = str_eq_c(name, keys[i]) ? item : values[i];
        }
    }
}

static enum err_code read_rows(struct request_context *context,
                               const struct str *values,
                               struct work *out,
                               struct err *err)
{
    const struct signature *signature = context->model->signature;
    if (signature != NULL && signature->hinted && signature->columns_len == 1) {
        struct str list = values[KEY_INPUTS];
        return list.len > 0 && list.ptr[0] == '['
                   ? rows_values(context, signature->columns, list, out, err)
                   : err_set(err, ERR_INVALID, "the model expects a list in 'inputs'");
    }
    size_t found = KEY_ROWS_NR;
    size_t count = 0;
    for (size_t i = 0; i < KEY_ROWS_NR; i++) {
        found = values[i].len > 0 ? i : found;
        count += values[i].len > 0 ? 1u : 0u;
    }
    if (count != 1) {
        return err_set(err, ERR_USAGE,
                       "the body must have exactly one of 'dataframe_split', "
                       "'dataframe_records', 'instances' and 'inputs', but has %s",
                       count == 0 ? "none" : "several");
    }
    context->table = found == KEY_SPLIT || found == KEY_RECORDS;
    context->list = found == KEY_INPUTS;
    if (found == KEY_SPLIT) {
        return rows_split(context, values[found], out, err);
    }
    return found == KEY_RECORDS ? rows_records(context, values[found], out, err)
                                : rows_inputs(context, values[found], out, err);
}

static enum err_code read_json(struct request_context *context,
                               struct str text,
                               struct work *out,
                               struct err *err)
{
    struct str body = { .len = 0 };
    struct str values[KEY_NR] = { { .len = 0 } };
    struct err why = {};
    if (json_view_check(text, &body, &why) != ERR_OK) {
        return err_set(err, ERR_USAGE, "the body is not valid JSON: %s", why.msg);
    }
    if (body.ptr[0] != '{') {
        return err_set(
            err, ERR_USAGE,
            "the body must be an object, such as {\"dataframe_records\": […]}");
    }
    find_keys(body, values);
    bool chat =
        values[KEY_MESSAGES].len + values[KEY_PROMPT].len + values[KEY_INPUT].len > 0;
    const struct signature *signature = context->model->signature;
    CLEANUP(params_fini) struct params params = { .len = 0 };
    enum err_code code =
        read_params(signature, chat ? body : values[KEY_PARAMS],
                    chat || declares_no_params(signature), &params, err);
    if (code != ERR_OK) {
        return code;
    }
    context->params = (const char *const *)params.values;
    context->has_params = params.any_given;
    if (!chat) {
        code = read_rows(context, values, out, err);
        out->ignores_params = code == ERR_OK && params.any_ignored;
        return code;
    }
    code = rows_whole(context, body, out, err);
    out->bare = code == ERR_OK;
    return code;
}

/* A table that is not JSON, and so has no parameters. */
static enum err_code read_table(struct request_context *context,
                                enum body_type type,
                                struct str body,
                                struct work *out,
                                struct err *err)
{
    CLEANUP(params_fini) struct params params = { .len = 0 };
    enum err_code code = read_params(context->model->signature,
                                     (struct str){ .len = 0 }, false, &params, err);
    if (code != ERR_OK) {
        return code;
    }
    context->params = (const char *const *)params.values;
    context->table = true;
    return type == BODY_CSV ? rows_csv(context, body, out, err)
                            : rows_parquet(context, body, out, err);
}

enum err_code request_read(const struct mlmodel *model,
                           enum model_kind kind,
                           const char *type,
                           struct str body,
                           struct work *out,
                           struct err *err)
{
    static const struct str mark = { "\xEF\xBB\xBF", 3 };
    enum body_type body_type = BODY_JSON;
    enum err_code code = read_type(type, &body_type, err);
    if (code != ERR_OK) {
        return code;
    }
    struct request_context context = { .model = model,
                                       .kind = kind,
                                       .bytes = body.len };
    struct str text = str_starts(body, mark) ? str_sub(body, mark.len, body.len) : body;
    return body_type == BODY_JSON ? read_json(&context, text, out, err)
                                  : read_table(&context, body_type, text, out, err);
}
