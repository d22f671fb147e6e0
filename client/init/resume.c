/* SPDX-License-Identifier: Apache-2.0 */
/* resume.c – finds out how a program continues from its checkpoint. A wrong guess is
 * cheap: a trial that fails on its old files, or starts over, is restarted clean. */
#include "client/init/internal.h"

#include <glob.h>

#include "base/sys/fsx.h"

static bool is_resume_option(const struct inference *init,
                             const struct setting *setting)
{
    struct str help = str_from(setting->description);
    struct str uses = str_from(setting->uses);
    bool continues = finds("(?i)resum|continu", help)
                     || finds("\\.fit\\(.*ckpt_path|resume_from_checkpoint *=", uses);
    /* The Trainer declares this option, but leaves it to the script to pass it on. */
    if (meaning_has_name(setting, "resume_from_checkpoint")
        && settings_find(&init->settings, STR_LIT("--do_train")) != NULL) {
        return str_contains(uses, ".resume_from_checkpoint");
    }
    if (meaning_has_name(
            setting, "resume auto*resume resume_from resume*checkpoint* resume*ckpt* "
                     "resume*path resume_file resume_dir resume_model resume_train* "
                     "continue continue_from continue_train* restore restore_from "
                     "restore_file restore_path restore_checkpoint")) {
        return continues || !finds("(?i)pre-?train|fine-?tun|\\beval|\\btest", help);
    }
    return continues && (setting->default_value == NULL || setting->given)
           && !finds("(?i)\\bsave\\b", help)
           && meaning_has_name(setting, "checkpoint ckpt checkpoint_path ckpt_path "
                                        "checkpoint_file load load_*");
}

/* The option as the last argument of the command; NULL if it would not arrive there. */
static const char *
as_argument(struct inference *init, const struct setting *setting, const char *value)
{
    bool arrives = init->line.shell.len == 0 && !init->drops_options
                   && setting->commands_after == 0 && setting->form < FORM_ENTRY
                   && (!setting->constant || constants_are_options(init));
    for (size_t i = 0; i < init->given.list.len; i++) {
        const struct given_argument *given = &init->given.list.ptr[i];
        arrives &= given->setting == GIVEN_NO_SETTING
                       ? strcmp(given->words[0], "--") != 0
                       : !init->settings.list.ptr[given->setting].takes_rest;
    }
    if (!arrives || setting->form == FORM_SWITCH) {
        return arrives ? setting->flag : NULL;
    }
    if (init->is_hydra && value[0] == '{') { /* Lightning's file names have a `=` */
        return draft_keep(&init->draft, "'%s=\"%s\"'", setting->flag, value);
    }
    return draft_keep(&init->draft, "%s%s%c%s", setting->constant ? "--" : "",
                      setting->flag, setting->form == FORM_APART ? ' ' : '=', value);
}

/* The pattern for checkpoints that are numbered directories; NULL if it is unknown. */
static const char *find_directories(struct inference *init)
{
    const struct setting *interval =
        settings_find(&init->settings, STR_LIT("--checkpointing_steps"));
    bool by_epoch =
        interval != NULL && str_eq_c(str_from(interval->default_value), "epoch");
    struct pattern_match match;
    return find(by_epoch
                    ? "[\"'/](?<name>epoch[-_])\\{"
                    : "[\"'/"
                      "](?<name>(?:checkpoint|ckpt|step|epoch)[-_])\\{[^}]*\\}[\"']",
                strbuf_str(&init->source), &match)
               ? draft_keep(&init->draft, "%.*s*", STR_ARG(match.groups[0]))
               : NULL;
}

static void use_path_option(struct inference *init, const struct setting *setting)
{
    struct resume *resume = &init->resume;
    struct str source = strbuf_str(&init->source);
    if (finds("\\.train\\(.*resume_from_checkpoint", source)) {
        resume->from = "checkpoint-*";
    } else if (meaning_has_name(setting, "*dir")
               || str_contains(source, "accelerator.load_state(")
               || finds("(?i)^(?!.*(?:file| in )).*(?:folder|directory)",
                        str_from(setting->description))) {
        resume->from = find_directories(init);
        if (resume->from == NULL) {
            return;
        }
    }
    resume->path = as_argument(init, setting, "{latest_checkpoint}");
}

static bool is_switched_on(const struct inference *init, const struct setting *setting)
{
    for (char *const *word = init->program.words; *word != NULL; word++) {
        if (setting->off != NULL && strcmp(*word, setting->off) == 0) {
            return false;
        }
    }
    return (setting->form == FORM_SWITCH && setting->given)
           || finds("^(?i:true|yes|1)$", str_from(setting->default_value));
}

static void read_setting(struct inference *init, const struct setting *setting)
{
    struct resume *resume = &init->resume;
    struct str value = str_from(setting->default_value);
    struct str uses = str_from(setting->uses);
    AUTO_FREE char *name = setting_identifier(setting);
    AUTO_FREE char *tests = mem_printf("%s == 'resume'|%s == \"resume\"", name, name);
    if (text_is_one_of("resume", setting->choices, setting->choices_len)
        || contains_any(uses, tests)) {
        resume->is_requested |= str_eq_c(value, "resume");
        resume->mode = as_argument(init, setting, "resume");
        return;
    }
    if (!is_resume_option(init, setting)) {
        return;
    }
    bool is_off = finds("^(?i:false|no|never|0)$", value);
    /* A value whose type is tested may be a path too. */
    if (setting->form == FORM_SWITCH
        || (setting->type == SETTING_BOOL && !str_contains(uses, "isinstance("))) {
        if (is_switched_on(init, setting)) {
            resume->is_requested = true;
        } else if (!setting->given) {
            resume->mode = text_or(resume->mode, as_argument(init, setting, "True"));
        }
    } else if (value.len > 0 && !is_off
               && (init->checks_sweep || !fsx_exists(value.ptr))) {
        resume->is_requested = true; /* `auto`, or a file that may be missing */
    } else if (resume->path == NULL && setting->choices_len == 0
               && !(is_off && setting->given)) {
        use_path_option(init, setting);
    }
}

/* Lightning does so only as a Slurm task, and then starts no further processes. */
static bool saves_on_signal(struct str source)
{
    return finds("(?m)^ *(?:import|from) (?:pytorch_)?lightning\\b", source)
           && contains_any(source, "Trainer(|LightningCLI(")
           && !finds("auto_requeue *= *False|requeue_signal|"
                     "Trainer\\(.*\\b(?:devices|gpus) *=(?! *(?:1\\b|.auto))",
                     source);
}

/* command_draft replaces the number if the setting is searched. */
static void find_repeated_epochs(struct inference *init)
{
    const json_t *epochs = json_object_get(init->facts, "repeated_epochs");
    struct str name = str_from(json_str(epochs, "name"));
    const struct setting *setting =
        name.len > 0 ? facts_setting(&init->settings, name) : NULL;
    const char *value =
        setting != NULL ? setting->default_value : json_str(epochs, "value");
    if (!facts_has(init->facts, "overwritten", name)) {
        init->resume.epochs = finds("^[1-9]\\d{0,8}$", str_from(value)) ? value : NULL;
        init->resume.epochs_flag = setting != NULL ? setting->flag : NULL;
    }
}

void resume_find(struct inference *init)
{
    struct resume *resume = &init->resume;
    struct str source = strbuf_str(&init->source);
    const char *path = NULL;
    if (init->input.never_resumes) {
        return;
    }
    for (size_t i = 0; i < init->settings.list.len; i++) {
        const struct setting *setting = &init->settings.list.ptr[i];
        if (setting->excluded == NULL && setting->type != SETTING_INT
            && !contains_any(str_from(setting->flag), "wandb|logger")) {
            read_setting(init, setting);
        }
    }
    resume->is_automatic =
        resume->is_requested || str_contains(source, "WINNOW_CHECKPOINT_DIR");
    for (size_t i = 0; (path = facts_file(init, "resumed", i)) != NULL; i++) {
        resume->is_automatic |= strcmp(path, "*") != 0; /* an option without a value */
    }
    bool has_way = resume->is_automatic || resume->mode != NULL || resume->path != NULL;
    resume->needs_signal = !has_way && saves_on_signal(source);
    init->result->resumes = has_way || resume->needs_signal;
    find_repeated_epochs(init);
}

bool source_imports_local_module(const char *script, struct str text)
{
    AUTO_COMPILED struct pattern *import = find_compile(
        "(?m)(?:(?:^|;)[ \\t]*(?:from|import) +|\\G[\\w.]*(?: as \\w+)?, *)"
        "(?<module>\\w*)");
    int directory_len = (int)(text_base_name(script) - script);
    for (struct pattern_match match = { .end = 0 }; find_next(import, text, &match);) {
        AUTO_FREE char *package =
            mem_printf("%.*s./%.*s", directory_len, script, STR_ARG(match.groups[0]));
        AUTO_FREE char *module = mem_printf("%s.py", package);
        if (fsx_exists(module) || fsx_is_dir(package)
            || fsx_is_dir(package + directory_len)) {
            return true;
        }
    }
    return false;
}

bool resume_is_conceivable(const struct program *program)
{
    AUTO_FREE char *script = program_python_file(program);
    AUTO_STRBUF struct strbuf bytes = STRBUF_INIT(SOURCE_BYTES_MAX);
    if (script == NULL || fsx_read_file(script, &bytes, NULL) != ERR_OK) {
        return false;
    }
    struct str text = strbuf_str(&bytes);
    return finds("(?i)checkpoint|ckpt|snapshot|resum|restore|lightning", text)
           || (finds("load", text)
               && finds("exists|is_?file|is_?dir|glob|listdir|except", text))
           || source_imports_local_module(script, text);
}

/* The first existing file that matches; NULL if there is none. */
static const char *find_existing(struct inference *init, const char *pattern)
{
    glob_t found;
    if (finds("^\\*(?:/|$)", str_from(pattern))
        /* One thread. NOLINTNEXTLINE(concurrency-mt-unsafe) */
        || glob(pattern, 0, NULL, &found) != 0) {
        return NULL;
    }
    const char *path = draft_keep(&init->draft, "%s", found.gl_pathv[0]);
    globfree(&found);
    return path;
}

const char *resume_find_leftover(struct inference *init)
{
    static const char *const keys[] = { "resumed", "resumed_on_request" };
    const char *found = NULL;
    const char *path = NULL;
    if (init->resume.needs_signal) {
        path = facts_path(init, json_text(init->facts, "lightning_root"));
        return find_existing(init, draft_keep(&init->draft, "%s/hpc_ckpt_*", path));
    }
    for (size_t k = 0; k < (init->resume.is_requested ? 2U : 1U); k++) {
        for (size_t i = 0;
             found == NULL && (path = facts_file(init, keys[k], i)) != NULL; i++) {
            found = find_existing(init, path);
        }
    }
    return found;
}

bool resume_is_shared(struct inference *init)
{
    bool found = false;
    const char *path = nullptr;
    for (size_t i = 0; (path = facts_file(init, "resumed", i)) != nullptr; i++) {
        /* An unknown directory is most likely one for each trial. */
        found |= !finds("^(?:[*/~]|\\.\\./)|\\*/|\\{", str_from(path));
    }
    return found;
}

const char *resume_draft(struct inference *init)
{
    const struct resume *resume = &init->resume;
    struct draft *draft = &init->draft;
    const char *keys = "checkpoint: auto";
    const char *how = "";
    if (!init->result->resumes) {
        return "";
    }
    if (resume->directory != NULL) {
        keys = draft_keep(draft, "checkpoint: {path: %s, keep: true}",
                          draft_text(draft, resume->directory));
    }
    if (resume->needs_signal) {
        keys = draft_keep(draft, "%s, save_signal: SIGUSR1", keys);
        how = ", but only in Slurm jobs";
    } else if (resume->mode != NULL || resume->path != NULL) {
        const char *words =
            draft_keep(draft, "%s%s%s", text_or(resume->mode, ""),
                       resume->mode != NULL && resume->path != NULL ? " " : "",
                       text_or(resume->path, ""));
        keys = draft_keep(draft, "%s, resume: %s", keys, draft_text(draft, words));
        how = draft_keep(draft, ", with %s", words);
    }
    if (resume->path != NULL && resume->from != NULL) {
        keys = draft_keep(draft, "%s, resume_from: %s", keys,
                          draft_text(draft, resume->from));
    }
    json_pushf(init->result->notes,
               "An interrupted trial resumes from its checkpoint%s.", how);
    if (resume->epochs != NULL) {
        keys = draft_keep(draft, "%s, epochs: %s", keys, resume->epochs);
        json_pushf(init->result->notes,
                   "The program trains all its epochs again after resuming, so a "
                   "resumed trial is stopped at the usual length (epochs: %s).",
                   resume->epochs);
    }
    return draft_keep(draft, "%s,\n      ", keys);
}
