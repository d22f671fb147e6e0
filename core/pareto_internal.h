/* SPDX-License-Identifier: Apache-2.0 */
/* pareto_internal.h – lexicographic sorting of results, for pareto*.c. */
#ifndef CORE_PARETO_INTERNAL_H
#define CORE_PARETO_INTERNAL_H

#include "core/pareto.h"

struct pareto_row {
    double first; /* number, beside the row because it decides most comparisons */
    const double *at;
    uint32_t dims;
    uint32_t index;
};

/* One for each result, indexed from 0. */
void pareto_rows(struct results results, struct pareto_row *rows_out);

/* Less than 0 if the first number that differs is less in a, 0 if none does. */
int pareto_order(const struct pareto_row *a, const struct pareto_row *b);

/* Sorts by that, then by index. */
void pareto_sort(struct pareto_row *rows, size_t len);

#endif
