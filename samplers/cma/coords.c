/* SPDX-License-Identifier: Apache-2.0 */
/* coords.c – coordinates of points.
 * Owns the axes. Knows cells of stepped values. Does not know which trial was better.
 */
#include "samplers/cma/coords.h"

#include <math.h>

#include "base/mem.h"
#include "samplers/cma/margin.h"

/* A share of a range that nobody needs to know better, and one of a cell that hardly
 * reaches the next. */
#define LEAST_OF_RANGE 1e-9
#define LEAST_OF_CELL  0.1
/* The ends of the range are met up to rounding. */
#define EDGE 1e-9

enum {
    MARKS_MAX = 16 /* more would need too many trials to tell */
};

bool places_has(const struct space *space, size_t i)
{
    const struct param *param = &space->params[i];
    bool number = param->kind != PARAM_CHOICE || param->ordered;
    return number && param->when == NULL && space_cardinality(space, i) != 1;
}

static bool is_marked(const struct space *space, size_t i)
{
    return space->params[i].kind == PARAM_CHOICE && !places_has(space, i);
}

void places_init(struct places *places, const struct space *space)
{
    *places = (struct places){
        .axes = mem_alloc_array(space->len, sizeof(struct axis)),
        .least = mem_alloc_array(space->len, sizeof(double)),
        .stretch = mem_alloc_array(space->len, sizeof(double)),
    };
    for (size_t i = 0; i < space->len; i++) {
        if (places_has(space, i)) {
            double levels = (double)space_cardinality(space, i);
            places->least[places->dims] =
                levels > 0 ? LEAST_OF_CELL / levels : LEAST_OF_RANGE;
            struct axis *axis = &places->axes[places->dims++];
            axis_init(axis, space, i);
            places->stepped = places->stepped || axis->kind == AXIS_STEPPED;
        }
    }
    places->space = space;
    for (size_t i = 0; i < space->len; i++) {
        places->marks += is_marked(space, i) ? space->params[i].items_len - 1 : 0;
    }
    places->marks = places->marks > MARKS_MAX ? 0 : places->marks;
    places_reset(places);
}

void places_mark(const struct places *places,
                 const struct history *history,
                 size_t row,
                 double *marks_out)
{
    const struct space *space = places->space;
    size_t next = 0;
    for (size_t i = 0; places->marks > 0 && i < space->len; i++) {
        for (size_t k = 1; is_marked(space, i) && k < space->params[i].items_len; k++) {
            marks_out[next++] = history->x[i][row] == (double)k ? 1 : 0;
        }
    }
}

void places_reset(struct places *places)
{
    for (size_t k = 0; k < places->dims; k++) {
        places->stretch[k] = 1;
    }
}

void places_fini(struct places *places)
{
    for (size_t k = 0; k < places->dims; k++) {
        axis_fini(&places->axes[k]);
    }
    mem_free(places->axes);
    mem_free(places->least);
    mem_free(places->stretch);
}

bool places_know(const struct places *places, const struct history *history, size_t row)
{
    for (size_t k = 0; k < places->dims; k++) {
        const struct axis *axis = &places->axes[k];
        if (!axis_knows(axis, history->x[axis->param][row])) {
            return false;
        }
    }
    return true;
}

static double within(double v, double low, double high)
{
    v = v > low ? v : low;
    return v < high ? v : high;
}

/* Arithmetic for many values at once, used for one. */
static double place_of(const struct axis *axis, double value)
{
    double lanes[SCORE_LANES];
    for (size_t i = 0; i < SCORE_LANES; i++) {
        lanes[i] = value;
    }
    axis_coordinates(axis, score_best(), SCORE_LANES, lanes, lanes);
    return within(lanes[0], 0, 1);
}

void places_of(const struct places *places,
               const struct history *history,
               size_t row,
               double *at_out)
{
    for (size_t k = 0; k < places->dims; k++) {
        const struct axis *axis = &places->axes[k];
        at_out[k] = place_of(axis, history->x[axis->param][row]);
    }
}

void places_snap(const struct places *places,
                 const struct evolution *evolution,
                 double *at)
{
    for (size_t k = 0; places->stepped && k < places->dims; k++) {
        const struct axis *axis = &places->axes[k];
        if (axis->kind == AXIS_STEPPED) {
            double mean = evolution->mean[k];
            double tried = within(mean + places->stretch[k] * (at[k] - mean), 0, 1);
            at[k] = place_of(axis, axis_value(axis, tried));
        }
    }
}

void places_put(const struct places *places, const double *at, double *x)
{
    for (size_t k = 0; k < places->dims; k++) {
        x[places->axes[k].param] = axis_value(&places->axes[k], at[k]);
    }
}

/* ---- within a cell ---- */

struct cell {
    double low, high;
};

/* The cell of a stepped coordinate in which it lies. */
static struct cell cell_at(const struct axis *axis, double at)
{
    double lanes[SCORE_LANES];
    double low[SCORE_LANES];
    double high[SCORE_LANES];
    double value = axis_value(axis, within(at, 0, 1));
    for (size_t i = 0; i < SCORE_LANES; i++) {
        lanes[i] = value;
    }
    axis_edges(axis, score_best(), SCORE_LANES, lanes, low, high);
    return (struct cell){ .low = low[0], .high = high[0] };
}

/* Draws from a normal distribution cut to the cell. */
static double draw_within(struct cell cell, double mean, double width, struct rng *rng)
{
    double side = cell.low > mean ? -1 : 1; /* shares are exact in the lower tail */
    double from = side * ((side > 0 ? cell.low : cell.high) - mean) / width;
    double to = side * ((side > 0 ? cell.high : cell.low) - mean) / width;
    double ends[SCORE_LANES] = { from, to };
    double share[SCORE_LANES];
    score_best()->ndtr(SCORE_LANES, ends, share);
    double p = share[0] + rng_uniform(rng) * (share[1] - share[0]);
    double z = p > 1e-300 && p < 1 ? rng_normal_quantile(p) : to;
    return within(mean + side * width * within(z, from, to), cell.low, cell.high);
}

void places_spread(const struct places *places,
                   const struct evolution *evolution,
                   uint64_t seed,
                   uint64_t trial,
                   double *at)
{
    for (size_t k = 0; places->stepped && k < places->dims; k++) {
        const struct axis *axis = &places->axes[k];
        if (axis->kind != AXIS_STEPPED) {
            continue;
        }
        double mean = evolution->mean[k];
        double stretch = places->stretch[k];
        double width = stretch * evolution_width(evolution, k);
        struct str name = str_from(axis->space->params[axis->param].name);
        struct rng rng = rng_stream(seed, trial, name, RNG_SHIFT);
        double tried = draw_within(cell_at(axis, at[k]), mean, width, &rng);
        at[k] = mean + (tried - mean) / stretch;
    }
}

void places_keep_margins(struct places *places, struct evolution *evolution)
{
    for (size_t k = 0; places->stepped && k < places->dims; k++) {
        if (places->axes[k].kind == AXIS_STEPPED) {
            struct cell cell = cell_at(&places->axes[k], evolution->mean[k]);
            double low = cell.low > EDGE ? cell.low : cell.high;
            double high = cell.high < 1 - EDGE ? cell.high : cell.low;
            margin_keep(evolution, k, low, high, &places->stretch[k]);
        }
    }
}
