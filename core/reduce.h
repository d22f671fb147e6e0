/* SPDX-License-Identifier: Apache-2.0 */
/* reduce.h – reduces the reports of a metric to one value, as `read` specifies. */
#ifndef CORE_REDUCE_H
#define CORE_REDUCE_H

#include "base/base.h"

#define READ_WINDOW_MAX 100
enum objective_read {
    READ_LAST,
    READ_BEST,
    READ_MIN,
    READ_MAX,
    READ_MEAN, /* plus N: the mean of the last N reports */
    READ_NR = READ_MEAN + READ_WINDOW_MAX + 1
};

#define READ_CHOICES "last, best, min, max, or mean2 to mean100"

struct read_name {
    char text[16];
};
struct read_name objective_read_name(enum objective_read read);
bool objective_read_parse(const char *text, enum objective_read *out) MUST_USE;

/* How many of the last reports are averaged: 1 for `last`, 0 for an extreme. */
size_t objective_read_window(enum objective_read read);

struct report_point {
    int64_t step, time_ms;
    double value;
};

/* Reports count in the order of their arrival, since steps may restart in each epoch.
 * The exception is one that was made before `arrived`, and was overtaken by it, as in
 * MLflow's asynchronous logging. */
bool report_is_late(struct report_point report, struct report_point arrived);
/* Moves the last of the reports before those that overtook it. */
void reports_settle_last(struct report_point *reports, size_t len);

/* The reports so far. NaN is never the minimum or maximum. */
struct reducer {
    size_t len;
    bool any_number;
    double min, max;
    int64_t last_step, min_step, max_step;
    size_t recent_len;
    struct report_point recent[READ_WINDOW_MAX + 28]; /* so that it seldom moves */
};

void reducer_add(struct reducer *reducer, struct report_point report);

/* `read` is a result of objective_reads. NaN without reports; step_out may be NULL. */
double reducer_value(const struct reducer *reducer,
                     enum objective_read read,
                     int64_t *step_out);

/* The same for a complete curve. */
double reduce_curve(const double *values, size_t len, enum objective_read read);

#endif
