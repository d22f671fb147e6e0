/* SPDX-License-Identifier: Apache-2.0 */
/* outline.h – traces the region in which a function on a grid reaches a level. */
#ifndef FIGURE_OUTLINE_H
#define FIGURE_OUTLINE_H

#include <stddef.h>

#include "base/compiler.h"
#include "figure/figure.h"

/* Finite values at evenly spaced nodes that span the unit square. */
struct node_grid {
    size_t columns, rows; /* at least 2 each */
    const double *values; /* row by row, starting at y = 0 */
};

/* Closed polygons, to be filled by the even-odd rule. */
struct outline {
    VEC(struct figure_point) points;
    VEC(size_t) ends; /* for each polygon, the index after its last point */
};

struct outline outline_trace(const struct node_grid *grid, double level);
void outline_fini(struct outline *outline);
#define AUTO_OUTLINE CLEANUP(outline_fini)

#endif
