/* SPDX-License-Identifier: Apache-2.0 */
/* help_usage.c – finds the required arguments in a usage line; optional ones are in
 * brackets. */
#include "client/init/init.h"

/* Only an indented line continues it. */
static bool ends_usage(struct str line)
{
    bool is_indented = str_at(line, 0) == ' ';
    line = str_trim(line);
    return !is_indented || line.len == 0 || line.ptr[line.len - 1] == ':';
}

struct str help_usage_line(struct str text)
{
    struct pattern_match match;
    struct str rest = text;
    struct str line = {};
    while (str_split_next(&rest, '\n', &line)) {
        if (find("(?i)^ *usage: *", str_sub(line, 0, 40), &match)) {
            size_t at = (size_t)(line.ptr - text.ptr) + match.end;
            size_t end = (size_t)(line.ptr - text.ptr) + line.len;
            while (str_split_next(&rest, '\n', &line) && !ends_usage(line)) {
                end = (size_t)(line.ptr - text.ptr) + line.len;
            }
            return str_sub(text, at, end - at);
        }
    }
    return (struct str){};
}

/* The next word outside brackets; false at the end. */
static bool next_word(struct str *rest, struct str *out)
{
    while (rest->len > 0) {
        char c = rest->ptr[0];
        if (c == '[' || c == '(') {
            *rest = str_sub(*rest, find_closing(*rest, 0) + 1, SIZE_MAX);
        } else if (strchr(" \n.,", c) != NULL) {
            *rest = str_sub(*rest, 1, SIZE_MAX);
        } else {
            size_t len = 0;
            while (len < rest->len && strchr(" \n[(", rest->ptr[len]) == NULL) {
                len++;
            }
            *out = str_sub(*rest, 0, len);
            *rest = str_sub(*rest, len, SIZE_MAX);
            return true;
        }
    }
    return false;
}

static bool is_command(struct str word)
{
    return str_eq_c(word, "COMMAND") || word.ptr[0] == '{';
}

/* argparse and click print positional arguments after the options. The words before
 * these are subcommands, or a title that the author passed as the program's name. */
static struct str take_program(struct str *rest)
{
    struct pattern_match match;
    if (rest->ptr == NULL || !find("\\[(?:-h|OPTIONS)\\]", *rest, &match)) {
        return (struct str){};
    }
    struct str program = str_sub(*rest, 0, (size_t)(match.whole.ptr - rest->ptr));
    *rest = str_sub(*rest, program.len, SIZE_MAX);
    return program;
}

/* The usage line shows `-c` for the option that the help lists as `-c X, --config X`.
 */
static struct setting *
find_option(struct str text, struct settings *settings, struct str flag)
{
    struct setting *setting = settings_find(settings, flag);
    if (setting != NULL || !finds("^-[\\w-]{1,40}$", flag)) {
        return setting;
    }
    struct pattern_match match;
    char *AUTO_FREE pattern =
        mem_printf("(?m)^ +%.*s(?: \\S+)*?, (?<flag>--[\\w.-]+)", STR_ARG(flag));
    setting =
        find(pattern, text, &match) ? settings_find(settings, match.groups[0]) : NULL;
    if (setting != NULL) {
        char *AUTO_FREE quoted = mem_printf("\"%.*s\"", STR_ARG(flag));
        setting->aliases = settings_keep(settings, str_from(quoted));
    }
    return setting;
}

struct usage help_usage(struct str text, struct settings *settings)
{
    struct usage usage = { .words_len = 0 };
    struct str rest = help_usage_line(text);
    struct str word = {};
    struct str metavar = {}; /* of the last option, which may take several values */
    bool value = false;
    next_word(&rest, &word); /* the program itself */
    usage.program = take_program(&rest);
    while (next_word(&rest, &word) && usage.words_len < ARRAY_LEN(usage.words)) {
        struct setting *setting = find_option(text, settings, word);
        if (setting != NULL) {
            setting->required = true;
            value = setting->form != FORM_SWITCH;
            metavar = str_from(setting->metavar);
        } else if (value || str_eq_c(word, "|")
                   || find_word(metavar, word, 0) < metavar.len) {
            value = false;
        } else if (is_command(word)) {
            usage.command = true;
        } else if (word.ptr[0] != '-' && !str_eq_c(word, "OPTIONS")) {
            usage.words[usage.words_len++] = word;
        }
    }
    return usage;
}
