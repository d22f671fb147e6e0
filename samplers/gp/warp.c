/* SPDX-License-Identifier: Apache-2.0 */
/* warp.c – output warping.
 *
 * Losses are often skewed, and a few terrible ones would make all others look alike.
 * Values worse than the median are compressed by a logarithm. A power transform, chosen
 * by maximum likelihood, then makes them closer to normal (Yeo and Johnson, "A new
 * family of power transformations to improve normality or symmetry", 2000). */
#include "samplers/gp/internal.h"

#include <math.h>

#include "base/minmax.h"
#include "base/sort.h"
#include "core/spec/logscale.h"

enum {
    /* Powers are counted in such parts of 1. */
    POWER_PARTS = 32,
    POWER_LEAST = -2 * POWER_PARTS,
    POWER_MOST = 4 * POWER_PARTS
};

struct shift {
    double mean, size; /* size 0: all values were equal */
};

static struct shift standardise(size_t len, double *values)
{
    double sum = 0;
    for (size_t i = 0; i < len; i++) {
        sum += values[i];
    }
    struct shift shift = { .mean = sum / (double)len };
    double squares = 0;
    for (size_t i = 0; i < len; i++) {
        values[i] -= shift.mean;
        squares += values[i] * values[i];
    }
    shift.size = sqrt(squares / (double)len);
    for (size_t i = 0; i < len; i++) {
        values[i] = shift.size > 1e-10 ? values[i] / shift.size : 0;
    }
    return shift;
}

static void press_worse(size_t len, double *targets)
{
    double middle = median_of(targets, len);
    double most = targets[0];
    for (size_t i = 1; i < len; i++) {
        most = MAX_OF(targets[i], most);
    }
    double size = most - middle > 0 ? most - middle : 1;
    for (size_t i = 0; i < len; i++) {
        double z = (targets[i] - middle) / size;
        z = MAX_OF(-1e300, z);
        targets[i] = z < 0 ? -logscale_log(1 - z) : z;
    }
}

/* ---- power ---- */

/* Yeo and Johnson's transform of a value with this ln(1 + |value|). */
static double powered(double value, double log, int power)
{
    double by = (double)power / POWER_PARTS;
    by = value >= 0 ? by : 2 - by;
    double size = by == 0 ? log : (logscale_exp(by * log) - 1) / by;
    return value >= 0 ? size : -size;
}

struct powers {
    size_t len;
    const double *values;
    double *logs;
    double stretch; /* the sum of all logs, those of negative values negated */
};

static double likelihood(const struct powers *powers, int power)
{
    double sum = 0;
    double squares = 0;
    for (size_t i = 0; i < powers->len; i++) {
        double v = powered(powers->values[i], powers->logs[i], power);
        sum += v;
        squares += v * v;
    }
    double len = (double)powers->len;
    double variance = squares / len - sum / len * (sum / len);
    return -0.5 * len * logscale_log(MAX_OF(variance, 1e-12))
           + ((double)power / POWER_PARTS - 1) * powers->stretch;
}

/* Smaller and smaller steps to where it is more likely. */
static int best_power(const struct powers *powers)
{
    int best = POWER_PARTS;
    double most = likelihood(powers, best);
    for (int step = POWER_PARTS; step > 0; step /= 2) {
        for (int way = -1; way <= 1; way += 2) {
            int next = best + way * step;
            double there = next < POWER_LEAST || next > POWER_MOST
                               ? -HUGE_VAL
                               : likelihood(powers, next);
            while (there > most) {
                most = there;
                best = next;
                next += way * step;
                there = next < POWER_LEAST || next > POWER_MOST
                            ? -HUGE_VAL
                            : likelihood(powers, next);
            }
        }
    }
    return best;
}

static void make_normal(size_t len, double *values)
{
    double *AUTO_FREE logs = mem_alloc_array(len, sizeof *logs);
    struct powers powers = { .len = len, .values = values, .logs = logs };
    for (size_t i = 0; i < len; i++) {
        logs[i] = logscale_log(1 + fabs(values[i]));
        powers.stretch += values[i] >= 0 ? logs[i] : -logs[i];
    }
    int power = best_power(&powers);
    for (size_t i = 0; i < len; i++) {
        values[i] = powered(values[i], logs[i], power);
    }
}

/* ---- the whole ---- */

/* Where compression starts, in median distances from the best value. */
#define FAR 3.0

void warp_objective(size_t len, double *targets)
{
    press_worse(len, targets);
    if (standardise(len, targets).size > 0) {
        make_normal(len, targets);
        (void)standardise(len, targets);
    }
}

/* Warping would distort the trade-off between objectives, so this is linear except for
 * outliers. */
void warp_pareto(size_t len, double *targets)
{
    double most = targets[0];
    for (size_t i = 1; i < len; i++) {
        most = MAX_OF(targets[i], most);
    }
    double *AUTO_FREE far = mem_alloc_array(len, sizeof *far);
    size_t far_len = 0;
    for (size_t i = 0; i < len; i++) {
        far[far_len] = most - targets[i];
        far_len += targets[i] < most;
    }
    double size = far_len > 0 ? median_of(far, far_len) : 1;
    for (size_t i = 0; i < len; i++) {
        double z = (most - targets[i]) / size / FAR;
        targets[i] = z > 1 ? -1 - logscale_log(MIN_OF(z, 1e300)) : -z;
    }
    (void)standardise(len, targets);
}

double warp_constraint(size_t len, double *slack)
{
    double *AUTO_FREE sizes = mem_alloc_array(len, sizeof *sizes);
    for (size_t i = 0; i < len; i++) {
        sizes[i] = fabs(slack[i]);
    }
    double size = median_of(sizes, len);
    size = size > 0 ? size : 1;
    for (size_t i = 0; i < len; i++) {
        double far = MIN_OF(sizes[i] / size, 1e300);
        slack[i] = slack[i] < 0 ? -logscale_log(1 + far) : logscale_log(1 + far);
    }
    struct shift shift = standardise(len, slack);
    return shift.size > 1e-10 ? -shift.mean / shift.size : -shift.mean;
}
