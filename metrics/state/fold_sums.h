/* SPDX-License-Identifier: Apache-2.0 */
/* fold_sums.h – averages the folds that a cross-validation prints one by one. Pure. */
#ifndef METRICS_STATE_FOLD_SUMS_H
#define METRICS_STATE_FOLD_SUMS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/map.h"

/* Zeroed: no folds. */
struct metric_folds {
    size_t len;          /* how many there are; below 2 a value is what it is */
    struct map_str sums; /* of values whose other folds have not come yet */
};

void metric_folds_fini(struct metric_folds *folds);

/* The value of one fold; `of` and `step` tell what it is one of. True: it was the last
 * one, and *value is the mean. */
bool metric_folds_add(struct metric_folds *folds,
                      struct str of,
                      struct str name,
                      int64_t step,
                      double *value);

#endif
