/* SPDX-License-Identifier: Apache-2.0 */
/* expr.h – the expressions of `when`, `forbid` and `value`.
 *
 * comparison, and/or/not, in [list], + - * / // % **, parentheses. Three-valued: what
 * touches an inactive parameter is unknown. An expression is immutable once parsed and
 * may be shared between threads.
 */
#ifndef CORE_SPEC_EXPR_H
#define CORE_SPEC_EXPR_H

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/str.h"

struct expr;
struct space;

enum truth {
    TRUTH_FALSE,
    TRUTH_TRUE,
    TRUTH_UNKNOWN,
    TRUTH_NR
};

/* Parses text against the parameters of the space (their names, kinds and choices must
 * be complete; conditions need not be). On error *at_out is the byte offset in text
 * that the message is about. Types are checked here, so that evaluation cannot fail. */
enum err_code expr_parse(struct str text,
                         const struct space *space,
                         struct expr **expr_out,
                         size_t *at_out,
                         struct err *err);

/* The same for an expression whose result is a number. Both replace a computed
 * parameter by its expression, and return ERR_STATE if that is not parsed yet. */
enum err_code expr_parse_number(struct str text,
                                const struct space *space,
                                struct expr **expr_out,
                                size_t *at_out,
                                struct err *err);

/* Whether that number is meant as an integer: it comes from `//`, or from integers
 * without `/`. */
bool expr_is_integer(const struct expr *expr);

/* Its value at x; NaN if it is unknown or undefined. */
double expr_number(const struct expr *expr, const struct space *space, const double *x);

/* The `when` of the first conditional parameter that it names, or NULL. */
const struct expr *expr_first_condition(const struct expr *expr,
                                        const struct space *space);

/* Internal values of a parameter, bounds included; of a choice, one index. */
struct expr_range {
    uint32_t param;
    double low, high;
};

/* True where each parameter lies in one of its ranges, which must be adjacent in the
 * list; len > 0. It has no text. */
struct expr *
expr_of_ranges(const struct space *space, const struct expr_range *ranges, size_t len);

/* NULL allowed. */
void expr_destroy(struct expr *expr);

/* The value at point x of the space it was parsed against. NaN means inactive.
 * Calculated numbers are equal when they differ by no more than rounding explains. */
enum truth
expr_eval(const struct expr *expr, const struct space *space, const double *x);

/* The same, but each comparison that is unknown at x is made at `fallback`. */
enum truth expr_eval_either(const struct expr *expr,
                            const struct space *space,
                            const double *x,
                            const double *fallback);

/* 0 when it is not true at x; else above 0: about how far numbers have to move until it
 * is not. */
double expr_excess(const struct expr *expr, const struct space *space, const double *x);

/* The first parameter the expression names for which set[param] is false, or -1. set
 * has an entry for each parameter of the space. */
int32_t expr_first_outside(const struct expr *expr, const bool *set);

/* The expression in canonical spelling, one space between words; parsing it gives an
 * equal expression. Borrowed from the expression. */
const char *expr_text(const struct expr *expr);

#endif
