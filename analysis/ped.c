/* SPDX-License-Identifier: Apache-2.0 */
/* ped.c – kernel density estimates on a grid, their divergence, and its permutation
 * test. */
#include "analysis/internal.h"

#include <math.h>

#include "base/minmax.h"
#include "base/sort.h"
#include "core/spec/logscale.h"

#define CELLS_MAX 50
/* So that no cell is empty. */
#define DENSITY_MIN 1e-12
/* The rule of Scott for the width of kernels, and the least width. */
#define SCOTT     1.059
#define IQR_OF_SD 1.34
#define WIDTH_MIN (0.5 / 1.64)

struct ped_grid ped_grid_of(const struct param *param)
{
    double cells = CELLS_MAX;
    double range = param->high - param->low;
    if (param->kind == PARAM_CHOICE) {
        return (struct ped_grid){ (uint32_t)param->items_len, true };
    }
    double step = param->kind == PARAM_INT && param->step == 0 ? 1 : param->step;
    if (param->kind == PARAM_INT && param->log) {
        double doublings = 0;
        while (ldexp(1, (int)doublings) < range + 1) {
            doublings++;
        }
        cells = doublings + 1;
    } else if (step > 0) {
        cells = nearbyint(range / step) + 1;
    }
    cells = MIN_OF(cells, CELLS_MAX);
    return (struct ped_grid){ (uint32_t)cells, false };
}

uint32_t ped_cell(const struct param *param, struct ped_grid grid, double value)
{
    if (grid.choice || grid.cells < 2) {
        return grid.choice ? (uint32_t)value : 0;
    }
    if (param->log && value <= param->low) {
        return 0;
    }
    double low = param->log ? logscale_log(param->low) : param->low;
    double high = param->log ? logscale_log(param->high) : param->high;
    double gap = (high - low) / (grid.cells - 1);
    double from = (param->log ? logscale_log(value) : value) - gap / 2;
    double cell = ceil((from - low) / gap);
    cell = MAX_OF(cell, 0);
    return cell < grid.cells ? (uint32_t)cell : grid.cells - 1;
}

size_t ped_top(const double *values, size_t len, bool maximize, bool *top_out)
{
    AUTO_FREE double *sorted = mem_alloc_array(len + 1, sizeof *sorted);
    double sign = maximize ? -1 : 1;
    size_t tenth = (len + 9) / 10;
    size_t count = 0;
    for (size_t i = 0; i < len; i++) {
        sorted[i] = sign * values[i];
    }
    sort_doubles(sorted, len);
    size_t last = tenth > 2 ? tenth - 1 : 1;
    last = last < len ? last : len - 1;
    for (size_t i = 0; i < len; i++) {
        top_out[i] = sign * values[i] <= sorted[last];
        count += top_out[i];
    }
    return count;
}

static double normal_below(double z)
{
    return 0.5 * (1 + erf(z / sqrt(2.0)));
}

/* Width of the kernels of `total` rows. */
static double width_of(struct ped_grid grid, const uint32_t *counts, double total)
{
    double mean = 0;
    double squares = 0;
    double seen = 0;
    double low = -1;
    double high = -1;
    double last = 0;
    for (uint32_t i = 0; i < grid.cells; i++) {
        mean += i * (double)counts[i] / total;
    }
    for (uint32_t i = 0; i < grid.cells; i++) {
        if (counts[i] == 0) {
            continue;
        }
        squares += (i - mean) * (i - mean) * counts[i];
        seen += counts[i];
        last = i;
        low = low < 0 && seen >= floor(total / 4) ? i : low;
        high = high < 0 && seen > floor(total * 3 / 4) ? i : high;
    }
    high = high < 0 ? last : high;
    double sd = sqrt(squares / (total > 1 ? total - 1 : 1));
    double iqr = (high - low) / IQR_OF_SD;
    double width = SCOTT * (MIN_OF(iqr, sd)) * pow(total, -0.2);
    return MAX_OF(width, WIDTH_MIN);
}

static void density_of_numbers(struct ped_grid grid,
                               const uint32_t *counts,
                               double total,
                               double *out)
{
    double below[2 * CELLS_MAX]; /* the normal's mass up to each edge around its cell */
    int cells = (int)grid.cells;
    double width = width_of(grid, counts, total);
    for (int i = 0; i < 2 * cells; i++) {
        below[i] = normal_below((i - cells + 0.5) / width);
    }
    /* One wide kernel in the middle, for what was not tried. */
    double whole = normal_below(0.5) - normal_below(-0.5);
    double middle = (cells - 1) / 2.0;
    for (int g = 0; g < cells; g++) {
        out[g] = (normal_below((g + 0.5 - middle) / cells)
                  - normal_below((g - 0.5 - middle) / cells))
                 / whole;
    }
    for (int at = 0; at < cells; at++) {
        if (counts[at] == 0) {
            continue;
        }
        double share = counts[at] / (below[2 * cells - 1 - at] - below[cells - 1 - at]);
        for (int g = 0; g < cells; g++) {
            out[g] += share * (below[g - at + cells] - below[g - at + cells - 1]);
        }
    }
}

/* Density over the cells of rows counted by cell. */
static void ped_density(struct ped_grid grid, const uint32_t *counts, double *out)
{
    double total = 0;
    double kinds = 1;
    for (uint32_t i = 0; i < grid.cells; i++) {
        total += counts[i];
        kinds += counts[i] > 0 ? 1 : 0;
    }
    if (grid.choice) {
        double cells = grid.cells;
        for (uint32_t i = 0; i < grid.cells; i++) {
            out[i] = 1 / cells + (total / kinds + counts[i]) / (1 + cells / kinds);
        }
    } else {
        density_of_numbers(grid, counts, total, out);
    }
    for (uint32_t i = 0; i < grid.cells; i++) {
        out[i] = out[i] / (total + 1) + DENSITY_MIN;
    }
}

static double distance(const double *top, const double *all, uint32_t cells)
{
    double sum = 0;
    for (uint32_t i = 0; i < cells; i++) {
        double away = top[i] / all[i] - 1;
        sum += all[i] * away * away;
    }
    return sum;
}

struct ped ped_of(struct ped_grid grid,
                  const uint32_t *cells,
                  const bool *top,
                  size_t len,
                  const char *name)
{
    AUTO_FREE uint32_t *counts = mem_alloc_array(grid.cells, sizeof *counts);
    AUTO_FREE double *all = mem_alloc_array(grid.cells, sizeof *all);
    AUTO_FREE double *best = mem_alloc_array(grid.cells, sizeof *best);
    AUTO_FREE uint32_t *shuffled = mem_alloc_array(len + 1, sizeof *shuffled);
    struct rng rng = rng_stream(0, 0, str_from(name), RNG_ORDER);
    struct ped ped = {};
    size_t top_len = 0;
    for (size_t i = 0; i < len; i++) {
        counts[cells[i]]++;
        shuffled[i] = cells[i];
    }
    ped_density(grid, counts, all);
    memset(counts, 0, grid.cells * sizeof *counts);
    for (size_t i = 0; i < len; i++) {
        counts[cells[i]] += top[i] ? 1 : 0;
        top_len += top[i] ? 1 : 0;
    }
    ped_density(grid, counts, best);
    double found = distance(best, all, grid.cells);
    for (size_t n = 0; n < PED_SHUFFLES && len > 2; n++) {
        memset(counts, 0, grid.cells * sizeof *counts);
        for (size_t i = 0; i < top_len; i++) {
            size_t other = i + rng_below(&rng, len - i);
            uint32_t cell = shuffled[other];
            shuffled[other] = shuffled[i];
            shuffled[i] = cell;
            counts[cell]++;
        }
        ped_density(grid, counts, best);
        ped.beaten += distance(best, all, grid.cells) < found ? 1 : 0;
    }
    double share = len > 0 ? (double)top_len / (double)len : 0;
    ped.importance = len > 2 ? share * share * found : 0;
    return ped;
}
