/* SPDX-License-Identifier: Apache-2.0 */
/* apply_attempt.c – what records do to attempts, and through them to trials.
 * Part of apply.c, which alone calls it. Owns the life of a live attempt and the books
 * of room that follow it. Does not decide. */
#include "coordinator/engine/apply/apply_internal.h"

#include "base/assert.h"
#include "base/compiler.h"
#include "base/mem.h"
#include "coordinator/engine/agents/agents.h"
#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/apply/lost_attempt.h"
#include "coordinator/engine/apply/seeds.h"
#include "coordinator/engine/curves/continuation.h"
#include "coordinator/engine/schedule/schedule.h"
#include "coordinator/engine/trials/in_place.h"
#include "coordinator/engine/trials/population.h"
#include "coordinator/engine/trials/trials.h"
#include "core/cause.h"
#include "core/continuation.h"
#include "core/discarded.h"

/* ---- live attempts ---- */

void attempt_free(struct attempt *attempt)
{
    if (attempt != NULL) {
        mem_free(attempt->more);
        mem_free(attempt);
    }
}

static void attempt_count(struct attempt *attempt)
{
    struct sweep *sweep = attempt->trial->sweep;
    sweep->live++;
    if (!attempt->prefetch) {
        const struct resources *need = &attempt->revision->spec->run.resources;
        attempt->size = agent_slots_for(attempt->agent, need);
        attempt->runs_alone =
            sweep_overlap(sweep) == OVERLAP_CHECKING && !sweep_awaits_turn(sweep);
        sweep->occupying++;
        sweep->load += attempt->size;
    }
    agent_take_room(attempt->agent, attempt);
}

static void attempt_uncount(struct attempt *attempt)
{
    struct sweep *sweep = attempt->trial->sweep;
    ASSERT(sweep->live > 0);
    sweep->live--;
    if (!attempt->prefetch) {
        ASSERT(sweep->occupying > 0);
        sweep->occupying--;
        sweep->load -= attempt->size;
    }
    agent_give_room(attempt->agent, attempt);
}

/* The agent starts its oldest prefetched attempt of this sweep in the room that came
 * free; the books follow. */
static void attempt_promote_next(struct agent *agent, const struct sweep *sweep)
{
    LIST_FOREACH (node, &agent->attempts) {
        struct attempt *next = container_of(node, struct attempt, agent_node);
        if (next->prefetch && !next->suspect && next->trial->sweep == sweep) {
            attempt_uncount(next);
            next->prefetch = false;
            attempt_count(next);
            return;
        }
    }
}

static void attempt_remove(struct attempt *attempt)
{
    struct agent *agent = attempt->agent;
    struct sweep *sweep = attempt->trial->sweep;
    bool counted = !attempt->suspect;
    bool held_slot = counted && !attempt->prefetch;
    if (counted) {
        attempt_uncount(attempt);
    }
    attempt->trial->live = NULL;
    list_remove(&agent->attempts, &attempt->agent_node);
    attempt_free(attempt);
    if (held_slot) {
        attempt_promote_next(agent, sweep);
    }
}

static struct attempt *
need_attempt(const struct engine *engine, const struct record *record, struct err *err)
{
    const struct trial *trial = need_trial(engine, record, err);
    if (trial == NULL) {
        return NULL;
    }
    if (trial->live == NULL || trial->live->number != record->key.attempt) {
        IGNORE_ERR(err_set(err, ERR_CORRUPT, "%s: attempt %u of trial %u is not live",
                           record_kind_name(record->kind), record->key.attempt,
                           record->key.trial),
                   "NULL says it");
        return NULL;
    }
    return trial->live;
}

/* ---- one function a kind ---- */

enum err_code
apply_assigned(struct engine *engine, const struct record *record, struct err *err)
{
    const struct rec_assigned *assigned = &record->as.assigned;
    struct trial *trial = need_trial(engine, record, err);
    if (trial == NULL) {
        return ERR_CORRUPT;
    }
    struct agent *agent = map_u64_get(&engine->agents, assigned->agent);
    size_t revisions = trial->sweep->revisions.len;
    struct standby *standby = &trial->sweep->stopping.standby;
    bool waits =
        trial->state != TRIAL_PRUNED || standby_rung(standby, trial->number) >= 0;
    if (agent == NULL || trial->live != NULL || !waits || assigned->revision == 0
        || assigned->revision > revisions
        || record->key.attempt != trial->attempts + 1) {
        return err_set(err, ERR_CORRUPT, "attempt %u of trial %u cannot be assigned",
                       record->key.attempt, trial->number);
    }
    enum err_code code = trial_move(trial, TRIAL_RUNNING, err);
    if (code != ERR_OK) {
        return code;
    }
    struct attempt *attempt = mem_alloc(sizeof *attempt);
    attempt->trial = trial;
    attempt->agent = agent;
    attempt->revision = trial->sweep->revisions.ptr[assigned->revision - 1];
    attempt->x = trial_keep_point(trial, attempt->revision->spec->space);
    attempt->number = record->key.attempt;
    attempt->boot = assigned->boot;
    attempt->gpu_mask = assigned->gpu_mask;
    attempt->prefetch = assigned->prefetch;
    attempt->fresh = assigned->fresh;
    attempt->follows_failure = attempt->agent->is_failing;
    attempt->node_ends = attempt->agent->node->ends; /* in case it never starts */
    attempt->stop_rung = -1;
    attempt->pause_step = population_rung(trial->sweep);
    attempt->since = engine->now;
    attempt->told_clock_ms = trial->sweep->told_clock_ms;
    size_t more = results_len(trial->sweep->gathers->spec) - 1;
    attempt->more = more > 0 ? mem_alloc_array(more, sizeof *attempt->more) : NULL;
    standby_set(standby, trial->number, -1);
    if (trial->has_value) {
        trial_goes_on(trial);
    }
    if (trial->of == NULL && !trial_has_checkpoint(trial)) { /* that keeps its seed */
        trial->seed = seed_in_file(trial, attempt->revision->spec, 1);
    }
    if (assigned->checkpoint || trial->joined != NULL
        || !trial->sweep->spec->no_objective) {
        trial->joined = trial->joined != NULL ? trial->joined : joined_create(more);
        trial->joined->let_go = false;
        trial->joined->has_directory = assigned->checkpoint;
        joined_assigned(trial->joined, attempt->number);
    }
    trial->resumed = false;
    assignment_note(engine, trial, agent);
    trial->attempts = trial->newest = attempt->number;
    trial->ran_as = assigned->revision;
    trial->assigned_ms = record->time.ms;
    trial->live = attempt;
    trial->curve_old = true;
    attempt_note_sharing(attempt);
    list_add_tail(&agent->attempts, &attempt->agent_node);
    attempt_count(attempt);
    if (attempt->prefetch && !trial->sweep->is_prefetcher) {
        trial->sweep->is_prefetcher = true;
        vec_push(&engine->prefetchers, trial->sweep->key);
    }
    return ERR_OK;
}

/* The pruner's metric may arrive before the objective shows that it started over. */
static void drop_earlier_curve(struct trial *trial)
{
    struct curve *curve = trial->curve;
    if (curve == NULL || trial->curve_old) {
        trial_drop_curve(trial);
        return;
    }
    struct curve own = { .line = curve->line };
    for (size_t i = 0; i < curve->len; i++) {
        if (curve->steps[i] >= trial->curve_from) {
            IGNORE_ERR(!curve_add(&own, curve->steps[i], curve->losses[i]),
                       "its steps are distinct");
        }
    }
    curve_fini(curve);
    *curve = own;
    trial->curve_from = 0;
}

/* Starting over is no fault of a program that was preempted before its first save.
 * Saves outside `run.checkpoint` are not recorded, so any report may have had one. */
static bool could_have_resumed(const struct trial *trial)
{
    const struct joined *joined = trial->joined;
    return trial->last_end == END_PREEMPTED && joined_has_points(joined)
           && (joined->has_saved || !joined->has_directory);
}

static void apply_continuation(struct attempt *attempt, enum continuation continuation)
{
    struct trial *trial = attempt->trial;
    struct joined *joined = trial->joined;
    attempt->discards_resume |= attempt->may_continue
                                && continuation == CONTINUATION_NONE
                                && could_have_resumed(trial);
    attempt->was_silent = attempt->may_continue && continuation == CONTINUATION_SILENT;
    attempt->may_continue = false;
    if (continuation == CONTINUATION_SILENT) {
        return;
    }
    trial->resumed = continuation == CONTINUATION_JOINED && joined != NULL;
    if (!trial->resumed) {
        drop_earlier_curve(trial);
    }
    if (joined != NULL) {
        joined_started(joined, attempt->number, trial->resumed);
        joined->has_saved |= trial->resumed;
    }
}

static void apply_started(struct attempt *attempt, const struct rec_started *started)
{
    struct joined *joined = attempt->trial->joined;
    attempt->started = true;
    attempt->node_ends = attempt->agent->node->ends;
    attempt->start_ms = started->time_ms;
    const struct agent *before = trial_holder(attempt->trial);
    if (joined != NULL && before != NULL && before != attempt->agent) {
        trial_leave_files(attempt->trial); /* what is left there */
        joined->let_go = false;
    }
    bool has_directory = joined != NULL && joined->has_directory;
    if (has_directory) {
        attempt->is_first_with_files = joined->holder == NULL;
        joined->has_saved &= !attempt->fresh;
        joined->holder = attempt->agent;
        joined->from_scratch &= attempt->trial->member == NULL; /* it began at a rung */
        joined->is_in_home = attempt->trial->sweep->saves_in_home = started->is_in_home;
    }
    enum continuation continuation = continuation_at_start(attempt, started);
    if (continuation == CONTINUATION_SILENT) {
        attempt->may_continue = true;
        attempt->discards_resume = has_directory && !attempt->fresh
                                   && attempt->trial->last_end == END_CANCELLED
                                   && joined->parts.ptr[joined->parts.len - 2].resumed;
    } else {
        apply_continuation(attempt, continuation);
    }
}

static void mark_restored(const struct trial *trial)
{
    if (trial->joined != NULL) {
        joined_restored(trial->joined);
    }
}

/* They are the original's. Under this home's job names, no poll finds them. */
static void forget_job_ids(const struct pools *pools)
{
    for (size_t i = 0; i < pools->list.len; i++) {
        const struct pool *pool = pools->list.ptr[i];
        for (size_t k = 0; k < pool->jobs.len; k++) {
            mem_free(mem_take(&pool->jobs.ptr[k]->id));
        }
    }
}

void apply_home(struct engine *engine, uint64_t home)
{
    bool restored = engine->recorded_home != 0 && engine->recorded_home != home;
    size_t pos = 0;
    void *item = NULL;
    engine->recorded_home = home;
    if (restored) {
        forget_job_ids(&engine->pools);
    }
    while (restored && map_u64_next(&engine->sweeps, &pos, NULL, &item)) {
        const struct sweep *sweep = item;
        for (size_t i = 0; i < sweep->trials.len; i++) {
            const struct trial *trial = sweep->trials.ptr[i];
            mark_restored(trial);
            for (size_t k = 0; trial->runs != NULL && k < trial->runs->more.len; k++) {
                mark_restored(trial->runs->more.ptr[k]);
            }
        }
    }
}

static enum err_code apply_requeued(struct attempt *attempt, struct err *err)
{
    if (attempt->suspect) {
        return err_set(err, ERR_CORRUPT, "attempt %u of trial %u is suspect already",
                       attempt->number, attempt->trial->number);
    }
    attempt_uncount(attempt);
    attempt->suspect = true;
    return trial_move(attempt->trial, TRIAL_QUEUED, err);
}

static enum err_code apply_adopted(struct attempt *attempt,
                                   const struct rec_adopted *adopted,
                                   struct err *err)
{
    if (!attempt->suspect) {
        return err_set(err, ERR_CORRUPT, "attempt %u of trial %u is not suspect",
                       attempt->number, attempt->trial->number);
    }
    enum err_code code = trial_move(attempt->trial, TRIAL_RUNNING, err);
    if (code == ERR_OK) {
        attempt->suspect = false;
        attempt->prefetch = attempt->prefetch && !adopted->began;
        attempt_count(attempt);
    }
    return code;
}

static bool was_crowded_out(const struct rec_ended *ended)
{
    return (ended->gpu_out_of_memory || ended->gpu_was_shared) && !ended->counts;
}

static enum gpu_need gpu_need_after(const struct attempt *attempt,
                                    const struct rec_ended *ended)
{
    if (ended->gpu_was_small) {
        return GPU_LARGEST;
    }
    return attempt->has_shared_gpu ? GPU_WHOLE : GPU_FREE;
}

/* Another trial at that point would hardly end better. */
static bool is_at_fault(const struct rec_ended *ended)
{
    bool by_itself = ended->end == END_EXITED || ended->end == END_FAILED
                     || ended->end == END_TIMEOUT || ended->end == END_OOM;
    return by_itself && !ended->unprepared && !was_crowded_out(ended)
           && !(ended->gpu_out_of_memory && ended->gpu_was_busy)
           && (ended->log_actions & LOG_EXCLUDE_AGENT) == 0;
}

/* The trial's attempt is over; what the next one can go on from is kept. */
static void trial_rests(struct trial *trial)
{
    if (sweep_state_is_final(trial->sweep->state)) {
        apply_population_winner(trial->sweep);
    }
    trial_end_curve(trial);
    if (!trial_may_resume(trial)) {
        joined_destroy(trial->joined);
        trial->joined = NULL;
    }
}

void trial_set_more(struct trial *trial,
                    const struct rec_result *results,
                    size_t results_nr)
{
    const struct sweep_spec *gathers = trial->sweep->gathers->spec;
    size_t len = results_len(gathers) - 1;
    if (len == 0) {
        return;
    }
    mem_free(trial->more);
    trial->more = mem_alloc_array(len, sizeof *trial->more);
    results_from_record(gathers, results, results_nr, trial->more);
}

static void joined_take_end(const struct attempt *attempt, const struct record *record)
{
    const struct rec_ended *ended = &record->as.ended;
    struct joined *joined = attempt->trial->joined;
    joined_ended(joined, attempt->number, entries_in_time(attempt, record));
    joined->steps_counted |= ended->steps_counted;
    joined->from_scratch |= ended->from_scratch;
    joined->has_saved |= ended->advanced;
    if (ended->end == END_LOST && !ended->from_scratch) {
        joined_given_up(joined, attempt->number, ended->counts ? attempt->agent : NULL);
    }
    bool has_run = attempt->started || ended->start_ms != 0 || joined->parts.len > 1;
    bool is_needed =
        ended_is_interruption(ended)
            ? has_run && !joined->from_scratch && !record_discards_attempt(record)
            : attempt->trial->resumed;
    if (!joined->has_directory && !is_needed) {
        joined_destroy(mem_take(&attempt->trial->joined));
    }
}

static void trial_take_value(struct trial *trial, const struct rec_ended *ended)
{
    trial->unvalidated = ended->unvalidated;
    trial->sweep->has_validated |= ended->validated;
    trial->excluded |= trial_lacks_validation(trial);
    trial->steps = ended->steps;
    trial_set_more(trial, ended->results, ended->results_len);
    trial_set_value(trial, ended->value, ended->step);
    keep_rank(trial);
    apply_own_run_over(trial);
    trial_improves(trial);
}

static enum err_code apply_ended(struct engine *engine,
                                 struct attempt *attempt,
                                 const struct record *record,
                                 struct err *err)
{
    const struct rec_ended *ended = &record->as.ended;
    struct trial *trial = attempt->trial;
    const struct agent *agent = attempt->agent;
    int32_t rung = ended->standby ? attempt->stop_rung : -1;
    enum retry_cause cause = retry_cause_of(ended->end);
    bool counts = ended->counts && cause != RETRY_CAUSE_NR;
    enum gpu_need need = gpu_need_after(attempt, ended);
    uint32_t free_mib =
        agent_free_mib(agent, attempt->gpu_mask, gpus_in(attempt->gpu_mask));
    attempt->lacked_space = cause_is(record->cause, CAUSE_NO_SPACE);
    lost_attempts_see_end(engine, attempt, ended);
    places_note_end(engine, attempt, ended, record->time);
    if (trial->joined != NULL) {
        joined_take_end(attempt, record);
    }
    if (ended->advanced) {
        past_reset(trial, RETRY_PREEMPTED);
    }
    if (record_discards_attempt(record)) {
        attempt->stop_step =
            INT64_MIN; /* its checkpoint is gone too: leave all rungs */
    }
    if (ended->stop_undone || record_discards_attempt(record)) {
        attempt_undo_stop(attempt);
    }
    unprepared_note(attempt, record);
    trial->last_end = (uint8_t)ended->end;
    if (attempt->since.ns > 0) {
        fair_share_trial_took(&trial->sweep->share->account,
                              engine->now.ns - attempt->since.ns);
    }
    engine_note_duration(engine, attempt, ended);
    trial->ran_ms =
        (trial->resumed ? trial->ran_ms : 0) + attempt_ran_ms(attempt, ended);
    trial->full_node = attempt->lacked_space ? agent->node : trial->full_node;
    trial->at_fault = is_at_fault(ended);
    trial->sweep->too_large_since +=
        ended->gpu_out_of_memory && ended->state == TRIAL_FAILED;
    if (counts && trial->retries[cause] < UINT16_MAX) {
        trial->retries[cause]++;
    }
    attempt_remove(attempt);
    enum err_code code = trial_move(trial, ended->state, err);
    if (code == ERR_OK && rung >= 0) {
        standby_set(&trial->sweep->stopping.standby, trial->number, rung);
    }
    if (code == ERR_OK && ended->has_value) {
        trial_take_value(trial, ended);
    } else if (code == ERR_OK && trial_state_is_final(trial->state)) {
        trial->has_value = false; /* what it had when it was stopped before */
    }
    if (code == ERR_OK && counts && trial->state == TRIAL_QUEUED) {
        past_count(trial, agent, cause);
        past_hold(engine, trial, record->time);
    } else if (code == ERR_OK && was_crowded_out(ended)
               && trial->state == TRIAL_QUEUED) {
        trial_await_gpu(engine, trial, need, free_mib, record->time);
    }
    if (code == ERR_OK && trial_state_is_final(trial->state)) {
        sweep_learn(trial->sweep, trial);
    }
    if (code == ERR_OK) {
        trial_rests(trial);
    }
    return code;
}

/* Records that concern a live attempt. */
static enum err_code
apply_to_live(struct engine *engine, const struct record *record, struct err *err)
{
    struct attempt *attempt = need_attempt(engine, record, err);
    if (attempt == NULL) {
        return ERR_CORRUPT;
    }
    if (record->seq > attempt->seq) {
        attempt->seq = record->seq;
    }
    switch (record->kind) {
    case REC_STARTED:
        if (record_amends_start(record)) {
            apply_continuation(attempt, continuation_of(record));
        } else {
            apply_started(attempt, &record->as.started);
        }
        return ERR_OK;
    case REC_STOP_REQUESTED:
        attempt_apply_stop(attempt, &record->as.stop_requested);
        return ERR_OK;
    case REC_REQUEUED:
        return apply_requeued(attempt, err);
    case REC_ADOPTED:
        return apply_adopted(attempt, &record->as.adopted, err);
    case REC_ENDED:
        return apply_ended(engine, attempt, record, err);
    case REC_POINTS:
        points_take(attempt->trial, attempt, record);
        return ERR_OK;
    case REC_LOG:
        attempt->log_bytes = record->as.log.offset + record->as.log.len;
        return ERR_OK;
    case REC_MARK:
        attempt->log_bytes = record->as.mark.log_bytes;
        return ERR_OK;
    case REC_RUNG:
        trial_reached_rung(attempt->trial, &record->as.rung);
        return ERR_OK;
    case REC_TAKEN:
        return apply_taken(attempt->trial, &record->as.taken, err);
    case REC_NOTES:
        return ERR_OK;
    case REC_LATE_END:
    case REC_SESSION:
    case REC_SWEEP_CREATED:
    case REC_SWEEP_STATE:
    case REC_SWEEP_EDITED:
    case REC_PROJECT:
    case REC_AGENT:
    case REC_TRIAL_CREATED:
    case REC_ASSIGNED:
    case REC_TRIAL_STATE:
    case REC_AGENT_STATE:
    case REC_PRIOR:
    case REC_FILES_RANKED:
    case REC_ARTIFACTS_DROPPED:
    case REC_MODEL:
    case REC_EXCLUDED:
    case REC_POPULATION:
    case REC_PACKING:
    case REC_POOL:
    case REC_JOB:
    case RECORD_KIND_NR:
        break;
    }
    UNREACHABLE();
}

/* Kept of an attempt without touching its trial: late words of a superseded attempt,
 * the rest of an ended attempt's log. Its points count where a later attempt went on
 * from its checkpoint. */
static void apply_aside(struct engine *engine, const struct record *record)
{
    struct trial *trial = engine_trial(engine, record->key);
    if (record->kind == REC_POINTS && trial != NULL && trial->joined != NULL) {
        points_take(trial, NULL, record);
    }
}

/* The attempt's history is complete after all. If its job had only come to a planned
 * end, the retry that its loss used is given back. */
static enum err_code
apply_late_end(struct engine *engine, const struct record *record, struct err *err)
{
    struct trial *trial = need_trial(engine, record, err);
    if (trial == NULL) {
        return ERR_CORRUPT;
    }
    if (trial->joined == NULL || !joined_awaits(trial->joined, record->key.attempt)) {
        return err_set(err, ERR_CORRUPT, "attempt %u of trial %u was not given up",
                       record->key.attempt, trial->number);
    }
    if (record->as.ended.files_only) {
        joined_files_arrived(trial->joined, record->key.attempt);
        return ERR_OK;
    }
    const struct agent *lost_at = joined_delivered(trial->joined, record->key.attempt);
    trial->joined->steps_counted |= record->as.ended.steps_counted;
    if (record->as.ended.advanced) {
        past_reset(trial, RETRY_PREEMPTED);
        past_uncount(trial, lost_at, RETRY_LOST);
    }
    return ERR_OK;
}

static bool record_is_aside(const struct engine *engine, const struct record *record)
{
    const struct trial *trial = engine_trial(engine, record->key);
    bool live = trial != NULL && trial->live != NULL
                && trial->live->number == record->key.attempt;
    return !live
           && (record->kind == REC_POINTS || record->kind == REC_NOTES
               || record->kind == REC_LOG || record->kind == REC_MARK);
}

enum err_code
apply_to_attempt(struct engine *engine, const struct record *record, struct err *err)
{
    if (record->kind == REC_LATE_END) {
        return apply_late_end(engine, record, err);
    }
    if (record_revives_attempt(record)) {
        struct trial *trial = need_trial(engine, record, err);
        if (trial == NULL
            || lost_attempt_restore(trial, record->key.attempt, err) != ERR_OK) {
            return ERR_CORRUPT;
        }
    }
    if (record_is_aside(engine, record)) {
        apply_aside(engine, record);
        return ERR_OK;
    }
    return apply_to_live(engine, record, err);
}
