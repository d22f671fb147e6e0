/* SPDX-License-Identifier: Apache-2.0 */
/* run_scope.c – converts --experiment, --parent and --descendants to arguments of the
 * `search` query. */
#include "cli/io/run_scope.h"

#include "base/json_reader.h"

/* By name, or else by id. */
static enum err_code
add_experiment(struct look *look, const char *name, json_t *ids, struct err *err)
{
    AUTO_JSON json_t *request = json_object();
    AUTO_JSON json_t *response = NULL;
    json_put(request, "experiment_name", json_utf8(name));
    enum err_code code =
        look_track(look, EP_EXPERIMENT_GET_BY_NAME, request, &response, err);
    if (code == ERR_NOTFOUND) {
        json_put(request, "experiment_id", json_utf8(name));
        code = look_track(look, EP_EXPERIMENT_GET, request, &response, err);
    }
    if (code == ERR_NOTFOUND || code == ERR_INVALID) {
        return err_set(err, ERR_NOTFOUND, "no experiment has the name or id '%s'",
                       name);
    }
    if (code == ERR_OK) {
        const json_t *experiment = json_object_get(response, "experiment");
        json_push(ids, json_string(json_text(experiment, "experiment_id")));
    }
    return code;
}

/* `below` includes the parent itself, so a condition excludes it. */
static enum err_code
add_descendants(struct pages *pages, const char *parent, struct err *err)
{
    AUTO_JSON json_t *found = NULL;
    enum err_code code = look_ask(pages->look, "resolve", "ref", parent, &found, err);
    if (code != ERR_OK) {
        return code;
    }
    const char *id = json_text(found, "run_id");
    const char *given = json_text(pages->args, "filter");
    AUTO_FREE char *filter =
        mem_printf("%s%srun_id != '%s'", given, given[0] != '\0' ? " AND " : "", id);
    json_put_str(pages->args, "filter", filter);
    json_put_str(pages->args, "below", id);
    return ERR_OK;
}

enum err_code
run_scope_apply(struct pages *pages, const struct opts *opts, struct err *err)
{
    const char *parent = opts->values[OPT_PARENT];
    bool descendants = opt_given(opts, OPT_DESCENDANTS);
    if (parent != NULL && opts->args_len > 0) {
        return err_set(err, ERR_USAGE, "specify either '%s' or --parent",
                       opts->args[0]);
    }
    if (parent == NULL && descendants) {
        return err_set(err, ERR_USAGE, "--descendants needs --parent");
    }
    AUTO_JSON json_t *ids = json_array();
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < opts->repeats_len && code == ERR_OK; i++) {
        code = add_experiment(pages->look, opts->repeats[i].value, ids, err);
    }
    if (json_array_size(ids) > 0) {
        json_put(pages->args, "experiment_ids", json_incref(ids));
    }
    if (code == ERR_OK && descendants) {
        return add_descendants(pages, parent, err);
    }
    json_put_optional(pages->args, "parent", parent);
    return code;
}
