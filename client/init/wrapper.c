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

/* A comment, a numbered argument with its name, or a `shift`. */
#define NAMES_OR_SHIFTS                                                                \
    "(?m)(?:^|\\s)#.*"                                                                 \
    "|(?:(?:^|;)[ \\t]*(?:export )?(?=\\w+=)| --?)"                                    \
    "(?<name>[A-Za-z][\\w-]+)[= ]\"?\\$\\{?(?<number>[1-9])\\b"                        \
    "|(?<shift>\\bshift\\b(?: \\d)?)"

/* As in `lr=$2` or `--lr $2`; empty if the script gives it none. */
static struct str positional_name(struct str script, size_t number)
{
    struct pattern_match match = { .end = 0 };
    size_t shifted = 0;
    while (find_from(NAMES_OR_SHIFTS, script, match.end, &match)) {
        struct str shift = match.groups[2];
        if (shift.len > 0) {
            shifted +=
                str_eq_c(shift, "shift") ? 1 : (size_t)(shift.ptr[shift.len - 1] - '0');
        } else if (match.groups[1].len > 0
                   && shifted + (size_t)(match.groups[1].ptr[0] - '0') == number) {
            return match.groups[0];
        }
    }
    return STR_LIT("");
}

static void name_positionals(struct inference *init, struct str script)
{
    struct usage *usage = &init->usage;
    char *const *words = init->program.words + init->program.len;
    for (size_t i = 0;
         i < USAGE_WORDS_MAX && words[i] != NULL && !finds("^-|=", str_from(words[i]));
         i++) {
        struct str name = positional_name(script, i + 1);
        usage->words[i] =
            str_from(name.len > 0 ? settings_keep(&init->settings, name)
                                  : draft_keep(&init->draft, "arg%zu", i + 1));
        usage->words_len = name.len > 0 ? i + 1 : usage->words_len;
    }
    init->script_positionals = usage->words_len;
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
    bool parses_options = finds("\\bwhile\\b.*(\\$[#1]|getopts)", script);
    if (!parses_options && init->usage.words_len == 0) {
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
