/* SPDX-License-Identifier: Apache-2.0 */
/* lost_attempt.h – what a trial keeps of attempts that were given up while their agents
 * were silent, so that one of them can continue after all (agents/returns.c). */
#ifndef COORDINATOR_ENGINE_APPLY_LOST_ATTEMPT_H
#define COORDINATOR_ENGINE_APPLY_LOST_ATTEMPT_H

#include "coordinator/engine/engine_state.h"

struct lost_attempt {
    struct lost_attempt *older; /* NULL: none */
    uint32_t number;
    struct attempt *attempt; /* owned, and in no list */
    bool counted;            /* its loss used a retry */
    /* Not recorded: its points are all here. A restart does not load them. */
    bool has_points;
    uint64_t later_entries; /* that the attempts which have ended since had reported */
    /* As in its trial before the loss: */
    struct joined *joined;
    struct curve *curve;
    bool curve_old, resumed;
    int64_t curve_from, ran_ms, assigned_ms;
    uint32_t seed;
    /* As in its sweep: */
    const struct revision *gathers;
    uint32_t stopping_since;
};

/* Call before the end is applied to the trial. */
void lost_attempts_see_end(const struct engine *engine,
                           const struct attempt *attempt,
                           const struct rec_ended *ended);
/* NULL: it is not kept. */
struct lost_attempt *trial_lost_attempt(const struct trial *trial, uint32_t number);
/* Makes it the live attempt again, still suspect, and withdraws the later ones. */
enum err_code
lost_attempt_restore(struct trial *trial, uint32_t number, struct err *err);
/* Those from this number on. */
void trial_forget_lost(struct trial *trial, uint32_t from);

#endif
