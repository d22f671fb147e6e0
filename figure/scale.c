/* SPDX-License-Identifier: Apache-2.0 */
/* scale.c – linear, logarithmic and categorical axes. */
#include "figure/figure.h"

#include "base/minmax.h"

#include <math.h>

struct scale scale_numbers(double low, double high, bool log)
{
    struct scale scale = { .low = low, .high = high, .log = log && low > 0 };
    if (!isfinite(low) || !isfinite(high)) {
        return (struct scale){ .low = 0, .high = 1 };
    }
    if (!(low < high)) {
        double margin = low == 0 ? 1 : fabs(low) * 0.1;
        scale.low = scale.log ? low / 2 : low - margin;
        scale.high = scale.log ? low * 2 : low + margin;
    }
    return scale;
}

struct scale scale_items(const char *const *items, size_t len)
{
    return (struct scale){ .low = -0.5,
                           .high = (len > 0 ? (double)len : 1) - 0.5,
                           .items = items,
                           .items_len = len };
}

double scale_at(const struct scale *scale, double value)
{
    if (scale->log) {
        return value > 0 ? log(value / scale->low) / log(scale->high / scale->low) : -1;
    }
    return (value - scale->low) / (scale->high - scale->low);
}

double scale_inverse(const struct scale *scale, double at)
{
    return scale->log ? scale->low * pow(scale->high / scale->low, at)
                      : scale->low + at * (scale->high - scale->low);
}

/* Multiples of 1, 2 or 5 times a power of ten. */
static size_t even_ticks(const struct scale *scale, size_t want, double *out)
{
    static const double factors[] = { 1, 2, 5, 10 };
    double rough = (scale->high - scale->low) / (double)want;
    double unit = pow(10, floor(log10(rough)));
    double step = unit;
    for (size_t i = 0; i < ARRAY_LEN(factors); i++) {
        step = factors[i] * unit;
        double first = ceil(scale->low / step - 1e-9);
        double last = floor(scale->high / step + 1e-9);
        if (last - first + 1 <= (double)want) {
            break;
        }
    }
    step = scale->integer && step < 1 ? 1 : step;
    size_t n = 0;
    double first = ceil(scale->low / step - 1e-9);
    while (n < want && (first + (double)n) * step <= scale->high + step * 1e-9) {
        double tick = (first + (double)n) * step;
        out[n++] = tick == 0 ? 0 : tick; /* no -0 */
    }
    return n;
}

/* Ticks at every n-th power of ten; with few decades, also at 2 and 5 times each. */
static size_t log_ticks(const struct scale *scale, size_t want, double *out)
{
    static const double between[] = { 1, 2, 5 };
    int first = (int)floor(log10(scale->low) + 1e-9);
    int last = (int)floor(log10(scale->high) + 1e-9);
    size_t decades = (size_t)(last - first) + 1;
    size_t inner = decades * ARRAY_LEN(between) <= want + 2 ? ARRAY_LEN(between) : 1;
    int every = (int)((decades + want - 1) / want);
    size_t n = 0;
    for (int power = first; power <= last; power += every) {
        for (size_t i = 0; i < inner; i++) {
            double value = between[i] * pow(10, power);
            bool fits =
                value >= scale->low * (1 - 1e-9) && value <= scale->high * (1 + 1e-9);
            if (fits && n < want) {
                out[n++] = value;
            }
        }
    }
    return n;
}

size_t scale_ticks(const struct scale *scale, size_t want, double *out)
{
    want = want < 1 ? 1 : MIN_OF(SCALE_TICKS_MAX, want);
    if (scale->items == NULL) {
        size_t n = scale->log ? log_ticks(scale, want, out) : 0;
        return n > 1 ? n : even_ticks(scale, want, out);
    }
    size_t every = (scale->items_len + want - 1) / want;
    size_t n = 0;
    for (size_t i = 0; i < scale->items_len; i += every) {
        out[n++] = (double)i;
    }
    return n;
}

void scale_label(const struct scale *scale, double tick, struct strbuf *out)
{
    char text[NUM_TEXT_SIZE];
    if (scale->items != NULL) {
        strbuf_adds(out, scale->items[(size_t)tick]);
        return;
    }
    double size = fabs(tick);
    if (size != 0 && (size >= 1e6 || size < 1e-3)) {
        strbuf_addf(out, "%.3g", tick);
        return;
    }
    strbuf_add(out, text, num_format_f64_about(tick, text));
}
