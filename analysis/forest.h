/* SPDX-License-Identifier: Apache-2.0 */
/* forest.h – a regression model of two random forests, the second fitted to the
 * out-of-bag residuals of the first. A forest shrinks effects towards the mean, small
 * ones most of all, and the second corrects much of that.
 *
 * The same table gives the same trees on every machine. */
#ifndef ANALYSIS_FOREST_H
#define ANALYSIS_FOREST_H

#include <stddef.h>

#include "analysis/tree.h"

/* Of each of the two; and of both, those of the first before the others. */
#define FOREST_TREES 64
#define FOREST_ALL   ((size_t)2 * FOREST_TREES)

struct forest {
    const struct rows *rows; /* borrowed */
    /* The prediction is the sum of all trees / FOREST_TREES. */
    struct tree trees[FOREST_ALL];
    /* Out-of-bag R² of the first forest: 1 is perfect, 0 or less is chance. */
    double oob_score;
};

/* Sorts the rows and grows the trees; at least one factor and two rows. Each tree is
 * given as many rows as there are, with repetition, but of large tables fewer: that
 * gives the same shares. `part`: of so many forests that together may take as long as
 * one. */
void forest_grow(struct forest *forest, struct rows *rows, size_t part);
void forest_fini(struct forest *forest);

#endif
