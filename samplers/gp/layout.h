/* SPDX-License-Identifier: Apache-2.0 */
/* layout.h – the input space of the model. Each parameter with more than one value is a
 * dimension: numbers first, then choices.
 *
 * A number's coordinate is its share of the range on its scale; a choice's is its
 * index. An inactive parameter has a fixed coordinate, so one model covers a
 * conditional space. */
#ifndef SAMPLERS_GP_LAYOUT_H
#define SAMPLERS_GP_LAYOUT_H

#include <stddef.h>

#include "core/spec/space.h"
#include "samplers/tpe/axis.h"

struct layout {
    const struct space *space;
    struct axis *axes; /* one a parameter */
    size_t *axis_of;   /* the parameter of a dimension */
    size_t numbers, choices;
    size_t dims; /* both */
};

void layout_init(struct layout *layout, const struct space *space);
void layout_fini(struct layout *layout);

/* The place of an internal value in dimension d; NaN: inactive. */
double layout_from(const struct layout *layout, size_t d, double v);

/* The place of a pruned point. */
void layout_of(const struct layout *layout, const double *x, double *place_out);

#endif
