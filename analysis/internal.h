/* SPDX-License-Identifier: Apache-2.0 */
/* internal.h – declarations that only the files of analysis/ use. */
#ifndef ANALYSIS_INTERNAL_H
#define ANALYSIS_INTERNAL_H

#include <stddef.h>
#include <stdint.h>

#include "analysis/analysis.h"
#include "base/rng.h"
#include "core/spec/space.h"

struct share;

/* ---- basis.c: functions of one parameter that have mean 0 and are orthonormal over
 * its range, the smoothest first. The variance of a combination of them is the sum of
 * its squared coefficients. */

#define BASIS_NUMBER_CELLS 256
#define BASIS_NUMBER_TERMS 12

struct basis {
    size_t len;     /* functions */
    bool unordered; /* of a choice: no function is smoother than another */
    /* Functions are constant within equal parts of the range, or for each choice. */
    size_t cells;
    double *places; /* of the value in the middle of each cell; owned */
    double *values; /* a row of `cells` for each function; owned */
};

void basis_init(struct basis *basis, const struct param_scale *scale);
void basis_fini(struct basis *basis);

size_t basis_cell(const struct basis *basis, double place);

/* Function k at a place of the scale; 0 at NaN, where the parameter is inactive. */
double basis_at(const struct basis *basis, size_t k, double place);

/* ---- regression.c: Bayesian linear regression with a spike-and-slab prior on blocks
 * of columns, sampled by collapsed Gibbs steps: a block is switched on or off, and gets
 * its prior variance, with all coefficients integrated out. So correlated blocks can
 * replace each other, which they could not with their coefficients held fixed. */

#define BLOCK_TERMS_MAX    48
#define BLOCK_SHAPES_MAX   3
#define BLOCK_VARIANTS_MAX 6
/* The smallest common factor of a block's prior variances. */
#define BLOCK_AMPLITUDE_MIN (1.0 / 1024)

struct block {
    size_t len; /* terms */
    /* For each variant and term a column; owned. An active block
     * uses one of its variants, which are equally likely. */
    double *columns;
    size_t variants_len;
    /* Candidates for the terms' prior variances, up to a common factor. */
    double shapes[BLOCK_SHAPES_MAX][BLOCK_TERMS_MAX];
    size_t shapes_len;
    double prior; /* probability that the block is active */
    /* The current draw. */
    bool active;
    size_t variant;
    double variances[BLOCK_TERMS_MAX];
    double coefficients[BLOCK_TERMS_MAX]; /* 0 unless active */
};

struct regression;

/* `y` has `rows` values with a variance of about 1, and is borrowed. The first `paired`
 * rows each depend on one of the last `paired` rows, in the same order. */
struct regression *regression_create(const double *y, size_t rows, size_t paired);
void regression_destroy(struct regression *regression);

/* The error of a dependent row is `carried` times that of its partner plus noise; that
 * of any other row is only noise. `variances` are those of the noise. Required before
 * the first update. */
void regression_set_noise(struct regression *regression,
                          const double *variances,
                          const double *carried);

/* Draws whether the block is active, its variant and its variances. An active block is
 * borrowed until it is updated again or the regression is destroyed. */
void regression_update(struct regression *regression,
                       struct block *block,
                       struct rng *rng);

/* Draws the coefficients of all active blocks, and returns the fitted values. */
void regression_draw(struct regression *regression, struct rng *rng, double *fit_out);

/* ---- anova.c: Bayesian functional ANOVA: the objective as a sum of effects of single
 * parameters and of pairs, each of which may be absent. Effects are smooth, but that of
 * a number may have one cliff, as where a training collapses.
 *
 * Shares are computed over the whole space for each posterior draw. So their intervals
 * are wide where the trials leave an effect open, as outside the region on which a
 * sampler concentrated.
 *
 * The forecasts of stopped trials may be biased by parameters that only change how fast
 * a training starts. So each effect may grow, fade or vanish between the first rung and
 * the end, which is learned from the trials that ran on. Only what is left at the end
 * counts for the shares. */

#define ANOVA_PAIRS_MAX 10

struct anova_pair {
    size_t factors[2];
    size_t terms[2]; /* of their bases */
    double share;
    double coefficients[BLOCK_TERMS_MAX];
};

/* Posterior means, in the units of the table's `y`. */
struct anova {
    size_t len;           /* factors of the table */
    struct share *shares; /* of each factor, with 90 % intervals; owned */
    struct anova_pair pairs[ANOVA_PAIRS_MAX];
    size_t pairs_len;
    bool seen;         /* the effects are more than chance */
    bool may_be_large; /* the trials do not rule out large effects */
    bool is_small;     /* they rule out all but small ones */
    /* private: */
    struct basis *bases;
    double mean;
    double **curves; /* each factor's effect in the cells of its basis */
};

/* Whether the table is a case for this model. With many trials, spread over the space
 * and nearly all finished, a forest is faster and can follow any shape. */
bool anova_suits(const struct trials_table *table);

/* `pair`: two factors whose interaction must be in the model, or NULL. `part` divides
 * the time budget, as in forest_grow. The result is deterministic. */
void anova_fit(struct anova *anova,
               const struct trials_table *table,
               const size_t *pair,
               size_t part);
void anova_fini(struct anova *anova);

/* The mean with one or two factors at these places, and all others averaged out. */
double anova_mean_at(const struct anova *anova,
                     const size_t *factors,
                     const double *places,
                     size_t len);

/* ---- residuals.c: a posterior sampler for the noise of a regression: Student's t,
 * with a variance that is a sum of sources of which each row has its own amount.
 *
 * A trial may have two rows, an early and a later one. The later one inherits a part of
 * the early one's error: the luck of a seed lasts, that of a single report does not.
 * Pruners select trials by this error, so ignoring it would turn luck into effects. */

enum noise_source {
    NOISE_VALUE,    /* of a trial's first row */
    NOISE_MISFIT,   /* grows with the distance from the best fitted value */
    NOISE_LATER,    /* of a row after the first rung */
    NOISE_PROGRESS, /* grows with the training since the first rung */
    NOISE_FINAL,    /* of a final value, beyond that of a forecast */
    NOISE_NR
};

struct residuals {
    size_t rows, paired; /* as of regression_create() */
    /* Set by the caller: dependent rows have Cauchy noise, so that the later progress
     * of a single trial proves nothing. */
    bool robust;
    double (*amounts)[NOISE_NR]; /* of each row, set by the caller; owned */
    double *errors;              /* likewise */
    double levels[NOISE_NR];     /* the current draw: variance per amount */
    double *variances;           /* the current draw for each row; owned */
    double *carried;  /* likewise: the part of its partner's error that it inherits */
    double retention; /* the same of a finished trial */
};

/* Starts with as much noise as a standardized value has variance. */
void residuals_init(struct residuals *residuals, size_t rows, size_t paired);
void residuals_fini(struct residuals *residuals);

/* Draws `levels`, `variances` and `carried`, given the errors. */
void residuals_update(struct residuals *residuals, struct rng *rng);

/* ---- design.c: the rows of the regression behind anova.c.
 *
 * Each trial has a row for its last value, which is a forecast if it was stopped. If it
 * passed the first rung, a second row has the forecast that was made there. So the
 * first rung is observed for all trials, and not only for those that did badly. */

/* Of more trials a sample is used. */
#define DESIGN_TRIALS_MAX 300

struct design {
    const struct trials_table *table; /* borrowed */
    /* The rows of last values come first. The first `paired` of them have a second row;
     * these follow in the same order. */
    size_t values, paired, rows;
    size_t *trial;     /* of each row: its index in the table; owned */
    double *y;         /* owned */
    double *remaining; /* of each row: 1 at the first rung, 0 at the end; owned */
    bool stopped;      /* there are forecasts */
    /* private: */
    double clip;    /* a squared error counts no more than this … */
    double scatter; /* … and the sum of such errors without any model */
};

/* The number of the table's trials that count with a forecast. */
size_t design_count_stopped(const struct trials_table *table);

void design_init(struct design *design, const struct trials_table *table);
void design_fini(struct design *design);

/* Sets the errors and the amounts of noise that follow from these fitted values. */
void design_set_residuals(const struct design *design,
                          const double *fit,
                          struct residuals *residuals);

/* Whether the finished trials differ in factor f, even without any one of them. */
bool design_finished_differ(const struct design *design, size_t f);

/* The part of the variance of the last values that a fit with these errors explains. */
double design_explained(const struct design *design, const double *errors);

/* ---- ped.c: PED-ANOVA: how the distribution of a parameter in the best tenth of the
 * trials differs from that in all trials (Watanabe, Bansal and Hutter, "PED-ANOVA:
 * efficiently quantifying hyperparameter importance in arbitrary subspaces", IJCAI
 * 2023), with the grid and kernels of Optuna 4.8. It is fast, but misses what the best
 * trials share with the rest. */

/* Shuffles of the permutation test, and how many a significant parameter must beat. */
#define PED_SHUFFLES 99
#define PED_BEATEN   95

/* A parameter's range in cells. */
struct ped_grid {
    uint32_t cells;
    bool choice;
};
struct ped_grid ped_grid_of(const struct param *param);
/* The cell of an internal value; values outside the range go to the nearest one. */
uint32_t ped_cell(const struct param *param, struct ped_grid grid, double value);

/* Marks the best tenth of the values, at least two, with ties; returns the count. */
size_t ped_top(const double *values, size_t len, bool maximize, bool *top_out);

struct ped {
    double importance; /* not comparable with that of other tables */
    uint32_t beaten;   /* how many of the PED_SHUFFLES random subsets score lower */
};

/* Scores one parameter. `cells` has the cell of each trial; `top` is from ped_top. */
struct ped ped_of(struct ped_grid grid,
                  const uint32_t *cells,
                  const bool *top,
                  size_t len,
                  const char *name);

/* ---- spread.c: how much of a tree's variance over the whole space is one factor's or
 * a pair's: functional ANOVA (Hutter, Hoos and Leyton-Brown, "An efficient approach for
 * assessing hyperparameter importance", ICML 2014).
 *
 * A leaf is a box, and weighs as much as its share of the space, whether trials lie
 * there or not. A factor's range is cut at all its cuts in the tree; in each piece the
 * tree is averaged over all other factors. */

/* The part of a factor's range that a node covers. */
struct part {
    uint16_t from, to; /* range of pieces; for a choice, one item or all */
    uint16_t without;  /* last ancestor node that excludes a choice; a chain */
};

struct spread {
    const struct tree *tree;      /* borrowed */
    const struct factor *factors; /* borrowed */
    size_t factors_len;
    double mean, variance; /* of the tree */
    /* The tree's cuts divide factor f into pieces[f] intervals, whose bounds start at
     * edges[starts[f]]. The pieces of a choice are its items. Owned. */
    uint32_t *pieces, *starts;
    double *edges;
    struct part *parts; /* a node's, one for each factor; owned */
    double *volumes;    /* of nodes; owned */
};

void spread_init(struct spread *spread,
                 const struct tree *tree,
                 const struct rows *rows);
void spread_fini(struct spread *spread);

/* Variance of factor f alone. averages_out has pieces[f] of the tree's averages. */
double spread_one(const struct spread *spread, size_t f, double *averages_out);

/* The same averages of several trees, which are cut at different places: in `cells`
 * equal parts of a number's range, and in the items of a choice. Each tree adds where
 * its averages change to `steps`, which has a row and a column more than there are
 * cells; then one sum gives the averages. */
void spread_add_steps(const struct spread *spread,
                      const size_t pair[2],
                      size_t cells,
                      double *steps);
void spread_sum_steps(const double *steps,
                      size_t height,
                      size_t width,
                      double *averages_out);

/* ---- dependence.c ---- */

struct influence;
/* Sets the means of the effect's cells, whose axes are these factors of the forest. */
void partial_dependence(const struct forest *forest,
                        const size_t *factors,
                        struct influence *effect);

#endif
