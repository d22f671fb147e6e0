/* SPDX-License-Identifier: Apache-2.0 */
/* limits.h – how far the range of a parameter can sensibly be widened, judged by its
 * name and its bounds. */
#ifndef ANALYSIS_FINDINGS_LIMITS_H
#define ANALYSIS_FINDINGS_LIMITS_H

#include "core/spec/space.h"

enum side {
    SIDE_LOWER,
    SIDE_UPPER,
    SIDE_NR
};
const char *side_name(enum side side);

/* Whether the parameter is a number or an ordered list with at least three values, and
 * not a seed or a fold, whose order means nothing. */
bool limits_apply(const struct space *space, size_t param);

/* An internal value as the number that the program gets. */
double limits_number(const struct param *param, double x);
/* The least or greatest number of the range or list. */
double limits_bound(const struct param *param, enum side side);

/* No wider range makes sense: the bound is 0, or 1 for a count or a probability. */
bool limits_is_natural(const struct param *param, enum side side);

/* The bound of a wider range, or the next item of a longer list. Equal to limits_bound
 * at a natural limit, and when no whole step fits before it. */
double limits_widened(const struct param *param, enum side side);

/* The nearest number with two significant digits on that side of `number`. */
double limits_round(double number, enum side side);

#endif
