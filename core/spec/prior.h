/* SPDX-License-Identifier: Apache-2.0 */
/* prior.h – draws from a parameter's prior: weights of choices, or a normal
 * distribution that is truncated to the range. On a log scale the logarithm is normal,
 * `center` is the median and `sigma` is in natural logarithms. Results have the same
 * bits everywhere. */
#ifndef CORE_SPEC_PRIOR_H
#define CORE_SPEC_PRIOR_H

#include "core/spec/space.h"

static inline bool prior_is_given(const struct param *param)
{
    return param->sigma > 0 || param->weights != nullptr;
}

/* Whether some parameter has one. */
bool prior_in_space(const struct space *space);

/* The probability of a value below v before the normal distribution is truncated. */
double prior_cdf(const struct param *param, double v);

/* The legal internal value at the quantile u, in [0, 1), of parameter i's prior. A
 * stepped value has the probability of all numbers that round to it. */
double prior_value(const struct space *space, size_t i, double u);

#endif
