/* SPDX-License-Identifier: Apache-2.0 */
/* metric_json.h – reads rows from JSON metrics files. Pure.
 *
 * A row is an object with numbers. It may be on one line or several, in an array, or in
 * a list inside another object (`log_history` of a Trainer). Lists of numbers are
 * curves (Keras' `history.history`). */
#ifndef METRICS_FORMATS_METRIC_JSON_H
#define METRICS_FORMATS_METRIC_JSON_H

#include "metrics/formats/metric_rows.h"

struct metric_json;

struct metric_json *metric_json_create(struct metric_rows *rows) MUST_USE;
/* NULL allowed. */
void metric_json_destroy(struct metric_json *json);

/* Whether the line belongs to a document: it begins one, or one is open. */
bool metric_json_takes(const struct metric_json *json, struct str line);
/* The next line. False: it was a document by itself, but none that can be read. */
bool metric_json_line(struct metric_json *json,
                      struct str line,
                      bool muted,
                      const struct metric_sink *sink) MUST_USE;

/* Its file begins again. */
void metric_json_rewind(struct metric_json *json);
/* Nothing follows: of a list that did not end its whole items count. */
void metric_json_finish(struct metric_json *json, const struct metric_sink *sink);

#endif
