/* SPDX-License-Identifier: Apache-2.0 */
/* engine.c – the step function: one event in, effects out.
 * Owns the engine object, the order of work within a step, finding things by key or
 * name. Knows which file handles which event. Does not know sockets, SQL, clocks or
 * threads.
 *
 * A step is: note the time, let the event's handler write records and messages, then
 * bring every sweep to where it should be (engine_sweep.c) and give out work (sched.c).
 * The last two look at state only and are idempotent; after a restart they are all
 * there is to do.
 */
#include "coordinator/engine/engine.h"

#include <string.h>

#include "base/assert.h"
#include "base/compiler.h"
#include "base/mem.h"
#include "coordinator/engine/agents/agents.h"
#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/cells.h"
#include "coordinator/engine/engine_model.h"
#include "coordinator/engine/engine_notify.h"
#include "coordinator/engine/engine_state.h"
#include "coordinator/engine/engine_sweep.h"
#include "coordinator/engine/schedule/schedule.h"
#include "coordinator/engine/trials/trials.h"
#include "core/cause.h"
#include "core/internal_sweep.h"
#include "core/spec/population.h"

/* The two clocks are read one after the other, so a smaller change is not a jump. */
#define CLOCK_JUMP_MS_MIN 1000
/* The most of a time budget that a killed coordinator leaves uncounted. */
#define CLOCK_RECORD_MS 60000

struct engine *engine_create(const struct engine_config *config)
{
    ASSERT(config->lease_ms > 0);
    struct engine *engine = mem_alloc(sizeof *engine);
    engine->lease_ms = config->lease_ms;
    engine->user_slots = config->user_slots;
    engine->no_jobs = config->no_jobs;
    engine->samplers = config->samplers;
    engine->pruners = config->pruners;
    engine->home_id = mem_strdup(config->home_id);
    engine->next_run_key = config->next_run_key > 0 ? config->next_run_key : 1;
    engine->next_sweep = config->next_sweep > 0 ? config->next_sweep : 1;
    engine->next_agent = 1;
    map_u64_init(&engine->sweeps);
    map_u64_init(&engine->agents);
    map_u64_init(&engine->peers);
    map_str_init(&engine->agents_by_id);
    map_str_init(&engine->matrices);
    engine->index = agent_index_create();
    heap_init(&engine->leases);
    list_init(&engine->watched);
    list_init(&engine->odd);
    pools_init(&engine->pools);
    engine->is_on_demand = config->is_on_demand;
    map_u64_init(&engine->job_agents);
    return engine;
}

static void agent_destroy(struct agent *agent)
{
    mem_free(agent->id);
    mem_free(agent->host);
    vec_destroy_all(&agent->gpus, place_destroy);
    mem_free(agent->quarantine_cause);
    mem_free(agent->hold);
    mem_free(agent->key_name);
    mem_free(agent->owner);
    mem_free(agent->variables);
    map_u64_fini(&agent->sweeps_sent);
    mem_free(agent);
}

void engine_destroy(struct engine *engine)
{
    if (engine == NULL) {
        return;
    }
    size_t pos = 0;
    void *item = NULL;
    snapshots_fini(engine);
    while (map_u64_next(&engine->sweeps, &pos, NULL, &item)) {
        sweep_destroy(item);
    }
    pos = 0;
    heap_fini(&engine->resting);
    while (map_str_next(&engine->matrices, &pos, NULL, &item)) {
        cells_destroy(item);
    }
    map_str_fini(&engine->matrices);
    pos = 0;
    agent_index_destroy(engine->index);
    heap_fini(&engine->leases);
    while (map_u64_next(&engine->agents, &pos, NULL, &item)) {
        agent_destroy(item);
    }
    map_u64_fini(&engine->sweeps);
    map_u64_fini(&engine->agents);
    map_u64_fini(&engine->peers);
    vec_fini(&engine->gpu_waiters);
    vec_fini(&engine->gpu_reservers);
    map_str_fini(&engine->agents_by_id);
    pos = 0;
    while (map_str_next(&engine->nodes, &pos, NULL, &item)) {
        place_destroy(item);
    }
    map_str_fini(&engine->nodes);
    map_u64_fini(&engine->job_agents);
    pools_fini(&engine->pools);
    for (size_t i = 0; i < engine->users.len; i++) {
        mem_free(engine->users.ptr[i]->name);
        mem_free(engine->users.ptr[i]);
    }
    vec_fini(&engine->users);
    vec_fini(&engine->posted);
    vec_fini(&engine->holders);
    mem_free(engine->home_id);
    mem_free(engine);
}

/* ---- finding ---- */

struct sweep *engine_sweep(const struct engine *engine, uint32_t key)
{
    return map_u64_get(&engine->sweeps, key);
}

struct trial *sweep_trial(const struct sweep *sweep, uint32_t number)
{
    if (number < sweep->trials.len) {
        return sweep->trials.ptr[number];
    }
    struct run_of of = run_of_number(number);
    const struct runs *runs =
        of.trial < sweep->trials.len ? sweep->trials.ptr[of.trial]->runs : NULL;
    return runs != NULL && of.run > 1 && of.run - 2 < runs->more.len
               ? runs->more.ptr[of.run - 2]
               : NULL;
}

struct trial *engine_trial(const struct engine *engine, struct attempt_key key)
{
    const struct sweep *sweep = engine_sweep(engine, key.sweep);
    return sweep != NULL ? sweep_trial(sweep, key.trial) : NULL;
}

struct attempt_key attempt_key_of(const struct attempt *attempt)
{
    return (struct attempt_key){ .sweep = attempt->trial->sweep->key,
                                 .trial = attempt->trial->number,
                                 .attempt = attempt->number };
}

bool engine_find_run(const struct engine *engine, const char *run_id, uint32_t *key_out)
{
    struct run_id run;
    size_t pos = 0;
    void *item = NULL;
    if (!run_id_is_valid(run_id)) {
        return false;
    }
    memcpy(run.hex, run_id, sizeof run.hex);
    while (map_u64_next(&engine->sweeps, &pos, NULL, &item)) {
        const struct sweep *sweep = item;
        uint32_t number = 0;
        if (!sweep->leaving
            && (strcmp(sweep->run_id.hex, run_id) == 0
                || run_id_is_trial_of(&run, &sweep->run_id, &number))) {
            *key_out = sweep->key;
            return true;
        }
    }
    return false;
}

enum err_code engine_find_sweep(const struct engine *engine,
                                const char *ref,
                                uint32_t *sweep_out,
                                struct err *err)
{
    const struct sweep *sweep = engine_sweep_by_ref(engine, NULL, ref, err);
    if (sweep == NULL) {
        return ERR_NOTFOUND;
    }
    *sweep_out = sweep->key;
    return ERR_OK;
}

/* ---- sending ---- */

void engine_send(struct effects *effects, uint64_t peer, struct message message)
{
    struct effect effect = {
        .kind = FX_SEND, .after_commit = true, .peer = peer, .as.message = message
    };
    vec_push(&effects->list, effect);
}

/* NOLINTNEXTLINE(readability-non-const-parameter): the effect owns it */
void engine_warn(struct effects *effects, uint64_t holder, char *text_taken)
{
    struct effect effect = { .kind = FX_WARN,
                             .holder = holder,
                             .as.warning = text_taken };
    vec_push(&effects->list, effect);
}

/* ---- replay and start ---- */

/* A sweep whose records do not fit is shown as failed; the others go on. */
static void
set_aside(struct engine *engine, const struct record *record, struct err *err)
{
    struct sweep *sweep = engine_sweep(engine, record->key.sweep);
    if (sweep == NULL) {
        return;
    }
    sweep->misfit = true;
    if (sweep_state_is_final(sweep->state)) {
        return;
    }
    sweep->state = SWEEP_FAILED;
    sweep->running_since_ms = 0;
    mem_free(sweep->cause);
    sweep->cause = mem_printf("set aside: %s", err->msg);
}

enum err_code
engine_replay(struct engine *engine, const struct record *record, struct err *err)
{
    ASSERT(!engine->started);
    struct err own = {};
    enum err_code code = engine_apply(engine, record, &own);
    if (code != ERR_OK) {
        set_aside(engine, record, &own);
        return err_set(err, code, "%s", own.msg);
    }
    return ERR_OK;
}

void engine_replay_time(struct engine *engine, struct wall time)
{
    engine->last = time.ms > engine->last.ms ? time : engine->last;
}

/* Attempts under way belong to agents that may still run them: give them a full lease.
 */
static void on_start(struct engine *engine, struct effects *effects)
{
    ASSERT(!engine->started);
    engine->started = true;
    engine->began = engine->now;
    engine->last_ticket = (uint64_t)engine->wall.ms << 20; /* none said before */
    struct record record = { .kind = REC_SESSION,
                             .as.session = { .home =
                                                 str_hash64(str_from(engine->home_id)),
                                             .rules = SWEEP_RULES } };
    engine_emit(engine, effects, &record);
    size_t pos = 0;
    void *item = NULL;
    while (map_u64_next(&engine->agents, &pos, NULL, &item)) {
        struct agent *agent = item;
        if (!list_is_empty(&agent->attempts)) {
            engine_await(engine, agent, effects);
        }
    }
    for (pos = 0; map_u64_next(&engine->sweeps, &pos, NULL, &item);) {
        engine_drop_removed_seeds(engine, item, effects);
    }
    engine_resume_holds(engine);
    engine_mark_all_dirty(engine);
    LIST_FOREACH (node, &engine->watched) {
        place_schedule_probe(engine, container_of(node, struct place, watched_node));
    }
    for (size_t i = 0; i < engine->active.len; i++) {
        struct sweep *sweep = engine->active.ptr[i];
        engine_notify_nothing_old(sweep);
        sweep->rest_notified = sweep->state != SWEEP_RUNNING && sweep->live == 0
                               && !sweep_registers(sweep);
        vec_reset(&sweep->stopping.let_go); /* asked about by those who have files */
    }
}

/* ---- the step ---- */

/* Durations that survive a restart are differences of the records' wall-clock times, so
 * a jump of that clock is recorded before anything else uses the new time. While a time
 * budget runs, the time is also recorded if nothing else happens. */
static void
take_time(struct engine *engine, const struct event *event, struct effects *effects)
{
    int64_t offset_ms = event->wall.ms - event->now.ns / NS_PER_MS;
    int64_t jump_ms = offset_ms - engine->clock_offset_ms;
    bool jumped = jump_ms <= -CLOCK_JUMP_MS_MIN || jump_ms >= CLOCK_JUMP_MS_MIN;
    bool overdue = engine->time_ends.len > 0 && !engine->disk_full
                   && event->wall.ms - engine->last.ms >= CLOCK_RECORD_MS;
    if (!mono_before(event->now, engine->now)) {
        engine->now = event->now;
    }
    engine->wall = event->wall;
    if (!engine->started) {
        engine->clock_offset_ms = offset_ms;
    } else if (jumped || overdue) {
        struct record record = {
            .kind = REC_SESSION, .as.session = { .continues = true, .jump_ms = jump_ms }
        };
        engine->clock_offset_ms = offset_ms;
        engine_emit(engine, effects, &record);
        engine_mark_all_dirty(engine);
    }
}

/* Nothing is assigned after a shutdown, while the disk is full or while results are
 * being collected. */
static void
on_hold(struct engine *engine, const struct event *event, struct effects *effects)
{
    if (event->kind == EV_SHUTDOWN) {
        engine->draining = true;
        engine_recall_prefetched(engine, "shutting down", effects);
        return;
    }
    if (event->kind == EV_DISK) {
        engine->disk_full = event->as.disk_full;
    } else {
        engine->collector = event->peer;
        engine->collecting = event->as.collecting;
    }
    engine_mark_all_dirty(engine);
}

static void
on_report(struct engine *engine, const struct event *event, struct effects *effects)
{
    engine_on_report(engine, event, effects);
    engine_after_report(engine, event, effects);
}

static void on_peer_lost(struct engine *engine, uint64_t peer)
{
    engine_on_peer_lost(engine, peer);
    engine_release(engine, peer);
}

static void
on_demand(struct engine *engine, const struct event *event, struct effects *effects)
{
    if (event->kind == EV_CLAIM) {
        engine_on_claim(engine, event, effects);
    } else if (event->kind == EV_CLOCK) {
        engine_on_clock(engine, event, effects);
    } else {
        engine_on_want(engine, event, effects);
    }
}

static void
take_event(struct engine *engine, const struct event *event, struct effects *effects)
{
    switch (event->kind) {
    case EV_START:
        on_start(engine, effects);
        return;
    case EV_HELLO:
        engine_on_hello(engine, event, effects);
        return;
    case EV_REPORT:
        on_report(engine, event, effects);
        return;
    case EV_LOG:
        engine_on_log(engine, event, effects);
        return;
    case EV_POSTED:
        engine_on_posted(engine, event, effects);
        return;
    case EV_HEARTBEAT:
        engine_on_heartbeat(engine, event, effects);
        return;
    case EV_BYE:
        engine_on_bye(engine, event, effects);
        return;
    case EV_PEER_LOST:
        on_peer_lost(engine, event->peer);
        return;
    case EV_KEPT:
        engine_on_kept(engine, event, effects);
        return;
    case EV_CLAIM:
    case EV_CLOCK:
    case EV_WANT:
        on_demand(engine, event, effects);
        return;
    case EV_SUGGESTED:
        engine_on_suggested(engine, event, effects);
        return;
    case EV_SUBMIT:
        engine_on_submit(engine, event, effects);
        return;
    case EV_STEER:
        engine_on_steer(engine, event, effects);
        return;
    case EV_HOLD:
        engine_on_hold(engine, event, effects);
        return;
    case EV_DRAIN:
        engine_on_drain(engine, event, effects);
        return;
    case EV_POOL:
        engine_on_pool(engine, event, effects);
        return;
    case EV_POOL_SAID:
        engine_on_pool_response(engine, event, effects);
        return;
    case EV_REGISTERED:
        engine_on_registered(engine, event, effects);
        return;
    case EV_FILES:
        engine_on_files(engine, &event->as.files, effects);
        return;
    case EV_SHUTDOWN:
    case EV_COLLECTING:
    case EV_DISK:
        on_hold(engine, event, effects);
        return;
    case EV_TICK: /* leases and budgets are looked at in every step */
    case EV_KIND_NR:
        return;
    }
}

static void tell_drained(struct engine *engine, struct effects *effects)
{
    if (engine->draining && !engine->drained_notified
        && engine_attempts_live(engine) == 0) {
        engine->drained_notified = true;
        struct effect effect = { .kind = FX_DRAINED, .after_commit = true };
        vec_push(&effects->list, effect);
    }
}

void engine_step(struct engine *engine,
                 const struct event *event,
                 struct effects *effects)
{
    ASSERT(engine->started || event->kind == EV_START);
    take_time(engine, event, effects);
    engine_expire_leases(engine, effects);
    take_event(engine, event, effects);
    engine_mark_due_dirty(engine);
    engine_release_holds(engine, effects);
    engine_watch_places(engine, effects);
    engine_reconcile_sweeps(engine, effects);
    engine_dispatch(engine, effects);
    if (engine->dispatch_ended_trial) {
        engine->dispatch_ended_trial = false;
        engine_reconcile_sweeps(engine, effects);
    }
    engine_notify_matrices(engine, effects);
    engine_run_pools(engine, effects);
    engine_push_limits(engine, effects);
    engine_settle_posted(engine, effects);
    tell_drained(engine, effects);
    engine_settle(engine);
}

struct soonest {
    bool any;
    struct mono at;
};

static void soonest_add(struct soonest *soonest, struct mono at)
{
    if (!soonest->any || mono_before(at, soonest->at)) {
        *soonest = (struct soonest){ .any = true, .at = at };
    }
}

static void soonest_heap(struct soonest *soonest, const struct heap *heap)
{
    const struct heap_node *node = heap_min(heap);
    if (node != NULL) {
        soonest_add(soonest, (struct mono){ node->key });
    }
}

uint64_t engine_take_run_key(struct engine *engine)
{
    return engine->next_run_key++;
}

bool engine_deadline(const struct engine *engine, struct mono *deadline_out)
{
    struct soonest soonest = {};
    soonest_heap(&soonest, &engine->leases);
    soonest_heap(&soonest, &engine->resting);
    if (engine->waits) {
        soonest_add(&soonest, engine->patience);
    }
    int64_t due_ns = engine_next_due_ns(engine);
    if (due_ns < INT64_MAX) {
        soonest_add(&soonest, (struct mono){ due_ns });
    }
    struct mono at = {};
    if (engine_next_probe(engine, &at)) {
        soonest_add(&soonest, at);
    }
    if (engine_pools_due(engine, &at)) {
        soonest_add(&soonest, at);
    }
    if (soonest.any) {
        *deadline_out = soonest.at;
    }
    return soonest.any;
}

/* ---- looking ---- */

void engine_summary(const struct engine *engine,
                    uint32_t sweep_key,
                    struct sweep_summary *summary_out)
{
    const struct sweep *sweep = engine_sweep(engine, sweep_key);
    ASSERT(sweep != NULL);
    *summary_out = (struct sweep_summary){
        .sweep = sweep->key,
        .run_id = sweep->run_id,
        .name = sweep->spec->name,
        .state = sweep->state,
        .end = sweep->end,
        .cause = sweep->cause,
        .paused_by_user = sweep->paused_by_user,
        .trials_total = sweep_total(sweep),
        .has_best = sweep->best != NULL && trial_missed(sweep->best) == 0.0,
        .elapsed_ms = sweep_elapsed_ms(engine, sweep),
        .registers = sweep_registers(sweep),
        .live = sweep->live,
        .holder = sweep->holder,
        .is_adopted = sweep->is_adopted,
        .is_unheld = sweep->is_unheld,
        .is_internal = internal_sweep_matches(sweep->spec->name, sweep->spec->text),
    };
    if (sweep->spec->population != NULL) {
        summary_out->last_step = sweep->spec->population->max;
        summary_out->step = sweep->end == SWEEP_END_TRIED ? summary_out->last_step
                                                          : sweep->stopping.ranked_step;
    }
    if (engine->disk_full && sweep->state == SWEEP_RUNNING) {
        summary_out->cause = cause_text(CAUSE_DISK_FULL);
    }
    memcpy(summary_out->counts, sweep->counts, sizeof sweep->counts);
    /* What waits at an agent for a slot does not run yet. */
    summary_out->counts[TRIAL_RUNNING] -= sweep->live - sweep->occupying;
    summary_out->counts[TRIAL_QUEUED] += sweep->live - sweep->occupying;
    summary_out->infeasible = sweep->best != NULL && !summary_out->has_best;
    if (summary_out->infeasible) {
        summary_out->best_trial = sweep->best->number;
    }
    summary_out->has_best = summary_out->has_best && !sweep->spec->no_objective;
    if (summary_out->has_best) {
        summary_out->best_value = sweep->best->value;
        summary_out->best_trial = sweep->best->number;
    }
}

bool engine_has_sweep(const struct engine *engine, uint32_t sweep)
{
    return engine_sweep(engine, sweep) != NULL;
}

const struct sweep_spec *engine_spec(const struct engine *engine, uint32_t sweep)
{
    return engine_sweep(engine, sweep)->spec;
}

const struct sweep_spec *
engine_revision_spec(const struct engine *engine, uint32_t sweep, uint32_t revision)
{
    const struct sweep *found = engine_sweep(engine, sweep);
    ASSERT(revision > 0 && revision <= found->revisions.len);
    return found->revisions.ptr[revision - 1]->spec;
}

size_t engine_agents_connected(const struct engine *engine)
{
    return map_u64_len(&engine->peers);
}

size_t engine_attempts_live(const struct engine *engine)
{
    size_t live = 0;
    for (size_t i = 0; i < engine->active.len; i++) {
        const struct sweep *sweep = engine->active.ptr[i];
        /* A study's trials outlive the coordinator, so nothing waits for them. */
        live += sweep->spec->command != NULL ? sweep->live : 0;
    }
    return live;
}
