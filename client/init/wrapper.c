/* SPDX-License-Identifier: Apache-2.0 */
/* wrapper.c – reads the arguments that a shell script takes, and puts around "$@". */
#include "client/init/internal.h"

#include "base/sys/environ.h"
#include "base/sys/fsx.h"

/* Resolves `${NAME:-VALUE}`, and a variable that the script sets once. NULL if only the
 * shell can tell. */
static const char *resolve(struct inference *init, struct str script, struct str value)
{
    struct pattern_match match;
    struct pattern_match again;
    if (find("^\"?\\$\\{?(?<name>\\w+)\\}?\"?$", value, &match)) {
        AUTO_FREE char *assignment =
            mem_printf("(?m)^[^#\\n]*?(?<![\\w-])%.*s=(?<value>[^\\s;]+)",
                       STR_ARG(match.groups[0]));
        if (!find(assignment, script, &match)
            || find_from(assignment, script, match.end, &again)) {
            return NULL;
        }
        value = match.groups[0];
    }
    if (find("^\"?\\$\\{(?<name>[A-Za-z_]\\w*):-(?<value>[^}]*)\\}\"?$", value,
             &match)) {
        const char *name = settings_keep(&init->settings, match.groups[0]);
        if (environ_nonempty(name) != NULL || init->program.environment_len > 0) {
            return NULL;
        }
        value = match.groups[1];
    }
    return contains_any(value, "$|`") ? NULL : settings_keep(&init->settings, value);
}

/* `is_last`: they follow the user's arguments, and so replace them. */
static void read_arguments(struct inference *init,
                           struct str script,
                           char *const *words,
                           bool is_last)
{
    struct settings *settings = &init->settings;
    struct given given = { .commands = 0 };
    size_t known = settings->list.len;
    given_read(&(struct program){ .words = words }, &(struct usage){ .command = false },
               settings, &given);
    vec_fini(&given.list);
    settings->list.len = known;
    for (size_t i = 0; i < known; i++) {
        struct setting *setting = &settings->list.ptr[i];
        if (!setting->given) {
            continue;
        }
        const char *value = resolve(init, script, str_from(setting->default_value));
        setting->given = setting->required = false;
        setting->default_value = NULL;
        setting_set_default(settings, setting, str_from(value));
        if (is_last || setting->appends || setting->form == FORM_SWITCH) {
            setting->excluded = "the shell script overrides it";
        }
    }
}

/* Names them as the script does, in `lr=$2` or `--lr $2`. */
static void name_positionals(struct inference *init, struct str script)
{
    struct usage *usage = &init->usage;
    char *const *words = init->program.words + init->program.len;
    for (size_t i = 0;
         i < USAGE_WORDS_MAX && words[i] != NULL && !finds("^-|=", str_from(words[i]));
         i++) {
        struct pattern_match match;
        AUTO_FREE char *use = mem_printf(
            "(?m)^(?:(?:[^#\\n]*;)?[ \\t]*(?:export )?(?=\\w+=)|[^#\\n]*? --?)"
            "(?<name>[A-Za-z][\\w-]+)[= ]\"?\\$\\{?%zu\\b",
            i + 1);
        AUTO_FREE char *number = mem_printf("arg%zu", i + 1);
        struct str name =
            find(use, script, &match) ? match.groups[0] : str_from(number);
        usage->words[usage->words_len++] =
            str_from(settings_keep(&init->settings, name));
    }
}

static void read_python_files(struct inference *init, struct str script)
{
    struct pattern_match match = { .end = 0 };
    while (find_from("(?m)^[^#\\n]*?(?<path>[\\w./-]+\\.py)\\b", script, match.end,
                     &match)) {
        AUTO_STRBUF struct strbuf text = STRBUF_INIT(SOURCE_BYTES_MAX);
        if (fsx_read_text(settings_keep(&init->settings, match.groups[0]), &text, NULL)
            == ERR_OK) {
            strbuf_add_str(&init->wrapped, strbuf_str(&text));
        }
    }
}

void wrapper_read(struct inference *init)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(SOURCE_BYTES_MAX);
    CLEANUP(shell_line_fini) struct shell_line line = { .words = NULL };
    const char *path = init->program.words[init->program.len - 1];
    if (!str_ends(str_from(path), STR_LIT(".sh"))
        || fsx_read_text(path, &text, NULL) != ERR_OK) {
        return;
    }
    struct str script = strbuf_str(&text);
    read_python_files(init, script);
    init->drops_options =
        !finds("\\$\\{?[@*#]|\\b(shift|getopts|source)\\b|(?m)^\\. ", script);
    if (init->drops_options && init->usage.words_len == 0) {
        name_positionals(init, script);
    }
    for (size_t from = 0; shell_line_next(&init->draft, &line, script, from);
         from = script.len - line.after.len) {
        char **words = line.parsed.ptr;
        size_t first = program_len(words);
        for (size_t i = first; words[i] != NULL && strcmp(words[0], "echo") != 0; i++) {
            if (finds("^\"?\\$\\{?[@*]", str_from(words[i]))) {
                words[i] = NULL;
                read_arguments(init, script, words + first, false);
                read_arguments(init, script, words + i + 1, true);
                break;
            }
        }
    }
}
