/* SPDX-License-Identifier: Apache-2.0 */
/* anova.h – Bayesian functional ANOVA: the objective as a sum of effects of single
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
#ifndef ANALYSIS_ANOVA_H
#define ANALYSIS_ANOVA_H

#include <stdbool.h>
#include <stddef.h>

#include "analysis/basis.h"
#include "analysis/regression.h"
#include "analysis/shares.h"
#include "analysis/table.h"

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

/* `pair`: two factors whose pair must be in the model, or NULL. `part`: of so many
 * models that together may take as long as one. The same table gives the same result.
 */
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

#endif
