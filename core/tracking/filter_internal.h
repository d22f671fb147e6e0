/* SPDX-License-Identifier: Apache-2.0 */
/* filter_internal.h – words of a filter, and the tables of what can be asked for. */
#ifndef CORE_TRACKING_FILTER_INTERNAL_H
#define CORE_TRACKING_FILTER_INTERNAL_H

#include "core/tracking/filter.h"

enum filter_token_kind {
    FILTER_TOKEN_END,
    FILTER_TOKEN_WORD,   /* may hold dots */
    FILTER_TOKEN_TICKED, /* `…` */
    FILTER_TOKEN_TEXT,   /* '…' or "…" */
    FILTER_TOKEN_NUMBER,
    FILTER_TOKEN_OP, /* = != > >= < <= */
    FILTER_TOKEN_LPAREN,
    FILTER_TOKEN_RPAREN,
    FILTER_TOKEN_COMMA,
    FILTER_TOKEN_DOT, /* behind a quoted entity */
};

struct filter_token {
    enum filter_token_kind kind;
    struct str text; /* without quotes; those inside are doubled */
    char quote;      /* '\0': none */
    size_t at;       /* byte where it begins */
    size_t end;      /* byte behind it */
    double number;
    enum filter_op op;
};

struct filter_lexer {
    const char *what; /* "filter" or "order_by", for messages */
    struct str text;
    size_t at;
    struct err *err;
};

/* Reads the token that begins at or behind lexer->at and moves behind it. */
enum err_code filter_lex(struct filter_lexer *lexer, struct filter_token *token_out);
/* What it says, owned. */
char *filter_token_text(const struct filter_token *token) MUST_USE;
/* ERR_INVALID with the column of byte `at` before the message. */
enum err_code
filter_bad(const struct filter_lexer *lexer, size_t at, const char *fmt, ...)
    PRINTF_LIKE(3, 4);

/* What may be done with an attribute. */
enum filter_attr_flags {
    FILTER_ATTR_WHERE = 1u << 0, /* in a filter */
    FILTER_ATTR_ORDER = 1u << 1, /* in order_by */
    FILTER_ATTR_IN = 1u << 2,    /* IN */
    FILTER_ATTR_NOT_IN = 1u << 3,
    FILTER_ATTR_QUOTED = 1u << 4, /* a number, also in quotes */
};

struct filter_attr {
    enum filter_of of;
    const char *name;
    enum filter_field field;
    unsigned flags;
};

/* The entity of that name, or FILTER_ENTITY_NR. */
enum filter_entity filter_entity_find(enum filter_of of, struct str name);
/* "metrics, params, …" for messages; static. */
const char *filter_entity_names(enum filter_of of);
/* The attribute (or field of a dataset) that has all flags, or NULL. */
const struct filter_attr *filter_attr_find(enum filter_of of,
                                           enum filter_entity entity,
                                           struct str name,
                                           unsigned flags);
/* Appends the names that a message may propose; *nearest_out is the one nearest to
 * `name`, or NULL. */
void filter_attr_names(enum filter_of of,
                       enum filter_entity entity,
                       unsigned flags,
                       struct str name,
                       struct strbuf *out,
                       const char **nearest_out);
/* As filter_print writes them; static. */
const char *filter_entity_name(enum filter_entity entity);
const char *filter_field_name(enum filter_of of, enum filter_field field);

#endif
