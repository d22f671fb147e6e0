/* SPDX-License-Identifier: Apache-2.0 */
/* columns.h – pairs from a row of numbers below a header line. */
#ifndef METRICS_TOKENIZE_COLUMNS_H
#define METRICS_TOKENIZE_COLUMNS_H

#include "metrics/state/scan.h"

/* Adds the pairs of a row to names->pairs, or remembers a possible header. */
void tokenize_columns(struct line_scan *scan, struct str line);
/* An empty line ends a table, unless its rows are numbered by steps. */
void tokenize_blank_line(struct metric_names *names);

#endif
