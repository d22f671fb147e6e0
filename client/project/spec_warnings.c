/* SPDX-License-Identifier: Apache-2.0 */
/* spec_warnings.c – warns of likely mistakes in a sweep file and its project. Checks of
 * the text alone are in core/spec/spec_warnings.c. */
#include "client/project/spec_load.h"

#include <sys/stat.h>
#include <unistd.h>

#include "agent/prepare/code_files.h"
#include "analysis/checks/checks.h"
#include "base/ascii.h"
#include "base/glob.h"
#include "base/minmax.h"
#include "base/sys/fsx.h"
#include "client/init/init.h"
#include "core/spec/command.h"
#include "core/spec/input_spec.h"
#include "core/spec/population.h"
#include "core/spec/spec_config.h"
#include "core/spec/spec_continue.h"
#include "core/spec/spec_read.h"
#include "core/spec/spec_set.h"
#include "core/spec/spec_warnings.h"
#include "package/show.h"

/* A larger file that the command names is data. */
#define PROGRAM_BYTES_MAX ((size_t)16 * 1024 * 1024)

/* GitHub and `tar czf lab.tar.gz lab` put all files in one top-level directory. There
 * is no warning if the command names that directory. */
static void warn_of_archive_subdir(const struct spec_file *file,
                                   const struct sweep_spec *spec,
                                   warn_fn *warn)
{
    const char *name = file->project.lone;
    bool named = name == NULL;
    size_t len = spec->command != NULL ? command_words_len(spec->command) : 0;
    for (size_t i = 0; i < len && !named; i++) {
        named = strstr(command_word(spec->command, i), name) != NULL;
    }
    if (!named) {
        project_source_warn_lone(&file->project, file->source, warn);
    }
}

static const char *without_dot(const char *path)
{
    return str_starts(str_from(path), STR_LIT("./")) ? path + strlen("./") : path;
}

static bool mentions_param_variables(struct str text)
{
    return str_contains(text, "WINNOW_PARAM") || str_contains(text, "import winnow")
           || str_contains(text, "from winnow ");
}

static bool mentions_input_variables(struct str text)
{
    return str_contains(text, "WINNOW_INPUT");
}

typedef bool mentions_fn(struct str text);

static bool
file_mentions(const char *directory, const char *name, mentions_fn *mentions)
{
    AUTO_FREE char *path = fsx_path_join(directory, name);
    AUTO_STRBUF struct strbuf bytes = STRBUF_INIT(PROGRAM_BYTES_MAX);
    struct stat status;
    return stat(path, &status) == 0 && S_ISREG(status.st_mode)
           && (uint64_t)status.st_size <= PROGRAM_BYTES_MAX
           && fsx_read_file(path, &bytes, NULL) == ERR_OK
           && mentions(strbuf_str(&bytes));
}

/* The paths that the words of a command may stand for, also as Python modules. */
static code_paths list_named_paths(struct str command)
{
    code_paths paths = {};
    struct str token;
    while (command_usage_next_token(&command, &token)) {
        AUTO_FREE char *name = mem_strndup(token.ptr, token.len);
        vec_push(&paths, mem_strdup(name));
        for (char *dot = strchr(name, '.'); dot != NULL; dot = strchr(dot, '.')) {
            *dot = '/';
        }
        vec_push(&paths, mem_printf("%s.py", name));
        vec_push(&paths, mem_printf("%s/__main__.py", name));
    }
    return paths;
}

/* Takes the paths. */
static bool
any_file_mentions(const char *directory, code_paths paths, mentions_fn *mentions)
{
    bool found = false;
    for (size_t i = 0; directory != NULL && i < paths.len && !found; i++) {
        found = file_mentions(directory, paths.ptr[i], mentions);
    }
    vec_destroy_all(&paths, mem_free);
    return found;
}

/* Searches the sweep file, and the files and Python modules that the command names. */
static bool program_mentions(const struct spec_file *file,
                             const struct sweep_spec *spec,
                             mentions_fn *mentions)
{
    AUTO_FREE char *command = command_usage_text(spec->command);
    return mentions(str_from(command))
           || mentions(str_from_n(file->text, file->text_len))
           || any_file_mentions(file->project.folder,
                                list_named_paths(str_from(command)), mentions);
}

/* ---- parameters that nothing passes on ---- */

static bool mentions_winnow(struct str text)
{
    return mentions_param_variables(text) || str_contains(text, "WINNOW_")
           || str_contains(text, "winnow.");
}

/* Where a simple command begins, after the keywords, assignments and shells in front of
 * its program. A match inside a string only makes the text count as unreadable. */
#define SHELL_COMMAND_START                                                            \
    "(?m)(?:^|[;|`]|(?<![<>])&|(?<!\\()\\((?!\\())(?:[\\s!{'\"]|\\w+=\\S*|"            \
    "(?:\\S*/)?(?:ba|da)?sh +-\\w*c |(?:if|then|elif|else|while|until|do|exec)\\s)*+"
/* These never read a variable that the text does not name. */
#define SHELL_PLAIN_COMMANDS                                                           \
    "echo|printf|true|false|:|sleep|exit|test|\\[\\[?|cd|for|done|fi|"                 \
    "\\}"

static bool is_pure_shell(struct str text)
{
    return !finds(SHELL_COMMAND_START "(?!(?:" SHELL_PLAIN_COMMANDS
                                      ")(?![\\w./-]))[^;&|(#]",
                  text);
}

/* Whether the text starts no program, or a script in the directory. A shell script only
 * starts other programs, so the same applies to its text. */
/* NOLINTNEXTLINE(misc-no-recursion): one level, from the command to a shell script */
static bool has_source(const char *directory, struct str text, bool is_command)
{
    code_paths paths = list_named_paths(text);
    bool found = is_pure_shell(text);
    for (size_t i = 0; i < paths.len && !found; i++) {
        AUTO_FREE char *path = fsx_path_join(directory, paths.ptr[i]);
        AUTO_STRBUF struct strbuf source = STRBUF_INIT(PROGRAM_BYTES_MAX);
        bool is_shell = glob_match_any("*.sh *.bash", text_base_name(path));
        found = (is_shell ? is_command
                          : glob_match_any("*.py *.R *.r *.jl *.js *.lua *.rb *.pl",
                                           text_base_name(path)))
                && str_is_inner_path(str_from(without_dot(paths.ptr[i])))
                && fsx_read_file(path, &source, nullptr) == ERR_OK
                && (!is_shell || has_source(directory, strbuf_str(&source), false));
    }
    vec_destroy_all(&paths, mem_free);
    return found;
}

static bool program_is_readable(const struct spec_file *file,
                                const struct sweep_spec *spec)
{
    AUTO_FREE char *command = command_usage_text(spec->command);
    return file->project.folder != nullptr
           && has_source(file->project.folder, str_from(command), true);
}

static bool has_word(const struct yaml_node *node, const char *word)
{
    AUTO_STRBUF struct strbuf flow = STRBUF_INIT(YAML_BYTES_MAX);
    spec_print_flow(node, &flow);
    const char *text = strbuf_cstr(&flow);
    for (const char *at = strstr(text, word); at != nullptr;
         at = strstr(at + 1, word)) {
        if ((at == text || !ascii_is_letter(at[-1]))
            && !ascii_is_letter(at[strlen(word)])) {
            return true;
        }
    }
    return false;
}

/* Whether the parameter may act through another one, or through a key such as
 * `run.resources`. */
static bool is_referred_to(const struct yaml_node *root, const char *name)
{
    static const char *const sections[] = { "run", "search", "stop", "project" };
    const struct yaml_node *space = yaml_get(root, "space");
    bool found = false;
    for (size_t i = 0; i < ARRAY_LEN(sections); i++) {
        const struct yaml_node *section = yaml_get(root, sections[i]);
        found = found || (section != nullptr && has_word(section, name));
    }
    for (size_t i = 0; space != nullptr && i < space->len; i++) {
        found =
            found || (i != yaml_find(space, name) && has_word(space->items[i], name));
    }
    return found;
}

static const char *find_unreferred_param(const struct sweep_spec *spec)
{
    AUTO_YAML struct yaml_node *root = nullptr;
    if (spec->command == nullptr || spec->config != nullptr || spec->wandb != nullptr
        || spec->space->open || spec->continues != nullptr
        || spec_uses(spec, PLACEHOLDER_ARGS_JSON_FILE)
        || yaml_parse(spec->text, strlen(spec->text), "", &root, nullptr) != ERR_OK) {
        return nullptr;
    }
    for (size_t i = 0; i < space_len_all(spec->space); i++) {
        const struct param *param = &spec->space->params[i];
        if (param->low < param->high && !command_uses_param(spec->command, i)
            && !is_referred_to(root, param->name)) {
            return param->name;
        }
    }
    return nullptr;
}

enum err_code spec_file_check_params(const struct spec_file *file,
                                     const struct sweep_spec *spec,
                                     struct err *err)
{
    const char *name = find_unreferred_param(spec);
    const char *directory = file->project.folder;
    if (name == nullptr || !program_is_readable(file, spec)) {
        return ERR_OK;
    }
    AUTO_FREE char *command = command_usage_text(spec->command);
    const char *top = text_or(file->project.root, directory);
    if (mentions_winnow(str_from(command))
        || program_mentions(file, spec, mentions_param_variables)
        || any_file_mentions(directory, list_named_paths(str_from(command)),
                             mentions_winnow)
        || any_file_mentions(top, code_files_find(top), mentions_winnow)) {
        return ERR_OK;
    }
    return err_set(err, ERR_INVALID,
                   "%s: parameter '%s' is not passed to the program: add {%s} to the "
                   "command, or set `config` to the program's config file; if the "
                   "program reads WINNOW_PARAMS, mention that in a comment",
                   file->source, name, name);
}

/* No error, because a program that cannot be read may use winnow's variables. */
static void warn_of_unused_params(const struct spec_file *file,
                                  const struct sweep_spec *spec,
                                  warn_fn *warn)
{
    const char *name = find_unreferred_param(spec);
    for (size_t i = 0; name != nullptr && i < space_len_all(spec->space); i++) {
        if (command_uses_param(spec->command, i)) {
            return;
        }
    }
    if (name != nullptr && !program_is_readable(file, spec)
        && !program_mentions(file, spec, mentions_param_variables)) {
        warn("%s: the command uses no parameter, so all trials may be identical: add "
             "{%s} to it, or set `config` to the program's config file; if the program "
             "reads WINNOW_PARAMS, mention that in a comment",
             file->source, name);
    }
}

bool spec_file_passes_param(const struct spec_file *file,
                            const struct sweep_spec *spec,
                            const char *name)
{
    int32_t param = space_find_all(spec->space, name);
    return param >= 0
           && (spec->config != NULL || spec->wandb != NULL
               || command_uses_param(spec->command, (size_t)param)
               || program_mentions(file, spec, mentions_param_variables));
}

/* ---- inputs ---- */

static bool entries_use_input(const struct config_entries *entries, size_t input)
{
    for (size_t i = 0; i < entries->list.len; i++) {
        if (command_uses_input(value_template_words(entries->list.ptr[i].value),
                               input)) {
            return true;
        }
    }
    return false;
}

static bool
passes_input(const struct spec_file *file, const struct sweep_spec *spec, size_t input)
{
    return command_uses_input(spec->command, input)
           || (spec->config != NULL && entries_use_input(&spec->config->set, input))
           || (spec->wandb != NULL && entries_use_input(&spec->wandb->config, input))
           || program_mentions(file, spec, mentions_input_variables);
}

static bool is_within(const char *path, const char *outer)
{
    return strcmp(without_dot(path), without_dot(outer)) == 0
           || text_has_head(without_dot(path), without_dot(outer), '/');
}

static bool command_names_path(const struct command_template *command, const char *path)
{
    for (size_t i = 0; i < command_words_len(command); i++) {
        const char *word = command_word(command, i);
        const char *equals = strchr(word, '=');
        if (is_within(equals != NULL ? equals + 1 : word, path)) {
            return true;
        }
    }
    return false;
}

/* A program that does not get the stored copy reads some other file, whether its path
 * is in the command, a default, a config file or the source. */
static void warn_of_bypassed_inputs(const struct spec_file *file,
                                    const struct sweep_spec *spec,
                                    warn_fn *warn)
{
    for (size_t i = 0; spec->command != NULL && i < spec->inputs.len; i++) {
        const struct input_spec *input = &spec->inputs.ptr[i];
        if (input->path != NULL && spec->config != NULL
            && is_within(spec->config->path, input->path)) {
            warn("%s: the config file '%s' is inside input '%s', so agents and winnow "
                 "reproduce will not find it in the project; move it out",
                 file->source, spec->config->path, input->name);
        }
        if (!input->package) {
            continue;
        }
        if (input->path != NULL && command_names_path(spec->command, input->path)) {
            warn("warning: the command names '%s' directly, which bypasses the "
                 "recorded version of input '%s'; write {%s} instead",
                 show_path(input->path).text, input->name, input->name);
        } else if (!passes_input(file, spec, i)) {
            warn("%s: input '%s' is not passed to the program, which may read other "
                 "data: write {%s} in %s; if the program reads WINNOW_INPUT_*, mention "
                 "that in a comment",
                 file->source, input->name, input->name,
                 spec->command_from_entry
                     ? "'params', as the value of the entry point's parameter"
                     : "the command or in 'config.set'");
        }
    }
}

/* ---- checkpoints ---- */

struct resume_faults spec_resume_faults(const struct command_template *command,
                                        const char *directory)
{
    AUTO_FREE char *here = NULL;
    AUTO_VEC VEC(char *) words = {};
    if (fsx_real_path(".", &here, NULL) != ERR_OK || chdir(directory) != 0) {
        return (struct resume_faults){ .leftover = NULL };
    }
    for (size_t i = 0; i < command_words_len(command); i++) {
        vec_push(&words, unconst(command_word(command, i)));
    }
    vec_push(&words, NULL);
    struct resume_faults faults = infer_resume_faults(words.ptr);
    IGNORE_ERR(chdir(here), "it was just resolved");
    return faults;
}

void spec_file_warn_of_checkpoint(const struct spec_file *file,
                                  const struct sweep_spec *spec,
                                  int64_t first_start_ms,
                                  warn_fn *warn)
{
    if (spec->command == NULL || file->directory == NULL || spec->project.git != NULL
        || spec->project.archive != NULL) {
        return;
    }
    AUTO_FREE char *top = fsx_path_join(file->directory, spec->project.path);
    AUTO_FREE char *directory = project_workdir(&spec->project, top);
    struct resume_faults faults = spec_resume_faults(spec->command, directory);
    AUTO_FREE char *path = faults.leftover;
    if (faults.repeats_epochs && spec_source_of_files(spec, 0) != NULL) {
        warn("warning: the program trains all its epochs again when it resumes, so it "
             "adds them to those that a trial has, and again after each interruption");
    } else if (faults.repeats_epochs && spec->run.checkpoint != CHECKPOINT_NONE
               && spec->run.epochs == 0 && spec->run.epochs_param == 0) {
        warn("warning: the program trains all its epochs again when it resumes, so an "
             "interrupted trial would train too long: set run.epochs to their number");
    }
    if (path == NULL || command_names_path(spec->command, path)) {
        return;
    }
    AUTO_FREE char *full_path = fsx_path_join(directory, path);
    AUTO_FREE char *comment = mem_printf("# trials start from %s", path);
    struct stat status;
    bool is_shared = !project_copies(&spec->project, false) || path[0] == '/'
                     || spec_path_climbs(path);
    bool is_of_trials = is_shared && first_start_ms > 0 && stat(full_path, &status) == 0
                        && status.st_mtim.tv_sec >= first_start_ms / MS_PER_S;
    if (!is_of_trials && strstr(file->text, comment) == NULL) {
        warn("warning: the program loads '%s' if it exists, so each trial would start "
             "from this checkpoint: move it away; if that is intended, add the comment "
             "`%s` to the sweep file",
             path, comment);
    }
}

static void warn_of_faults(const struct spec_faults *faults, size_t len, warn_fn *warn)
{
    for (size_t i = 0; i < len && i < SPEC_FAULTS_MAX; i++) {
        warn("%s", faults->list[i].msg);
    }
}

enum err_code spec_file_warn(const struct spec_file *file,
                             const struct sweep_spec *spec,
                             bool strict,
                             warn_fn *warn,
                             struct err *err)
{
    if (script_check(spec->command, file->project.folder, err) != ERR_OK) {
        return err->code;
    }
    struct spec_warnings warnings;
    spec_find_warnings(file->text, file->text_len, file->source, &warnings);
    warn_of_archive_subdir(file, spec, warn);
    warn_of_unused_params(file, spec, warn);
    if (spec->population != NULL && spec->population->ignores_budget) {
        warn("%s: warning: the pruner 'pbt' ignores 'budget.trials' and "
             "'budget.patience'; "
             "its 'population' and 'max' decide how much is trained",
             file->source);
    }
    warn_of_bypassed_inputs(file, spec, warn);
    warn_of_faults(&warnings.hints, warnings.hints.len, warn);
    size_t slips = MIN_OF(warnings.slips.len, SPEC_FAULTS_MAX);
    if (!strict || slips == 0) {
        warn_of_faults(&warnings.slips, slips, warn);
        return ERR_OK;
    }
    warn_of_faults(&warnings.slips, slips - 1, warn);
    *err = warnings.slips.list[slips - 1];
    return err->code;
}
