/* SPDX-License-Identifier: Apache-2.0 */
/* acquisition.c – expected improvements.
 * Owns nothing. Knows how expectations of several things join: their models are
 * independent, so they multiply. Does not know where points come from. */
#include "samplers/gp/acquisition.h"

#include <math.h>
#include <string.h>

#include "base/mem.h"
#include "core/spec/logscale.h"
#include "core/spec/results.h"
#include "samplers/gp/augmented_ei.h"
#include "samplers/gp/log_ei.h"

/* Of the means and deviations of all that is sought; `slopes` are by these. */
static double promise_of(const struct promise *promise,
                         const struct expected *expected,
                         struct expected *slopes)
{
    double log = 0;
    memset(slopes, 0, promise->objectives * sizeof *slopes);
    if (promise->best > -HUGE_VAL && promise->objectives > 1) {
        log = ray_gain(promise->ray, expected, slopes);
    } else if (promise->best > -HUGE_VAL) {
        double size = expected[0].deviation;
        struct excess above = excess_at((expected[0].mean - promise->best) / size);
        double slope = 0;
        log = above.log + logscale_log(size)
              + news_log(size, promise->processes->noise, &slope);
        slopes[0].mean = above.by_mean / size;
        slopes[0].deviation = above.by_deviation / size + slope;
    }
    expected += promise->objectives;
    slopes += promise->objectives;
    for (size_t k = 0; k < promise->constraints; k++) {
        double slope = 0;
        double z = (expected[k].mean - promise->holds[k]) / expected[k].deviation;
        log += excess_log_below(z, &slope);
        slopes[k].mean = slope / expected[k].deviation;
        slopes[k].deviation = -z * slope / expected[k].deviation;
    }
    return log;
}

double promise_at(const struct promise *promise, const double *place, double *slope_out)
{
    struct expected expected[RESULTS_MAX] = { { 0 } };
    struct expected by[RESULTS_MAX];
    size_t sought = promise->objectives + promise->constraints;
    size_t dims = promise->processes->dims;
    size_t numbers = promise->processes->points.numbers;
    double *AUTO_FREE slopes = mem_alloc_array(2 * sought * dims, sizeof *slopes);
    for (size_t k = 0; k < sought; k++) {
        double *slope = slopes + 2 * k * dims;
        expected[k] = process_at(&promise->processes[k], place, slope, slope + dims);
    }
    double log = promise_of(promise, expected, by);
    memset(slope_out, 0, numbers * sizeof *slope_out);
    for (size_t k = 0; k < sought; k++) {
        const double *slope = slopes + 2 * k * dims;
        for (size_t d = 0; d < numbers; d++) {
            slope_out[d] += by[k].mean * slope[d] + by[k].deviation * slope[dims + d];
        }
    }
    return log;
}

void promise_at_many(const struct promise *promise,
                     size_t n,
                     struct matrix places,
                     double *out)
{
    struct expected expected[RESULTS_MAX] = { { 0 } };
    struct expected by[RESULTS_MAX];
    size_t sought = promise->objectives + promise->constraints;
    struct expected *AUTO_FREE all = mem_alloc_array(sought * n, sizeof *all);
    for (size_t k = 0; k < sought; k++) {
        process_at_many(&promise->processes[k], n, places, all + k * n);
    }
    for (size_t i = 0; i < n; i++) {
        for (size_t k = 0; k < sought; k++) {
            expected[k] = all[k * n + i];
        }
        out[i] = promise_of(promise, expected, by);
    }
}
