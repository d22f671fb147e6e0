/* SPDX-License-Identifier: Apache-2.0 */
/* trial_advice.h – decides whether a program that exits by itself was pruned: because
 * it logged that state, or because it followed the advice of `winnow should-stop`. */
#ifndef AGENT_TRIAL_ADVICE_H
#define AGENT_TRIAL_ADVICE_H

#include <stdbool.h>
#include <stdint.h>

#include "core/states.h"

struct agent_ev_points;

/* Zeroed: nothing was logged or advised. */
struct trial_advice {
    enum attempt_end logged; /* by `winnow log state`; END_NONE: nothing */
    int64_t step;            /* the latest of the pruner's metric */
    bool advised;            /* the last response was advice to stop … */
    int64_t advised_step;    /* … first given at this step, */
    bool ignored;            /* … and the program has continued since */
};

/* The attempt reported these points; `metric` is the pruner's, or NULL. */
void trial_advice_points(struct trial_advice *advice,
                         const char *metric,
                         const struct agent_ev_points *points);
/* A should-stop request was answered, with or without advice to stop. */
void trial_advice_answered(struct trial_advice *advice, bool stop);
bool trial_advice_is_pruned(const struct trial_advice *advice);

#endif
