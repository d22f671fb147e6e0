/* SPDX-License-Identifier: Apache-2.0 */
/* infer.c – drafts a sweep file for an unmodified program, from its --help output, its
 * source, or its MLproject file. */
#include "project/infer/infer.h"

#include <string.h>
#include <strings.h>

#include "base/limits.h"
#include "base/sys/fsx.h"
#include "base/text.h"
#include "project/infer/command_draft.h"
#include "project/infer/entry_point.h"
#include "project/infer/sweep_check.h"

struct init {
    const char *file; /* "-": standard output */
    warn_fn *warn;
    struct program program;
    struct settings settings;
    struct usage usage;
    struct strbuf help; /* `usage` points into it */
    struct strbuf source;
    struct strbuf mlproject;
    struct inferred_objective objective;
    struct draft draft;
};

static void init_fini(struct init *init)
{
    settings_fini(&init->settings);
    draft_fini(&init->draft);
    strbuf_fini(&init->help);
    strbuf_fini(&init->source);
    strbuf_fini(&init->mlproject);
}

/* The command as it was typed, for comments. */
static const char *typed(struct init *init)
{
    struct strbuf AUTO_STRBUF text = STRBUF_INIT(YAML_BYTES_MAX);
    for (char *const *word = init->program.words; *word != NULL; word++) {
        strbuf_addf(&text, "%s%s", text.len > 0 ? " " : "", *word);
    }
    return draft_keep(&init->draft, "%s", strbuf_cstr(&text));
}

/* ---- programs ---- */

/* Training output may also have lines that begin with dashes, but not these words. */
static bool is_help(struct str text)
{
    return str_contains(text, "sage:") || str_contains(text, "ptions")
           || str_contains(text, "--help") || str_contains(text, "lags from")
           || str_contains(text, "Hydra");
}

static struct str last_line(struct str text)
{
    text = str_trim(text);
    struct str line = { 0 };
    while (str_split_next(&text, '\n', &line)) {
    }
    return str_trim(line);
}

/* Warns that --help listed no options, and names the fallback. */
static void warn_no_help(struct init *init, enum err_code code)
{
    const char *command = typed(init);
    const char *instead = init->settings.list.len > 0
                              ? "; the options were read from its source instead"
                          : init->program.words[init->program.len] != NULL
                              ? "; searching around the values in your command"
                              : "";
    struct str line = str_head(last_line(strbuf_str(&init->help)), 200);
    if (code == ERR_TIMEOUT) {
        init->warn("'%s --help' printed no help and was killed after 30 s, probably "
                   "because it started training%s",
                   command, instead);
    } else if (code != ERR_OK) {
        init->warn("'%s --help' failed%s%.*s%s", command, line.len > 0 ? ": " : "",
                   STR_ARG(line), instead);
    } else {
        init->warn("'%s --help' printed no options%s", command, instead);
    }
}

/* Hydra's help includes the configuration, unless the program replaces the help. */
static void read_hydra(struct init *init)
{
    struct err ignored = { 0 };
    if (help_read_hydra(strbuf_str(&init->help), &init->settings)) {
        return;
    }
    strbuf_reset(&init->help);
    strbuf_adds(&init->help, "== Config ==\n");
    if (program_help(&init->program, true, "--cfg=job", &init->help, &ignored)
        == ERR_OK) {
        help_read_hydra(strbuf_str(&init->help), &init->settings);
    }
}

static void read_help(struct init *init, enum err_code code)
{
    struct str text = strbuf_str(&init->help);
    if (code == ERR_TIMEOUT || !is_help(text)) {
        return;
    }
    if (str_contains(text, "owered by Hydra")
        || str_contains(strbuf_str(&init->source), "hydra.main(")) {
        read_hydra(init);
    } else {
        help_read(text, &init->settings);
        init->usage = help_usage(text, &init->settings);
    }
}

static enum err_code inspect_program(struct init *init, struct err *err)
{
    struct str source = strbuf_str(&init->source);
    init->objective = source_objective(source);
    if (program_is_script(&init->program) && !source_takes_options(source)) {
        init->warn("'%s' does not read its command line, so it was not started: change "
                   "it to read its hyperparameters from options or from the "
                   "WINNOW_PARAM_… environment variables",
                   typed(init));
        return ERR_OK;
    }
    enum err_code code =
        program_help(&init->program, false, "--help", &init->help, err);
    if (code == ERR_NOTFOUND || code == ERR_DENIED) {
        return code;
    }
    read_help(init, code);
    if (init->settings.list.len == 0 && code != ERR_TIMEOUT
        && init->program.words[init->program.len] != NULL) {
        /* The user's arguments may have kept it from printing its help. */
        strbuf_reset(&init->help);
        code = program_help(&init->program, true, "--help", &init->help, err);
        read_help(init, code);
    }
    if (init->usage.command && init->usage.words_len == 0) {
        return err_set(
            err, ERR_USAGE,
            "'%s' has subcommands: add one to the command (its --help lists them)",
            typed(init));
    }
    if (init->settings.list.len == 0) {
        source_read(source, &init->settings);
        warn_no_help(init, code);
    } else {
        source_describe(source, &init->settings);
    }
    return ERR_OK;
}

static bool is_xgboost(const struct program *program)
{
    return strcmp(text_base_name(program->words[0]), "xgboost") == 0
           && program->words[1] != NULL;
}

static enum err_code draft_program(struct init *init, struct err *err)
{
    char *const *words = init->program.words;
    enum err_code code = ERR_OK;
    if (is_xgboost(&init->program)) {
        struct strbuf AUTO_STRBUF config = STRBUF_INIT(YAML_BYTES_MAX);
        code = fsx_read_text(words[1], &config, err);
        xgboost_read(strbuf_str(&config), &init->settings, &init->objective);
        init->program.len = 2; /* the configuration file precedes the overrides */
    } else {
        program_source(&init->program, &init->source);
        code = inspect_program(init, err);
    }
    if (code != ERR_OK) {
        return code;
    }
    command_draft(&init->program, &init->settings, &init->usage, &init->draft);
    const char *name = words[init->program.len - 1];
    const char *point = strrchr(name, '.');
    bool module =
        init->program.len > 2 && strcmp(words[init->program.len - 2], "-m") == 0;
    draft_set_name(&init->draft, module && point != NULL ? point + 1 : name);
    if (init->draft.space.len > 0) {
        return ERR_OK;
    }
    struct strbuf AUTO_STRBUF positionals = STRBUF_INIT(ERR_MSG_SIZE);
    for (size_t i = 0; i < init->usage.words_len; i++) {
        strbuf_addf(&positionals, "%s%.*s", i == 0 ? ", which takes " : " ",
                    STR_ARG(init->usage.words[i]));
    }
    return err_set(err, ERR_INVALID,
                   "found no hyperparameter of '%s'%s: add the ones to search with "
                   "typical values, as in winnow init %s %s",
                   typed(init), strbuf_cstr(&positionals), typed(init),
                   positionals.len > 0 ? "0.1" : "--lr 0.1");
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
read_entry_source(struct init *init, const char *directory, struct str command)
{
    struct str word = { 0 };
    while (str_split_next(&command, ' ', &word)) {
        if (str_ends(word, STR_LIT(".py")) || str_ends(word, STR_LIT(".R"))) {
            char *AUTO_FREE name = mem_strndup(word.ptr, word.len);
            char *AUTO_FREE path = fsx_path_join(directory, name);
            char *words[] = { path, NULL };
            const struct program program = { .words = words, .len = 1 };
            program_source(&program, &init->source);
        }
    }
    init->objective = source_objective(strbuf_str(&init->source));
}

static enum err_code
draft_mlproject(struct init *init, const char *path, struct err *err)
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
    source_describe(strbuf_str(&init->source), &init->settings);
    entry_draft(&init->settings, &init->draft);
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

static void draft_objective(struct init *init)
{
    const struct inferred_objective *objective = &init->objective;
    struct draft *draft = &init->draft;
    const char *note = NULL;
    if (objective->metric[0] == '\0') {
        note = DRAFT_CHECK
            "set the metric to optimise and its goal (min or max). `winnow plan FILE "
            "--try` runs one trial and shows all metrics that it prints.";
    } else {
        draft->metric = draft_keep(draft, "%s", objective->metric);
        draft->goal = objective->max ? "max" : "min";
        note = draft_keep(
            draft, "%s%s%s%s",
            objective->sure ? "" : DRAFT_CHECK "is this the metric to optimise? ",
            objective->others[0] != '\0' ? "The program also prints " : "",
            objective->others, objective->others[0] != '\0' ? "." : "");
    }
    if (note[0] != '\0') {
        vec_push(&draft->objective_notes, note);
    }
}

static void draft_rest(struct init *init)
{
    struct draft *draft = &init->draft;
    const struct draft_row rest[] = {
        { .name = "stop",
          .value = "{pruner: auto}",
          .note = "stops poor trials early, which saves about a sixth of the compute" },
        { .name = "budget",
          .value = "{trials: 60}",
          .note = "costs about as much as 50 full training runs" },
    };
    const char *file = strcmp(init->file, "-") == 0 ? "FILE" : init->file;
    vec_push(&draft->title,
             draft_keep(draft, "Made by `winnow init %s`.", typed(init)));
    vec_push(&draft->title, draft_keep(draft,
                                       "Check this file with `winnow plan %s`, and "
                                       "start the sweep with `winnow run %s`.",
                                       file, file));
    draft_objective(init);
    for (size_t i = 0; i < ARRAY_LEN(rest); i++) {
        vec_push(&draft->after_space, rest[i]);
    }
}

/* Trials run in the current directory, wherever the file is written. */
static enum err_code draft_directory(struct init *init, struct err *err)
{
    char *AUTO_FREE here = NULL;
    if (strchr(init->file, '/') == NULL || init->draft.before_command.len > 0) {
        return ERR_OK;
    }
    if (fsx_real_path(".", &here, err) != ERR_OK) {
        return err->code;
    }
    struct draft_row project = { .name = "project", .note = "" };
    project.value =
        draft_keep(&init->draft, "{path: %s}", draft_text(&init->draft, here));
    vec_push(&init->draft.before_command, project);
    return ERR_OK;
}

static enum err_code draft_file(struct init *init, struct strbuf *text, struct err *err)
{
    char *AUTO_FREE mlproject = find_mlproject(init->program.words[0]);
    enum err_code code = mlproject != NULL ? draft_mlproject(init, mlproject, err)
                                           : draft_program(init, err);
    if (code == ERR_OK) {
        code = draft_directory(init, err);
    }
    if (code != ERR_OK) {
        return code;
    }
    draft_rest(init);
    draft_print(&init->draft, text);
    return sweep_check(strbuf_str(text), strbuf_str(&init->mlproject), err);
}

enum err_code infer_sweep_file(char *const *command,
                               const char *file,
                               warn_fn *warn,
                               struct strbuf *text,
                               struct strbuf *names,
                               struct err *err)
{
    struct init init = { .file = file,
                         .warn = warn,
                         .program = { .words = command, .len = program_len(command) },
                         .help = STRBUF_INIT(2 * HELP_BYTES_MAX),
                         .source = STRBUF_INIT(SOURCE_BYTES_MAX),
                         .mlproject = STRBUF_INIT(YAML_BYTES_MAX) };
    settings_init(&init.settings);
    draft_init(&init.draft);
    enum err_code code = draft_file(&init, text, err);
    for (size_t i = 0; i < init.draft.space.len; i++) {
        strbuf_addf(names, "%s%s", i > 0 ? ", " : "", init.draft.space.ptr[i].name);
    }
    init_fini(&init);
    return code;
}
