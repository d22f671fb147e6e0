/* SPDX-License-Identifier: Apache-2.0 */
/* num_text.c – numbers as the shortest text that reads back.
 *
 * Histories of metrics are mostly such text, so the usual numbers are written without
 * printf. A double is mantissa * 2^-n; times a power of ten it has 17 digits before the
 * point, and since 10^k is 5^k * 2^k, these and what stands behind the point are exact
 * in whole numbers of 128 bits. The fewest digits that lie nearer to the double than
 * half the way to its neighbours read back. What is very large or small, or exactly
 * between two texts, takes the long way: printf and strtod. */
#include "base/num.h"

#include "base/assert.h"
#include "base/minmax.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Digits that always suffice. */
#define DIGITS_MAX 17
#define DIGITS_END UINT64_C(100000000000000000)
/* 2^52: doubles below such a power of two are nearer than those above. */
#define MANTISSA_MIN (UINT64_C(1) << 52)
/* log10(2) */
#define DIGITS_PER_BIT 0.30102999566398120

struct wide {
    uint64_t high, low;
};

static struct wide multiply(uint64_t a, uint64_t b)
{
    uint64_t a_low = a & UINT32_MAX;
    uint64_t b_low = b & UINT32_MAX;
    uint64_t middle = (a >> 32) * b_low + ((a_low * b_low) >> 32);
    uint64_t other = a_low * (b >> 32) + (middle & UINT32_MAX);
    return (struct wide){ (a >> 32) * (b >> 32) + (middle >> 32) + (other >> 32),
                          a * b };
}

/* value = (whole + rest / 2^shift) * 10^(exponent - 16); whole has 17 digits. */
struct scaled {
    uint64_t whole, rest;
    int shift, exponent;
    uint64_t gap; /* to the next double, in units of `rest` */
    bool uneven;  /* the double before is nearer than that */
};

static uint64_t power_of_five(int exponent)
{
    uint64_t power = 1;
    for (int i = 0; i < exponent; i++) {
        power *= 5;
    }
    return power;
}

/* For 1e-4 ≤ value < 1e15; false: it does not fit. */
static bool scale(double value, struct scaled *out)
{
    int bits = 0;
    uint64_t mantissa = (uint64_t)ldexp(frexp(value, &bits), 53);
    out->uneven = mantissa == MANTISSA_MIN;
    /* Right, or one too small. */
    out->exponent = (int)floor((bits - 1) * DIGITS_PER_BIT);
    for (int tries = 0; tries < 2; tries++, out->exponent++) {
        int tens = DIGITS_MAX - 1 - out->exponent;
        out->gap = power_of_five(tens);
        out->shift = 53 - bits - tens;
        if (out->shift < 1) {
            return false;
        }
        struct wide all = multiply(mantissa, out->gap);
        out->whole = all.high << (64 - out->shift) | all.low >> out->shift;
        out->rest = all.low & ((UINT64_C(1) << out->shift) - 1);
        if (all.high >> out->shift == 0 && out->whole < DIGITS_END) {
            return true;
        }
    }
    return false;
}

/* The 17 digits of the shortest text, zeros at the end; 0: not found. */
static uint64_t shortest(const struct scaled *n)
{
    for (uint64_t unit = 100; unit > 0; unit /= 10) {
        uint64_t digits = n->whole - n->whole % unit;
        uint64_t down = ((n->whole % unit) << n->shift) + n->rest;
        uint64_t up = (unit << n->shift) - down;
        uint64_t off = MIN_OF(down, up);
        if (down == up || (n->uneven && off > 0)) {
            return 0;
        }
        if (unit == 1 || 2 * off < n->gap) {
            return digits + (down < up ? 0 : unit);
        }
    }
    UNREACHABLE();
}

/* ---- text ---- */

size_t num_format_i64(int64_t value, char text[NUM_TEXT_SIZE])
{
    char digits[NUM_TEXT_SIZE];
    size_t at = sizeof digits;
    uint64_t rest = value < 0 ? 0 - (uint64_t)value : (uint64_t)value;
    do {
        digits[--at] = (char)('0' + rest % 10);
        rest /= 10;
    } while (rest > 0);
    if (value < 0) {
        digits[--at] = '-';
    }
    size_t len = sizeof digits - at;
    memcpy(text, digits + at, len);
    text[len] = '\0';
    return len;
}

/* 0.00012 or 12.5: `whole` has 17 digits, the first of which stands for 10^exponent. */
static size_t write_fixed(uint64_t whole, int exponent, char *text)
{
    char digits[NUM_TEXT_SIZE];
    size_t len = num_format_i64((int64_t)whole, digits);
    size_t at = 0;
    while (digits[len - 1] == '0') {
        len--;
    }
    size_t before = exponent >= 0 ? (size_t)exponent + 1 : 0;
    ASSERT(before < len);
    memcpy(text, digits, before);
    at += before;
    if (before == 0) {
        text[at++] = '0';
    }
    text[at++] = '.';
    for (int zeros = -1; zeros > exponent; zeros--) {
        text[at++] = '0';
    }
    memcpy(text + at, digits + before, len - before);
    at += len - before;
    text[at] = '\0';
    return at;
}

/* 0: it takes the long way. */
static size_t format_usual(double value, char text[NUM_TEXT_SIZE])
{
    struct scaled scaled;
    double size = fabs(value);
    uint64_t whole =
        size >= 1e-4 && size < 1e15 && scale(size, &scaled) ? shortest(&scaled) : 0;
    if (whole == 0 || whole == DIGITS_END) {
        return 0;
    }
    text[0] = '-';
    size_t sign = value < 0 ? 1 : 0;
    return sign + write_fixed(whole, scaled.exponent, text + sign);
}

static size_t format_digits(double value, int digits, char text[NUM_TEXT_SIZE])
{
    int len = snprintf(text, NUM_TEXT_SIZE, "%.*g", digits, value);
    ASSERT(len > 0 && len < NUM_TEXT_SIZE);
    return (size_t)len;
}

static size_t format_word(const char *word, char text[NUM_TEXT_SIZE])
{
    size_t len = strlen(word);
    memcpy(text, word, len + 1);
    return len;
}

size_t num_format_f64(double value, char text[NUM_TEXT_SIZE])
{
    if (isnan(value)) {
        return format_word("NaN", text);
    }
    if (isinf(value)) {
        return format_word(value > 0 ? "Infinity" : "-Infinity", text);
    }
    if (value == 0 && signbit(value)) {
        return format_word("-0.0",
                           text); /* "-0" would be read as an integer: no sign */
    }
    /* Common and exact: counts, steps, seeds. */
    if (value > -1e15 && value < 1e15 && value == floor(value)) {
        return num_format_i64((int64_t)value, text);
    }
    size_t len = format_usual(value, text);
    for (int digits = 15; len == 0 && digits < DIGITS_MAX; digits++) {
        size_t tried = format_digits(value, digits, text);
        len = strtod(text, NULL) == value ? tried : 0;
    }
    return len > 0 ? len : format_digits(value, DIGITS_MAX, text);
}
