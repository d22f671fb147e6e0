/* SPDX-License-Identifier: Apache-2.0 */
/* search.h – maximizes the acquisition function over a search space. */
#ifndef SAMPLERS_GP_SEARCH_H
#define SAMPLERS_GP_SEARCH_H

#include <stdbool.h>

#include "samplers/gp/candidates.h"

struct search {
    struct scorer scorer;
    const double *known; /* points to begin from, beside random ones: rows, which may be
                            of an older space */
    size_t known_len;
    const struct dataset *data;
    size_t stopped; /* see stopped_crowd; 0: no place is closed */
};

/* Writes the best point found that may be suggested; false when there was none. */
bool search_point(const struct search *search, double *x_out);

#endif
