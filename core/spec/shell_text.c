/* SPDX-License-Identifier: Apache-2.0 */
/* shell_text.c – what stands where in a shell's text.
 * Owns nothing. Knows bash's quotes, expansions and the words behind which it reads
 * data as code. Does not know parameters.
 *
 * It is no parser: what it does not follow (here-documents, backquotes, arithmetic,
 * nested quotes of `"$(…)"`) makes the rest SHELL_CODE, which is always safe. */
#include "core/spec/shell_text.h"

#include <string.h>

#include "base/compiler.h"
#include "base/text.h"

static const char letters[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
static const char blanks[] = " \t\r\n";

static bool is_any(char c, const char *set)
{
    return c != '\0' && strchr(set, c) != NULL;
}

static bool is_name_char(char c)
{
    return is_any(c, letters) || (c >= '0' && c <= '9') || c == '_';
}

/* ---- words that matter ---- */

static bool is_shell(const char *word)
{
    static const char *const shells[] = { "sh",  "bash", "dash", "ash",
                                          "zsh", "ksh",  "mksh", "busybox" };
    return text_is_one_of(text_base_name(word), shells, ARRAY_LEN(shells));
}

/* Behind these a shell takes data for code, or for a name whose subscript is code. */
static bool reads_code(const char *word)
{
    static const char *const words[] = { "eval",  "let",      "declare",   "typeset",
                                         "local", "readonly", "unset",     "read",
                                         "alias", "mapfile",  "readarray", "getopts",
                                         "trap",  "[[",       "-v",        "ssh" };
    return text_is_one_of(word, words, ARRAY_LEN(words));
}

/* An option of a shell, and what stands behind it. */
static enum shell_next next_of_option(const char *option)
{
    size_t len = strlen(option);
    bool single = option[0] == '-' && strspn(option + 1, letters) + 1 == len;
    if (single && strchr(option, 'c') != NULL) {
        return SHELL_NEXT_TEXT;
    }
    bool valued = option[len - 1] == 'o' || option[len - 1] == 'O'
                  || strcmp(option, "--rcfile") == 0
                  || strcmp(option, "--init-file") == 0;
    return valued ? SHELL_NEXT_VALUE : SHELL_NEXT_OPTION;
}

enum shell_next shell_next(enum shell_next before, const char *word)
{
    bool option = word[0] == '-' || word[0] == '+';
    switch (before) {
    case SHELL_NEXT_VALUE:
        return SHELL_NEXT_OPTION;
    case SHELL_NEXT_TEXT:
        return option ? SHELL_NEXT_TEXT : SHELL_NEXT_ANY;
    case SHELL_NEXT_OPTION:
        if (option) {
            return next_of_option(word);
        }
        break;
    case SHELL_NEXT_ANY:
        break;
    }
    return is_shell(word) ? SHELL_NEXT_OPTION : SHELL_NEXT_ANY;
}

/* ---- reading on ---- */

static void word_add(struct shell_scan *scan, char c)
{
    scan->in_word = true;
    if (scan->word_len < SHELL_WORD_MAX) {
        scan->word[scan->word_len++] = c;
    }
}

static void word_end(struct shell_scan *scan)
{
    if (!scan->in_word) {
        return;
    }
    const char *word = "";
    if (scan->word_len < SHELL_WORD_MAX) {
        scan->word[scan->word_len] = '\0';
        word = scan->word;
    }
    scan->next = shell_next(scan->next, word);
    if (reads_code(word) || scan->next == SHELL_NEXT_TEXT) {
        scan->at = SHELL_CODE;
    }
    scan->in_word = false;
    scan->word_len = 0;
}

/* `name[`: what follows is a subscript, which is arithmetic. */
static bool opens_subscript(const struct shell_scan *scan)
{
    for (size_t i = 0; i < scan->word_len; i++) {
        if (!is_name_char(scan->word[i])) {
            return false;
        }
    }
    return scan->word_len > 0;
}

/* text[i] is '$'; gives where to read on. */
static size_t read_dollar(struct shell_scan *scan, struct str text, size_t i)
{
    char next = str_at(text, i + 1);
    size_t end = i + 2;
    word_add(scan, '$');
    if (i + 1 == text.len) {
        scan->dollar = true;
    }
    if (next == '$') {
        return end;
    }
    if (next == '{') {
        while (is_name_char(str_at(text, end))) {
            end++;
        }
        scan->at = str_at(text, end) == '}' ? scan->at : SHELL_CODE;
        return end + 1;
    }
    bool bare = scan->at == SHELL_BARE;
    if (next == '[' || (next == '(' && (!bare || str_at(text, end) == '('))
        || (bare && is_any(next, "'\""))) {
        scan->at = SHELL_CODE;
    }
    return i + 1;
}

static size_t read_double(struct shell_scan *scan, struct str text, size_t i)
{
    char c = text.ptr[i];
    switch (c) {
    case '"':
        scan->at = SHELL_BARE;
        return i + 1;
    case '`':
        scan->at = SHELL_CODE;
        return i + 1;
    case '$':
        return read_dollar(scan, text, i);
    case '\\':
        scan->escaped = i + 1 == text.len;
        return i + 2;
    default:
        word_add(scan, c);
        return i + 1;
    }
}

/* A blank or an operator outside quotes. */
static size_t read_break(struct shell_scan *scan, struct str text, size_t i)
{
    char c = text.ptr[i];
    word_end(scan);
    if (is_any(c, "\n;|&()")) {
        scan->next = SHELL_NEXT_ANY;
    }
    if (c == '<' && str_at(text, i + 1) == '<') {
        if (str_at(text, i + 2) == '<') {
            return i + 3;
        }
        scan->at = SHELL_CODE; /* a here-document */
    }
    if (c == '(' && str_at(text, i + 1) == '(') {
        scan->at = SHELL_CODE;
    }
    return i + 1;
}

/* A comment; one that a value stands in does not end with certainty. */
static size_t read_comment(struct shell_scan *scan, struct str text, size_t i)
{
    size_t len = str_chr(str_sub(text, i, SIZE_MAX), '\n');
    if (i + len == text.len) {
        scan->at = SHELL_CODE;
    }
    return i + len;
}

static size_t read_bare(struct shell_scan *scan, struct str text, size_t i)
{
    char c = text.ptr[i];
    if (is_any(c, blanks) || is_any(c, ";|&()<>")) {
        return read_break(scan, text, i);
    }
    if (c == '#' && !scan->in_word) {
        return read_comment(scan, text, i);
    }
    switch (c) {
    case '\'':
    case '"':
        scan->in_word = true;
        scan->at = c == '"' ? SHELL_DOUBLE : SHELL_SINGLE;
        return i + 1;
    case '`':
        scan->at = SHELL_CODE;
        return i + 1;
    case '$':
        return read_dollar(scan, text, i);
    case '\\':
        scan->in_word = scan->in_word || str_at(text, i + 1) != '\n';
        scan->escaped = i + 1 == text.len;
        return i + 2;
    case '[':
        scan->at = opens_subscript(scan) ? SHELL_CODE : scan->at;
        break;
    default:
        break;
    }
    word_add(scan, c);
    return i + 1;
}

void shell_scan_text(struct shell_scan *scan, struct str text)
{
    size_t i = 0;
    while (i < text.len) {
        switch (scan->at) {
        case SHELL_BARE:
            i = read_bare(scan, text, i);
            continue;
        case SHELL_DOUBLE:
            i = read_double(scan, text, i);
            continue;
        case SHELL_SINGLE:
            if (text.ptr[i] == '\'') {
                scan->at = SHELL_BARE;
            } else {
                word_add(scan, text.ptr[i]);
            }
            i++;
            continue;
        case SHELL_NOT:
        case SHELL_CODE:
        case SHELL_DOLLAR:
            return;
        }
    }
}

enum shell_place shell_scan_value(struct shell_scan *scan)
{
    enum shell_place place = scan->at;
    if (scan->dollar) {
        place = SHELL_DOLLAR;
    } else if (scan->escaped) {
        place = SHELL_CODE;
    }
    scan->dollar = false;
    scan->escaped = false;
    scan->in_word = true;
    scan->word_len = SHELL_WORD_MAX; /* no word that is known */
    return place;
}

/* ---- quoting ---- */

/* Nothing that any shell acts on, wherever it stands; as Python's shlex.quote. */
static bool is_harmless(struct str value)
{
    for (size_t i = 0; i < value.len; i++) {
        if (!is_name_char(value.ptr[i]) && !is_any(value.ptr[i], "@%+=:,./-")) {
            return false;
        }
    }
    return value.len > 0;
}

static void add_escaped(struct str value, const char *special, struct strbuf *out)
{
    for (size_t i = 0; i < value.len; i++) {
        if (value.ptr[i] == '\'' && special == NULL) {
            strbuf_adds(out, "'\\''");
            continue;
        }
        if (special != NULL && is_any(value.ptr[i], special)) {
            strbuf_addc(out, '\\');
        }
        strbuf_addc(out, value.ptr[i]);
    }
}

bool shell_quote(enum shell_place place, struct str value, struct strbuf *out)
{
    if (place == SHELL_NOT || is_harmless(value)) {
        strbuf_add_str(out, value);
        return true;
    }
    switch (place) {
    case SHELL_BARE:
        strbuf_addc(out, '\'');
        add_escaped(value, NULL, out);
        strbuf_addc(out, '\'');
        return true;
    case SHELL_SINGLE:
        add_escaped(value, NULL, out);
        return true;
    case SHELL_DOUBLE:
        add_escaped(value, "$`\"\\", out);
        return true;
    case SHELL_NOT:
    case SHELL_CODE:
    case SHELL_DOLLAR:
        break;
    }
    return false;
}

/* ---- whether a shell is needed ---- */

/* What bash does itself, so that running a program of that name is something else. */
static bool is_builtin(const char *word)
{
    static const char *const words[] = {
        ".",        ":",        "[",       "alias",    "bg",      "bind",
        "break",    "builtin",  "caller",  "case",     "cd",      "command",
        "compgen",  "complete", "compopt", "continue", "coproc",  "declare",
        "dirs",     "disown",   "echo",    "enable",   "eval",    "exec",
        "exit",     "export",   "false",   "fc",       "fg",      "for",
        "function", "getopts",  "hash",    "help",     "history", "if",
        "jobs",     "kill",     "let",     "local",    "logout",  "mapfile",
        "popd",     "printf",   "pushd",   "pwd",      "read",    "readarray",
        "readonly", "return",   "select",  "set",      "shift",   "shopt",
        "source",   "suspend",  "test",    "time",     "times",   "trap",
        "true",     "type",     "typeset", "ulimit",   "umask",   "unalias",
        "unset",    "until",    "wait",    "while"
    };
    return text_is_one_of(word, words, ARRAY_LEN(words));
}

bool shell_is_reserved(const char *word)
{
    static const char *const closing[] = { "then", "else", "elif", "fi", "do",
                                           "done", "esac", "{",    "}" };
    return is_builtin(word) || word[0] == '('
           || text_is_one_of(word, closing, ARRAY_LEN(closing));
}

/* text[i] is '{': behind {name}, or SIZE_MAX when it is a brace. One that is not closed
 * is said where the command is read. */
static size_t skip_value(struct str text, size_t i)
{
    size_t len = str_chr(str_sub(text, i, SIZE_MAX), '}');
    return str_at(text, i + 1) == '{' ? SIZE_MAX : i + len + 1;
}

/* Behind the quoted part that begins at i; SIZE_MAX: a shell acts on something there.
 */
static size_t skip_quoted(struct str text, size_t i)
{
    char quote = text.ptr[i++];
    while (i < text.len && text.ptr[i] != quote) {
        if (quote == '"' && is_any(text.ptr[i], "$`")) {
            return SIZE_MAX;
        }
        i += quote == '"' && text.ptr[i] == '\\' ? 2 : 1;
    }
    return i + 1;
}

static bool first_word_needs(struct str text)
{
    char word[SHELL_WORD_MAX];
    size_t len = 0;
    while (len < text.len && !is_any(text.ptr[len], blanks)) {
        if (text.ptr[len] == '=') {
            return true;
        }
        len++;
    }
    if (len >= sizeof word) {
        return false;
    }
    memcpy(word, text.ptr, len);
    word[len] = '\0';
    return is_builtin(word);
}

bool shell_needed(struct str command)
{
    struct str text = str_trim(command);
    size_t i = 0;
    if (text.len == 0 || first_word_needs(text)) {
        return text.len > 0;
    }
    while (i < text.len) {
        char c = text.ptr[i];
        if (c == '{') {
            i = skip_value(text, i);
        } else if (c == '\'' || c == '"') {
            i = skip_quoted(text, i);
        } else if (is_any(c, "\n|&;<>()$`*?[]#~!}")) {
            return true;
        } else {
            i += c == '\\' ? 2 : 1;
        }
    }
    return i == SIZE_MAX;
}
