/* SPDX-License-Identifier: Apache-2.0 */
/* frame.c – adds margins to scales, and keeps their arithmetic finite. */
#include "figure/internal.h"

#include <math.h>

#include "base/minmax.h"

/* Margins, as fractions of the data range. Marks at an edge get a band of their own,
 * so that they are not read as values. */
#define MARGIN      0.05
#define MARGIN_EDGE 0.12

/* Within these bounds, differences and powers of ten neither overflow nor vanish. */
#define MAGNITUDE_MIN 1e-300
#define MAGNITUDE_MAX 1e300
/* A narrower range, relative to its values, has no distinct ticks. */
#define RELATIVE_RANGE_MIN 1e-11

/* A line towards a point this many panels away looks the same as one to infinity. */
#define FRACTION_MAX 1e6

struct margins {
    double low, high;
};

static struct scale representable(struct scale scale)
{
    double least = scale.log ? MAGNITUDE_MIN : -MAGNITUDE_MAX;
    double low = clamp_f64(scale.low, least, MAGNITUDE_MAX);
    double high = clamp_f64(scale.high, least, MAGNITUDE_MAX);
    if (high - low <= MAX_OF(fabs(low) * RELATIVE_RANGE_MIN, MAGNITUDE_MIN)) {
        low = high = fabs(low) < MAGNITUDE_MIN ? 0 : low;
    }
    struct scale result = scale_numbers(low, high, scale.log);
    result.integer = scale.integer;
    return result;
}

static struct scale with_margins(struct scale scale, struct margins margins)
{
    if (scale.items != NULL) {
        return scale;
    }
    scale = representable(scale);
    if (scale.log) {
        double decades = log10(scale.high) - log10(scale.low);
        scale.low /= pow(10, MIN_OF(margins.low * decades, 5));
        scale.high *= pow(10, MIN_OF(margins.high * decades, 5));
    } else {
        double range = scale.high - scale.low;
        scale.low -= margins.low * range;
        scale.high += margins.high * range;
    }
    return scale;
}

static void widen_for(struct margins *margins, double value)
{
    if (isinf(value)) {
        *(value < 0 ? &margins->low : &margins->high) = MARGIN_EDGE;
    }
}

struct frame frame_of(const struct figure_panel *panel)
{
    struct margins x = { panel->lanes > 0 ? 0 : MARGIN, MARGIN };
    struct margins y = { MARGIN, MARGIN };
    for (size_t i = 0; i < panel->marks.len; i++) {
        widen_for(&x, panel->marks.ptr[i].at.x);
        widen_for(&y, panel->marks.ptr[i].at.y);
    }
    return (struct frame){ .panel = panel,
                           .x = with_margins(panel->x.scale, x),
                           .y = with_margins(panel->y.scale, y) };
}

double frame_fraction(const struct scale *scale, double value)
{
    double fraction = scale_at(scale, value);
    if (scale->log && value > 0) { /* the quotients in scale_at may overflow */
        double low = log(scale->low);
        fraction = (log(value) - low) / (log(scale->high) - low);
    }
    return clamp_f64(fraction, -FRACTION_MAX, FRACTION_MAX);
}

double frame_x(const struct frame *frame, double value)
{
    return frame->left + frame_fraction(&frame->x, value) * frame->width;
}

double frame_y(const struct frame *frame, double value)
{
    double fraction = frame_fraction(&frame->y, value);
    return frame->top
           + (frame->panel->lanes > 0 ? fraction : 1 - fraction) * frame->height;
}
