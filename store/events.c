/* SPDX-License-Identifier: Apache-2.0 */
/* events.c – records as rows of the event table, and back. One function for each kind
 * of record describes its layout, and serves both directions. New fields go to the end
 * of the blob, behind more(), where earlier versions do not look.
 *
 * A trial's run id is not kept here (core/ids.h derives it), nor are its parameters as
 * text (rows of `params`). */
#include <math.h>
#include <string.h>

#include "core/gpu_share.h"
#include "store/blob.h"
#include "store/events_internal.h"

enum event_flags {
    EVENT_MAXIMIZE = 1u << 0,
    EVENT_BY_USER = 1u << 1,
    EVENT_ENQUEUED = 1u << 2,
    EVENT_PREFETCH = 1u << 3,
    EVENT_COUNTS = 1u << 4,
    EVENT_FENCED = 1u << 5,
    EVENT_HAS_VALUE = 1u << 6,
    EVENT_DRAIN = 1u << 7,
    EVENT_CHECKPOINT = 1u << 8,
    EVENT_FRESH = 1u << 9,
    EVENT_RESUMED = 1u << 10,
    EVENT_BY_AGENT = 1u << 11,
    EVENT_UNPREPARED = 1u << 12,
    EVENT_JUDGED = 1u << 13,
    EVENT_GUESS = 1u << 15,
    EVENT_RELATED = 1u << 16,
    EVENT_NO_RETRY = 1u << 20,
    EVENT_EXCLUDE_AGENT = 1u << 21,
    EVENT_FAIL_SWEEP = 1u << 22,
    EVENT_BEGAN = 1u << 23,
    EVENT_STANDBY = 1u << 14,
    EVENT_STEPS_COUNTED = 1u << 24,
    EVENT_ADVANCED = 1u << 25,
    EVENT_FROM_SCRATCH = 1u << 26,
    EVENT_STOP_UNDONE = 1u << 28,
    EVENT_FILES_ONLY = 1u << 29,
    EVENT_LEARNED = 1u << 17,
    EVENT_GPU_OUT_OF_MEMORY = 1u << 18,
    EVENT_GPU_WAS_BUSY = 1u << 19,
    EVENT_OTHER_GPUS = 1u << 27,
    EVENT_SUBMITTED = 1u << 30,
    EVENT_HAS_STEPS = EVENT_SUBMITTED, /* no kind of record has two of these */
    EVENT_HAS_PROGRESS = EVENT_SUBMITTED,
    EVENT_GPU_WAS_SHARED = EVENT_GUESS, /* likewise */
    EVENT_GPU_WAS_SMALL = EVENT_RELATED,
    EVENT_VALIDATED = EVENT_ENQUEUED,
    EVENT_UNVALIDATED = EVENT_PREFETCH,
};

struct codec {
    bool reads;
    uint64_t columns[COL_VALUE]; /* by enum event_column */
    double value;                /* NaN: NULL */
    struct strbuf *out;
    struct blob_reader in;
    uint64_t wide; /* the last integer that was read, before it was narrowed */
    struct event_scratch *scratch;
};

static uint32_t flag(bool on, enum event_flags bit)
{
    return on ? (uint32_t)bit : 0;
}

/* A row that is read is corrupt unless the condition holds. */
static void require(struct codec *c, bool condition)
{
    c->in.bad = c->in.bad || (c->reads && !condition);
}

/* Each macro writes the field `f`, or sets it to what is read. They use the codec `c`.
 * An integer that does not fit its field makes the row corrupt. */
#define MOVE(f, get, put) (c->reads ? (void)((f) = (get)) : (void)(put))
#define NARROW(f, get)                                                                 \
    (c->wide = (uint64_t)(get), (f) = (typeof(f))c->wide,                              \
     require(c, (uint64_t)(f) == c->wide))
#define INTEGER(f, get, put) (c->reads ? NARROW(f, get) : (void)(put))

/* In a column: */
#define COLUMN(name, f)                                                                \
    INTEGER(f, c->columns[COL_##name], c->columns[COL_##name] = (uint64_t)(f))
#define ENUM(name, f, end) (COLUMN(name, f), require(c, c->columns[COL_##name] < (end)))
#define FLAG(name, f)                                                                  \
    MOVE(f, (c->columns[COL_FLAGS] & EVENT_##name) != 0,                               \
         c->columns[COL_FLAGS] |= flag(f, EVENT_##name))
#define VALUE(f) MOVE(f, c->value, c->value = (f))

/* Next in the blob: */
#define U64(f) INTEGER(f, blob_get_u64(&c->in), blob_put_u64(c->out, f))
#define I64(f) INTEGER(f, blob_get_i64(&c->in), blob_put_i64(c->out, f))
#define F64(f) MOVE(f, blob_get_f64(&c->in), blob_put_f64s(c->out, &(f), 1))
#define STR(f) MOVE(f, blob_get_str(&c->in), blob_put_str(c->out, f))

/* Whether an optional part follows; the writer knows it by `present`. */
static bool more(const struct codec *c, bool present)
{
    return c->reads ? c->in.at < c->in.len && !c->in.bad : present;
}

/* Earlier versions did not write it. */
static void late_str(struct codec *c, const char **text)
{
    if (more(c, true)) {
        STR(*text);
    }
}

static void
notes(struct codec *c, enum note_kind kind, const struct rec_note **ptr, size_t *len)
{
    COLUMN(NUMBER2, *len);
    for (size_t i = 0; i < *len && !c->in.bad; i++) {
        struct rec_note note = c->reads ? (struct rec_note){ .kind = kind } : (*ptr)[i];
        STR(note.name);
        STR(note.value);
        require(c, note.name != NULL && (kind == NOTE_TAG || note.value != NULL));
        if (c->reads) {
            vec_push(&c->scratch->tags, note);
            *ptr = c->scratch->tags.ptr;
        }
    }
}

/* To the end of the blob. */
static void results(struct codec *c, const struct rec_result **ptr, size_t *len)
{
    for (size_t i = 0; more(c, i < *len); i++) {
        struct rec_result result = c->reads ? (struct rec_result){} : (*ptr)[i];
        STR(result.metric);
        U64(result.read);
        F64(result.value);
        require(c, result.metric != NULL);
        if (c->reads) {
            vec_push(&c->scratch->results, result);
            *ptr = c->scratch->results.ptr;
            *len = i + 1;
        }
    }
}

/* max 0: to the end of the blob. */
static void point(struct codec *c, size_t max, const double **x, size_t *len)
{
    if (!c->reads) {
        blob_put_f64s(c->out, *x, *len);
        return;
    }
    while (more(c, true) && (max == 0 || c->scratch->x.len < max)) {
        vec_push(&c->scratch->x, blob_get_f64(&c->in));
    }
    *x = c->scratch->x.ptr;
    *len = c->scratch->x.len;
}

static void session(struct codec *c, struct rec_session *r)
{
    COLUMN(STATE, r->continues);
    COLUMN(NUMBER, r->jump_ms);
    COLUMN(NUMBER2, r->home);
    COLUMN(REASON, r->rules);
    FLAG(RESUMED, r->is_held);
}

static void sweep_created(struct codec *c, struct rec_sweep_created *r)
{
    const char *hex = r->run_id.hex;
    STR(hex);
    require(c, hex != NULL && run_id_is_valid(hex));
    if (c->reads && !c->in.bad) {
        memcpy(r->run_id.hex, hex, sizeof r->run_id.hex);
    }
    FLAG(MAXIMIZE, r->maximize);
    COLUMN(NUMBER, r->rules);
    STR(r->name);
    STR(r->metric);
    STR(r->text);
    STR(r->mlproject);
    STR(r->directory);
    notes(c, NOTE_TAG, &r->tags, &r->tags_len);
    late_str(c, &r->project);
    late_str(c, &r->user);
}

static void sweep_state(struct codec *c, struct rec_sweep_state *r)
{
    const char *cause = container_of(r, struct record, as.sweep_state)->cause;
    ENUM(STATE, r->state, SWEEP_STATE_NR);
    ENUM(REASON, r->end, SWEEP_END_NR);
    FLAG(BY_USER, r->by_user);
    FLAG(DRAIN, r->drain);
    /* Earlier versions kept how it ended in words only. */
    if (c->reads && r->state == SWEEP_FINISHED && r->end == SWEEP_END_NONE
        && cause != NULL) {
        r->end = sweep_end_of_text(cause);
    }
}

static void sweep_edited(struct codec *c, struct rec_sweep_edited *r)
{
    FLAG(LEARNED, r->learned);
    FLAG(SUBMITTED, r->submitted);
    COLUMN(NUMBER, r->revision);
    U64(r->cursor);
    U64(r->enqueued_used);
    STR(r->text);
    STR(r->mlproject);
    require(c, r->text != NULL && r->enqueued_used <= ENQUEUE_MAX);
    notes(c, NOTE_TAG, &r->tags, &r->tags_len);
    late_str(c, &r->project);
}

static void project(struct codec *c, struct rec_project *r)
{
    STR(r->project);
    notes(c, NOTE_TAG, &r->tags, &r->tags_len);
}

static void agent(struct codec *c, struct rec_agent *r)
{
    COLUMN(AGENT, r->agent);
    COLUMN(NUMBER, r->boot);
    COLUMN(NUMBER2, r->pid);
    COLUMN(REASON, r->cpus);
    COLUMN(STATE, r->pool_job);
    U64(r->slots);
    STR(r->id);
    STR(r->host);
    if (more(c, r->job != NULL)) {
        STR(r->job);
        STR(r->node);
        U64(r->gpus);
    }
}

static void progress(struct codec *c, struct budget_progress *r)
{
    size_t len = PROGRESS_RUNNING_MAX;
    while (len > 0 && r->running_ms[len - 1] == 0) {
        len--;
    }
    U64(r->slots);
    U64(r->begun);
    I64(r->clock_ms);
    U64(len);
    require(c, r->slots > 0 && len <= PROGRESS_RUNNING_MAX);
    for (size_t i = 0; i < len && !c->in.bad; i++) {
        U64(r->running_ms[i]);
    }
}

static void trial_created(struct codec *c, struct rec_trial_created *r)
{
    FLAG(ENQUEUED, r->enqueued);
    FLAG(BY_USER, r->by_user);
    FLAG(GUESS, r->guess);
    FLAG(RELATED, r->related);
    COLUMN(NUMBER, r->cursor);
    COLUMN(NUMBER2, r->history);
    COLUMN(STATE, r->source);
    bool has_progress = r->progress.slots != 0 && r->x_len > 0;
    FLAG(HAS_PROGRESS, has_progress);
    if (!has_progress) {
        point(c, 0, &r->x, &r->x_len);
        return;
    }
    /* The point stays first, where store/query/columns.c reads it, so its length is
     * last. */
    struct blob_reader tail = c->in;
    tail.at = tail.len >= sizeof(double) ? tail.len - sizeof(double) : 0;
    double len = c->reads ? blob_get_f64(&tail) : (double)r->x_len;
    require(c, len >= 1 && len <= PARAMS_MAX);
    point(c, len >= 1 && len <= PARAMS_MAX ? (size_t)len : 0, &r->x, &r->x_len);
    progress(c, &r->progress);
    F64(len);
}

static void assigned(struct codec *c, struct rec_assigned *r)
{
    struct rec_verdict *why = &r->promotion;
    COLUMN(AGENT, r->agent);
    COLUMN(NUMBER, r->boot);
    COLUMN(NUMBER2, r->gpu_mask);
    FLAG(PREFETCH, r->prefetch);
    FLAG(CHECKPOINT, r->checkpoint);
    FLAG(FRESH, r->fresh);
    if (more(c, r->revision != 1 || why->rule != NULL)) {
        U64(r->revision);
    } else {
        r->revision = 1;
    }
    require(c, r->revision <= REVISIONS_MAX);
    if (more(c, why->rule != NULL)) {
        STR(why->rule);
        I64(why->rung);
        I64(why->step);
        U64(why->compared);
        F64(why->value);
        F64(why->threshold);
    }
}

static void started(struct codec *c, struct rec_started *r)
{
    COLUMN(NUMBER, r->time_ms);
    COLUMN(NUMBER2, r->pid);
    FLAG(RESUMED, r->resumed);
    FLAG(CHECKPOINT, r->is_in_home);
}

static void stop_requested(struct codec *c, struct rec_stop_requested *r)
{
    struct rec_verdict *why = &r->verdict;
    ENUM(REASON, r->reason, STOP_REASON_NR);
    FLAG(BY_AGENT, r->by_agent);
    FLAG(JUDGED, r->judged);
    FLAG(NO_RETRY, r->is_alone);
    if (more(c, why->rule != NULL)) {
        COLUMN(NUMBER, why->step);
        COLUMN(NUMBER2, why->compared);
        VALUE(why->value);
        STR(why->rule);
        I64(why->rung);
        F64(why->threshold);
        why->has_forecast = more(c, why->has_forecast);
        if (why->has_forecast) {
            F64(why->forecast);
        }
    }
}

static void rung(struct codec *c, struct rec_rung *r)
{
    uint64_t key =
        (uint64_t)r->key.leaf << 32 | (uint64_t)r->key.bracket << 16 | r->key.number;
    COLUMN(NUMBER, r->step);
    COLUMN(NUMBER2, key);
    VALUE(r->value);
    FLAG(BY_AGENT, r->by_agent);
    r->key = (struct rung_key){ .leaf = (uint16_t)(key >> 32),
                                .bracket = (uint16_t)(key >> 16),
                                .number = (uint16_t)key };
}

static void
log_action(struct codec *c, unsigned *all, unsigned action, enum event_flags bit)
{
    if (c->reads) {
        *all |= (c->columns[COL_FLAGS] & bit) != 0 ? action : 0;
    } else {
        c->columns[COL_FLAGS] |= flag((*all & action) != 0, bit);
    }
}

static void ended(struct codec *c, struct rec_ended *r)
{
    ENUM(STATE, r->state, TRIAL_STATE_NR);
    ENUM(REASON, r->end, ATTEMPT_END_NR);
    FLAG(COUNTS, r->counts);
    FLAG(FENCED, r->fenced);
    FLAG(HAS_VALUE, r->has_value);
    FLAG(UNPREPARED, r->unprepared);
    FLAG(STANDBY, r->standby);
    FLAG(STEPS_COUNTED, r->steps_counted);
    FLAG(ADVANCED, r->advanced);
    FLAG(FILES_ONLY, r->files_only);
    FLAG(FROM_SCRATCH, r->from_scratch);
    FLAG(STOP_UNDONE, r->stop_undone);
    FLAG(VALIDATED, r->validated);
    FLAG(UNVALIDATED, r->unvalidated);
    log_action(c, &r->log_actions, LOG_NO_RETRY, EVENT_NO_RETRY);
    log_action(c, &r->log_actions, LOG_EXCLUDE_AGENT, EVENT_EXCLUDE_AGENT);
    log_action(c, &r->log_actions, LOG_FAIL_SWEEP, EVENT_FAIL_SWEEP);
    COLUMN(NUMBER, r->step);
    COLUMN(NUMBER2, r->exit_status);
    if (r->has_value) {
        VALUE(r->value);
    }
    U64(r->signal);
    I64(r->start_ms);
    I64(r->end_ms);
    U64(r->user_cpu_ms);
    U64(r->system_cpu_ms);
    U64(r->max_rss_bytes);
    U64(r->points_thinned);
    U64(r->names_refused);
    bool has_other_gpus = r->gpu_mask != 0;
    FLAG(GPU_OUT_OF_MEMORY, r->gpu_out_of_memory);
    FLAG(GPU_WAS_BUSY, r->gpu_was_busy);
    FLAG(GPU_WAS_SHARED, r->gpu_was_shared);
    FLAG(GPU_WAS_SMALL, r->gpu_was_small);
    FLAG(OTHER_GPUS, has_other_gpus);
    if (has_other_gpus) {
        U64(r->gpu_mask);
    }
    bool has_steps = r->steps.longest != 0;
    FLAG(HAS_STEPS, has_steps);
    if (has_steps) {
        I64(r->steps.first);
        I64(r->steps.last);
        I64(r->steps.longest);
        I64(r->steps.stall);
    }
    results(c, &r->results, &r->results_len);
}

static void prior(struct codec *c, struct rec_prior *r)
{
    /* The length is stored only if results follow the point. */
    size_t x_len = r->results_len > 0 ? r->x_len : 0;
    ENUM(STATE, r->state, TRIAL_STATE_NR);
    COLUMN(NUMBER, r->step);
    COLUMN(NUMBER2, x_len);
    VALUE(r->value);
    point(c, x_len, &r->x, &r->x_len);
    results(c, &r->results, &r->results_len);
}

static void trial_state(struct codec *c, struct rec_trial_state *r)
{
    ENUM(STATE, r->state, TRIAL_STATE_NR);
    FLAG(BY_USER, r->by_user);
    FLAG(FROM_SCRATCH, r->from_scratch);
    if (more(c, r->runs.len > 0)) {
        COLUMN(NUMBER, r->step);
        COLUMN(NUMBER2, r->runs.len);
        VALUE(r->runs.value);
        F64(r->runs.spread);
        F64(r->first);
        results(c, &r->results, &r->results_len);
    }
}

static void agent_state(struct codec *c, struct rec_agent_state *r)
{
    COLUMN(AGENT, r->agent);
    COLUMN(STATE, r->aside);
    FLAG(DRAIN, r->drained);
    FLAG(EXCLUDE_AGENT, r->drains_host);
}

static void adopted(struct codec *c, struct rec_adopted *r)
{
    FLAG(BEGAN, r->began);
    FLAG(RESUMED, r->was_lost);
}

static void taken(struct codec *c, struct rec_taken *r)
{
    notes(c, NOTE_TAKEN, &r->notes, &r->len);
}

static void artifacts_dropped(struct codec *c, struct rec_artifacts_dropped *r)
{
    COLUMN(NUMBER, r->keep);
    STR(r->path);
    require(c, r->path != NULL);
}

static void excluded(struct codec *c, struct rec_excluded *r)
{
    COLUMN(STATE, r->undo);
    COLUMN(NUMBER, r->continues);
    FLAG(STANDBY, r->standby);
}

static void population(struct codec *c, struct rec_population *r)
{
    ENUM(REASON, r->event, POPULATION_EVENT_NR);
    COLUMN(NUMBER, r->step);
    VALUE(r->value);
}

static void packing(struct codec *c, struct rec_packing *r)
{
    ENUM(REASON, r->limit, PACKING_LIMIT_NR);
    COLUMN(NUMBER, r->level);
    COLUMN(NUMBER2, r->gpu_gib);
    VALUE(r->gain);
    U64(r->from);
    require(c, r->level >= 1 && r->level <= GPU_LEVEL_MAX && r->from <= GPU_LEVEL_MAX);
}

static void model(struct codec *c, struct rec_model *r)
{
    COLUMN(NUMBER, r->trial);
    COLUMN(NUMBER2, r->version);
}

static void pool(struct codec *c, struct rec_pool *r)
{
    COLUMN(NUMBER, r->pool);
    COLUMN(NUMBER2, r->holder);
    COLUMN(STATE, r->stopped);
    FLAG(DRAIN, r->leaving);
    STR(r->text);
}

static void job(struct codec *c, struct rec_job *r)
{
    COLUMN(NUMBER, r->pool);
    COLUMN(NUMBER2, r->job);
    ENUM(STATE, r->state, JOB_STATE_NR);
    FLAG(BEGAN, r->spoke);
    U64(r->size.slots);
    U64(r->size.cpus);
    U64(r->size.gpus);
    U64(r->size.memory_bytes);
    STR(r->id);
    if (more(c, true)) {
        U64(r->size.nodes);
    }
    if (more(c, true)) {
        U64(r->size.gpu_share);
    }
}

#define KIND(kind, member)                                                             \
    case REC_##kind:                                                                   \
        member(c, &r->as.member);                                                      \
        return true

/* False for a kind that is not stored. */
static bool record_row(struct codec *c, struct record *r)
{
    COLUMN(TIME, r->time.ms);
    COLUMN(KIND, r->kind);
    COLUMN(SWEEP, r->key.sweep);
    COLUMN(TRIAL, r->key.trial);
    COLUMN(ATTEMPT, r->key.attempt);
    COLUMN(RUN, r->run_key);
    COLUMN(SEQ, r->seq);
    switch (r->kind) {
        KIND(SESSION, session);
        KIND(SWEEP_CREATED, sweep_created);
        KIND(SWEEP_STATE, sweep_state);
        KIND(SWEEP_EDITED, sweep_edited);
        KIND(PROJECT, project);
        KIND(AGENT, agent);
        KIND(TRIAL_CREATED, trial_created);
        KIND(ASSIGNED, assigned);
        KIND(STARTED, started);
        KIND(STOP_REQUESTED, stop_requested);
        KIND(RUNG, rung);
        KIND(PRIOR, prior);
        KIND(TRIAL_STATE, trial_state);
        KIND(AGENT_STATE, agent_state);
        KIND(ADOPTED, adopted);
        KIND(TAKEN, taken);
        KIND(ARTIFACTS_DROPPED, artifacts_dropped);
        KIND(MODEL, model);
        KIND(EXCLUDED, excluded);
        KIND(POPULATION, population);
        KIND(PACKING, packing);
        KIND(POOL, pool);
        KIND(JOB, job);
    case REC_ENDED:
    case REC_LATE_END:
        ended(c, &r->as.ended);
        return true;
    case REC_REQUEUED:
        return true;
    case REC_POINTS:
    case REC_FILES_RANKED:
    case REC_NOTES:
    case REC_LOG:
    case REC_MARK:
    case RECORD_KIND_NR:
        break;
    }
    return false;
}

static struct codec
encode(struct db *db, const struct record *record, struct strbuf *blob)
{
    struct codec c = { .value = (double)NAN, .out = blob };
    struct record copy = *record;
    strbuf_reset(c.out);
    bool known = record_row(&c, &copy);
    ASSERT(known);
    if (c.out->toobig) {
        db_fail(db, ERR_TOOBIG, "a record of kind %s is too large to store",
                record_kind_name(record->kind));
    }
    return c;
}

void events_rewrite(struct db *db, int64_t id, const struct record *record)
{
    AUTO_STRBUF struct strbuf blob = STRBUF_INIT(SIZE_MAX / 2);
    (void)encode(db, record, &blob);
    struct stmt *stmt = stmt_of(db, SQL_EVENT_SET_DATA, (uint64_t)id);
    bind_blob(stmt, blob.ptr, blob.len);
    stmt_do(stmt);
}

void events_insert(struct store *store, const struct record *record)
{
    const struct codec c = encode(&store->db, record, &store->batch.blob);
    struct stmt *stmt = stmt_use(&store->db, SQL_EVENT_INSERT);
    for (int i = COL_TIME; i < COL_VALUE; i++) {
        bind_u64(stmt, c.columns[i]);
    }
    bind_f64(stmt, c.value);
    bind_text(stmt, record->cause);
    if (c.out->len > 0) {
        bind_blob(stmt, c.out->ptr, c.out->len);
    } else {
        bind_null(stmt);
    }
    stmt_do(stmt);
}

bool events_next(struct stmt *row,
                 struct event_scratch *scratch,
                 struct record *record_out)
{
    if (!stmt_next(row)) {
        return false;
    }
    struct codec c = { .reads = true,
                       .value = col_f64(row, COL_VALUE),
                       .scratch = scratch };
    c.in.ptr = col_blob(row, COL_DATA, &c.in.len);
    for (int i = COL_TIME; i < COL_VALUE; i++) {
        c.columns[i] = col_u64(row, i);
    }
    memset(record_out, 0, sizeof *record_out);
    if (c.columns[COL_KIND] == EVENT_REGISTRY) { /* only for the query `events` */
        return true;
    }
    vec_reset(&scratch->x);
    vec_reset(&scratch->tags);
    vec_reset(&scratch->results);
    record_out->cause = col_text(row, COL_CAUSE);
    if (record_row(&c, record_out) && !c.in.bad) {
        return true;
    }
    db_fail(row->db, ERR_CORRUPT, "event %lld of the store cannot be read",
            (long long)col_i64(row, COL_ID));
    stmt_end(row);
    return false;
}

void event_scratch_fini(struct event_scratch *scratch)
{
    vec_fini(&scratch->x);
    vec_fini(&scratch->tags);
    vec_fini(&scratch->results);
}
