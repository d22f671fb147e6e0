/* SPDX-License-Identifier: Apache-2.0 */
/* command_usage.c – finds a parameter's placeholders in a command, and the option
 * before them. */
#include "analysis/checks/checks.h"

#include "core/spec/command.h"

char *command_usage_text(const struct command_template *command)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(YAML_BYTES_MAX);
    for (size_t i = 0; i < command_words_len(command); i++) {
        strbuf_addf(&text, "%s%s", i > 0 ? " " : "", command_word(command, i));
    }
    return strbuf_take(&text);
}

bool command_usage_next_token(struct str *rest, struct str *token_out)
{
    static const char separators[] = " \t\r\n'\"=;";
    size_t begin = 0;
    while (begin < rest->len && strchr(separators, rest->ptr[begin]) != NULL) {
        begin++;
    }
    size_t end = begin;
    while (end < rest->len && strchr(separators, rest->ptr[end]) == NULL) {
        end++;
    }
    *token_out = str_sub(*rest, begin, end - begin);
    *rest = str_sub(*rest, end, rest->len);
    return end > begin;
}

/* Without the dashes of an option, or the plus of a Hydra override. */
static struct str strip_prefix(struct str word)
{
    while (str_at(word, 0) == '-' || str_at(word, 0) == '+') {
        word = str_sub(word, 1, word.len);
    }
    return word;
}

/* `{--use-bias}` also names the parameter `use_bias`. */
static bool names_parameter(struct str placeholder, const char *parameter)
{
    bool is_flag = str_at(placeholder, 0) == '-';
    struct str name = strip_prefix(str_sub(placeholder, 0, str_chr(placeholder, ':')));
    for (size_t i = 0; i < name.len; i++) {
        if (name.ptr[i] != parameter[i]
            && !(is_flag && name.ptr[i] == '-' && parameter[i] == '_')) {
            return false;
        }
    }
    return parameter[name.len] == '\0';
}

/* The length of the parameter's placeholder in the token, with its braces; 0: none. */
static size_t placeholder_len(struct str token, const char *parameter)
{
    for (size_t at = 0; at < token.len; at++) {
        if (token.ptr[at] != '{') {
            continue;
        }
        if (str_at(token, at + 1) == '{') {
            at++; /* a literal brace */
            continue;
        }
        struct str rest = str_sub(token, at + 1, NAME_BYTES_MAX + NAME_BYTES_MAX);
        struct str placeholder = str_sub(rest, 0, str_chr(rest, '}'));
        if (names_parameter(placeholder, parameter)) {
            return placeholder.len + 2;
        }
    }
    return 0;
}

struct command_usage command_usage_find(struct str command, const char *parameter)
{
    struct command_usage usage = { .named = false };
    struct str previous = { "", 0 };
    struct str token;
    while (!usage.whole && command_usage_next_token(&command, &token)) {
        size_t len = placeholder_len(token, parameter);
        usage.named = usage.named || len > 0;
        usage.whole = len == token.len;
        /* A token that precedes another is followed by a separator. */
        bool is_option =
            previous.len > 0 && !str_contains(previous, "{")
            && (previous.ptr[0] == '-' || previous.ptr[previous.len] == '=');
        if (usage.whole && is_option && token.ptr[1] != '-') {
            usage.option = strip_prefix(previous);
        }
        previous = token;
    }
    return usage;
}
