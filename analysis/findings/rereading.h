/* SPDX-License-Identifier: Apache-2.0 */
/* rereading.h – whether the best report or a trailing mean clearly selects another
 * trial than the last report does. Curves hold losses: less is better. */
#ifndef ANALYSIS_FINDINGS_REREADING_H
#define ANALYSIS_FINDINGS_REREADING_H

#include "core/reduce.h"

/* Shorter curves do not show their noise. */
#define REREADING_REPORTS_MIN 4u

struct curve_summary {
    size_t window;
    double best;
    double mean;     /* of the last window */
    double progress; /* by how much that improves on the window before, at least 0 */
    double jitter;   /* standard deviation around the trend; NaN: unknown */
};

/* How many reports to average in curves of this length. */
size_t rereading_window(size_t len);
struct curve_summary curve_summarize(const double *losses, size_t len, size_t window);

struct rereading {
    size_t winner; /* 0: the leader remains */
    enum objective_read read;
    double loss, leader_loss; /* by that `read` */
};

/* The first curve is the leader by last reports. `noise` is the standard deviation of
 * the last report between runs, or 0. */
struct rereading
rereading_find(const struct curve_summary *curves, size_t len, double noise);

#endif
