/* SPDX-License-Identifier: Apache-2.0 */
/* fold_curves.h – averages the curves of the folds of a cross-validation. Pure.
 *
 * The number of folds is unknown until the last one has finished, so nothing is emitted
 * before then: a mean of only some folds would be misleading. */
#ifndef METRICS_FORMATS_FOLD_CURVES_H
#define METRICS_FORMATS_FOLD_CURVES_H

#include "metrics/formats/metric_sink.h"

struct fold_curves;

struct fold_curves *fold_curves_create(void) MUST_USE;
/* NULL allowed. */
void fold_curves_destroy(struct fold_curves *folds);

/* A value of one fold. `step` may have a fraction; NaN: the points of that name in that
 * fold are counted. */
void fold_curves_add(struct fold_curves *folds,
                     struct str name,
                     uint64_t fold,
                     double step,
                     double value);

/* Which fold a path belongs to: "fold3/log.csv"; 0: its name does not say. What the
 * pattern that found it says itself does not count. */
uint64_t fold_of_path(const char *path, const char *pattern);

/* The mean of all folds at each step; one that has ended earlier counts with its last
 * value. Forgets them. */
void fold_curves_emit(struct fold_curves *folds, const struct metric_sink *sink);

#endif
