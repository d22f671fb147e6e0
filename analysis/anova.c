/* SPDX-License-Identifier: Apache-2.0 */
/* anova.c – the Gibbs sampler behind anova_fit.
 *
 * With f a factor's effect on the final value, a row of design.c contains
 *
 *     (final + (early - final) * fade) * f(x) + fade * g(x)
 *
 * where `fade` falls from 1 at the first rung to 0 at the end, and g changes the shape
 * of the early effect. With `final` = 0 the effect is transient, like that of a
 * warm-up. All of this is one block of the regression, so that a chain gets from a
 * lasting effect to a transient one in a single step. Cliffs and pairs fade likewise,
 * without a g.
 *
 * A short chain without pairs finds the strongest factors. Only pairs of these are
 * candidates in the chains whose draws count. The last of these is sceptical: it
 * expects few effects, most of them transient, and trusts no single trial that ran on.
 * It widens the intervals where an effect rests on the prior rather than on the trials,
 * and does not count for the means. */
#include "analysis/internal.h"

#include <math.h>

#include "analysis/importance.h"
#include "base/minmax.h"
#include "base/sort.h"

/* A forest cannot correct forecasts; it is used while they are at most this part. */
#define FOREST_STOPPED_MAX 0.1

/* Nor can it follow an effect outside the region on which a sampler concentrated. That
 * is when a factor's values have this chi-squared divergence from an even spread, … */
#define CONCENTRATED 0.5
/* … unless there are too many factors for the sample of trials. */
#define CONCENTRATED_FACTORS_MAX 32

#define CHAINS               3  /* including the sceptical one */
#define WARM_UP              12 /* iterations of a chain that do not count */
#define DRAWS_MAX            40 /* of a chain */
#define DRAWS_MIN            14
#define CHAIN_CELLS          24000 /* draws × rows × factors */
#define EARLY_TERMS          4     /* of g for a number */
#define PAIR_TERMS           4     /* of each number in a pair */
#define PAIR_CHOICES         6     /* the same of a choice */
#define PERSISTENCE_VARIANTS 3     /* that compete in each update of a block */
#define MEAN_VARIANCE        4.0   /* of its prior, at least */

/* The chains are short, and the model lacks small interactions and sharp shapes. So it
 * takes 95 % of the draws, and this margin on each side, for an interval that contains
 * the true share nine times in ten (bench/quality/importance.py). */
#define INTERVAL_TAIL   0.025
#define INTERVAL_MARGIN 0.01

/* If no effect is certain, three quarters of the draws must explain this part of the
 * trials' variance, and in a quarter as much must last to the end; less is often
 * chance. */
#define EXPLAINED_MIN 0.1
/* Few trials are easily overfitted, so the part to explain grows by this over their
 * number. */
#define OVERFIT_TRIALS 1.0
/* The trials do not rule out a large effect if one draw in twenty has effects with this
 * part of their variance. */
#define LARGE_EFFECT 0.5
/* "No effect" is reported only if that bound is below this part for every effect. */
#define SMALL_EFFECT 0.25

/* Prior probabilities that an effect is present. */
#define PRIOR_EFFECT 0.5
#define PRIOR_PAIR   0.1
#define PRIOR_CLIFF  0.15
/* With more factors than this the priors shrink, so that as many effects are
 * expected. */
#define PRIOR_FACTORS 8
/* What the sceptical chain multiplies the priors of effects by. */
#define SCEPTICISM 0.15
/* Prior probabilities that an effect at the first rung is gone at the end. */
#define PRIOR_TRANSIENT           0.25
#define PRIOR_TRANSIENT_SCEPTICAL 0.75

/* Trials that a cliff needs on each side, or it would explain any single outlier. */
#define CLIFF_TRIALS_MIN 2
#define CLIFF_WIDTH_MAX  0.15 /* of the range */
/* What differs from the end of a training fades with the remaining part to one of these
 * powers. With 0 only finished trials tell an early effect from a final one. */
static const double fade_powers[] = { 1, 0.4, 0 };
#define FADES ARRAY_LEN(fade_powers)

/* The strength of an effect at the first rung and at the end. */
struct persistence {
    double early, final;
};

/* Equally likely for an effect that lasts. */
static const struct persistence lasting[] = {
    { 1, 0.25 }, { 1, 0.5 }, { 1, 1 }, { 1, 1 }, { 1, 1 }, { 0.5, 1 },
};
/* Equally likely sizes of g, relative to f. */
static const double early_sizes[] = { 0.15, 0.4, 1 };

/* A linear ramp from 0 to 1, less its mean. */
struct cliff {
    double middle, width, mean;
};

/* The blocks of the regression; those of pairs are last. */
struct model {
    struct block *blocks;
    size_t len;
    struct block *mean, *effects, *cliffs, *pairs;
    struct cliff (*variants)[BLOCK_VARIANTS_MAX]; /* of each factor's cliff */
    double (*finals)[BLOCK_VARIANTS_MAX]; /* of each block: `final` of its variants */
    size_t *early_terms; /* per block: trailing terms that fade out completely */
    double *fades;       /* a column for each power */
    size_t persistences; /* variants of an effect or pair */
    double transient;    /* prior probability that an effect is gone at the end */
};

struct draws {
    size_t len, capacity;
    bool sceptical;
    double weight;     /* of the next draw in the means */
    double *shares;    /* a row of `capacity` for each factor */
    double *explained; /* for each draw */
    double *totals;    /* likewise: the variance of the final value */
};

/* The state of a chain, besides the blocks of the model. */
struct chain {
    struct regression *regression;
    struct residuals residuals;
};

static bool is_concentrated(const struct trials_table *table)
{
    bool concentrated = false;
    for (size_t f = 0; f < table->complete && !concentrated; f++) {
        struct basis basis;
        double divergence = 0;
        basis_init(&basis, &table->scales[f]);
        for (size_t k = 0; k < basis.len; k++) {
            double mean = 0;
            for (size_t i = 0; i < table->rows.len; i++) {
                mean += basis_at(&basis, k, (double)table->rows.factors[f].x[i]);
            }
            mean /= (double)table->rows.len;
            divergence += mean * mean;
        }
        basis_fini(&basis);
        concentrated = divergence > CONCENTRATED;
    }
    return concentrated;
}

bool anova_suits(const struct trials_table *table)
{
    return table->rows.len <= DESIGN_TRIALS_MAX
           || (double)design_count_stopped(table)
                  > FOREST_STOPPED_MAX * (double)table->rows.len
           || (table->complete <= CONCENTRATED_FACTORS_MAX && is_concentrated(table));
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
    *block = (struct block){
        .len = terms, .variants_len = variants, .shapes_len = 1, .prior = 1
    };
    block->columns =
        mem_alloc_array((variants + 1) * terms * design->rows + 1, sizeof(double));
    block->shapes[0][0] = 4;
    return block;
}

/* After the variants a block has its columns at full strength in all rows. */
static double *plain_columns(const struct block *block, const struct design *design)
{
    return block->columns + block->variants_len * block->len * design->rows;
}

static bool in_use(const struct block *block, size_t variant)
{
    return block->active && variant == block->variant;
}

/* Makes a variant from the plain columns, with a persistence drawn from its prior. */
static void draw_persistence(struct model *model,
                             const struct design *design,
                             struct block *block,
                             size_t variant,
                             struct rng *rng)
{
    struct persistence drawn = { 1, 1 };
    const double *fade = model->fades;
    if (design->stopped) {
        drawn = rng_uniform(rng) < model->transient
                    ? (struct persistence){ 1, 0 }
                    : lasting[rng_below(rng, ARRAY_LEN(lasting))];
        fade += rng_below(rng, FADES) * design->rows;
    }
    model->finals[block - model->blocks][variant] = drawn.final;
    const double *from = plain_columns(block, design);
    double *to = block->columns + variant * block->len * design->rows;
    size_t terms = block->len - model->early_terms[block - model->blocks];
    double size =
        terms < block->len ? early_sizes[rng_below(rng, ARRAY_LEN(early_sizes))] : 0;
    for (size_t k = 0; k < block->len; k++) {
        struct persistence term = k < terms ? drawn : (struct persistence){ size, 0 };
        for (size_t i = 0; i < design->rows; i++) {
            *to++ = *from++ * (term.final + (term.early - term.final) * fade[i]);
        }
    }
}

/* Replaces the variants of an effect or pair, except the one in use. */
static void propose_persistences(struct model *model,
                                 const struct design *design,
                                 struct block *block,
                                 struct rng *rng)
{
    for (size_t v = 0; v < block->variants_len; v++) {
        if (!in_use(block, v)) {
            draw_persistence(model, design, block, v, rng);
        }
    }
}

/* Coefficient k of a block's current draw, at the end of a training. */
static double
final_coefficient(const struct model *model, const struct block *block, size_t k)
{
    return block->coefficients[k]
           * model->finals[block - model->blocks][block->variant];
}

static void add_effect(struct model *model,
                       const struct design *design,
                       const struct basis *basis,
                       size_t f)
{
    size_t early = !design->stopped                               ? 0
                   : basis->unordered || basis->len < EARLY_TERMS ? basis->len
                                                                  : EARLY_TERMS;
    early = basis->len + early > BLOCK_TERMS_MAX ? BLOCK_TERMS_MAX - basis->len : early;
    model->early_terms[model->len] = early;
    struct block *block =
        add_block(model, design, basis->len + early, model->persistences);
    block->shapes_len = basis->unordered ? 1 : BLOCK_SHAPES_MAX;
    for (size_t k = 0; k < block->len; k++) {
        size_t term = k < basis->len ? k : k - basis->len;
        for (size_t shape = 0; shape < block->shapes_len; shape++) {
            block->shapes[shape][k] = term_variance(basis, term, shape);
        }
        for (size_t i = 0; i < design->rows; i++) {
            plain_columns(block, design)[k * design->rows + i] =
                basis_at(basis, term, place_of(design, f, i));
        }
    }
}

/* The mean, and an offset of the forecasts for each way of fading. Effects are centred
 * on the space and the trials are not, so these move with every effect; a narrow prior
 * would keep a chain from changing one. Without finished trials the forecasts are all
 * there is to a mean. */
static void add_mean(struct model *model, const struct design *design)
{
    bool finished = false;
    for (size_t i = 0; i < design->values; i++) {
        finished = finished || design->remaining[i] == 0;
    }
    size_t offsets = design->stopped && finished ? FADES : 0;
    model->mean = add_block(model, design, 1 + offsets, 1);
    for (size_t k = 0; k <= offsets; k++) {
        model->mean->shapes[0][k] = MEAN_VARIANCE / BLOCK_AMPLITUDE_MIN;
    }
    for (size_t i = 0; i < design->rows; i++) {
        model->mean->columns[i] = 1;
    }
    memcpy(model->mean->columns + design->rows, model->fades,
           offsets * design->rows * sizeof *model->fades);
}

static double cliff_at(const struct cliff *cliff, double place)
{
    double height = (place - cliff->middle) / cliff->width + 0.5;
    return (height < 0 ? 0 : MIN_OF(1, height)) - cliff->mean;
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
    for (size_t i = 0; i < design->rows; i++) {
        double place = place_of(design, f, i);
        column[i] = 0;
        if (!isnan(place)) {
            place = basis->places[basis_cell(basis, place)];
            column[i] = cliff_at(cliff, place);
            sides[place > cliff->middle ? 1 : 0] += i < design->values ? 1 : 0;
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
        double *column = plain_columns(block, design);
        if (in_use(block, v)) {
            continue;
        }
        if (!draw_cliff(design, basis, f, rng, cliff, column)) {
            *cliff = (struct cliff){ .middle = 2, .width = 1 };
            memset(column, 0, design->rows * sizeof *column);
        }
        draw_persistence(model, design, block, v, rng);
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
        pair->terms[side] = MIN_OF(bases[side]->len, most);
    }
    struct block *block =
        add_block(model, design, pair->terms[0] * pair->terms[1], model->persistences);
    for (size_t k = 0; k < block->len; k++) {
        block->shapes[0][k] =
            term_variance(bases[0], k / pair->terms[1], BLOCK_SHAPES_MAX - 1)
            * term_variance(bases[1], k % pair->terms[1], BLOCK_SHAPES_MAX - 1);
        for (size_t i = 0; i < design->rows; i++) {
            const double places[] = { place_of(design, factors[0], i),
                                      place_of(design, factors[1], i) };
            plain_columns(block, design)[k * design->rows + i] =
                pair_term(anova, pair, k, places);
        }
    }
}

static void
model_init(struct model *model, const struct design *design, const struct anova *anova)
{
    size_t most = 2 * (anova->len + 1) + ANOVA_PAIRS_MAX;
    *model =
        (struct model){ .persistences = design->stopped ? PERSISTENCE_VARIANTS : 1 };
    model->blocks = mem_alloc_array(most, sizeof *model->blocks);
    model->finals = mem_alloc_array(most, sizeof *model->finals);
    model->early_terms = mem_alloc_array(most, sizeof *model->early_terms);
    model->fades = mem_alloc_array(FADES * design->rows, sizeof *model->fades);
    for (size_t c = 0; c < FADES * design->rows; c++) {
        double remaining = design->remaining[c % design->rows];
        model->fades[c] =
            remaining > 0 ? pow(remaining, fade_powers[c / design->rows]) : 0;
    }
    model->variants = mem_alloc_array(anova->len, sizeof *model->variants);
    add_mean(model, design);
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
    model->pairs = model->blocks + model->len;
}

static void model_fini(struct model *model)
{
    for (size_t b = 0; b < model->len; b++) {
        mem_free(model->blocks[b].columns);
    }
    mem_free(model->blocks);
    mem_free(model->variants);
    mem_free(model->finals);
    mem_free(model->early_terms);
    mem_free(model->fades);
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
                           ? final_coefficient(model, cliff, 0)
                                 * cliff_at(&model->variants[f][cliff->variant],
                                            basis->places[cell])
                           : 0;
        for (size_t k = 0; k < basis->len; k++) {
            value += final_coefficient(model, smooth, k)
                     * basis->values[k * basis->cells + cell];
        }
        anova->curves[f][cell] += weight * value;
        variance += value * value;
    }
    return variance / (double)basis->cells;
}

/* The same for pair i. */
static double
record_pair(struct anova *anova, const struct model *model, size_t i, double weight)
{
    double variance = 0;
    for (size_t k = 0; k < model->pairs[i].len; k++) {
        double coefficient = final_coefficient(model, &model->pairs[i], k);
        anova->pairs[i].coefficients[k] += weight * coefficient;
        variance += coefficient * coefficient;
    }
    anova->pairs[i].share += weight * variance;
    return variance;
}

/* Until summarize() the means of the shares are mean variances. */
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
        total += record_pair(anova, model, i, weight);
    }
    anova->mean += weight * model->mean->coefficients[0];
    for (size_t f = 0; f < anova->len; f++) {
        anova->shares[f].mean += weight * shares[f * draws->capacity];
        shares[f * draws->capacity] /= total;
    }
    draws->totals[draws->len++] = total;
}

static void set_priors(struct model *model, const struct anova *anova, bool sceptical)
{
    double crowding = fmin(PRIOR_FACTORS / (double)anova->len, 1);
    double factor = crowding * (sceptical ? SCEPTICISM : 1);
    model->transient = sceptical ? PRIOR_TRANSIENT_SCEPTICAL : PRIOR_TRANSIENT;
    for (size_t f = 0; f < anova->len; f++) {
        model->effects[f].prior = factor * PRIOR_EFFECT;
        model->cliffs[f].prior = factor * PRIOR_CLIFF;
    }
    for (size_t i = 0; i < anova->pairs_len; i++) {
        model->pairs[i].prior = PRIOR_PAIR;
    }
}

static void chain_fini(struct chain *chain)
{
    residuals_fini(&chain->residuals);
    regression_destroy(chain->regression);
}

/* Starts again without any effect. */
static void
chain_restart(struct chain *chain, struct model *model, const struct design *design)
{
    chain_fini(chain);
    chain->regression = regression_create(design->y, design->rows, design->paired);
    residuals_init(&chain->residuals, design->rows, design->paired);
    for (size_t b = 0; b < model->len; b++) {
        model->blocks[b].active = false;
        memset(model->blocks[b].coefficients, 0, sizeof model->blocks[b].coefficients);
    }
}

/* Records `len` draws after a warm-up. */
static void run_chain(struct chain *chain,
                      struct anova *anova,
                      struct model *model,
                      const struct design *design,
                      size_t len,
                      struct draws *draws)
{
    struct regression *regression = chain->regression;
    struct residuals *residuals = &chain->residuals;
    struct rng rng = rng_stream(0, draws->len, str_from("anova"), RNG_ORDER);
    AUTO_FREE double *fit = mem_alloc_array(design->rows, sizeof *fit);
    residuals->robust = draws->sceptical;
    for (size_t step = 0; step < WARM_UP + len; step++) {
        regression_set_noise(regression, residuals->variances, residuals->carried);
        for (size_t f = 0; f < anova->len; f++) {
            propose_persistences(model, design, &model->effects[f], &rng);
            propose_cliffs(model, design, &anova->bases[f], f, &rng);
        }
        for (size_t b = 0; b < model->len; b++) {
            /* Pairs cost the most, and come after what single factors can explain. */
            bool pair = &model->blocks[b] >= model->pairs;
            bool due = !pair || (step > 1 && (step + b) % 3 == 0);
            if (due && pair) {
                propose_persistences(model, design, &model->blocks[b], &rng);
            }
            if (due && model->blocks[b].variants_len > 0) {
                regression_update(regression, &model->blocks[b], &rng);
            }
        }
        regression_draw(regression, &rng, fit);
        design_set_residuals(design, fit, residuals);
        residuals_update(residuals, &rng);
        if (step >= WARM_UP) {
            draws->explained[draws->len] = design_explained(design, residuals->errors);
            record_draw(anova, model, design, draws);
        }
    }
}

/* The greatest upper bound of one factor's variance. The draws must not be sorted
 * yet. */
static double largest_effect(const struct draws *draws, size_t factors, size_t trusted)
{
    AUTO_FREE double *variances = mem_alloc_array(trusted, sizeof *variances);
    double largest = 0;
    for (size_t f = 0; f < factors; f++) {
        for (size_t i = 0; i < trusted; i++) {
            variances[i] = draws->shares[f * draws->capacity + i] * draws->totals[i];
        }
        sort_doubles(variances, trusted);
        largest = fmax(largest, variances[19 * trusted / 20]);
    }
    return largest;
}

/* A share is the mean variance of an effect over the mean total. The mean of the draws'
 * shares would give a small but certain effect 100 % from every draw that lacks a large
 * but uncertain one. Sorts the draws; the first `trusted` are not sceptical. */
static void summarize(struct anova *anova,
                      struct draws *draws,
                      size_t trusted,
                      const struct design *design)
{
    size_t trials = design->values;
    /* A few extreme values must not make every effect among the others look small. */
    double variance = fmin(design->scatter / (double)trials, 1);
    size_t all = draws->len;
    size_t tail = (size_t)(INTERVAL_TAIL * (double)all);
    double total = 0;
    for (size_t i = 0; i < trusted; i++) {
        total += draws->totals[i] / (double)trusted;
    }
    anova->is_small =
        largest_effect(draws, anova->len, trusted) < SMALL_EFFECT * variance;
    sort_doubles(draws->explained, all);
    sort_doubles(draws->totals, trusted);
    anova->seen =
        draws->explained[all / 4] > EXPLAINED_MIN + OVERFIT_TRIALS / (double)trials
        && draws->totals[3 * trusted / 4] > EXPLAINED_MIN * variance;
    anova->may_be_large = draws->totals[19 * trusted / 20] > LARGE_EFFECT;
    for (size_t f = 0; f < anova->len; f++) {
        struct share *share = &anova->shares[f];
        double *sorted = draws->shares + f * all;
        sort_doubles(sorted, all);
        share->mean /= total;
        share->low = fmax(fmin(sorted[tail], share->mean) - INTERVAL_MARGIN, 0);
        share->high =
            fmin(fmax(sorted[all - 1 - tail], share->mean) + INTERVAL_MARGIN, 1);
        share->least = fmin(sorted[0], share->low);
        anova->seen = anova->seen || sorted[0] > 0;
    }
    for (size_t i = 0; i < anova->pairs_len; i++) {
        anova->pairs[i].share /= total;
    }
}

/* Replaces the posterior in `anova` by sampling `chains` chains of `len` draws. */
static void sample_posterior(struct anova *anova,
                             struct model *model,
                             const struct design *design,
                             size_t chains,
                             size_t len)
{
    size_t all = chains * len;
    size_t trusted = chains == CHAINS ? all - len : all;
    AUTO_FREE double *shares = mem_alloc_array(anova->len * all, sizeof *shares);
    AUTO_FREE double *explained = mem_alloc_array(all, sizeof *explained);
    AUTO_FREE double *totals = mem_alloc_array(all, sizeof *totals);
    struct draws draws = {
        .capacity = all, .totals = totals, .shares = shares, .explained = explained
    };
    anova->mean = 0;
    memset(anova->shares, 0, anova->len * sizeof *anova->shares);
    for (size_t f = 0; f < anova->len; f++) {
        memset(anova->curves[f], 0, anova->bases[f].cells * sizeof(double));
    }
    struct chain chain = { .regression = NULL };
    for (size_t c = 0; c < chains; c++) {
        draws.sceptical = c + 1 == CHAINS;
        draws.weight = draws.sceptical ? 0 : 1 / (double)trusted;
        set_priors(model, anova, draws.sceptical);
        /* From a new start the sceptical chain often takes an effect for luck that
         * lasts through each trial, and stays there however much better the effect
         * fits. So it continues the previous chain, and drops what the trials do not
         * support. */
        if (!draws.sceptical || !design->stopped) {
            chain_restart(&chain, model, design);
        }
        run_chain(&chain, anova, model, design, len, &draws);
    }
    chain_fini(&chain);
    summarize(anova, &draws, trusted, design);
    /* One trial cannot show that an effect lasts, even if every draw of a short chain
     * has it. */
    for (size_t f = 0; f < anova->len && design->stopped; f++) {
        if (!design_finished_differ(design, f)) {
            anova->shares[f].low = anova->shares[f].least = 0;
        }
    }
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
    draws = draws < DRAWS_MIN ? DRAWS_MIN : MIN_OF(DRAWS_MAX, draws);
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
