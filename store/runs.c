/* SPDX-License-Identifier: Apache-2.0 */
/* runs.c – trials as runs, and their attempts.
 *
 * A batch often holds several records of one trial (started, ended); their effect is
 * gathered first and written as one row of `runs` and one of `attempts`.
 * Owns what each record means for these rows. Knows MLflow's statuses. Does not know
 * metrics, and takes the engine's word for what is legal.
 */
#include "store/store_internal.h"

#include <math.h>

#include "base/assert.h"
#include "base/minmax.h"
#include "core/continuation.h"
#include "store/stored_results.h"

/* MLflow's status for a trial's state. */
static enum run_status runs_trial_status(enum trial_state state)
{
    switch (state) {
    case TRIAL_QUEUED:
        return STATUS_SCHEDULED;
    case TRIAL_RUNNING:
        return STATUS_RUNNING;
    case TRIAL_FINISHED:
        return STATUS_FINISHED;
    case TRIAL_FAILED:
        return STATUS_FAILED;
    case TRIAL_PRUNED:
    case TRIAL_CANCELLED:
        return STATUS_KILLED;
    case TRIAL_STATE_NR:
        break;
    }
    UNREACHABLE();
}

struct run_change *runs_change(struct batch *batch, uint64_t run)
{
    if (batch->runs.len > 0 && batch->runs.ptr[batch->runs.len - 1].run == run) {
        return &batch->runs.ptr[batch->runs.len - 1];
    }
    uintptr_t known = (uintptr_t)map_u64_get(&batch->run_index, run);
    if (known == 0) {
        struct run_change fresh = { .run = run };
        vec_push(&batch->runs, fresh);
        known = batch->runs.len;
        void *old = map_u64_set(&batch->run_index, run, map_number(known));
        ASSERT(old == NULL);
    }
    return &batch->runs.ptr[known - 1];
}

static struct attempt_change *
attempt_change(struct batch *batch, struct run_change *run, uint32_t attempt)
{
    for (uint32_t i = run->first; i != 0; i = batch->attempts.ptr[i - 1].next) {
        if (batch->attempts.ptr[i - 1].attempt == attempt) {
            return &batch->attempts.ptr[i - 1];
        }
    }
    struct attempt_change fresh = {
        .attempt = attempt, .suspect = -1, .reason = -1, .next = run->first
    };
    vec_push(&batch->attempts, fresh);
    run->first = (uint32_t)batch->attempts.len;
    return &batch->attempts.ptr[batch->attempts.len - 1];
}

/* The trial goes to another state; what belonged to the old one is forgotten. */
static void move(struct run_change *run, enum trial_state state, const char *cause)
{
    run->moved = true;
    run->state = state;
    run->phase = PHASE_NONE;
    run->cause = cause;
    run->end = NULL;
    run->over = NULL;
    run->end_ms = 0;
}

/* A prefetched attempt waits at its agent for a slot: people see it as queued until its
 * program runs. */
static void note_assigned(struct run_change *run,
                          struct attempt_change *attempt,
                          const struct record *record)
{
    bool waits = record->as.assigned.prefetch;
    move(run, waits ? TRIAL_QUEUED : TRIAL_RUNNING, record->cause);
    run->phase = waits ? PHASE_NONE : PHASE_PREPARING;
    run->attempts = record->key.attempt;
    run->agent = record->as.assigned.agent;
    attempt->assigned = record;
}

static void note_ended(struct run_change *run,
                       struct attempt_change *attempt,
                       const struct record *record)
{
    const struct rec_ended *ended = &record->as.ended;
    attempt->ended = record;
    if (ended->fenced) {
        return;
    }
    move(run, ended->state, record->cause);
    run->phase = ended->standby ? PHASE_STANDBY : PHASE_NONE;
    run->end = ended;
    run->ended_attempt = record->key.attempt;
    if (ended->start_ms != 0 && run->start_ms == 0) {
        run->start_ms = ended->start_ms;
    }
    if (trial_state_is_final(ended->state)) {
        run->end_ms = ended->end_ms != 0 ? ended->end_ms : record->time.ms;
    }
}

static void note_attempt(struct run_change *run,
                         struct attempt_change *attempt,
                         const struct record *record)
{
    if (record->kind == REC_ASSIGNED) {
        note_assigned(run, attempt, record);
    } else if (record_amends_start(record)) {
        attempt->amended = record;
        run->rejoin = run->rejoin || record->as.started.resumed;
    } else if (record->kind == REC_STARTED) {
        move(run, TRIAL_RUNNING, record->cause);
        run->start_ms = run->start_ms != 0 ? run->start_ms : record->as.started.time_ms;
        attempt->started = record;
        run->rejoin = run->rejoin || record->as.started.resumed;
    } else if (record->kind == REC_STOP_REQUESTED) {
        attempt->reason = (int32_t)record->as.stop_requested.reason;
    } else if (record->kind == REC_REQUEUED) {
        move(run, TRIAL_QUEUED, record->cause);
        run->phase = PHASE_SUSPECT;
        attempt->suspect = 1;
    } else if (record->kind == REC_ADOPTED) {
        move(run, TRIAL_RUNNING, record->cause);
        attempt->suspect = 0;
    } else if (record->kind == REC_ENDED) {
        note_ended(run, attempt, record);
    }
}

/* Trials of the sweep that stood by are over: those of this batch, and those on disk.
 */
void runs_end_standby(struct store *store, uint32_t sweep)
{
    for (size_t i = 0; i < store->batch.runs.len; i++) {
        struct run_change *run = &store->batch.runs.ptr[i];
        run->phase = run->sweep == sweep && run->phase == PHASE_STANDBY ? PHASE_NONE
                                                                        : run->phase;
    }
    struct stmt *stmt =
        stmt_of(&store->db, SQL_RUNS_END_PHASE, sweeps_ref(store, sweep).run);
    bind_i64(stmt, PHASE_STANDBY);
    stmt_do(stmt);
}

void runs_note(struct batch *batch, const struct record *record)
{
    if (record->run_key == 0 || record->kind == REC_SWEEP_CREATED
        || record->kind == REC_SWEEP_STATE || record->kind == REC_SWEEP_EDITED) {
        return;
    }
    struct run_change *run = runs_change(batch, record->run_key);
    run->sweep = record->key.sweep;
    if (record->kind == REC_TRIAL_CREATED) {
        move(run, TRIAL_QUEUED, record->cause);
        run->created = record;
    } else if (record->kind == REC_TRIAL_STATE) {
        move(run, record->as.trial_state.state, record->cause);
        if (trial_state_is_final(run->state)) {
            run->end_ms = record->time.ms;
        }
        run->over =
            record->as.trial_state.runs.len > 0 ? &record->as.trial_state : NULL;
    } else if (record->kind == REC_EXCLUDED) {
        run->excluded = &record->as.excluded;
    } else if (record_replaces_member(record)) {
        run->replaced = record->cause;
    }
    if (record->key.attempt != 0) {
        struct attempt_change *attempt =
            attempt_change(batch, run, record->key.attempt);
        attempt->seq = MAX_OF(record->seq, attempt->seq);
        note_attempt(run, attempt, record);
    }
}

static void bind_i64_or_null(struct stmt *stmt, bool given, int64_t value)
{
    if (given) {
        bind_i64(stmt, value);
    } else {
        bind_null(stmt);
    }
}

/* has_value, value, step. */
static void bind_objective(struct stmt *stmt, const struct run_change *run)
{
    const struct rec_ended *end = run->end;
    bool has = run->over != NULL || (end != NULL && end->has_value);
    double value = run->over != NULL ? run->over->runs.value : has ? end->value : 0;
    int64_t step = run->over != NULL ? run->over->step : has ? end->step : 0;
    bind_i64(stmt, has ? 1 : 0);
    bind_f64(stmt, has ? value : (double)NAN);
    bind_i64_or_null(stmt, has, step);
}

/* The run that it is below. */
static uint64_t
parent_of(struct store *store, uint64_t sweep, const struct record *created)
{
    struct run_of of = run_of_number(created->key.trial);
    if (of.run == 1) {
        return sweep;
    }
    struct stmt *trial = stmt_of(&store->db, SQL_REF_NUMBER, sweep);
    bind_i64(trial, of.trial);
    return stmt_u64(trial);
}

static void insert_run(struct store *store, const struct run_change *run)
{
    const struct record *created = run->created;
    struct sweep_ref sweep = sweeps_ref(store, created->key.sweep);
    uint64_t parent = parent_of(store, sweep.run, created);
    struct run_of of = run_of_number(created->key.trial);
    uint8_t uuid[16];
    uuid_from_hex(created->as.trial_created.run_id.hex, uuid);
    struct stmt *stmt = stmt_of(&store->db, SQL_RUN_TRIAL_INSERT, run->run);
    bind_blob(stmt, uuid, sizeof uuid);
    bind_i64(stmt, sweep.experiment);
    bind_u64(stmt, parent);
    bind_i64(stmt, of.run == 1 ? RUN_TRIAL : RUN_REPEAT);
    bind_i64(stmt, of.run == 1 ? of.trial : of.run);
    bind_i64(stmt, (int64_t)runs_trial_status(run->state));
    bind_i64(stmt, (int64_t)run->state);
    bind_i64(stmt, (int64_t)run->phase);
    bind_i64(stmt, run->attempts);
    bind_i64_or_null(stmt, run->agent != 0, run->agent);
    bind_objective(stmt, run);
    bind_text(stmt, run->cause);
    bind_i64(stmt, created->time.ms);
    bind_i64_or_null(stmt, run->start_ms != 0, run->start_ms);
    bind_i64_or_null(stmt, run->end_ms != 0, run->end_ms);
    stmt_do(stmt);
    sweeps_place_artifacts(store, sweep, run->run);
    if (sweep.has_inputs) {
        stmt = stmt_of(&store->db, SQL_TRIAL_INPUTS_INSERT, run->run);
        bind_u64(stmt, sweep.run);
        stmt_do(stmt);
    }
    if (of.run > 1) {
        stmt_do(stmt_of(&store->db, SQL_RUN_REPEAT_NAME, run->run));
    }
}

static void update_run(struct store *store, const struct run_change *run)
{
    struct stmt *stmt = stmt_of(&store->db, SQL_RUN_TRIAL_UPDATE, run->run);
    bind_i64(stmt, (int64_t)runs_trial_status(run->state));
    bind_i64(stmt, (int64_t)run->state);
    bind_i64(stmt, (int64_t)run->phase);
    bind_i64(stmt, run->attempts);
    bind_i64_or_null(stmt, run->agent != 0, run->agent);
    bind_objective(stmt, run);
    bind_text(stmt, run->cause);
    bind_i64_or_null(stmt, run->start_ms != 0, run->start_ms);
    bind_i64_or_null(stmt, run->end_ms != 0, run->end_ms);
    stmt_do(stmt);
}

/* When the program started, as the end's report says, else as its start did; 0: it
 * never did or that is not known yet. */
static int64_t start_of(const struct attempt_change *attempt)
{
    int64_t reported = attempt->ended != NULL ? attempt->ended->as.ended.start_ms : 0;
    bool known = reported != 0 || attempt->started == NULL;
    return known ? reported : attempt->started->as.started.time_ms;
}

static void bind_resumed(struct stmt *stmt, const struct attempt_change *attempt)
{
    const struct record *started =
        attempt->amended != NULL ? attempt->amended : attempt->started;
    bool known = started != NULL;
    bind_i64_or_null(stmt, known, known ? continuation_of(started) : 0);
}

/* agent … resumed, the columns shared by the statements that insert an attempt. */
static void bind_attempt(struct stmt *stmt,
                         const struct run_change *run,
                         const struct attempt_change *attempt)
{
    const struct record *assigned = attempt->assigned;
    const struct record *started = attempt->started;
    bool given = assigned != NULL;
    bind_u64(stmt, run->run);
    bind_i64(stmt, attempt->attempt);
    bind_i64_or_null(stmt, given, given ? assigned->as.assigned.agent : 0);
    bind_i64_or_null(stmt, given, given ? (int64_t)assigned->as.assigned.boot : 0);
    bind_i64_or_null(stmt, given, given ? (int64_t)assigned->as.assigned.gpu_mask : 0);
    bind_i64_or_null(stmt, given, given && assigned->as.assigned.prefetch ? 1 : 0);
    bind_i64_or_null(stmt, given, given ? assigned->time.ms : 0);
    bind_i64_or_null(stmt, started != NULL,
                     started != NULL ? started->as.started.pid : 0);
    bind_u64(stmt, attempt->seq);
    bind_i64_or_null(stmt, attempt->suspect >= 0, attempt->suspect);
    bind_i64_or_null(stmt, attempt->reason >= 0, attempt->reason);
    int64_t start_ms = start_of(attempt);
    bind_i64_or_null(stmt, start_ms != 0, start_ms);
    bind_resumed(stmt, attempt);
}

/* end_ms … names_refused. Nobody saw how the program of a lost or withdrawn attempt
 * ended, nor one that was preempted before it started or along with the process that
 * watched it.
 */
static void bind_usage(struct stmt *stmt, const struct record *record)
{
    const struct rec_ended *ended = &record->as.ended;
    bool was_cut = ended->end == END_PREEMPTED
                   || (ended->end == END_CANCELLED && ended->start_ms != 0);
    bool unwatched = was_cut && ended->exit_status < 0 && ended->signal == 0;
    bool seen = ended->end != END_LOST && !unwatched;
    bind_i64(stmt, ended->end_ms != 0 ? ended->end_ms : record->time.ms);
    bind_i64_or_null(stmt, seen, ended->exit_status);
    bind_i64_or_null(stmt, seen, ended->signal);
    bind_i64_or_null(stmt, seen, (int64_t)ended->user_cpu_ms);
    bind_i64_or_null(stmt, seen, (int64_t)ended->system_cpu_ms);
    bind_i64_or_null(stmt, seen, (int64_t)ended->max_rss_bytes);
    bind_u64(stmt, ended->points_thinned);
    bind_u64(stmt, ended->names_refused);
}

/* Why it was given out as it was, unless its end says something. */
static const char *cause_of(const struct attempt_change *attempt)
{
    const char *cause = attempt->ended != NULL ? attempt->ended->cause : NULL;
    return cause == NULL && attempt->assigned != NULL ? attempt->assigned->cause
                                                      : cause;
}

static void bind_end(struct stmt *stmt, const struct attempt_change *attempt)
{
    const struct record *record = attempt->ended;
    bind_i64(stmt, (int64_t)record->as.ended.end);
    bind_i64(stmt, record->as.ended.fenced ? 1 : 0);
    bind_i64(stmt, record->as.ended.counts ? 1 : 0);
    bind_text(stmt, cause_of(attempt));
}

static void end_attempt(struct store *store,
                        const struct run_change *run,
                        const struct attempt_change *attempt)
{
    struct stmt *stmt = stmt_of(&store->db, SQL_ATTEMPT_END, run->run);
    const struct record *started = attempt->started;
    int64_t start_ms = start_of(attempt);
    bind_i64(stmt, attempt->attempt);
    bind_end(stmt, attempt);
    bind_i64_or_null(stmt, start_ms != 0, start_ms);
    bind_usage(stmt, attempt->ended);
    bind_u64(stmt, attempt->seq);
    bind_i64_or_null(stmt, started != NULL,
                     started != NULL ? started->as.started.pid : 0);
    bind_i64_or_null(stmt, attempt->reason >= 0, attempt->reason);
    bind_i64_or_null(stmt, attempt->suspect >= 0, attempt->suspect);
    bind_resumed(stmt, attempt);
    stmt_do(stmt);
}

static void write_attempt(struct store *store,
                          const struct run_change *run,
                          const struct attempt_change *attempt)
{
    if (attempt->ended != NULL && attempt->assigned == NULL) {
        end_attempt(store, run, attempt);
        return;
    }
    bool whole = attempt->ended != NULL;
    struct stmt *stmt =
        stmt_use(&store->db, whole ? SQL_ATTEMPT_INSERT_ENDED : SQL_ATTEMPT_PUT);
    bind_attempt(stmt, run, attempt);
    if (whole) {
        bind_end(stmt, attempt);
        bind_usage(stmt, attempt->ended);
    } else {
        bind_text(stmt, cause_of(attempt));
    }
    stmt_do(stmt);
}

/* What the trial came to besides the objective. */
static void write_results(struct store *store, const struct run_change *run)
{
    const struct rec_result *results = run->over != NULL  ? run->over->results
                                       : run->end != NULL ? run->end->results
                                                          : NULL;
    size_t len = run->over != NULL  ? run->over->results_len
                 : run->end != NULL ? run->end->results_len
                                    : 0;
    for (size_t i = 0; i < len; i++) {
        int64_t key = names_key(store, results[i].metric);
        struct stmt *stmt = stmt_of(&store->db, SQL_RESULT_PUT, run->run);
        bind_i64(stmt, key);
        bind_i64(stmt, results[i].read);
        bind_f64(stmt, results[i].value);
        stmt_do(stmt);
    }
}

static void write_exclusion(struct store *store, const struct run_change *run)
{
    struct stmt *stmt = stmt_of(&store->db, SQL_RUN_SET_PHASE, run->run);
    bind_i64(stmt, !run->excluded->undo     ? PHASE_EXCLUDED
                   : run->excluded->standby ? PHASE_STANDBY
                                            : PHASE_NONE);
    stmt_do(stmt);
}

static void write_run(struct store *store, const struct run_change *run)
{
    if (run->created != NULL) {
        insert_run(store, run);
    } else if (run->moved) {
        update_run(store, run);
    }
    if (run->over != NULL) {
        struct stmt *stmt = stmt_of(&store->db, SQL_REPEATS_PUT, run->run);
        bind_i64(stmt, run->over->runs.len);
        bind_f64(stmt, run->over->runs.spread);
        bind_f64(stmt, run->over->first);
        stmt_do(stmt);
    }
    if (run->excluded != NULL) {
        write_exclusion(store, run);
    }
    if (run->replaced != NULL) {
        struct stmt *stmt = stmt_of(&store->db, SQL_RUN_END_PHASE, run->run);
        bind_i64(stmt, PHASE_STANDBY);
        bind_text(stmt, run->replaced);
        stmt_do(stmt);
    }
    write_results(store, run);
    if (run->attempts > 1) {
        /* From now on the run's history is the new attempt's. */
        stmt_do(stmt_of(&store->db, SQL_LATEST_DELETE, run->run));
    }
    const struct attempt_change *all = store->batch.attempts.ptr;
    for (uint32_t i = run->first; i != 0; i = all[i - 1].next) {
        write_attempt(store, run, &all[i - 1]);
    }
}

void runs_revive(struct store *store, const struct record *record)
{
    static const enum sql_id steps[] = {
        SQL_REVIVE_ATTEMPT,  SQL_REVIVE_RUN,           SQL_WITHDRAW_ATTEMPTS,
        SQL_WITHDRAW_POINTS, SQL_WITHDRAW_KEEP_LOGGED, SQL_WITHDRAW_CHILDREN
    };
    for (size_t i = 0; i < ARRAY_LEN(steps); i++) {
        struct stmt *stmt = stmt_of(&store->db, steps[i], record->run_key);
        bind_i64(stmt, record->key.attempt);
        stmt_do(stmt);
    }
    stmt_do(stmt_of(&store->db, SQL_LATEST_DELETE, record->run_key));
    runs_change(&store->batch, record->run_key)->rejoin = true;
}

void runs_write(struct store *store)
{
    for (size_t i = 0; i < store->batch.runs.len && db_ok(&store->db); i++) {
        write_run(store, &store->batch.runs.ptr[i]);
    }
}

void runs_write_judged(struct store *store)
{
    for (size_t i = 0; i < store->batch.runs.len && db_ok(&store->db); i++) {
        const struct run_change *run = &store->batch.runs.ptr[i];
        if (run->over != NULL) {
            stmt_do(stmt_of(&store->db, SQL_LATEST_JUDGED, run->run));
            repeat_metrics_write(&store->db, run->run);
        }
        if (run->moved && run->state == TRIAL_FINISHED) {
            selected_values_write(&store->db, run->run);
        }
    }
}
