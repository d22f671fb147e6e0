/* SPDX-License-Identifier: Apache-2.0 */
/* reports.h – the stored curves of trials, and their results under another `read`. */
#ifndef STORE_QUERY_REPORTS_H
#define STORE_QUERY_REPORTS_H

#include "store/query/subject.h"

typedef VEC(double) report_list;

/* Appends at most `limit` reports of the trial's metric, and returns how many. */
size_t reports_read(const struct subject *subject,
                    uint64_t run,
                    int64_t key,
                    size_t limit,
                    report_list *reports);

/* The trial's result by the subject's `read`, averaged over its runs; NaN: no curve. */
double reports_result(const struct subject *subject, uint64_t run, int64_t key);

/* Adds `read` to findings if another `read` than `last` clearly prefers another of
 * these trials than the first. `rows` index the columns, the most promising first;
 * `noise` is the standard deviation of results, or 0. */
void reports_put_finding(const struct subject *subject,
                         const struct columns *columns,
                         const row_list *rows,
                         double noise,
                         json_t *findings);

#endif
