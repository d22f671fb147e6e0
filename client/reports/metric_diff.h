/* SPDX-License-Identifier: Apache-2.0 */
/* metric_diff.h – the metrics of two runs side by side, point by point. */
#ifndef CLIENT_REPORTS_METRIC_DIFF_H
#define CLIENT_REPORTS_METRIC_DIFF_H

#include "base/compiler.h"
#include "base/err.h"
#include "base/json.h"
#include "client/connection/where.h"

/* A run to compare. Borrowed. */
struct metric_run {
    const char *id;
    bool ended;   /* by itself: a stopped one may lack the rest of its points */
    bool thinned; /* some of its points were left out for their rate */
};

/* Appends one row for each metric: {key, then, now (points of each), same} and, where
 * they part first, {step, value_then, value_now}; a value that is not there is missing.
 * What winnow itself measures (system/…) is left out. */
enum err_code metric_diff(struct look *look,
                          const struct metric_run *then,
                          const struct metric_run *now,
                          json_t *rows,
                          bool *same_out,
                          struct err *err);

#endif
