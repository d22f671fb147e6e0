/* SPDX-License-Identifier: Apache-2.0 */
/* results.h – the objectives and constraints of a sweep, and the comparison of results.
 *
 * A trial's results are results_len doubles: its objectives, then the metric of each
 * constraint. NaN is unknown.
 *
 * A trial beats (dominates) another if it violates the constraints less. With equal
 * violation it must be at least as good in all objectives and better in one. The
 * undominated trials are the Pareto front. */
#ifndef CORE_SPEC_RESULTS_H
#define CORE_SPEC_RESULTS_H

#include "core/record.h"
#include "core/spec/sweep_spec.h"

#define RESULTS_MAX (2 * OBJECTIVES_MAX + CONSTRAINTS_MAX)

/* One metric as a file reads it. */
struct result_of {
    const char *metric;
    enum objective_read read; /* not READ_BEST */
};

static inline size_t objectives_len(const struct sweep_spec *spec)
{
    return 1 + spec->more_len;
}

static inline size_t results_len(const struct sweep_spec *spec)
{
    return 1 + spec->more_len + spec->constraints_len;
}

/* The i-th result's metric, goal and reading. */
const struct objective *results_at(const struct sweep_spec *spec, size_t i);

/* `read: best` as what it comes to. */
enum objective_read objective_reads(const struct objective *objective);

/* The index of a result with the metric that is read so; -1: none. */
int32_t results_find(const struct sweep_spec *spec, struct result_of of);

/* A value as samplers want it: less is better. */
double objective_loss(const struct objective *objective, double value);

/* Whether the value is infinitely good, as an accuracy of inf or a loss of -inf. Only a
 * computation that diverged gives that, so it is never ranked. */
bool objective_diverged(const struct objective *objective, double value);

/* By how much a value misses the constraint, as a share of the bound (of 1 where that
 * is 0): 0 and below it holds; NaN: not known. */
double constraint_missed(const struct constraint *constraint, double value);

/* By how much the results miss all constraints together: 0: all hold; infinite: one is
 * not known. */
double results_missed(const struct sweep_spec *spec, const double *results);

/* a beats b, see above. */
bool results_beat(const struct sweep_spec *spec, const double *a, const double *b);

/* a stands before b in a list: it misses less, or it is better in the first objective
 * in which they differ. So one that beats another stands before it. */
bool results_before(const struct sweep_spec *spec, const double *a, const double *b);

/* The results besides the objective, as a record names them; out: results_len - 1. */
void results_from_record(const struct sweep_spec *spec,
                         const struct rec_result *list,
                         size_t len,
                         double *out);

/* Of a sweep file that was taken before: a spec with nothing but its objectives,
 * constraints and fidelity. NULL: it has one objective and nothing else. */
struct sweep_spec *sweep_spec_results(const char *text);
/* "size < 20e3, acc > 0.9", also with `and`, as the constraints of such a spec; NULL
 * with the error set. */
struct sweep_spec *sweep_spec_conditions(const char *text, struct err *err);

/* Appends "size < 20000". */
void constraint_print(const struct constraint *constraint, struct strbuf *out);

#endif
