/* SPDX-License-Identifier: Apache-2.0 */
/* extrapolate.h – the final values that stopped trials would have reached, estimated
 * from the trials that ran longer.
 *
 * Curves are compared at the numbers of reports at which trials were stopped, so the
 * unit and origin of steps do not matter. Each of these rungs is mapped to the next by
 * a line that is fitted to the trials that reached both, and the last one to the final
 * value. A stopped trial's value goes through the lines that remain. */
#ifndef ANALYSIS_EXTRAPOLATE_H
#define ANALYSIS_EXTRAPOLATE_H

#include <stdbool.h>
#include <stddef.h>

#include "core/spec/sweep_spec.h"

struct learning_curve {
    const double *reports; /* borrowed; of a finished trial the first ones suffice */
    size_t len;
    bool stopped;
    double final; /* of a finished trial */
};

struct extrapolation {
    double value;     /* the final value or its forecast; NaN: there is none */
    double remaining; /* part of the extrapolation from the first rung; 0: finished */
    /* `value` minus the forecast from the first rung; NaN: it did not get further. */
    double revision;
};

/* `read` is how reports make a value: last, min or max. `proxy`: the reports are of
 * another metric than the final values. `out` has an entry for each curve. */
void extrapolate_curves(const struct learning_curve *curves,
                        size_t len,
                        enum objective_read read,
                        bool proxy,
                        struct extrapolation *out);

#endif
