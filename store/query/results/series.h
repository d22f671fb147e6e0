/* SPDX-License-Identifier: Apache-2.0 */
/* series.h – the cells of a table of results as the lines of a plot. */
#ifndef STORE_QUERY_RESULTS_SERIES_H
#define STORE_QUERY_RESULTS_SERIES_H

#include "store/query/subject.h"

/* The input of means_figure: the results against `parameter`, or without one the mean
 * learning curves, with at most `points` steps unless that is below 2. Reads the
 * arguments of a table. New reference; NULL after an error. */
json_t *result_series_read(struct store_reader *reader,
                           struct json_reader *args,
                           const char *parameter,
                           int64_t points) MUST_USE;

#endif
