/* SPDX-License-Identifier: Apache-2.0 */
/* range.c – converts distributions to ranges and choices. Steps are computed on
 * integers (0.25 is 25 hundredths), so rounding cannot move a value past a bound. */
#include "client/convert/internal.h"

#include <math.h>

#include "base/base.h"
#include "core/spec/prior.h"

enum {
    LISTED_MAX = 64, /* values that are written as a list */
    WEIGHT_DIGITS = 4,
    DIGITS = 9,       /* of computed bounds */
    DECIMALS_MAX = 22 /* 10^22 is the largest exact power of ten */
};

/* Integers up to here are exact, and have the 15 digits that a stepped range allows. */
#define EXACT_MAX 1e15

const char *range_number(struct conversion *c, double value, bool integer)
{
    char text[NUM_TEXT_SIZE];
    if (integer && fabs(value) < 9e18) {
        num_format_i64((int64_t)value, text);
    } else {
        num_format_f64(value + 0.0, text); /* the sum turns -0.0 into 0 */
    }
    bool needs_point = !integer && strpbrk(text, ".e") == NULL;
    return draft_keep(&c->draft, "%s%s", text, needs_point ? ".0" : "");
}

static bool is_whole(double value)
{
    return value == nearbyint(value);
}

/* ---- choices ---- */

/* The option for the choices; empty if they are equally likely. */
static const char *
print_weights(struct conversion *c, const double *weights, size_t len)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(YAML_BYTES_MAX);
    bool differ = false;
    for (size_t k = 0; k < len; k++) {
        differ = differ || weights[k] != weights[0];
        strbuf_addf(&text, ", %.*g", WEIGHT_DIGITS, weights[k]);
    }
    return differ && !c->grid
               ? draft_keep(&c->draft, ", weights: [%s]", strbuf_cstr(&text) + 2)
               : "";
}

const char *
range_choices(struct conversion *c, const char *name, struct choices *choices)
{
    struct strbuf AUTO_STRBUF text = STRBUF_INIT(YAML_BYTES_MAX);
    struct map_str seen = {};
    AUTO_FREE double *weights = mem_alloc_array(choices->list.len, sizeof *weights);
    size_t numbers = 0;
    for (size_t i = 0; i < choices->list.len; i++) {
        const char *choice = choices->list.ptr[i];
        double value = 0;
        bool number = num_parse_f64(str_from(choice), &value) == ERR_OK;
        /* 1 and 1.0 are one choice, but large integers differ beyond a double. */
        struct str key = str_from(
            number && fabs(value) < EXACT_MAX ? range_number(c, value, false) : choice);
        if (!map_str_has(&seen, key)) {
            map_str_set(&seen, key, &weights[map_str_len(&seen)]);
            strbuf_addf(&text, ", %s", choice);
            numbers += number;
        }
        *(double *)map_str_get(&seen, key) +=
            choices->weights.len > 0 ? choices->weights.ptr[i] : 1;
    }
    size_t len = map_str_len(&seen);
    if (len < choices->list.len && c->grid) {
        conversion_warn(c, name, "duplicates removed");
    }
    map_str_fini(&seen);
    vec_fini(&choices->list);
    vec_fini(&choices->weights);
    if (len == 0) {
        return conversion_refuse(c, name, "it has no values");
    }
    if (len > CHOICES_MAX || text.toobig) {
        return conversion_refuse(c, name, "it has more than %d values or 4 MiB of them",
                                 CHOICES_MAX);
    }
    const char *option = print_weights(c, weights, len);
    /* A bare pair could be meant as a range. */
    bool is_map = (len == 2 && numbers == 2) || option[0] != '\0';
    return draft_keep(&c->draft, "%s[%s]%s%s", is_map ? "{choice: " : "",
                      strbuf_cstr(&text) + 2, option, is_map ? "}" : "");
}

/* ---- bounds ---- */

static bool check_bounds(struct conversion *c, const char *name, struct range range)
{
    if (!isfinite(range.low) || !isfinite(range.high)) {
        conversion_refuse(c, name, "its bounds are not finite");
    } else if (range.low > range.high) {
        conversion_refuse(c, name, "the lower bound %g is above the upper bound %g",
                          range.low, range.high);
    } else if (range.log && range.low <= 0) {
        conversion_refuse(c, name, "a log scale needs a lower bound above 0, not %g",
                          range.low);
    }
    return !c->refused;
}

/* `options` is empty or starts with ", ". */
static const char *
print_range(struct conversion *c, struct range range, const char *options)
{
    const char *low = range_number(c, range.low, range.integer);
    if (range.low == range.high) {
        return draft_keep(&c->draft, "[%s]", low);
    }
    if (range.sigma > 0 && !c->grid) {
        options = draft_keep(&c->draft, "%s, normal: [%s, %s]", options,
                             range_number(c, range.center, false),
                             range_number(c, range.sigma, false));
    }
    return draft_keep(&c->draft, "{%s: [%s, %s]%s%s}", range.integer ? "int" : "float",
                      low, range_number(c, range.high, range.integer),
                      range.log ? ", scale: log" : "", options);
}

const char *range_plain(struct conversion *c, const char *name, struct range range)
{
    if (!check_bounds(c, name, range)) {
        return NULL;
    }
    if (range.integer) {
        range.low = ceil(range.low);
        range.high = floor(range.high);
        return range.low <= range.high
                   ? print_range(c, range, "")
                   : conversion_refuse(c, name,
                                       "there is no integer between its bounds");
    }
    if (c->grid && range.low < range.high) {
        conversion_warn(c, name, "the grid uses ten values of this range");
    }
    return print_range(c, range, c->grid ? ", grid: 10" : "");
}

struct range range_from_exponents(double low, double high)
{
    /* A bound is shortened only if that moves it inwards. */
    struct range range = { .low = exp(low), .high = exp(high), .log = true };
    double short_low = fmax(range.low, number_round(range.low, DIGITS));
    double short_high = fmin(range.high, number_round(range.high, DIGITS));
    if (short_low < short_high) {
        range.low = short_low;
        range.high = short_high;
    }
    return range;
}

struct range range_from_normal(
    struct conversion *c, const char *name, double mu, double sigma, bool log)
{
    double low = number_round(mu - 3 * sigma, 15);
    double high = number_round(mu + 3 * sigma, 15);
    if (sigma < 0) {
        conversion_refuse(c, name, "sigma must not be negative");
    }
    struct range range = log ? range_from_exponents(low, high)
                             : (struct range){ .low = low, .high = high };
    range.center = log ? number_round(exp(mu), DIGITS) : mu;
    range.sigma = sigma;
    return range;
}

/* ---- steps ---- */

/* Value k is (origin + k * step) / scale; all three are integers. */
struct steps {
    double origin, step, scale;
    double first, last; /* the values of k between the bounds; first > last: none */
};

static double steps_at(const struct steps *steps, double k)
{
    return (steps->origin + k * steps->step) / steps->scale;
}

static bool is_scaled(double value, double scale)
{
    return nearbyint(value * scale) / scale == value;
}

/* Finds the values origin + k * range.step between the bounds. */
static bool find_steps(struct conversion *c,
                       const char *name,
                       struct range range,
                       double origin,
                       struct steps *out)
{
    double scale = 1;
    for (int i = 0; i < DECIMALS_MAX; i++) {
        scale *= is_scaled(origin, scale) && is_scaled(range.step, scale) ? 1 : 10;
    }
    if (!(range.step > 0)) {
        conversion_refuse(c, name, "its step must be above 0");
    } else if (!is_scaled(origin, scale) || !is_scaled(range.step, scale)
               || fmax(fabs(range.low), fabs(range.high)) * scale > EXACT_MAX) {
        conversion_refuse(c, name, "its steps of %g would need more than 15 digits",
                          range.step);
    }
    if (!check_bounds(c, name, range)) {
        return false;
    }
    *out = (struct steps){ .origin = nearbyint(origin * scale),
                           .step = nearbyint(range.step * scale),
                           .scale = scale };
    out->first = nearbyint((range.low * scale - out->origin) / out->step);
    out->first += steps_at(out, out->first) < range.low;
    out->last = nearbyint((range.high * scale - out->origin) / out->step);
    out->last -= steps_at(out, out->last) > range.high;
    return true;
}

static const char *
print_steps(struct conversion *c, const struct steps *steps, struct range range)
{
    range.low = steps_at(steps, steps->first);
    range.high = steps_at(steps, steps->last);
    if (!range.integer && steps->last == steps->first + 1) {
        /* The width of such a range may round to less than its step. */
        return draft_keep(&c->draft, "{choice: [%s, %s]}",
                          range_number(c, range.low, false),
                          range_number(c, range.high, false));
    }
    const char *step = range_number(c, range.step, range.integer);
    return print_range(
        c, range,
        strcmp(step, "1") == 0 ? "" : draft_keep(&c->draft, ", step: %s", step));
}

const char *
range_steps(struct conversion *c, const char *name, struct range range, bool inclusive)
{
    double start = range.low;
    double stop = range.high;
    struct steps steps;
    if (range.step < 0) {
        range.low = stop;
        range.high = start;
        range.step = -range.step;
    }
    if (!find_steps(c, name, range, start, &steps)) {
        return NULL;
    }
    if (!inclusive) {
        steps.first += steps_at(&steps, steps.first) == stop;
        steps.last -= steps_at(&steps, steps.last) == stop;
    }
    return steps.first <= steps.last ? print_steps(c, &steps, range)
                                     : conversion_refuse(c, name, "it has no values");
}

/* ---- multiples ---- */

/* A range cannot have both steps and a log scale, so the multiples are listed: all of
 * them, or as many as a list holds, spaced on the log scale. */
static void list_multiples(struct conversion *c,
                           const struct steps *steps,
                           bool integer,
                           struct choices *out)
{
    bool all = steps->last - steps->first < LISTED_MAX;
    double previous = steps->first - 1;
    for (int i = 0; i < LISTED_MAX && previous < steps->last; i++) {
        double k =
            all ? previous + 1
                : nearbyint(steps->first
                            * pow(steps->last / steps->first, i / (LISTED_MAX - 1.0)));
        k = fmin(k, steps->last);
        if (k > previous) {
            vec_push(&out->list, range_number(c, steps_at(steps, k), integer));
        }
        previous = k;
    }
}

/* Whether values near a bound are rounded to a multiple beyond it. */
static bool rounds_below(const struct steps *steps, double low)
{
    return low < steps_at(steps, steps->first - 0.5);
}

static bool rounds_above(const struct steps *steps, double high)
{
    return high > steps_at(steps, steps->last + 0.5);
}

/* Each listed number gets the probability of the values that are nearest to it. */
static void weigh_listed(struct range range, struct choices *choices)
{
    const struct param normal = { .log = range.log,
                                  .center = range.center,
                                  .sigma = range.sigma };
    double below = 0;
    double previous = 0;
    for (size_t k = 0; k <= choices->list.len; k++) {
        double value =
            k < choices->list.len ? strtod(choices->list.ptr[k], nullptr) : 0;
        double edge = k == 0                   ? range.low
                      : k == choices->list.len ? range.high
                                               : (previous + value) / 2;
        double mass = range.sigma > 0
                          ? prior_cdf(&normal, edge)
                          : log(edge / range.low) / log(range.high / range.low);
        if (k > 0) {
            vec_push(&choices->weights, fmax(mass - below, 1e-9));
        }
        below = mass;
        previous = value;
    }
}

static const char *print_listed(struct conversion *c,
                                const char *name,
                                const struct steps *steps,
                                struct range range,
                                bool clipped)
{
    struct choices choices = { .list = {} };
    if (clipped && rounds_below(steps, range.low)) {
        vec_push(&choices.list,
                 range_number(c, range.low, range.integer && is_whole(range.low)));
    }
    list_multiples(c, steps, range.integer, &choices);
    if (clipped && rounds_above(steps, range.high)) {
        vec_push(&choices.list,
                 range_number(c, range.high, range.integer && is_whole(range.high)));
    }
    if (range.log || range.sigma > 0) {
        weigh_listed(range, &choices);
    }
    return range_choices(c, name, &choices);
}

const char *range_multiples(struct conversion *c,
                            const char *name,
                            struct range range,
                            bool clipped)
{
    struct steps steps;
    if (!find_steps(c, name, range, 0, &steps)) {
        return NULL;
    }
    double count = steps.last - steps.first + 1;
    bool beyond = rounds_below(&steps, range.low) || rounds_above(&steps, range.high);
    bool weighted = range.log && range.step != 1 && !c->grid;
    bool listed = weighted || (clipped && (beyond || count < 1) && count <= LISTED_MAX);
    range.integer = is_whole(range.step);
    if (count < 1 && !clipped) {
        return conversion_refuse(c, name, "no multiple of %g is between %g and %g",
                                 range.step, range.low, range.high);
    }
    if (beyond && !(clipped && listed)) {
        conversion_warn(c, name, "only multiples of %g from %g to %g are used",
                        range.step, range.low, range.high);
    }
    if (weighted && count > LISTED_MAX) {
        conversion_warn(c, name, "reduced to a list of multiples of %g on a log scale",
                        range.step);
    }
    range.log = range.log && (range.step == 1 || listed);
    return listed ? print_listed(c, name, &steps, range, clipped)
                  : print_steps(c, &steps, range);
}
