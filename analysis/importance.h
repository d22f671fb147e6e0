/* SPDX-License-Identifier: Apache-2.0 */
/* importance.h – parameter importance: shares of the objective's variance over the
 * whole space (functional ANOVA), or the faster PED-ANOVA.
 *
 * A conditional parameter is evaluated among the trials that have it: a learning rate
 * may be all that matters for the neural networks of a sweep. */
#ifndef ANALYSIS_IMPORTANCE_H
#define ANALYSIS_IMPORTANCE_H

#include <stdbool.h>
#include <stddef.h>

#include "analysis/shares.h"
#include "analysis/table.h"

/* Fewer tell nothing. */
#define IMPORTANCE_TRIALS_MIN 5

enum verdict {
    VERDICT_SEEN,    /* it has a share */
    VERDICT_UNCLEAR, /* an effect is neither seen nor ruled out */
    VERDICT_UNSEEN,  /* no effect seen: at most a small one is possible */
    VERDICT_FIXED,   /* all trials have the same value */
    VERDICT_FEW, /* too few trials have it, or too few to tell an effect from chance */
    VERDICT_EQUAL, /* all trials have the same result */
    VERDICT_NR
};
const char *verdict_name(enum verdict verdict);
struct anova;
enum verdict verdict_of_anova(const struct anova *anova);

struct weight {
    size_t param;
    enum verdict verdict;
    struct share share;   /* VERDICT_SEEN; `low` and `high` not with `fast` */
    struct share overall; /* the same of the whole space, also if `some` */
    size_t trials;        /* that were looked at */
    bool some;            /* only some trials have it */
    bool important;       /* its interval rules out that it has next to no effect */
    size_t headline;      /* its place in "what matters most", from 1; 0: none */
};

struct weight_of_pair {
    size_t params[2];
    double share; /* what they do only together */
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

/* Whether only some of the counted trials have the parameter, by a condition or because
 * it came late. */
bool importance_some(const struct trials *trials,
                     const struct counted *counted,
                     size_t param);

/* Parameters to look at together: those that all counted trials have which have each
 * one `of` these; with none, those that nearly all have. params_out has room for all of
 * the space; gives how many. */
size_t importance_beside(const struct trials *trials,
                         const struct counted *counted,
                         const size_t *of,
                         size_t of_len,
                         size_t *params_out);

#endif
