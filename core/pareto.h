/* SPDX-License-Identifier: Apache-2.0 */
/* pareto.h – an order among results when several things are sought of each: who is
 * beaten by whom, who stands alone, and what a set of results reaches together.
 *
 * A result is a row of numbers, one for each objective; of each less is better, and
 * infinite ones are like any other. There must be no NaN. One result beats another if
 * it is nowhere worse and somewhere better. Equal ones do not beat each other, and
 * count once in all that follows.
 */
#ifndef CORE_PARETO_H
#define CORE_PARETO_H

#include <stddef.h>
#include <stdint.h>

/* `len` rows of `dims` numbers each, dims ≥ 1; borrowed. */
struct results {
    const double *rows;
    size_t len;
    size_t dims;
};

/* Writes len ranks: 0 for those that nobody beats (the front), then 1 for those that
 * only these beat, and so on. Takes n log n for one and two objectives; for more, as
 * long as it takes to compare with the front before. */
void pareto_ranks(struct results results, uint32_t *rank_out);

/* The same when results may break constraints: `missed` says by how much, 0: not at
 * all, NaN: not known. Those that miss nothing come first, ranked as above; then the
 * others, whatever their numbers, by how much they miss; then the unknown, ranked as
 * above. */
void pareto_ranks_constrained(struct results results,
                              const double *missed,
                              uint32_t *rank_out);

/* Writes how far apart each result stands from its neighbours of equal rank: the sum,
 * over the objectives, of the gap between the two beside it, as a share of their range;
 * infinite for the outermost. */
void pareto_crowding(struct results results,
                     const uint32_t *rank,
                     double *crowding_out);

/* Writes a point a little worse than all results, `dims` numbers, up to which volumes
 * are measured: a tenth beyond the worst number of each objective. len ≥ 1. */
void pareto_reference(struct results results, double *reference_out);

/* The volume of all that some result beats, up to `reference` (dims numbers): what a
 * set of results is worth. What is not better than the reference everywhere adds
 * nothing. n log n for two objectives, n² at most for three; it grows by up to n for
 * each further one. */
double pareto_volume(struct results results, const double *reference);

/* Chooses k ≤ len results that have much volume together, one after the other, each
 * that which adds most, the first in the order of their numbers among equals. Equal
 * results only when no others are left. Writes their places, in the order of choice. */
void pareto_select(struct results results,
                   const double *reference,
                   size_t k,
                   uint32_t *chosen_out);

#endif
