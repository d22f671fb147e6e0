/* SPDX-License-Identifier: Apache-2.0 */
/* levels.c – rounds quantiles to contour levels. */
#include "figure/internal.h"

#include <math.h>

#include "base/minmax.h"
#include "base/sort.h"

/* How far a level may move from its quantile, as a fraction of a band. */
#define LEEWAY        0.35
#define OVERSHOOT_MAX 4
/* As for axes: beyond these bounds, rounding would overflow or divide by 0. */
#define MAGNITUDE_MIN 1e-290
#define MAGNITUDE_MAX 1e300
/* Labels have too few digits to tell closer levels apart. */
#define RELATIVE_GAP_MIN 1e-11

/* The number in [low, high] with the fewest digits, and among those the nearest to
 * `value`. Six digits suffice if the interval is empty. */
static double roundest(double value, double low, double high)
{
    if (low <= 0 && high >= 0) {
        return 0;
    }
    double unit = pow(10, floor(log10(MAX_OF(fabs(low), fabs(high)))));
    for (int digits = 1; digits < 13; digits++) {
        for (int parts = 1; parts <= 2; parts++) {
            double step = unit / parts;
            double first = ceil(low / step - 1e-9);
            double last = floor(high / step + 1e-9);
            if (first <= last) {
                return clamp_f64(round(value / step), first, last) * step;
            }
        }
        if (digits == 6 && low == high) {
            return round(value / unit) * unit;
        }
        unit /= 10;
    }
    return value;
}

static bool is_above(double value, double bound)
{
    return value - bound > fabs(bound) * RELATIVE_GAP_MIN;
}

static void add_bound(struct levels *levels, double bound)
{
    if (is_above(bound, levels->bounds[levels->bands])) {
        levels->bounds[++levels->bands] = bound;
    }
}

static struct levels levels_of_sorted(const double *sorted, size_t len)
{
    double least = sorted[0];
    double most = sorted[len - 1];
    if (!is_above(most, least)) {
        double only = roundest(least, least, least);
        return (struct levels){ .bands = 1, .bounds = { only, only } };
    }
    size_t bands = (size_t)MIN_OF(len, LEVELS_BANDS_MAX);
    double width = 100.0 / (double)bands; /* in percent */
    double slack = (most - least) / LEVELS_BANDS_MAX;
    double below = percentile_of_sorted(sorted, len, width) - least;
    double above = most - percentile_of_sorted(sorted, len, 100 - width);
    below = LEEWAY * (below > 0 ? MIN_OF(below, slack) : slack);
    above = LEEWAY * (above > 0 ? MIN_OF(above, slack) : slack);
    struct levels levels = { .bounds = { roundest(least, least - below, least) } };
    for (size_t i = 1; i < bands; i++) {
        double at = (double)i * width;
        double value = percentile_of_sorted(sorted, len, at);
        double low = percentile_of_sorted(sorted, len, at - LEEWAY * width);
        double high = percentile_of_sorted(sorted, len, at + LEEWAY * width);
        double bound = roundest(value, low, high);
        if (is_above(bound, least) && is_above(most, bound)) {
            add_bound(&levels, bound);
        }
    }
    if (levels.bands == 0) { /* nearly all values are equal */
        add_bound(&levels, roundest(least / 2 + most / 2, least + slack, most - slack));
    }
    levels.bounds[++levels.bands] = roundest(most, most, most + above);
    return levels;
}

static double representable(double value)
{
    return fabs(value) < MAGNITUDE_MIN
               ? 0
               : clamp_f64(value, -MAGNITUDE_MAX, MAGNITUDE_MAX);
}

struct levels levels_of(const struct figure_surface *surface)
{
    AUTO_FREE double *sorted = mem_alloc_array(surface->samples.len, sizeof *sorted);
    size_t len = 0;
    for (size_t i = 0; i < surface->samples.len; i++) {
        if (isfinite(surface->samples.ptr[i].value)) {
            sorted[len++] = representable(surface->samples.ptr[i].value);
        }
    }
    sort_doubles(sorted, len);
    return len > 0 ? levels_of_sorted(sorted, len) : (struct levels){ .bands = 0 };
}

/* How far a value lies in an outer band, in bands. */
static double overshoot(double distance, double own_range, double inner_range)
{
    return MIN_OF(log2(1 + distance / MIN_OF(own_range, inner_range)), OVERSHOOT_MAX);
}

double levels_position(const struct levels *levels, double value)
{
    const double *bounds = levels->bounds;
    size_t last = levels->bands - 1;
    if (last == 0) {
        return 0.5;
    }
    if (value < bounds[1]) {
        return 1
               - overshoot(bounds[1] - value, bounds[1] - bounds[0],
                           bounds[2] - bounds[1]);
    }
    if (value >= bounds[last]) {
        return (double)last
               + overshoot(value - bounds[last], bounds[last + 1] - bounds[last],
                           bounds[last] - bounds[last - 1]);
    }
    size_t band = 1;
    while (value >= bounds[band + 1]) {
        band++;
    }
    return (double)band + (value - bounds[band]) / (bounds[band + 1] - bounds[band]);
}
