/* SPDX-License-Identifier: Apache-2.0 */
/* agents.h – the engine's decisions about agents. Pure. */
#ifndef COORDINATOR_ENGINE_AGENTS_AGENTS_H
#define COORDINATOR_ENGINE_AGENTS_AGENTS_H

#include "base/strbuf.h"
#include "coordinator/engine/engine_state.h"

/* ---- assignment.c: which sweeps and attempts an agent may access. */

/* The agent is shared, or belongs to the sweep's owner. */
bool agent_serves_owner(const struct agent *agent, const struct sweep *sweep);
/* The first of the sweep's secrets that the agent does not have; NULL: it has all. */
const char *agent_missing_secret(const struct agent *agent, const struct sweep *sweep);
/* Its owner, holder, version and secrets allow it to run the sweep's trials. */
bool agent_is_eligible(const struct agent *agent, const struct sweep *sweep);

/* Records the agent of the trial's next attempt. Call before counting the attempt. */
void assignment_note(const struct engine *engine,
                     struct trial *trial,
                     const struct agent *agent);
/* Makes an earlier attempt the trial's newest one again. */
void assignment_withdraw_later(struct trial *trial, const struct attempt *attempt);
/* Whether that attempt was assigned, and has not been withdrawn. */
bool trial_has_attempt(const struct trial *trial, uint32_t number);
/* Whether the agent is unconfined, or was assigned this (possibly ended) attempt. */
bool agent_may_report(const struct engine *engine,
                      const struct agent *agent,
                      struct attempt_key key);
/* Whether the hello claims the id of another user's active agent. */
bool hello_impersonates(const struct agent *known, const struct msg_hello *hello);

/* Whether the package or input belongs to a sweep of the agent on this connection. */
bool engine_peer_may_fetch(const struct engine *engine,
                           uint64_t peer,
                           const char *hash);

/* The trial behind a request that an agent forwards. */
struct forwarder {
    const char *owner; /* of its sweep; "": the home's owner */
    uint64_t run_key;
};

/* ERR_DENIED: no such attempt is running there. */
enum err_code engine_find_forwarder(const struct engine *engine,
                                    uint64_t peer,
                                    struct attempt_key key,
                                    struct forwarder *out,
                                    struct err *err);

/* ---- engine_agent.c: sessions and leases of agents. */

void engine_on_hello(struct engine *engine,
                     const struct event *event,
                     struct effects *effects);
void engine_on_heartbeat(struct engine *engine,
                         const struct event *event,
                         struct effects *effects);
void engine_on_want(struct engine *engine,
                    const struct event *event,
                    struct effects *effects);
void engine_on_bye(struct engine *engine,
                   const struct event *event,
                   struct effects *effects);
void engine_on_peer_lost(struct engine *engine, uint64_t peer);
/* The agent of a connection, with its lease renewed; NULL after requesting a hello from
 * it. */
struct agent *
engine_heard(struct engine *engine, const struct event *event, struct effects *effects);
/* The same for EV_REPORT and EV_LOG, which the collector may send too: then *agent_out
 * is the agent of the attempt, or NULL if that is over. False: ignore the event. */
bool engine_reporter(struct engine *engine,
                     const struct event *event,
                     struct agent **agent_out,
                     struct effects *effects);
/* When the collector reports an attempt's end, its agent may be gone, so
 * the collector is asked to remove the trial's shared checkpoint. */
void engine_after_report(const struct engine *engine,
                         const struct event *event,
                         struct effects *effects);
void engine_expire_leases(struct engine *engine, struct effects *effects);
/* When an expected agent's trials are requeued if it stays silent. */
struct mono agent_lost_at(const struct engine *engine, const struct agent *agent);
/* Starts the lease. */
void engine_expect(struct engine *engine, struct agent *agent);
/* After a restart: an agent that has attempts gets a full lease, unless its lease was
 * over before. */
void engine_await(struct engine *engine, struct agent *agent, struct effects *effects);

/* ---- engine_drain.c: draining an agent at the user's request. */

/* The response is {"agent", "drained", "running": attempts that still run there}. */
void engine_on_drain(struct engine *engine,
                     const struct event *event,
                     struct effects *effects);

/* Tells the pool which hosts its next job is to avoid. */
void engine_find_drained_hosts(const struct engine *engine, struct pool *pool);

/* ---- exclusion.c: agents that are temporarily excluded from one sweep. */

/* For apply.c: updates the agent's exclusion as this record ends a live attempt. */
void unprepared_note(const struct attempt *attempt, const struct record *record);
/* Clears all exclusions of the sweep. */
void unprepared_forget(struct sweep *sweep);
/* The agent's current exclusion from the sweep, or NULL. */
const struct unprepared *agent_lacks(const struct engine *engine,
                                     const struct agent *agent,
                                     const struct sweep *sweep);

/* Notes the pool's job that the agent runs in; 0: none. */
void agent_set_job(struct engine *engine, struct agent *agent, uint32_t job);

/* ---- returns.c: agents and attempts that come back after a silence. */

/* Takes the trial of a suspect attempt out of the queue. */
void engine_adopt(struct engine *engine,
                  struct attempt *attempt,
                  const char *cause,
                  struct effects *effects);
/* Gives a disconnected agent one more lease, and takes its trials out of the queue. */
void engine_await_return(struct engine *engine,
                         struct agent *agent,
                         const char *cause,
                         struct effects *effects);
/* Agents that are cut off together reach the end of their leases one after another.
 * This keeps the trials of the first from going to the others. */
void engine_disconnect_overdue(struct engine *engine);
/* `first` was just heard. `seen` is when its process was heard before; 0: never. */
void engine_await_others(struct engine *engine,
                         const struct agent *first,
                         struct mono seen,
                         struct effects *effects);
/* Lets a lost attempt continue in place of the later ones if it is ahead of them.
 * Returns it, or NULL. */
struct attempt *engine_revive(struct engine *engine,
                              const struct agent *agent,
                              const struct held_attempt *held,
                              struct effects *effects);
/* The attempt is treated as superseded, so it can no longer continue. */
void trial_bar_return(const struct trial *trial, uint32_t number);
/* Its pool lists its job as running. */
bool agent_job_runs(const struct engine *engine, const struct agent *agent);

/* ---- moves.c: runs failed trials on another node or GPU. */

/* How much a failure at a place would say about the trial. */
enum trust {
    TRUST_NONE,
    TRUST_FAILING,
    TRUST_UNTRIED,
    TRUST_HAS_WORKED, /* but trials have failed since */
    TRUST_WORKS
};

enum trust place_trust(const struct place *place, const struct agent *agent);
/* A single command may not be safe to repeat, and servers replace their workers. */
bool sweep_repeats_failures(const struct sweep *sweep);
bool sweep_is_out_of_trials(const struct engine *engine, const struct sweep *sweep);
bool place_fails_often(const struct place *place);
void failure_set_wait(struct engine *engine,
                      struct failure *failure,
                      enum move_wait wait);
/* Decides which of its failed trials are to move, and whether it is suspected. */
void place_review(struct engine *engine, struct place *place);
void agent_review_places(struct engine *engine, const struct agent *agent);
/* A trial that waits to move is replaced meanwhile, so more can wait to run again than
 * the budget has left. Returns how many of them go before this one. */
uint32_t trial_reruns_ahead(const struct trial *trial);
/* Starts the trials for which a slot is free. */
void place_move_trials(struct engine *engine,
                       struct place *place,
                       struct effects *effects);
/* The suspected node, if the sweep's failed trials wait for a job on another; or NULL.
 */
const struct place *sweep_only_node(const struct engine *engine,
                                    const struct sweep *sweep);
/* Whether the sweep has several agents, and one still runs a trial that it got before
 * anything failed there, or one of the sweep's first. */
bool sweep_runs_first_trials(const struct engine *engine, const struct sweep *sweep);
/* Whether trials on other nodes may yet show that its failure was not its own. */
bool may_be_the_nodes_fault(const struct engine *engine, const struct trial *trial);

/* ---- places.c: tracks which trials failed on each node and GPU. */

/* The bits of enum evidence that do not depend on other attempts' results. */
unsigned attempt_evidence(const struct attempt *attempt, const struct rec_ended *ended);
/* NULL: the trial has no failure that counts against the place. */
struct failure *place_find_failure(const struct place *place,
                                   const struct trial *trial);
bool trial_failed_on(const struct trial *trial, const struct place *place);
/* The GPUs that the trial failed on; if some of them have never worked, only those. */
uint64_t trial_failed_gpus(const struct trial *trial, const struct agent *agent);
/* Whether a trial of the agent's current process has succeeded there. */
bool place_is_proven(const struct place *place, const struct agent *agent);
/* A new process of the agent has started. */
void node_add_agent(struct engine *engine,
                    struct agent *agent,
                    const struct rec_agent *started);
void place_destroy(struct place *place);
/* Has the place reviewed in this step. */
void place_watch(struct engine *engine, struct place *place);
/* Call while the attempt is still live. */
void places_note_end(struct engine *engine,
                     const struct attempt *attempt,
                     const struct rec_ended *ended,
                     struct wall time);
/* Forget earlier failures, whose cause the user may have fixed. */
void places_forget_trial(struct engine *engine, struct trial *trial);
void places_forget_sweep(struct engine *engine, const struct sweep *sweep);
/* Sets probe_at from failed_ms; also called after a restart. */
void place_schedule_probe(const struct engine *engine, struct place *place);
void agent_set_quarantined(struct engine *engine,
                           struct agent *agent,
                           bool quarantined,
                           const char *cause,
                           struct wall time);

/* Whether an attempt that started was left to run: a recall stops only unstarted ones.
 */
bool ran_undisturbed(enum stop_reason stop);

/* ---- quarantine.c: keeps trials off suspected and faulty nodes and GPUs. */

/* Reviews the places, moves their failed trials, and quarantines or releases their
 * agents. Idempotent. */
void engine_watch_places(struct engine *engine, struct effects *effects);
/* The agent, connected or within its lease, may run attempts of the sweep. */
bool agent_can_run(const struct engine *engine,
                   const struct agent *agent,
                   const struct sweep *sweep);
/* Some other agent can. */
bool others_can(const struct engine *engine,
                const struct agent *agent,
                const struct sweep *sweep);
/* It is quarantined, or its node is suspected. */
bool agent_is_avoided(const struct agent *agent);
/* Recalls the agent's waiting attempts of `sweep`, or of all sweeps if that is NULL. */
void engine_recall_waiting(struct engine *engine,
                           const struct agent *agent,
                           const struct sweep *sweep,
                           const char *cause,
                           struct effects *effects);
/* Whether another agent runs a trial of the sweep, or has completed one. */
bool others_work(const struct engine *engine,
                 const struct agent *agent,
                 const struct sweep *sweep);
/* Whether a trial is requeued after its preparation failed: to run on another agent, or
 * after the user has restored an input with `package: false`. */
bool unprepared_requeues(const struct engine *engine, const struct attempt *attempt);
/* True if the agent gets no attempt of the sweep now, because it is avoided or
 * could not prepare the sweep. */
bool agent_rests(const struct engine *engine,
                 const struct agent *agent,
                 const struct sweep *sweep);
/* The time of the next probe or review; false: there is none. */
bool engine_next_probe(const struct engine *engine, struct mono *at_out);

/* ---- on_demand.c: moves trials between the clients of an ask-and-tell study. */

/* Requeues the trials that disconnected clients have open. */
void engine_requeue_abandoned(struct engine *engine,
                              uint32_t sweep,
                              struct effects *effects);
void engine_on_claim(struct engine *engine,
                     const struct event *event,
                     struct effects *effects);
void engine_on_clock(struct engine *engine,
                     const struct event *event,
                     struct effects *effects);

#endif
