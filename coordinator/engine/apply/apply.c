/* SPDX-License-Identifier: Apache-2.0 */
/* apply.c – what a record does to the engine's state.
 * Owns every change of sweeps, trials and live attempts; live steps and replay both
 * come through engine_apply. Knows records. Does not know events, effects or
 * connections; does not decide.
 *
 * Life of a trial:
 *
 *   TRIAL_CREATED      ASSIGNED            ENDED: finished, pruned, failed, cancelled
 *   ─────────────► queued ─────► running ─────────────────────────────────────────►
 *                   ▲  │            │
 *                   │  │            │ REQUEUED (the attempt stays, suspect)
 *                   │  │            │ ENDED with state queued (retry)
 *                   └──┼────────────┘
 *                      │ ADOPTED: back to running with the suspect attempt
 *                      └ TRIAL_STATE: cancelled, or failed when it was lost too often
 *
 * A trial whose point is to run several times stays running when its own run has
 * finished, until the further ones are over (repeats/runs.h).
 *
 * Two things lead out of an end. TRIAL_STATE: from failed and cancelled back to queued,
 * when the user, or what was learned of an agent, says that it should run again. And
 * ASSIGNED: from pruned to running, when it stood by at a rung and ranks high enough
 * now (engine_promote.c). */
#include "coordinator/engine/apply/apply.h"

#include "coordinator/engine/apply/apply_internal.h"
#include "coordinator/engine/apply/lost_attempt.h"

#include <math.h>
#include <string.h>

#include "base/assert.h"
#include "base/compiler.h"
#include "base/mem.h"
#include "base/owned.h"
#include "coordinator/engine/agents/agents.h"
#include "coordinator/engine/cells.h"
#include "coordinator/engine/engine_notify.h"
#include "coordinator/engine/schedule/schedule.h"
#include "coordinator/engine/trials/in_place.h"
#include "coordinator/engine/trials/population.h"
#include "coordinator/engine/trials/trials.h"
#include "core/cause.h"

/* ---- trials ---- */

static bool trial_edge_is_legal(enum trial_state from, enum trial_state to)
{
    switch (from) {
    case TRIAL_QUEUED:
        return to == TRIAL_RUNNING || to == TRIAL_CANCELLED || to == TRIAL_FAILED;
    case TRIAL_RUNNING:
        return to != TRIAL_RUNNING;
    case TRIAL_FAILED:
    case TRIAL_CANCELLED:
        return to == TRIAL_QUEUED || to == TRIAL_RUNNING;
    case TRIAL_PRUNED: /* apply_assigned has seen that it stands by */
        return to == TRIAL_RUNNING;
    case TRIAL_FINISHED:
    case TRIAL_STATE_NR:
        return false;
    }
    UNREACHABLE();
}

bool trial_is_kept_outside(const struct trial *trial)
{
    return trial->outside != 0 && trial->state != TRIAL_CANCELLED
           && trial->state != TRIAL_FAILED;
}

void trial_count(const struct trial *trial, uint32_t one)
{
    struct sweep *sweep = trial->sweep;
    sweep->counts[trial->state] += trial->of == NULL ? one : 0;
    sweep->cheap_done +=
        trial_has_result(trial) && trial_shortfall(trial) > 0 ? one : 0;
    sweep->runs_begun +=
        trial->state != TRIAL_QUEUED && trial->state != TRIAL_CANCELLED ? one : 0;
    sweep->outside_kept += trial_is_kept_outside(trial) ? one : 0;
    if (trial->retried) {
        sweep->retried_open += one;
        sweep->retried_queued += trial->state == TRIAL_QUEUED ? one : 0;
    }
}

/* For the failure breaker. */
static void trial_count_end(const struct trial *trial)
{
    struct sweep *sweep = trial->sweep;
    if (trial->of != NULL || trial_ran_old_program(trial)) {
        return;
    }
    if (trial->state == TRIAL_FAILED) {
        sweep->failed_since++;
    }
    if (trial_state_is_final(trial->state) && trial->state != TRIAL_CANCELLED) {
        sweep->ended_since++;
    }
}

enum err_code trial_move(struct trial *trial, enum trial_state to, struct err *err)
{
    struct sweep *sweep = trial->sweep;
    if (trial->state == to) {
        return ERR_OK;
    }
    if (!trial_edge_is_legal(trial->state, to)) {
        return err_set(err, ERR_CORRUPT, "trial %u cannot go from %s to %s",
                       trial->number, trial_state_name(trial->state),
                       trial_state_name(to));
    }
    trial->cut_by_stop =
        to == TRIAL_CANCELLED
        && (sweep->state == SWEEP_STOPPED || sweep->spec->population != NULL);
    trial->stopped_alone = trial->stopped_alone && to == TRIAL_CANCELLED;
    if (trial->state == TRIAL_QUEUED) {
        past_unlink(trial);
        sweep->queue_outside -= trial->outside != 0;
    }
    if (trial_state_is_final(to)) {
        past_destroy(trial->past);
        trial->past = NULL;
        trial_forget_lost(trial, 0);
    }
    trial_count(trial, UINT32_MAX); /* minus one */
    if (trial->joined != NULL && trial->joined->waits) {
        trial->joined->waits = false;
        sweep->waiting--;
    }
    trial->state = to;
    trial->retried = trial->retried && !trial_state_is_final(to);
    trial_count(trial, 1);
    trial_count_end(trial);
    if (to == TRIAL_QUEUED) {
        queue_add_head(trial);
        sweep->queue_outside += trial->outside != 0;
    }
    return ERR_OK;
}

uint32_t sweep_done(const struct sweep *sweep)
{
    return sweep->counts[TRIAL_FINISHED] + sweep->counts[TRIAL_PRUNED];
}

uint32_t sweep_compared(const struct sweep *sweep)
{
    return sweep_done(sweep) - sweep->cheap_done;
}

uint32_t sweep_begun(const struct sweep *sweep)
{
    return sweep_spent(sweep, &sweep->spec->budget) + sweep->counts[TRIAL_QUEUED]
           + sweep->counts[TRIAL_RUNNING];
}

uint32_t sweep_spent(const struct sweep *sweep, const struct budget *budget)
{
    return sweep_done(sweep) + (budget->count_failed ? sweep->counts[TRIAL_FAILED] : 0);
}

/* ---- finding what a record names ---- */

struct sweep *
need_sweep(const struct engine *engine, const struct record *record, struct err *err)
{
    struct sweep *sweep = engine_sweep(engine, record->key.sweep);
    if (sweep == NULL) {
        IGNORE_ERR(err_set(err, ERR_CORRUPT, "%s: no sweep with key %u",
                           record_kind_name(record->kind), record->key.sweep),
                   "NULL says it");
    }
    return sweep;
}

struct trial *
need_trial(const struct engine *engine, const struct record *record, struct err *err)
{
    const struct sweep *sweep = need_sweep(engine, record, err);
    if (sweep == NULL) {
        return NULL;
    }
    struct trial *trial = sweep_trial(sweep, record->key.trial);
    if (trial == NULL) {
        IGNORE_ERR(err_set(err, ERR_CORRUPT, "%s: sweep '%s' has no trial %u",
                           record_kind_name(record->kind), sweep->spec->name,
                           record->key.trial),
                   "NULL says it");
    }
    return trial;
}

/* ---- one function a kind ---- */

static int64_t since(int64_t from_ms, int64_t to_ms)
{
    return from_ms > 0 && to_ms > from_ms ? to_ms - from_ms : 0;
}

static void shift_backoffs(const struct list *trials, int64_t shift_ms)
{
    LIST_FOREACH (node, trials) {
        struct past *past = container_of(node, struct trial, queue_node)->past;
        if (past != NULL) {
            past->until_ms += shift_ms;
        }
    }
}

/* Keeps the time that is left of each wait when the wall clock is set. */
static void shift_waits(struct engine *engine, int64_t shift_ms)
{
    size_t pos = 0;
    void *node = NULL;
    while (map_str_next(&engine->nodes, &pos, NULL, &node)) {
        ((struct place *)node)->failed_ms += shift_ms;
    }
    LIST_FOREACH (link, &engine->watched) {
        struct place *place = container_of(link, struct place, watched_node);
        place->failed_ms += place->gpu != 0 ? shift_ms : 0;
    }
    for (size_t i = 0; i < engine->active.len; i++) {
        struct sweep *sweep = engine->active.ptr[i];
        shift_backoffs(&sweep->held, shift_ms);
        shift_backoffs(&sweep->queue, shift_ms); /* a replay has them still held */
        for (size_t k = 0; k < sweep->unprepared.len; k++) {
            sweep->unprepared.ptr[k].at_ms += shift_ms;
        }
    }
}

/* Times before and after this record may be of different clocks, so no duration spans
 * it. A previous coordinator's time ends with its last record. If the new one starts
 * before that, its clock is behind; if after, that cannot be told from downtime. */
static void apply_session(struct engine *engine, const struct record *record)
{
    const struct rec_session *session = &record->as.session;
    int64_t end_ms =
        session->continues ? record->time.ms - session->jump_ms : engine->last.ms;
    for (size_t i = 0; i < engine->active.len; i++) {
        struct sweep *sweep = engine->active.ptr[i];
        if (sweep->state == SWEEP_RUNNING) {
            bool is_held = sweep->key == record->key.sweep
                               ? session->is_held
                               : sweep->running_since_ms > 0;
            sweep->elapsed_ms += since(sweep->running_since_ms, end_ms);
            sweep->running_since_ms = is_held ? record->time.ms : 0;
        }
    }
    if (session->jump_ms != 0 || record->time.ms < end_ms) {
        shift_waits(engine, record->time.ms - end_ms);
    }
    if (session->home != 0) {
        apply_home(engine, session->home);
    }
    engine->last = record->time;
}

static struct user *user_named(struct engine *engine, const char *name)
{
    for (size_t i = 0; i < engine->users.len; i++) {
        if (strcmp(engine->users.ptr[i]->name, name) == 0) {
            return engine->users.ptr[i];
        }
    }
    struct user *user = mem_alloc(sizeof *user);
    user->name = mem_strdup(name);
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    vec_push(&engine->users, user);
    return user;
}

static enum err_code
apply_sweep_created(struct engine *engine, const struct record *record, struct err *err)
{
    const struct rec_sweep_created *created = &record->as.sweep_created;
    if (map_u64_has(&engine->sweeps, record->key.sweep)) {
        return err_set(err, ERR_CORRUPT, "sweep key %u is taken", record->key.sweep);
    }
    struct sweep_spec *spec = NULL;
    struct sweep_spec_input input =
        engine_spec_input(engine, created->name, created->text, created->mlproject);
    input.command_optional = true; /* it was checked when it was submitted */
    input.rules = &created->rules;
    enum err_code code = sweep_spec_parse(&input, &spec, err);
    if (code != ERR_OK) {
        return code;
    }
    struct sweep *sweep = mem_alloc(sizeof *sweep);
    sweep->key = record->key.sweep;
    sweep->user = user_named(engine, created->user != NULL ? created->user : "");
    sweep->run_id = created->run_id;
    sweep->rules = created->rules;
    sweep->created_ms = record->time.ms;
    sweep->run_key = record->run_key;
    sweep->directory = mem_strdup(created->directory);
    sweep_read_step_key(sweep, created->tags, created->tags_len);
    sweep_add_revision(sweep, created->text, created->mlproject, created->project,
                       spec);
    sweep->state = SWEEP_RUNNING;
    engine_notify_nothing_old(sweep);
    sweep->running_since_ms = record->time.ms;
    list_init(&sweep->queue);
    list_init(&sweep->held);
    heap_init(&sweep->holds);
    sweep->due_node.tie = sweep->ends_node.tie = sweep->key;
    sweep->gives_node.tie = sweep->asks_node.tie = sweep->short_node.tie = sweep->key;
    map_str_init(&sweep->names);
    map_str_init(&sweep->asked);
    sweep->share = &sweep->own_share;
    cell_join(engine, sweep, created->tags, created->tags_len);
    server_identify(engine, sweep, created->tags, created->tags_len);
    map_u64_set(&engine->sweeps, sweep->key, sweep);
    sweep_activate(engine, sweep);
    if (sweep->key >= engine->next_sweep) {
        engine->next_sweep = sweep->key + 1;
    }
    return ERR_OK;
}

static enum err_code
apply_sweep_state(struct engine *engine, const struct record *record, struct err *err)
{
    struct sweep *sweep = need_sweep(engine, record, err);
    if (sweep == NULL) {
        return ERR_CORRUPT;
    }
    enum sweep_state to = record->as.sweep_state.state;
    bool ended = sweep_state_is_final(sweep->state);
    if (ended && (to != SWEEP_RUNNING || !record->as.sweep_state.by_user)) {
        return err_set(err, ERR_CORRUPT, "sweep '%s' is %s for good", sweep->spec->name,
                       sweep_state_name(sweep->state));
    }
    if (sweep->state == SWEEP_RUNNING) {
        sweep->elapsed_ms += since(sweep->running_since_ms, record->time.ms);
        sweep->running_since_ms = 0;
    }
    if (to == SWEEP_RUNNING) {
        unprepared_forget(sweep);
        if (!sweep->paused_by_user) {
            places_forget_sweep(engine, sweep);
        }
        sweep->running_since_ms = record->time.ms;
        if (ended) {
            engine_notify_nothing_old(sweep);
            sweep_activate(engine, sweep);
        } else {
            sweep->failed_since = sweep->too_large_since = 0;
            sweep->ended_since = 0;
        }
    }
    sweep->only_requested = to == SWEEP_RUNNING && record->as.sweep_state.drain;
    sweep->previous_state = sweep->state;
    sweep->state = to;
    engine->needs_curves |= sweep->stopping.lacks_curves;
    sweep->end = record->as.sweep_state.end;
    if (sweep_state_is_final(to) && sweep_promotes(sweep)
        && sweep->spec->population == NULL) {
        sweep_end_standby(sweep);
    }
    apply_population_winner(sweep);
    sweep->drain = record->as.sweep_state.drain;
    sweep->paused_by_user = to == SWEEP_PAUSED && record->as.sweep_state.by_user;
    sweep->rest_notified = false;
    mem_free(sweep->previous_cause);
    sweep->previous_cause = sweep->cause;
    sweep->cause = mem_strdup(record->cause);
    return ERR_OK;
}

static enum err_code
apply_of_sweep(struct engine *engine, const struct record *record, struct err *err)
{
    struct sweep *sweep = need_sweep(engine, record, err);
    return sweep != NULL ? apply_to_sweep(engine, sweep, record, err) : ERR_CORRUPT;
}

static void apply_agent(struct engine *engine, const struct record *record)
{
    const struct rec_agent *said = &record->as.agent;
    struct agent *agent = map_u64_get(&engine->agents, said->agent);
    if (agent == NULL) {
        agent = mem_alloc(sizeof *agent);
        agent->key = said->agent;
        agent->id = mem_strdup(said->id);
        agent->lease_node.tie = said->agent;
        list_init(&agent->attempts);
        map_u64_init(&agent->sweeps_sent);
        map_u64_set(&engine->agents, agent->key, agent);
        map_str_set(&engine->agents_by_id, str_from(agent->id), agent);
        if (agent->key >= engine->next_agent) {
            engine->next_agent = agent->key + 1;
        }
    }
    mem_free(agent->host);
    agent->host = mem_strdup(said->host);
    agent->boot = said->boot;
    agent->pid = said->pid; /* an agent that missed its welcome is recognised by it */
    agent_set_job(engine, agent, said->pool_job);
    node_add_agent(engine, agent, said);
}

static enum err_code
apply_agent_state(struct engine *engine, const struct record *record, struct err *err)
{
    const struct rec_agent_state *said = &record->as.agent_state;
    struct agent *agent = map_u64_get(&engine->agents, said->agent);
    if (agent == NULL) {
        return err_set(err, ERR_CORRUPT, "no agent with key %u", said->agent);
    }
    engine_mark_all_dirty(engine);
    agent->drained = said->drained;
    agent->drains_host = said->drains_host;
    agent_reindex(agent);
    place_watch(engine, agent->node);
    if (said->aside == agent->quarantined) {
        return ERR_OK;
    }
    agent_set_quarantined(engine, agent, said->aside, record->cause, record->time);
    for (size_t i = 0; said->aside && i < agent->node->failures.len; i++) {
        past_forgive(agent->node->failures.ptr[i].trial, agent);
    }
    return ERR_OK;
}

void queue_add_new(struct trial *trial)
{
    struct sweep *sweep = trial->sweep;
    struct list *queue = &sweep->queue;
    if (!trial->retried) {
        list_add_tail(queue, &trial->queue_node);
        return;
    }
    struct list_node *at =
        sweep->last_asked != NULL ? sweep->last_asked->next : queue->head.next;
    while (at != &queue->head && container_of(at, struct trial, queue_node)->retried) {
        at = at->next;
    }
    list_insert_before(queue, at, &trial->queue_node);
    sweep->last_asked = &trial->queue_node;
}

static enum err_code
apply_trial_created(struct engine *engine, const struct record *record, struct err *err)
{
    const struct rec_trial_created *created = &record->as.trial_created;
    struct sweep *sweep = need_sweep(engine, record, err);
    if (sweep == NULL) {
        return ERR_CORRUPT;
    }
    if (record->key.trial >= RUN_NUMBERS) {
        return apply_run_created(sweep, record, err);
    }
    if (record->key.trial != sweep->trials.len
        || created->x_len != sweep->spec->space->len) {
        return err_set(err, ERR_CORRUPT, "trial %u of sweep '%s' is out of order",
                       record->key.trial, sweep->spec->name);
    }
    size_t bytes = created->x_len * sizeof(double);
    struct trial *trial = mem_alloc(sizeof *trial + bytes);
    trial->sweep = sweep;
    trial->revision = sweep_newest(sweep);
    trial->number = record->key.trial;
    trial->run_key = record->run_key;
    trial->state = TRIAL_QUEUED;
    if (bytes > 0) {
        memcpy(trial->x, created->x, bytes);
    }
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    vec_push(&sweep->trials, trial);
    trial->retried = created->by_user && !created->guess && !created->related;
    if (created->enqueued && !created->guess && !created->related
        && sweep->spec->space->open) {
        trial_mark_enqueued(trial);
    }
    queue_add_new(trial);
    trial_count(trial, 1);
    if (created->source > 0) {
        return apply_copy(trial, created->source - 1, err);
    }
    if (!created->enqueued) {
        sweep->cursor = created->cursor;
        trial->cursor = created->cursor;
    } else if (!created->by_user) {
        sweep->enqueued_used++;
    }
    return ERR_OK;
}

/* Runs again as a new attempt, its limits and its value forgotten; or only further runs
 * of it do. */
static enum err_code
trial_retry(struct trial *trial, const struct rec_trial_state *to, struct err *err)
{
    struct sweep *sweep = trial->sweep;
    if (sweep_state_is_final(sweep->state)) {
        return err_set(err, ERR_CORRUPT,
                       "trial %u of sweep '%s', which is %s, is queued", trial->number,
                       sweep->spec->name, sweep_state_name(sweep->state));
    }
    bool failed = trial->state == TRIAL_FAILED && !trial_ran_old_program(trial);
    enum err_code code = trial_move(trial, to->state, err);
    if (code != ERR_OK) {
        return code;
    }
    memset(trial->retries, 0, sizeof trial->retries);
    trial->has_value = false;
    trial->value = 0;
    trial->step = 0;
    trial_count(trial, UINT32_MAX);
    trial->retried = to->by_user && to->state == TRIAL_QUEUED;
    trial_count(trial, 1);
    if (failed && trial->of == NULL && sweep->failed_since > 0) { /* forgiven */
        sweep->failed_since--;
        sweep->ended_since--;
    }
    return ERR_OK;
}

static enum err_code
apply_trial_state(struct engine *engine, const struct record *record, struct err *err)
{
    const struct rec_trial_state *to = &record->as.trial_state;
    struct trial *trial = need_trial(engine, record, err);
    if (trial == NULL) {
        return ERR_CORRUPT;
    }
    if (trial->live != NULL) {
        return err_set(err, ERR_CORRUPT, "trial %u has a live attempt", trial->number);
    }
    enum err_code code = ERR_OK;
    if (to->runs.len > 0) {
        code = apply_runs_over(trial, to, err);
    } else if (trial_state_is_final(to->state)) {
        code = trial_move(trial, to->state, err);
        trial->has_value = false; /* what its own run had */
        if (cause_is(record->cause, CAUSE_JOB_MEMORY)) {
            trial->last_end = END_OOM;
            trial->at_fault = true;
        }
    } else {
        if (trial->state == TRIAL_FAILED) {
            trial->moves++;
        }
        code = trial_retry(trial, to, err);
        if (to->from_scratch && trial_has_checkpoint(trial)) {
            trial->joined->from_scratch = trial->joined->is_clean_retry = true;
        }
        if (to->by_user) {
            places_forget_trial(engine, trial);
        }
    }
    if (code == ERR_OK) {
        sweep_learn(trial->sweep, trial);
    }
    if (trial->state == TRIAL_CANCELLED && !trial->cut_by_stop) {
        trial_leave_files(trial);
    }
    return code;
}

static enum err_code
apply_excluded(struct engine *engine, const struct record *record, struct err *err)
{
    struct trial *trial = need_trial(engine, record, err);
    if (trial == NULL) {
        return ERR_CORRUPT;
    }
    if (!trial_has_result(trial)) {
        return err_set(err, ERR_CORRUPT, "trial %u has no result to exclude",
                       trial->number);
    }
    struct sweep *sweep = trial->sweep;
    /* It was excluded as it ended, so the ranking and the patience are right. */
    bool never_ranked = trial->excluded && !trial->was_excluded;
    trial->excluded = !record->as.excluded.undo;
    trial->was_excluded = true;
    if (!record->as.excluded.continues) {
        keep_rank_all(sweep);
        sweep_rank_confirmed(sweep);
        if (!never_ranked) {
            sweep_rank_again(sweep);
        }
        sweep_learn_again(sweep);
        stopping_exclusions_changed(sweep);
        engine_notify_nothing_old(sweep);
        sweep_activate(engine, sweep); /* the new best trial may have a model */
    }
    return ERR_OK;
}

static enum err_code
apply_kind(struct engine *engine, const struct record *record, struct err *err)
{
    switch (record->kind) {
    case REC_SESSION:
        apply_session(engine, record);
        return ERR_OK;
    case REC_SWEEP_CREATED:
        return apply_sweep_created(engine, record, err);
    case REC_SWEEP_STATE:
        return apply_sweep_state(engine, record, err);
    case REC_SWEEP_EDITED:
    case REC_PROJECT:
    case REC_PRIOR:
    case REC_MODEL:
    case REC_PACKING:
        return apply_of_sweep(engine, record, err);
    case REC_AGENT:
        apply_agent(engine, record);
        return ERR_OK;
    case REC_TRIAL_CREATED:
        return apply_trial_created(engine, record, err);
    case REC_ASSIGNED:
        return apply_assigned(engine, record, err);
    case REC_TRIAL_STATE:
        return apply_trial_state(engine, record, err);
    case REC_EXCLUDED:
        return apply_excluded(engine, record, err);
    case REC_POPULATION:
        return apply_population(engine, record, err);
    case REC_AGENT_STATE:
        return apply_agent_state(engine, record, err);
    case REC_POOL:
    case REC_JOB:
        return pools_apply(&engine->pools, record, engine->now, err);
    case REC_FILES_RANKED:
    case REC_ARTIFACTS_DROPPED: /* follows from what was known, see retention.c */
        return need_trial(engine, record, err) != NULL ? ERR_OK : ERR_CORRUPT;
    case REC_STARTED:
    case REC_STOP_REQUESTED:
    case REC_REQUEUED:
    case REC_ADOPTED:
    case REC_ENDED:
    case REC_LATE_END:
    case REC_POINTS:
    case REC_NOTES:
    case REC_LOG:
    case REC_MARK:
    case REC_RUNG:
    case REC_TAKEN:
        return apply_to_attempt(engine, record, err);
    case RECORD_KIND_NR:
        break;
    }
    UNREACHABLE();
}

/* False for what a store gives back behind all events: a time that depended on it would
 * not be the same after every restart. */
static bool record_is_event(enum record_kind kind)
{
    return kind != REC_POINTS && kind != REC_NOTES && kind != REC_LOG
           && kind != REC_MARK;
}

/* After such a record the sweep may have an attempt that earlier stops did not cover.
 */
static bool may_add_stops(enum record_kind kind)
{
    return kind == REC_ASSIGNED || kind == REC_ADOPTED || kind == REC_SWEEP_STATE;
}

/* Whether a cell may start a trial then depends on the others. */
static void mark_cells_dirty(struct engine *engine,
                             const struct sweep *sweep,
                             const struct record *record)
{
    const struct cells *matrix = sweep->matrix;
    bool take_turns =
        matrix != nullptr
        && (sweep_representative(sweep)->overlap != OVERLAP_ALLOWED
            || (record->kind == REC_PROJECT && sweep == matrix->all.ptr[0]));
    for (size_t i = 0; take_turns && i < matrix->all.len; i++) {
        sweep_mark_dirty(engine, matrix->all.ptr[i]);
    }
}

enum err_code
engine_apply(struct engine *engine, const struct record *record, struct err *err)
{
    enum err_code code = apply_kind(engine, record, err);
    if (code != ERR_OK) {
        return code;
    }
    if (record->run_key >= engine->next_run_key) {
        engine->next_run_key = record->run_key + 1;
    }
    struct sweep *sweep = engine_sweep(engine, record->key.sweep);
    if (sweep != NULL) {
        sweep_mark_dirty(engine, sweep);
        sweep->stops_sent = may_add_stops(record->kind) ? 0 : sweep->stops_sent;
    }
    if (record_is_event(record->kind)) {
        if (sweep != NULL) {
            sweep_promotions_changed(sweep);
            mark_cells_dirty(engine, sweep, record);
        }
        engine->last = record->time.ms > engine->last.ms ? record->time : engine->last;
    }
    return ERR_OK;
}

void engine_emit(struct engine *engine, struct effects *effects, struct record *record)
{
    record->time = engine->wall;
    struct err err = {};
    enum err_code code = engine_apply(engine, record, &err);
    ASSERT(code == ERR_OK);
    struct effect effect = { .kind = FX_PERSIST, .as.record = record_clone(record) };
    vec_push(&effects->list, effect);
}

/* NOLINTNEXTLINE(misc-no-recursion): a further run has none of its own */
static void trial_destroy(struct trial *trial)
{
    for (size_t i = 0; trial->runs != NULL && i < trial->runs->more.len; i++) {
        trial_destroy(trial->runs->more.ptr[i]);
    }
    if (trial->runs != NULL) {
        vec_fini(&trial->runs->more);
        mem_free(trial->runs->first_more);
        mem_free(trial->runs);
    }
    past_destroy(trial->past);
    attempt_free(trial->live);
    trial_forget_lost(trial, 0);
    vec_fini(&trial->failed_on);
    mem_free(trial->more);
    mem_free(trial->member);
    joined_destroy(trial->joined);
    taken_destroy(trial->taken);
    trial_drop_curve(trial);
    mem_free(trial);
}

void sweep_destroy(struct sweep *sweep)
{
    if (sweep == NULL) {
        return;
    }
    heap_fini(&sweep->holds);
    vec_fini(&sweep->packing.levels);
    vec_destroy_all(&sweep->trials, trial_destroy);
    map_str_fini(&sweep->names);
    map_u64_fini(&sweep->earlier);
    sweep_free_asked(sweep);
    knowledge_destroy(sweep->known);
    knowledge_destroy(sweep->lent);
    stopping_fini(&sweep->stopping);
    unprepared_forget(sweep);
    vec_fini(&sweep->unprepared);
    vec_fini(&sweep->leaders);
    improve_fini(&sweep->improved);
    vec_fini(&sweep->pareto);
    vec_fini(&sweep->left);
    sweep_free_revisions(sweep);
    mem_free(sweep->directory);
    mem_free(sweep->step_key);
    mem_free(sweep->cell);
    mem_free(sweep->server);
    mem_free(sweep->cause);
    mem_free(sweep->previous_cause);
    mem_free(sweep->model.cause);
    mem_free(sweep);
}
