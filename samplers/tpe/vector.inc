/* SPDX-License-Identifier: Apache-2.0 */
/* vector.inc – vector types of VECTOR_BYTES bytes, and the exponential function. */
#include <stdint.h>

/* GCC's vectors may be read from arrays of their elements, at any element. */
typedef double vec __attribute__((vector_size(VECTOR_BYTES), aligned(8), may_alias));
typedef int64_t bits __attribute__((vector_size(VECTOR_BYTES), aligned(8), may_alias));
typedef uint64_t ubits __attribute__((vector_size(VECTOR_BYTES), aligned(8), may_alias));

#define SELECT(mask, a, b) ((vec)(((bits)(a) & (mask)) | ((bits)(b) & ~(mask))))
#define ALL(x)             ((vec){ 0 } + (x))

#define LN2_HIGH 6.93147180369123816490e-01
#define LN2_LOW  1.90821492927058770002e-10
#define LOG2_E   1.44269504088896338700
/* Adding and taking away 1.5 * 2^52 rounds to an integer, and leaves it in the low
 * bits.
 */
#define ROUNDER 6755399441055744.0

/* x := e^x for x <= 700; below -708 it counts as -708. */
static inline void exp_vec(vec *x)
{
    vec v = SELECT(*x < -708.0, ALL(-708.0), *x);
    vec shifted = v * LOG2_E + ROUNDER;
    vec k = shifted - ROUNDER;
    vec r = (v - k * LN2_HIGH) - k * LN2_LOW;
    vec sum = r * (1.0 / 479001600) + 1.0 / 39916800;
    sum = sum * r + 1.0 / 3628800;
    sum = sum * r + 1.0 / 362880;
    sum = sum * r + 1.0 / 40320;
    sum = sum * r + 1.0 / 5040;
    sum = sum * r + 1.0 / 720;
    sum = sum * r + 1.0 / 120;
    sum = sum * r + 1.0 / 24;
    sum = sum * r + 1.0 / 6;
    sum = sum * r + 0.5;
    sum = sum * r + 1.0;
    sum = sum * r + 1.0;
    *x = (vec)((ubits)sum + ((ubits)shifted << 52));
}
