/* SPDX-License-Identifier: Apache-2.0 */
/* metric_line.h – lines of a trial's output → metric points; docs/reference/metrics.md
 * has the grammar.
 *
 * Rules belong to a sweep and are shared by its attempts; names belong to one attempt:
 * they count its points and keep it to METRIC_NAMES_PER_ATTEMPT_MAX names. Pure; one
 * thread. */
#ifndef AGENT_METRICS_METRIC_LINE_H
#define AGENT_METRICS_METRIC_LINE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "agent/engine/agent_core.h"
#include "base/compiler.h"
#include "base/err.h"
#include "base/str.h"
#include "base/vec.h"

struct metric_names;
struct metric_rules;
struct metric_source;
struct log_rule;

/* Compiles the `metrics:` of a sweep; len 0 means `output`. Errors name the pattern. */
enum err_code metric_rules_create(const struct metric_source *sources,
                                  size_t len,
                                  struct metric_rules **rules_out,
                                  struct err *err) MUST_USE;
/* Rules of `on_log` that are applied to the same lines; once. */
enum err_code metric_rules_add_log(struct metric_rules *rules,
                                   const struct log_rule *log_rules,
                                   size_t len,
                                   struct err *err) MUST_USE;
/* NULL allowed. */
void metric_rules_destroy(struct metric_rules *rules);

struct metric_names *metric_names_create(void) MUST_USE;
/* A name that the sweep file has for a metric: it always has room, and is found on
 * lines as people write it. */
void metric_names_want(struct metric_names *names, const char *name);
/* Likewise the named groups of its patterns always have room. */
void metric_names_want_groups(struct metric_names *names,
                              const struct metric_rules *rules);
/* NULL allowed. Points made with these names are invalid afterwards. */
void metric_names_destroy(struct metric_names *names);
/* Distinct names that were refused because the attempt has enough. */
uint64_t metric_names_refused(const struct metric_names *names);
/* True when the metric's steps are no positions in the trial: they were counted here,
 * or they restarted. */
bool metric_names_counted(const struct metric_names *names, const char *name);
/* Lines that patterns and presets were not applied to, because they had taken more than
 * SEARCH_STEPS_PER_SECOND. */
uint64_t metric_names_unsearched(const struct metric_names *names);

/* Takes the oldest remark on how the output is read, for the trial's log (mem_free);
 * NULL: there is none. */
char *metric_names_take_remark(struct metric_names *names);

/* What a line set off by a rule of `on_log`. */
struct log_hit {
    enum log_action action;
    char *name; /* of the tag; NULL for other actions */
    char *text; /* its value, or the line; UTF-8 */
};
/* Takes the oldest one that was not taken (mem_free both texts); false: there is none.
 */
bool metric_names_take_hit(struct metric_names *names, struct log_hit *hit_out);

/* Growable list of points; their names live in the attempt's metric_names. */
struct metric_points {
    VEC(struct agent_point) items;
};

/* True for a name that may be stored, by core/entry.h. */
bool metric_name_is_valid(struct str name);

/* Whether a point of that valid name can be given explicitly; then it can from now on.
 */
bool metric_names_has_room(struct metric_names *names, struct str name);

/* One point given explicitly; step NULL: the count of earlier points of that name.
 * False: the attempt has too many names. The name must be valid. */
bool metric_names_point(struct metric_names *names,
                        struct str name,
                        const int64_t *step,
                        struct agent_point *point_out) MUST_USE;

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

/* No line follows: the points of what was held back for a better one. */
void metric_line_end(const struct metric_rules *rules,
                     struct metric_names *names,
                     int64_t time_ms,
                     struct metric_points *points);

#endif
