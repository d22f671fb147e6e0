/* SPDX-License-Identifier: Apache-2.0 */
/* scales.c – chooses a warp for each linear range, one parameter at a time, by the
 * marginal likelihood of a Gaussian process. */
#include "samplers/gp/adapt/adapt.h"

#include <math.h>

#include "core/spec/logscale.h"
#include "samplers/gp/gp.h"

enum {
    RESULTS_MIN = 5,
    LEVELS_MIN = 16, /* of a range with steps */
    PASSES = 2
};

/* Warps are tried in steps of this factor. */
#define WARP_STEP 10.0
#define WARP_MAX  1e6
/* For a range that ends at 0 or 1, and for one that is far from both. */
#define WARP_MAX_AT_POLE 1e4
#define WARP_MAX_UNUSUAL 1e3
/* A range spans decades from this natural warp on. A small one starts with WARP_FIRST.
 */
#define DECADES_WARP 98.0
#define WARP_FIRST   30.0
#define SMALL_RANGE  0.1
/* All in nats. A fit ends when a step gains less than GAIN_MIN, and is not even tried
 * for a warp that seems worse by SLACK. */
#define PENALTY         1.0
#define PENALTY_UNUSUAL 4.0
#define GAIN_MIN        0.05
#define SLACK           2.0
/* A warp changes the best length scale. Its logarithm is tried this far away. */
#define WEIGHT_STEP 1.5

/* ---- what the range suggests ---- */

static bool may_warp(const struct space *space, size_t i)
{
    const struct param *param = &space->params[i];
    uint64_t levels = space_cardinality(space, i);
    /* A log scale over less than a doubling is nearly linear. */
    return param->kind != PARAM_CHOICE && !param->is_fidelity
           && (levels == 0 || levels >= LEVELS_MIN)
           && (!param->log || param->high < 2 * param->low);
}

double scales_pole(const struct param *param, int side)
{
    bool has_one = param->kind == PARAM_FLOAT;
    if (side > 0) {
        return has_one && param->low >= 1 ? 1 : param->low >= 0 ? 0 : (double)NAN;
    }
    return param->high <= 0 ? 0 : has_one && param->high <= 1 ? 1 : (double)NAN;
}

double scales_natural_warp(const struct space *space, size_t param, int side)
{
    const struct param *p = &space->params[param];
    double step = p->kind == PARAM_INT ? fmax(p->step, 1) : p->step;
    double beyond = fabs(scales_pole(p, side) - (side > 0 ? p->low : p->high));
    double distance = fmax(beyond - step / 2, step / 2); /* a value owns half a step */
    return isnan(beyond)  ? 0
           : distance > 0 ? (p->high - p->low + step) / distance
                          : HUGE_VAL;
}

static bool is_usual(double natural, double warp)
{
    return fabs(warp) <= 2 * natural;
}

static bool spans_decades(double natural)
{
    return natural >= DECADES_WARP && natural < HUGE_VAL;
}

static double penalty_of(const struct space *space, size_t param, double warp)
{
    double natural = scales_natural_warp(space, param, warp > 0 ? 1 : -1);
    return !is_usual(natural, warp)              ? PENALTY_UNUSUAL
           : warp == 0 || spans_decades(natural) ? 0
                                                 : PENALTY;
}

static double greatest_warp(const struct space *space, size_t param, int side)
{
    double natural = scales_natural_warp(space, param, side);
    return !is_usual(natural, WARP_STEP) ? WARP_MAX_UNUSUAL
           : natural == HUGE_VAL         ? WARP_MAX_AT_POLE
                                         : fmin(natural, WARP_MAX);
}

/* Before the results say anything. Small numbers that span decades, such as 1e-5 to
 * 0.01, are nearly always rates. Wider ranges are often linear, and start as typed. */
static double first_warp(const struct space *space, size_t param)
{
    const struct param *p = &space->params[param];
    if (p->is_fidelity && !p->log) {
        return scales_natural_warp(space, param, 1);
    }
    bool is_small = may_warp(space, param) && p->high - p->low <= SMALL_RANGE;
    for (int side = 1; side >= -1 && is_small; side -= 2) {
        if (spans_decades(scales_natural_warp(space, param, side))) {
            return side * WARP_FIRST;
        }
    }
    return 0;
}

/* ---- what the results suggest ---- */

struct finder {
    const struct history *history;
    struct layout layout;
    struct training_set training;
    struct dataset data;
    struct fit fit;
    double *logs, *tried, *slope; /* hyperparameters: the fitted ones, and scratch */
    size_t logs_len;
    double loss; /* with `logs` */
};

/* A warp of one dimension, and the log weight that goes with it. */
struct candidate {
    double warp, weight, loss;
};

static void set_warp(struct finder *f, size_t d, double warp)
{
    size_t param = f->layout.axis_of[d];
    f->layout.axes[param].warp = warp;
    for (size_t i = 0; i < f->data.len; i++) {
        f->data.x.at[d * f->data.x.stride + i] =
            layout_from(&f->layout, d, f->history->x[param][f->training.rows[i]]);
    }
}

static double penalty_in(const struct finder *f, size_t d, double warp)
{
    return penalty_of(f->layout.space, f->layout.axis_of[d], warp);
}

/* Much cheaper than a fit: the other hyperparameters stay. */
static struct candidate estimate(struct finder *f, size_t d, double warp)
{
    set_warp(f, d, warp);
    memcpy(f->tried, f->logs, f->logs_len * sizeof *f->tried);
    double loss = fit_loss(&f->fit, f->tried, f->slope);
    f->tried[d] += f->slope[d] > 0 ? -WEIGHT_STEP : WEIGHT_STEP;
    double moved = fit_loss(&f->fit, f->tried, f->slope);
    return (struct candidate){ warp, moved < loss ? f->tried[d] : f->logs[d],
                               fmin(loss, moved) + penalty_in(f, d, warp) };
}

/* The best other warp. Beyond the current one, the search ends where the loss rises. */
static struct candidate
find_candidate(struct finder *f, size_t d, double current, double loss_max)
{
    struct candidate best =
        current != 0 ? estimate(f, d, 0) : (struct candidate){ .loss = HUGE_VAL };
    for (int side = 1; side >= -1; side -= 2) {
        double most = greatest_warp(f->layout.space, f->layout.axis_of[d], side);
        double last = loss_max;
        bool goes_on = most > 0;
        for (double size = WARP_STEP; goes_on; size *= WARP_STEP) {
            bool is_last = size * sqrt(WARP_STEP) > most;
            struct candidate next = estimate(f, d, side * (is_last ? most : size));
            best = next.loss < best.loss && next.warp != current ? next : best;
            goes_on = !is_last && (next.loss <= last || size <= side * current);
            last = next.loss;
        }
    }
    return best;
}

/* Fits all hyperparameters, into `tried`. */
static double fit_with(struct finder *f, size_t d, struct candidate candidate)
{
    set_warp(f, d, candidate.warp);
    memcpy(f->tried, f->logs, f->logs_len * sizeof *f->tried);
    f->tried[d] = candidate.weight;
    return fit_improve(&f->fit, f->tried, GAIN_MIN);
}

static bool improve(struct finder *f, size_t d, struct learnt_scale *scale)
{
    double before = f->loss + penalty_in(f, d, scale->warp);
    struct candidate best = find_candidate(f, d, scale->warp, before + SLACK);
    double loss = best.loss < before + SLACK ? fit_with(f, d, best) : HUGE_VAL;
    bool is_better = loss + penalty_in(f, d, best.warp) < before;
    if (is_better) {
        scale->warp = best.warp;
        f->loss = loss;
        memcpy(f->logs, f->tried, f->logs_len * sizeof *f->logs);
    }
    set_warp(f, d, scale->warp);
    return is_better;
}

static void search(struct finder *f, struct learnt_scale *scales)
{
    const struct layout *layout = &f->layout;
    for (size_t d = 0; d < layout->numbers; d++) {
        set_warp(f, d, scales[layout->axis_of[d]].warp);
    }
    f->loss = fit_improve(&f->fit, f->logs, GAIN_MIN);
    bool has_changed = true;
    for (int pass = 0; pass < PASSES && has_changed; pass++) {
        has_changed = false;
        for (size_t d = 0; d < layout->numbers; d++) {
            size_t param = layout->axis_of[d];
            has_changed |=
                may_warp(layout->space, param) && improve(f, d, &scales[param]);
        }
    }
}

static void weigh_evidence(struct finder *f, struct learnt_scale *scales)
{
    for (size_t d = 0; d < f->layout.numbers; d++) {
        struct learnt_scale *scale = &scales[f->layout.axis_of[d]];
        if (scale->warp != 0) {
            scale->evidence = fit_with(f, d, estimate(f, d, 0)) - f->loss;
            set_warp(f, d, scale->warp);
        }
    }
}

void scales_find(const struct space *space,
                 const struct history *history,
                 size_t rows,
                 struct learnt_scale *out)
{
    struct finder f = { .history = history };
    bool has_range = false;
    for (size_t i = 0; i < space->len; i++) {
        out[i] = (struct learnt_scale){ .warp = first_warp(space, i) };
        has_range |= may_warp(space, i);
    }
    training_set_init(&f.training, history, has_range ? rows : 0);
    if (f.training.len >= RESULTS_MIN) {
        layout_init(&f.layout, space);
        dataset_init(&f.data, &f.layout, history, &f.training, NULL, 0);
        f.data.y = training_targets(&f.training, 0);
        fit_init(&f.fit, dense_best(), &f.data);
        f.logs_len = f.layout.dims + 2;
        f.logs = mem_alloc_array(3 * f.logs_len, sizeof *f.logs);
        f.tried = f.logs + f.logs_len;
        f.slope = f.tried + f.logs_len;
        search(&f, out);
        weigh_evidence(&f, out);
        mem_free(f.logs);
        fit_fini(&f.fit);
        dataset_fini(&f.data);
        layout_fini(&f.layout);
    }
    training_set_fini(&f.training);
}
