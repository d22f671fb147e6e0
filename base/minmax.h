/* SPDX-License-Identifier: Apache-2.0 */
/* minmax.h – the smaller and the larger of two values, each of which is evaluated once.
 *
 * The result has the type of `a < b ? a : b`, and is `b` if either is NaN. MIN and MAX
 * are taken by <sys/param.h>, which libuv includes. */
#ifndef BASE_MINMAX_H
#define BASE_MINMAX_H

#define MIN_OF(a, b) MINMAX_COUNTED(a, <, b, __COUNTER__)
#define MAX_OF(a, b) MINMAX_COUNTED(a, >, b, __COUNTER__)

/* Nested calls need variables of their own. */
#define MINMAX_COUNTED(a, op, b, n) MINMAX_NAMED(a, op, b, n)
#define MINMAX_NAMED(a, op, b, n)                                                      \
    __extension__({                                                                    \
        typeof(1 ? (a) : (b)) first_##n = (a);                                         \
        typeof(first_##n) second_##n = (b);                                            \
        first_##n op second_##n ? first_##n : second_##n;                              \
    })

/* NaN stays NaN. */
static inline double clamp_f64(double v, double low, double high)
{
    return MIN_OF(high, MAX_OF(low, v));
}

#endif
