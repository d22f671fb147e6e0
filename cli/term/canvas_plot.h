/* SPDX-License-Identifier: Apache-2.0 */
/* canvas_plot.h – draws one curve in braille dots on a part of a canvas. */
#ifndef CLI_TERM_CANVAS_PLOT_H
#define CLI_TERM_CANVAS_PLOT_H

#include <stdbool.h>
#include <stddef.h>

#include "cli/term/canvas.h"

struct point {
    double x, y;
};

/* Use it as a VEC. */
struct points {
    struct point *ptr;
    size_t len, cap;
};

struct plot {
    int row, col, rows, cols;    /* where; the last row names the ends of x */
    const struct points *points; /* ascending by x */
    bool steps;                  /* a value holds until the next point */
    const char *unit;            /* of x, as "trials" */
};

/* Points that are not finite are left out; without any, the page says so. */
void plot_draw(struct canvas *canvas, const struct plot *plot);

#endif
