/* SPDX-License-Identifier: Apache-2.0 */
/* trial_advice.c – see trial_advice.h.
 *
 * A program has ignored the advice if it logs a later step, or asks again at one. A
 * step that is only printed or written to a file proves nothing: the agent may read it
 * after the advice although the program wrote it before. */
#include "agent/internal.h"

void trial_advice_points(struct trial_advice *advice,
                         const char *metric,
                         const struct agent_ev_points *points)
{
    for (size_t i = 0; metric != NULL && i < points->len; i++) {
        if (strcmp(points->points[i].name, metric) == 0) {
            advice->step = points->points[i].step;
            advice->ignored |=
                advice->advised && points->flush && advice->step > advice->advised_step;
        }
    }
}

void trial_advice_answered(struct trial_advice *advice, bool stop)
{
    if (stop && advice->advised) {
        advice->ignored |= advice->step != advice->advised_step;
        return;
    }
    advice->advised = stop;
    advice->advised_step = advice->step;
    advice->ignored = false;
}

bool trial_advice_is_pruned(const struct trial_advice *advice)
{
    return advice->logged != END_NONE ? advice->logged == END_PRUNED
                                      : advice->advised && !advice->ignored;
}
