/* SPDX-License-Identifier: Apache-2.0 */
/* duplicates.c – pairs printed and logged points. A pair gets the logged value, which
 * has more digits, and the logged step unless that would repeat one. */
#include "metrics/metrics.h"

#include "core/reduce.h"

#include <math.h>

/* How far one source may be ahead. MLflow's autologging sends fast epochs in batches.
 */
#define UNPAIRED_MAX 1000
#define WAIT_MS_MAX  1000

struct paired_curve {
    enum point_source leader;
    VEC(double) unpaired; /* the leader's values, oldest first */
    size_t pairs;
    struct report_point last; /* that was recorded */
    int64_t logged_ms;        /* the time of the last logged point */
    bool is_asynchronous;     /* logged points have overtaken each other */
    bool differs;             /* the sources report different things */
    /* Not recorded; without a name: none. */
    struct agent_point waiting; /* the newest of `unpaired` */
    struct agent_point result; /* the only logged point so far, which may be a result */
};

static bool is_rounding_of(double printed, double logged)
{
    double scale = 1;
    while (scale < 1e15
           && fabs(round(printed * scale) / scale - printed) > fabs(printed) * 1e-12) {
        scale *= 10;
    }
    /* Event files have single precision. */
    return fabs(printed - logged) <= 0.5 / scale + fabs(logged) * 1e-6
           || printed == logged || (isnan(printed) && isnan(logged));
}

/* Records the point, if there is one, and clears it. A printed point has the time at
 * which it was read, and the others have the program's. So a point only looks late,
 * and must keep its place, unless logged points have overtaken each other. */
static void
record(struct paired_curve *curve, struct agent_point *point, struct metric_points *out)
{
    if (point->name == NULL) {
        return;
    }
    struct report_point report = { point->step, point->time_ms, point->value };
    if (!curve->is_asynchronous && report_is_late(report, curve->last)) {
        report.time_ms = point->time_ms = curve->last.time_ms;
    }
    curve->last = report;
    vec_push(&out->items, *point);
    point->name = NULL;
}

static void lead(struct paired_curve *curve,
                 enum point_source source,
                 const struct agent_point *point,
                 struct metric_points *out)
{
    record(curve, &curve->waiting, out);
    curve->leader = source;
    curve->waiting = *point;
    curve->result.name = NULL;
    vec_push(&curve->unpaired, point->value);
    if (curve->pairs == 0
        || (source == POINT_LOGGED && point->step > curve->last.step)) {
        record(curve, &curve->waiting, out);
    }
}

static void follow(struct paired_curve *curve,
                   const struct agent_point *point,
                   struct metric_points *out)
{
    bool is_logged = curve->leader == POINT_PRINTED;
    bool adds_nothing =
        curve->unpaired.len == 1 && curve->unpaired.ptr[0] == point->value;
    vec_remove_at(&curve->unpaired, 0);
    curve->result.name = NULL;
    if (curve->pairs++ == 0 && is_logged && !adds_nothing) {
        curve->result = *point;
    }
    if (curve->unpaired.len == 0 && curve->waiting.name != NULL) {
        if (!is_logged || point->step > curve->last.step) {
            curve->waiting.step = point->step;
        }
        if (is_logged) {
            curve->waiting.value = point->value;
        }
        record(curve, &curve->waiting, out);
    }
}

static void stop_pairing(struct paired_curve *curve, struct metric_points *out)
{
    record(curve, &curve->waiting, out);
    record(curve, &curve->result, out);
    vec_fini(&curve->unpaired);
    curve->differs = true;
}

void duplicates_add(struct duplicates *self,
                    enum point_source source,
                    const struct agent_point *point,
                    struct metric_points *out)
{
    struct paired_curve *curve = map_u64_get(&self->curves, (uintptr_t)point->name);
    if (curve == NULL) {
        curve = mem_alloc(sizeof *curve);
        map_u64_set(&self->curves, (uintptr_t)point->name, curve);
    }
    if (source == POINT_LOGGED) {
        curve->is_asynchronous |= point->time_ms < curve->logged_ms;
        curve->logged_ms = point->time_ms;
    }
    struct agent_point single = *point;
    bool leads = curve->unpaired.len == 0 || curve->leader == source;
    if (curve->differs) {
        record(curve, &single, out);
    } else if (leads && curve->unpaired.len < UNPAIRED_MAX) {
        lead(curve, source, point, out);
    } else if (!leads
               && (source == POINT_LOGGED
                       ? is_rounding_of(curve->unpaired.ptr[0], point->value)
                       : is_rounding_of(point->value, curve->unpaired.ptr[0]))) {
        follow(curve, point, out);
    } else {
        stop_pairing(curve, out);
        record(curve, &single, out);
    }
}

void duplicates_tick(struct duplicates *self,
                     int64_t time_ms,
                     struct metric_points *out)
{
    void *item = NULL;
    for (size_t at = 0; map_u64_next(&self->curves, &at, NULL, &item);) {
        struct paired_curve *curve = item;
        if (curve->waiting.time_ms <= time_ms - WAIT_MS_MAX) {
            record(curve, &curve->waiting, out);
        }
    }
}

void duplicates_finish(struct duplicates *self, struct metric_points *out)
{
    void *curve = NULL;
    for (size_t at = 0; map_u64_next(&self->curves, &at, NULL, &curve);) {
        stop_pairing(curve, out);
    }
}

void duplicates_fini(struct duplicates *self)
{
    void *item = NULL;
    for (size_t at = 0; map_u64_next(&self->curves, &at, NULL, &item);) {
        struct paired_curve *curve = item;
        vec_fini(&curve->unpaired);
        mem_free(curve);
    }
    map_u64_fini(&self->curves);
}
