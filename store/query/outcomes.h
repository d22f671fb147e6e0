/* SPDX-License-Identifier: Apache-2.0 */
/* outcomes.h – the values of one objective as input for analyses: final values of
 * finished trials, and forecasts for pruned ones. */
#ifndef STORE_QUERY_OUTCOMES_H
#define STORE_QUERY_OUTCOMES_H

#include "analysis/table.h"
#include "store/query/subject.h"

/* All borrowed. */
struct outcome_source {
    const struct subject *subject;
    const struct columns *columns;
};

struct outcomes {
    struct trials trials; /* borrows from the columns, and from the arrays below */
    char *metric;
    /* private: */
    double *values;
    struct extrapolation *stopped;
};

size_t outcomes_objectives(const struct outcome_source *source);

/* A columns_wanted_fn for the trials that analyses use; `ctx` is an outcome_source,
 * whose columns need not be set. */
void outcomes_want(void *ctx, const struct columns *columns, bool *wanted_out);

/* The outcomes of the objective with that index, for the `rows` that are true; NULL:
 * those of outcomes_want. Returns false after an error of the connection; `out` must be
 * finalized in any case. */
bool outcomes_read(const struct outcome_source *source,
                   size_t objective,
                   const bool *rows,
                   struct outcomes *out) MUST_USE;
void outcomes_fini(struct outcomes *outcomes);
#define AUTO_OUTCOMES CLEANUP(outcomes_fini)

/* At most `most` names of parameters: the important ones by their shares, then the
 * others in the order of the file. New reference. */
json_t *outcomes_important(const struct outcome_source *source, size_t most) MUST_USE;

#endif
