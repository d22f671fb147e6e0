/* SPDX-License-Identifier: Apache-2.0 */
/* infer.c – drafts a sweep file for an unmodified program, from its --help output, its
 * source, or its MLproject file. */
#include "client/init/init.h"

#include <strings.h>

#include "base/sys/fsx.h"
#include "client/init/internal.h"

static void init_fini(struct inference *init)
{
    settings_fini(&init->settings);
    draft_fini(&init->draft);
    strbuf_fini(&init->help);
    strbuf_fini(&init->source);
    json_decref(init->facts);
    strbuf_fini(&init->mlproject);
    strbuf_fini(&init->without_effect);
    vec_fini(&init->given.list);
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
    config_draft_read(init);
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

static bool searches_nothing(const struct draft *draft)
{
    for (size_t i = 0; i < draft->space.len; i++) {
        if (strcmp(draft->space.ptr[i].value, "[FILL_IN]") != 0) {
            return false;
        }
    }
    return true;
}

static enum err_code report_nothing_found(struct inference *init, struct err *err)
{
    struct strbuf AUTO_STRBUF names = STRBUF_INIT(YAML_BYTES_MAX);
    const char *command = inference_command(init);
    for (size_t i = 0; i < init->settings.list.len; i++) {
        const struct setting *setting = &init->settings.list.ptr[i];
        if (setting->excluded != NULL && meaning_find(setting) != NULL) {
            init->warn("%s is not searched: %s", setting->flag, setting->excluded);
        }
    }
    if (init->config == NULL
        && contains_any(strbuf_str(&init->source),
                        "json.load(|safe_load(|yaml.load(|OmegaConf.load(|toml.load(|"
                        "tomllib.load(")) {
        init->warn(
            "if the program reads its hyperparameters from a YAML, JSON or TOML file, "
            "write a sweep file with `config: FILE` and the file's keys in `space`");
    }
    if (init->ignores_arguments && init->uses_script_runner) {
        return err_set(
            err, ERR_INVALID,
            "found no known hyperparameter among the constants of '%s': write a sweep "
            "file with the command `winnow script NAME={NAME} %s`",
            command, command);
    }
    if (init->ignores_arguments) {
        return err_set(
            err, ERR_INVALID,
            "'%.50s' does not read its command line, so it was not started: change "
            "it to read its hyperparameters from options, a config file or the "
            "WINNOW_PARAM_… environment variables",
            command);
    }
    for (size_t i = 0; i < init->draft.offered.len && names.len < 60; i++) {
        strbuf_addf(&names, "%s%s", i > 0 ? ", " : " among ",
                    init->draft.offered.ptr[i].name);
    }
    for (size_t i = 0; i < init->usage.words_len && init->draft.offered.len == 0; i++) {
        strbuf_addf(&names, "%s%.*s", i == 0 ? ", which takes " : " ",
                    STR_ARG(init->usage.words[i]));
    }
    return err_set(
        err, ERR_INVALID,
        "found no hyperparameter of '%s'%s: add the ones to search to the command "
        "with typical values, such as %s",
        command, strbuf_cstr(&names),
        init->usage.words_len > 0 ? "0.1"
        : init->is_hydra          ? "NAME=0.1"
                                  : "--NAME=0.1");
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
    frameworks_prepare(init);
    outputs_separate(init);
    config_draft_write(init);
    command_draft(init);
    name_sweep(init);
    return searches_nothing(&init->draft) ? report_nothing_found(init, err) : ERR_OK;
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
    struct str word = { 0 };
    while (str_split_next(&command, ' ', &word)) {
        if (str_ends(word, STR_LIT(".py")) || str_ends(word, STR_LIT(".R"))) {
            char *AUTO_FREE name = mem_strndup(word.ptr, word.len);
            char *AUTO_FREE path = fsx_path_join(directory, name);
            char *words[] = { path, NULL };
            const struct program program = { .words = words, .len = 1 };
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
    entry_draft(init);
    char *AUTO_FREE real = NULL;
    if (fsx_real_path(directory, &real, err) != ERR_OK) {
        return err->code;
    }
    draft_set_name(&init->draft, strcmp(entry, "main") == 0 ? real : entry);
    struct draft_row project = { .name = "project", .note = "" };
    project.value = draft_keep(&init->draft, "{path: %s, entry: %s}",
                               draft_text(&init->draft, directory),
                               draft_text(&init->draft, entry));
    vec_push(&init->draft.before_command, project);
    return init->draft.space.len > 0
               ? ERR_OK
               : err_set(err, ERR_INVALID, "%s: entry point '%s' has no hyperparameter",
                         path, entry);
}

/* ---- the rest of the file ---- */

static void draft_run(struct inference *init)
{
    struct draft *draft = &init->draft;
    struct python_command python;
    bool preloads = python_command_parse(draft->words.ptr, draft->words.len, &python);
    const char *value =
        draft_keep(draft, "{parallel: %s%s}", init->shares_file ? "1" : "auto",
                   preloads ? ", preload: true" : "");
    draft_add_key(draft, "run", value,
                  init->shares_file ? "see the comment above the command"
                  : preloads
                      ? "few trials at a time, and imports only once"
                      : "limits concurrent trials, so that the sampler can learn");
}

static void use_stated_objective(struct inference *init)
{
    struct inferred_objective *objective = &init->objective;
    if (strcmp(init->input.metric, objective->metric) != 0) {
        objective->pattern[0] = '\0';
    }
    objective_rename(objective, init->input.metric);
    objective->max = init->input.max;
    objective->sure = objective->goal_known = true;
}

/* Without a trial, the metrics are those of the source. */
static void list_source_metrics(const struct inferred_objective *objective,
                                json_t *metrics)
{
    AUTO_FREE char *all = mem_printf("%s,%s", objective->metric, objective->others);
    struct str rest = str_from(all);
    struct str name;
    while (str_split_next(&rest, ',', &name) && name.len > 0) {
        AUTO_FREE char *key = mem_printf("%.*s", STR_ARG(str_trim(name)));
        json_put(metrics, key, json_null());
    }
}

static void draft_rest(struct inference *init)
{
    struct draft *draft = &init->draft;
    if (init->input.metric != NULL) {
        use_stated_objective(init);
    }
    if (json_array_size(init->input.reports) == 0) {
        list_source_metrics(&init->objective, init->result->metrics);
    }
    bool has_no_curve = observed_objective(init);
    const char *file = strcmp(init->input.file, "-") == 0 ? "FILE" : init->input.file;
    vec_push(&draft->title,
             draft_keep(draft, "Made by `winnow init %s`.", inference_command(init)));
    vec_push(&draft->title, draft_keep(draft,
                                       "Check this file with `winnow plan %s`, and "
                                       "start the sweep with `winnow run %s`.",
                                       file, file));
    objective_draft(init);
    observed_experiment(init);
    observed_files(init);
    if (!has_no_curve) {
        draft_add_key(draft, "stop", "{pruner: auto}", "stops poor trials early");
    }
    draft_add_key(draft, "budget", "{trials: 60}", "");
    draft_run(init);
}

/* Trials run in the current directory, wherever the file is written. */
static enum err_code draft_project(struct inference *init, struct err *err)
{
    struct draft *draft = &init->draft;
    char *AUTO_FREE here = NULL;
    char *AUTO_FREE mlproject = find_mlproject(".");
    const char *path = "";
    if (strchr(init->input.file, '/') != NULL) {
        if (fsx_real_path(".", &here, err) != ERR_OK) {
            return err->code;
        }
        path = draft_keep(draft, ", path: %s", draft_text(draft, here));
    }
    /* The user typed a command for the present environment, not for an MLproject's. */
    const char *keys =
        draft_keep(draft, "%s%s%s", path, init->copy_project ? ", copy: true" : "",
                   mlproject != NULL ? ", env: system" : "");
    if (keys[0] != '\0') {
        struct draft_row project = { .name = "project", .note = "" };
        project.value = draft_keep(draft, "{%s}", keys + strlen(", "));
        vec_push(&draft->before_command, project);
    }
    return ERR_OK;
}

static enum err_code
draft_file(struct inference *init, struct strbuf *text, struct err *err)
{
    char *AUTO_FREE mlproject = find_mlproject(init->program.words[0]);
    observed_effects(init);
    enum err_code code = mlproject != NULL ? draft_mlproject(init, mlproject, err)
                                           : draft_program(init, err);
    if (code == ERR_OK && mlproject == NULL) {
        code = draft_project(init, err);
    }
    if (code != ERR_OK) {
        return code;
    }
    draft_rest(init);
    draft_print(&init->draft, text);
    return sweep_check(strbuf_str(text), strbuf_str(&init->mlproject), err);
}

void infer_result_fini(struct infer_result *result)
{
    mem_free(result->text);
    mem_free(result->searched);
    mem_free(result->without_effect);
    json_decref(result->metrics);
    *result = (struct infer_result){ .text = NULL };
}

const char *infer_result_metric(const struct infer_result *result)
{
    return json_object_iter_key(json_object_iter(result->metrics));
}

enum err_code infer_sweep_file(struct infer_input input,
                               warn_fn *warn,
                               struct infer_result *result,
                               struct err *err)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(YAML_BYTES_MAX);
    AUTO_STRBUF struct strbuf names = STRBUF_INIT(YAML_BYTES_MAX);
    struct inference init = { .input = input,
                              .result = result,
                              .warn = warn,
                              .program = { .words = input.command,
                                           .len = program_len(input.command) },
                              .help = STRBUF_INIT(2 * HELP_BYTES_MAX),
                              .source = STRBUF_INIT(SOURCE_BYTES_MAX),
                              .mlproject = STRBUF_INIT(YAML_BYTES_MAX),
                              .without_effect = STRBUF_INIT(YAML_BYTES_MAX) };
    infer_result_fini(result);
    result->metrics = json_object();
    settings_init(&init.settings);
    draft_init(&init.draft);
    enum err_code code = draft_file(&init, &text, err);
    for (size_t i = 0; i < init.draft.space.len; i++) {
        strbuf_addf(&names, "%s%s", i > 0 ? ", " : "", init.draft.space.ptr[i].name);
    }
    result->text = strbuf_take(&text);
    result->searched = strbuf_take(&names);
    result->without_effect = strbuf_take(&init.without_effect);
    init_fini(&init);
    return code;
}
