/* SPDX-License-Identifier: Apache-2.0 */
/* active_sweeps.h – how each active sweep stands, so that a step need not ask all of
 * them.
 */
#ifndef COORDINATOR_ENGINE_SCHEDULE_ACTIVE_SWEEPS_H
#define COORDINATOR_ENGINE_SCHEDULE_ACTIVE_SWEEPS_H

#include "coordinator/engine/engine_state.h"

/* ---- who is active; for apply.c and engine_sweep.c ---- */

/* Among the active ones, in order of creation, and stirred. */
void sweep_activate(struct engine *engine, struct sweep *sweep);
/* Takes those out that have ended and have nothing left to end. */
void engine_drop_ended(struct engine *engine);

/* Before the sweeps go. */
void snapshots_fini(struct engine *engine);

/* ---- who must be looked at in this step ---- */

/* Something about the sweep has changed: records do this by themselves. */
void sweep_mark_dirty(struct engine *engine, const struct sweep *sweep);
/* … or about the agents. */
void engine_mark_all_dirty(struct engine *engine);
/* Stirs those whose time has come. */
void engine_mark_due_dirty(struct engine *engine);
/* At the end of a step: all that was stirred has been seen to. */
void engine_settle(struct engine *engine);
/* The next moment at which a sweep must be looked at; INT64_MAX: none. */
int64_t engine_next_due_ns(const struct engine *engine);

/* ---- for sched.c ---- */

/* Notes how the sweep, which is active, stands now. */
void sweep_refresh(struct engine *engine, struct sweep *sweep);
void engine_refresh_dirty(struct engine *engine);
/* Counts the room for each kind of needs. False: there is none, but perhaps for sweeps
 * that are odd. */
bool engine_count_capacity(struct engine *engine);
/* A sweep whose room is that of all with these needs; NULL: there is none. */
const struct sweep *engine_sweep_like(struct engine *engine, uint32_t kind);
/* The sweep that gives out a trial next, of those for which there may be room and that
 * are not blocked. NULL: there is none. */
struct sweep *engine_neediest(struct engine *engine);
/* Its place among those that need the same. */
int64_t sweep_turn_key(const struct engine *engine, const struct sweep *sweep);

/* The best of those that were considered for the next slot. Zeroed: none yet. */
struct chance {
    const struct sweep *sweep;
    int32_t priority;
    int64_t key;  /* less is better … */
    double share; /* … with this share_among */
};
/* The sweep waits for a slot. */
void engine_consider(const struct engine *engine,
                     const struct sweep *sweep,
                     struct chance *best);
/* The one that works, when only one does. */
struct sweep *engine_worker(struct engine *engine);

typedef VEC(uint32_t) sweep_keys;
/* Keys, in order of creation, of those that were stirred or are odd; and if `asking`
 * also of those that ask for trials and have fewer than there is room for as counted
 * last. */
void engine_find_wanting(const struct engine *engine, bool asking, sweep_keys *out);

#endif
