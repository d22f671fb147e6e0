/* SPDX-License-Identifier: Apache-2.0 */
/* stopped.c – imputes targets for pruned trials. */
#include "samplers/gp/internal.h"

#include <math.h>

#include "base/minmax.h"
#include "base/sort.h"

enum {
    STOPPED_MAX = 100, /* stopped trials … */
    OPEN_MAX = 200,    /* … and open ones that are taken into account */
    AMONG_LEAST = 3,   /* stopped trials around another one that show a model wrong */
    CROWD = 3 /* stopped neighbours that close a place, and as many per finished one */
};

/* In unexplored regions a pruned trial's target is this many deviations below the
 * prediction. Elsewhere the offset shrinks with the posterior variance. */
#define LESS 2.0
/* A stopped trial stays so far below the ceiling, and as much again for each stopped
 * neighbour. */
#define BELOW_CEILING 0.15
/* Points are neighbours within this share of each parameter's range. */
#define NEAR 0.05

struct unfinished stopped_and_open(const struct suggest_request *request)
{
    const struct history *history = request->history;
    int64_t last_step = training_last_step(history, request->history_len);
    size_t width = request->space->len;
    size_t open = MIN_OF(request->open_len, OPEN_MAX);
    struct unfinished unfinished = {
        .points = mem_alloc_array((STOPPED_MAX + open) * width, sizeof(double))
    };
    for (size_t row = request->history_len; row > 0 && unfinished.stopped < STOPPED_MAX;
         row--) {
        if (row_outcome(history, row - 1, request->history_len, last_step)
            == ROW_STOPPED) {
            double *x = unfinished.points + unfinished.stopped++ * width;
            for (size_t p = 0; p < width; p++) {
                x[p] = history->x[p][row - 1];
            }
        }
    }
    unfinished.len = unfinished.stopped + open;
    if (open > 0) {
        memcpy(unfinished.points + unfinished.stopped * width,
               request->open + (request->open_len - open) * width,
               open * width * sizeof(double));
    }
    return unfinished;
}

/* ---- targets ---- */

/* How many other stopped trials are nearer to the point than any finished one. */
static size_t stopped_around(const struct process *process,
                             const struct dataset *data,
                             size_t stopped,
                             size_t point)
{
    double nearest = HUGE_VAL;
    size_t nearer = 0;
    for (size_t i = 0; i < data->observed; i++) {
        nearest = fmin(nearest, process_distance(process, data, point, i));
    }
    for (size_t i = data->observed; i < data->observed + stopped; i++) {
        nearer += i != point && process_distance(process, data, point, i) < nearest;
    }
    return nearer;
}

/* What two thirds of the finished trials do not exceed. */
static double usual_target(const struct dataset *data)
{
    double *AUTO_FREE sorted = mem_alloc_array(data->observed, sizeof *sorted);
    memcpy(sorted, data->y, data->observed * sizeof *sorted);
    sort_doubles(sorted, data->observed);
    return sorted[data->observed - 1 - data->observed / 3];
}

double stopped_ceiling(const struct training_set *training)
{
    double best = -HUGE_VAL;
    for (size_t i = 0; i < training->len; i++) {
        best = training->allowed[i] ? fmax(best, training->targets[i]) : best;
    }
    return training->objectives == 1 && best > -HUGE_VAL ? best : HUGE_VAL;
}

double *stopped_targets(const struct dataset *data,
                        size_t stopped,
                        const double *logs,
                        double ceiling)
{
    struct dataset observed = *data;
    struct process process;
    observed.len = observed.observed;
    process_init(&process, dense_best(), &observed, logs);
    size_t padded = dense_pad(stopped);
    double *AUTO_FREE at = mem_alloc_array(process.dims * padded, sizeof *at);
    struct gp_prediction *AUTO_FREE expected =
        mem_alloc_array(padded, sizeof *expected);
    for (size_t d = 0; d < process.dims; d++) {
        memcpy(at + d * padded, data->x.at + d * data->x.stride + data->observed,
               stopped * sizeof *at);
    }
    process_at_many(&process, padded, (struct matrix){ at, padded }, expected);
    double spread = sqrt(process.variance);
    double *targets = mem_alloc_array(data->observed + stopped, sizeof *targets);
    memcpy(targets, data->y, data->observed * sizeof *targets);
    double usual = usual_target(data);
    for (size_t i = 0; i < stopped; i++) {
        double variance = expected[i].deviation * expected[i].deviation;
        double likely = expected[i].mean - LESS * variance / spread;
        size_t around = stopped_around(&process, data, stopped, data->observed + i);
        likely = likely > usual && around >= AMONG_LEAST ? usual : likely;
        if (ceiling < HUGE_VAL) {
            likely = fmin(likely, ceiling - BELOW_CEILING * (double)(1 + around));
        }
        targets[data->observed + i] = likely;
    }
    process_fini(&process);
    return targets;
}

/* ---- where not to return ---- */

static bool is_near(const struct dataset *data, size_t i, const double *place)
{
    for (size_t d = 0; d < data->numbers + data->choices; d++) {
        if (fabs(data->x.at[d * data->x.stride + i] - place[d]) > NEAR) {
            return false;
        }
    }
    return true;
}

bool stopped_crowd(const struct dataset *data, size_t stopped, const double *place)
{
    size_t finished_near = 0;
    size_t stopped_near = 0;
    for (size_t i = 0; i < data->observed; i++) {
        if (is_near(data, i, place)) {
            finished_near += i + stopped < data->observed ? 1 : 0;
            stopped_near += i + stopped < data->observed ? 0 : 1;
        }
    }
    return stopped_near >= CROWD * (1 + finished_near);
}
