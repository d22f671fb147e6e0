/* SPDX-License-Identifier: Apache-2.0 */
/* frame.h – maps the data coordinates of a panel to a rectangle on the page.
 *
 * Page coordinates are in points, from the upper left corner. */
#ifndef FIGURE_FRAME_H
#define FIGURE_FRAME_H

#include "figure/figure.h"

struct frame {
    const struct figure_panel *panel;
    struct scale x, y; /* those of the panel, with a margin around the data */
    double left, top, width, height;
};

/* The caller sets the rectangle. */
struct frame frame_of(const struct figure_panel *panel);

/* As scale_at, but finite for every value except NaN, even if far beyond the scale. */
double frame_fraction(const struct scale *scale, double value);

double frame_x(const struct frame *frame, double value);
double frame_y(const struct frame *frame, double value);

#endif
