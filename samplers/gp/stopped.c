/* SPDX-License-Identifier: Apache-2.0 */
/* stopped.c – trials without a result of their own.
 * Owns nothing. Knows which of them count. Does not know why they were stopped. */
#include "samplers/gp/stopped.h"

#include <math.h>
#include <string.h>

#include "base/compiler.h"
#include "base/mem.h"
#include "base/sort.h"
#include "core/spec/space.h"
#include "samplers/gp/training_set.h"

enum {
    STOPPED_MAX = 100, /* stopped trials … */
    OPEN_MAX = 200,    /* … and open ones that are taken into account */
    AMONG_LEAST = 3,   /* stopped trials around another one that show a model wrong */
    CROWD = 3 /* stopped neighbours that close a place, and as many per finished one */
};

/* By how many deviations a stopped trial is worth less than expected where nothing is
 * known. Elsewhere it is the less the surer the model is, by the variance that is left:
 * so a doubtful observation moves a mean. */
#define LESS 2.0
/* A stopped trial stays so far below the ceiling, and as much again for each stopped
 * neighbour. */
#define BELOW_CEILING 0.15
/* Points are neighbours within this share of each parameter's range. */
#define NEAR 0.05

struct beside stopped_and_open(const struct suggest_request *request)
{
    const struct history *history = request->history;
    int64_t last_step = lessons_last_step(history, request->history_len);
    size_t width = request->space->len;
    size_t open = request->open_len < OPEN_MAX ? request->open_len : OPEN_MAX;
    struct beside beside = { .points = mem_alloc_array((STOPPED_MAX + open) * width,
                                                       sizeof(double)) };
    for (size_t row = request->history_len; row > 0 && beside.stopped < STOPPED_MAX;
         row--) {
        if (lesson_of(history, row - 1, request->history_len, last_step)
            == LESSON_STOPPED) {
            double *x = beside.points + beside.stopped++ * width;
            for (size_t p = 0; p < width; p++) {
                x[p] = history->x[p][row - 1];
            }
        }
    }
    beside.len = beside.stopped + open;
    if (open > 0) {
        memcpy(beside.points + beside.stopped * width,
               request->open + (request->open_len - open) * width,
               open * width * sizeof(double));
    }
    return beside;
}

/* ---- what they are worth ---- */

/* How many other stopped trials are nearer to the point than any finished one. */
static size_t stopped_around(const struct process *process,
                             const struct sightings *seen,
                             size_t stopped,
                             size_t point)
{
    double nearest = HUGE_VAL;
    size_t nearer = 0;
    for (size_t i = 0; i < seen->told; i++) {
        nearest = fmin(nearest, process_distance(process, seen, point, i));
    }
    for (size_t i = seen->told; i < seen->told + stopped; i++) {
        nearer += i != point && process_distance(process, seen, point, i) < nearest;
    }
    return nearer;
}

/* What two thirds of the finished trials do not exceed. */
static double usual_worth(const struct sightings *seen)
{
    double *AUTO_FREE sorted = mem_alloc_array(seen->told, sizeof *sorted);
    memcpy(sorted, seen->y, seen->told * sizeof *sorted);
    sort_doubles(sorted, seen->told);
    return sorted[seen->told - 1 - seen->told / 3];
}

double stopped_ceiling(const struct lessons *lessons)
{
    double best = -HUGE_VAL;
    for (size_t i = 0; i < lessons->len; i++) {
        best = lessons->allowed[i] ? fmax(best, lessons->worth[i]) : best;
    }
    return lessons->objectives == 1 && best > -HUGE_VAL ? best : HUGE_VAL;
}

double *stopped_worth(const struct sightings *seen,
                      size_t stopped,
                      const double *logs,
                      double ceiling)
{
    struct sightings told = *seen;
    struct process process;
    told.len = told.told;
    process_init(&process, dense_best(), &told, logs);
    size_t room = dense_pad(stopped);
    double *AUTO_FREE at = mem_alloc_array(process.dims * room, sizeof *at);
    struct expected *AUTO_FREE expected = mem_alloc_array(room, sizeof *expected);
    for (size_t d = 0; d < process.dims; d++) {
        memcpy(at + d * room, seen->x.at + d * seen->x.stride + seen->told,
               stopped * sizeof *at);
    }
    process_at_many(&process, room, (struct matrix){ at, room }, expected);
    double spread = sqrt(process.variance);
    double *worth = mem_alloc_array(seen->told + stopped, sizeof *worth);
    memcpy(worth, seen->y, seen->told * sizeof *worth);
    double usual = usual_worth(seen);
    for (size_t i = 0; i < stopped; i++) {
        double variance = expected[i].deviation * expected[i].deviation;
        double likely = expected[i].mean - LESS * variance / spread;
        size_t around = stopped_around(&process, seen, stopped, seen->told + i);
        likely = likely > usual && around >= AMONG_LEAST ? usual : likely;
        if (ceiling < HUGE_VAL) {
            likely = fmin(likely, ceiling - BELOW_CEILING * (double)(1 + around));
        }
        worth[seen->told + i] = likely;
    }
    process_fini(&process);
    return worth;
}

/* ---- where not to return ---- */

static bool is_near(const struct sightings *seen, size_t i, const double *place)
{
    for (size_t d = 0; d < seen->numbers + seen->choices; d++) {
        if (fabs(seen->x.at[d * seen->x.stride + i] - place[d]) > NEAR) {
            return false;
        }
    }
    return true;
}

bool stopped_crowd(const struct sightings *seen, size_t stopped, const double *place)
{
    size_t finished_near = 0;
    size_t stopped_near = 0;
    for (size_t i = 0; i < seen->told; i++) {
        if (is_near(seen, i, place)) {
            finished_near += i + stopped < seen->told ? 1 : 0;
            stopped_near += i + stopped < seen->told ? 0 : 1;
        }
    }
    return stopped_near >= CROWD * (1 + finished_near);
}
