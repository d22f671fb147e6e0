/* SPDX-License-Identifier: Apache-2.0 */
/* metrics.h – reads metrics from the lines that a program prints. Pure. */
#ifndef METRICS_METRICS_H
#define METRICS_METRICS_H

#include "base/map.h"
#include "metrics/state/state.h"

/* ---- duplicates.c: makes one curve of a metric that a program both prints and logs,
 * as Keras does with MLflow's autologging.
 *
 * The n-th printed value and the n-th logged value are one point if the first is the
 * second, rounded. After the first mismatch, all points of that metric pass. Pure. */

enum point_source {
    POINT_PRINTED, /* or parsed from a file */
    POINT_LOGGED
};

/* State for one attempt; starts zeroed. */
struct duplicates {
    struct map_u64 curves; /* by the address of the name, which metric_names interns */
};

/* Appends the points to record now. One point of each metric may wait for its
 * duplicate, until that metric's next point. */
void duplicates_add(struct duplicates *self,
                    enum point_source source,
                    const struct agent_point *point,
                    struct metric_points *out);
/* Appends the points that have waited so long that a crash might lose them. */
void duplicates_tick(struct duplicates *self,
                     int64_t time_ms,
                     struct metric_points *out);
/* The attempt has ended: appends the points that still wait. */
void duplicates_finish(struct duplicates *self, struct metric_points *out);
void duplicates_fini(struct duplicates *self);

/* ---- line_pipeline.c: the `output` source, which finds metrics on a line without a
 * pattern. */

/* Appends the points of the line to scan->points. */
void scan_output(struct line_scan *scan, struct str line);

#endif
