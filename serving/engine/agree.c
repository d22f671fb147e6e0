/* SPDX-License-Identifier: Apache-2.0 */
/* agree.c – compares two JSON texts: fractions within a tolerance, everything else
 * exactly. */
#include "serving/engine/engine.h"

#include <float.h>
#include <math.h>

#include "base/ascii.h"
#include "base/minmax.h"

/* Tolerances, as shares of an output's magnitude. Doubles get more than their own
 * precision needs, because they are often computed from float32 values. */
#define FLOAT_MOST   1e-5
#define FLOAT_LEAST  5e-7
#define DOUBLE_MOST  1e-6
#define DOUBLE_LEAST 1e-9
/* Between those bounds, a share of its spread: a large offset must not hide an effect.
 */
#define SPREAD_SHARE 1e-3
/* Two roundings of the same value differ by at most one unit of the last digit. This
 * is trusted for numbers with at least as many digits as printf's %g gives. */
#define ROUNDED_DIGITS_MIN 6

/* Different integers never agree, but are at a finite distance. */
#define INTEGER_TOLERANCE 1e-3

struct token {
    struct str text; /* a string, a number, or any other character; empty: the end */
    bool is_number;
    bool is_integer;
    double value;
};

static bool continues_number(char c)
{
    return ascii_is_digit(c) || c == '-' || c == '+' || c == '.' || c == 'e'
           || c == 'E';
}

static struct token take_token(struct str *rest)
{
    struct str text = str_trim(*rest);
    struct token token = { .is_integer = true };
    size_t len = 1;
    if (text.len > 0 && text.ptr[0] == '"') {
        while (len < text.len && text.ptr[len] != '"') {
            len += text.ptr[len] == '\\' ? 2 : 1;
        }
        len++;
    } else if (text.len > 0 && (text.ptr[0] == '-' || ascii_is_digit(text.ptr[0]))) {
        for (; len < text.len && continues_number(text.ptr[len]); len++) {
            token.is_integer = token.is_integer && ascii_is_digit(text.ptr[len]);
        }
        token.is_number = num_parse_f64(str_sub(text, 0, len), &token.value) == ERR_OK;
    }
    token.text = str_sub(text, 0, len);
    *rest = str_sub(text, len, text.len);
    return token;
}

static size_t numbers_per_row(struct str response, uint32_t rows)
{
    size_t numbers = 0;
    while (response.len > 0) {
        numbers += take_token(&response).is_number;
    }
    return rows > 0 && numbers > 0 && numbers % rows == 0 ? numbers / rows : 1;
}

void output_ranges_add(struct output_ranges *ranges, struct str response, uint32_t rows)
{
    size_t width = numbers_per_row(response, rows);
    for (size_t at = 0; response.len > 0;) {
        struct token token = take_token(&response);
        if (!token.is_number) {
            continue;
        }
        struct output_range *range = &ranges->of[at++ % width % OUTPUT_RANGES_MAX];
        double x = token.value;
        range->low = range->is_set ? MIN_OF(range->low, x) : x;
        range->high = range->is_set ? MAX_OF(range->high, x) : x;
        range->is_set = true;
        range->is_double =
            range->is_double || fabs(x) > (double)FLT_MAX || (double)(float)x != x;
    }
}

static double tolerance(const struct output_range *range, bool is_varied)
{
    double magnitude = MAX_OF(fabs(range->low), fabs(range->high));
    double most = magnitude * (range->is_double ? DOUBLE_MOST : FLOAT_MOST);
    double least = magnitude * (range->is_double ? DOUBLE_LEAST : FLOAT_LEAST);
    double share = SPREAD_SHARE * (range->high - range->low);
    return MAX_OF(is_varied ? clamp_f64(share, least, most) : most, DBL_MIN);
}

/* Slightly more than a unit of the last digit; 0 if it has too few digits. */
static double rounding_step(const struct token *number)
{
    double digits = 0;
    size_t significant = 0;
    struct str text = number->text;
    for (size_t i = 0; i < text.len && ascii_lower(text.ptr[i]) != 'e'; i++) {
        if (ascii_is_digit(text.ptr[i])) {
            digits = digits * 10 + (text.ptr[i] - '0');
            significant += digits > 0;
        }
    }
    return significant < ROUNDED_DIGITS_MIN ? 0 : 1.01 * fabs(number->value) / digits;
}

double responses_distance(const struct output_ranges *ranges,
                          struct str a,
                          struct str b,
                          uint32_t rows)
{
    size_t width = numbers_per_row(a, rows);
    double distance = 0;
    for (size_t at = 0; a.len > 0 || b.len > 0;) {
        struct token x = take_token(&a);
        struct token y = take_token(&b);
        const struct output_range *range = &ranges->of[at % width % OUTPUT_RANGES_MAX];
        at += x.is_number;
        if (str_eq(x.text, y.text)) {
            continue;
        }
        if (!x.is_number || !y.is_number) {
            return INFINITY;
        }
        double difference = fabs(x.value - y.value);
        if (x.is_integer && y.is_integer && (x.value != 0 || y.value != 0)) {
            difference = MAX_OF(difference, 1);
            distance = MAX_OF(distance, difference / INTEGER_TOLERANCE);
            continue;
        }
        double step = MIN_OF(rounding_step(&x), rounding_step(&y));
        double allowed = MAX_OF(tolerance(range, ranges->is_varied), step);
        distance = MAX_OF(distance, difference / allowed);
    }
    return distance;
}
