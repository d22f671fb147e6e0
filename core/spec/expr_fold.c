/* SPDX-License-Identifier: Apache-2.0 */
/* expr_fold.c – splits an expression at its logical operators, and evaluates the parts.
 */
#include "core/spec/expr_fold.h"

#include "base/base.h"
#include "core/spec/expr_internal.h"

/* The first such operator outside parentheses, or TOKEN_END. */
static struct token
find_operator(struct str text, const struct space *known, enum opcode op)
{
    struct err ignored = {};
    struct lexer lexer = { .text = text, .space = known, .err = &ignored };
    struct token token;
    for (int depth = 0;;) {
        if (lexer_next(&lexer, &token) != ERR_OK) {
            lexer.at = token.at + 1; /* a choice of another parameter, such as net-3d */
            continue;
        }
        depth += (token.kind == TOKEN_LPAREN) - (token.kind == TOKEN_RPAREN);
        bool is_found = depth == 0 && token.kind == TOKEN_OP && token.op == op;
        if (token.kind == TOKEN_END
            || (is_found && str_at(text, token.at - 1) != '-')) {
            return token;
        }
    }
}

static bool is_constant(const char *text, bool value)
{
    return strcmp(text, value ? "true" : "false") == 0;
}

static char *join_parts(const char *left, const char *right, bool is_or)
{
    if (is_constant(left, is_or) || is_constant(right, !is_or)) {
        return mem_strdup(left);
    }
    if (is_constant(right, is_or) || is_constant(left, !is_or)) {
        return mem_strdup(right);
    }
    return mem_printf("%s %s %s", left, is_or ? "or" : "and", right);
}

/* NOLINTNEXTLINE(misc-no-recursion): the text shrinks, from at most EXPR_BYTES_MAX */
char *expr_fold(struct str text, const struct space *known, const double *x)
{
    struct expr *expr = NULL;
    size_t at = 0;
    text = str_trim(text);
    if (text.len > EXPR_BYTES_MAX) {
        return mem_strndup(text.ptr, text.len);
    }
    if (expr_parse(text, known, &expr, &at, NULL) == ERR_OK) {
        bool holds = expr_eval(expr, known, x) == TRUTH_TRUE;
        expr_destroy(expr);
        return mem_strdup(holds ? "true" : "false");
    }
    struct token split = find_operator(text, known, OP_OR);
    split = split.kind == TOKEN_OP ? split : find_operator(text, known, OP_AND);
    if (split.kind == TOKEN_OP) {
        AUTO_FREE char *left = expr_fold(str_sub(text, 0, split.at), known, x);
        AUTO_FREE char *right =
            expr_fold(str_sub(text, split.at + split.text.len, SIZE_MAX), known, x);
        return join_parts(left, right, split.op == OP_OR);
    }
    bool negates = text.len > 0 && find_operator(text, known, OP_NOT).at == 0;
    if (!negates && (str_at(text, 0) != '(' || !str_ends(text, STR_LIT(")")))) {
        return mem_strndup(text.ptr, text.len);
    }
    struct str operand = negates ? str_sub(text, strlen("not"), SIZE_MAX)
                                 : str_sub(text, 1, text.len - 2);
    AUTO_FREE char *inner = expr_fold(operand, known, x);
    if (is_constant(inner, true) || is_constant(inner, false)) {
        return mem_strdup(is_constant(inner, !negates) ? "true" : "false");
    }
    return mem_printf(negates ? "not %s" : "(%s)", inner);
}
