/* SPDX-License-Identifier: Apache-2.0 */
/* statistics.c – accumulates a mean and a deviation. */
#include "store/query/results/statistics.h"

#include <math.h>

void statistics_add(struct statistics *stats, double value)
{
    stats->min = stats->count == 0 || value < stats->min ? value : stats->min;
    stats->max = stats->count == 0 || value > stats->max ? value : stats->max;
    stats->count++;
    if (isfinite(value)) {
        double delta = value - stats->mean;
        stats->mean += delta / (double)++stats->finite;
        stats->squares += delta * (value - stats->mean);
    }
}

double statistics_mean(const struct statistics *stats)
{
    /* The sum of the extremes is their infinity, or NaN if there are both. */
    return stats->finite < stats->count ? stats->min + stats->max : stats->mean;
}

double statistics_std(const struct statistics *stats)
{
    return stats->count < 2 || stats->finite < stats->count
               ? (double)NAN
               : sqrt(stats->squares / (double)(stats->count - 1));
}

json_t *statistics_deviation(const struct statistics *stats)
{
    return stats->count < 2 ? json_null() : json_f64(statistics_std(stats));
}
