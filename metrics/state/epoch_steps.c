/* SPDX-License-Identifier: Apache-2.0 */
/* epoch_steps.c – integer steps for fractional epochs. Pure. */
#include "metrics/state/state.h"

#include <math.h>

bool epoch_clock_step(struct epoch_clock *clock,
                      struct metric_names *names,
                      double epoch,
                      int64_t *step_out)
{
    int64_t step = 0;
    if (i64_from_f64(floor(epoch * STEPS_PER_EPOCH + 0.5), &step) != ERR_OK) {
        return false;
    }
    if (clock->begun && floor(epoch) < floor(clock->epoch)) {
        clock->before = clock->step;
        names->state_changed = true;
    }
    step = num_add_sat_i64(clock->before, step);
    if (clock->begun && step <= clock->step) {
        step = num_add_sat_i64(clock->step, epoch != clock->epoch ? 1 : 0);
    }
    clock->went_back |= clock->begun && epoch < clock->epoch;
    clock->begun = true;
    clock->epoch = epoch;
    clock->step = step;
    if (!names->split_noted) {
        names->split_noted = true;
        metric_names_remark(
            names, mem_strdup("steps are thousandths of an epoch, so that `pruner: "
                              "auto` sees each evaluation within an epoch"));
    }
    *step_out = step;
    return true;
}
