/* SPDX-License-Identifier: Apache-2.0 */
/* schedule.h – decides which trial runs where and when. Pure. */
#ifndef COORDINATOR_ENGINE_SCHEDULE_SCHEDULE_H
#define COORDINATOR_ENGINE_SCHEDULE_SCHEDULE_H

#include "coordinator/engine/engine_state.h"

/* ---- active_sweeps.c: an index of the active sweeps, so that a step need not visit
 * all of them. */

/* ---- active sweeps; for apply.c and engine_sweep.c ---- */

/* Adds it to the active sweeps, in order of creation, and marks it dirty. */
void sweep_activate(struct engine *engine, struct sweep *sweep);
/* Deactivates ended sweeps that have no live attempts and no model to register. */
void engine_drop_ended(struct engine *engine);

/* Call before the sweeps are destroyed. */
void snapshots_fini(struct engine *engine);

/* ---- sweeps to refresh in this step ---- */

/* Marks a sweep that has changed. Applying a record does this automatically. */
void sweep_mark_dirty(struct engine *engine, const struct sweep *sweep);
/* Marks all active sweeps, for example after the agents have changed. */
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
/* Computes the free capacity for each struct needs. False if there is none, although
 * sweeps marked `odd` may still have some. */
bool engine_count_capacity(struct engine *engine);
/* A sweep whose free capacity represents all sweeps with these needs, or NULL. */
const struct sweep *engine_sweep_like(struct engine *engine, uint32_t kind);
/* The sweep whose trial is assigned next, among those that are not blocked and may have
 * free capacity; NULL if there is none. */
struct sweep *engine_neediest(struct engine *engine);
/* Whether a waiting cell with the same needs has begun less of its runs. */
bool cell_is_ahead(const struct engine *engine, const struct sweep *cell);
/* Orders sweeps with the same needs, the lowest first: by fair share, or cells by the
 * part of their runs that has begun. */
int64_t sweep_turn_key(const struct engine *engine, const struct sweep *sweep);

/* The best candidate so far for the next slot. Zeroed: none yet. */
struct chance {
    const struct sweep *sweep;
    int32_t priority;
    int64_t key;  /* fair-share key; lower is better */
    double share; /* share_among() that the key was computed with */
};
/* Replaces *best if this waiting sweep should get the slot first. */
void engine_consider(const struct engine *engine,
                     const struct sweep *sweep,
                     struct chance *best);
/* The only sweep that has work; NULL if there are none or several. */
struct sweep *engine_worker(struct engine *engine);

typedef VEC(uint32_t) sweep_keys;
/* Keys, in order of creation, of the dirty and odd sweeps. With `asking`, also of
 * sweeps that want new trials and have too few to fill the free capacity. */
void engine_find_wanting(const struct engine *engine, bool asking, sweep_keys *out);

/* ---- engine_pool.c: requests as many batch jobs as the sweeps need. */

void engine_on_pool(struct engine *engine,
                    const struct event *event,
                    struct effects *effects);
void engine_on_pool_response(struct engine *engine,
                             const struct event *event,
                             struct effects *effects);
/* Whether the holder is responsible for the pool, which is its own or belongs to a
 * sweep that it has adopted. */
bool holder_has_pool(const struct engine *engine,
                     uint64_t holder,
                     const struct pool *pool);
/* Removes the holder's pools, which cancels their jobs. */
void engine_remove_pools(struct engine *engine,
                         uint64_t holder,
                         struct effects *effects);
/* Submits, polls and cancels jobs as the current state requires. */
void engine_run_pools(struct engine *engine, struct effects *effects);
/* When engine_run_pools is due next; false: no timer is needed. */
bool engine_pools_due(const struct engine *engine, struct mono *at_out);

/* Fills in the job of an agent that runs in one. The strings are borrowed. */
void engine_describe_job(const struct engine *engine,
                         const struct msg_hello *hello,
                         struct rec_agent *agent);
/* Warns, once for each sweep, if its trials leave GPUs of the attempt's job idle. */
void engine_warn_idle_gpus(const struct attempt *attempt, struct effects *effects);

/* ---- engine_suggest.c: requests new trials from samplers, and maintains their
 * history. */

struct new_trial {
    const double *x;  /* the space's length */
    uint64_t cursor;  /* sampler's, after this point */
    uint64_t history; /* history rows that the sampler saw */
    struct budget_progress progress;
    bool enqueued;
    bool by_user;               /* enqueued by a command, not by the file */
    bool guess, related;        /* as in struct rec_trial_created */
    const char *cause;          /* for the record; may be NULL */
    const struct trial *source; /* the member of a population that it copies, or NULL */
    /* The trial of which this is repeat number `run`; NULL for a new trial. */
    const struct trial *again;
    uint32_t run;
};

void engine_create_trial(struct engine *engine,
                         struct sweep *sweep,
                         struct new_trial made,
                         struct effects *effects);
/* Requests `count` points from the sampler. No other request may be pending. */
void engine_ask_sampler(struct engine *engine,
                        struct sweep *sweep,
                        uint32_t count,
                        struct effects *effects);
void engine_on_suggested(struct engine *engine,
                         const struct event *event,
                         struct effects *effects);
/* Adds an imported result. */
void sweep_learn_prior(struct sweep *sweep, const struct rec_prior *prior);
/* The history row for an imported result; fills x with its columns. */
struct history_row
sweep_prior_row(const struct sweep *sweep, const struct rec_prior *prior, double *x);
/* Adds the trial's current state to its sweep's history; apply.c calls it after the
 * trial has ended or was requeued. */
void sweep_learn(struct sweep *sweep, const struct trial *trial);
/* As prune_view.point_of; ctx is the sweep. */
bool sweep_point_of(const void *ctx, uint32_t number, double *x_out);
/* For apply_edit.c: rebuilds the history in the space of the newest revision. */
void sweep_learn_again(struct sweep *sweep);
/* NULL allowed. */
void knowledge_destroy(struct knowledge *known);

/* ---- gpus.c: chooses the GPUs of an attempt. */

/* The devices for attempts that need `count`. Those that are avoided, left out or busy
 * are among them only if too few others exist. */
uint64_t agent_open_gpus(const struct agent *agent, uint32_t count, uint64_t avoided);
/* Its GPUs are busy, and another agent of the sweep has free ones. */
bool agent_yields_to_free_gpus(const struct engine *engine,
                               const struct agent *agent,
                               const struct sweep *sweep);
/* Attempts that fit on these devices if `kept` stay idle. Until so many are, none.
 * `packing` is what sweep_packing returns for them. */
uint64_t agent_gpu_room(const struct agent *agent,
                        const struct resources *need,
                        const struct packing *packing,
                        uint64_t among,
                        uint32_t kept);
/* Devices for an attempt that fits `among` these; 0: the open ones. Fractions spread
 * out, unless a trial that needs a whole device is waiting. */
uint64_t agent_pick_gpus(const struct engine *engine,
                         const struct agent *agent,
                         const struct resources *need,
                         const struct packing *packing,
                         uint64_t among);
uint64_t
agent_least_used_gpus(const struct agent *agent, uint64_t among, uint32_t count);
/* The memory that other people leave on each of the `count` roomiest of these devices;
 * 0: not known, or there are fewer. */
uint32_t agent_free_mib(const struct agent *agent, uint64_t among, uint32_t count);
/* For apply.c, before the new attempt is counted. */
void attempt_note_sharing(struct attempt *attempt);
/* Of a packed attempt: its device, and the attempts on that, itself included. */
unsigned attempt_device(const struct attempt *attempt);
uint32_t attempt_crowd(const struct attempt *attempt);
uint32_t attempt_gpu_parts(const struct attempt *attempt);
void agent_count_gpus(struct agent *agent, const struct attempt *attempt, bool takes);
/* Warns, once for each sweep, if the attempt got a busy GPU. */
void engine_warn_busy_gpu(const struct attempt *attempt, struct effects *effects);

/* ---- gpu_wait.c: reruns trials that failed on a shared, busy or small GPU. */

/* Decides gpu_was_shared and gpu_was_small. `lacks_result`: it exited with status 0,
 * but a result is missing or, with `has_diverged`, not finite. */
void attempt_judge_gpu(const struct engine *engine,
                       const struct attempt *attempt,
                       bool lacks_result,
                       bool has_diverged,
                       struct rec_ended *ended);
/* The cause of an end that does not count; "": it was not the GPU. */
const char *gpu_excuse(const struct rec_ended *ended);
bool attempt_may_await_gpu(const struct attempt *attempt,
                           const struct rec_ended *ended);
/* For apply.c: holds a queued trial until it gets such a GPU. */
void trial_await_gpu(struct engine *engine,
                     struct trial *trial,
                     enum gpu_need need,
                     uint32_t free_mib,
                     struct wall since);
/* The number of held trials that wait for this. */
size_t sweep_awaiting(const struct sweep *sweep, enum gpu_need need);
/* So many wait that its sampler would spend the budget with nothing to learn from. */
bool sweep_has_gpu_backlog(const struct sweep *sweep);
/* Starts those trials, or reserves GPUs for them. */
void engine_place_gpu_waiters(struct engine *engine, struct effects *effects);
/* Fails the trial if only other people's processes keep it waiting. */
void engine_expire_gpu_wait(struct engine *engine,
                            struct trial *trial,
                            struct effects *effects);

/* ---- holds.c: which command holds each sweep; see struct ev_hold. */

void engine_on_hold(struct engine *engine,
                    const struct event *event,
                    struct effects *effects);
/* Ends the hold of that connection, if it has one. */
void engine_release(struct engine *engine, uint64_t peer);

/* An agent or a pool works for the sweeps of its own group. That of the primary holder
 * is 0, so its agents need no special treatment in placement.c. */
uint64_t holder_group(const struct engine *engine, uint64_t holder);
/* Merges the holds of the commands with that holder id; false if none is connected. */
bool holder_find(const struct engine *engine, uint64_t holder, struct ev_hold *out);
/* An agent in a job works for the holder of its pool. */
void agent_find_group(const struct engine *engine, struct agent *agent);

/* The holder that is named after the sweep, or after its matrix. */
uint64_t sweep_own_holder(const struct sweep *sweep);
/* Keeps the sweep for the command that is about to hold it, unless another one does. */
void sweep_reserve(struct engine *engine, struct sweep *sweep);
void sweep_hold_submitted(struct engine *engine,
                          struct sweep *sweep,
                          const struct ev_submit *submit);
void sweep_hold_steered(struct engine *engine,
                        struct sweep *sweep,
                        const struct ev_steer *steer);
/* Derives the sweep's `group`, `is_unheld` and `is_draining`, and reports changes. */
void sweep_reconcile_hold(struct engine *engine,
                          struct sweep *sweep,
                          struct effects *effects);

/* ---- job_time.c: agents in jobs with a time limit. */

void engine_note_duration(struct engine *engine,
                          const struct attempt *attempt,
                          const struct rec_ended *ended);
/* 0: not known. */
int64_t attempt_ran_ms(const struct attempt *attempt, const struct rec_ended *ended);
/* Whether so many trials of the sweep, one after the other, are likely to finish there.
 */
bool agent_has_time(const struct engine *engine,
                    const struct agent *agent,
                    const struct sweep *sweep,
                    uint32_t trials);
/* As engine_emptiest, of the agents that have time for a trial. */
struct agent *engine_emptiest_in_time(struct engine *engine, const struct sweep *sweep);
/* Tells the agents to exit that have no time for a trial of any sweep. */
void engine_drain_late(struct engine *engine, struct effects *effects);

/* ---- placement.c: the free capacity of agents, and reservations. */

/* The resources for the head of the sweep's queue. Trials with different needs are not
 * assigned before it. */
const struct resources *sweep_next_needs(const struct sweep *sweep);
bool same_needs(const struct resources *a, const struct resources *b);
/* Devices in a mask. */
uint32_t gpus_in(uint64_t mask);
/* Whether it gets no new work, because it is shutting down or drained. */
bool agent_is_leaving(const struct agent *agent);
/* Whether it may be assigned work. */
bool agent_is_usable(const struct agent *agent);
/* Whether it is usable, and could run one such attempt if it were idle. */
bool agent_could(const struct agent *agent, const struct resources *need);
/* The cost of such an attempt for fair share: the agent's slots that it blocks through
 * its use of CPUs or memory; at least 1. */
uint32_t agent_slots_for(const struct agent *agent, const struct resources *need);
/* Attempts of the sweep that the agent could begin now. */
uint64_t agent_room(const struct engine *engine,
                    const struct agent *agent,
                    const struct sweep *sweep);
/* By resources alone, whether or not the agent may run the sweep. */
uint64_t agent_room_for(const struct agent *agent,
                        const struct sweep *sweep,
                        const struct resources *need);

/* Ranks an agent with that room. For packed trials, an idle GPU beats any shared one.
 */
uint64_t
agent_emptiness(const struct agent *agent, const struct sweep *sweep, uint64_t room);
/* The sum of agent_room over all connected agents. */
uint64_t engine_room(const struct engine *engine, const struct sweep *sweep);
/* The connected agent with the most capacity for the sweep, or NULL. An avoided agent
 * comes last. */
struct agent *engine_emptiest(const struct engine *engine, const struct sweep *sweep);
/* Slots, free or not, of the agents that take attempts of any sweep. */
uint64_t engine_slots(const struct engine *engine);
/* A connected agent works on demand for this sweep. */
bool engine_has_on_demand(const struct engine *engine, const struct sweep *sweep);

/* An index that serves the queries above without visiting every agent. */
struct agent_index *agent_index_create(void) MUST_USE;
void agent_index_destroy(struct agent_index *index);
/* The agent connected, or disconnected. */
void agent_index_add(struct agent_index *index, struct agent *agent);
void agent_index_remove(struct agent *agent);
/* Must follow every change of a field that agent_room or agent_is_avoided reads.
 */
void agent_reindex(struct agent *agent);
/* Takes the earliest connected agent that is due for such a visit; NULL: none. */
struct agent *engine_next_visit(struct engine *engine, enum agent_visit visit);
/* Makes a connected agent due again although it has not changed. */
void agent_revisit(struct agent *agent, enum agent_visit visit);

/* Reserves agent capacity for sweeps that need it. alone: at most one has work. */
void engine_keep_room(struct engine *engine, bool alone);

/* Cancels its reservation. */
void room_release(struct sweep *sweep);

/* Updates an agent's used capacity. */
void agent_take_room(struct agent *agent, const struct attempt *attempt);
void agent_give_room(struct agent *agent, const struct attempt *attempt);

/* Whether a connected agent runs only this user's sweeps. */
bool engine_has_own_agent(const struct engine *engine, const struct user *user);

/* ---- servers.c: keeps the capacity of `winnow serve`. */

/* Sets `server` and `replaces` of a new sweep, before it is activated. */
void server_identify(const struct engine *engine,
                     struct sweep *sweep,
                     const struct rec_note *tags,
                     size_t len);
/* Whether the worker takes over capacity that its server already had. */
bool server_is_replacement(const struct trial *worker);
/* The agent for such a worker when no slot is free, or NULL. */
struct agent *server_overcommit(const struct engine *engine, const struct sweep *sweep);

typedef VEC(struct attempt) held_slots;
/* Takes a free slot for each worker in backoff. Release them in the same step. */
void server_hold_slots(const struct engine *engine,
                       const struct sweep *sweep,
                       held_slots *held);
void server_release_slots(held_slots *held);

/* ---- demand.c */

/* Trials that may still be created under the sweep's budget now. */
uint64_t sweep_wants(const struct engine *engine, const struct sweep *sweep);
/* Its sampler has no more points, or is never asked. */
bool sweep_is_exhausted(const struct sweep *sweep);
/* The number of points that the user listed and that have not become trials yet. */
uint32_t sweep_enqueued_left(const struct sweep *sweep);
/* Trials that `budget.trials` still allows to be created; UINT64_MAX: it is not set. */
uint64_t sweep_budget_left(const struct sweep *sweep);
/* Whether it is running, and held by a command that is not shutting down. */
bool sweep_is_running(const struct sweep *sweep);
/* Whether the sweep's state and budget allow new attempts, regardless of agents. */
bool sweep_may_run(const struct engine *engine, const struct sweep *sweep);
/* Whether fewer than run.parallel attempts hold a slot. */
bool sweep_below_parallel(const struct sweep *sweep);
/* Slots that all sweeps of the user may still take. */
uint32_t user_slots_left(const struct engine *engine, const struct user *user);
/* Whether the user exceeds the slot limit, as can happen when attempts reappear. */
bool user_is_above(const struct engine *engine, const struct user *user);
/* Slots that the sweep may still take, within its user's limit and run.parallel. */
uint64_t sweep_slots_left(const struct engine *engine, const struct sweep *sweep);

/* ---- sched.c: assigns trials to agents. */

/* Assigns queued trials to agents with free capacity, fairly between sweeps, and
 * requests more points from samplers if capacity remains. */
void engine_dispatch(struct engine *engine, struct effects *effects);
/* Assigns a queued trial to an on-demand agent, bypassing fair share. */
void engine_assign_claimed(struct engine *engine,
                           struct trial *trial,
                           struct agent *agent,
                           struct effects *effects);
/* Whether the agent's capacity and the limits on slots let the trial start there now,
 * on some of these GPUs. */
bool engine_may_assign(const struct engine *engine,
                       const struct trial *trial,
                       const struct agent *agent,
                       uint64_t gpus);
/* Starts such a queued trial out of turn. */
void engine_assign(struct engine *engine,
                   struct trial *trial,
                   struct agent *agent,
                   uint64_t gpus,
                   struct effects *effects);
void engine_assign_prefetched(struct engine *engine,
                              struct trial *trial,
                              struct agent *agent,
                              struct effects *effects);
/* The first queued trial of the sweep that may begin at the agent, or NULL. */
struct trial *sweep_first_queued_for(struct engine *engine,
                                     const struct sweep *sweep,
                                     struct agent *agent);
/* Sends the attempt to its agent, preceded by the sweep's file once per connection. */
void engine_send_assign(struct attempt *attempt, struct effects *effects);
/* Resends that file to the attempt's agent before its next attempt of the sweep,
 * because the project information sent with it may be out of date. */
void engine_forget_sent(const struct attempt *attempt);
/* Whether a trial may start; false only after the budget was lowered, or if a trial
 * that moves has been replaced. */
bool trial_is_in_budget(const struct trial *trial);
/* The agent that has the trial's checkpoint; NULL: none, or every agent sees it. */
struct agent *trial_holder(const struct trial *trial);
/* Makes the engine check its queues again by `until`. */
void engine_wait(struct engine *engine, struct mono until);

/* ---- prefetch.c: attempts that wait at their agents. */

/* Prefetches and recalls, after the free slots have been filled. */
void engine_prefetch(struct engine *engine, struct effects *effects);
/* Recalls the attempts that were prefetched by agents and have not started. */
void engine_recall_prefetched(struct engine *engine,
                              const char *cause,
                              struct effects *effects);

#endif
