/* SPDX-License-Identifier: Apache-2.0 */
/* durations.c – Bayesian linear regression of log seconds. Each number gives a linear
 * and a square term, and each choice a term for each of its first items. */
#include "samplers/gp/cost/cost.h"

#include <math.h>

#include "base/minmax.h"
#include "core/spec/fidelity.h"
#include "core/spec/logscale.h"
#include "samplers/gp/gp.h"

enum {
    LATEST_ROWS = 100,
    ITEMS_MAX = 8,
    PARAMS_WITH_TERMS = 64
};

#define CONSTANT_DEVIATION 100.0
/* Time grows almost in proportion to a fidelity. */
#define FIDELITY_POWER 0.8
/* Of a duration that is only known to be longer. */
#define CENSORED_VARIANCE 0.25
/* Trials below this share of all slots' time are all cheap enough. */
#define NEGLIGIBLE_SHARE 0.003

struct prior {
    double mean, deviation;
};

struct sample {
    double y;
    double variance; /* besides the noise; HUGE_VAL: it is left out */
    bool is_censored;
};

struct duration_model {
    const struct suggest_request *request;
    struct layout layout;
    VEC(struct prior) priors; /* by term */
    VEC(struct sample) samples;
    VEC(double) terms; /* a padded row for each sample */
    size_t len;        /* terms, padded */
    /* The posterior: */
    struct matrix root; /* lower; the weights' covariance is root' root */
    double *weights;
    double noise; /* a variance */
};

/* ---- terms ---- */

/* Counts multiply the work, whatever the scale on which they are searched. */
static bool is_count(const struct param *param)
{
    return param->is_fidelity || (param->kind == PARAM_INT && param->low > 0);
}

static size_t terms_in(const struct layout *layout, size_t d)
{
    size_t items = layout->space->params[layout->axis_of[d]].items_len;
    return d >= PARAMS_WITH_TERMS ? 0
           : d < layout->numbers  ? 2
                                  : MIN_OF(items, ITEMS_MAX);
}

static void set_priors(struct duration_model *model)
{
    const struct layout *layout = &model->layout;
    vec_push(&model->priors, ((struct prior){ 0, CONSTANT_DEVIATION }));
    for (size_t d = 0; d < layout->dims; d++) {
        const struct param *param = &layout->space->params[layout->axis_of[d]];
        for (size_t k = 0; k < terms_in(layout, d); k++) {
            struct prior prior = { 0, k == 0 && param->kind == PARAM_INT ? 2 : 1 };
            if (k == 0 && param->is_fidelity) {
                prior = (struct prior){
                    FIDELITY_POWER * logscale_log(param->high / param->low), 1
                };
            }
            vec_push(&model->priors, prior);
        }
    }
    model->len = dense_pad(model->priors.len);
}

/* Inactive parameters keep the zeros of `out`. */
static void write_terms(const struct layout *layout, const double *x, double *out)
{
    *out++ = 1;
    for (size_t d = 0; d < layout->dims; out += terms_in(layout, d++)) {
        const struct param *param = &layout->space->params[layout->axis_of[d]];
        double v = x[layout->axis_of[d]];
        if (isnan(v) || terms_in(layout, d) == 0) {
            continue;
        }
        if (d < layout->numbers) {
            double place = is_count(param) && v > 0
                               ? logscale_log(v / param->low)
                                     / logscale_log(param->high / param->low)
                               : layout_from(layout, d, v);
            out[0] = place - 0.5;
            out[1] = out[0] * out[0] - 1.0 / 12;
        } else if (v < (double)terms_in(layout, d)) {
            out[(size_t)v] = 1;
        }
    }
}

static void add_sample(struct duration_model *model,
                       const double *x,
                       double seconds,
                       bool is_censored)
{
    size_t at = model->terms.len;
    for (size_t k = 0; k < model->len; k++) {
        vec_push(&model->terms, 0);
    }
    write_terms(&model->layout, x, model->terms.ptr + at);
    vec_push(&model->samples,
             ((struct sample){ logscale_log(seconds), is_censored ? HUGE_VAL : 0,
                               is_censored }));
}

/* Slow trials end last, so those that still run or were stopped count too. */
static void read_samples(struct duration_model *model)
{
    const struct suggest_request *request = model->request;
    const struct history *history = request->history;
    AUTO_FREE double *x = mem_alloc_array(history->width, sizeof *x);
    for (size_t i = request->history_len;
         i-- > 0 && model->samples.len < LATEST_ROWS;) {
        struct history_row row = history_row_at(history, i, x);
        if (row.seconds > 0 && history_is_newest(history, i, request->history_len)) {
            add_sample(model, x, row.seconds,
                       row.state != TRIAL_FINISHED || row.step == HISTORY_FORECAST);
        }
    }
    for (size_t i = 0; i < request->open_len && i < PROGRESS_RUNNING_MAX; i++) {
        if (request->progress.running_ms[i] > 0) {
            add_sample(model, request->open + i * history->dims,
                       request->progress.running_ms[i] / 1000.0, true);
        }
    }
}

/* ---- fitting ---- */

struct setting {
    double noise, factor; /* a deviation, and what the priors' are multiplied by */
    double penalty;
};

/* Adds the samples to the precision of the weights and to `pull`, for the differences
 * from the priors' means. Returns their part of twice the negative log likelihood. */
static double
add_evidence(const struct duration_model *model, struct matrix precision, double *pull)
{
    double loss = 0;
    for (size_t i = 0; i < model->samples.len; i++) {
        const double *terms = model->terms.ptr + i * model->len;
        double variance = model->noise + model->samples.ptr[i].variance;
        double rest = model->samples.ptr[i].y;
        if (variance == HUGE_VAL) {
            continue;
        }
        for (size_t k = 0; k < model->priors.len; k++) {
            rest -= terms[k] * model->priors.ptr[k].mean;
        }
        for (size_t k = 0; k < model->priors.len; k++) {
            pull[k] += terms[k] * rest / variance;
            for (size_t j = k; j < model->priors.len; j++) {
                precision.at[k * precision.stride + j] +=
                    terms[k] * terms[j] / variance;
            }
        }
        loss += rest * rest / variance + logscale_log(variance);
    }
    return loss;
}

/* Sets the posterior, and returns the negative log of the marginal likelihood. */
static double fit(struct duration_model *model, struct setting setting)
{
    const struct dense_ops *ops = dense_best();
    size_t n = model->len;
    AUTO_FREE double *room = mem_alloc_array(n * n + 2 * n, sizeof *room);
    struct matrix precision = { room, n };
    double *pull = room + n * n;
    double *white = pull + n;
    model->noise = setting.noise * setting.noise;
    double loss = add_evidence(model, precision, pull);
    for (size_t k = 0; k < n; k++) {
        double deviation = k >= model->priors.len ? 1
                                                  : model->priors.ptr[k].deviation
                                                        * (k > 0 ? setting.factor : 1);
        precision.at[k * n + k] += 1 / (deviation * deviation);
        loss += 2 * logscale_log(deviation);
    }
    if (!dense_factor(ops, n, precision)) {
        return HUGE_VAL;
    }
    dense_invert(ops, n, precision, model->root);
    for (size_t k = 0; k < n; k++) {
        white[k] = ops->dot(n, model->root.at + k * n, pull);
        loss += 2 * logscale_log(precision.at[k * n + k]) - white[k] * white[k];
    }
    dense_upper_times(ops, n, model->root, white, model->weights);
    for (size_t k = 0; k < model->priors.len; k++) {
        model->weights[k] += model->priors.ptr[k].mean;
    }
    return loss / 2 + setting.penalty;
}

static void fit_best(struct duration_model *model)
{
    static const double noises[][2] = {
        { 0.1, 1 }, { 0.2, 0 }, { 0.4, 0 }, { 0.8, 1 }
    };
    static const double factors[][2] = { { 0.1, 1 }, { 0.5, 0 }, { 1, 0 } };
    struct setting best = { .noise = 1, .factor = 1 };
    double least = HUGE_VAL;
    for (size_t i = 0; i < ARRAY_LEN(noises); i++) {
        for (size_t k = 0; k < ARRAY_LEN(factors); k++) {
            struct setting tried = { noises[i][0], factors[k][0],
                                     noises[i][1] + factors[k][1] };
            double loss = fit(model, tried);
            best = loss < least ? tried : best;
            least = fmin(least, loss);
        }
    }
    (void)fit(model, best);
}

static struct gp_prediction predict(const struct duration_model *model,
                                    const double *terms)
{
    const struct dense_ops *ops = dense_best();
    double variance = model->noise;
    for (size_t k = 0; k < model->priors.len; k++) {
        double part = ops->dot(model->len, model->root.at + k * model->len, terms);
        variance += part * part;
    }
    return (struct gp_prediction){ ops->dot(model->len, model->weights, terms),
                                   sqrt(variance) };
}

/* Those that have outlasted their predictions get the mean of what remains of these.
 * Returns whether there are any. */
static bool estimate_censored(struct duration_model *model)
{
    bool found = false;
    for (size_t i = 0; i < model->samples.len; i++) {
        struct sample *sample = &model->samples.ptr[i];
        struct gp_prediction at = predict(model, model->terms.ptr + i * model->len);
        if (sample->is_censored && sample->y > at.mean) {
            double hazard = 0;
            (void)log_normal_cdf((at.mean - sample->y) / at.deviation, &hazard);
            sample->y = at.mean + at.deviation * hazard;
            sample->variance = CENSORED_VARIANCE;
            found = true;
        }
    }
    return found;
}

/* ---- the model ---- */

/* `trials: 50, time: 12h` often means the time as a safety limit. */
static bool is_short_of_time(const struct suggest_request *request)
{
    double ended = (double)request->progress.begun - (double)request->open_len;
    return request->budget_ms > 0 && request->history != NULL
           && (request->budget_trials == 0
               || (double)request->progress.clock_ms / (double)request->budget_ms
                      > ended / request->budget_trials);
}

static bool durations_differ(const struct duration_model *model)
{
    double least = HUGE_VAL;
    double most = -HUGE_VAL;
    size_t ended = 0;
    for (size_t i = 0; i < model->samples.len; i++) {
        struct sample sample = model->samples.ptr[i];
        ended += !sample.is_censored;
        least = sample.is_censored ? least : fmin(least, sample.y);
        most = fmax(most, sample.y);
    }
    return ended >= 2
           && (most - least > logscale_log(2)
               || fidelity_find(model->layout.space) >= 0);
}

struct duration_model *duration_model_create(const struct suggest_request *request)
{
    if (!is_short_of_time(request)) {
        return NULL;
    }
    struct duration_model *model = mem_alloc(sizeof *model);
    model->request = request;
    layout_init(&model->layout, request->space);
    set_priors(model);
    read_samples(model);
    if (!durations_differ(model)) {
        duration_model_destroy(model);
        return NULL;
    }
    model->root = matrix_alloc(model->len, model->len);
    model->weights = mem_alloc_array(model->len, sizeof *model->weights);
    fit_best(model);
    if (estimate_censored(model)) {
        fit_best(model);
    }
    return model;
}

void duration_model_destroy(struct duration_model *model)
{
    if (model != NULL) {
        layout_fini(&model->layout);
        vec_fini(&model->priors);
        vec_fini(&model->samples);
        vec_fini(&model->terms);
        mem_free(model->root.at);
        mem_free(model->weights);
        mem_free(model);
    }
}

double duration_model_rate(const struct duration_model *model, const double *x)
{
    const struct suggest_request *request = model->request;
    AUTO_FREE double *terms = mem_alloc_array(model->len, sizeof *terms);
    write_terms(&model->layout, x, terms);
    struct gp_prediction at = predict(model, terms);
    double total = (double)request->budget_ms / 1000;
    double left = fmax(total - (double)request->progress.clock_ms / 1000, 1e-3);
    double negligible =
        logscale_log(NEGLIGIBLE_SHARE * total * request->progress.slots);
    double slope = 0;
    return log_normal_cdf((logscale_log(left) - at.mean) / at.deviation, &slope)
           - left / total * fmax(at.mean, negligible);
}
