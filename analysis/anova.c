/* SPDX-License-Identifier: Apache-2.0 */
/* anova.c – see anova.h.
 *
 * With f the objective and g the bias of a forecast from the first rung, a trial at x
 * gives one or two rows of a regression:
 *
 *     value    = f(x) + remaining * g(x)
 *     revision = (remaining - 1) * g(x)
 *
 * A short chain without pairs finds the strongest factors. Only pairs of these are
 * candidates in the chains whose draws count. The last of these is sceptical: its prior
 * has few effects and a bias for every factor, and it ignores the revisions, whose
 * noise is partly that of the values. It widens the intervals where an effect rests on
 * the prior rather than on the trials, and does not count for the means. */
#include "analysis/anova.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "analysis/residuals.h"
#include "base/assert.h"
#include "base/mem.h"

/* Of more trials a sample is used. */
#define SAMPLE_MAX 300
/* A forest cannot correct forecasts; it is used while they are at most this part. */
#define FOREST_STOPPED_MAX 0.1

#define CHAINS        3  /* including the sceptical one */
#define WARM_UP       12 /* iterations of a chain that do not count */
#define DRAWS_MAX     40 /* of a chain */
#define DRAWS_MIN     14
#define CHAIN_CELLS   24000 /* draws × rows × factors */
#define BIAS_TERMS    4
#define PAIR_TERMS    4  /* of each number in a pair */
#define PAIR_CHOICES  6  /* the same of a choice */
#define REVISION_MAX  30 /* standard deviations; beyond it a curve began diverged */
#define INTERVAL_TAIL 0.05

/* If no effect is certain, three quarters of the draws must explain this part of the
 * trials' variance; less is often chance. */
#define EXPLAINED_MIN 0.1

/* Prior probabilities that an effect is present. */
#define PRIOR_EFFECT 0.5
#define PRIOR_PAIR   0.1
#define PRIOR_BIAS   0.2
#define PRIOR_CLIFF  0.15
/* With more factors than this the priors shrink, so that as many effects are expected.
 */
#define PRIOR_FACTORS 8
/* What the sceptical chain multiplies the priors of effects by. */
#define SCEPTICISM 0.15

/* Trials that a cliff needs on each side, or it would explain any single outlier. */
#define CLIFF_TRIALS_MIN 2
#define CLIFF_WIDTH_MAX  0.15 /* of the range */
/* The bias of a forecast grows with its remaining part to one of these powers. With 0
 * only finished trials tell a bias from an effect. */
static const double bias_powers[] = { 1, 0.4, 0 };

/* The rows of the regression: first the values, then the revisions. */
struct design {
    const struct trials_table *table;
    size_t values, rows;
    size_t *trial; /* of each row: its index in the table */
    double *y;
    bool stopped;   /* there are forecasts */
    double clip;    /* a squared error counts no more than this … */
    double scatter; /* … and the sum of such errors without any model */
};

/* A linear ramp from 0 to 1, less its mean. */
struct cliff {
    double middle, width, mean;
};

/* The blocks of the regression; those of pairs are last. */
struct model {
    struct block *blocks;
    size_t len;
    struct block *mean, *effects, *cliffs, *biases, *pairs;
    struct cliff (*variants)[BLOCK_VARIANTS_MAX]; /* of each factor's cliff */
};

struct draws {
    size_t len, capacity;
    bool sceptical;
    double weight;     /* of the next draw in the means */
    double *shares;    /* a row of `capacity` for each factor */
    double *explained; /* for each draw */
};

/* ---- rows ---- */

static double remaining_of(const struct trials_table *table, size_t i)
{
    return table->stopped != NULL ? table->stopped[table->trials[i]].remaining : 0;
}

static size_t count_stopped(const struct trials_table *table)
{
    size_t count = 0;
    for (size_t i = 0; i < table->rows.len; i++) {
        count += remaining_of(table, i) > 0 ? 1 : 0;
    }
    return count;
}

bool anova_suits(const struct trials_table *table)
{
    return table->rows.len <= SAMPLE_MAX
           || (double)count_stopped(table)
                  > FOREST_STOPPED_MAX * (double)table->rows.len;
}

static void add_row(struct design *design, size_t trial, double y)
{
    design->trial[design->rows] = trial;
    design->y[design->rows++] = y;
}

/* The factor of g in a row. */
static double bias_of(const struct design *design, size_t row, double power)
{
    double remaining = remaining_of(design->table, design->trial[row]);
    double part = remaining > 0 ? pow(remaining, power) : 0;
    return row < design->values ? part : part - 1;
}

/* Early trials are spread over the space and later ones are not, so a sample has the
 * first ones, and then any one from each of equal parts. */
static size_t sampled_trial(size_t k, size_t all, struct rng *rng)
{
    const size_t first = SAMPLE_MAX / 4;
    if (all <= SAMPLE_MAX || k < first) {
        return k;
    }
    size_t begin = (k - first) * (all - first) / (SAMPLE_MAX - first);
    size_t end = (k + 1 - first) * (all - first) / (SAMPLE_MAX - first);
    return first + begin + (size_t)rng_below(rng, end - begin);
}

static void design_init(struct design *design, const struct trials_table *table)
{
    size_t all = table->rows.len;
    size_t len = all < SAMPLE_MAX ? all : SAMPLE_MAX;
    struct rng rng = rng_stream(0, all, str_from("sample"), RNG_ORDER);
    *design = (struct design){ .table = table,
                               .values = len,
                               .stopped = count_stopped(table) > 0 };
    design->trial = mem_alloc_array(2 * len, sizeof *design->trial);
    design->y = mem_alloc_array(2 * len, sizeof *design->y);
    for (size_t k = 0; k < len; k++) {
        size_t i = sampled_trial(k, all, &rng);
        add_row(design, i, table->rows.y[i]);
    }
    for (size_t k = 0; k < len && design->stopped; k++) {
        size_t i = design->trial[k];
        double revision = table->stopped[table->trials[i]].revision / table->scale;
        if (fabs(revision) <= REVISION_MAX) {
            add_row(design, i, revision);
        }
    }
}

static int compare_doubles(const void *a, const void *b)
{
    double p = *(const double *)a;
    double q = *(const double *)b;
    return p < q ? -1 : p > q;
}

/* A few outliers must not hide that the model explains all other trials. */
static void measure_scatter(struct design *design)
{
    size_t len = design->values;
    AUTO_FREE double *sorted = mem_alloc_array(len, sizeof *sorted);
    memcpy(sorted, design->y, len * sizeof *sorted);
    qsort(sorted, len, sizeof *sorted, compare_doubles);
    double range = sorted[len - 1 - len / 10] - sorted[len / 10];
    design->clip = range > 0 ? range * range : HUGE_VAL;
    for (size_t i = 0; i < len; i++) {
        double error = sorted[i] - sorted[len / 2];
        design->scatter += fmin(error * error, design->clip);
    }
}

static void design_fini(struct design *design)
{
    mem_free(design->trial);
    mem_free(design->y);
}

/* ---- blocks ---- */

static double place_of(const struct design *design, size_t f, size_t row)
{
    return (double)design->table->rows.factors[f].x[design->trial[row]];
}

/* Prior variance of term k. Shape 0 is almost a parabola, the last is as rough as a
 * step. */
static double term_variance(const struct basis *basis, size_t k, size_t shape)
{
    double order = (double)k + 1;
    if (basis->unordered) {
        return 1 / (double)basis->len;
    }
    if (shape + 1 == BLOCK_SHAPES_MAX) {
        return 1 / (order * order);
    }
    return k < 2 ? 0.5 : (shape == 0 ? 0.1 : 6) / (order * order * order * order);
}

static struct block *add_block(struct model *model,
                               const struct design *design,
                               size_t terms,
                               size_t variants)
{
    struct block *block = &model->blocks[model->len++];
    *block = (struct block){ .len = terms,
                             .variants_len = variants,
                             .rows = design->values,
                             .shapes_len = 1,
                             .prior = 1 };
    block->columns =
        mem_alloc_array(variants * terms * design->rows + 1, sizeof(double));
    block->shapes[0][0] = 4;
    return block;
}

static void add_effect(struct model *model,
                       const struct design *design,
                       const struct basis *basis,
                       size_t f)
{
    struct block *block = add_block(model, design, basis->len, 1);
    block->shapes_len = basis->unordered ? 1 : BLOCK_SHAPES_MAX;
    for (size_t k = 0; k < block->len; k++) {
        for (size_t shape = 0; shape < block->shapes_len; shape++) {
            block->shapes[shape][k] = term_variance(basis, k, shape);
        }
        for (size_t i = 0; i < design->values; i++) {
            block->columns[k * design->rows + i] =
                basis_at(basis, k, place_of(design, f, i));
        }
    }
}

/* The part of the bias that depends on factor f; without a basis the constant part. */
static void add_bias(struct model *model,
                     const struct design *design,
                     const struct basis *basis,
                     size_t f)
{
    size_t terms = basis == NULL                                 ? 1
                   : basis->unordered || basis->len < BIAS_TERMS ? basis->len
                                                                 : BIAS_TERMS;
    struct block *block = add_block(model, design, terms, ARRAY_LEN(bias_powers));
    block->rows = design->rows;
    for (size_t k = 0; k < terms && basis != NULL; k++) {
        block->shapes[0][k] = term_variance(basis, k, 1);
    }
    for (size_t c = 0; c < block->variants_len * terms; c++) {
        for (size_t i = 0; i < design->rows; i++) {
            block->columns[c * design->rows + i] =
                bias_of(design, i, bias_powers[c / terms])
                * (basis != NULL ? basis_at(basis, c % terms, place_of(design, f, i))
                                 : 1);
        }
    }
}

static double cliff_at(const struct cliff *cliff, double place)
{
    double height = (place - cliff->middle) / cliff->width + 0.5;
    return (height < 0 ? 0 : height > 1 ? 1 : height) - cliff->mean;
}

/* Draws a cliff from its prior, and fills its column. Returns whether it has enough
 * trials on both sides. */
static bool draw_cliff(const struct design *design,
                       const struct basis *basis,
                       size_t f,
                       struct rng *rng,
                       struct cliff *cliff,
                       double *column)
{
    double mean = 0;
    size_t sides[2] = { 0, 0 };
    *cliff = (struct cliff){ .middle = rng_uniform(rng) };
    cliff->width = fmax(CLIFF_WIDTH_MAX * (2 * rng_uniform(rng) - 1), 1e-3);
    for (size_t cell = 0; cell < basis->cells; cell++) {
        mean += cliff_at(cliff, basis->places[cell]);
    }
    cliff->mean = mean / (double)basis->cells;
    for (size_t i = 0; i < design->values; i++) {
        double place = place_of(design, f, i);
        if (!isnan(place)) {
            place = basis->places[basis_cell(basis, place)];
            column[i] = cliff_at(cliff, place);
            sides[place > cliff->middle ? 1 : 0]++;
        }
    }
    return sides[0] >= CLIFF_TRIALS_MIN && sides[1] >= CLIFF_TRIALS_MIN;
}

/* Replaces the variants of a factor's cliff, except the one in use. One that is not
 * allowed becomes flat. */
static void propose_cliffs(struct model *model,
                           const struct design *design,
                           const struct basis *basis,
                           size_t f,
                           struct rng *rng)
{
    struct block *block = &model->cliffs[f];
    for (size_t v = 0; v < block->variants_len; v++) {
        struct cliff *cliff = &model->variants[f][v];
        double *column = block->columns + v * design->rows;
        bool in_use = block->active && v == block->variant;
        if (!in_use && !draw_cliff(design, basis, f, rng, cliff, column)) {
            *cliff = (struct cliff){ .middle = 2, .width = 1 };
            memset(column, 0, design->rows * sizeof *column);
        }
    }
}

/* Term k of a pair, at the places of its factors. */
static double pair_term(const struct anova *anova,
                        const struct anova_pair *pair,
                        size_t k,
                        const double places[2])
{
    return basis_at(&anova->bases[pair->factors[0]], k / pair->terms[1], places[0])
           * basis_at(&anova->bases[pair->factors[1]], k % pair->terms[1], places[1]);
}

static void add_pair(struct model *model,
                     const struct design *design,
                     struct anova *anova,
                     const size_t factors[2])
{
    struct anova_pair *pair = &anova->pairs[anova->pairs_len++];
    const struct basis *bases[2];
    for (size_t side = 0; side < 2; side++) {
        bases[side] = &anova->bases[factors[side]];
        size_t most = bases[side]->unordered ? PAIR_CHOICES : PAIR_TERMS;
        pair->factors[side] = factors[side];
        pair->terms[side] = bases[side]->len < most ? bases[side]->len : most;
    }
    struct block *block = add_block(model, design, pair->terms[0] * pair->terms[1], 1);
    for (size_t k = 0; k < block->len; k++) {
        block->shapes[0][k] =
            term_variance(bases[0], k / pair->terms[1], BLOCK_SHAPES_MAX - 1)
            * term_variance(bases[1], k % pair->terms[1], BLOCK_SHAPES_MAX - 1);
        for (size_t i = 0; i < design->values; i++) {
            const double places[] = { place_of(design, factors[0], i),
                                      place_of(design, factors[1], i) };
            block->columns[k * design->rows + i] = pair_term(anova, pair, k, places);
        }
    }
}

static void
model_init(struct model *model, const struct design *design, const struct anova *anova)
{
    *model = (struct model){ .len = 0 };
    model->blocks =
        mem_alloc_array(3 * (anova->len + 1) + ANOVA_PAIRS_MAX, sizeof *model->blocks);
    model->variants = mem_alloc_array(anova->len, sizeof *model->variants);
    model->mean = add_block(model, design, 1, 1);
    for (size_t i = 0; i < design->values; i++) {
        model->mean->columns[i] = 1;
    }
    model->effects = model->blocks + model->len;
    for (size_t f = 0; f < anova->len; f++) {
        add_effect(model, design, &anova->bases[f], f);
    }
    model->cliffs = model->blocks + model->len;
    for (size_t f = 0; f < anova->len; f++) {
        const struct basis *basis = &anova->bases[f];
        bool possible = !basis->unordered && basis->len == BASIS_NUMBER_TERMS;
        add_block(model, design, 1, possible ? BLOCK_VARIANTS_MAX : 0);
    }
    if (design->stopped) {
        add_bias(model, design, NULL, 0);
    }
    model->biases = model->blocks + model->len;
    for (size_t f = 0; f < anova->len && design->stopped; f++) {
        add_bias(model, design, &anova->bases[f], f);
    }
    model->pairs = model->blocks + model->len;
}

static void model_fini(struct model *model)
{
    for (size_t b = 0; b < model->len; b++) {
        mem_free(model->blocks[b].columns);
    }
    mem_free(model->blocks);
    mem_free(model->variants);
}

static bool has_pair(const struct anova *anova, size_t f, size_t g)
{
    for (size_t i = 0; i < anova->pairs_len; i++) {
        const size_t *factors = anova->pairs[i].factors;
        if ((factors[0] == f && factors[1] == g)
            || (factors[0] == g && factors[1] == f)) {
            return true;
        }
    }
    return false;
}

/* The pair of the strongest factors that is not in the model yet. A factor without an
 * effect of its own may still have one together with a strong one. */
static bool next_pair(const struct anova *anova,
                      const struct trials_table *table,
                      size_t factors_out[2])
{
    double best = 0;
    for (size_t f = 0; f < table->complete; f++) {
        for (size_t g = f + 1; g < table->complete; g++) {
            double score =
                (anova->shares[f].mean + 0.01) * (anova->shares[g].mean + 0.01);
            if (score > best && !has_pair(anova, f, g)) {
                best = score;
                factors_out[0] = f;
                factors_out[1] = g;
            }
        }
    }
    return best > 0;
}

/* ---- sampling ---- */

/* A sampler that concentrates leaves many trials that a smooth model fits closely, and
 * a few bad ones that it fits roughly. With one noise level for all, the misfit of
 * these would be taken for effects of whatever parameters they differ in. */
static void set_residuals(struct residuals *residuals,
                          const struct design *design,
                          const double *fit)
{
    double best = fit[0];
    for (size_t i = 0; i < design->values; i++) {
        best = (design->table->maximize ? fmax : fmin)(best, fit[i]);
    }
    for (size_t i = 0; i < residuals->rows; i++) {
        bool value = i < design->values;
        double *amounts = residuals->amounts[i];
        double distance = value ? fit[i] - best : fit[i];
        amounts[NOISE_VALUE] = value ? 1 : 0;
        bool finished = remaining_of(design->table, design->trial[i]) == 0;
        amounts[NOISE_FINAL] = design->stopped && finished ? 1 : 0;
        amounts[NOISE_MISFIT] = distance * distance;
        amounts[NOISE_FORECAST] = fabs(bias_of(design, i, 1));
        amounts[NOISE_REVISION] = value ? 0 : 1;
        residuals->errors[i] = design->y[i] - fit[i];
    }
}

static double explained_part(const struct design *design, const double *errors)
{
    double squares = 0;
    for (size_t i = 0; i < design->values; i++) {
        squares += fmin(errors[i] * errors[i], design->clip);
    }
    return design->scatter > 0 ? 1 - squares / design->scatter : 0;
}

static double block_variance(const struct block *block)
{
    double sum = 0;
    for (size_t k = 0; k < block->len; k++) {
        sum += block->coefficients[k] * block->coefficients[k];
    }
    return sum;
}

static void add_coefficients(const struct block *block, double weight, double *sums)
{
    for (size_t k = 0; k < block->len; k++) {
        sums[k] += weight * block->coefficients[k];
    }
}

/* Adds the drawn effect of factor f to its curve, and returns its variance. */
static double
record_effect(struct anova *anova, const struct model *model, size_t f, double weight)
{
    const struct basis *basis = &anova->bases[f];
    const struct block *smooth = &model->effects[f];
    const struct block *cliff = &model->cliffs[f];
    double variance = 0;
    for (size_t cell = 0; cell < basis->cells && (smooth->active || cliff->active);
         cell++) {
        double value = cliff->active
                           ? cliff->coefficients[0]
                                 * cliff_at(&model->variants[f][cliff->variant],
                                            basis->places[cell])
                           : 0;
        for (size_t k = 0; k < basis->len; k++) {
            value += smooth->coefficients[k] * basis->values[k * basis->cells + cell];
        }
        anova->curves[f][cell] += weight * value;
        variance += value * value;
    }
    return variance / (double)basis->cells;
}

static void record_draw(struct anova *anova,
                        const struct model *model,
                        const struct design *design,
                        struct draws *draws)
{
    const double *coverage = design->table->coverage;
    double weight = draws->weight;
    double *shares = draws->shares + draws->len;
    double total = 1e-12;
    for (size_t f = 0; f < anova->len; f++) {
        shares[f * draws->capacity] =
            coverage[f] * record_effect(anova, model, f, weight);
        total += shares[f * draws->capacity];
    }
    for (size_t i = 0; i < anova->pairs_len; i++) {
        total += block_variance(&model->pairs[i]);
    }
    add_coefficients(model->mean, weight, &anova->mean);
    for (size_t f = 0; f < anova->len; f++) {
        shares[f * draws->capacity] /= total;
        anova->shares[f].mean += weight * shares[f * draws->capacity];
    }
    for (size_t i = 0; i < anova->pairs_len; i++) {
        anova->pairs[i].share += weight * block_variance(&model->pairs[i]) / total;
        add_coefficients(&model->pairs[i], weight, anova->pairs[i].coefficients);
    }
    draws->len++;
}

static void set_priors(struct model *model, const struct anova *anova, bool sceptical)
{
    double crowding = fmin(PRIOR_FACTORS / (double)anova->len, 1);
    double factor = crowding * (sceptical ? SCEPTICISM : 1);
    for (size_t f = 0; f < anova->len; f++) {
        model->effects[f].prior = factor * PRIOR_EFFECT;
        model->cliffs[f].prior = factor * PRIOR_CLIFF;
    }
    for (struct block *bias = model->biases; bias < model->pairs; bias++) {
        bias->prior = crowding * (sceptical ? 0.9 : PRIOR_BIAS);
    }
    for (size_t i = 0; i < anova->pairs_len; i++) {
        model->pairs[i].prior = PRIOR_PAIR;
    }
}

/* Records `len` draws of a chain that starts without any effect. */
static void run_chain(struct anova *anova,
                      struct model *model,
                      const struct design *design,
                      size_t len,
                      struct draws *draws)
{
    size_t rows = draws->sceptical ? design->values : design->rows;
    struct regression *regression = regression_create(design->y, rows, design->rows);
    struct rng rng = rng_stream(0, draws->len, str_from("anova"), RNG_ORDER);
    AUTO_FREE double *fit = mem_alloc_array(design->rows, sizeof *fit);
    struct residuals residuals;
    residuals_init(&residuals, rows);
    for (size_t b = 0; b < model->len; b++) {
        model->blocks[b].active = false;
        memset(model->blocks[b].coefficients, 0, sizeof model->blocks[b].coefficients);
    }
    for (size_t step = 0; step < WARM_UP + len; step++) {
        regression_set_noise(regression, residuals.variances);
        for (size_t f = 0; f < anova->len; f++) {
            propose_cliffs(model, design, &anova->bases[f], f, &rng);
        }
        for (size_t b = 0; b < model->len; b++) {
            /* Pairs cost the most, and come after what single factors can explain. */
            bool pair = &model->blocks[b] >= model->pairs;
            bool due = !pair || (step > 1 && (step + b) % 3 == 0);
            if (due && model->blocks[b].variants_len > 0) {
                regression_update(regression, &model->blocks[b], &rng);
            }
        }
        regression_draw(regression, &rng, fit);
        set_residuals(&residuals, design, fit);
        residuals_update(&residuals, &rng);
        if (step >= WARM_UP) {
            draws->explained[draws->len] = explained_part(design, residuals.errors);
            record_draw(anova, model, design, draws);
        }
    }
    residuals_fini(&residuals);
    regression_destroy(regression);
}

/* Replaces the posterior in `anova` by that of so many chains of `len` draws. */
static void sample_posterior(struct anova *anova,
                             struct model *model,
                             const struct design *design,
                             size_t chains,
                             size_t len)
{
    size_t all = chains * len;
    size_t trusted = chains == CHAINS ? all - len : all;
    size_t tail = (size_t)(INTERVAL_TAIL * (double)all);
    AUTO_FREE double *shares = mem_alloc_array(anova->len * all, sizeof *shares);
    AUTO_FREE double *explained = mem_alloc_array(all, sizeof *explained);
    struct draws draws = { .capacity = all, .shares = shares, .explained = explained };
    anova->mean = 0;
    anova->seen = false;
    memset(anova->shares, 0, anova->len * sizeof *anova->shares);
    for (size_t f = 0; f < anova->len; f++) {
        memset(anova->curves[f], 0, anova->bases[f].cells * sizeof(double));
    }
    for (size_t chain = 0; chain < chains; chain++) {
        draws.sceptical = chain + 1 == CHAINS;
        draws.weight = draws.sceptical ? 0 : 1 / (double)trusted;
        set_priors(model, anova, draws.sceptical);
        run_chain(anova, model, design, len, &draws);
    }
    for (size_t f = 0; f < anova->len; f++) {
        struct share *share = &anova->shares[f];
        double *sorted = shares + f * all;
        qsort(sorted, all, sizeof *sorted, compare_doubles);
        share->low = fmin(sorted[tail], share->mean);
        share->least = fmin(sorted[0], share->mean);
        anova->seen = anova->seen || share->least > 0;
        share->high = fmax(sorted[all - 1 - tail], share->mean);
    }
    qsort(explained, all, sizeof *explained, compare_doubles);
    anova->seen = anova->seen || explained[all / 4] > EXPLAINED_MIN;
}

void anova_fit(struct anova *anova,
               const struct trials_table *table,
               const size_t *pair,
               size_t part)
{
    size_t len = table->rows.factors_len;
    *anova = (struct anova){ .len = len };
    anova->shares = mem_alloc_array(len, sizeof *anova->shares);
    anova->bases = mem_alloc_array(len, sizeof *anova->bases);
    anova->curves = mem_alloc_array(len, sizeof *anova->curves);
    for (size_t f = 0; f < len; f++) {
        basis_init(&anova->bases[f], &table->scales[f]);
        anova->curves[f] = mem_alloc_array(anova->bases[f].cells, sizeof(double));
    }
    struct design design;
    struct model model;
    size_t next[2] = { 0, 0 };
    design_init(&design, table);
    measure_scatter(&design);
    model_init(&model, &design, anova);
    sample_posterior(anova, &model, &design, 1, DRAWS_MIN / 2);
    if (pair != NULL) {
        add_pair(&model, &design, anova, pair);
    }
    while (anova->pairs_len < ANOVA_PAIRS_MAX && next_pair(anova, table, next)) {
        add_pair(&model, &design, anova, next);
    }
    ASSERT(design.rows > 0 && len > 0 && part > 0);
    size_t draws = CHAIN_CELLS / design.rows / len / part;
    draws = draws < DRAWS_MIN ? DRAWS_MIN : draws > DRAWS_MAX ? DRAWS_MAX : draws;
    sample_posterior(anova, &model, &design, CHAINS, draws);
    model_fini(&model);
    design_fini(&design);
}

void anova_fini(struct anova *anova)
{
    for (size_t f = 0; f < anova->len; f++) {
        basis_fini(&anova->bases[f]);
        mem_free(anova->curves[f]);
    }
    mem_free(anova->bases);
    mem_free(anova->shares);
    mem_free(anova->curves);
}

double anova_mean_at(const struct anova *anova,
                     const size_t *factors,
                     const double *places,
                     size_t len)
{
    double sum = anova->mean;
    for (size_t a = 0; a < len; a++) {
        size_t f = factors[a];
        sum += anova->curves[f][basis_cell(&anova->bases[f], places[a])];
    }
    for (size_t i = 0; i < anova->pairs_len && len == 2; i++) {
        const struct anova_pair *pair = &anova->pairs[i];
        bool same = pair->factors[0] == factors[0] && pair->factors[1] == factors[1];
        for (size_t k = 0; k < pair->terms[0] * pair->terms[1] && same; k++) {
            sum += pair->coefficients[k] * pair_term(anova, pair, k, places);
        }
    }
    return sum;
}
