/* SPDX-License-Identifier: Apache-2.0 */
/* score_body.inc – the functions of struct score_ops for one processor variant.
 * Included once by each score_*.c, which defines SCORE_NAME, SCORE_OPS and SCORE_BYTES,
 * the size of the processor's registers. It does not change results: values are
 * computed one by one whatever lies beside them, and the only sum across kernels goes
 * through SCORE_LANES accumulators. No function takes or gives a vector by value. */
#include "samplers/tpe/score.h"

#include "core/spec/logscale.h"

enum {
    WIDTH = SCORE_BYTES / sizeof(double),
    POINTS = 8 /* taken through the kernels together */
};

#define VECTOR_BYTES SCORE_BYTES
#include "samplers/tpe/vector.inc"

#define SQRT_2   1.41421356237309504880
/* 1 / sqrt(2 pi) */
#define DENSITY_0 3.98942280401432677940e-01

/* x := ln x; below 2.3e-308 it counts as that. As logscale_log. */
static inline void log_vec(vec *x)
{
    vec v = SELECT(*x < 2.3e-308, ALL(2.3e-308), *x);
    ubits exponent = ((ubits)v >> 52) | UINT64_C(0x4330000000000000);
    vec k = (vec)exponent - (4503599627370496.0 + 1023.0);
    vec m =
        (vec)(((ubits)v & UINT64_C(0xFFFFFFFFFFFFF)) | UINT64_C(0x3FF0000000000000));
    bits high = m >= SQRT_2;
    m = SELECT(high, m * 0.5, m);
    k = SELECT(high, k + 1.0, k);
    vec t = (m - 1.0) / (m + 1.0);
    vec square = t * t;
    vec sum = square * (1.0 / 23) + 1.0 / 21;
    sum = sum * square + 1.0 / 19;
    sum = sum * square + 1.0 / 17;
    sum = sum * square + 1.0 / 15;
    sum = sum * square + 1.0 / 13;
    sum = sum * square + 1.0 / 11;
    sum = sum * square + 1.0 / 9;
    sum = sum * square + 1.0 / 7;
    sum = sum * square + 1.0 / 5;
    sum = sum * square + 1.0 / 3;
    sum = sum * square;
    *x = k * LN2_HIGH + (2.0 * t + (2.0 * t * sum + k * LN2_LOW));
}

/* p := the normal mass above p divided by e^(-p^2/2), p >= 0. The factor (1 + p) makes
 * it a smooth function of u = (p - 5) / (p + 5); the polynomial is its Chebyshev series
 * of 23 terms in u, written out; relative error 5e-16. */
static inline void tail_vec(vec *p)
{
    vec v = SELECT(*p > 1e100, ALL(1e100), *p);
    vec below = v + 5.0;
    vec beside = v + 1.0;
    vec inverse = 1.0 / (below * beside);
    vec u = (v - 5.0) * beside * inverse;
    vec sum = u * -2.82207722906298645e-10 + 2.20706527174597740e-09;
    sum = sum * u + 3.62737316340120090e-09;
    sum = sum * u - 2.54667816805072016e-08;
    sum = sum * u - 2.62862050898987537e-08;
    sum = sum * u + 1.88461638075424678e-07;
    sum = sum * u + 1.27878221820937010e-07;
    sum = sum * u - 1.30045492617990181e-06;
    sum = sum * u - 7.03464468353710141e-08;
    sum = sum * u + 9.05574503707272134e-06;
    sum = sum * u - 9.89609775927978178e-06;
    sum = sum * u - 5.36060212509195232e-05;
    sum = sum * u + 1.82334145116438430e-04;
    sum = sum * u + 7.79121440702918992e-06;
    sum = sum * u - 1.67607234455447005e-03;
    sum = sum * u + 6.52200072523424247e-03;
    sum = sum * u - 1.51704154025148630e-02;
    sum = sum * u + 2.45369632388911241e-02;
    sum = sum * u - 2.64010429663083072e-02;
    sum = sum * u + 1.00023523854135179e-02;
    sum = sum * u + 3.10303684259637079e-02;
    sum = sum * u - 9.15522818340111233e-02;
    sum = sum * u + 4.61515829850037751e-01;
    *p = sum * below * inverse;
}

static void log_many(size_t n, const double *x, double *out)
{
    for (size_t i = 0; i < n; i += WIDTH) {
        vec v = *(const vec *)(x + i);
        log_vec(&v);
        *(vec *)(out + i) = v;
    }
}

static void scale_many(size_t n, double from, double shrink, double *x)
{
    for (size_t i = 0; i < n; i += WIDTH) {
        vec v = (0.5 * *(const vec *)(x + i) - from) * shrink;
        v = SELECT(v < -SCORE_FAR, ALL((double)-SCORE_FAR), v);
        v = SELECT(v > SCORE_FAR, ALL((double)SCORE_FAR), v);
        *(vec *)(x + i) = v;
    }
}

static void ndtr_many(size_t n, const double *x, double *out)
{
    for (size_t i = 0; i < n; i += WIDTH) {
        vec v = *(const vec *)(x + i);
        bits negative = v < 0.0;
        vec distance = SELECT(negative, -v, v);
        vec mass = -0.5 * distance * distance;
        exp_vec(&mass);
        tail_vec(&distance);
        mass = mass * distance;
        *(vec *)(out + i) = SELECT(negative, mass, 1.0 - mass);
    }
}

/* With a the end nearer 0 and b the other, mirrored so that b > 0: both above 0 gives
 * Q(a) - Q(b), with e^(-a^2/2) taken out; else 1 - Q(-a) - Q(b). Narrow intervals have
 * the density in their middle times their width, corrected to second order. */
static inline void log_mass_vec(const vec *low, const vec *high, vec *out)
{
    bits left = *low + *high < 0.0;
    vec a = SELECT(left, -*high, *low);
    vec b = SELECT(left, -*low, *high);
    vec width = b - a;
    vec middle = 0.5 * (a + b);
    bits tail = a >= 0.0;
    vec near = SELECT(tail, a, -a);
    vec square = -0.5 * near * near;
    vec drop = SELECT(tail, -width * middle, -0.5 * b * b);
    vec scale = SELECT(tail, ALL(0.0), square);
    exp_vec(&drop);
    exp_vec(&scale);
    vec far = b;
    tail_vec(&near);
    tail_vec(&far);
    vec mass = scale * near;
    mass = SELECT(tail, mass, 1.0 - mass) - drop * far;
    vec narrow_mass = DENSITY_0 * width
                      * (1.0 + width * width * (middle * middle - 1.0) * (1.0 / 24));
    bits narrow = width < 1e-5;
    mass = SELECT(narrow, narrow_mass, mass);
    log_vec(&mass);
    vec offset = SELECT(tail, square, ALL(0.0));
    offset = SELECT(narrow, -0.5 * middle * middle, offset);
    *out = mass + offset;
}

static void log_mass_many(size_t n, const double *low, const double *high, double *out)
{
    for (size_t i = 0; i < n; i += WIDTH) {
        vec mass;
        log_mass_vec((const vec *)(low + i), (const vec *)(high + i), &mass);
        *(vec *)(out + i) = mass;
    }
}

/* sum := sum + ((x - mean) / width)^2 */
#define ADD_SQUARE(sum, x)                                                             \
    do {                                                                               \
        vec t = ((x)-mean) * inverse;                                                  \
        (sum) = (sum) + t * t;                                                         \
    } while (0)

/* WIDTH kernels at POINTS points, whose sums stay in registers. `at` holds the kernels'
 * means of dimension 0; base and out are theirs too. */
static inline void gauss_points(const struct score_kernels *kernels,
                                const double *at,
                                const double *x,
                                const double *base,
                                double *out)
{
    size_t len = kernels->active_len;
    vec sum0 = ALL(0.0);
    vec sum1 = ALL(0.0);
    vec sum2 = ALL(0.0);
    vec sum3 = ALL(0.0);
    vec sum4 = ALL(0.0);
    vec sum5 = ALL(0.0);
    vec sum6 = ALL(0.0);
    vec sum7 = ALL(0.0);
    for (size_t i = 0; i < len; i++) {
        const double *kernel = at + (size_t)kernels->active[i] * 2 * SCORE_LANES;
        vec mean = *(const vec *)kernel;
        vec inverse = *(const vec *)(kernel + SCORE_LANES);
        ADD_SQUARE(sum0, x[i]);
        ADD_SQUARE(sum1, x[len + i]);
        ADD_SQUARE(sum2, x[2 * len + i]);
        ADD_SQUARE(sum3, x[3 * len + i]);
        ADD_SQUARE(sum4, x[4 * len + i]);
        ADD_SQUARE(sum5, x[5 * len + i]);
        ADD_SQUARE(sum6, x[6 * len + i]);
        ADD_SQUARE(sum7, x[7 * len + i]);
    }
    vec from = *(const vec *)base;
    *(vec *)out = from - 0.5 * sum0;
    *(vec *)(out + kernels->len) = from - 0.5 * sum1;
    *(vec *)(out + 2 * kernels->len) = from - 0.5 * sum2;
    *(vec *)(out + 3 * kernels->len) = from - 0.5 * sum3;
    *(vec *)(out + 4 * kernels->len) = from - 0.5 * sum4;
    *(vec *)(out + 5 * kernels->len) = from - 0.5 * sum5;
    *(vec *)(out + 6 * kernels->len) = from - 0.5 * sum6;
    *(vec *)(out + 7 * kernels->len) = from - 0.5 * sum7;
}

static inline void gauss_point(const struct score_kernels *kernels,
                               const double *at,
                               const double *x,
                               const double *base,
                               double *out)
{
    vec sum = ALL(0.0);
    for (size_t i = 0; i < kernels->active_len; i++) {
        const double *kernel = at + (size_t)kernels->active[i] * 2 * SCORE_LANES;
        vec mean = *(const vec *)kernel;
        vec inverse = *(const vec *)(kernel + SCORE_LANES);
        ADD_SQUARE(sum, x[i]);
    }
    *(vec *)out = *(const vec *)base - 0.5 * sum;
}

static void
gauss_many(const struct score_kernels *kernels, size_t n, const double *x, double *out)
{
    size_t whole = n - n % POINTS;
    size_t step = kernels->active_len;
    for (size_t k = 0; k < kernels->len; k += WIDTH) {
        size_t block = k / SCORE_LANES * kernels->dims * 2 * SCORE_LANES;
        const double *at = kernels->blocks + block + k % SCORE_LANES;
        const double *base = kernels->base + k;
        for (size_t p = 0; p < whole; p += POINTS) {
            gauss_points(kernels, at, x + p * step, base, out + p * kernels->len + k);
        }
        for (size_t p = whole; p < n; p++) {
            gauss_point(kernels, at, x + p * step, base, out + p * kernels->len + k);
        }
    }
}

static double most_of(size_t n, const double *v)
{
    vec best = *(const vec *)v;
    for (size_t i = WIDTH; i < n; i += WIDTH) {
        vec x = *(const vec *)(v + i);
        best = SELECT(x > best, x, best);
    }
    double most = best[0];
    for (size_t lane = 1; lane < WIDTH; lane++) {
        most = best[lane] > most ? best[lane] : most;
    }
    return most;
}

static double log_sum_exp(size_t n, double *v)
{
    double most = most_of(n, v);
    double sum[SCORE_LANES] = { 0 };
    for (size_t i = 0; i < n; i += WIDTH) {
        vec x = *(const vec *)(v + i) - most;
        exp_vec(&x);
        *(vec *)(v + i) = x;
    }
    for (size_t i = 0; i < n; i += SCORE_LANES) {
        for (size_t lane = 0; lane < SCORE_LANES; lane++) {
            sum[lane] += v[i + lane];
        }
    }
    return most
           + logscale_log(((sum[0] + sum[1]) + (sum[2] + sum[3]))
                          + ((sum[4] + sum[5]) + (sum[6] + sum[7])));
}

const struct score_ops SCORE_OPS = {
    .name = SCORE_NAME,
    .log = log_many,
    .scale = scale_many,
    .ndtr = ndtr_many,
    .log_mass = log_mass_many,
    .gauss = gauss_many,
    .log_sum_exp = log_sum_exp,
};
