/* SPDX-License-Identifier: Apache-2.0 */
/* expr_fold.h – constant folding of an expression's text. */
#ifndef CORE_SPEC_EXPR_FOLD_H
#define CORE_SPEC_EXPR_FOLD_H

#include "core/spec/expr.h"

/* Evaluates at x the conditions that name only parameters of `known`. Returns "true",
 * "false" or the rest of the expression, which is not validated; owned. */
char *expr_fold(struct str text, const struct space *known, const double *x) MUST_USE;

#endif
