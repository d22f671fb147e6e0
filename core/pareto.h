/* SPDX-License-Identifier: Apache-2.0 */
/* pareto.h – Pareto ranks, crowding distance and hypervolume.
 *
 * A result is a row with a number for each objective. Less is better; infinities are
 * allowed, NaN is not. One result dominates another if it is nowhere worse and
 * somewhere better. Equal results do not dominate each other, and count once. */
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

/* Writes len ranks: 0 for the Pareto front, 1 for the front of the rest, and so on. O(n
 * log n) for one or two objectives; with more, each result is compared with whole
 * fronts. */
void pareto_ranks(struct results results, uint32_t *rank_out);

/* The same with constraints. `missed` is each result's violation; NaN: unknown.
 * Feasible results come first, ranked as above; then infeasible ones, by violation
 * alone; then unknown ones, ranked as above. */
void pareto_ranks_constrained(struct results results,
                              const double *missed,
                              uint32_t *rank_out);

/* Writes each result's crowding distance within its rank: the sum over the objectives
 * of the gap between its two neighbours, as a share of the range. Infinite for the
 * extremes. */
void pareto_crowding(struct results results,
                     const uint32_t *rank,
                     double *crowding_out);

/* Writes a reference point for hypervolumes, `dims` numbers: a tenth beyond the worst
 * value of each objective. len ≥ 1. */
void pareto_reference(struct results results, double *reference_out);

/* The hypervolume that the results dominate, up to `reference` (dims numbers). A result
 * that is not better than the reference everywhere adds nothing. O(n log n) for two
 * objectives, O(n²) for three, and up to a factor n for each further one. */
double pareto_volume(struct results results, const double *reference);

/* Greedily selects k ≤ len results by their contribution to the hypervolume; ties go to
 * the lexicographically first, and duplicates come last. Writes their indexes in the
 * order of selection. */
void pareto_select(struct results results,
                   const double *reference,
                   size_t k,
                   uint32_t *chosen_out);

#endif
