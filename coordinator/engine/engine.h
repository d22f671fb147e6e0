/* SPDX-License-Identifier: Apache-2.0 */
/* engine.h – the coordinator's brain: pure, single-threaded, deterministic.
 *
 *     engine_create → engine_replay(record)* → engine_step(EV_START) → engine_step(…)*
 *
 * engine_step decides and appends effects; the shell carries them out in order
 * (coordinator/engine/outbox.h), FX_PERSIST through the store. The same sequence of
 * events gives the same effects, bit for bit. Nothing here fails for lack of memory
 * (mem.h aborts) and nothing from outside makes it assert.
 */
#ifndef COORDINATOR_ENGINE_ENGINE_H
#define COORDINATOR_ENGINE_ENGINE_H

#include <stddef.h>
#include <stdint.h>

#include "base/times.h"
#include "coordinator/engine/effect.h"
#include "coordinator/engine/event.h"
#include "coordinator/engine/schedule/suggest.h"
#include "core/sampler.h"
#include "core/spec/sweep_spec.h"

struct engine;

struct engine_config {
    int64_t lease_ms;                        /* silence after which an agent is gone */
    const struct sampler_registry *samplers; /* borrowed for the engine's life */
    const struct pruner_registry *pruners;   /* … likewise; NULL: no early stopping */
    const char *home_id;                     /* copied */
    uint64_t next_run_key;                   /* first run key not in use, at least 1 */
    uint32_t next_sweep;                     /* … never used by a sweep; 0: 1 */
    uint32_t user_slots; /* that the sweeps of one user have at once; 0: any number */
    bool is_on_demand;   /* it holds no sweeps itself; see struct ev_hold */
    bool no_jobs;        /* pools submit nothing: nobody would make the calls */
};

struct engine *engine_create(const struct engine_config *config);
void engine_destroy(struct engine *engine);

/* Applies one stored record: state changes, no effects. Records of one home in order.
 * ERR_CORRUPT when the record does not fit what came before; the sweep is then set
 * aside (shown as failed with the cause) and the others go on. */
enum err_code
engine_replay(struct engine *engine, const struct record *record, struct err *err);

/* Instead of a record that is left out: something happened then. */
void engine_replay_time(struct engine *engine, struct wall time);

/* Takes in one event; appends effects in order. */
void engine_step(struct engine *engine,
                 const struct event *event,
                 struct effects *effects);

/* The next key for a run that somebody else makes: not given to a sweep or trial. */
uint64_t engine_take_run_key(struct engine *engine);

/* When EV_TICK is due; false when nothing is. */
bool engine_deadline(const struct engine *engine, struct mono *deadline_out);

/* Checks every invariant between sweeps, trials, attempts and agents; aborts with the
 * first that does not hold. For tests and simulation. */
void engine_check(const struct engine *engine);

/* What progress displays need of one sweep. */
struct sweep_summary {
    uint32_t sweep;
    struct run_id run_id;
    const char *name; /* borrowed from the engine */
    enum sweep_state state;
    enum sweep_end end;  /* how it finished */
    const char *cause;   /* borrowed, NULL when none */
    bool paused_by_user; /* else it paused itself */
    uint32_t counts[TRIAL_STATE_NR];
    uint64_t trials_total;   /* 0: bounded by time only */
    int64_t step, last_step; /* that a population has passed, and its `max`; else 0 */
    bool has_best;
    double best_value;
    uint32_t best_trial; /* without has_best: the one closest to the constraints */
    bool infeasible;     /* there are results, but none meets the constraints */
    int64_t elapsed_ms;  /* time a coordinator ran it */
    bool registers;      /* it has ended, but its model is still on its way */
    uint32_t live;       /* attempts */
    uint64_t holder;     /* see struct ev_hold; 0: not named … */
    bool is_adopted;     /* … and it gives way to others */
    bool is_unheld;      /* that holder is not connected */
    bool is_internal;    /* see core/internal_sweep.h */
};

/* ERR_NOTFOUND when there is no such sweep. ref as in ev_steer.sweep. */
enum err_code engine_find_sweep(const struct engine *engine,
                                const char *ref,
                                uint32_t *sweep_out,
                                struct err *err);
/* The sweep whose run, or whose trial's run, that is; false: none. */
bool engine_find_run(const struct engine *engine,
                     const char *run_id,
                     uint32_t *key_out);
void engine_summary(const struct engine *engine,
                    uint32_t sweep,
                    struct sweep_summary *summary_out);

/* ---- holders, see struct ev_hold ---- */

/* Never 0. */
uint64_t holder_id(const char *name);
/* Before EV_HOLD. ERR_EXISTS: another command holds its name or one of its sweeps. */
enum err_code engine_check_hold(const struct engine *engine,
                                const struct ev_hold *hold,
                                struct err *err);
/* Before EV_START: keeps the coordinator from holding this sweep itself. */
void engine_reserve(struct engine *engine, uint32_t sweep);
/* 0: the coordinator itself, or none if it is on demand. */
uint64_t engine_primary(const struct engine *engine);
/* Whether the pool's jobs run trials of the sweep. */
bool engine_pool_serves(const struct engine *engine,
                        const struct pool *pool,
                        uint32_t sweep);

/* How the sweep would run without a further command. */
enum sweep_service {
    SERVICE_NONE,    /* not at all, or only for as long as its adopter stays */
    SERVICE_OFFERED, /* on the agents of the primary holder */
    SERVICE_ACTIVE,  /* … which are working on it */
    SERVICE_COMMAND  /* on those of the command that holds it */
};
/* `sweep` 0: a new one. */
enum sweep_service engine_service(const struct engine *engine, uint32_t sweep);

struct holder_status {
    bool is_present, is_draining; /* a command with that name */
    size_t live;                  /* attempts of its sweeps */
    size_t agents;                /* connected */
    size_t jobs;                  /* that a batch system has, or may have */
    size_t pending_jobs;
    size_t unreachable_jobs;
    bool awaits_agent;   /* one that may hold results is about to connect … */
    bool has_lost_agent; /* … or has lost its connection, not long ago */
    bool is_calling;     /* a pool's program is running */
    const char *stuck;   /* why none of its pools will bring an agent; NULL: one may */
};
/* Borrows from the engine until the next step. */
struct holder_status engine_holder_status(const struct engine *engine, uint64_t holder);

/* The parsed spec of a sweep, for running its sampler; borrowed, immutable, valid for
 * the engine's life. */
const struct sweep_spec *engine_spec(const struct engine *engine, uint32_t sweep);
/* The trial's place among the best of its sweep, from 0; UINT32_MAX: it has none. */
uint32_t engine_trial_rank(const struct engine *engine, uint32_t key, uint32_t number);
/* False once its agent was given up, until the next hello. */
bool engine_knows_peer(const struct engine *engine, uint64_t peer);
/* Whether the peer's agent can put off sending a file. */
bool engine_peer_can_wait(const struct engine *engine, uint64_t peer);
/* False once it has been deleted. */
bool engine_has_sweep(const struct engine *engine, uint32_t sweep);

/* What the sampler of the sweep with this key may look at when FX_SUGGEST names this
 * revision. Borrowed: valid and unchanged from FX_SUGGEST to its EV_SUGGESTED, and for
 * an engine that only replays until the next record. */
struct suggest_known
engine_known(struct engine *engine, uint32_t key, uint32_t revision);

/* The points of the trials below `before` that were open when the history had `rows`
 * rows, by number, with room for `room` more; *len_out of them. Owned by the caller.
 * Quick as long as what is asked for is not earlier than the time before. */
struct open_points_of {
    size_t rows;
    uint32_t before;
    uint32_t room;
};
double *engine_open_points(const struct engine *engine,
                           uint32_t key,
                           struct open_points_of of,
                           size_t *len_out);

/* The same of one of its revisions, 1 ≤ revision ≤ the newest. */
const struct sweep_spec *
engine_revision_spec(const struct engine *engine, uint32_t sweep, uint32_t revision);

/* A part of a trial's curve: the points of one attempt. */
struct engine_curve {
    struct attempt_key key;
    uint64_t run_key;
    const char *metric; /* borrowed for the call */
    uint64_t upto;      /* entries numbered above came too late to count */
};

/* After replay: names what early stopping needs of finished trials, and of those that
 * may resume from a checkpoint; the parts of one trial in order. A sweep that has ended
 * needs nothing until it is continued, so call this again after each event. */
typedef void (*engine_curve_fn)(void *ctx, const struct engine_curve *curve);
void engine_each_curve(struct engine *engine, engine_curve_fn fn, void *ctx);
/* Gives the points asked for, in the order in which they were reported. Also while only
 * replaying. */
void engine_replay_curve(struct engine *engine,
                         const struct engine_curve *of,
                         const int64_t *steps,
                         const double *values,
                         size_t len);

/* An agent as people see it; texts borrowed from the engine. */
struct agent_summary {
    const char *id, *host;
    bool connected, leaving;
    bool drained; /* a user said that it gets nothing new */
    const char
        *quarantine_cause; /* it gets nothing that others can run; NULL: it does */
    uint32_t slots, cpus, used_cpus;
    uint64_t memory_bytes, used_memory;
    uint64_t gpu_mask, used_gpus; /* bit i: device i */
    size_t attempts;              /* given to it and not over */
};
typedef void (*engine_agent_fn)(void *ctx, const struct agent_summary *agent);
void engine_each_agent(const struct engine *engine, engine_agent_fn fn, void *ctx);
/* The trials that run at it, by sweep's name and number. */
typedef void (*engine_run_fn)(void *ctx, const char *sweep, uint32_t trial);
void engine_each_run_at(const struct engine *engine,
                        const struct sweep_scope *scope,
                        const char *agent_id,
                        engine_run_fn fn,
                        void *ctx);

/* Jobs at sites; coordinator/pool/pool.h. Borrowed, until the next step. */
const struct pools *engine_pools(const struct engine *engine);

/* Keys of the sweeps that are not over, at most `max` of them; gives how many there
 * are.
 */
size_t engine_sweeps_active(const struct engine *engine, uint32_t *keys, size_t max);

/* Agents that are connected now, and attempts assigned to all agents. */
/* Numbers of the trials on the front of a sweep with several objectives, the first
 * objective's best first; gives how many there are. */
size_t engine_pareto(const struct engine *engine,
                     uint32_t sweep,
                     uint32_t *numbers,
                     size_t max);
size_t engine_agents_connected(const struct engine *engine);
size_t engine_attempts_live(const struct engine *engine);

/* Removing a sweep for good: from the first call on nobody finds it, and the second one
 * forgets it, or shows it again. The caller removes what the store has of it between
 * them. `with_cells`: the run may be a matrix. ERR_STATE: it has not come to its end;
 * ERR_AGAIN: its sampler looks at it. */
enum err_code engine_remove_begin(struct engine *engine,
                                  const char *run_id,
                                  bool with_cells,
                                  struct err *err);
void engine_remove_end(struct engine *engine, bool removed);

/* What is known of all trials of a sweep whose records were left out, but for some. */
struct engine_others {
    uint32_t counts[TRIAL_STATE_NR];
    uint32_t waiting; /* of those that run: not begun at their agents */
    uint32_t failed, ended;
    bool has_best;
    double best_value;
    uint32_t best_number;
    struct wall last; /* of the newest record */
};
/* The sweep with that run key has only `len` trials. From now on they are shown with
 * these numbers among the others; the engine can only be asked about them. False: there
 * are others, or what was left out matters to the first. */
bool engine_stand_alone(struct engine *engine,
                        uint64_t sweep_run,
                        const uint32_t *numbers,
                        size_t len,
                        const struct engine_others *others) MUST_USE;

/* The prefix of the agent ids of ask-and-tell clients. */
#define ASK_TELL_AGENT "ask-tell"

struct attempt_status {
    bool reported_end; /* it was the trial's last attempt, and its agent ended it */
    /* Zero unless it is live: */
    uint64_t peer;
    uint64_t seq;
    bool stop;
    struct msg_assign assign; /* key, revision and point */
};
struct attempt_status engine_attempt_status(const struct engine *engine,
                                            struct attempt_key key);

/* The i-th parameter that any attempt of this existing trial has taken from an open
 * space, and its value. Borrowed; NULL after the last. */
const struct space *engine_taken_param(const struct engine *engine,
                                       struct attempt_key key,
                                       size_t i,
                                       double *value_out);
/* Whether the sweep waits for EV_SUGGESTED. */
bool engine_is_suggesting(const struct engine *engine, uint32_t sweep);

/* Whether the run is a trial whose program runs: its metrics go by EV_POSTED. */
bool engine_runs_trial(const struct engine *engine, const struct run_id *run);

#endif
