/* SPDX-License-Identifier: Apache-2.0 */
/* limits.c – recognizes natural limits from parameter names, and extrapolates ranges.
 */
#include "analysis/findings/findings.h"

#include <math.h>

#include "base/ascii.h"
#include "base/base.h"

/* Words in the names of parameters between 0 and 1. With the first kind 0 switches a
 * feature off and 1 is degenerate; with the second 1 means all. */
static const char *const rate_words[] = { "dropout", "drop",  "pdrop",   "momentum",
                                          "beta",    "betas", "decay",   "smoothing",
                                          "ema",     "rho",   "discount" };
static const char *const share_words[] = {
    "p",        "prob",    "proba",      "probability", "fraction", "frac",
    "ratio",    "share",   "subsample",  "colsample",   "keep",     "quantile",
    "features", "samples", "gae",        "tau",         "mix",      "rate",
    "sparsity", "rsm",     "proportion",
};
static const char *const label_words[] = { "seed", "fold", "state" };

const char *side_name(enum side side)
{
    return side == SIDE_LOWER ? "lower" : "upper";
}

/* `word` is at `at`, in any case, as a word of snake_case or camelCase. */
static bool is_word_at(const char *name, size_t at, const char *word)
{
    size_t len = strlen(word);
    for (size_t i = 0; i < len; i++) {
        if (name[at + i] != word[i] && name[at + i] != word[i] - 'a' + 'A') {
            return false;
        }
    }
    bool begins = at == 0
                  || (ascii_is_upper(name[at]) ? !ascii_is_upper(name[at - 1])
                                               : !ascii_is_lower(name[at - 1])
                                                     && !ascii_is_upper(name[at - 1]));
    return begins && !ascii_is_lower(name[at + len]);
}

static bool has_word(const char *name, const char *const *words, size_t len)
{
    for (size_t at = 0; name[at] != '\0'; at++) {
        for (size_t i = 0; i < len; i++) {
            if (is_word_at(name, at, words[i])) {
                return true;
            }
        }
    }
    return false;
}

bool limits_apply(const struct space *space, size_t param)
{
    const struct param *p = &space->params[param];
    uint64_t values = space_cardinality(space, param);
    return (p->kind != PARAM_CHOICE || p->ordered) && (values == 0 || values >= 3)
           && p->low < p->high && !p->is_fidelity
           && !has_word(p->name, label_words, ARRAY_LEN(label_words));
}

double limits_number(const struct param *param, double x)
{
    double number = x;
    if (param->kind == PARAM_CHOICE && !isnan(x)
        && !value_number(param->items[(size_t)x], &number)) {
        return (double)NAN;
    }
    return number;
}

/* The item of a list that is farthest to that side, short of `beyond`. */
static double outer_item(const struct param *param, enum side side, double beyond)
{
    double sign = side == SIDE_UPPER ? 1 : -1;
    double outer = (double)NAN;
    for (size_t i = 0; i < param->items_len; i++) {
        double number = limits_number(param, (double)i);
        if (!(sign * number >= sign * beyond) && !(sign * number <= sign * outer)) {
            outer = number;
        }
    }
    return outer;
}

double limits_bound(const struct param *param, enum side side)
{
    if (param->kind == PARAM_CHOICE) {
        return outer_item(param, side, (double)NAN);
    }
    return side == SIDE_LOWER ? param->low : param->high;
}

static bool is_integral(const struct param *param)
{
    bool integral = param->kind != PARAM_FLOAT;
    for (size_t i = 0; i < param->items_len; i++) {
        integral = integral && param->items[i].kind == VALUE_INT;
    }
    return integral;
}

/* Removes the error of binary arithmetic, as in 0.30000000000000004. */
static double tidy(double number)
{
    char text[NUM_TEXT_SIZE];
    double tidied = number;
    size_t len = num_format_f64_about(number, text);
    bool close = num_parse_f64(str_from_n(text, len), &tidied) == ERR_OK
                 && fabs(tidied - number) <= 1e-9 * fabs(number);
    return close ? tidied : number;
}

double limits_round(double number, enum side side)
{
    double unit = 1;
    if (number == 0 || !isfinite(number)) {
        return number;
    }
    while (fabs(number) >= 100 * unit) {
        unit *= 10;
    }
    while (fabs(number) < 10 * unit && unit > 1e-300) {
        unit /= 10;
    }
    double units = tidy(number / unit);
    return tidy((side == SIDE_LOWER ? floor(units) : ceil(units)) * unit);
}

/* The next bound if nothing limits it: a decade on a log scale, the range's width on a
 * linear one, and for a list one more step as its last. */
static double extrapolate(const struct param *param, enum side side)
{
    double bound = limits_bound(param, side);
    double low = limits_bound(param, SIDE_LOWER);
    double high = limits_bound(param, SIDE_UPPER);
    if (param->kind == PARAM_CHOICE) {
        double inner = outer_item(param, side, bound);
        double third = outer_item(param, side, inner);
        bool even = fabs((bound - inner) - (inner - third)) <= 1e-9 * (high - low);
        return even || bound * inner <= 0 ? 2 * bound - inner : bound * bound / inner;
    }
    if (param->log) {
        double factor = param->kind == PARAM_INT ? 4 : 10;
        return side == SIDE_LOWER ? low / factor : high * factor;
    }
    return side == SIDE_LOWER ? low - (high - low) : high + (high - low);
}

/* No range crosses 0, and a positive one reaches it only where that is known to work.
 */
static double limit_lower(const struct param *param, double low, double next)
{
    if (low < 0) {
        return next;
    }
    if (is_integral(param)) {
        return fmin(low, fmax(next, fmax(1, floor(low / 4))));
    }
    bool may_be_zero =
        !param->log && has_word(param->name, rate_words, ARRAY_LEN(rate_words));
    return next > 1e-9 * low ? next : may_be_zero ? 0 : low / 10;
}

/* A range within [0, 1] may be a probability whatever its name, so it stops at 1 first.
 */
static double limit_upper(const struct param *param, double high, double next)
{
    if (high <= 0) {
        return next < 0 ? next : high / 10;
    }
    if (high > 1 || is_integral(param)) {
        return next;
    }
    bool positive = limits_bound(param, SIDE_LOWER) >= 0;
    if (positive && has_word(param->name, rate_words, ARRAY_LEN(rate_words))) {
        return next < 1 - 1e-9 ? next : 1 - (1 - high) / (high < 0.89 ? 2 : 10);
    }
    bool share =
        limits_bound(param, SIDE_LOWER) >= 0.5
        || (!param->log && has_word(param->name, share_words, ARRAY_LEN(share_words)));
    return positive && (high < 1 || share) ? fmin(next, 1) : next;
}

static double next_bound(const struct param *param, enum side side)
{
    double bound = limits_bound(param, side);
    double next = extrapolate(param, side);
    if (!isfinite(next)) {
        return bound;
    }
    return side == SIDE_LOWER ? limit_lower(param, bound, next)
                              : limit_upper(param, bound, next);
}

bool limits_is_natural(const struct param *param, enum side side)
{
    return next_bound(param, side) == limits_bound(param, side);
}

double limits_widened(const struct param *param, enum side side)
{
    double bound = limits_bound(param, side);
    double next = next_bound(param, side);
    if (param->step > 0) { /* whole steps, so that the old values stay on the grid */
        double steps = trunc(tidy((next - bound) / param->step));
        double moved = bound + steps * param->step;
        return fabs(moved) < 1e-9 * param->step ? 0 : tidy(moved);
    }
    if (is_integral(param)) {
        return side == SIDE_LOWER ? floor(tidy(next)) : ceil(tidy(next));
    }
    next = tidy(next);
    bool near_one = next > 0.9 && next < 1;
    double rounded = limits_round(next, side);
    return !near_one && fabs(rounded - next) <= fabs(next - bound) / 4 ? rounded : next;
}
