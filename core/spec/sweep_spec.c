/* SPDX-License-Identifier: Apache-2.0 */
/* sweep_spec.c – parses a whole sweep file: its name and program, and the checks across
 * sections. spec_keys.def lists the keys and their readers. It opens no file. */
#include "core/spec/sweep_spec.h"

#include "base/ascii.h"
#include "base/assert.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "base/num.h"
#include "base/yaml.h"
#include "core/metric_name.h"
#include "core/parallel.h"
#include "core/record.h"
#include "core/spec/guess.h"
#include "core/spec/pool_spec.h"
#include "core/spec/population.h"
#include "core/spec/results.h"
#include "core/spec/spec_config.h"
#include "core/spec/spec_continue.h"
#include "core/spec/spec_schema.h"
#include "core/spec/spec_secret.h"
#include "core/spec/spec_sections.h"

#include <math.h>
#include <string.h>

/* ---- version and name ---- */

void spec_read_version(const struct spec_context *in, struct sweep_spec *)
{
    struct spec_item item =
        spec_need(in->map, "sweep", ", such as 'sweep: 1' (the format version)");
    int64_t version = 0;
    char found[SPEC_DESCRIBE_SIZE];
    const char *text = item.node != NULL ? item.node->text : NULL; /* maybe in quotes */
    if (item.node != NULL && (text == NULL || strcmp(text, "1") != 0)
        && (yaml_as_i64(item.node, &version) != ERR_OK || version != 1)) {
        spec_fail(item, "'sweep' is the format version and must be 1, not %s",
                  spec_describe(item.node, found));
    }
}

static bool name_is_valid(struct str name)
{
    if (name.len == 0 || name.len > NAME_BYTES_MAX || !ascii_is_alnum(name.ptr[0])) {
        return false;
    }
    for (size_t i = 0; i < name.len; i++) {
        if (!ascii_is_alnum(name.ptr[i]) && strchr("._-", name.ptr[i]) == NULL) {
            return false;
        }
    }
    return true;
}

void spec_read_name(const struct spec_context *in, struct sweep_spec *spec)
{
    struct spec_item item = spec_need(in->map, "name", ", such as 'name: svm-digits'");
    const char *text = NULL;
    char found[SPEC_DESCRIBE_SIZE];
    if (!spec_text(item, &text)) {
        return;
    }
    if (!name_is_valid(str_from(text))) {
        spec_fail(item,
                  "'name' must be a letter or digit, then up to %d letters, digits and "
                  ". _ -, not %s",
                  NAME_BYTES_MAX - 1, spec_describe(item.node, found));
        return;
    }
    if (strcmp(text, "last") == 0) {
        spec_fail(item,
                  "the name 'last' is reserved for the newest sweep; choose another");
        return;
    }
    spec->name = mem_strdup(text);
}

/* ---- command and project ---- */

static void read_entry_command(struct spec_item item,
                               const struct sweep_spec_input *input,
                               const struct spec_reader *mlproject,
                               struct sweep_spec *spec)
{
    const struct project *project = &spec->project;
    if (input->mlproject != NULL) {
        spec->command_from_entry = true;
        spec->command = command_from_mlproject(mlproject, project->entry, spec->space);
    } else if (command_is_script(project->entry)) {
        spec->command_from_entry = true;
        spec->command = command_from_script(item.r, project->entry, spec->space);
    } else if (!input->command_optional) {
        spec_fail(item,
                  "project '%s' has no MLproject file; add a 'command', or name a "
                  "script in 'project.entry'",
                  project->git != NULL       ? project->git
                  : project->archive != NULL ? project->archive
                                             : project->path);
    }
}

/* The environment that the MLproject file names. */
static bool read_mlproject_env(const struct spec_reader *r, struct sweep_spec *spec)
{
    struct yaml_node *AUTO_YAML root = NULL;
    struct err problem = {};
    if (yaml_parse_aliases(r->text.ptr, r->text.len, r->source, &root, &problem)
        != ERR_OK) {
        return spec_fail_as(r, &problem);
    }
    size_t faults = r->faults->len;
    env_read_mlproject(spec_item(r, root, NULL), &spec->mlproject_env);
    return r->faults->len == faults;
}

void spec_read_program(const struct spec_context *in, struct sweep_spec *spec)
{
    const struct sweep_spec_input *input = in->input;
    struct spec_item root = in->map->item;
    struct spec_item command = spec_get(root, "command");
    struct spec_item project = spec_get(root, "project");
    struct spec_item entry = spec_get(project, "entry");
    const struct spec_reader mlproject = {
        .source = input->mlproject_source,
        .text = str_from_n(input->mlproject, input->mlproject_len),
        .faults = root.r->faults,
        .inputs = &spec->inputs,
    };
    spec->has_mlproject = input->mlproject != NULL;
    if (!spec_read_project(project, &spec->project) || spec->space == NULL) {
        return;
    }
    if (spec->has_mlproject && spec->project.env.kind == ENV_AUTO
        && !read_mlproject_env(&mlproject, spec)) {
        return;
    }
    if (command.node != NULL && entry.node != NULL) {
        spec_fail(entry, "both 'command' and 'project.entry' are given; remove one");
    } else if (command.node != NULL) {
        spec->command = command_parse(command, spec->space);
    } else if (project.node != NULL) {
        read_entry_command(project, input, &mlproject, spec);
    } else if (!input->command_optional) {
        spec_fail(
            root,
            "'command' is missing (or 'project', a directory with an MLproject file)");
    }
}

/* Config files and entry points get every parameter of the space, also those that only
 * other trials asked for. */
void spec_check_open(const struct spec_context *in, struct sweep_spec *spec)
{
    if (spec->space == NULL || !spec->space->open) {
        return;
    }
    const char *key = spec->config != NULL       ? "config"
                      : spec->wandb != NULL      ? "wandb"
                      : spec->command_from_entry ? "project"
                                                 : NULL;
    if (key != NULL) {
        spec_fail(spec_get(in->map->item, key),
                  "an open space cannot be combined with %s; use a 'command' whose "
                  "program asks for its parameters, or list all parameters in 'space'",
                  spec->config != NULL  ? "'config'"
                  : spec->wandb != NULL ? "'wandb'"
                                        : "an entry point");
    }
    for (size_t i = 0; spec->command != NULL && i < spec->space->len; i++) {
        spec->space->params[i].in_command = command_uses_param(spec->command, i);
    }
}

/* ---- all sections ---- */

static void check_bound(struct spec_item root,
                        const struct sweep_spec_input *input,
                        const struct sweep_spec *spec)
{
    struct spec_item budget = spec_get(root, "budget");
    if (!input->command_optional && spec->budget.trials == 0
        && spec->budget.time_ms == 0 && spec->budget.patience.trials == 0
        && spec->sampler->count == NULL && spec->continues == NULL
        && spec->population == NULL) {
        spec_fail(budget.node != NULL ? budget : root,
                  "the sweep would never finish: add 'budget.trials', 'budget.time', "
                  "'budget.patience' or 'search: {sampler: grid}'");
    }
}

/* A stored sweep must stay readable, although its trials cannot resume. */
static void check_resume(struct spec_item root,
                         const struct sweep_spec_input *input,
                         const struct sweep_spec *spec)
{
    struct err err = {};
    if (!input->command_optional && spec->command != nullptr
        && spec->run.resume != nullptr
        && command_check_forward(spec->command, &err) != ERR_OK) {
        spec_fail(spec_get(spec_get(root, "run"), "resume"),
                  "'run.resume' cannot be passed on, because %s", err.msg);
    }
}

/* In one directory, trials would resume from each other's checkpoints. A program that
 * is given {checkpoint_dir} saves there, and its other outputs stay in the project.
 * With `keep`, that is only one of its outputs. */
static bool saves_in_project(const struct sweep_spec *spec)
{
    return rules_save_in_copies(spec->rules) && spec->run.checkpoint != CHECKPOINT_NONE
           && (spec->run.keeps_checkpoint_dir
               || !spec_uses(spec, PLACEHOLDER_CHECKPOINT_DIR));
}

static void read_all(struct spec_item root,
                     const struct sweep_spec_input *input,
                     struct sweep_spec *spec)
{
    char found[SPEC_DESCRIBE_SIZE];
    if (root.node->kind != YAML_MAP) {
        spec_fail(root, "a sweep file must be a map of keys, not %s",
                  spec_describe(root.node, found));
        return;
    }
    if (spec_map(spec_get(root, "matrix")).item.node != NULL) {
        spec_fail(spec_get(root, "matrix"),
                  "'matrix' defines several sweeps, but this command needs a single "
                  "one; a matrix file works with winnow run, submit and plan");
        return;
    }
    struct spec_map file = spec_map(root);
    spec->once = spec_runs_once(root);
    spec->no_objective = spec_lacks_objective(root);
    spec_read_keys(&file, "", input, spec);
    spec_read_guess(spec_get(root, "space"), spec);
    spec_read_fidelity(spec_get(root, "space"), spec);
    spec->project.keeps_files |= saves_in_project(spec);
    if (spec_map_end(&file)) {
        spec_finish_once(root, spec);
        spec_finish_gpus(spec);
        spec_check_population(root, spec);
        check_bound(root, input, spec);
        check_resume(root, input, spec);
    }
    if (spec->run.parallel_auto && spec->sampler != NULL && spec->population == NULL) {
        spec->run.parallel =
            parallel_auto_limit(spec->sampler->learns, spec->budget.trials);
    }
}

static enum err_code parse(const struct sweep_spec_input *input,
                           struct spec_trace *trace,
                           struct sweep_spec **spec_out,
                           struct err *err)
{
    const struct str given = str_from_n(input->text, input->text_len);
    struct yaml_node *AUTO_YAML root = NULL;
    AUTO_FREE char *text = NULL;
    enum err_code code =
        yaml_parse(input->text, input->text_len, input->source, &root, err);
    if (code == ERR_OK) {
        text = spec_text_without_secret(input->text, input->text_len);
    }
    if (code == ERR_OK && !str_eq(str_from(text), given)) {
        yaml_free(mem_take(&root));
        code = yaml_parse(text, strlen(text), input->source, &root, err);
    }
    if (code != ERR_OK) {
        return code;
    }
    struct spec_faults faults = { .len = 0 };
    struct sweep_spec *spec = mem_alloc(sizeof *spec);
    const struct spec_reader r = { .source = input->source,
                                   .text = str_from(text),
                                   .faults = &faults,
                                   .trace = trace,
                                   .inputs = &spec->inputs };
    spec->text = mem_strdup(text);
    spec->rules = input->rules != NULL ? *input->rules : SWEEP_RULES;
    spec->of_optuna = strstr(text, OPTUNA_RUNNER) != NULL;
    read_all(spec_item(&r, root, NULL), input, spec);
    code = spec_faults_first(&faults, err);
    if (input->faults != NULL) {
        *input->faults = faults;
    }
    if (code != ERR_OK) {
        sweep_spec_destroy(spec);
        return code;
    }
    ASSERT(spec->space != NULL && spec->sampler != NULL);
    *spec_out = spec;
    return ERR_OK;
}

enum err_code sweep_spec_parse(const struct sweep_spec_input *input,
                               struct sweep_spec **spec_out,
                               struct err *err)
{
    return parse(input, NULL, spec_out, err);
}

void sweep_spec_trace(const struct sweep_spec_input *input, struct spec_trace *trace)
{
    AUTO_SWEEP_SPEC struct sweep_spec *spec = NULL;
    IGNORE_ERR(parse(input, trace, &spec, NULL), "the trace has what matters");
}

enum err_code sweep_spec_parse_project(const char *text,
                                       size_t len,
                                       const char *source,
                                       struct project *project_out,
                                       struct err *err)
{
    struct yaml_node *AUTO_YAML root = NULL;
    enum err_code code = yaml_parse(text, len, source, &root, err);
    if (code != ERR_OK) {
        return code;
    }
    struct spec_faults faults = { .len = 0 };
    const struct spec_reader r = { .source = source,
                                   .text = str_from_n(text, len),
                                   .faults = &faults };
    struct project project = { .path = NULL };
    spec_read_project(spec_item(&r, yaml_get(root, "project"), "project"), &project);
    code = spec_faults_first(&faults, err);
    if (code != ERR_OK) {
        project_fini(&project);
        return code;
    }
    *project_out = project;
    return ERR_OK;
}

static void secrets_free(struct sweep_spec *spec)
{
    for (size_t i = 0; i < spec->secrets_len; i++) {
        mem_free(spec->secrets[i]);
    }
    mem_free(spec->secrets);
}

static void imports_free(struct sweep_spec *spec)
{
    for (size_t i = 0; i < spec->imports_len; i++) {
        mem_free(spec->imports[i].sweep);
        mem_free(spec->imports[i].file);
        mem_free(spec->imports[i].study);
        mem_free(spec->imports[i].metric);
    }
    mem_free(spec->imports);
}

void sweep_spec_destroy(struct sweep_spec *spec)
{
    if (spec == NULL) {
        return;
    }
    mem_free(spec->fidelity.name);
    for (size_t i = 0; i < spec->metrics_len; i++) {
        mem_free(spec->metrics[i].text);
    }
    for (size_t i = 0; i < spec->log_rules_len; i++) {
        mem_free(spec->log_rules[i].match);
    }
    for (size_t i = 0; i < spec->artifacts_len; i++) {
        mem_free(spec->artifacts[i].path);
    }
    for (size_t i = 0; i < spec->notify_len; i++) {
        mem_free(spec->notify[i].command);
        mem_free(spec->notify[i].url);
    }
    for (size_t i = 0; i < spec->pools_len; i++) {
        pool_spec_destroy(spec->pools[i]);
    }
    for (size_t i = 0; i < spec->tags_len; i++) {
        mem_free(spec->tags[i].key);
        mem_free(spec->tags[i].value);
    }
    imports_free(spec);
    spec_files_fini(spec);
    secrets_free(spec);
    continue_spec_cleanup(&spec->continues);
    population_destroy(spec->population);
    command_destroy(spec->command);
    config_spec_destroy(spec->config);
    wandb_spec_destroy(spec->wandb);
    space_destroy(spec->space);
    mem_free(spec->metrics);
    mem_free(spec->log_rules);
    mem_free(spec->artifacts);
    mem_free(spec->model.path);
    mem_free(spec->model.name);
    mem_free(spec->notify);
    mem_free(spec->pools);
    mem_free(spec->tags);
    mem_free(spec->table);
    mem_free(spec->enqueued);
    mem_free(spec->guess);
    mem_free(spec->sampler_options);
    mem_free(spec->stop_metric);
    stop_rules_fini(&spec->stop);
    project_fini(&spec->project);
    env_source_fini(&spec->mlproject_env);
    mem_free(spec->objective.metric);
    for (size_t i = 0; i < spec->more_len; i++) {
        mem_free(spec->more[i].metric);
    }
    for (size_t i = 0; i < spec->constraints_len; i++) {
        mem_free(spec->constraints[i].of.metric);
    }
    mem_free(spec->more);
    mem_free(spec->constraints);
    mem_free(spec->run.checkpoint_path);
    command_destroy(spec->run.resume);
    mem_free(spec->run.resume_from);
    mem_free(spec->name);
    mem_free(spec->experiment);
    mem_free(spec->text);
    mem_free(spec);
}

void sweep_spec_cleanup(struct sweep_spec **spec)
{
    sweep_spec_destroy(*spec);
}

/* ---- questions ---- */

/* Enqueued points that the sampler's own would repeat, each counted once. */
static uint64_t enqueued_repeats(const struct sweep_spec *spec)
{
    const struct space *space = spec->space;
    struct tried seen;
    uint64_t repeats = 0;
    tried_init(&seen, space->len);
    for (size_t k = 0; k < spec->enqueued_len; k++) {
        const double *x = spec->enqueued + k * space->len;
        repeats += !tried_has(&seen, x, 0) && point_off_grid(space, x) < 0 ? 1 : 0;
        tried_add_prior(&seen, x);
    }
    tried_fini(&seen);
    return repeats;
}

/* Trials that a sampler which counts its points gives, with the enqueued ones. */
static uint64_t trials_counted(const struct sweep_spec *spec)
{
    uint64_t points = spec->sampler->count(spec->space);
    if (points == UINT64_MAX) {
        return points;
    }
    uint64_t repeats = spec->avoid_duplicates ? enqueued_repeats(spec) : 0;
    const double *guess = sweep_spec_unlisted_guess(spec);
    uint64_t extra = guess != NULL && point_off_grid(spec->space, guess) >= 0 ? 1 : 0;
    return num_add_sat_u64(points, spec->enqueued_len - repeats + extra);
}

const struct env_source *sweep_spec_env(const struct sweep_spec *spec)
{
    static const struct env_source system = { .kind = ENV_SYSTEM };
    if (spec->project.env.kind != ENV_AUTO) {
        return &spec->project.env;
    }
    bool is_project = spec->has_mlproject || spec->command_from_entry;
    return is_project ? &spec->mlproject_env : &system;
}

bool sweep_spec_stops(const struct sweep_spec *spec)
{
    return spec->stop.len > 0 && strcmp(spec->stop.rules[0].ops->name, "none") != 0;
}

uint64_t sweep_spec_trials(const struct sweep_spec *spec)
{
    if (spec->population != NULL) {
        return 0; /* failures decide the number of copies */
    }
    uint64_t offered = spec->continues != NULL        ? spec->enqueued_len
                       : spec->sampler->count != NULL ? trials_counted(spec)
                                                      : 0;
    uint64_t wanted = spec->budget.trials;
    uint64_t points = spec->avoid_duplicates ? space_size(spec->space) : 0;
    if (points != 0 && offered == 0) {
        offered = points;
    }
    if (offered == 0 || wanted == 0) {
        return offered + wanted;
    }
    return MIN_OF(offered, wanted);
}

bool objective_better(const struct objective *objective, double a, double b)
{
    if (isnan(a) || isnan(b)) {
        return !isnan(a) && isnan(b);
    }
    return objective->goal == GOAL_MIN ? a < b : a > b;
}

bool objective_keeps_best(const struct objective *objective)
{
    return objective->read == READ_BEST
           || objective->read == (objective->goal == GOAL_MIN ? READ_MIN : READ_MAX);
}
