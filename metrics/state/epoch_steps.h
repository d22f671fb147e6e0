/* SPDX-License-Identifier: Apache-2.0 */
/* epoch_steps.h – integer steps for fractional epochs. */
#ifndef METRICS_STATE_EPOCH_STEPS_H
#define METRICS_STATE_EPOCH_STEPS_H

#include <stdbool.h>
#include <stdint.h>

struct metric_names;

/* The last epoch of one source, and its step. Zeroed: none yet. */
struct epoch_clock {
    bool begun;
    double epoch;
    int64_t step;
    int64_t before; /* steps of earlier folds or stages */
    bool went_back; /* an epoch was below the one before */
};

/* The epoch in thousandths. Unlike a count of reports, this is the same for any batch
 * size and after a resume. Steps increase whenever the epoch changes: if it restarts,
 * or goes back as from 1.9 to 1.10. False: the epoch is not finite, or too large. */
bool epoch_clock_step(struct epoch_clock *clock,
                      struct metric_names *names,
                      double epoch,
                      int64_t *step_out);

#endif
