/* SPDX-License-Identifier: Apache-2.0 */
/* minmax.h – the smaller or larger of two numbers. Unlike fmin and fmax, the functions
 * for doubles return `b` if either is NaN. */
#ifndef BASE_MINMAX_H
#define BASE_MINMAX_H

#include <stdint.h>

static inline uint64_t min_u64(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static inline int64_t min_i64(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

static inline int64_t max_i64(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

static inline double min_f64(double a, double b)
{
    return a < b ? a : b;
}

static inline double max_f64(double a, double b)
{
    return a > b ? a : b;
}

/* NaN stays NaN. */
static inline double clamp_f64(double v, double low, double high)
{
    return min_f64(high, max_f64(low, v));
}

#endif
