/* SPDX-License-Identifier: Apache-2.0 */
/* python_command.c – finds the script or module in a command that starts Python. */
#include "core/spec/python_command.h"

#include "base/base.h"
#include "core/spec/command.h"

#include <string.h>

#include "base/str.h"
#include "base/text.h"

bool python_is_interpreter(const char *word)
{
    const char *name = text_base_name(word);
    size_t letters = strncmp(name, "python", 6) == 0 ? 6
                     : strncmp(name, "pypy", 4) == 0 ? 4
                                                     : 0;
    const char *rest = name + letters + strspn(name + letters, "0123456789.");
    return letters > 0 && (rest[0] == '\0' || strcmp(rest, "t") == 0);
}

bool script_is_notebook(const char *word)
{
    return str_ends(str_from(word), STR_LIT(".ipynb"));
}

bool script_is_file(const char *word)
{
    return script_is_notebook(word) || str_ends(str_from(word), STR_LIT(".py"));
}

static size_t skip_assignments(const char *const *words, size_t len, size_t at)
{
    while (at < len && words[at][0] != '-' && strchr(words[at], '=') != NULL) {
        at++;
    }
    return at;
}

/* Skips options that still leave one program to run, unlike -c and -i. */
static size_t skip_options(const char *const *words, size_t len, size_t at)
{
    while (at < len && words[at][0] == '-' && words[at][1] != '\0') {
        const char *rest = words[at] + 1 + strspn(words[at] + 1, "bBEIOPqsu");
        bool has_value = rest[0] == 'W' || rest[0] == 'X';
        if (rest[0] != '\0' && !has_value) {
            break;
        }
        at += has_value && rest[1] == '\0' ? 2 : 1;
    }
    return at;
}

/* Skips the options of `uv run` that keep the directory and a lasting environment. */
static size_t skip_uv_options(const char *const *words, size_t len, size_t at)
{
    static const char *const flags[] = { "--",       "-q",           "--quiet",
                                         "--active", "--all-extras", "--all-groups",
                                         "--exact",  "--frozen",     "--locked",
                                         "--no-dev", "--no-project", "--no-sync",
                                         "--offline" };
    static const char *const valued[] = { "-p",       "--python", "--env-file",
                                          "--extra",  "--group",  "--package",
                                          "--project" };
    for (; at < len; at++) {
        struct str name = { words[at], strcspn(words[at], "=") };
        if (str_is_one_of(name, valued, ARRAY_LEN(valued))) {
            at += words[at][name.len] == '\0';
        } else if (!str_is_one_of(name, flags, ARRAY_LEN(flags))) {
            break;
        }
    }
    return at;
}

static bool is_command(const char *const *words,
                       size_t len,
                       size_t at,
                       const char *program,
                       const char *name)
{
    return at + 1 < len && strcmp(text_base_name(words[at]), program) == 0
           && strcmp(words[at + 1], name) == 0;
}

bool python_command_parse(const char *const *words,
                          size_t len,
                          struct python_command *out)
{
    size_t at = len > 0 && strcmp(text_base_name(words[0]), "env") == 0
                    ? skip_assignments(words, len, 1)
                    : 0;
    bool is_script = is_command(words, len, at, "winnow", "script");
    out->uses_uv = is_command(words, len, at, "uv", "run");
    at = out->uses_uv ? skip_uv_options(words, len, at + 2) : at;
    at = is_script ? skip_assignments(words, len, at + 2) : at;
    out->has_interpreter = true;
    if (is_command(words, len, at, "winnow", "with-python")) {
        /* Whatever follows starts Python, perhaps after looking for it. */
        while (at < len && strcmp(words[at], "-m") != 0 && !script_is_file(words[at])) {
            at++;
        }
    } else if (at < len && python_is_interpreter(words[at])) {
        at = skip_options(words, len, at + 1);
    } else if (is_script || out->uses_uv) {
        out->has_interpreter = false;
    } else {
        return false;
    }
    out->target = at;
    return at < len
           && (script_is_file(words[at])
               || (!is_script && at + 1 < len && strcmp(words[at], "-m") == 0
                   && words[at + 1][0] != '-'));
}

bool python_command_of(const struct command_template *command,
                       struct python_command *out)
{
    AUTO_VEC VEC(const char *) words = {};
    for (size_t i = 0; i < command_words_len(command); i++) {
        vec_push(&words, command_word(command, i));
    }
    return python_command_parse(words.ptr, words.len, out);
}
