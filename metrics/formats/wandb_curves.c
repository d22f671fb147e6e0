/* SPDX-License-Identifier: Apache-2.0 */
/* wandb_curves.c – chooses the step of each value that a program logs to W&B.
 *
 * W&B's own step counts all calls of wandb.log, so it depends on the batch size and on
 * what else is logged, and cannot be compared between trials. A point's step is
 * therefore the first of: the `step=` argument, the metric's step metric from
 * define_metric, a key such as `epoch` in the same row, and the step after the metric's
 * previous one. */
#include "metrics/formats/formats.h"

#include <math.h>

#include "base/base.h"
#include "metrics/formats/internal.h"
#include "metrics/state/state.h"

/* Each value is compared with all patterns; programs define one or two. */
#define GLOBS_MAX 64u

struct wandb_curve {
    char *name;
    double value;      /* the newest number, if has_value */
    bool has_value;    /* emitted, or in the open row */
    bool in_row;       /* listed in the open row */
    bool in_history;   /* was in a row, not only in the summary */
    bool has_points;   /* the following four fields are set */
    int64_t step;      /* of the newest point */
    double position;   /* the program's number for that step; NaN: it gave none */
    int64_t offset;    /* added to positions, after they have restarted */
    uint64_t run;      /* hash of the id of the run that logged the point */
    bool fractional;   /* a position was no integer, so points are numbered */
    bool counted;      /* some step is not the program's own */
    bool varies;       /* it has had different values */
    bool went_back;    /* a `step=` was below an earlier one of its run */
    bool several_runs; /* have logged it */
    bool ends_in_null; /* null was logged after the newest number */
    bool has_gaps;     /* null was logged before a number */
};

struct glob {
    char *prefix;
    char *step_metric;
};

struct wandb_curves {
    struct map_str by_name;        /* struct wandb_curve */
    VEC(struct wandb_curve *) row; /* with a value that is not emitted yet */
    struct map_str step_metrics;   /* name → name of its step metric */
    VEC(struct glob) globs;
    uint64_t run;        /* hash of the current run's id */
    bool decimal_epochs; /* `epoch` has been a float */
    struct epoch_clock clock;
};

/* NULL: there are too many names. */
static struct wandb_curve *curve_named(struct wandb_curves *curves, struct str name)
{
    struct wandb_curve *curve = map_str_get(&curves->by_name, name);
    if (curve == NULL && map_str_len(&curves->by_name) < METRIC_NAMES_LOGGED_MAX) {
        curve = mem_alloc(sizeof *curve);
        curve->name = mem_strndup(name.ptr, name.len);
        map_str_set(&curves->by_name, name, curve);
    }
    return curve;
}

static void curve_destroy(struct wandb_curve *curve)
{
    mem_free(curve->name);
    mem_free(curve);
}

static void curve_set(struct wandb_curve *curve, double value)
{
    curve->varies |= curve->has_value && curve->value != value;
    curve->value = value;
    curve->has_value = true;
    curve->has_gaps |= curve->ends_in_null;
    curve->ends_in_null = false;
}

/* Moves the curve to the step for the program's `position`, which is NaN if it gave
 * none. Steps never decrease: when positions restart, the curve continues. */
static void curve_advance(struct wandb_curve *curve,
                          double position,
                          uint64_t run,
                          const struct metric_names *names)
{
    int64_t next = curve->has_points ? num_add_sat_i64(curve->step, 1) : 0;
    bool new_run = curve->has_points && curve->run != run;
    bool same = curve->has_points && !new_run && position == curve->position;
    int64_t whole = 0;
    if (!isnan(position) && (i64_from_f64(position, &whole) != ERR_OK || whole < 0)) {
        curve->fractional = true;
    }
    if (isnan(position) || curve->fractional) {
        /* A resumed attempt continues the numbering. */
        const struct name_entry *entry =
            curve->has_points ? NULL
                              : map_str_get(&names->entries, str_from(curve->name));
        curve->step = same ? curve->step : entry != NULL ? entry->count_before : next;
        curve->counted = true;
    } else if (!same) {
        if (num_add_sat_i64(curve->offset, whole) < next) {
            bool restarted = whole > 0 && !isnan(curve->position);
            curve->offset = restarted ? curve->step : next - whole;
        }
        curve->step = num_add_sat_i64(curve->offset, whole);
        curve->counted |= curve->offset > 0;
    }
    curve->several_runs |= new_run;
    curve->has_points = true;
    curve->position = position;
    curve->run = run;
}

static void curve_emit(const struct wandb_curve *curve, const struct metric_sink *sink)
{
    struct agent_point point = { .value = curve->value, .time_ms = sink->time_ms };
    if (metric_names_point(sink->names, str_from(curve->name), &curve->step, &point)) {
        vec_push(&sink->points->items, point);
    }
}

/* NULL: the curve has no step metric. */
static const struct wandb_curve *defined_axis(const struct wandb_curves *curves,
                                              const struct wandb_curve *curve)
{
    struct str name = str_from(curve->name);
    const char *step_metric = map_str_get(&curves->step_metrics, name);
    for (size_t i = curves->globs.len; i > 0 && step_metric == NULL; i--) {
        const struct glob *glob = &curves->globs.ptr[i - 1];
        step_metric =
            str_starts(name, str_from(glob->prefix)) ? glob->step_metric : NULL;
    }
    const struct wandb_curve *axis =
        step_metric != NULL ? map_str_get(&curves->by_name, str_from(step_metric))
                            : NULL;
    return axis != NULL && axis->has_value ? axis : NULL;
}

/* The open row's best step key; NULL: none. A constant `step` may be a step size. */
static const struct wandb_curve *row_axis(const struct wandb_curves *curves)
{
    size_t best = SIZE_MAX;
    const struct wandb_curve *axis = NULL;
    for (size_t i = 0; i < curves->row.len; i++) {
        const struct wandb_curve *curve = curves->row.ptr[i];
        struct str name = str_from(curve->name);
        size_t rank = metric_step_rank(name) + (curve->varies ? 0 : STEP_NONE + 1);
        if (metric_is_step(name) && rank < best) {
            best = rank;
            axis = curve;
        }
    }
    return axis;
}

/* NaN if there is no axis. */
static double axis_position(struct wandb_curves *curves,
                            const struct wandb_curve *axis,
                            struct metric_names *names)
{
    int64_t step = 0;
    if (axis == NULL) {
        return (double)NAN;
    }
    bool splits = names->splits_epochs && curves->decimal_epochs
                  && metric_step_rank(str_from(axis->name)) == STEP_EPOCH;
    return splits && epoch_clock_step(&curves->clock, names, axis->value, &step)
               ? (double)step
               : axis->value;
}

void wandb_curves_note_float(struct wandb_curves *curves, struct str name)
{
    curves->decimal_epochs |= metric_step_rank(name) == STEP_EPOCH;
}

void wandb_curves_select_run(struct wandb_curves *curves,
                             struct str id,
                             const struct metric_sink *sink)
{
    uint64_t run = str_hash64(id);
    if (run != curves->run) {
        wandb_curves_commit(curves, NULL, sink);
        curves->run = run;
    }
}

void wandb_curves_define(struct wandb_curves *curves,
                         struct str name,
                         struct str step_metric)
{
    if (!str_ends(name, STR_LIT("*"))) {
        if (map_str_len(&curves->step_metrics) < METRIC_NAMES_LOGGED_MAX) {
            mem_free(map_str_set(&curves->step_metrics, name,
                                 mem_strndup(step_metric.ptr, step_metric.len)));
        }
    } else if (curves->globs.len < GLOBS_MAX) {
        struct glob glob = { mem_strndup(name.ptr, name.len - 1),
                             mem_strndup(step_metric.ptr, step_metric.len) };
        vec_push(&curves->globs, glob);
    }
}

void wandb_curves_add(struct wandb_curves *curves, struct str name, const double *value)
{
    struct wandb_curve *curve = curve_named(curves, name);
    if (curve == NULL) {
        return;
    }
    if (value == NULL) {
        curve->ends_in_null = true;
        return;
    }
    curve_set(curve, *value);
    if (!curve->in_row) {
        curve->in_row = true;
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
        vec_push(&curves->row, curve);
    }
}

void wandb_curves_commit(struct wandb_curves *curves,
                         const int64_t *step,
                         const struct metric_sink *sink)
{
    const struct wandb_curve *in_row = row_axis(curves);
    for (size_t i = 0; i < curves->row.len; i++) {
        struct wandb_curve *curve = curves->row.ptr[i];
        const struct wandb_curve *axis = defined_axis(curves, curve);
        double position =
            step != NULL
                ? (double)*step
                : axis_position(curves, axis != NULL ? axis : in_row, sink->names);
        curve->went_back |= step != NULL && curve->has_points
                            && curve->run == curves->run && position < curve->position;
        curve_advance(curve, position, curves->run, sink->names);
        curve_emit(curve, sink);
        curve->in_row = false;
        curve->in_history = true;
    }
    vec_reset(&curves->row);
}

void wandb_curves_summary(struct wandb_curves *curves,
                          struct str name,
                          double value,
                          const struct metric_sink *sink)
{
    struct wandb_curve *curve = curve_named(curves, name);
    if (curve == NULL) {
        return;
    }
    if (curve->in_row) {
        wandb_curves_commit(curves, NULL, sink);
    }
    /* The summary of a logged metric replaces its result, and is no further step. */
    bool replaces = curve->in_history && curve->run == curves->run;
    bool repeated = replaces && curve->value == value;
    curve_set(curve, value);
    if (!replaces) {
        curve_advance(curve, (double)NAN, curves->run, sink->names);
    }
    if (!repeated) {
        curve_emit(curve, sink);
    }
}

void wandb_curves_end(struct wandb_curves *curves, const struct metric_sink *sink)
{
    void *value = NULL;
    wandb_curves_commit(curves, NULL, sink);
    for (size_t pos = 0; map_str_next(&curves->by_name, &pos, NULL, &value);) {
        struct wandb_curve *curve = value;
        /* Otherwise the last number before a divergence would be the result. */
        if (curve->has_points && curve->ends_in_null && !curve->has_gaps) {
            curve_set(curve, (double)NAN);
            curve->step = num_add_sat_i64(curve->step, 1);
            curve_emit(curve, sink);
        }
        /* Printed values of the same name were discarded, but were counted. */
        struct name_entry *entry =
            map_str_get(&sink->names->entries, str_from(curve->name));
        if (curve->has_points && entry != NULL) {
            entry->counted = curve->counted;
            entry->anchor = 0;
            if (curve->counted) {
                entry->count_before =
                    num_add_sat_i64(curve->step, 1 - (int64_t)entry->count);
            }
        }
    }
}

bool wandb_curves_has(const struct wandb_curves *curves, const char *name)
{
    const struct wandb_curve *curve = map_str_get(&curves->by_name, str_from(name));
    return curve != NULL && curve->has_value;
}

bool wandb_curves_has_several_runs(const struct wandb_curves *curves, const char *name)
{
    const struct wandb_curve *curve = map_str_get(&curves->by_name, str_from(name));
    return curve != NULL && curve->several_runs;
}

bool wandb_curves_went_back(const struct wandb_curves *curves, const char *name)
{
    const struct wandb_curve *curve = map_str_get(&curves->by_name, str_from(name));
    return curve != NULL && curve->went_back;
}

struct wandb_curves *wandb_curves_create(void)
{
    return mem_alloc(sizeof(struct wandb_curves));
}

void wandb_curves_destroy(struct wandb_curves *curves)
{
    if (curves == NULL) {
        return;
    }
    for (size_t i = 0; i < curves->globs.len; i++) {
        mem_free(curves->globs.ptr[i].prefix);
        mem_free(curves->globs.ptr[i].step_metric);
    }
    vec_fini(&curves->globs);
    vec_fini(&curves->row);
    map_str_destroy_all(&curves->step_metrics, mem_free);
    map_str_destroy_all(&curves->by_name, curve_destroy);
    mem_free(curves);
}
