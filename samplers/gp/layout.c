/* SPDX-License-Identifier: Apache-2.0 */
/* layout.c – maps parameter values to the model's coordinates. */
#include "samplers/gp/gp.h"

#include <math.h>

#include "base/minmax.h"
#include "core/spec/logscale.h"

/* Values from before an edit may lie outside the range. They are clamped to this many
 * ranges beyond it. */
#define OVERHANG 1.0
/* Coordinates of inactive parameters. */
#define NUMBER_INACTIVE 0.5
#define CHOICE_INACTIVE (-1.0)

void layout_init(struct layout *layout, const struct space *space)
{
    *layout = (struct layout){ .space = space };
    layout->axes = mem_alloc_array(space->len, sizeof *layout->axes);
    layout->axis_of = mem_alloc_array(space->len, sizeof *layout->axis_of);
    for (size_t i = 0; i < space->len; i++) {
        axis_init(&layout->axes[i], space, i);
        bool number =
            layout->axes[i].kind == AXIS_REAL || layout->axes[i].kind == AXIS_STEPPED;
        if (number) {
            layout->axis_of[layout->numbers++] = i;
        }
    }
    layout->dims = layout->numbers;
    for (size_t i = 0; i < space->len; i++) {
        if (layout->axes[i].kind == AXIS_CHOICE) {
            layout->axis_of[layout->dims++] = i;
        }
    }
    layout->choices = layout->dims - layout->numbers;
}

void layout_fini(struct layout *layout)
{
    for (size_t i = 0; i < layout->space->len; i++) {
        axis_fini(&layout->axes[i]);
    }
    mem_free(layout->axes);
    mem_free(layout->axis_of);
}

static double share_of(const struct axis *axis, double v)
{
    double scaled = axis->rank_of != NULL ? axis->rank_of[(size_t)v] : v;
    if (axis->log) {
        scaled = scaled > 0 ? logscale_log(scaled) : -HUGE_VAL;
    }
    double share =
        logscale_warp(axis->warp, (0.5 * scaled - axis->from) * axis->shrink);
    share = MAX_OF(share, -OVERHANG);
    return MIN_OF(share, 1 + OVERHANG);
}

double layout_from(const struct layout *layout, size_t d, double v)
{
    const struct axis *axis = &layout->axes[layout->axis_of[d]];
    if (d >= layout->numbers) {
        return axis_knows(axis, v) ? v : CHOICE_INACTIVE;
    }
    return axis_knows(axis, v) ? share_of(axis, v) : NUMBER_INACTIVE;
}

void layout_of(const struct layout *layout, const double *x, double *place_out)
{
    for (size_t d = 0; d < layout->dims; d++) {
        place_out[d] = layout_from(layout, d, x[layout->axis_of[d]]);
    }
}
