/* SPDX-License-Identifier: Apache-2.0 */
/* infer.c – drafts a sweep file for an unmodified program, from its --help output, its
 * source, or its MLproject file. */
#include "client/init/init.h"

#include <strings.h>

#include "base/json_reader.h"
#include "base/sys/fsx.h"
#include "client/init/internal.h"
#include "core/metric_name.h"
#include "core/spec/sweep_spec.h"

static void init_fini(struct inference *init)
{
    shell_line_fini(&init->line);
    settings_fini(&init->settings);
    draft_fini(&init->draft);
    strbuf_fini(&init->help);
    strbuf_fini(&init->source);
    strbuf_fini(&init->wrapped);
    json_decref(init->facts);
    strbuf_fini(&init->mlproject);
    vec_fini(&init->given.list);
    vec_fini(&init->ranges.list);
    vec_fini(&init->ranges.words);
    vec_fini(&init->ranges.variables);
    vec_fini(&init->metrics);
}

/* ---- programs ---- */

static bool is_xgboost(const struct program *program)
{
    return strcmp(text_base_name(program->words[0]), "xgboost") == 0
           && program->words[1] != NULL;
}

static enum err_code read_program(struct inference *init, struct err *err)
{
    if (script_is_notebook(init->program.words[init->program.len - 1])) {
        return constants_read_notebook(init, err);
    }
    if (!is_xgboost(&init->program)) {
        init->facts = program_source(&init->program, "", &init->source);
        return inspect_program(init, err);
    }
    struct strbuf AUTO_STRBUF config = STRBUF_INIT(YAML_BYTES_MAX);
    enum err_code code = fsx_read_text(init->program.words[1], &config, err);
    xgboost_read(strbuf_str(&config), &init->settings, &init->objective);
    init->program.len = 2; /* the configuration file precedes the overrides */
    return code;
}

/* Adds the settings that do not arrive as options. */
static void read_indirect_settings(struct inference *init)
{
    if (init->is_hydra || frameworks_read_jsonargparse(init)) {
        frameworks_read_classes(init);
        return;
    }
    config_draft_read(init, false);
    const json_t *keys = json_object_get(init->facts, "wandb");
    if (json_is_array(keys)) {
        struct draft_row row = { .name = "wandb",
                                 .value = "true",
                                 .note = "parameters arrive in wandb.config" };
        vec_push(&init->draft.before_command, row);
        if (init->config == NULL) {
            facts_read_wandb(keys, &init->settings);
        }
    }
}

/* Arguments that the program never reads cannot be searched. */
static void exclude_given(struct inference *init)
{
    for (size_t i = 0; i < init->settings.list.len; i++) {
        struct setting *setting = &init->settings.list.ptr[i];
        if (setting->given && setting->key == NULL) {
            setting->excluded = "the program does not read its command line";
        }
    }
}

static bool has_hyperparameter(const struct settings *settings)
{
    for (size_t i = 0; i < settings->list.len; i++) {
        AUTO_STRBUF struct strbuf range = STRBUF_INIT(YAML_BYTES_MAX);
        if (search_range_choose(&settings->list.ptr[i], &range).kind == RANGE_SEARCH) {
            return true;
        }
    }
    return false;
}

/* Fails if nothing is searched, unless the user can still tick something. */
static enum err_code check_searched(struct inference *init, struct err *err)
{
    AUTO_STRBUF struct strbuf names = STRBUF_INIT(YAML_BYTES_MAX);
    bool is_asked =
        init->input.is_reviewed || json_object_size(init->input.settings) > 0;
    const char *flag = NULL;
    json_t *row = NULL;
    if (init->mlproject.len > 0 && init->draft.space.len > 0) {
        return ERR_OK; /* it may have only parameters to fill in */
    }
    if (init->result->has_ranges) {
        return ERR_OK;
    }
    if (init->imports_dynamically && init->input.is_tried
        && init->input.reports == NULL) {
        return ERR_OK;
    }
    json_object_foreach(init->result->settings, flag, row)
    {
        bool is_reachable = !json_flag(row, "unreachable");
        if (json_int(row, "rank") == SETTING_SEARCHED || (is_asked && is_reachable)) {
            return ERR_OK;
        }
        if (is_reachable && json_text(row, "range")[0] != '\0' && names.len < 60) {
            strbuf_addf(&names, "%s%s", names.len > 0 ? ", " : " among ", flag);
        }
    }
    json_object_foreach(init->result->settings, flag, row)
    {
        if (json_flag(row, "unreachable") && json_int(row, "rank") == SETTING_LIKELY) {
            init->warn("%s is not searched: %s", flag, json_text(row, "note"));
        }
    }
    struct pattern_match match;
    if (init->ignores_arguments && init->facts == NULL
        && find("(?m)^[ \\t]*(?<line>(?:\\w+=\\S* +)*python[\\d.]* .*\\.py\\b.*)",
                strbuf_str(&init->source), &match)) {
        return err_set(err, ERR_INVALID,
                       "'%.50s' passes no arguments on: add \"$@\" to its Python "
                       "command, or use: winnow init --try %.*s",
                       inference_command(init), STR_ARG(match.groups[0]));
    }
    if (init->ignores_arguments && names.len == 0) {
        return err_set(
            err, ERR_INVALID,
            "'%.50s' does not read its command line, so it was not started: change "
            "it to read its hyperparameters from options, a config file or the "
            "WINNOW_PARAM_… environment variables",
            inference_command(init));
    }
    return err_set(err, ERR_INVALID, "found no hyperparameter of '%.50s'%s: %s",
                   inference_command(init), strbuf_cstr(&names),
                   names.len > 0
                       ? "run winnow init at a prompt, without --yes, to choose some"
                       : "add the ones to search to the command, with typical "
                         "values");
}

static void name_sweep(struct inference *init)
{
    char *const *words = init->program.words;
    const char *name = words[init->program.len - 1];
    const char *point = strrchr(name, '.');
    bool module =
        init->program.len > 2 && strcmp(words[init->program.len - 2], "-m") == 0;
    draft_set_name(&init->draft, module && point != NULL ? point + 1 : name);
}

static enum err_code draft_program(struct inference *init, struct err *err)
{
    enum err_code code = read_program(init, err);
    if (code != ERR_OK) {
        return code;
    }
    wrapper_read(init);
    command_ranges_sort(init);
    given_read(&init->program, &init->usage, &init->settings, &init->given);
    if (init->usage.command && init->given.commands == 0) {
        return err_set(
            err, ERR_USAGE,
            "'%s' has subcommands: add one to the command (its --help lists them)",
            inference_command(init));
    }
    read_indirect_settings(init);
    struct str source = strbuf_str(&init->source);
    if (init->ignores_arguments) {
        exclude_given(init);
    }
    constants_read(init);
    if ((init->input.is_reviewed
         || (init->ignores_arguments && init->result->has_ranges))
        && init->config == NULL && !init->is_hydra
        && !has_hyperparameter(&init->settings)) {
        config_draft_read(init, true);
    }
    if (!is_xgboost(&init->program)) {
        init->objective = source_objective(source, init->facts);
    }
    if (contains_any(source, "wandb.agent(|create_study(|tune.Tuner(")) {
        vec_push(&init->draft.command_notes, DRAFT_CHECK
                 "the program may run a search of its own. Each trial should "
                 "train only once.");
    }
    facts_find_uses(init);
    observed_settings(init);
    resume_find(init);
    outputs_place_checkpoints(init);
    frameworks_prepare(init);
    outputs_separate(init);
    if (command_ranges_assign(init, err) != ERR_OK) {
        return err->code;
    }
    seed_draft(init);
    command_ranges_add_placeholders(init);
    config_draft_write(init);
    name_sweep(init);
    return command_draft(init, err);
}

/* ---- MLproject ---- */

/* The MLproject file that the argument names, directly or by its directory. Owned;
 * NULL if there is none. */
static char *find_mlproject(const char *word)
{
    if (strcasecmp(text_base_name(word), "MLproject") == 0 && fsx_exists(word)) {
        return mem_strdup(word);
    }
    char *AUTO_FREE inside = fsx_path_join(word, "MLproject");
    return fsx_is_dir(word) && fsx_exists(inside) ? mem_take(&inside) : NULL;
}

/* Infers the objective from the script that the entry point runs. */
static void
read_entry_source(struct inference *init, const char *directory, struct str command)
{
    struct str word = {};
    while (str_split_next(&command, ' ', &word)) {
        if (str_ends(word, STR_LIT(".py")) || str_ends(word, STR_LIT(".R"))) {
            char *AUTO_FREE name = mem_strndup(word.ptr, word.len);
            char *AUTO_FREE path = fsx_path_join(directory, name);
            char *words[] = { path, NULL };
            const struct program program = { .words = words,
                                             .len = 1,
                                             .outputs = init->input.outputs };
            json_decref(init->facts);
            init->facts = program_source(&program, "", &init->source);
        }
    }
    init->objective = source_objective(strbuf_str(&init->source), init->facts);
}

static enum err_code
draft_mlproject(struct inference *init, const char *path, struct err *err)
{
    struct strbuf AUTO_STRBUF command = STRBUF_INIT(YAML_BYTES_MAX);
    const char *entry =
        init->program.words[1] != NULL ? init->program.words[1] : "main";
    const char *slash = strrchr(path, '/');
    char *AUTO_FREE directory =
        slash == NULL ? mem_strdup(".") : mem_strndup(path, (size_t)(slash - path));
    if (fsx_read_text(path, &init->mlproject, err) != ERR_OK
        || mlproject_read(strbuf_str(&init->mlproject), path, entry, &init->settings,
                          &command, err)
               != ERR_OK) {
        return err->code;
    }
    read_entry_source(init, directory, strbuf_str(&command));
    facts_describe(init);
    facts_find_uses(init);
    resume_find(init);
    char *AUTO_FREE real = NULL;
    if (command_ranges_assign(init, err) != ERR_OK
        || fsx_real_path(directory, &real, err) != ERR_OK) {
        return err->code;
    }
    draft_set_name(&init->draft, strcmp(entry, "main") == 0 ? real : entry);
    init->top = draft_keep(&init->draft, "%s", directory);
    project_draft(
        init, draft_keep(&init->draft, "entry: %s, ", draft_text(&init->draft, entry)));
    return entry_draft(init, err);
}

/* ---- the rest of the file ---- */

/* The key `resources` and the reason for it; NULL if neither is needed. */
static struct draft_row choose_gpus(struct inference *init)
{
    const json_t *observed =
        json_object_get(json_array_get(init->input.reports, 0), "uses_gpu");
    bool uses_gpu = observed != NULL ? json_is_true(observed)
                                     : source_uses_gpu(strbuf_str(&init->source));
    struct draft *draft = &init->draft;
    size_t count =
        command_count_gpus(draft->words.ptr, draft->words.len, init->input.gpus);
    if (uses_gpu && count > 0) {
        return (struct draft_row){
            .value = draft_keep(draft, ", resources: {gpus: %zu}", count),
            .note = count > 1 ? "one GPU for each process" : "one GPU for each trial"
        };
    }
    return (struct draft_row){
        .value = observed != NULL ? ", resources: {gpus: 0}" : NULL,
        .note = uses_gpu           ? NO_GPU_NOTE
                : observed != NULL ? "the trial did not use its GPU"
                                   : NULL,
    };
}

static void draft_run(struct inference *init)
{
    struct draft *draft = &init->draft;
    struct python_command python;
    struct draft_row gpus = choose_gpus(init);
    /* Concurrent trials would slow each other down. */
    struct str metric = str_from(init->objective.metric);
    bool is_timed = metric_is_duration(metric) || metric_is_speed(metric);
    bool preloads =
        !is_timed && python_command_parse(draft->words.ptr, draft->words.len, &python);
    const char *why_alone = init->result->is_alone ? "trials share their files"
                            : is_timed             ? "trials are timed one at a time"
                                                   : NULL;
    const char *value =
        draft_keep(draft, "{%sparallel: %s%s%s}", resume_draft(init),
                   why_alone != NULL ? "1" : "auto", preloads ? ", preload: true" : "",
                   text_or(gpus.value, ""));
    const char *usual = preloads
                            ? "few trials at a time, and imports only once"
                            : "limits concurrent trials, so that the sampler can learn";
    draft_add_key(draft, "run", value, text_or(why_alone, text_or(gpus.note, usual)));
}

static void use_stated_objective(struct inference *init)
{
    struct inferred_objective *objective = &init->objective;
    const char *group = draft_keep(&init->draft, "(?<%s>", init->input.metric);
    if (strstr(objective->pattern, group) == NULL) {
        objective->pattern[0] = '\0';
    }
    objective_rename(objective, init->input.metric);
    objective->sure = true;
}

/* The line of the source that reports the metric, or else one that names it. */
static struct str find_source_line(struct str source, const char *metric)
{
    struct str found = STR_LIT("");
    struct str line;
    while (str_split_next(&source, '\n', &line)) {
        if (str_contains(line, metric)
            && (found.len == 0
                || contains_any(line, "print|.log|log(|write|add_scalar"))) {
            found = str_trim(line);
        }
    }
    return found;
}

/* Until a trial reports one, the metrics are those of the user or the source. */
static void list_source_metrics(struct inference *init)
{
    AUTO_FREE char *all =
        mem_printf("%s,%s", init->objective.metric, init->objective.others);
    struct str rest = str_from(all);
    struct str name;
    while (str_split_next(&rest, ',', &name) && name.len > 0) {
        const char *key = draft_keep(&init->draft, "%.*s", STR_ARG(str_trim(name)));
        struct str line = find_source_line(strbuf_str(&init->source), key);
        json_t *row = json_object();
        json_put(row, "line",
                 json_utf8(draft_keep(&init->draft, "%.*s", STR_ARG(line))));
        json_put(init->result->metrics, key, row);
    }
}

static const char *budget_text(struct inference *init)
{
    uint32_t trials = init->input.trials;
    char time[NUM_TEXT_SIZE];
    if (init->input.time_ms == 0) {
        return draft_keep(&init->draft, "{trials: %u}", trials > 0 ? trials : 60);
    }
    num_format_duration_ms(init->input.time_ms, time);
    return trials > 0 ? draft_keep(&init->draft, "{trials: %u, time: %s}", trials, time)
                      : draft_keep(&init->draft, "{time: %s}", time);
}

/* The sampler, the pruner and the budget. */
static void draft_search(struct inference *init, bool has_curve)
{
    struct draft *draft = &init->draft;
    bool has_only_lists = init->result->has_ranges && !init->needs_sampler
                          && init->input.fidelity == NULL;
    size_t tuned = 0;
    for (size_t i = 0; i < draft->space.len; i++) {
        const struct draft_row *row = &draft->space.ptr[i];
        if (row->axis == NULL) {
            tuned++;
        } else {
            json_pushf(init->result->notes,
                       "Each %s gets its own sweep and best trial (a matrix).",
                       row->name);
        }
    }
    draft->is_fixed = has_only_lists && tuned == 0;
    if (draft->is_fixed) {
        return;
    }
    bool covers_grid =
        init->input.trials == 0 || init->input.trials >= init->grid_points;
    if (has_only_lists && covers_grid && init->input.time_ms == 0) {
        draft_add_key(draft, "search", "{sampler: grid}", "runs every combination");
        json_pushf(init->result->notes, "Every combination runs to its end (a grid).");
        return;
    }
    if (has_curve && init->input.fidelity == NULL) {
        draft_add_key(draft, "stop", pruner_choice(init), "stops poor trials early");
    }
    draft_add_key(draft, "budget", budget_text(init), "");
}

/* The range loses its guess, which would keep trial 0 from being compared. */
static enum err_code mark_fidelity(struct inference *init, struct err *err)
{
    AUTO_STRBUF struct strbuf ranges = STRBUF_INIT(YAML_BYTES_MAX);
    AUTO_FREE char *name =
        mem_strdup(init->input.fidelity + strspn(init->input.fidelity, "-"));
    for (char *dash = name; (dash = strchr(dash, '-')) != NULL;) {
        *dash = '_';
    }
    for (size_t i = 0; i < init->draft.space.len; i++) {
        struct draft_row *row = &init->draft.space.ptr[i];
        struct pattern_match range;
        if (!find("^\\{(?:int|float): .*?(?=, guess: |\\}$)", str_from(row->value),
                  &range)) {
            continue;
        }
        if (strcmp(row->name, name) == 0
            || strcmp(row->name, init->input.fidelity) == 0) {
            row->value =
                draft_keep(&init->draft, "%.*s, fidelity: true}", STR_ARG(range.whole));
            row->note = "low at first, for cheap trials";
            return ERR_OK;
        }
        strbuf_addf(&ranges, "%s%s", ranges.len > 0 ? ", " : "", row->name);
    }
    return err_set(err, ERR_USAGE,
                   "init: --fidelity %s is not a searched range (ranges: %s); give it "
                   "one in the command, such as 2..50",
                   init->input.fidelity,
                   ranges.len > 0 ? strbuf_cstr(&ranges) : "none");
}

static void draft_rest(struct inference *init)
{
    struct draft *draft = &init->draft;
    draft->name = text_or(init->input.name, draft->name);
    if (init->input.metric != NULL) {
        use_stated_objective(init);
    }
    bool has_no_curve = observed_objective(init);
    if (json_array_size(init->input.reports) == 0) {
        list_source_metrics(init);
    } else if (init->result->is_cut_short
               && infer_result_metric(init->result) == NULL) {
        init->objective.sure = init->input.metric != NULL;
        list_source_metrics(init);
    }
    const char *file = strcmp(init->input.file, "-") == 0 ? "FILE" : init->input.file;
    if (init->input.title != NULL) {
        vec_push(&draft->title, init->input.title);
    }
    vec_push(&draft->title, draft_keep(draft,
                                       "Check this file with `winnow plan %s`, and "
                                       "start the sweep with `winnow run %s`.",
                                       file, file));
    objective_draft(init);
    observed_experiment(init);
    draft_search(init, !has_no_curve);
    draft_run(init);
}

/* Trials run in the current directory, wherever the file is written. */
static enum err_code draft_here(struct inference *init, struct err *err)
{
    if (project_draft_locate(init, err) != ERR_OK
        || draft_program(init, err) != ERR_OK) {
        return err->code;
    }
    /* The user typed a command for the present environment, not for an MLproject's. */
    char *AUTO_FREE mlproject = find_mlproject(".");
    project_draft(init, mlproject != NULL ? "env: system, " : "");
    return ERR_OK;
}

static void list_checks(struct inference *init, const char *const *notes, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        if (strstr(notes[i], DRAFT_CHECK) != NULL
            && notes[i] != init->plausible_guess) {
            json_push(init->result->checks, json_utf8(notes[i]));
        }
    }
}

static enum err_code print_result(struct inference *init, struct err *err)
{
    AUTO_STRBUF struct strbuf names = STRBUF_INIT(YAML_BYTES_MAX);
    AUTO_STRBUF struct strbuf flat = STRBUF_INIT(YAML_BYTES_MAX);
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(YAML_BYTES_MAX);
    struct infer_result *result = init->result;
    struct draft *draft = &init->draft;
    draft_print(draft, &flat);
    if (draft->is_fixed && draft->space.len > 0) {
        strbuf_adds(&flat, "search: {sampler: grid}\n");
    }
    if ((draft->space.len > 0 || result->has_ranges)
        && sweep_check_parse(strbuf_str(&flat), strbuf_str(&init->mlproject),
                             &result->spec, err)
               != ERR_OK) {
        return err->code;
    }
    result->cells = 1;
    for (size_t i = 0; i < draft->space.len; i++) {
        strbuf_addf(&names, "%s%s", i > 0 ? ", " : "", draft->space.ptr[i].name);
        if (draft->space.ptr[i].axis != NULL) {
            result->cells *= result->spec->space->params[i].items_len;
        }
    }
    list_checks(init, draft->command_notes.ptr, draft->command_notes.len);
    size_t other_checks = json_array_size(result->checks);
    list_checks(init, draft->objective_notes.ptr, draft->objective_notes.len);
    result->needs_answer = json_array_size(result->checks) > other_checks;
    draft_make_matrix(draft);
    draft_print(draft, &text);
    result->flat_text = strbuf_take(&flat);
    result->text = strbuf_take(&text);
    result->searched = mem_strdup(names.len > 0 ? strbuf_cstr(&names) : "nothing");
    return ERR_OK;
}

static enum err_code draft_file(struct inference *init, struct err *err)
{
    char *const *words = init->program.words;
    if (finds("(?s)(?:^|[;&(\\n]) *cd .*python",
              str_from(words[shell_line_index(words)]))
        && words[shell_line_index(words) + 1] == NULL) {
        return err_set(err, ERR_USAGE,
                       "init does not follow `cd`: run it in that directory instead");
    }
    if (init->line.is_from_script) {
        init->warn("the script passes no arguments on, so its only command is used: %s",
                   inference_command(init));
    }
    char *AUTO_FREE mlproject = find_mlproject(words[0]);
    command_ranges_find(init, mlproject != NULL);
    enum err_code code = mlproject != NULL ? draft_mlproject(init, mlproject, err)
                                           : draft_here(init, err);
    if (code != ERR_OK || check_searched(init, err) != ERR_OK
        || (init->input.fidelity != NULL && mark_fidelity(init, err) != ERR_OK)) {
        return err->code;
    }
    draft_rest(init);
    return print_result(init, err);
}

void infer_result_fini(struct infer_result *result)
{
    mem_free(result->text);
    mem_free(result->flat_text);
    mem_free(result->searched);
    json_decref(result->notes);
    json_decref(result->checks);
    json_decref(result->whole_lists);
    sweep_spec_destroy(result->spec);
    mem_free(result->shared_file);
    mem_free(result->too_large);
    json_decref(result->settings);
    json_decref(result->metrics);
    *result = (struct infer_result){ .text = NULL };
}

const char *infer_result_metric(const struct infer_result *result)
{
    return json_object_iter_key(json_object_iter(result->metrics));
}

static void skip_warning(const char *format, ...)
{
    (void)format;
}

static void init_program(struct inference *init, char *const *command, size_t skip)
{
    settings_init(&init->settings);
    draft_init(&init->draft);
    shell_line_split(&init->draft, command, skip, &init->line);
    init->program = (struct program){ .words = init->line.words,
                                      .len = program_len(init->line.words),
                                      .outputs = init->input.outputs,
                                      .environment = init->line.environment.ptr,
                                      .environment_len = init->line.environment.len };
}

/* Drafts the file for the Python command that follows `skip` others. */
static enum err_code infer_command(struct infer_input input,
                                   size_t skip,
                                   warn_fn *warn,
                                   struct infer_result *result,
                                   struct err *err)
{
    struct inference init = { .input = input,
                              .result = result,
                              .warn = warn != NULL ? warn : skip_warning,
                              .help = STRBUF_INIT(2 * HELP_BYTES_MAX),
                              .source = STRBUF_INIT(SOURCE_BYTES_MAX),
                              .wrapped = STRBUF_INIT(SOURCE_BYTES_MAX),
                              .mlproject = STRBUF_INIT(YAML_BYTES_MAX) };
    infer_result_fini(result);
    result->metrics = json_object();
    result->settings = json_object();
    result->notes = json_array();
    result->checks = json_array();
    result->whole_lists = json_array();
    result->is_cut_short =
        strcmp(json_text(json_array_get(input.reports, 0), "end"), "stopped") == 0;
    init_program(&init, input.command, skip);
    enum err_code code = draft_file(&init, err);
    init_fini(&init);
    return code;
}

/* As draft_program, but from the source alone. */
static void find_faults(char *const *command, size_t skip, struct resume_faults *faults)
{
    struct infer_result result = { .text = NULL };
    CLEANUP(init_fini)
    struct inference init = { .result = &result,
                              .source = STRBUF_INIT(SOURCE_BYTES_MAX),
                              .checks_sweep = true };
    init_program(&init, command, skip);
    if (!resume_is_conceivable(&init.program)) {
        return;
    }
    init.facts = program_source(&init.program, "", &init.source);
    init.usage =
        facts_read_parser(json_object_get(init.facts, "parser"), &init.settings);
    given_read(&init.program, &init.usage, &init.settings, &init.given);
    facts_find_uses(&init);
    resume_find(&init);
    faults->leftover = mem_strdup(resume_find_leftover(&init));
    faults->resumes |= resume_is_shared(&init);
    faults->repeats_epochs |=
        init.resume.epochs != NULL || init.resume.epochs_flag != NULL;
}

static bool has_python_command(char *const *command, size_t skip)
{
    CLEANUP(draft_fini) struct draft draft;
    CLEANUP(shell_line_fini) struct shell_line line = { .words = NULL };
    draft_init(&draft);
    return shell_line_split(&draft, command, skip, &line);
}

struct resume_faults infer_resume_faults(char *const *command)
{
    struct resume_faults faults = { .leftover = NULL };
    for (size_t i = 0;
         faults.leftover == NULL && (i == 0 || has_python_command(command, i)); i++) {
        find_faults(command, i, &faults);
    }
    return faults;
}

/* 3 for typed ranges, 2 for a known hyperparameter, 1 for a guess, 0 if nothing is
 * searched. It ignores trials and answers, so that every draft is for the same command.
 */
static int rate_command(const struct infer_input *input, size_t skip)
{
    const struct infer_input plain = { .command = input->command,
                                       .file = input->file,
                                       .outputs = input->outputs };
    CLEANUP(infer_result_fini) struct infer_result result = { .text = NULL };
    struct err ignored = {};
    const char *flag = NULL;
    json_t *row = NULL;
    int rating = infer_command(plain, skip, NULL, &result, &ignored) == ERR_OK;
    if (result.has_ranges) {
        return 3;
    }
    json_object_foreach(result.settings, flag, row)
    {
        if (json_int(row, "rank") == SETTING_SEARCHED && !json_flag(row, "guess")) {
            return 2;
        }
    }
    return rating;
}

enum err_code infer_sweep_file(struct infer_input input,
                               warn_fn *warn,
                               struct infer_result *result,
                               struct err *err)
{
    size_t chosen = 0;
    int best = has_python_command(input.command, 1) ? rate_command(&input, 0) : 3;
    for (size_t i = 1; best < 3 && has_python_command(input.command, i); i++) {
        int rating = rate_command(&input, i);
        if (rating > best) {
            best = rating;
            chosen = i;
        }
    }
    enum err_code code = infer_command(input, chosen, warn, result, err);
    /* If nothing else is searched, a doubtful list is what the user wants to vary. */
    AUTO_JSON json_t *lists = json_object();
    for (size_t i = 0; code == ERR_INVALID && i < json_array_size(result->whole_lists);
         i++) {
        json_put_bool(lists, json_string_value(json_array_get(result->whole_lists, i)),
                      true);
    }
    if (json_object_size(lists) > 0) {
        input.refused_lists = lists;
        code = infer_command(input, chosen, NULL, result, err);
    }
    /* Resuming needs copies, which are ruled out only after the paths are chosen. */
    input.never_resumes = code == ERR_OK && result->resumes && result->is_in_place;
    return input.never_resumes ? infer_command(input, chosen, NULL, result, err) : code;
}
