/* SPDX-License-Identifier: Apache-2.0 */
/* sched.c – giving out work: which trial runs where, and when to ask for more trials.
 * Owns fairness. Knows sweeps' queues, and agents' room from placement.c.
 * Does not know how work gets to an agent or what a sampler is.
 *
 * Fairness: the next free slot goes to the sweep with the highest priority, and of
 * those to the one that lacks most of its share (core/fair_share.h). When its sampler
 * has no point ready the slot waits for that: samplers that learn never have one in
 * stock, and would get no slot beside others. Among agents with room the emptiest is
 * taken.
 *
 * With `run.checkpoint: local` a trial goes on where its files are. It waits for that
 * agent, connected and free, up to one lease from the first moment it could have begun
 * anywhere; trials behind it do not wait. Then it begins elsewhere, with an empty
 * folder. A restart gives a full lease again, as it does to agents.
 */
#include "coordinator/engine/schedule/schedule.h"

#include "base/assert.h"
#include "base/compiler.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "coordinator/engine/agents/agents.h"
#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/apply/seeds.h"
#include "coordinator/engine/curves/continuation.h"
#include "coordinator/engine/engine_sweep.h"
#include "coordinator/engine/trials/in_place.h"
#include "coordinator/engine/trials/population.h"
#include "coordinator/engine/trials/trials.h"
#include "core/spec/guess.h"
#include "core/spec/spec_continue.h"

/* Most trials asked of a sampler at once, so that one request stays short. */
#define SUGGEST_MAX 256u
/* Slots that wait for points at once: each is looked for anew in every step. */
#define PROMISES_MAX 64u

/* ---- assigning ---- */

void engine_wait(struct engine *engine, struct mono until)
{
    if (!engine->waits || mono_before(until, engine->patience)) {
        engine->waits = true;
        engine->patience = until;
    }
}

static uint64_t sent_key(const struct sweep *sweep, const struct revision *revision)
{
    return (uint64_t)sweep->key << 32 | revision->number;
}

void engine_forget_sent(const struct attempt *attempt)
{
    map_u64_del(&attempt->agent->sweeps_sent,
                sent_key(attempt->trial->sweep, attempt->revision));
}

static void send_sweep(struct agent *agent,
                       const struct sweep *sweep,
                       const struct revision *revision,
                       struct effects *effects)
{
    uint64_t key = sent_key(sweep, revision);
    if (map_u64_has(&agent->sweeps_sent, key)) {
        return;
    }
    map_u64_set(&agent->sweeps_sent, key, agent);
    struct message message = {
        .kind = TO_AGENT_SWEEP,
        .as.sweep = { .sweep = sweep->key,
                      .revision = revision->number,
                      .rules = sweep->rules,
                      .sweep_id = sweep->run_id.hex,
                      .name = sweep->spec->name,
                      .experiment = sweep->spec->experiment,
                      .spec = revision->sent != NULL ? revision->sent : revision->text,
                      .mlproject = revision->mlproject,
                      .directory = sweep->directory,
                      .project = revision->project,
                      .preload = revision->spec->run.preload,
                      .kept_bytes = keeps_work_files(revision) ? INT64_MAX : 0,
                      .checkpoint_bytes =
                          keeps_checkpoints(revision->spec) ? INT64_MAX : 0,
                      .created_ms = sweep->created_ms }
    };
    engine_send(effects, agent->peer, message);
}

/* Until an attempt is known to have started, whatever is in the checkpoint directory is
 * not this trial's: a home that is restored from a backup uses trial numbers again. */
static bool has_no_checkpoint(const struct trial *trial)
{
    const struct joined *joined = trial->joined;
    bool shared = trial->sweep->spec->run.checkpoint != CHECKPOINT_LOCAL;
    return trial_has_checkpoint(trial) && joined->holder == NULL
           && !(shared && joined_has_points(joined));
}

bool trial_may_download(const struct trial *trial)
{
    return trial->sweep->spec->run.checkpoint == CHECKPOINT_AUTO
           && trial->joined != NULL && trial->joined->holder != NULL
           && !trial->joined->from_scratch;
}

void engine_send_assign(struct attempt *attempt, struct effects *effects)
{
    const struct trial *trial = attempt->trial;
    const struct sweep *sweep = trial->sweep;
    const struct revision *revision = attempt->revision;
    bool fresh = attempt->fresh || has_no_checkpoint(trial);
    send_sweep(attempt->agent, sweep, revision, effects);
    struct message message = {
        .kind = TO_AGENT_ASSIGN,
        .as.assign = { .key = attempt_key_of(attempt),
                       .run_id = run_id_of_trial(&sweep->run_id, trial->number),
                       .x = attempt->x,
                       .x_len = revision->spec->space->len,
                       .gpu_mask = attempt->gpu_mask,
                       .gpu_level = attempt->packing != nullptr ? packing_level(
                                        attempt->packing, attempt->agent,
                                        attempt_device(attempt))
                                                                : 0,
                       .prefetch = attempt->prefetch,
                       .fresh = fresh,
                       .may_download = trial_may_download(trial),
                       .has_seed = run_seed_has_moved(trial, revision)
                                   || trial_source_of(trial) != NULL,
                       .member = member_start_of(attempt),
                       .seed = trial->seed,
                       .gap_step = continuation_gap_step(trial),
                       .revision = revision->number }
    };
    engine_send(effects, attempt->agent->peer, message);
    engine_send_limits(attempt, effects);
}

struct agent *trial_holder(const struct trial *trial)
{
    const struct joined *joined = trial->joined;
    bool local = joined != NULL && !joined->is_in_home
                 && trial->sweep->spec->run.checkpoint != CHECKPOINT_PATH;
    return local ? joined->holder : NULL;
}

/* Gives the trial to the agent. An older attempt that is still suspect is lost by that;
 * if it was lost once too often the trial fails instead. `gpus`: see agent_pick_gpus.
 */
static void assign(struct engine *engine,
                   struct trial *trial,
                   struct agent *agent,
                   uint64_t gpus,
                   bool prefetch,
                   struct effects *effects)
{
    if (trial->live != NULL) {
        engine_lose(engine, trial->live, trial->live->started,
                    "its agent did not come back in time", effects);
        if (trial->state != TRIAL_QUEUED) {
            engine->dispatch_ended_trial = true;
            return;
        }
    }
    if (trial->attempts >= ATTEMPTS_MAX) {
        AUTO_FREE char *cause = mem_printf("given out %d times", ATTEMPTS_MAX);
        engine_fail_queued(engine, trial, cause, effects);
        engine->dispatch_ended_trial = true;
        return;
    }
    const struct revision *revision = trial_file(trial);
    const struct resources *need = &revision->spec->run.resources;
    bool on_demand = agent->only_sweep != 0;
    if (on_demand) {
        agent->wanted--;
    }
    const struct agent *holder = trial_holder(trial);
    bool fresh = holder != NULL && holder != agent;
    AUTO_STRBUF struct strbuf why = STRBUF_INIT(CAUSE_BYTES_MAX);
    struct rec_verdict promotion = { .rule = NULL };
    if (trial->state == TRIAL_PRUNED) {
        promotion = trial_promotion(trial, &why);
    }
    fresh = fresh || (trial->joined != NULL && trial->joined->from_scratch);
    if (fresh && !trial_may_download(trial) && trial->member == NULL) {
        strbuf_addf(&why, "%s%s", why.len > 0 ? "; " : "", trial_fresh_cause(trial));
    }
    struct record record = {
        .kind = REC_ASSIGNED,
        .key = { .sweep = trial->sweep->key,
                 .trial = trial->number,
                 .attempt = trial->attempts + 1 },
        .run_key = trial->run_key,
        .cause = why.len > 0 ? strbuf_cstr(&why) : NULL,
        .as.assigned = { .agent = agent->key,
                         .boot = agent->boot,
                         .gpu_mask = on_demand
                                         ? 0
                                         : agent_pick_gpus(
                                             engine, agent, need,
                                             sweep_packing(trial->sweep, need), gpus),
                         .prefetch = prefetch,
                         .revision = revision->number,
                         .checkpoint = spec_resumes(revision->spec),
                         .fresh = fresh,
                         .promotion = promotion },
    };
    engine_emit(engine, effects, &record);
    ASSERT(trial->live != NULL);
    pace_begin(trial->live);
    engine_tag_moved_seed(engine, trial, effects);
    engine_send_assign(trial->live, effects);
    engine_warn_busy_gpu(trial->live, effects);
    engine_warn_idle_gpus(trial->live, effects);
}

void engine_assign_claimed(struct engine *engine,
                           struct trial *trial,
                           struct agent *agent,
                           struct effects *effects)
{
    agent->wanted++;
    assign(engine, trial, agent, 0, false, effects);
    agent->wanted = 0;
    agent_reindex(agent);
}

void engine_assign_prefetched(struct engine *engine,
                              struct trial *trial,
                              struct agent *agent,
                              struct effects *effects)
{
    assign(engine, trial, agent, 0, true, effects);
}

bool trial_is_in_budget(const struct trial *trial)
{
    const struct sweep *sweep = trial->sweep;
    uint32_t budget = sweep->spec->budget.trials;
    uint32_t begun = sweep_spent(sweep, &sweep->spec->budget)
                     + sweep->counts[TRIAL_RUNNING] + trial_reruns_ahead(trial);
    begun -=
        sweep->spec->budget.count_failed && trial->state == TRIAL_FAILED; /* itself */
    return budget == 0 || begun < budget || trial->retried || trial->of != NULL;
}

/* Room was looked for as the head of the queue needs it. */
static bool is_next(const struct sweep *sweep, const struct trial *trial)
{
    return trial_is_in_budget(trial) && (trial->retried || !sweep->only_requested)
           && same_needs(&trial_file(trial)->spec->run.resources,
                         sweep_next_needs(sweep));
}

/* True when it need not wait (any more) for the agent that has its checkpoint. */
static bool may_begin_elsewhere(struct engine *engine, struct trial *trial)
{
    struct joined *joined = trial->joined;
    if (trial_may_download(trial) && joined->holder->has_left) {
        return true;
    }
    if (!joined->waits) {
        joined->waits = true;
        trial->sweep->waiting++;
        sweep_mark_dirty(engine, trial->sweep);
        /* Another agent can download its save, unless it exits as idle before. */
        joined->waits_until = mono_add_ms(
            engine->now, engine->lease_ms / (trial_may_download(trial) ? 2 : 1));
    }
    if (!mono_before(engine->now, joined->waits_until)) {
        return true;
    }
    engine_wait(engine, joined->waits_until);
    return false;
}

struct trial *sweep_first_queued_for(struct engine *engine,
                                     const struct sweep *sweep,
                                     struct agent *agent)
{
    LIST_FOREACH (node, &sweep->queue) {
        struct trial *trial = container_of(node, struct trial, queue_node);
        const struct agent *holder = trial_holder(trial);
        if (is_next(sweep, trial) && trial->of == NULL
            && (holder == NULL || holder == agent
                || may_begin_elsewhere(engine, trial))) {
            return trial;
        }
    }
    return NULL;
}

/* The first trial of the sweep that may begin now, or NULL. `agent` has most room for
 * it; *agent_out gets the one to use. Those that go on from a rung come before new
 * ones. */
static struct trial *queue_first(struct engine *engine,
                                 const struct sweep *sweep,
                                 struct agent *agent,
                                 struct agent **agent_out)
{
    struct trial *promoted = engine_next_promotion(engine, sweep, agent, agent_out);
    if (promoted != NULL) {
        return promoted;
    }
    LIST_FOREACH (node, &sweep->queue) {
        struct trial *trial = container_of(node, struct trial, queue_node);
        struct agent *holder = trial_holder(trial);
        bool at_home = holder != NULL && agent_room(engine, holder, sweep) > 0;
        if (is_next(sweep, trial)
            && (holder == NULL || at_home || may_begin_elsewhere(engine, trial))) {
            *agent_out = at_home ? holder : agent;
            return trial;
        }
    }
    return NULL;
}

/* Nothing more of the sweep begins in this round. Where no agent has room for it, the
 * same is true of all that need the same. */
static void block(struct engine *engine, const struct sweep *sweep, bool no_room)
{
    struct sweep_snapshot *at = &engine->snapshots.ptr[sweep->at];
    at->blocked = true;
    vec_push(&engine->blocked, sweep->key);
    if (no_room && !at->odd) {
        engine->needs.ptr[at->needs].room = 0;
    }
}

static void unblock_all(struct engine *engine)
{
    while (engine->blocked.len > 0) {
        struct sweep *sweep = engine_sweep(engine, vec_pop(&engine->blocked));
        engine->snapshots.ptr[sweep->at].blocked = false;
        sweep_refresh(engine, sweep);
    }
}

/* Points that the user listed go before the sampler's. */
static void create_listed(struct engine *engine,
                          struct sweep *sweep,
                          uint64_t most,
                          struct effects *effects)
{
    size_t stride = sweep->spec->space->len;
    for (; most > 0 && sweep_enqueued_left(sweep) > 0; most--) {
        struct new_trial made = { .x = sweep->spec->enqueued
                                       + sweep->enqueued_used * stride,
                                  .cursor = sweep->cursor,
                                  .enqueued = true };
        made.guess = sweep->spec->guess != NULL
                     && point_equals(sweep->spec->space, sweep->spec->guess, made.x);
        engine_create_trial(engine, sweep, made, effects);
    }
}

/* A trial that counts for more slots than a user may have runs alone. */
static bool user_may_begin(const struct engine *engine,
                           const struct sweep *sweep,
                           const struct agent *agent)
{
    return sweep->user->load == 0
           || agent_slots_for(agent, sweep_next_needs(sweep))
                  <= user_slots_left(engine, sweep->user);
}

static bool may_dispatch(const struct engine *engine)
{
    return !engine->disk_full && !engine->draining && !engine->collecting;
}

bool engine_may_assign(const struct engine *engine,
                       const struct trial *trial,
                       const struct agent *agent,
                       uint64_t gpus)
{
    const struct sweep *sweep = trial->sweep;
    const struct resources *need = &trial_file(trial)->spec->run.resources;
    return may_dispatch(engine) && agent_is_usable(agent)
           && agent_room_for(agent, sweep, need) > 0
           && (need->gpus == 0
               || agent_gpu_room(agent, need, sweep_packing(sweep, need), gpus, 0) > 0)
           && agent_has_time(engine, agent, sweep, 1) && sweep_below_parallel(sweep)
           && user_may_begin(engine, sweep, agent);
}

void engine_assign(struct engine *engine,
                   struct trial *trial,
                   struct agent *agent,
                   uint64_t gpus,
                   struct effects *effects)
{
    assign(engine, trial, agent, gpus, false, effects);
    sweep_refresh(engine, trial->sweep);
}

/* Has the agent keep room for a trial that the sweep is to make. False: it makes none.
 */
static bool promise(struct engine *engine,
                    struct sweep *sweep,
                    struct agent *agent,
                    struct effects *effects)
{
    const struct revision *file = sweep_newest(sweep);
    const struct resources *need = &file->spec->run.resources;
    if (engine->works < 2 || engine->promises.len == PROMISES_MAX
        || agent->only_sweep != 0 || !same_needs(sweep_next_needs(sweep), need)
        || sweep_wants(engine, sweep) <= sweep->promised) {
        return false;
    }
    if (sweep_enqueued_left(sweep) > 0) {
        create_listed(engine, sweep, 1, effects);
        return true;
    }
    struct packing *packing = sweep_packing(sweep, need);
    struct promise made = { .sweep = sweep->key,
                            .room = { .agent = agent,
                                      .revision = file,
                                      .size = agent_slots_for(agent, need),
                                      .gpu_mask = agent_pick_gpus(engine, agent, need,
                                                                  packing, 0),
                                      .packing = packing } };
    agent_take_room(agent, &made.room);
    sweep->promised++;
    sweep->load += made.room.size;
    vec_push(&engine->promises, made);
    return true;
}

/* Asks for the points that slots wait for. */
static void ask_for_promised(struct engine *engine, struct effects *effects)
{
    for (size_t i = 0; i < engine->promises.len; i++) {
        struct sweep *sweep = engine_sweep(engine, engine->promises.ptr[i].sweep);
        if (!sweep->suggesting && sweep_may_run(engine, sweep)) {
            engine_ask_sampler(engine, sweep,
                               (uint32_t)MIN_OF(sweep->promised, SUGGEST_MAX), effects);
        }
    }
}

/* The next step makes them again, if it still is their turn. */
static void forget_promises(struct engine *engine)
{
    while (engine->promises.len > 0) {
        struct promise made = vec_pop(&engine->promises);
        struct sweep *sweep = engine_sweep(engine, made.sweep);
        agent_give_room(made.room.agent, &made.room);
        sweep->promised--;
        sweep->load -= made.room.size;
        sweep_refresh(engine, sweep);
    }
}

static void fill_slots(struct engine *engine, struct effects *effects)
{
    struct sweep *sweep = NULL;
    if (!engine_count_capacity(engine) && list_is_empty(&engine->odd)) {
        return;
    }
    while ((sweep = engine_neediest(engine)) != NULL) {
        struct agent *agent = engine_emptiest_in_time(engine, sweep);
        /* Another cell of its matrix may have begun since its snapshot. */
        bool may = agent != NULL && user_may_begin(engine, sweep, agent)
                   && !sweep_awaits_turn(sweep);
        struct trial *trial = may ? queue_first(engine, sweep, agent, &agent) : NULL;
        if (trial != NULL) {
            assign(engine, trial, agent, 0, false, effects);
        } else if (!may || !promise(engine, sweep, agent, effects)) {
            block(engine, sweep, agent == NULL);
        }
        sweep_refresh(engine, sweep);
    }
    unblock_all(engine);
}

/* ---- servers ---- */

/* False if none of the server's queued workers can start. */
static bool
place_worker(struct engine *engine, struct sweep *sweep, struct effects *effects)
{
    struct agent *emptiest = engine_emptiest(engine, sweep);
    bool has_slot = emptiest != NULL && user_may_begin(engine, sweep, emptiest);
    LIST_FOREACH (node, &sweep->queue) {
        struct trial *worker = container_of(node, struct trial, queue_node);
        if (is_next(sweep, worker) && (has_slot || server_is_replacement(worker))) {
            struct agent *agent =
                emptiest != NULL ? emptiest : server_overcommit(engine, sweep);
            if (agent != NULL) {
                assign(engine, worker, agent, 0, false, effects);
            }
            return agent != NULL;
        }
    }
    return false;
}

static void
place_servers(struct engine *engine, held_slots *held, struct effects *effects)
{
    for (size_t i = 0; i < engine->servers.len; i++) {
        struct sweep *sweep = engine_sweep(engine, engine->servers.ptr[i]);
        while (sweep_may_run(engine, sweep) && sweep_below_parallel(sweep)
               && place_worker(engine, sweep, effects)) {
            sweep_refresh(engine, sweep);
        }
        if (sweep_may_run(engine, sweep)) {
            server_hold_slots(engine, sweep, held);
            /* So that it is asked for more workers although no slot is free. */
            if (sweep_wants(engine, sweep) > 0) {
                sweep_mark_dirty(engine, sweep);
            }
        }
    }
}

/* ---- asking for more trials ---- */

/* Trials the sweep should have queued: room that waits, and for samplers that do not
 * learn a stock of one for each slot, so that a slot never waits for a suggestion. Of
 * that each sweep with work has its share: what others take first would grow old. */
static uint64_t queue_target(const struct engine *engine, const struct sweep *sweep)
{
    uint64_t room = MIN_OF(engine_room(engine, sweep), sweep_slots_left(engine, sweep));
    uint64_t slots = engine_slots(engine);
    if (sweep->spec->run.parallel > 0) {
        slots = MIN_OF(slots, sweep->spec->run.parallel);
    }
    bool learns = sweep->spec->sampler->learns;
    uint64_t target = learns || slots < room ? room : slots;
    uint64_t shares = MAX_OF(engine->works, 1);
    return target / shares + (target % shares > 0);
}

/* How many trials to add to the queue now; 0 while it is full enough. */
static uint64_t queue_lacks(const struct engine *engine, const struct sweep *sweep)
{
    uint64_t target = queue_target(engine, sweep);
    uint64_t queued = sweep->queue.len - sweep->waiting;
    bool low = sweep->spec->sampler->learns ? queued < target : queued * 2 < target;
    return low ? MIN_OF(MIN_OF(target - queued, sweep_wants(engine, sweep)),
                        SUGGEST_MAX)
               : 0;
}

static void
create_enqueued(struct engine *engine, struct sweep *sweep, struct effects *effects)
{
    if (sweep_enqueued_left(sweep) > 0) {
        create_listed(engine, sweep, queue_lacks(engine, sweep), effects);
    }
}

static void
ask_sampler(struct engine *engine, struct sweep *sweep, struct effects *effects)
{
    if (sweep->suggesting || sweep_is_exhausted(sweep)
        || sweep_enqueued_left(sweep) > 0) {
        return;
    }
    uint64_t n = queue_lacks(engine, sweep);
    if (n == 0) {
        return;
    }
    engine_ask_sampler(engine, sweep, (uint32_t)n, effects);
}

typedef void (*sweep_fn)(struct engine *engine,
                         struct sweep *sweep,
                         struct effects *effects);

/* Calls for the running sweeps that may want more trials now, and did not before. While
 * slots wait for points there is room that all sweeps could use: only who is asked for
 * them (`asking`) need be looked at, when that room is taken. */
static void
each_wanting(struct engine *engine, bool asking, sweep_fn fn, struct effects *effects)
{
    AUTO_VEC sweep_keys found = {};
    uint32_t last = 0; /* some are found twice */
    (void)engine_count_capacity(engine);
    engine_find_wanting(engine, asking, &found);
    for (size_t i = 0; i < found.len; i++) {
        struct sweep *sweep = engine_sweep(engine, found.ptr[i]);
        if (sweep->key != last && sweep_may_run(engine, sweep)) {
            fn(engine, sweep, effects);
            sweep_refresh(engine, sweep);
        }
        last = sweep->key;
    }
}

void engine_dispatch(struct engine *engine, struct effects *effects)
{
    engine->waits = false;
    if (!may_dispatch(engine) || map_u64_len(&engine->peers) == 0) {
        return;
    }
    engine_refresh_dirty(engine);
    each_wanting(engine, engine->works < 2, create_enqueued, effects);
    held_slots held = {};
    place_servers(engine, &held, effects);
    engine_place_gpu_waiters(engine, effects);
    fill_slots(engine, effects);
    engine_drain_late(engine, effects);
    engine_keep_room(engine, engine->works < 2);
    engine_prefetch(engine, effects);
    each_wanting(engine, true, ask_sampler, effects);
    ask_for_promised(engine, effects);
    forget_promises(engine);
    server_release_slots(&held);
}
