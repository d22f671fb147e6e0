/* SPDX-License-Identifier: Apache-2.0 */
/* importance_run.c – submits the trial, and links its run from the version. */
#include "serving/importance/importance.h"

#include "base/json_reader.h"
#include "serving/deploy/deploy.h"
#include "serving/monitor/monitor.h"
#include "serving/registry/registry.h"

enum err_code
importance_run(struct check *check, bool is_remote, json_t **out, struct err *err)
{
    AUTO_LOOK struct look *look = NULL;
    AUTO_JSON json_t *response = NULL;
    const struct where *where = check->config.where;
    struct check_trial *trial = &check->own.trial;
    const struct check_trial_config config = { .folder = &check->own.folder,
                                               .data = &check->data,
                                               .measure = &check->measure,
                                               .env = check->config.env,
                                               .is_remote = is_remote };
    if (check_trial_begin(where, &config, trial, err) != ERR_OK
        || check->config.wait(check->config.ctx, trial->sweep, err) != ERR_OK
        || check_trial_end(where, trial, err) != ERR_OK
        || look_open(where, &look, err) != ERR_OK
        || result_files_read_json(look, trial->run, PERMUTATION_FILE, out, err)
               != ERR_OK) {
        if (trial->sweep != NULL && trial->run == NULL) {
            workers_stop_sweep(where, trial->sweep, "models importance has ended");
        }
        return err_wrap(err, "%s cannot be evaluated", check->own.name);
    }
    json_put_str(*out, "name", check->own.ref.name);
    json_put_i64(*out, "version", check->own.ref.version);
    json_put_str(*out, "run_id", trial->run);
    const struct window_result result = { check->own.ref.name, check->own.ref.version,
                                          "importance",        trial->run,
                                          PERMUTATION_FILE,    *out };
    AUTO_FREE char *run = window_share_result(where, &result);
    AUTO_JSON json_t *request = model_ref_args(&check->own.ref);
    json_put_str(request, "key", IMPORTANCE_TAG_RUN);
    json_put_str(request, "value", run);
    return where_track(where, EP_VERSION_SET_TAG, request, &response, err);
}

/* NULL: the version has none, or it cannot be read. */
static json_t *importance_read(struct look *look, const json_t *version)
{
    const char *run = version_tag(version, IMPORTANCE_TAG_RUN);
    json_t *result = NULL;
    if (run[0] != '\0') {
        IGNORE_ERR(result_files_read_json(look, run, PERMUTATION_FILE, &result, NULL),
                   "the run may have been removed");
    }
    return result;
}

static const json_t *importance_of_column(const json_t *importance, const char *column)
{
    const json_t *entries = json_object_get(importance, "columns");
    for (size_t i = 0; i < json_array_size(entries); i++) {
        const json_t *members = json_object_get(json_array_get(entries, i), "members");
        for (size_t k = 0; k < json_array_size(members); k++) {
            if (str_eq_c(str_from(json_string_value(json_array_get(members, k))),
                         column)) {
                return json_array_get(entries, i);
            }
        }
    }
    return NULL;
}

void importance_add_to_drift(struct look *look, json_t *report)
{
    const json_t *columns = json_object_get(report, "columns");
    AUTO_JSON json_t *request = json_object_with("name", json_text(report, "model"));
    AUTO_JSON json_t *response = NULL;
    json_copy_member(report, "version", request, "version");
    IGNORE_ERR(look_track(look, EP_VERSION_GET, request, &response, NULL), "optional");
    AUTO_JSON json_t *importance =
        importance_read(look, json_object_get(response, "model_version"));
    for (size_t i = 0; i < json_array_size(columns); i++) {
        json_t *column = json_array_get(columns, i);
        const json_t *entry =
            importance_of_column(importance, json_text(column, "name"));
        json_copy_member(entry, "importance", column, "importance");
        if (json_array_size(json_object_get(entry, "members")) > 1) {
            json_copy_member(entry, "name", column, "importance_group");
        }
    }
}
