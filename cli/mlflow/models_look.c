/* SPDX-License-Identifier: Apache-2.0 */
/* models_look.c – what the words of `winnow models` that look print.
 * Owns the columns. Does not know how models are found or changed. */
#include "cli/mlflow/models.h"

#include <string.h>

#include "base/mem.h"
#include "cli/io/pages.h"
#include "cli/mlflow/lineage.h"
#include "serving/registry/registry.h"

static const struct output_column model_columns[] = {
    { "name", "model", OUTPUT_TEXT },
    { "latest", "latest", OUTPUT_TEXT },
    { "stages.*", "", OUTPUT_TEXT },
    { "aliases.*", "@", OUTPUT_TEXT },
    { "updated_time", "updated", OUTPUT_TIME },
    { "description", "description", OUTPUT_TEXT },
};

static const struct output_column version_columns[] = {
    { "name", "model", OUTPUT_TEXT },
    { "version", "version", OUTPUT_TEXT },
    { "stage", "stage", OUTPUT_TEXT },
    { "requested", "requested", OUTPUT_TEXT },
    { "check.result", "check", OUTPUT_TEXT },
    { "aliases", "aliases", OUTPUT_TEXT },
    { "run", "run", OUTPUT_TEXT },
    { "path", "path", OUTPUT_TEXT },
    { "user", "user", OUTPUT_TEXT },
    { "created_time", "created", OUTPUT_TIME },
    { "description", "description", OUTPUT_TEXT },
};
/* Below the model itself its name need not be told again. */
#define VERSION_COLUMNS_OF_MODEL     (version_columns + 1)
#define VERSION_COLUMNS_OF_MODEL_LEN (ARRAY_LEN(version_columns) - 1)

static const struct output_column check_columns[] = {
    { "data", "checked on", OUTPUT_TEXT },
    { "user_id", "user", OUTPUT_TEXT },
    { "timestamp", "time", OUTPUT_TIME },
    { "result", "result", OUTPUT_TEXT },
};

static const struct output_column event_columns[] = {
    { "time", "time", OUTPUT_TIME },     { "user", "user", OUTPUT_TEXT },
    { "name", "model", OUTPUT_TEXT },    { "version", "version", OUTPUT_TEXT },
    { "action", "action", OUTPUT_TEXT }, { "request", "with", OUTPUT_TEXT },
};

/* ---- cells for tables ---- */

void models_join(json_t *row, const char *name)
{
    const json_t *list = json_object_get(row, name);
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    for (size_t i = 0; i < json_array_size(list); i++) {
        strbuf_addf(&text, "%s%s", i > 0 ? ", " : "",
                    json_string_value(json_array_get(list, i)));
    }
    json_put_str(row, name, strbuf_cstr(&text));
}

/* Shows the version's check instead of its tags. */
static void models_join_check(json_t *row)
{
    json_t *tags = json_object_get(row, "tags");
    models_take(json_object_get(row, "check"), "metrics", tags, CHECK_TAG_METRICS);
    void *next = NULL;
    const char *key = NULL;
    json_t *value = NULL;
    json_object_foreach_safe(tags, next, key, value)
    {
        if (strncmp(key, CHECK_TAG, strlen(CHECK_TAG)) == 0) {
            json_object_del(tags, key);
        }
    }
}

/* Shortens the action to its last word, and the request to NAME=VALUE pairs. */
static void event_shorten(json_t *row)
{
    const char *whole = json_text(row, "action");
    bool asks = strcmp(whole, "transition-requests/create") == 0;
    const char *slash = asks ? "/request" : strchr(whole, '/');
    const char *key = NULL;
    json_t *value = NULL;
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    json_object_foreach(json_object_get(row, "request"), key, value)
    {
        strbuf_addf(&text, "%s%s=", text.len > 0 ? " " : "", key);
        output_cell(value, &text);
    }
    json_put_str(row, "request", strbuf_cstr(&text));
    if (json_flag(row, "unverified")) {
        AUTO_FREE char *user = mem_printf("%s (unverified)", json_text(row, "user"));
        json_put_str(row, "user", user);
    }
    if (slash != NULL) {
        AUTO_FREE char *action = mem_strdup(slash + 1);
        json_put_str(row, "action", action);
    }
}

/* ---- lists ---- */

typedef json_t *(*shape_fn)(const json_t *row);

static enum err_code get_rows(struct models *models,
                              struct pages *pages,
                              shape_fn shape,
                              json_t *rows,
                              struct err *err)
{
    AUTO_JSON json_t *found = NULL;
    pages->look = models->look;
    enum err_code code = pages_all(pages, &found, err);
    for (size_t i = 0; i < json_array_size(found); i++) {
        json_push(rows, shape(json_array_get(found, i)));
    }
    return code;
}

enum err_code models_list(struct models *models, struct err *err)
{
    AUTO_PAGES struct pages pages = { .endpoint = EP_MODEL_SEARCH,
                                      .member = "registered_models" };
    AUTO_JSON json_t *rows = json_array();
    if (pages_init(&pages, models->opts, NULL, err) != ERR_OK
        || get_rows(models, &pages, model_shape, rows, err) != ERR_OK) {
        return err->code;
    }
    output_rows(rows, model_columns, ARRAY_LEN(model_columns), models->format,
                output_width(), &models->out);
    return ERR_OK;
}

/* Versions, of one model or (NULL) of all, with their context. */
static enum err_code
get_versions(struct models *models, const char *name, json_t *rows, struct err *err)
{
    AUTO_PAGES struct pages pages = { .endpoint = EP_VERSION_SEARCH,
                                      .member = "model_versions" };
    /* The grammar has no escapes; a name with both quotes cannot be said. */
    char quote = name != NULL && strchr(name, '\'') != NULL ? '"' : '\'';
    AUTO_FREE char *also =
        name != NULL ? mem_printf("name = %c%s%c", quote, name, quote) : NULL;
    enum err_code code = pages_init(&pages, models->opts, also, err);
    if (code == ERR_OK && name != NULL && !opt_given(models->opts, OPT_ORDER_BY)) {
        json_put_str(pages.args, "order_by", "version_number desc");
    }
    if (code == ERR_OK) {
        code = get_rows(models, &pages, version_shape, rows, err);
    }
    for (size_t i = 0; i < json_array_size(rows) && code == ERR_OK; i++) {
        code = version_add_context(models->look, json_array_get(rows, i), err);
    }
    return code;
}

static void print_versions(struct models *models,
                           json_t *rows,
                           const struct output_column *columns,
                           size_t columns_len)
{
    for (size_t i = 0; i < json_array_size(rows) && models->format != OUTPUT_JSON;
         i++) {
        models_join(json_array_get(rows, i), "aliases");
        models_join(json_array_get(rows, i), "requested");
    }
    output_rows(rows, columns, columns_len, models->format, output_width(),
                &models->out);
}

enum err_code models_versions(struct models *models, struct err *err)
{
    AUTO_JSON json_t *rows = json_array();
    AUTO_MODEL struct model_ref ref = { .model = NULL };
    enum err_code code = models->args_len > 0
                             ? model_find(models->look, models->args[0], &ref, err)
                             : ERR_OK;
    if (code == ERR_OK && ref.version != 0) {
        output_say("listing all versions of '%s'; winnow models show prints one",
                   ref.name);
    }
    if (code == ERR_OK) {
        code = get_versions(models, ref.name, rows, err);
    }
    if (code == ERR_OK) {
        print_versions(models, rows, version_columns, ARRAY_LEN(version_columns));
    }
    return code;
}

/* ---- one ---- */

static enum err_code
show_model(struct models *models, const struct model_ref *ref, struct err *err)
{
    AUTO_JSON json_t *model = model_shape(ref->model);
    json_t *rows = json_array();
    json_put(model, "versions", rows);
    enum err_code code = get_versions(models, ref->name, rows, err);
    if (code != ERR_OK) {
        return code;
    }
    output_object(model, models->format, &models->out);
    if (models->format == OUTPUT_TABLE && json_array_size(rows) > 0) {
        strbuf_addc(&models->out, '\n');
        print_versions(models, rows, VERSION_COLUMNS_OF_MODEL,
                       VERSION_COLUMNS_OF_MODEL_LEN);
    }
    if (models->format == OUTPUT_TABLE
        && json_object_get(model, "protections") != NULL) {
        AUTO_JSON json_t *list = json_pack("[O]", ref->model);
        strbuf_addc(&models->out, '\n');
        models_print_protections(models, list);
    }
    return ERR_OK;
}

/* With what its run had, and who asks for which stage. */
static enum err_code
show_version(struct models *models, const struct model_ref *ref, struct err *err)
{
    AUTO_JSON json_t *row = NULL;
    AUTO_JSON json_t *run = NULL;
    json_t *requests = NULL;
    if (version_get(models->look, ref, &row, err) != ERR_OK
        || version_find_run(models->look, row, &run, err) != ERR_OK) {
        return err->code;
    }
    models_take(row, "run", run, "name");
    models_take(row, "run_status", run, "status");
    models_take(row, "params", run, "params");
    models_take(row, "metrics", run, "metrics");
    enum err_code code = version_find_requests(models->look, row, &requests, err);
    json_put(row, "requests", requests);
    if (code != ERR_OK) {
        return code;
    }
    AUTO_JSON json_t *lineage = NULL;
    IGNORE_ERR(lineage_of_version(models->look, ref, &lineage, NULL),
               "it is only an addition");
    const json_t *subject = json_array_get(json_object_get(lineage, "subjects"), 0);
    if (models->format == OUTPUT_JSON) {
        json_copy_member(subject, "upstream", row, "upstream");
    } else {
        models_join(row, "aliases");
    }
    if (models->format == OUTPUT_TABLE) {
        models_join_check(row);
    }
    if (models->format == OUTPUT_TABLE && json_text(row, "aliases")[0] == '\0') {
        json_object_del(row, "aliases");
    }
    output_object(row, models->format, &models->out);
    const json_t *checks = json_object_get(row, "checks");
    if (models->format == OUTPUT_TABLE && json_array_size(checks) > 1) {
        strbuf_addc(&models->out, '\n');
        output_rows(checks, check_columns, ARRAY_LEN(check_columns), OUTPUT_TABLE,
                    output_width(), &models->out);
    }
    if (models->format == OUTPUT_TABLE && json_array_size(requests) > 0) {
        strbuf_addc(&models->out, '\n');
        models_print_requests(models, requests, true);
    }
    if (models->format == OUTPUT_TABLE) {
        lineage_add_tree(subject, true, &models->out);
    }
    return ERR_OK;
}

enum err_code models_show(struct models *models, struct err *err)
{
    AUTO_MODEL struct model_ref ref = { .model = NULL };
    enum err_code code = model_find(models->look, models->args[0], &ref, err);
    if (code != ERR_OK) {
        return code;
    }
    if (ref.version != 0) {
        opt_warn_unused(models->opts,
                        OPTS(OPT_FILTER, OPT_ORDER_BY, OPT_LIMIT, OPT_PAGE),
                        "on a single version");
    }
    return ref.version != 0 ? show_version(models, &ref, err)
                            : show_model(models, &ref, err);
}

static enum err_code
print_now(struct models *models, const struct model_ref *ref, struct err *err)
{
    AUTO_JSON json_t *row = NULL;
    AUTO_JSON json_t *answer = NULL;
    AUTO_JSON json_t *request = model_ref_args(ref);
    enum err_code code = ERR_OK;
    if (ref->version != 0) {
        code = version_get(models->look, ref, &row, err);
    } else {
        code = look_track(models->look, EP_MODEL_GET, request, &answer, err);
        row = model_shape(json_object_get(answer, "registered_model"));
    }
    if (code == ERR_OK) {
        output_object(row, models->format, &models->out);
    }
    return code;
}

enum err_code
models_tell_check(struct models *models, const struct model_ref *ref, struct err *err)
{
    AUTO_JSON json_t *row = NULL;
    if (models->format != OUTPUT_TABLE) {
        return ERR_OK; /* models_tell has told it */
    }
    enum err_code code = version_get(models->look, ref, &row, err);
    const json_t *check = json_object_get(row, "check");
    const char *result = json_text(check, "result");
    if (code == ERR_OK && check != NULL) {
        strbuf_adds(&models->out, "last check on ");
        output_clean(json_text(check, "data"), &models->out);
        strbuf_adds(&models->out, result[0] != '\0' ? " " : " had no requirements");
        output_clean(result, &models->out);
        strbuf_addc(&models->out, '\n');
    }
    return code;
}

/* ---- what was changed ---- */

enum err_code models_log(struct models *models, struct err *err)
{
    AUTO_PAGES struct pages pages = { .endpoint = EP_REGISTRY_EVENTS,
                                      .member = "events" };
    AUTO_JSON json_t *rows = json_array();
    enum err_code code = pages_init(&pages, models->opts, NULL, err);
    if (code == ERR_OK && models->args_len > 0) {
        json_put_str(pages.args, "name", models->args[0]);
    }
    if (code == ERR_OK) {
        code = get_rows(models, &pages, event_shape, rows, err);
    }
    if (code == ERR_OK && models->args_len > 0 && json_array_size(rows) == 0) {
        AUTO_MODEL struct model_ref ref = { .model = NULL };
        code =
            model_find(models->look, models->args[0], &ref, err); /* for its proposal */
    }
    for (size_t i = 0; i < json_array_size(rows) && models->format == OUTPUT_TABLE;
         i++) {
        event_shorten(json_array_get(rows, i));
    }
    if (code == ERR_OK) {
        output_rows(rows, event_columns, ARRAY_LEN(event_columns), models->format,
                    output_width(), &models->out);
    }
    return code;
}

/* ---- changes ---- */

enum err_code models_change(struct models *models,
                            enum endpoint_id id,
                            json_t *request,
                            struct err *err)
{
    AUTO_JSON json_t *answer = NULL;
    return where_track(&models->where, id, request, &answer, err);
}

/* "digits", or "digits/3". */
static void add_name(const struct model_ref *ref, struct strbuf *out)
{
    output_clean(ref->name, out);
    if (ref->version != 0) {
        strbuf_addf(out, "/%lld", (long long)ref->version);
    }
}

enum err_code models_tell(struct models *models,
                          const struct model_ref *ref,
                          const char *what,
                          struct err *err)
{
    if (models->format != OUTPUT_TABLE) {
        return print_now(models, ref, err);
    }
    add_name(ref, &models->out);
    strbuf_addc(&models->out, ' ');
    output_clean(what, &models->out);
    strbuf_addc(&models->out, '\n');
    return ERR_OK;
}
