/* SPDX-License-Identifier: Apache-2.0 */
/* acquisition.c – combines expected improvement and feasibility. The models of the
 * outputs are independent, so their factors multiply. */
#include "samplers/gp/gp.h"

#include <math.h>

#include "core/spec/logscale.h"
#include "core/spec/results.h"
#include "samplers/gp/internal.h"

/* The value for the predictions of all outputs; `slopes` are the derivatives by these.
 */
static double acquisition_of(const struct acquisition *acquisition,
                             const struct gp_prediction *expected,
                             struct gp_prediction *slopes)
{
    double log = 0;
    memset(slopes, 0, acquisition->objectives * sizeof *slopes);
    if (acquisition->best > -HUGE_VAL && acquisition->objectives > 1) {
        log = ray_gain(acquisition->ray, expected, slopes);
    } else if (acquisition->best > -HUGE_VAL) {
        double size = expected[0].deviation;
        struct log_ei above = log_ei_at((expected[0].mean - acquisition->best) / size);
        double slope = 0;
        log = above.log + logscale_log(size)
              + augmented_ei_log_factor(size, acquisition->processes->noise, &slope);
        slopes[0].mean = above.by_mean / size;
        slopes[0].deviation = above.by_deviation / size + slope;
    }
    expected += acquisition->objectives;
    slopes += acquisition->objectives;
    for (size_t k = 0; k < acquisition->constraints; k++) {
        double slope = 0;
        double z =
            (expected[k].mean - acquisition->thresholds[k]) / expected[k].deviation;
        log += log_normal_cdf(z, &slope);
        slopes[k].mean = slope / expected[k].deviation;
        slopes[k].deviation = -z * slope / expected[k].deviation;
    }
    return log;
}

double acquisition_at(const struct acquisition *acquisition,
                      const double *place,
                      double *slope_out)
{
    struct gp_prediction expected[RESULTS_MAX] = { { 0 } };
    struct gp_prediction by[RESULTS_MAX];
    size_t output = acquisition->objectives + acquisition->constraints;
    size_t dims = acquisition->processes->dims;
    size_t numbers = acquisition->processes->points.numbers;
    double *AUTO_FREE slopes = mem_alloc_array(2 * output * dims, sizeof *slopes);
    for (size_t k = 0; k < output; k++) {
        double *slope = slopes + 2 * k * dims;
        expected[k] =
            process_at(&acquisition->processes[k], place, slope, slope + dims);
    }
    double log = acquisition_of(acquisition, expected, by);
    memset(slope_out, 0, numbers * sizeof *slope_out);
    for (size_t k = 0; k < output; k++) {
        const double *slope = slopes + 2 * k * dims;
        for (size_t d = 0; d < numbers; d++) {
            slope_out[d] += by[k].mean * slope[d] + by[k].deviation * slope[dims + d];
        }
    }
    return log;
}

void acquisition_at_many(const struct acquisition *acquisition,
                         size_t n,
                         struct matrix places,
                         double *out)
{
    struct gp_prediction expected[RESULTS_MAX] = { { 0 } };
    struct gp_prediction by[RESULTS_MAX];
    size_t output = acquisition->objectives + acquisition->constraints;
    struct gp_prediction *AUTO_FREE all = mem_alloc_array(output * n, sizeof *all);
    for (size_t k = 0; k < output; k++) {
        process_at_many(&acquisition->processes[k], n, places, all + k * n);
    }
    for (size_t i = 0; i < n; i++) {
        for (size_t k = 0; k < output; k++) {
            expected[k] = all[k * n + i];
        }
        out[i] = acquisition_of(acquisition, expected, by);
    }
}
