/* SPDX-License-Identifier: Apache-2.0 */
/* spread.h – how much of a tree's variance over the whole space is one factor's or a
 * pair's: functional ANOVA (Hutter, Hoos and Leyton-Brown, "An efficient approach for
 * assessing hyperparameter importance", ICML 2014).
 *
 * A leaf is a box, and weighs as much as its share of the space, whether trials lie
 * there or not. A factor's range is cut at all its cuts in the tree; in each piece the
 * tree is averaged over all other factors. */
#ifndef ANALYSIS_SPREAD_H
#define ANALYSIS_SPREAD_H

#include <stddef.h>
#include <stdint.h>

#include "analysis/tree.h"

/* The part of a factor's range that a node covers. */
struct part {
    uint16_t from, to; /* pieces; of a choice: [c, c + 1) or all … */
    uint16_t without; /* … but those that this node and the ones before it took away */
};

struct spread {
    const struct tree *tree;      /* borrowed */
    const struct factor *factors; /* borrowed */
    size_t factors_len;
    double mean, variance; /* of the tree */
    /* Of factor f: pieces[f] pieces, between edges[starts[f]] and those behind it.
     * Those of a choice are its items. Owned. */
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

/* Variance of f and g together, with what each has alone; averages_out has
 * pieces[f] * pieces[g], a row for each piece of f. */
double
spread_two(const struct spread *spread, size_t f, size_t g, double *averages_out);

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

#endif
