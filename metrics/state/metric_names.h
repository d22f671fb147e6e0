/* SPDX-License-Identifier: Apache-2.0 */
/* metric_names.h – the metric names of an attempt, with their counts and limits. */
#ifndef METRICS_STATE_METRIC_NAMES_H
#define METRICS_STATE_METRIC_NAMES_H

#include <stdbool.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/str.h"
#include "base/vec.h"
#include "core/report.h"
#include "core/spec/sweep_spec.h"

struct metric_names;

struct metric_names *metric_names_create(void) MUST_USE;
/* A name that the sweep file has for a metric: it always has room, and is found on
 * lines as people write it. */
void metric_names_want(struct metric_names *names, const char *name);
/* How a sweep uses a metric. */
enum metric_use {
    USE_LEAST = 1u << 0, /* its least value is a result */
    USE_MOST = 1u << 1,
    USE_PRUNED = 1u << 2,
    USE_RESUMED = 1u << 3 /* trials have checkpoints */
};
/* The same with its uses, which add up. Call it before the first line. */
void metric_names_use(struct metric_names *names, const char *name, unsigned use);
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

/* A report on which of several series a metric is read from. */
struct metric_note {
    char *text;
    uint64_t
        key; /* equal for notes of a sweep's trials that need to be shown only once */
};
/* Takes the oldest one (mem_free its text); false: there is none. */
bool metric_names_take_note(struct metric_names *names, struct metric_note *note_out);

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

#endif
