/* SPDX-License-Identifier: Apache-2.0 */
/* coords.h – points of a space as coordinates: one in [0, 1] for each number or choice
 * of numbers that has no condition and more than one value.
 *
 * Each level of a stepped coordinate owns a cell, half a step on each side. */
#ifndef SAMPLERS_CMA_COORDS_H
#define SAMPLERS_CMA_COORDS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "core/history.h"
#include "samplers/cma/evolution.h"
#include "samplers/tpe/axis.h"

struct places {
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
bool places_has(const struct space *space, size_t i);

void places_init(struct places *places, const struct space *space);
void places_fini(struct places *places);

/* False when a row has no value, or one that is none today, for some coordinate. */
bool places_know(const struct places *places,
                 const struct history *history,
                 size_t row);

/* Writes the coordinates of a row that is known; the middle of the cell if stepped. */
void places_of(const struct places *places,
               const struct history *history,
               size_t row,
               double *at_out);

/* Writes which items the row has: 1 for each that it has, 0 for others. */
void places_mark(const struct places *places,
                 const struct history *history,
                 size_t row,
                 double *marks_out);

/* Moves stepped coordinates to the middle of the cells in which they are tried. */
void places_snap(const struct places *places,
                 const struct evolution *evolution,
                 double *at);

/* Moves stepped coordinates to where the distribution may have drawn them, for them to
 * be tried in these cells. `seed` and `trial` name the random numbers. */
void places_spread(const struct places *places,
                   const struct evolution *evolution,
                   uint64_t seed,
                   uint64_t trial,
                   double *at);

/* After the distribution has changed: it can still leave every cell. */
void places_keep_margins(struct places *places, struct evolution *evolution);

/* After it began anew: nothing is stretched. */
void places_reset(struct places *places);

/* Writes the values at a place into the point x of the space. */
void places_put(const struct places *places, const double *at, double *x);

#endif
