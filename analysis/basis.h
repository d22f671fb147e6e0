/* SPDX-License-Identifier: Apache-2.0 */
/* basis.h – functions of one parameter that have mean 0 and are orthonormal over its
 * range, the smoothest first. The variance of a combination of them is the sum of its
 * squared coefficients. */
#ifndef ANALYSIS_BASIS_H
#define ANALYSIS_BASIS_H

#include <stdbool.h>
#include <stddef.h>

#include "analysis/scale.h"

#define BASIS_NUMBER_CELLS 256
#define BASIS_NUMBER_TERMS 12

struct basis {
    size_t len;     /* functions */
    bool unordered; /* of a choice: no function is smoother than another */
    /* Functions are constant within equal parts of the range, or for each choice. */
    size_t cells;
    double *places; /* of the value in the middle of each cell; owned */
    double *values; /* a row of `cells` for each function; owned */
};

void basis_init(struct basis *basis, const struct scale *scale);
void basis_fini(struct basis *basis);

size_t basis_cell(const struct basis *basis, double place);

/* Function k at a place of the scale; 0 at NaN, where the parameter is inactive. */
double basis_at(const struct basis *basis, size_t k, double place);

#endif
