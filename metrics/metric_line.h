/* SPDX-License-Identifier: Apache-2.0 */
/* metric_line.h – lines of a trial's output → metric points; docs/reference/metrics.md
 * has the grammar.
 *
 * Rules belong to a sweep and are shared by its attempts; names belong to one attempt:
 * they count its points and keep it to METRIC_NAMES_PER_ATTEMPT_MAX names. Pure; one
 * thread.
 *
 * A line passes through three stages, which share the types in state/:
 *
 *   tokenize/   finds the pairs of a name and a number
 *   name/       chooses the metric name of each pair, and hands it to emit/
 *   emit/       chooses among series, gives points their steps, drops repeats and
 * appends them
 *
 * Patterns, presets and the file readers in formats/ find their own pairs and enter at
 * a later stage. */
#ifndef METRICS_METRIC_LINE_H
#define METRICS_METRIC_LINE_H

#include <stddef.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/str.h"
#include "metrics/state/state.h"

struct metric_rules;
struct metric_source;
struct log_rule;
struct sweep_spec;

/* Compiles the `metrics:` of a sweep; len 0 means `output`. Errors name the pattern. */
enum err_code metric_rules_create(const struct metric_source *sources,
                                  size_t len,
                                  struct metric_rules **rules_out,
                                  struct err *err);
/* Rules of `on_log` that are applied to the same lines; once. */
enum err_code metric_rules_add_log(struct metric_rules *rules,
                                   const struct log_rule *log_rules,
                                   size_t len,
                                   struct err *err);
/* NULL allowed. */
void metric_rules_destroy(struct metric_rules *rules);

/* Reserves names for the named groups of the patterns. */
void metric_names_want_groups(struct metric_names *names,
                              const struct metric_rules *rules);

/* The names of an attempt of this sweep, which `rules` were compiled from. */
struct metric_names *metric_names_for_sweep(const struct sweep_spec *spec,
                                            const struct metric_rules *rules) MUST_USE;

/* Appends the points of one line (without its newline; CR and backspace inside end a
 * line too, colours are left out) to `points`, stamped with time_ms. */
void metric_line(const struct metric_rules *rules,
                 struct metric_names *names,
                 struct str line,
                 int64_t time_ms,
                 struct metric_points *points);

/* The same of the beginning of a line, up to a CR or backspace: what follows is drawn
 * over it, so the points of a step may wait for better ones. */
void metric_drawing(const struct metric_rules *rules,
                    struct metric_names *names,
                    struct str drawing,
                    int64_t time_ms,
                    struct metric_points *points);

/* For a line whose numbers are no metrics: applies only the rules of `on_log`. */
void metric_line_log_only(const struct metric_rules *rules,
                          struct metric_names *names,
                          struct str line,
                          int64_t time_ms);

/* Call it about once a second: appends points that have waited long enough for a better
 * series. */
void metric_line_tick(struct metric_names *names,
                      int64_t time_ms,
                      struct metric_points *points);

/* No line follows: the points of what was held back for a better one. */
void metric_line_end(const struct metric_rules *rules,
                     struct metric_names *names,
                     int64_t time_ms,
                     struct metric_points *points);

#endif
