/* SPDX-License-Identifier: Apache-2.0 */
/* filter_lex.c – words of a filter.
 * Owns nothing. Knows spelling: a bare word also holds '.', '-', '/' and ':', as names
 * of metrics do, for there is no arithmetic here. Does not know grammar. */
#include "core/tracking/filter_internal.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/ascii.h"
#include "base/assert.h"
#include "base/mem.h"
#include "base/num.h"

static bool is_word(char c)
{
    return ascii_starts_name(c) || ascii_is_digit(c) || c == '.' || c == '-' || c == '/'
           || c == ':';
}

/* Characters before byte `at`, and one. */
static size_t column(struct str text, size_t at)
{
    return 1 + str_chars(str_sub(text, 0, at));
}

enum err_code
filter_bad(const struct filter_lexer *lexer, size_t at, const char *fmt, ...)
{
    char msg[ERR_MSG_SIZE];
    va_list args;
    va_start(args, fmt);
    int len = vsnprintf(msg, sizeof msg, fmt, args);
    va_end(args);
    ASSERT(len >= 0);
    return err_set(lexer->err, ERR_INVALID, "%s, column %zu: %s", lexer->what,
                   column(lexer->text, at), msg);
}

static struct str rest_of(const struct filter_lexer *lexer)
{
    return str_sub(lexer->text, lexer->at, SIZE_MAX);
}

static size_t word_length(struct str rest)
{
    size_t len = 1;
    while (len < rest.len && is_word(rest.ptr[len])) {
        len++;
    }
    return len;
}

/* Whether the character behind a sign or point goes on with a number. */
static bool begins_number(const struct filter_lexer *lexer)
{
    struct str next = str_sub(lexer->text, lexer->at + 1, 1);
    return next.len == 1 && (ascii_is_digit(next.ptr[0]) || next.ptr[0] == '.');
}

/* 12, -1, .5, 1e-3; what is beyond a double is infinite. */
static enum err_code read_number(struct filter_lexer *lexer, struct filter_token *token)
{
    struct str rest = rest_of(lexer);
    size_t len = 1;
    while (len < rest.len
           && (is_word(rest.ptr[len])
               || (rest.ptr[len] == '+'
                   && (rest.ptr[len - 1] == 'e' || rest.ptr[len - 1] == 'E')))) {
        len++;
    }
    token->kind = FILTER_TOKEN_NUMBER;
    token->text = str_from_n(rest.ptr, len);
    enum err_code code = num_parse_f64(token->text, &token->number);
    if (code == ERR_TOOBIG) {
        token->number = rest.ptr[0] == '-' ? -1e308 * 10 : 1e308 * 10;
        return ERR_OK;
    }
    return code == ERR_OK ? ERR_OK
                          : filter_bad(lexer, lexer->at,
                                       "'%.*s' is not a number; a string needs quotes",
                                       STR_ARG(token->text));
}

/* Up to the next quote of its kind that is not doubled. */
static enum err_code read_quoted(struct filter_lexer *lexer, struct filter_token *token)
{
    char quote = lexer->text.ptr[lexer->at];
    struct str rest = str_sub(lexer->text, lexer->at + 1, SIZE_MAX);
    size_t len = str_chr(rest, quote);
    while (len + 1 < rest.len && rest.ptr[len + 1] == quote) {
        len += 2;
        len += str_chr(str_sub(rest, len, SIZE_MAX), quote);
    }
    if (len >= rest.len) {
        return filter_bad(lexer, lexer->at, "the quote %c is not closed", quote);
    }
    token->kind = quote == '`' ? FILTER_TOKEN_TICKED : FILTER_TOKEN_TEXT;
    token->text = str_from_n(rest.ptr, len);
    token->quote = quote;
    token->end = lexer->at + len + 2;
    return ERR_OK;
}

static enum err_code read_operator(struct filter_lexer *lexer,
                                   struct filter_token *token)
{
    static const struct {
        const char *text;
        enum filter_op op;
    } operators[] = {
        { "=", FILTER_EQ },  { "!=", FILTER_NE }, { ">", FILTER_GT },
        { ">=", FILTER_GE }, { "<", FILTER_LT },  { "<=", FILTER_LE },
    };
    struct str rest = rest_of(lexer);
    size_t len = 0;
    while (len < rest.len && strchr("=!<>~", rest.ptr[len]) != NULL
           && rest.ptr[len] != '\0') {
        len++;
    }
    token->kind = FILTER_TOKEN_OP;
    token->text = str_from_n(rest.ptr, len);
    for (size_t i = 0; i < ARRAY_LEN(operators); i++) {
        if (str_eq_c(token->text, operators[i].text)) {
            token->op = operators[i].op;
            return ERR_OK;
        }
    }
    const char *meant = str_eq_c(token->text, "==")   ? ", use '='"
                        : str_eq_c(token->text, "<>") ? ", use '!='"
                                                      : "";
    return filter_bad(lexer, lexer->at, "'%.*s' is not an operator%s",
                      STR_ARG(token->text), meant);
}

static enum err_code read_mark(struct filter_lexer *lexer, struct filter_token *token)
{
    static const char marks[] = "(),.";
    static const enum filter_token_kind kinds[] = {
        FILTER_TOKEN_LPAREN, FILTER_TOKEN_RPAREN, FILTER_TOKEN_COMMA, FILTER_TOKEN_DOT
    };
    char c = lexer->text.ptr[lexer->at];
    const char *mark = c != '\0' ? strchr(marks, c) : NULL;
    if (mark != NULL) {
        token->kind = kinds[mark - marks];
        token->text = str_sub(lexer->text, lexer->at, 1);
        return ERR_OK;
    }
    if (c == ';') {
        return filter_bad(lexer, lexer->at, "unexpected ';': join conditions with AND");
    }
    return filter_bad(lexer, lexer->at, "unexpected character '%c'", c > ' ' ? c : '?');
}

char *filter_token_text(const struct filter_token *token)
{
    char *text = mem_strndup(token->text.ptr, token->text.len);
    size_t to = 0;
    for (size_t i = 0; i < token->text.len; i++) {
        text[to++] = text[i];
        i += token->quote != '\0' && text[i] == token->quote ? 1 : 0;
    }
    text[to] = '\0';
    return text;
}

enum err_code filter_lex(struct filter_lexer *lexer, struct filter_token *token_out)
{
    struct str text = lexer->text;
    while (lexer->at < text.len && ascii_is_space(text.ptr[lexer->at])) {
        lexer->at++;
    }
    *token_out = (struct filter_token){ .kind = FILTER_TOKEN_END, .at = lexer->at };
    if (lexer->at == text.len) {
        token_out->end = lexer->at;
        return ERR_OK;
    }
    char c = text.ptr[lexer->at];
    bool is_sign = c == '-' || c == '+' || c == '.';
    enum err_code code = ERR_OK;
    if (ascii_starts_name(c)) {
        token_out->kind = FILTER_TOKEN_WORD;
        token_out->text = str_from_n(text.ptr + lexer->at, word_length(rest_of(lexer)));
    } else if (ascii_is_digit(c) || (is_sign && begins_number(lexer))) {
        code = read_number(lexer, token_out);
    } else if (c == '\'' || c == '"' || c == '`') {
        code = read_quoted(lexer, token_out);
    } else if (strchr("=!<>~", c) != NULL && c != '\0') {
        code = read_operator(lexer, token_out);
    } else {
        code = read_mark(lexer, token_out);
    }
    if (token_out->end == 0) {
        token_out->end = lexer->at + token_out->text.len;
    }
    lexer->at = token_out->end;
    return code;
}
