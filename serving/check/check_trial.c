/* SPDX-License-Identifier: Apache-2.0 */
/* check_trial.c – writes the sweep file of an evaluation and reads its run.
 *
 * The project is a copy of the model's directory, with the data in winnow-check/.
 * The model, data hash, label and options are parameters of the run, so that a later
 * check can reuse the result. */
#include "serving/check/check_trial.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>

#include "base/json.h"
#include "base/json_reader.h"
#include "base/mem.h"
#include "base/sys/fsx.h"
#include "base/text.h"
#include "core/internal_sweep.h"
#include "project/spec_file.h"
#include "serving/check/result_files.h"
#include "serving/deploy/workers.h"

/* Beside the model's own files. */
#define DATA_FOLDER    "winnow-check"
#define OPTION_PARAM   "option%zu"
#define FILE_BYTES_MAX ((size_t)1024 * 1024)

void check_trial_fini(struct check_trial *trial)
{
    if (trial->scratch != NULL) {
        IGNORE_ERR(fsx_remove_tree(trial->scratch, NULL), "the system removes it");
    }
    mem_free(trial->scratch);
    mem_free(trial->sweep);
    mem_free(trial->run);
}

/* ---- the project ---- */

static enum err_code
copy_data(const struct check_data *data, const char *project, struct err *err)
{
    struct blob_hash hash;
    uint64_t size = 0;
    AUTO_FREE char *folder = fsx_path_join(project, DATA_FOLDER);
    AUTO_FREE char *copy = fsx_path_join(folder, text_base_name(data->path));
    AUTO_FD int fd = open(data->path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return err_set_errno(err, errno, "cannot open '%s'", data->path);
    }
    enum err_code code = fsx_mkdirs(folder, 0700, err);
    if (code == ERR_OK) {
        code = blob_copy_fd(fd, copy, &hash, &size, err);
    }
    return code == ERR_OK && !blob_hash_eq(&hash, &data->hash)
               ? err_set(err, ERR_AGAIN,
                         "'%s' changed during the check: run the check again",
                         data->path)
               : code;
}

static enum err_code make_project(const struct check_trial_config *config,
                                  char *scratch,
                                  char **out,
                                  struct err *err)
{
    *out = fsx_path_join(scratch, "model");
    enum err_code code = fsx_copy_tree(config->folder->path, *out, NULL, 0, err);
    return code == ERR_OK ? copy_data(config->data, *out, err) : code;
}

/* ---- the sweep ---- */

static void add_param(struct strbuf *out, const char *name, const char *value)
{
    strbuf_addf(out, "  %s: {choice: [", name);
    json_emit_str(str_from(value), out);
    strbuf_adds(out, "]}\n");
}

/* Values are parameters, because braces in the command itself would be placeholders. */
static void add_command(const struct check_trial_config *config, struct strbuf *out)
{
    strbuf_adds(out, INTERNAL_CHECK_RESULTS "'{artifacts}', ");
    if (config->measure->task != TASK_ANY) {
        strbuf_addf(out, "--task=%s, ", task_name(config->measure->task));
    }
    if (config->measure->pos_label != NULL) {
        strbuf_adds(out, "'--pos-label={pos_label}', ");
    }
    if (config->measure->classes != NULL) {
        strbuf_adds(out, "'--classes={classes}', ");
    }
    for (size_t i = 0; i < json_array_size(config->data->options); i++) {
        strbuf_addf(out, "'{" OPTION_PARAM "}', ", i);
    }
    strbuf_adds(out, "'--', '" DATA_FOLDER "/{data}', '{label}']\n");
}

static void write_file(const struct check_trial_config *config, struct strbuf *out)
{
    const struct model_folder *folder = config->folder;
    AUTO_FREE char *model =
        mem_printf("%s/%lld", folder->name, (long long)folder->version);
    strbuf_adds(out, "# The evaluation of a model's version, written by winnow.\n"
                     "sweep: 1\n"
                     "name: " INTERNAL_CHECK_NAME);
    add_command(config, out);
    strbuf_addf(out,
                "project: {package: %s, copy: false, env: %s}\n"
                "objective: {metric: rows, goal: max}\n"
                "search: {sampler: grid}\n"
                "space:\n",
                config->is_remote ? "true" : "false",
                config->env != NULL ? config->env : "auto");
    add_param(out, "model", model);
    add_param(out, "data", text_base_name(config->data->path));
    add_param(out, "label", config->data->label);
    add_param(out, "sha256", config->data->hash.hex);
    if (config->measure->pos_label != NULL) {
        add_param(out, "pos_label", config->measure->pos_label);
    }
    if (config->measure->classes != NULL) {
        add_param(out, "classes", config->measure->classes);
    }
    for (size_t i = 0; i < json_array_size(config->data->options); i++) {
        AUTO_FREE char *name = mem_printf(OPTION_PARAM, i);
        add_param(out, name,
                  json_string_value(json_array_get(config->data->options, i)));
    }
}

/* The check would wait for ever if only outdated agents are connected. */
static enum err_code
check_agents(const struct where *where, const char *sweep, struct err *err)
{
    AUTO_JSON json_t *state = NULL;
    IGNORE_ERR(where_explain(where, sweep, NULL, &state, NULL), "the check waits then");
    const json_t *reason = json_array_get(json_object_get(state, "reasons"), 0);
    if (strcmp(json_text(reason, "code"), "outdated") != 0) {
        return ERR_OK;
    }
    AUTO_JSON json_t *response = NULL;
    const struct ev_steer stop = { .verb = STEER_STOP,
                                   .sweep = sweep,
                                   .cause = "the agents are outdated" };
    IGNORE_ERR(where_steer(where, &stop, NULL, &response, NULL),
               "it stays queued then");
    return err_set(err, ERR_STATE, "cannot start the evaluation: %s; %s",
                   json_text(reason, "text"), json_text(reason, "change"));
}

enum err_code check_trial_begin(const struct where *where,
                                const struct check_trial_config *config,
                                struct check_trial *out,
                                struct err *err)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(FILE_BYTES_MAX);
    AUTO_SPEC_FILE struct spec_file file = { .text = NULL };
    AUTO_FREE char *project = NULL;
    AUTO_JSON json_t *response = NULL;
    write_file(config, &text);
    if (text.toobig) {
        return err_set(err, ERR_TOOBIG, "the options of the check exceed 1 MiB");
    }
    if (project_make_scratch(&out->scratch, err) != ERR_OK
        || make_project(config, out->scratch, &project, err) != ERR_OK
        || spec_file_from_text(strbuf_cstr(&text), "the evaluation", project, &file,
                               err)
               != ERR_OK
        || workers_submit(where, &file, &response, err) != ERR_OK) {
        return err->code;
    }
    out->sweep = mem_strdup(json_text(response, "id"));
    return check_agents(where, out->sweep, err);
}

/* ---- results ---- */

/* Why its only trial has failed. */
static enum err_code
read_failure(struct look *look, const char *sweep, enum err_code as, struct err *err)
{
    AUTO_JSON json_t *failures = NULL;
    enum err_code code = look_ask(look, "failures", "sweep", sweep, &failures, err);
    const json_t *first = json_array_get(json_object_get(failures, "causes"), 0);
    const char *words = json_text(first, "words");
    return code != ERR_OK
               ? code
               : err_set(err, as, "%s (winnow logs %.8s)",
                         words[0] != '\0' ? words : json_text(first, "cause"), sweep);
}

enum err_code
check_trial_end(const struct where *where, struct check_trial *trial, struct err *err)
{
    AUTO_LOOK struct look *look = NULL;
    AUTO_JSON json_t *found = NULL;
    AUTO_FREE char *only = mem_printf("%s/0", trial->sweep);
    if (look_open(where, &look, err) != ERR_OK
        || look_ask(look, "show", "ref", only, &found, err) != ERR_OK) {
        return err->code;
    }
    if (strcmp(json_text(found, "state"), "finished") != 0) {
        const json_t *attempts = json_object_get(found, "attempts_list");
        const json_t *last = json_array_get(attempts, json_array_size(attempts) - 1);
        bool is_invalid = json_int(last, "exit_status") == err_exit_status(ERR_INVALID);
        return read_failure(look, trial->sweep, is_invalid ? ERR_INVALID : ERR_STATE,
                            err);
    }
    trial->run = mem_strdup(json_text(found, "run_id"));
    return ERR_OK;
}

static bool has_options(const json_t *params, const json_t *options)
{
    /* Beyond the last option, both must be absent. */
    for (size_t i = 0; i <= json_array_size(options); i++) {
        AUTO_FREE char *name = mem_printf(OPTION_PARAM, i);
        const char *option = json_string_value(json_array_get(options, i));
        if (!str_eq_c(str_from(option), json_text(params, name))) {
            return false;
        }
    }
    return true;
}

bool check_trial_cached(const struct where *where,
                        const char *run,
                        const struct check_data *data)
{
    AUTO_LOOK struct look *look = NULL;
    AUTO_JSON json_t *found = NULL;
    if (run[0] == '\0' || look_open(where, &look, NULL) != ERR_OK
        || look_ask(look, "show", "ref", run, &found, NULL) != ERR_OK) {
        return false;
    }
    const json_t *params = json_object_get(found, "params");
    return strcmp(json_text(found, "state"), "finished") == 0
           && strcmp(json_text(params, "sha256"), data->hash.hex) == 0
           && strcmp(json_text(params, "label"), data->label) == 0
           && has_options(params, data->options) && result_files_exist(look, run);
}
