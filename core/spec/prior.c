/* SPDX-License-Identifier: Apache-2.0 */
/* prior.c – quantiles of priors. */
#include "core/spec/prior.h"

#include <math.h>

#include "base/rng.h"
#include "core/spec/logscale.h"

#define DENSITY_AT_0 0.3989422804014327
/* Beyond so many deviations the probability is lost in rounding. */
#define Z_MAX 8.0

bool prior_in_space(const struct space *space)
{
    bool found = false;
    for (size_t i = 0; i < space->len && !found; i++) {
        found = prior_is_given(&space->params[i]);
    }
    return found;
}

/* By the series z + z³/3 + z⁵/(3·5) + …, because libm's erfc depends on the machine. */
double prior_cdf(const struct param *param, double v)
{
    double distance =
        param->log ? logscale_log(v) - logscale_log(param->center) : v - param->center;
    double z = fmax(-Z_MAX, fmin(Z_MAX, distance / param->sigma));
    double sum = 0;
    double term = z;
    for (int n = 3; sum + term != sum; n += 2) {
        sum += term;
        term *= z * z / n;
    }
    return 0.5 + sum * DENSITY_AT_0 * logscale_exp(-z * z / 2);
}

static double choice_at(const struct param *param, double u)
{
    double total = 0;
    for (size_t k = 0; k < param->items_len; k++) {
        total += param->weights[k];
    }
    size_t k = 0;
    for (double rest = u * total; k + 1 < param->items_len && rest >= param->weights[k];
         k++) {
        rest -= param->weights[k];
    }
    return (double)k;
}

double prior_value(const struct space *space, size_t i, double u)
{
    const struct param *param = &space->params[i];
    if (param->weights != nullptr) {
        return choice_at(param, u);
    }
    double margin =
        (param->step == 0 && param->kind == PARAM_INT ? 1 : param->step) / 2;
    double from = prior_cdf(param, param->low - margin);
    double to = prior_cdf(param, space_snap(space, i, param->high) + margin);
    double p = fmax(0x1p-53, fmin(1 - 0x1p-53, from + u * (to - from)));
    double distance = param->sigma * rng_normal_quantile(p);
    return space_snap(space, i,
                      param->log ? param->center * logscale_exp(distance)
                                 : param->center + distance);
}
