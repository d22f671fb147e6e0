/* SPDX-License-Identifier: Apache-2.0 */
/* shell_arguments.c – finds the command of a shell's text that starts the program. */
#include "core/spec/shell_arguments.h"

#include "base/ascii.h"
#include "core/spec/shell_text.h"

/* The index of the first of `stops` outside quotes, parentheses and redirections. A
 * comment is found if `stops` has '#'. */
static size_t find_bare(struct str text, const char *stops)
{
    char quote = '\0';
    size_t depth = 0;
    for (size_t i = 0; i < text.len; i++) {
        char c = text.ptr[i];
        char before = i > 0 ? text.ptr[i - 1] : ' ';
        bool is_literal =
            (c == '#' && !ascii_is_space(before))
            || (c == '&' && (before == '>' || str_at(text, i + 1) == '>'));
        if (c == '\\' && quote != '\'') {
            i++;
        } else if (quote != '\0') {
            quote = c == quote ? '\0' : quote;
        } else if (strchr("'\"`", c) != nullptr) {
            quote = c;
        } else if (c == '(' || (c == ')' && depth > 0)) {
            depth = c == '(' ? depth + 1 : depth - 1;
        } else if (depth == 0 && !is_literal && strchr(stops, c) != nullptr) {
            return i;
        }
    }
    return text.len;
}

/* Its first word that is no assignment; owned. */
static char *command_name(struct str command)
{
    for (;;) {
        command = str_trim(command);
        struct str word = str_sub(command, 0, find_bare(command, " \t"));
        if (!str_contains(word, "=")) {
            return mem_strndup(word.ptr, word.len);
        }
        command = str_sub(command, word.len, command.len);
    }
}

/* Where the last command ends, if it is an `exec` or the only program; otherwise 0. */
static size_t program_end(struct str text)
{
    size_t programs = 0;
    size_t end = 0;
    for (size_t at = 0; at < text.len;) {
        struct str rest = str_sub(text, at, text.len);
        size_t len = find_bare(rest, "\n;|&#");
        AUTO_FREE char *name = command_name(str_sub(rest, 0, len));
        if (name[0] != '\0') {
            bool is_program = !shell_is_reserved(name);
            programs += is_program;
            bool is_clear = strcmp(name, "exec") == 0 || (is_program && programs == 1);
            end = is_clear ? at + len : 0;
        }
        at += (str_at(rest, len) == '#'
                   ? len + str_chr(str_sub(rest, len, rest.len), '\n')
                   : len)
              + 1;
    }
    return str_contains(text, "<<") ? 0 : end;
}

/* Whether the text expands a positional parameter that begins with one of `names`. */
static bool reads_parameter(const char *text, const char *names)
{
    for (const char *at = strchr(text, '$'); at != nullptr; at = strchr(at + 1, '$')) {
        char name = at[1 + strspn(at + 1, "{")];
        if (name != '\0' && strchr(names, name) != nullptr) {
            return true;
        }
    }
    return false;
}

enum err_code shell_forward_find(const char *const *words,
                                 size_t len,
                                 struct shell_forward *out,
                                 struct err *err)
{
    enum shell_next next = SHELL_NEXT_ANY;
    size_t at = 0;
    *out = (struct shell_forward){};
    while (at < len && (next != SHELL_NEXT_TEXT || words[at][0] == '-')) {
        next = shell_next(next, words[at++]);
    }
    if (at == len || reads_parameter(words[at], "0123456789")) {
        return ERR_OK;
    }
    if (!reads_parameter(words[at], "@*")) {
        size_t end = program_end(str_from(words[at]));
        if (end == 0) {
            return err_set(err, ERR_INVALID,
                           "the shell's text in 'command' has several commands: put "
                           "\"$@\" where the program takes these arguments");
        }
        out->text = mem_printf("%.*s \"$@\" %s", (int)end, words[at], words[at] + end);
    }
    out->at = at;
    out->needs_name = at + 1 == len;
    return ERR_OK;
}
