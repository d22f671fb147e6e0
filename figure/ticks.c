/* SPDX-License-Identifier: Apache-2.0 */
/* ticks.c – chooses major and minor ticks, and formats their labels. */
#include "figure/internal.h"

#include <math.h>
#include <stdio.h>

#include "base/minmax.h"

#define MINUS "\xe2\x88\x92"
#define TIMES "\xc3\x97"

/* Numbers outside this range get an exponent. */
#define PLAIN_MIN 1e-4
#define PLAIN_MAX 1e6

static const char *sign_of(double value)
{
    return value < 0 ? MINUS : "";
}

/* Tolerates values that are a rounding error below a power of ten. */
static int exponent_of(double value)
{
    return (int)floor(log10(fabs(value)) + 1e-13);
}

static void set_exponent(struct tick_label *label, int exponent)
{
    (void)snprintf(label->exponent, sizeof label->exponent, "%s%hd", sign_of(exponent),
                   (short)(exponent < 0 ? -exponent : exponent));
}

static struct tick_label power_label(double value)
{
    struct tick_label label = { .text = "" };
    int exponent = exponent_of(value);
    double mantissa = fabs(value) / pow(10, exponent);
    if (fabs(mantissa - 1) < 1e-12) {
        (void)snprintf(label.text, sizeof label.text, "%s10", sign_of(value));
    } else {
        (void)snprintf(label.text, sizeof label.text, "%s%.13g" TIMES "10",
                       sign_of(value), mantissa);
    }
    set_exponent(&label, exponent);
    return label;
}

static bool is_plain(double value)
{
    return value == 0 || (fabs(value) >= PLAIN_MIN && fabs(value) < PLAIN_MAX);
}

struct tick_label tick_label_of(double value)
{
    if (!is_plain(value)) {
        return power_label(value);
    }
    struct tick_label label = { .text = "" };
    (void)snprintf(label.text, sizeof label.text, "%s%.13g", sign_of(value),
                   fabs(value));
    return label;
}

double tick_label_width(const struct tick_label *label, double font_size)
{
    return label_width(label->text, font_size)
           + label_width(label->exponent, font_size * TICK_EXPONENT_SIZE);
}

/* Evenly spaced ticks share their number of decimals and their exponent. */
static void label_evenly(struct ticks *ticks)
{
    double largest =
        MAX_OF(fabs(ticks->values[0]), fabs(ticks->values[ticks->len - 1]));
    int exponent = is_plain(largest) ? 0 : exponent_of(largest);
    double unit = pow(10, exponent);
    double step = (ticks->values[1] - ticks->values[0]) / unit;
    int decimals = (int)clamp_f64(-floor(log10(step) + 0.01), 0, 20);
    for (size_t i = 0; i < ticks->len; i++) {
        struct tick_label *label = &ticks->labels[i];
        double value = ticks->values[i];
        bool scaled = exponent != 0 && value != 0;
        *label = (struct tick_label){ .text = "" };
        (void)snprintf(label->text, sizeof label->text, "%s%.*f%s", sign_of(value),
                       exponent != 0 && value == 0 ? 0 : decimals, fabs(value) / unit,
                       scaled ? TIMES "10" : "");
        if (scaled) {
            set_exponent(label, exponent);
        }
    }
}

static void choose_linear(struct ticks *ticks, struct scale scale, size_t wanted)
{
    scale.log = false;
    ticks->len = scale_ticks(&scale, wanted, ticks->values);
    if (ticks->len > 1) {
        label_evenly(ticks);
    } else if (ticks->len == 1) {
        ticks->labels[0] = tick_label_of(ticks->values[0]);
    }
}

/* Which multiples of powers of ten get a major tick. */
struct log_pattern {
    int every;          /* of the exponents */
    unsigned multiples; /* a bit for each of 1 to 9 */
};

#define MULTIPLES_1     (1U << 1U)
#define MULTIPLES_1_3   (MULTIPLES_1 | 1U << 3U)
#define MULTIPLES_1_2_5 (MULTIPLES_1 | 1U << 2U | 1U << 5U)

static void add_log_tick(struct ticks *ticks, double value, bool major, bool powers)
{
    if (major && ticks->len < SCALE_TICKS_MAX) {
        ticks->labels[ticks->len] = powers ? power_label(value) : tick_label_of(value);
        ticks->values[ticks->len++] = value;
    } else if (!major && ticks->minor_len < TICKS_MINOR_MAX) {
        ticks->minor[ticks->minor_len++] = value;
    }
}

static void apply_pattern(struct ticks *ticks,
                          const struct scale *scale,
                          struct log_pattern pattern)
{
    int first = exponent_of(scale->low);
    int last = exponent_of(scale->high);
    /* Over many decades, the multiples and then even the powers would merge. */
    unsigned multiple_max = last - first <= 9 ? 9 : 1;
    bool minor = last - first <= 50;
    ticks->len = 0;
    ticks->minor_len = 0;
    for (int exponent = first; exponent <= last; exponent++) {
        for (unsigned multiple = 1; multiple <= multiple_max; multiple++) {
            double value = multiple * pow(10, exponent);
            bool major = exponent % pattern.every == 0
                         && (pattern.multiples >> multiple & 1U) != 0;
            if (value >= scale->low && value <= scale->high && (major || minor)) {
                add_log_tick(ticks, value, major, pattern.multiples == MULTIPLES_1);
            }
        }
    }
}

/* Returns false if the range is too narrow for logarithmic ticks. */
static bool choose_log(struct ticks *ticks, const struct scale *scale, size_t wanted)
{
    static const int strides[] = { 1, 2, 3, 4, 5, 10, 20, 50, 100, 200 };
    for (size_t i = 0; i < ARRAY_LEN(strides); i++) {
        apply_pattern(ticks, scale, (struct log_pattern){ strides[i], MULTIPLES_1 });
        if (ticks->len <= wanted) {
            break;
        }
    }
    if (ticks->len >= 3 || log10(scale->high) - log10(scale->low) > 3) {
        return true;
    }
    apply_pattern(ticks, scale, (struct log_pattern){ 1, MULTIPLES_1_2_5 });
    if (ticks->len > wanted) {
        apply_pattern(ticks, scale, (struct log_pattern){ 1, MULTIPLES_1_3 });
    }
    if (ticks->len > wanted) {
        apply_pattern(ticks, scale, (struct log_pattern){ 1, MULTIPLES_1 });
        return true;
    }
    return ticks->len >= 3;
}

void ticks_choose(struct ticks *ticks, const struct scale *scale, size_t wanted)
{
    if (!scale->log || !choose_log(ticks, scale, wanted)) {
        ticks->minor_len = 0;
        choose_linear(ticks, *scale, wanted);
    }
}
