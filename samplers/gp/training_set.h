/* SPDX-License-Identifier: Apache-2.0 */
/* training_set.h – the trials that a Gaussian process is trained on, and their targets.
 */
#ifndef SAMPLERS_GP_TRAINING_SET_H
#define SAMPLERS_GP_TRAINING_SET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "core/history.h"

enum {
    TRAINING_BEST = 100,  /* of longer histories so many of the best … */
    TRAINING_LATEST = 200 /* … and of the latest count */
};

struct training_set {
    size_t len;
    uint32_t *rows; /* of the history, ascending */
    size_t objectives;
    size_t constraints; /* on results */
    double *targets; /* by each objective, then by each constraint, one for each trial:
                      more is better; mean 0 and variance 1 */
    double *thresholds; /* by constraint: the least target that satisfies it */
    bool *allowed;      /* by trial: all constraints are satisfied */
};

static inline size_t training_outputs(const struct training_set *training)
{
    return training->objectives + training->constraints;
}

/* The targets of one output. Objectives come first, then constraints. */
static inline const double *training_targets(const struct training_set *training,
                                             size_t output)
{
    return training->targets + output * training->len;
}

/* The last step of the longest of the first `rows` rows that finished; 0: none. */
int64_t training_last_step(const struct history *history, size_t rows);

enum row_outcome {
    ROW_NONE,   /* no information about the point */
    ROW_RESULT, /* the trial ran to its end */
    ROW_STOPPED /* the trial was pruned */
};

/* Classifies a row. A fast program may reach its last step although it was pruned. */
enum row_outcome
row_outcome(const struct history *history, size_t row, size_t rows, int64_t last_step);

/* Of the first `rows` rows. history may be NULL. */
void training_set_init(struct training_set *training,
                       const struct history *history,
                       size_t rows);
void training_set_fini(struct training_set *training);

#endif
