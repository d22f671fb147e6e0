/* SPDX-License-Identifier: Apache-2.0 */
/* metric_events.h – TensorBoard's event files → points: a reader of our own for the
 * part that holds numbers. Pure; bounded by EVENT_RECORD_BYTES_MAX. */
#ifndef METRICS_FORMATS_METRIC_EVENTS_H
#define METRICS_FORMATS_METRIC_EVENTS_H

#include "metrics/formats/formats.h"

struct event_reader;

/* `prefix` goes before every tag. */
struct event_reader *event_reader_create(const char *prefix) MUST_USE;
/* NULL allowed. */
void event_reader_destroy(struct event_reader *reader);

/* The sweep file's metrics are told as the mean of these folds. */
void event_reader_of_fold(struct event_reader *reader,
                          struct fold_curves *folds,
                          uint64_t fold);

/* The next bytes, cut anywhere. False: they are no such file, or damaged; what came
 * before stays. */
bool event_reader_feed(struct event_reader *reader,
                       struct str bytes,
                       bool muted,
                       const struct metric_sink *sink) MUST_USE;

/* The bytes come from the beginning again. */
void event_reader_reset(struct event_reader *reader);

#endif
