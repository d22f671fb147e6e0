/* SPDX-License-Identifier: Apache-2.0 */
/* param_axis.h – an axis for a parameter.
 *
 * It covers the range in the current sweep file, extended to include older trials.
 * It is logarithmic if the parameter is, and choices are labelled by name. */
#ifndef CLI_PLOT_PARAM_AXIS_H
#define CLI_PLOT_PARAM_AXIS_H

#include "cli/plot/plot.h"

struct param_axis {
    const char *name;    /* without control characters; owned by the figure */
    const json_t *x;     /* of each trial; borrowed */
    const json_t *items; /* borrowed; NULL: a number */
    struct scale scale;
    size_t active; /* trials that have it */
};

struct param_axis
param_axis(struct figure *figure, const struct trials *trials, size_t param);
/* NaN where the parameter was not active. */
double param_axis_at(const struct param_axis *axis, size_t trial);

/* Index of a parameter; ERR_USAGE with the nearest name. */
enum err_code param_find(const struct trials *trials,
                         const char *name,
                         size_t *out,
                         struct err *err) MUST_USE;

/* Which of the arguments are parameters: all, unless the first names a sweep. */
enum err_code params_fetch(const struct plot *plot,
                           struct trials *trials,
                           size_t *first_param_out,
                           struct err *err) MUST_USE;

/* The parameters that matter most, as trials->important asked for; gives how many.
 * `out` has room for so many. */
size_t params_important(const struct trials *trials, size_t *out);

#endif
