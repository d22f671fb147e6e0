/* SPDX-License-Identifier: Apache-2.0 */
/* influence.h – partial dependence of the objective on one or two parameters, for a
 * curve or a heat map. */
#ifndef ANALYSIS_INFLUENCE_H
#define ANALYSIS_INFLUENCE_H

#include <stddef.h>
#include <stdint.h>

#include "analysis/importance.h"
#include "analysis/table.h"

#define INFLUENCE_CELLS_MAX 50

/* A parameter's range in cells: each value, choice, or an equal part of its scale. */
struct influence_axis {
    size_t param;
    size_t cells;
    double values[INFLUENCE_CELLS_MAX];    /* internal, of the middle */
    double edges[INFLUENCE_CELLS_MAX + 1]; /* places; not of choices */
};

struct influence {
    enum verdict verdict; /* there are means only if a model was fitted */
    struct influence_axis axes[2];
    size_t axes_len;
    size_t cells;  /* of all axes: the last one's lie beside each other */
    double *means; /* of the objective; owned */
    uint32_t
        *trials; /* that lie in a cell: where none does, the mean is a guess; owned */
    uint32_t *rows; /* the trials that were looked at, as of struct trials; owned */
    size_t rows_len;
};

/* `params`: one, or two different ones. */
void influence_find(struct influence *effect,
                    const struct trials *trials,
                    const size_t *params,
                    size_t params_len);
void influence_fini(struct influence *effect);

#endif
