/* SPDX-License-Identifier: Apache-2.0 */
/* metric_table.h – reads rows from the lines of a table while a program writes it.
 * Pure. */
#ifndef METRICS_FORMATS_METRIC_TABLE_H
#define METRICS_FORMATS_METRIC_TABLE_H

#include "metrics/formats/metric_rows.h"

struct metric_table;

/* `any`: the file is said to be a table. Else it may also be another text, so what only
 * looks like a table to somebody who wants one is none. */
struct metric_table *metric_table_create(struct metric_rows *rows, bool any) MUST_USE;
/* NULL allowed. */
void metric_table_destroy(struct metric_table *table);

/* The next line, trimmed, also an empty one. */
void metric_table_line(struct metric_table *table,
                       struct str line,
                       bool muted,
                       const struct metric_sink *sink);
/* Whether it is a row with numbers under the names so far. */
bool metric_table_takes(struct metric_table *table,
                        struct str line,
                        struct metric_names *names);

/* Its file begins again. */
void metric_table_rewind(struct metric_table *table);
/* No line follows. */
void metric_table_finish(struct metric_table *table, const struct metric_sink *sink);

#endif
