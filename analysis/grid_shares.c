/* SPDX-License-Identifier: Apache-2.0 */
/* grid_shares.c – checks that trials form a grid, and compares the means of its levels.
 */
#include "analysis/importance.h"

#include <math.h>

#include "core/states.h"

/* A parameter with more values is no axis of a small grid. */
#define LEVELS_MAX 128

struct levels {
    double x[LEVELS_MAX];
    double sums[LEVELS_MAX]; /* of the results' deviations from their mean */
    size_t len;
};

/* Returns the index of the value, which it adds if it is new; LEVELS_MAX: no room. */
static size_t level_of(struct levels *levels, double x)
{
    size_t at = 0;
    while (at < levels->len && levels->x[at] != x) {
        at++;
    }
    if (at == levels->len && at < LEVELS_MAX) {
        levels->x[levels->len++] = x;
    }
    return at;
}

struct grid {
    const struct trials *trials;
    const struct counted *counted;
    double mean;
    size_t *cells; /* of each counted trial, over the axes so far */
    size_t size;   /* the number of cells */
    size_t axes;
};

static double result_at(const struct grid *grid, size_t i)
{
    return clip_value(&grid->counted->clip,
                      grid->trials->values[grid->counted->rows[i]]);
}

/* Adds a parameter as an axis, and returns the sum of squares of its effect; NaN: the
 * trials form no grid. */
static double add_axis(struct grid *grid, size_t param)
{
    const struct trials *trials = grid->trials;
    size_t len = grid->counted->len;
    struct levels levels = { .len = 0 };
    for (size_t i = 0; i < len; i++) {
        size_t row = grid->counted->rows[i];
        double x = trials->x[row * trials->space->len + param];
        size_t level = level_of(&levels, x);
        if (isnan(x) || level == LEVELS_MAX || grid->size * levels.len > len) {
            return (double)NAN;
        }
        levels.sums[level] += result_at(grid, i) - grid->mean;
        grid->cells[i] += grid->size * level;
    }
    grid->size *= levels.len;
    grid->axes += levels.len > 1 ? 1 : 0;
    double squares = 0;
    for (size_t level = 0; level < levels.len && levels.len > 1; level++) {
        squares += levels.sums[level] * levels.sums[level];
    }
    return squares * (double)levels.len / (double)len;
}

/* There are at most as many cells as trials, so distinct cells fill the grid. */
static bool has_distinct_cells(const struct grid *grid)
{
    AUTO_FREE bool *seen = mem_alloc_array(grid->size + 1, sizeof *seen);
    for (size_t i = 0; i < grid->counted->len; i++) {
        if (seen[grid->cells[i]]) {
            return false;
        }
        seen[grid->cells[i]] = true;
    }
    return true;
}

bool grid_is_complete(const struct trials *trials, const struct counted *counted)
{
    AUTO_FREE size_t *cells = mem_alloc_array(counted->len + 1, sizeof *cells);
    struct grid grid = { trials, counted, .cells = cells, .size = 1 };
    bool valid = counted->len == counted->all;
    for (size_t i = 0; i < counted->len && valid; i++) {
        valid = trials->states[counted->rows[i]] == TRIAL_FINISHED;
    }
    for (size_t param = 0; param < trials->space->len && valid; param++) {
        valid = !isnan(add_axis(&grid, param));
    }
    return valid && has_distinct_cells(&grid);
}

bool grid_shares(const struct trials *trials,
                 const struct counted *counted,
                 double *shares_out)
{
    AUTO_FREE size_t *cells = mem_alloc_array(counted->len + 1, sizeof *cells);
    struct grid grid = { trials, counted, .cells = cells, .size = 1 };
    double first = counted->len > 0 ? result_at(&grid, 0) : 0;
    double total = 0;
    for (size_t i = 0; i < counted->len; i++) {
        grid.mean += (result_at(&grid, i) - first) / (double)counted->len;
    }
    grid.mean += first; /* exact if all results are equal */
    for (size_t i = 0; i < counted->len; i++) {
        double deviation = result_at(&grid, i) - grid.mean;
        total += deviation * deviation;
    }
    bool valid = total > 0 && isfinite(total);
    for (size_t param = 0; param < trials->space->len && valid; param++) {
        shares_out[param] = add_axis(&grid, param) / total;
        valid = !isnan(shares_out[param]);
    }
    return valid && grid.axes > 1 && grid_is_complete(trials, counted);
}
