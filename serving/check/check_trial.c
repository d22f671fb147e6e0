/* SPDX-License-Identifier: Apache-2.0 */
/* check_trial.c – writes the sweep file of an evaluation and reads its run.
 *
 * The project is a copy of the model's directory, with the data in winnow-check/.
 * The model, data hash, label and options are parameters of the run, so that a later
 * check can reuse the result. */
#include "serving/check/check.h"

#include <errno.h>
#include <fcntl.h>

#include "base/json.h"
#include "base/json_reader.h"
#include "base/sys/fsx.h"
#include "client/project/project_send.h"
#include "core/internal_sweep.h"
#include "core/spec/input_spec.h"
#include "core/step_tags.h"
#include "core/tracking/tracking.h"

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
    mem_free(trial->earlier);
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
    return code == ERR_OK && config->step == NULL ? copy_data(config->data, *out, err)
                                                  : code;
}

/* ---- the sweep ---- */

/* A step's evaluation is a single command, so that a failed one is not resumed. */
static void add_param(const struct check_trial_config *config,
                      struct strbuf *out,
                      const char *name,
                      const char *value)
{
    if (value != NULL) {
        strbuf_addf(out, "  %s: %s", name, config->step != NULL ? "" : "{choice: [");
        json_emit_str(str_from(value), out);
        strbuf_adds(out, config->step != NULL ? "\n" : "]}\n");
    }
}

/* The input's name in the sweep, where no parameter may have the same; owned. */
static char *input_name(const struct input_spec *input)
{
    static const char *const taken[] = { "model",     "label",   "sha256",
                                         "pos_label", "classes", "output" };
    bool is_taken = text_is_one_of(input->name, taken, ARRAY_LEN(taken))
                    || str_starts(str_from(input->name), str_from("option"));
    return mem_printf("%s%s", is_taken ? "inputs/" : "", input->name);
}

static void add_step(const struct check_trial_step *step, struct strbuf *out)
{
    struct input_spec input = *step->input;
    AUTO_FREE char *name = input_name(&input);
    AUTO_FREE char *path = fsx_path_join(step->directory, input.path);
    if (input.run == NULL && input.path[0] != '/' && input.path[0] != '~') {
        input.path = path;
    }
    strbuf_addf(out, "inputs:\n  '%s': ", name);
    input_spec_print(&input, out);
    strbuf_addc(out, '\n');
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
    if (config->step == NULL) {
        strbuf_adds(out, "'--', '" DATA_FOLDER "/{data}'");
    } else {
        AUTO_FREE char *name = input_name(config->step->input);
        strbuf_addf(out, "'--', '{%s}'", name);
    }
    strbuf_adds(out, config->data->label != NULL ? ", '{label}']\n" : "]\n");
}

/* A command has an `experiment` in a home with users, whose agents may be other Unix
 * accounts that cannot read the project's directory. */
static void write_file(const struct check_trial_config *config,
                       const char *env,
                       const char *experiment,
                       struct strbuf *out)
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
                "objective: {metric: rows, goal: max}\n",
                config->is_remote || experiment != NULL ? "true" : "false", env);
    if (experiment != NULL) {
        strbuf_adds(out, "experiment: ");
        json_emit_str(str_from(experiment), out);
        strbuf_addc(out, '\n');
    }
    if (config->step != NULL) {
        add_step(config->step, out);
    }
    strbuf_adds(out, config->step != NULL ? "params:\n"
                                          : "search: {sampler: grid}\nspace:\n");
    add_param(config, out, "model", model);
    if (config->step == NULL) {
        add_param(config, out, "data", text_base_name(config->data->path));
    }
    add_param(config, out, "label", config->data->label);
    add_param(config, out, "sha256",
              config->step != NULL ? config->step->input->hash
                                   : config->data->hash.hex);
    add_param(config, out, "output",
              folder->has_base_class ? OUTPUT_TAG_BOOSTER : NULL);
    add_param(config, out, "pos_label", config->measure->pos_label);
    add_param(config, out, "classes", config->measure->classes);
    for (size_t i = 0; i < json_array_size(config->data->options); i++) {
        AUTO_FREE char *name = mem_printf(OPTION_PARAM, i);
        add_param(config, out, name,
                  json_string_value(json_array_get(config->data->options, i)));
    }
}

/* The coordinator joins a running sweep with the same key. An earlier one that has
 * ended is of no use, or check_trial_find would have returned its run. */
static enum err_code submit_step(const struct where *where,
                                 const struct check_trial_step *step,
                                 const struct check_trial *trial,
                                 const struct spec_file *file,
                                 json_t **response_out,
                                 struct err *err)
{
    AUTO_SENT_PROJECT struct sent_project sent = { .diff = { "" } };
    AUTO_SWEEP_SPEC struct sweep_spec *spec = NULL;
    const char *const own[][2] = { { TAG_STEP, step->name },
                                   { TAG_STEP_KEY, trial->key.hex },
                                   { TAG_STEP_PARENT, step->parent_run },
                                   { TAG_STEP_REPLACES, trial->earlier } };
    struct rec_note tags[SENT_TAGS_MAX + ARRAY_LEN(own)];
    if (spec_file_parse(file, where->warn, &spec, err) != ERR_OK
        || project_send(where, file, spec, &sent, err) != ERR_OK) {
        return err->code;
    }
    struct ev_submit submit = spec_file_submit(file, step->again);
    memcpy(tags, sent.tags, sizeof sent.tags);
    submit.origin = sent.origin;
    submit.origin.tags = tags;
    for (size_t i = 0; i < ARRAY_LEN(own); i++) {
        if (own[i][1] != NULL) {
            tags[submit.origin.tags_len++] = (struct rec_note){ .kind = NOTE_TAG,
                                                                .name = own[i][0],
                                                                .value = own[i][1] };
        }
    }
    return where_submit(where, &submit, response_out, err);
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
    AUTO_PRIVATE_EXPERIMENT struct private_experiment experiment = { .name = NULL };
    const char *env = NULL;
    if (model_folder_env(config->folder, config->env, &env, err) != ERR_OK
        || (config->step == NULL
            && private_experiment_open(where, &experiment, err) != ERR_OK)) {
        return err->code;
    }
    const char *name =
        experiment.name != NULL ? text_or(config->experiment, experiment.name) : NULL;
    write_file(config, env, config->step != NULL ? config->step->experiment : name,
               &text);
    if (text.toobig) {
        return err_set(err, ERR_TOOBIG, "the options of the check exceed 1 MiB");
    }
    if (project_make_scratch(&out->scratch, err) != ERR_OK
        || make_project(config, out->scratch, &project, err) != ERR_OK
        || spec_file_from_text(strbuf_cstr(&text), "the evaluation", project, &file,
                               err)
               != ERR_OK) {
        return err->code;
    }
    file.is_model = true;
    enum err_code code =
        config->step != NULL
            ? submit_step(where, config->step, out, &file, &response, err)
            : workers_submit(where, &file, &response, err);
    if (code != ERR_OK) {
        return code;
    }
    out->sweep = mem_strdup(json_text(response, "id"));
    return ERR_OK;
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

/* The hash of everything that decides the predictions. */
static enum err_code make_key(const struct where *where,
                              const char *version,
                              const struct check_trial_config *config,
                              struct check_trial *out,
                              struct err *err)
{
    struct model_identity identity;
    if (model_folder_identify(where, version, &identity, err) != ERR_OK) {
        return err->code;
    }
    AUTO_JSON json_t *parts = json_object_with("model", version);
    json_put_bool(parts, "reference", true); /* older evaluations lack the profile */
    json_put_str(parts, "files", identity.files.hex);
    json_put_optional(parts, "output",
                      identity.has_output_tag ? OUTPUT_TAG_BOOSTER : NULL);
    json_put_str(parts, "data", config->step->input->hash);
    json_put_optional(parts, "label", config->data->label);
    json_put_optional(parts, "env", config->env);
    json_put(parts, "options", json_deep_copy(config->data->options));
    AUTO_FREE char *text = json_dump_line(parts);
    blob_of_bytes(text, strlen(text), &out->key);
    out->files = identity.files;
    return ERR_OK;
}

enum err_code check_trial_find(const struct where *where,
                               const char *version,
                               const struct check_trial_config *config,
                               struct check_trial *out,
                               struct err *err)
{
    AUTO_LOOK struct look *look = NULL;
    AUTO_JSON json_t *found = NULL;
    AUTO_JSON json_t *trial = NULL;
    if (make_key(where, version, config, out, err) != ERR_OK
        || look_open(where, &look, err) != ERR_OK) {
        return err->code;
    }
    AUTO_FREE char *filter =
        mem_printf("kind = 'sweep' and tags.`" TAG_STEP_KEY "` = '%s'", out->key.hex);
    AUTO_JSON json_t *args = json_object_with("filter", filter);
    json_put_bool(args, "own", true); /* another user could have forged the key */
    enum err_code code = look_query(look, "search", args, &found, err);
    const char *sweep =
        json_str(json_array_get(json_object_get(found, "runs"), 0), "run_id");
    if (sweep == NULL) {
        return code;
    }
    AUTO_FREE char *only = mem_printf("%s/0", sweep);
    IGNORE_ERR(look_ask(look, "show", "ref", only, &trial, NULL),
               "it may have no trial");
    if (strcmp(json_text(trial, "state"), "finished") != 0) {
        return ERR_OK;
    }
    out->earlier = mem_strdup(sweep);
    if (!config->step->again && result_files_exist(look, json_text(trial, "run_id"))) {
        out->run = mem_strdup(json_text(trial, "run_id"));
    }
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
                        const struct check_data *data,
                        bool has_base_class)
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
           && (json_str(params, "output") != NULL) == has_base_class
           && has_options(params, data->options) && result_files_exist(look, run);
}
