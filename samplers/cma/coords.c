/* SPDX-License-Identifier: Apache-2.0 */
/* coords.c – converts between parameter values and CMA-ES coordinates. */
#include "samplers/cma/internal.h"

#include "base/mem.h"
#include "base/minmax.h"

/* Widths at which a coordinate has converged, as shares of its range or of a cell. */
#define LEAST_OF_RANGE 1e-9
#define LEAST_OF_CELL  0.1
/* The ends of the range are met up to rounding. */
#define EDGE 1e-9

enum {
    MARKS_MAX = 16 /* more would need too many trials to tell */
};

bool coords_include(const struct space *space, size_t i)
{
    const struct param *param = &space->params[i];
    bool number = param->kind != PARAM_CHOICE || param->ordered;
    return number && param->when == NULL && space_cardinality(space, i) != 1;
}

static bool is_marked(const struct space *space, size_t i)
{
    return space->params[i].kind == PARAM_CHOICE && !coords_include(space, i);
}

void coords_init(struct coords *coords, const struct space *space)
{
    *coords = (struct coords){
        .axes = mem_alloc_array(space->len, sizeof(struct axis)),
        .least = mem_alloc_array(space->len, sizeof(double)),
        .stretch = mem_alloc_array(space->len, sizeof(double)),
    };
    for (size_t i = 0; i < space->len; i++) {
        if (coords_include(space, i)) {
            double levels = (double)space_cardinality(space, i);
            coords->least[coords->dims] =
                levels > 0 ? LEAST_OF_CELL / levels : LEAST_OF_RANGE;
            struct axis *axis = &coords->axes[coords->dims++];
            axis_init(axis, space, i);
            coords->stepped = coords->stepped || axis->kind == AXIS_STEPPED;
        }
    }
    coords->space = space;
    for (size_t i = 0; i < space->len; i++) {
        coords->marks += is_marked(space, i) ? space->params[i].items_len - 1 : 0;
    }
    coords->marks = coords->marks > MARKS_MAX ? 0 : coords->marks;
    coords_reset(coords);
}

void coords_one_hot(const struct coords *coords,
                    const struct history *history,
                    size_t row,
                    double *marks_out)
{
    const struct space *space = coords->space;
    size_t next = 0;
    for (size_t i = 0; coords->marks > 0 && i < space->len; i++) {
        for (size_t k = 1; is_marked(space, i) && k < space->params[i].items_len; k++) {
            marks_out[next++] = history->x[i][row] == (double)k ? 1 : 0;
        }
    }
}

void coords_reset(struct coords *coords)
{
    for (size_t k = 0; k < coords->dims; k++) {
        coords->stretch[k] = 1;
    }
}

void coords_fini(struct coords *coords)
{
    for (size_t k = 0; k < coords->dims; k++) {
        axis_fini(&coords->axes[k]);
    }
    mem_free(coords->axes);
    mem_free(coords->least);
    mem_free(coords->stretch);
}

bool coords_defined(const struct coords *coords,
                    const struct history *history,
                    size_t row)
{
    for (size_t k = 0; k < coords->dims; k++) {
        const struct axis *axis = &coords->axes[k];
        if (!axis_knows(axis, history->x[axis->param][row])) {
            return false;
        }
    }
    return true;
}

/* Arithmetic for many values at once, used for one. */
static double place_of(const struct axis *axis, double value)
{
    double lanes[SCORE_LANES];
    for (size_t i = 0; i < SCORE_LANES; i++) {
        lanes[i] = value;
    }
    axis_coordinates(axis, score_best(), SCORE_LANES, lanes, lanes);
    return MIN_OF(MAX_OF(lanes[0], 0), 1);
}

void coords_of(const struct coords *coords,
               const struct history *history,
               size_t row,
               double *at_out)
{
    for (size_t k = 0; k < coords->dims; k++) {
        const struct axis *axis = &coords->axes[k];
        at_out[k] = place_of(axis, history->x[axis->param][row]);
    }
}

void coords_snap(const struct coords *coords,
                 const struct evolution *evolution,
                 double *at)
{
    for (size_t k = 0; coords->stepped && k < coords->dims; k++) {
        const struct axis *axis = &coords->axes[k];
        if (axis->kind == AXIS_STEPPED) {
            double mean = evolution->mean[k];
            double tried = MAX_OF(mean + coords->stretch[k] * (at[k] - mean), 0);
            at[k] = place_of(axis, axis_value(axis, MIN_OF(tried, 1)));
        }
    }
}

void coords_put(const struct coords *coords, const double *at, double *x)
{
    for (size_t k = 0; k < coords->dims; k++) {
        x[coords->axes[k].param] = axis_value(&coords->axes[k], at[k]);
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
    double value = axis_value(axis, MIN_OF(MAX_OF(at, 0), 1));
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
    z = MIN_OF(MAX_OF(z, from), to);
    return MIN_OF(MAX_OF(mean + side * width * z, cell.low), cell.high);
}

void coords_spread(const struct coords *coords,
                   const struct evolution *evolution,
                   uint64_t seed,
                   uint64_t trial,
                   double *at)
{
    for (size_t k = 0; coords->stepped && k < coords->dims; k++) {
        const struct axis *axis = &coords->axes[k];
        if (axis->kind != AXIS_STEPPED) {
            continue;
        }
        double mean = evolution->mean[k];
        double stretch = coords->stretch[k];
        double width = stretch * evolution_width(evolution, k);
        struct str name = str_from(axis->space->params[axis->param].name);
        struct rng rng = rng_stream(seed, trial, name, RNG_SHIFT);
        double tried = draw_within(cell_at(axis, at[k]), mean, width, &rng);
        at[k] = mean + (tried - mean) / stretch;
    }
}

void coords_keep_margins(struct coords *coords, struct evolution *evolution)
{
    for (size_t k = 0; coords->stepped && k < coords->dims; k++) {
        if (coords->axes[k].kind == AXIS_STEPPED) {
            struct cell cell = cell_at(&coords->axes[k], evolution->mean[k]);
            double low = cell.low > EDGE ? cell.low : cell.high;
            double high = cell.high < 1 - EDGE ? cell.high : cell.low;
            margin_keep(evolution, k, low, high, &coords->stretch[k]);
        }
    }
}
