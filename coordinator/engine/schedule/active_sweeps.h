/* SPDX-License-Identifier: Apache-2.0 */
/* active_sweeps.h – an index of the active sweeps, so that a step need not visit all of
 * them. */
#ifndef COORDINATOR_ENGINE_SCHEDULE_ACTIVE_SWEEPS_H
#define COORDINATOR_ENGINE_SCHEDULE_ACTIVE_SWEEPS_H

#include "coordinator/engine/engine_state.h"

/* ---- active sweeps; for apply.c and engine_sweep.c ---- */

/* Adds it to the active sweeps, in order of creation, and marks it dirty. */
void sweep_activate(struct engine *engine, struct sweep *sweep);
/* Takes those out that have ended and have nothing left to end. */
void engine_drop_ended(struct engine *engine);

/* Before the sweeps go. */
void snapshots_fini(struct engine *engine);

/* ---- sweeps to refresh in this step ---- */

/* Something about the sweep has changed: records do this by themselves. */
void sweep_mark_dirty(struct engine *engine, const struct sweep *sweep);
/* … or about the agents. */
void engine_mark_all_dirty(struct engine *engine);
/* Marks the sweeps whose deadline has passed. */
void engine_mark_due_dirty(struct engine *engine);
/* At the end of a step: clears all dirty marks. */
void engine_settle(struct engine *engine);
/* The next time at which a sweep must be refreshed; INT64_MAX: none. */
int64_t engine_next_due_ns(const struct engine *engine);

/* ---- for sched.c ---- */

/* Updates the snapshot of an active sweep. */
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
/* Keys, in order of creation, of the dirty and odd sweeps. With `asking`, also of those
 * that request trials and have fewer than the last counted capacity allows. */
void engine_find_wanting(const struct engine *engine, bool asking, sweep_keys *out);

#endif
