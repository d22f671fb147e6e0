/* SPDX-License-Identifier: Apache-2.0 */
/* range.h – converts the distributions of other tools to the ranges and choices of a
 * sweep file. No value of the result is outside the given bounds. Each function returns
 * the parameter's YAML, or NULL after a refusal, and reports differences under `name`.
 */
#ifndef CLIENT_CONVERT_RANGE_H
#define CLIENT_CONVERT_RANGE_H

#include "client/convert/conversion.h"

/* Both bounds are inclusive. */
struct range {
    double low, high;
    bool log;     /* log-uniform */
    bool integer; /* its values are passed as integers */
    double step;  /* for range_steps and range_multiples */
};

/* All numbers, or all integers, between the bounds. */
const char *range_plain(struct conversion *c, const char *name, struct range range);

/* low, low + step, … as far as `high`, which is a value only if `inclusive`. With a
 * negative step, `low` is the larger bound. */
const char *
range_steps(struct conversion *c, const char *name, struct range range, bool inclusive);

/* The values of round(x / step) * step for x between the bounds. Those beyond a bound
 * are replaced by the bound if `clipped`, and are otherwise left out. They are integers
 * if all are whole. */
const char *range_multiples(struct conversion *c,
                            const char *name,
                            struct range range,
                            bool clipped);

/* The range from exp(low) to exp(high), on a log scale. */
struct range range_from_exponents(double low, double high);
/* The range that replaces a normal distribution, or with `log` a log-normal one. */
struct range range_from_normal(
    struct conversion *c, const char *name, double mu, double sigma, bool log);

/* Choices as YAML; the strings are borrowed. */
struct choices {
    VEC(const char *) list;
};
/* The choices without duplicates. Frees the list. */
const char *
range_choices(struct conversion *c, const char *name, struct choices *choices);

/* A number as YAML; with `integer` it has no fraction, and otherwise reads as a float.
 */
const char *range_number(struct conversion *c, double value, bool integer);

#endif
