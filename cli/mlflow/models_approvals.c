/* SPDX-License-Identifier: Apache-2.0 */
/* models_approvals.c – the subcommands of `winnow models` for protections and requests.
 */
#include "cli/mlflow/models.h"

#include "base/base.h"
#include "cli/io/pages.h"

static const struct output_column protection_columns[] = {
    { "name", "model", OUTPUT_TEXT },
    { "target", "protected", OUTPUT_TEXT },
    { "approvers", "by", OUTPUT_TEXT },
    { "required_approvals", "approvals", OUTPUT_TEXT },
    { "allow_unpinned", "unpinned allowed", OUTPUT_TEXT },
};

static const struct output_column request_columns[] = {
    { "name", "model", OUTPUT_TEXT },       { "version", "version", OUTPUT_TEXT },
    { "target", "requested", OUTPUT_TEXT }, { "user", "user", OUTPUT_TEXT },
    { "time", "time", OUTPUT_TIME },        { "progress", "approvals", OUTPUT_TEXT },
    { "files", "files", OUTPUT_TEXT },      { "verdict", "check", OUTPUT_TEXT },
    { "comment", "comment", OUTPUT_TEXT },
};
/* The columns that the listing of one version leaves out. */
#define VERSION_COLUMNS 2

/* The name of the model in the first argument; NULL without an argument. */
static enum err_code
find_model(struct models *models, struct model_ref *ref, struct err *err)
{
    if (models->args_len > 0
        && model_find(models->look, models->args[0], ref, err) != ERR_OK) {
        return err->code;
    }
    return ref->version == 0
               ? ERR_OK
               : err_set(err, ERR_USAGE,
                         "'%.100s' is a version: specify the model, '%.100s'",
                         models->args[0], ref->name);
}

/* ---- protections ---- */

void models_print_protections(struct models *models, const json_t *list)
{
    AUTO_JSON json_t *rows = json_array();
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *model = json_array_get(list, i);
        const json_t *protections = json_object_get(model, "protections");
        for (size_t k = 0; k < json_array_size(protections); k++) {
            json_t *row = json_object_with("name", json_text(model, "name"));
            json_object_update(row, json_array_get(protections, k));
            if (models->format != OUTPUT_JSON) {
                models_join(row, "approvers");
            }
            json_push(rows, row);
        }
    }
    output_rows(rows, protection_columns, ARRAY_LEN(protection_columns), models->format,
                output_width(), &models->out);
}

enum err_code models_protections(struct models *models, struct err *err)
{
    AUTO_MODEL struct model_ref ref = { .model = NULL };
    AUTO_PAGES struct pages pages = { .endpoint = EP_MODEL_SEARCH,
                                      .member = "registered_models",
                                      .look = models->look };
    AUTO_JSON json_t *list = NULL;
    if (find_model(models, &ref, err) != ERR_OK) {
        return err->code;
    }
    if (ref.model != NULL) {
        list = json_pack("[O]", ref.model);
    } else if (pages_init(&pages, models->opts, NULL, err) != ERR_OK
               || pages_all(&pages, &list, err) != ERR_OK) {
        return err->code;
    }
    models_print_protections(models, list);
    return ERR_OK;
}

/* Completes the request with MODEL NAME…, and prints the protections that result. */
static enum err_code change_protections(struct models *models,
                                        enum endpoint_id id,
                                        json_t *request,
                                        struct err *err)
{
    AUTO_MODEL struct model_ref ref = { .model = NULL };
    AUTO_JSON json_t *response = NULL;
    json_t *targets = json_array();
    json_put(request, "targets", targets);
    for (size_t i = 1; i < models->args_len; i++) {
        json_push(targets, json_utf8(models->args[i]));
    }
    if (find_model(models, &ref, err) != ERR_OK) {
        return err->code;
    }
    json_put_str(request, "name", ref.name);
    if (where_track(&models->where, id, request, &response, err) != ERR_OK) {
        return err->code;
    }
    AUTO_JSON json_t *list =
        json_pack("[O]", json_object_get(response, "registered_model"));
    models_print_protections(models, list);
    return ERR_OK;
}

enum err_code models_protect(struct models *models, struct err *err)
{
    const struct opts *opts = models->opts;
    struct opt_reader reader = { .opts = opts, .err = err };
    AUTO_JSON json_t *request = json_object();
    json_t *approvers = json_array();
    uint32_t approvals = 1;
    json_put(request, "approvers", approvers);
    for (size_t i = 0; i < opts->repeats_len; i++) {
        struct str rest = str_from(opts->repeats[i].value);
        for (struct str one; str_split_next(&rest, ',', &one);) {
            one = str_trim(one);
            AUTO_FREE char *name = mem_strndup(one.ptr, one.len);
            json_push(approvers, json_utf8(name));
        }
    }
    if (json_array_size(approvers) == 0) {
        return err_set(err, ERR_USAGE,
                       "models protect: expected --by with users or @groups");
    }
    opt_u32(&reader, OPT_APPROVALS, 1, &approvals);
    json_put_i64(request, "approvals", approvals);
    json_put_bool(request, "allow_unpinned", opt_given(opts, OPT_ALLOW_UNPINNED));
    return reader.code == ERR_OK
               ? change_protections(models, EP_PROTECTION_SET, request, err)
               : reader.code;
}

enum err_code models_unprotect(struct models *models, struct err *err)
{
    AUTO_JSON json_t *request = json_object();
    return change_protections(models, EP_PROTECTION_DELETE, request, err);
}

/* ---- requests ---- */

/* Adds the cells that summarise a request of request_shape for people. */
static void add_cells(json_t *row)
{
    const json_t *approvals = json_object_get(row, "approvals");
    const json_t *checks = json_object_get(row, "checks");
    const char *digest = json_str(row, "pinned_digest");
    AUTO_STRBUF struct strbuf progress = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    AUTO_FREE char *target = request_target(row);
    json_put_str(row, "target", target);
    if (approvals == NULL) {
        return;
    }
    strbuf_addf(&progress, "%zu of %lld", json_array_size(approvals),
                (long long)json_int(row, "required_approvals"));
    for (size_t i = 0; i < json_array_size(approvals); i++) {
        strbuf_addf(&progress, "%s%s", i > 0 ? ", " : ": ",
                    json_text(json_array_get(approvals, i), "user"));
    }
    json_put_str(row, "progress", strbuf_cstr(&progress));
    AUTO_FREE char *files =
        digest != NULL ? mem_printf("pinned %.12s", digest) : mem_strdup("NOT PINNED");
    json_put_str(row, "files", files);
    AUTO_STRBUF struct strbuf verdict = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    for (size_t i = 0; i < json_array_size(checks); i++) {
        const json_t *check = json_array_get(checks, i);
        strbuf_addf(&verdict, "%s%sby %s on %s, %s", i > 0 ? " | " : "",
                    json_flag(check, "other_files") ? "OF OTHER FILES, " : "",
                    text_or(json_str(check, "user_id"), "a client"),
                    json_text(check, "data"), json_text(check, "result"));
    }
    json_put_str(row, "verdict", verdict.len > 0 ? strbuf_cstr(&verdict) : "none");
}

void models_print_requests(struct models *models, json_t *rows, bool of_version)
{
    size_t skipped = of_version ? VERSION_COLUMNS : 0;
    for (size_t i = 0; i < json_array_size(rows) && models->format == OUTPUT_TABLE;
         i++) {
        add_cells(json_array_get(rows, i));
    }
    output_rows(rows, request_columns + skipped, ARRAY_LEN(request_columns) - skipped,
                models->format, output_width(), &models->out);
}

enum err_code models_requests(struct models *models, struct err *err)
{
    AUTO_MODEL struct model_ref ref = { .model = NULL };
    AUTO_JSON json_t *response = NULL;
    AUTO_JSON json_t *rows = json_array();
    if (models->args_len > 0
        && model_find(models->look, models->args[0], &ref, err) != ERR_OK) {
        return err->code;
    }
    AUTO_JSON json_t *request =
        ref.model != NULL ? model_ref_args(&ref) : json_object();
    enum err_code code =
        look_track(models->look, ref.version != 0 ? EP_REQUEST_LIST : EP_REQUEST_SEARCH,
                   request, &response, err);
    const json_t *list = json_object_get(response, "requests");
    for (size_t i = 0; i < json_array_size(list); i++) {
        json_push(rows, request_shape(json_array_get(list, i)));
    }
    models_print_requests(models, rows, false);
    return code;
}

/* In a new request, a word without "@" is an alias only if the model uses or protects
 * it, so that a misspelled stage remains an error. NULL: it is a stage. */
static const char *alias_of(const struct model_ref *ref, const char *word, bool is_new)
{
    static const char *const stages[] = { "None", "Development", "Staging",
                                          "Production", "Archived" };
    for (size_t i = 0; i < ARRAY_LEN(stages); i++) {
        if (str_eq_nocase_c(str_from(word), stages[i])) {
            return NULL;
        }
    }
    if (word[0] == '@') {
        return word + 1;
    }
    return alias_holder(ref, word) != 0
               ? word
               : text_or(model_protected_name(ref, word), is_new ? NULL : word);
}

static void print_details(struct models *models, const json_t *request)
{
    static const char *const lines[][2] = { { "approvals", "progress" },
                                            { "approvers", "approvers" },
                                            { "files", "files" },
                                            { "check", "verdict" } };
    AUTO_JSON json_t *row = request_shape(request);
    add_cells(row);
    models_join(row, "approvers");
    for (size_t i = 0; i < ARRAY_LEN(lines); i++) {
        strbuf_addf(&models->out, "%s: ", lines[i][0]);
        output_clean(json_text(row, lines[i][1]), &models->out);
        strbuf_addc(&models->out, '\n');
    }
}

static char *describe_outcome(const struct model_ref *ref,
                              enum endpoint_id id,
                              const json_t *response,
                              const char *word)
{
    const json_t *request = json_object_get(response, "request");
    const char *alias = json_str(request, "to_alias");
    if (id == EP_REQUEST_CREATE || strcmp(json_text(request, "state"), "open") == 0) {
        return mem_printf("awaits approval for %s", word);
    }
    if (id == EP_REQUEST_REJECT || id == EP_REQUEST_WITHDRAW) {
        return mem_printf("%s %s",
                          id == EP_REQUEST_REJECT ? "was rejected for"
                                                  : "is no longer requested for",
                          word);
    }
    return alias != NULL
               ? mem_printf("is now %s@%s", ref->name, alias)
               : mem_printf("is now %s",
                            json_text(json_object_get(response, "model_version"),
                                      "current_stage"));
}

enum err_code models_move(struct models *models, enum endpoint_id id, struct err *err)
{
    AUTO_MODEL struct model_ref ref = { .model = NULL };
    AUTO_JSON json_t *response = NULL;
    const char *word = models->args[1];
    if (model_find_version(models->look, models->args[0], &ref, err) != ERR_OK) {
        return err->code;
    }
    const char *alias =
        id != EP_VERSION_STAGE ? alias_of(&ref, word, id == EP_REQUEST_CREATE) : NULL;
    AUTO_JSON json_t *request = model_ref_args(&ref);
    json_put_str(request, alias != NULL ? "alias" : "stage", text_or(alias, word));
    json_put_optional(request, "comment", models->opts->values[OPT_MESSAGE]);
    if (opt_given(models->opts, OPT_ARCHIVE)) {
        if (alias != NULL) {
            return err_set(err, ERR_USAGE,
                           "--archive applies to stages, but '%.60s' is an alias",
                           alias);
        }
        json_put_bool(request, "archive_existing_versions", true);
    }
    if (where_track(&models->where, id, request, &response, err) != ERR_OK) {
        return err->code;
    }
    const json_t *result = json_object_get(response, "request");
    AUTO_FREE char *outcome = describe_outcome(&ref, id, response, word);
    if (models_tell(models, &ref, outcome, err) != ERR_OK) {
        return err->code;
    }
    if (models->format == OUTPUT_TABLE && json_flag(result, "protected")) {
        print_details(models, result);
        return ERR_OK;
    }
    return models_tell_check(models, &ref, err);
}
