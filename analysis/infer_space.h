/* SPDX-License-Identifier: Apache-2.0 */
/* infer_space.h – infers a search space from the parameters that runs have logged: the
 * type, range and scale of each, and which of them are no hyperparameters. */
#ifndef ANALYSIS_INFER_SPACE_H
#define ANALYSIS_INFER_SPACE_H

#include "analysis/logged_column.h"
#include "core/spec/space.h"

/* Of more varying parameters, those that the most runs have are used. */
#define INFERRED_PARAMS_MAX 100

enum inferred {
    INFERRED_PARAM,
    INFERRED_NUMBERS_ONLY, /* a number; runs with another value count as lacking it */
    /* The others are left out of the space. */
    INFERRED_CONSTANT,
    INFERRED_IDENTIFIER, /* a path, an id, or too many choices */
    INFERRED_INDEX,      /* it counts the runs */
    INFERRED_EXCESS,     /* beyond INFERRED_PARAMS_MAX */
    INFERRED_NR
};

struct inferred_space {
    struct space *space; /* owned; parameters in the order of the columns */
    /* Owned; space->len internal values for each row, NaN where a run lacks one. */
    double *x;
    enum inferred *verdicts; /* owned; one for each column */
};

/* Each column has cells only for runs with a value, in ascending order of their rows,
 * which are less than `rows`. Rows are in the order in which the runs were created. */
struct inferred_space
infer_space(const struct logged_column *columns, size_t len, size_t rows);
void inferred_space_fini(struct inferred_space *inferred);

/* Whether a parameter of this name distinguishes repetitions of one configuration, as
 * `fold` and `seed` do. */
bool param_names_repetition(const char *name);
/* Whether it is the index of a fold. */
bool param_names_fold(const char *name);

#endif
