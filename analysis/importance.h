/* SPDX-License-Identifier: Apache-2.0 */
/* importance.h – how much, and how, each parameter affects the objective. Pure. */
#ifndef ANALYSIS_IMPORTANCE_H
#define ANALYSIS_IMPORTANCE_H

#include "analysis/analysis.h"
#include "base/base.h"

/* ---- grid_shares.c: splits the variance of a complete grid's results by parameter.
 *
 * The split is exact, but describes only those results. A small grid without repeats
 * cannot distinguish interactions from noise, so analysis/importance.c may claim no
 * effect even where the results differ widely. */

/* Whether the counted trials are finished, and have each combination of their values
 * exactly once. */
bool grid_is_complete(const struct trials *trials, const struct counted *counted);

/* Writes the share of each parameter's main effect. Returns false unless the counted
 * trials are finished, have different results, and have each combination of at least
 * two parameters' values exactly once. */
bool grid_shares(const struct trials *trials,
                 const struct counted *counted,
                 double *shares_out) MUST_USE;

/* ---- shares.c: each factor's and pair's share of a forest's variance over the space.
 *
 * Trees are summed before the variance is taken, so the noise of single trees averages
 * out, and the second forest's correction counts towards the effect that it corrects.
 */

/* `low` and `high`: the share if the effect were as strong as single trees say, without
 * the most extreme tenth of them, or a credible interval (anova.c). */
struct share {
    double mean, low, high;
    double least; /* at most `low`: a bound that is safe enough for announcing it */
};

/* Main effects. Returns the variance of the forest; if that is 0, nothing is set. */
double shares_of_factors(const struct forest *forest, struct share *shares_out);

/* The interaction of each pair. It is 0 for choices with too many items to estimate
 * it. */
void shares_of_pairs(const struct forest *forest,
                     double variance,
                     size_t (*pairs)[2],
                     size_t pairs_len,
                     double *shares_out);

/* ---- importance.c: parameter importance: shares of the objective's variance over the
 * whole space (functional ANOVA), or the faster PED-ANOVA.
 *
 * A conditional parameter is evaluated among the trials that have it: a learning rate
 * may be all that matters for the neural networks of a sweep. */

/* Importance is not computed from fewer trials. */
#define IMPORTANCE_TRIALS_MIN 5

enum effect_verdict {
    VERDICT_SEEN,    /* it has a share */
    VERDICT_UNCLEAR, /* an effect is neither seen nor ruled out */
    VERDICT_UNSEEN,  /* at most a small share of the variance is possible */
    VERDICT_FIXED,   /* all trials have the same value */
    VERDICT_FEW, /* too few trials have it, or too few to tell an effect from chance */
    VERDICT_EQUAL, /* all trials have the same result */
    VERDICT_NR
};
const char *verdict_name(enum effect_verdict verdict);
struct anova;
enum effect_verdict verdict_of_anova(const struct anova *anova);

struct weight {
    size_t param;
    enum effect_verdict verdict;
    struct share share;   /* VERDICT_SEEN; `low` and `high` not with `fast` */
    struct share overall; /* likewise, but over the whole space, also if `some` */
    size_t trials;        /* number of trials analysed */
    bool some;            /* only some trials have it */
    bool important;       /* its interval rules out that it has next to no effect */
    bool negligible;      /* set by importance_find_negligible */
    size_t headline;      /* rank in the headline, from 1; 0: not in it */
};

struct weight_of_pair {
    size_t params[2];
    double share; /* of their interaction */
};

#define PAIRS_MAX 10

struct importance {
    struct counted counted;
    struct weight *weights; /* one for each parameter, largest first; owned */
    size_t len;
    /* Of the parameters that all trials have; largest first. */
    struct weight_of_pair pairs[PAIRS_MAX];
    size_t pairs_len;
    double rest; /* what neither these parameters nor the pairs account for */
    /* private: */
    double spread; /* standard deviation of the trials' values */
};

/* `fast`: PED-ANOVA, without pairs and rest. */
void importance_find(struct importance *importance,
                     const struct trials *trials,
                     bool fast);
void importance_fini(struct importance *importance);

/* Marks the parameters that have a small share and do not change the good results
 * either. A share alone cannot show that: next to divergence all others are small.
 * It is in findings/ranges.c. */
void importance_find_negligible(struct importance *importance,
                                const struct trials *trials);

/* Whether only some of the counted trials have the parameter, by a condition or because
 * it came late. */
bool importance_some(const struct trials *trials,
                     const struct counted *counted,
                     size_t param);

/* Finds the parameters that are set in every counted trial that has all of `of`; if
 * `of` is empty, those set in nearly all trials. params_out needs an entry for each
 * parameter of the space. Returns their number. */
size_t importance_beside(const struct trials *trials,
                         const struct counted *counted,
                         const size_t *of,
                         size_t of_len,
                         size_t *params_out);

/* ---- influence.c: partial dependence of the objective on one or two parameters, for a
 * curve or a heat map. */

#define INFLUENCE_CELLS_MAX 50

/* A parameter's range in cells: each value, choice, or an equal part of its scale. */
struct influence_axis {
    size_t param;
    size_t cells;
    double values[INFLUENCE_CELLS_MAX];    /* internal, of the middle */
    double edges[INFLUENCE_CELLS_MAX + 1]; /* places; not of choices */
};

struct influence {
    enum effect_verdict verdict; /* there are means only if a model was fitted */
    struct influence_axis axes[2];
    size_t axes_len;
    size_t cells;     /* product over the axes; the last axis varies fastest */
    double *means;    /* of the objective; owned */
    bool observed;    /* they are those of a grid's trials, and not of a model */
    uint32_t *trials; /* count per cell; the mean of an empty one is a guess; owned */
    uint32_t *rows;   /* the analysed trials, as rows of struct trials; owned */
    size_t rows_len;
};

/* The forest that was grown last. The effects of one sweep usually share it. */
struct influence_model;
void influence_model_destroy(struct influence_model *model);

/* `params`: one, or two different ones. *model is reused or replaced, and may start as
 * NULL. If `model` itself is NULL, nothing is kept. */
void influence_find(struct influence *effect,
                    const struct trials *trials,
                    const size_t *params,
                    size_t params_len,
                    struct influence_model **model);
void influence_fini(struct influence *effect);

#endif
