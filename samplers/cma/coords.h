/* SPDX-License-Identifier: Apache-2.0 */
/* coords.h – the coordinates that CMA-ES searches: one in [0, 1] for each unconditional
 * number or ordered choice with more than one value.
 *
 * Each level of a stepped coordinate has a cell, half a step on each side. */
#ifndef SAMPLERS_CMA_COORDS_H
#define SAMPLERS_CMA_COORDS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "core/history.h"
#include "samplers/cma/evolution.h"
#include "samplers/tpe/axis.h"

struct coords {
    struct axis *axes; /* one for each coordinate; owned */
    double *least;     /* differences that matter, for each; owned */
    double *stretch;   /* of each that is stepped, see margin.h; owned */
    size_t dims;
    const struct space *space;
    size_t marks; /* one for each item but the first of each choice that is no
                     coordinate */
    bool stepped; /* one of them at least */
};

/* Parameter i is a coordinate. */
bool coords_include(const struct space *space, size_t i);

void coords_init(struct coords *coords, const struct space *space);
void coords_fini(struct coords *coords);

/* False when a row has no value, or one that is none today, for some coordinate. */
bool coords_defined(const struct coords *coords,
                    const struct history *history,
                    size_t row);

/* Writes the coordinates of a row that is known; the middle of the cell if stepped. */
void coords_of(const struct coords *coords,
               const struct history *history,
               size_t row,
               double *at_out);

/* Writes which items the row has: 1 for each that it has, 0 for others. */
void coords_one_hot(const struct coords *coords,
                    const struct history *history,
                    size_t row,
                    double *marks_out);

/* Moves stepped coordinates to the middle of the cells in which they are tried. */
void coords_snap(const struct coords *coords,
                 const struct evolution *evolution,
                 double *at);

/* Moves stepped coordinates to where the distribution may have drawn them, for them to
 * be tried in these cells. `seed` and `trial` name the random numbers. */
void coords_spread(const struct coords *coords,
                   const struct evolution *evolution,
                   uint64_t seed,
                   uint64_t trial,
                   double *at);

/* After the distribution has changed: it can still leave every cell. */
void coords_keep_margins(struct coords *coords, struct evolution *evolution);

/* After a restart: resets all stretches. */
void coords_reset(struct coords *coords);

/* Writes the values at a place into the point x of the space. */
void coords_put(const struct coords *coords, const double *at, double *x);

#endif
