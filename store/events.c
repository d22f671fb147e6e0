/* SPDX-License-Identifier: Apache-2.0 */
/* events.c – records as rows of the event table, and back.
 *
 * Owns what the general columns mean for each kind:
 *
 *   kind            state        reason  number     number2      value  data
 *   SESSION         1: continues -       jump (ms)  home         -      -
 *   SWEEP_CREATED   -            -       rules      tags         -      strings
 *   SWEEP_STATE     sweep state  end     -          -            -      -
 *   SWEEP_EDITED    -            -       revision   tags         -      cursor, points
 *                                                                       used, strings
 *   PROJECT         -            -       -          tags         -      strings
 *   AGENT           -            -       boot       pid          -      slots, id, host
 *   TRIAL_CREATED   -            -       cursor     history      -      x (doubles)
 *   ASSIGNED        -            -       boot       gpu mask     -      revision,
 *                                                                       unless it is 1;
 *                                                                       of a trial that
 *                                                                       goes on: why
 *   STARTED         -            -       time (ms)  pid          -      -
 *   STOP_REQUESTED  -            reason  step       compared     value  rule, rung,
 *                                                                       threshold
 *   RUNG            -            -       step       rung key     value  -
 *   PRIOR           trial state  -       step       length of x  value  x (doubles),
 *                                                   with results        results
 *   ENDED           trial state  end     step       exit status  value  usage, results
 *   TRIAL_STATE     trial state  -       -          -            -      -; of a trial
 *                                                                       whose runs are
 *                                                                       over:
 *                                        step       runs         value  spread, first
 *   AGENT_STATE     1: aside     -       -          -            -      -
 *   TAKEN           -            -       -          parameters   -      strings
 *   MODEL           -            -       trial      version      -      -
 *   POOL            1: stopped   -       pool       -            -      text
 *   JOB             job state    -       pool       job          -      size, id
 *
 * A trial's run id is not kept here (core/ids.h derives it), nor are its parameters as
 * text (rows of `params`). Does not know runs or metrics.
 */
#include "store/store_internal.h"

#include <math.h>
#include <string.h>

#include "store/blob.h"
#include "store/events_internal.h"

/* The bits of rec_ended.log_actions. */
static const struct {
    enum log_action action;
    enum event_flags flag;
} log_flags[] = { { LOG_NO_RETRY, EVENT_NO_RETRY },
                  { LOG_EXCLUDE_AGENT, EVENT_EXCLUDE_AGENT },
                  { LOG_FAIL_SWEEP, EVENT_FAIL_SWEEP } };

static void put_tags(const struct rec_note *tags, size_t len, struct strbuf *blob)
{
    for (size_t i = 0; i < len; i++) {
        blob_put_str(blob, tags[i].name);
        blob_put_str(blob, tags[i].value);
    }
}

/* To the end of the blob, where earlier versions do not look. */
static void
put_results(const struct rec_result *results, size_t len, struct strbuf *blob)
{
    for (size_t i = 0; i < len; i++) {
        blob_put_str(blob, results[i].metric);
        blob_put_u64(blob, results[i].read);
        blob_put_f64s(blob, &results[i].value, 1);
    }
}

static void put_sweep(const struct rec_sweep_created *sweep,
                      struct event_row *row,
                      struct strbuf *blob)
{
    row->flags = flag(sweep->maximize, EVENT_MAXIMIZE);
    row->number = sweep->rules;
    row->number2 = sweep->tags_len;
    blob_put_str(blob, sweep->run_id.hex);
    blob_put_str(blob, sweep->name);
    blob_put_str(blob, sweep->metric);
    blob_put_str(blob, sweep->text);
    blob_put_str(blob, sweep->mlproject);
    blob_put_str(blob, sweep->directory);
    put_tags(sweep->tags, sweep->tags_len, blob);
    blob_put_str(blob, sweep->project);
    blob_put_str(blob, sweep->user);
}

static void put_edited(const struct rec_sweep_edited *edited,
                       struct event_row *row,
                       struct strbuf *blob)
{
    row->flags = flag(edited->learned, EVENT_LEARNED);
    row->number = edited->revision;
    row->number2 = edited->tags_len;
    blob_put_u64(blob, edited->cursor);
    blob_put_u64(blob, edited->enqueued_used);
    blob_put_str(blob, edited->text);
    blob_put_str(blob, edited->mlproject);
    put_tags(edited->tags, edited->tags_len, blob);
    blob_put_str(blob, edited->project);
}

static void
put_agent(const struct rec_agent *agent, struct event_row *row, struct strbuf *blob)
{
    row->agent = agent->agent;
    row->number = agent->boot;
    row->number2 = agent->pid;
    blob_put_u64(blob, agent->slots);
    blob_put_str(blob, agent->id);
    blob_put_str(blob, agent->host);
    if (agent->job != NULL) {
        blob_put_str(blob, agent->job);
        blob_put_str(blob, agent->node);
        blob_put_u64(blob, agent->gpus);
    }
}

static void
put_ended(const struct rec_ended *ended, struct event_row *row, struct strbuf *blob)
{
    row->state = (int64_t)ended->state;
    row->reason = (int64_t)ended->end;
    row->flags = flag(ended->counts, EVENT_COUNTS) | flag(ended->fenced, EVENT_FENCED)
                 | flag(ended->has_value, EVENT_HAS_VALUE)
                 | flag(ended->unprepared, EVENT_UNPREPARED)
                 | flag(ended->standby, EVENT_STANDBY)
                 | flag(ended->steps_counted, EVENT_STEPS_COUNTED)
                 | flag(ended->advanced, EVENT_ADVANCED)
                 | flag(ended->files_only, EVENT_FILES_ONLY)
                 | flag(ended->from_scratch, EVENT_FROM_SCRATCH)
                 | flag(ended->stop_undone, EVENT_STOP_UNDONE);
    for (size_t i = 0; i < ARRAY_LEN(log_flags); i++) {
        row->flags |=
            flag((ended->log_actions & log_flags[i].action) != 0, log_flags[i].flag);
    }
    row->number = (uint64_t)ended->step;
    row->number2 = (uint64_t)(int64_t)ended->exit_status;
    row->value = ended->has_value ? ended->value : (double)NAN;
    blob_put_u64(blob, ended->signal);
    blob_put_i64(blob, ended->start_ms);
    blob_put_i64(blob, ended->end_ms);
    blob_put_u64(blob, ended->user_cpu_ms);
    blob_put_u64(blob, ended->system_cpu_ms);
    blob_put_u64(blob, ended->max_rss_bytes);
    blob_put_u64(blob, ended->points_thinned);
    blob_put_u64(blob, ended->names_refused);
    put_results(ended->results, ended->results_len, blob);
}

static void
put_prior(const struct rec_prior *prior, struct event_row *row, struct strbuf *blob)
{
    row->state = (int64_t)prior->state;
    row->number = (uint64_t)prior->step;
    row->value = prior->value;
    row->number2 = prior->results_len > 0 ? prior->x_len : 0;
    blob_put_f64s(blob, prior->x, prior->x_len);
    put_results(prior->results, prior->results_len, blob);
}

static void put_assigned(const struct rec_assigned *assigned,
                         struct event_row *row,
                         struct strbuf *blob)
{
    row->agent = assigned->agent;
    row->flags = flag(assigned->prefetch, EVENT_PREFETCH)
                 | flag(assigned->checkpoint, EVENT_CHECKPOINT)
                 | flag(assigned->fresh, EVENT_FRESH);
    row->number = assigned->boot;
    row->number2 = assigned->gpu_mask;
    const struct rec_verdict *why = &assigned->promotion;
    if (assigned->revision != 1 || why->rule != NULL) {
        blob_put_u64(blob, assigned->revision);
    }
    if (why->rule != NULL) {
        blob_put_str(blob, why->rule);
        blob_put_i64(blob, why->rung);
        blob_put_i64(blob, why->step);
        blob_put_u64(blob, why->compared);
        blob_put_f64s(blob, (double[]){ why->value, why->threshold }, 2);
    }
}

static void put_dropped(const struct rec_artifacts_dropped *dropped,
                        struct event_row *row,
                        struct strbuf *blob)
{
    row->number = dropped->keep;
    blob_put_str(blob, dropped->path);
}

static void put_session(const struct rec_session *session, struct event_row *row)
{
    row->state = session->continues ? 1 : 0;
    row->number = (uint64_t)session->jump_ms;
    row->number2 = session->home;
}

static void put_late_project(const struct rec_project *late,
                             struct event_row *row,
                             struct strbuf *blob)
{
    row->number2 = late->tags_len;
    blob_put_str(blob, late->project);
    put_tags(late->tags, late->tags_len, blob);
}

static void put_sweep_state(const struct rec_sweep_state *to, struct event_row *row)
{
    row->state = (int64_t)to->state;
    row->reason = (int64_t)to->end;
    row->flags = flag(to->by_user, EVENT_BY_USER) | flag(to->drain, EVENT_DRAIN);
}

static void put_trial_state(const struct rec_trial_state *state,
                            struct event_row *row,
                            struct strbuf *blob)
{
    row->state = (int64_t)state->state;
    row->flags = flag(state->by_user, EVENT_BY_USER);
    if (state->runs.len > 0) {
        row->number = (uint64_t)state->step;
        row->number2 = state->runs.len;
        row->value = state->runs.value;
        blob_put_f64s(blob, (double[]){ state->runs.spread, state->first }, 2);
        put_results(state->results, state->results_len, blob);
    }
}

static void put_agent_state(const struct rec_agent_state *state, struct event_row *row)
{
    row->agent = state->agent;
    row->state = state->aside ? 1 : 0;
    row->flags = flag(state->drained, EVENT_DRAIN);
}

static void put_model(const struct rec_model *model, struct event_row *row)
{
    row->number = model->trial;
    row->number2 = (uint64_t)model->version;
}

static void put_started(const struct rec_started *started, struct event_row *row)
{
    row->number = (uint64_t)started->time_ms;
    row->number2 = started->pid;
    row->flags = flag(started->resumed, EVENT_RESUMED);
}

static void put_trial(const struct rec_trial_created *created,
                      struct event_row *row,
                      struct strbuf *blob)
{
    row->flags =
        flag(created->enqueued, EVENT_ENQUEUED) | flag(created->by_user, EVENT_BY_USER)
        | flag(created->guess, EVENT_GUESS) | flag(created->related, EVENT_RELATED);
    row->number = created->cursor;
    row->number2 = created->history;
    blob_put_f64s(blob, created->x, created->x_len);
}

/* Records of a sweep's file and project. */
static void
put_file(const struct record *record, struct event_row *row, struct strbuf *blob)
{
    if (record->kind == REC_SWEEP_CREATED) {
        put_sweep(&record->as.sweep_created, row, blob);
    } else if (record->kind == REC_SWEEP_EDITED) {
        put_edited(&record->as.sweep_edited, row, blob);
    } else {
        put_late_project(&record->as.project, row, blob);
    }
}

static void
put_body(const struct record *record, struct event_row *row, struct strbuf *blob)
{
    switch (record->kind) {
    case REC_SWEEP_STATE:
        put_sweep_state(&record->as.sweep_state, row);
        return;
    case REC_SWEEP_CREATED:
    case REC_SWEEP_EDITED:
    case REC_PROJECT:
        put_file(record, row, blob);
        return;
    case REC_AGENT:
        put_agent(&record->as.agent, row, blob);
        return;
    case REC_TRIAL_CREATED:
        put_trial(&record->as.trial_created, row, blob);
        return;
    case REC_ASSIGNED:
        put_assigned(&record->as.assigned, row, blob);
        return;
    case REC_STARTED:
        put_started(&record->as.started, row);
        return;
    case REC_STOP_REQUESTED:
        event_put_stop(&record->as.stop_requested, row, blob);
        return;
    case REC_RUNG:
        event_put_rung(&record->as.rung, row);
        return;
    case REC_ARTIFACTS_DROPPED:
        put_dropped(&record->as.artifacts_dropped, row, blob);
        return;
    case REC_ENDED:
    case REC_LATE_END:
        put_ended(&record->as.ended, row, blob);
        return;
    case REC_PRIOR:
        put_prior(&record->as.prior, row, blob);
        return;
    case REC_TRIAL_STATE:
        put_trial_state(&record->as.trial_state, row, blob);
        return;
    case REC_AGENT_STATE:
        put_agent_state(&record->as.agent_state, row);
        return;
    case REC_ADOPTED:
        row->flags = flag(record->as.adopted.began, EVENT_BEGAN);
        return;
    case REC_MODEL:
        put_model(&record->as.model, row);
        return;
    case REC_POOL:
    case REC_JOB:
        event_put_pool(record, row, blob);
        return;
    case REC_SESSION:
        put_session(&record->as.session, row);
        return;
    case REC_TAKEN:
        event_put_taken(&record->as.taken, row, blob);
        return;
    case REC_REQUEUED:
        return;
    case REC_POINTS:
    case REC_NOTES:
    case REC_LOG:
    case REC_MARK:
    case RECORD_KIND_NR:
        break;
    }
    UNREACHABLE();
}

void events_insert(struct store *store, const struct record *record)
{
    struct strbuf *blob = &store->batch.blob;
    struct event_row row = { .value = (double)NAN };
    strbuf_reset(blob);
    put_body(record, &row, blob);
    if (blob->toobig) {
        db_fail(&store->db, ERR_TOOBIG, "a record of kind %s is too large to store",
                record_kind_name(record->kind));
    }
    struct stmt *stmt = stmt_use(&store->db, SQL_EVENT_INSERT);
    bind_i64(stmt, record->time.ms);
    bind_i64(stmt, (int64_t)record->kind);
    bind_i64(stmt, record->key.sweep);
    bind_i64(stmt, record->key.trial);
    bind_i64(stmt, record->key.attempt);
    bind_u64(stmt, record->run_key);
    bind_u64(stmt, record->seq);
    bind_i64(stmt, row.agent);
    bind_i64(stmt, row.state);
    bind_i64(stmt, row.reason);
    bind_i64(stmt, row.flags);
    bind_u64(stmt, row.number);
    bind_u64(stmt, row.number2);
    bind_f64(stmt, row.value);
    bind_text(stmt, record->cause);
    if (blob->len > 0) {
        bind_blob(stmt, blob->ptr, blob->len);
    } else {
        bind_null(stmt);
    }
    stmt_do(stmt);
}

/* ---- reading ---- */

static void
get_tags(struct blob_reader *in, uint64_t len, struct event_scratch *scratch)
{
    vec_reset(&scratch->tags);
    for (uint64_t i = 0; i < len && !in->bad; i++) {
        struct rec_note tag = { .kind = NOTE_TAG };
        tag.name = blob_get_str(in);
        tag.value = blob_get_str(in);
        in->bad = in->bad || tag.name == NULL;
        vec_push(&scratch->tags, tag);
    }
}

/* All that is left of the blob. */
static void get_results(struct blob_reader *in, struct event_scratch *scratch)
{
    vec_reset(&scratch->results);
    while (in->at < in->len && !in->bad) {
        struct rec_result result = { .metric = blob_get_str(in) };
        result.read = (uint32_t)blob_get_u64(in);
        result.value = blob_get_f64(in);
        in->bad = in->bad || result.metric == NULL;
        vec_push(&scratch->results, result);
    }
}

/* Earlier versions did not write it. */
static const char *get_late_str(struct blob_reader *in)
{
    return in->at < in->len ? blob_get_str(in) : NULL;
}

static void get_sweep(struct stmt *row,
                      struct blob_reader *in,
                      struct event_scratch *scratch,
                      struct rec_sweep_created *out)
{
    const char *hex = blob_get_str(in);
    if (hex == NULL || !run_id_is_valid(hex)) {
        in->bad = true;
        return;
    }
    memcpy(out->run_id.hex, hex, sizeof out->run_id.hex);
    out->maximize = has_flag(row, EVENT_MAXIMIZE);
    out->rules = col_u32(row, COL_NUMBER);
    out->name = blob_get_str(in);
    out->metric = blob_get_str(in);
    out->text = blob_get_str(in);
    out->mlproject = blob_get_str(in);
    out->directory = blob_get_str(in);
    get_tags(in, col_u64(row, COL_NUMBER2), scratch);
    out->tags = scratch->tags.ptr;
    out->tags_len = scratch->tags.len;
    out->project = get_late_str(in);
    out->user = get_late_str(in);
}

/* Earlier versions kept how it ended in words only. */
static void get_agent_state(struct stmt *row, struct rec_agent_state *out)
{
    out->agent = col_u32(row, COL_AGENT);
    out->aside = col_u32(row, COL_STATE) == 1;
    out->drained = has_flag(row, EVENT_DRAIN);
}

static void get_sweep_state(struct stmt *row, struct record *out)
{
    struct rec_sweep_state *to = &out->as.sweep_state;
    to->state = (enum sweep_state)col_u32(row, COL_STATE);
    to->end = (enum sweep_end)col_u32(row, COL_REASON);
    if (to->state == SWEEP_FINISHED && to->end == SWEEP_END_NONE
        && out->cause != NULL) {
        to->end = sweep_end_of_text(out->cause);
    }
    to->by_user = has_flag(row, EVENT_BY_USER);
    to->drain = has_flag(row, EVENT_DRAIN);
}

static void get_edited(struct stmt *row,
                       struct blob_reader *in,
                       struct event_scratch *scratch,
                       struct rec_sweep_edited *out)
{
    out->learned = has_flag(row, EVENT_LEARNED);
    out->revision = col_u32(row, COL_NUMBER);
    out->cursor = blob_get_u64(in);
    uint64_t used = blob_get_u64(in);
    out->enqueued_used = (uint32_t)used;
    out->text = blob_get_str(in);
    out->mlproject = blob_get_str(in);
    in->bad = in->bad || out->text == NULL || used > ENQUEUE_MAX;
    get_tags(in, col_u64(row, COL_NUMBER2), scratch);
    out->tags = scratch->tags.ptr;
    out->tags_len = scratch->tags.len;
    out->project = get_late_str(in);
}

static void get_late_project(struct stmt *row,
                             struct blob_reader *in,
                             struct event_scratch *scratch,
                             struct rec_project *out)
{
    out->project = blob_get_str(in);
    get_tags(in, col_u64(row, COL_NUMBER2), scratch);
    out->tags = scratch->tags.ptr;
    out->tags_len = scratch->tags.len;
}

static void
get_assigned(struct stmt *row, struct blob_reader *in, struct rec_assigned *out)
{
    out->agent = col_u32(row, COL_AGENT);
    out->boot = col_u64(row, COL_NUMBER);
    out->gpu_mask = col_u64(row, COL_NUMBER2);
    out->prefetch = has_flag(row, EVENT_PREFETCH);
    out->checkpoint = has_flag(row, EVENT_CHECKPOINT);
    out->fresh = has_flag(row, EVENT_FRESH);
    uint64_t revision = in->len > 0 ? blob_get_u64(in) : 1;
    out->revision = (uint32_t)revision;
    in->bad = in->bad || revision > REVISIONS_MAX;
    if (in->at < in->len) {
        out->promotion.rule = blob_get_str(in);
        out->promotion.rung = (int32_t)blob_get_i64(in);
        out->promotion.step = blob_get_i64(in);
        out->promotion.compared = (uint32_t)blob_get_u64(in);
        out->promotion.value = blob_get_f64(in);
        out->promotion.threshold = blob_get_f64(in);
    }
}

static void get_agent(struct stmt *row, struct blob_reader *in, struct rec_agent *out)
{
    out->agent = col_u32(row, COL_AGENT);
    out->boot = col_u64(row, COL_NUMBER);
    out->pid = col_u32(row, COL_NUMBER2);
    out->slots = (uint32_t)blob_get_u64(in);
    out->id = blob_get_str(in);
    out->host = blob_get_str(in);
    if (in->at < in->len) {
        out->job = blob_get_str(in);
        out->node = blob_get_str(in);
        out->gpus = (uint32_t)blob_get_u64(in);
    }
}

/* max: so many; 0: all that there are. */
static void get_x(struct blob_reader *in, struct event_scratch *scratch, uint64_t max)
{
    vec_reset(&scratch->x);
    while (in->at < in->len && !in->bad && (max == 0 || scratch->x.len < max)) {
        vec_push(&scratch->x, blob_get_f64(in));
    }
}

static void get_trial(struct stmt *row,
                      struct blob_reader *in,
                      struct event_scratch *scratch,
                      struct rec_trial_created *out)
{
    get_x(in, scratch, 0);
    out->x = scratch->x.ptr;
    out->x_len = scratch->x.len;
    out->cursor = col_u64(row, COL_NUMBER);
    out->history = col_u64(row, COL_NUMBER2);
    out->enqueued = has_flag(row, EVENT_ENQUEUED);
    out->by_user = has_flag(row, EVENT_BY_USER);
    out->guess = has_flag(row, EVENT_GUESS);
    out->related = has_flag(row, EVENT_RELATED);
}

static void get_prior(struct stmt *row,
                      struct blob_reader *in,
                      struct event_scratch *scratch,
                      struct rec_prior *out)
{
    get_x(in, scratch, col_u64(row, COL_NUMBER2));
    get_results(in, scratch);
    out->x = scratch->x.ptr;
    out->x_len = scratch->x.len;
    out->results = scratch->results.ptr;
    out->results_len = scratch->results.len;
    uint32_t state = col_u32(row, COL_STATE);
    in->bad = in->bad || state >= TRIAL_STATE_NR;
    out->state = (enum trial_state)state;
    out->value = col_f64(row, COL_VALUE);
    out->step = col_i64(row, COL_NUMBER);
}

static void get_ended(struct stmt *row,
                      struct blob_reader *in,
                      struct event_scratch *scratch,
                      struct rec_ended *out)
{
    uint32_t state = col_u32(row, COL_STATE);
    uint32_t end = col_u32(row, COL_REASON);
    in->bad = in->bad || state >= TRIAL_STATE_NR || end >= ATTEMPT_END_NR;
    out->state = (enum trial_state)state;
    out->end = (enum attempt_end)end;
    out->counts = has_flag(row, EVENT_COUNTS);
    out->fenced = has_flag(row, EVENT_FENCED);
    out->unprepared = has_flag(row, EVENT_UNPREPARED);
    for (size_t i = 0; i < ARRAY_LEN(log_flags); i++) {
        bool set = has_flag(row, log_flags[i].flag);
        out->log_actions |= set ? (unsigned)log_flags[i].action : 0;
    }
    out->standby = has_flag(row, EVENT_STANDBY);
    out->steps_counted = has_flag(row, EVENT_STEPS_COUNTED);
    out->advanced = has_flag(row, EVENT_ADVANCED);
    out->files_only = has_flag(row, EVENT_FILES_ONLY);
    out->from_scratch = has_flag(row, EVENT_FROM_SCRATCH);
    out->stop_undone = has_flag(row, EVENT_STOP_UNDONE);
    out->has_value = has_flag(row, EVENT_HAS_VALUE);
    out->value = out->has_value ? col_f64(row, COL_VALUE) : 0;
    out->step = col_i64(row, COL_NUMBER);
    out->exit_status = (int32_t)col_i64(row, COL_NUMBER2);
    out->signal = (uint32_t)blob_get_u64(in);
    out->start_ms = blob_get_i64(in);
    out->end_ms = blob_get_i64(in);
    out->user_cpu_ms = blob_get_u64(in);
    out->system_cpu_ms = blob_get_u64(in);
    out->max_rss_bytes = blob_get_u64(in);
    out->points_thinned = blob_get_u64(in);
    out->names_refused = blob_get_u64(in);
    get_results(in, scratch);
    out->results = scratch->results.ptr;
    out->results_len = scratch->results.len;
}

static bool
get_dropped(struct stmt *row, struct blob_reader *in, struct rec_artifacts_dropped *out)
{
    out->keep = col_u32(row, COL_NUMBER);
    out->path = blob_get_str(in);
    return out->path != NULL;
}

static void get_model(struct stmt *row, struct rec_model *out)
{
    out->trial = col_u32(row, COL_NUMBER);
    out->version = col_i64(row, COL_NUMBER2);
}

static void get_started(struct stmt *row, struct rec_started *out)
{
    out->time_ms = col_i64(row, COL_NUMBER);
    out->pid = col_u32(row, COL_NUMBER2);
    out->resumed = has_flag(row, EVENT_RESUMED);
}

static void get_session(struct stmt *row, struct rec_session *out)
{
    out->continues = col_i64(row, COL_STATE) == 1;
    out->jump_ms = col_i64(row, COL_NUMBER);
    out->home = (uint64_t)col_i64(row, COL_NUMBER2);
}

static void get_trial_state(struct stmt *row,
                            struct blob_reader *in,
                            struct event_scratch *scratch,
                            struct rec_trial_state *out)
{
    out->state = (enum trial_state)col_u32(row, COL_STATE);
    out->by_user = has_flag(row, EVENT_BY_USER);
    if (in->len > 0) {
        out->step = col_i64(row, COL_NUMBER);
        out->runs.len = col_u32(row, COL_NUMBER2);
        out->runs.value = col_f64(row, COL_VALUE);
        out->runs.spread = blob_get_f64(in);
        out->first = blob_get_f64(in);
        get_results(in, scratch);
        out->results = scratch->results.ptr;
        out->results_len = scratch->results.len;
    }
}

static void get_file(struct stmt *row,
                     struct blob_reader *in,
                     struct event_scratch *scratch,
                     struct record *out)
{
    if (out->kind == REC_SWEEP_CREATED) {
        get_sweep(row, in, scratch, &out->as.sweep_created);
    } else if (out->kind == REC_SWEEP_EDITED) {
        get_edited(row, in, scratch, &out->as.sweep_edited);
    } else {
        get_late_project(row, in, scratch, &out->as.project);
    }
}

/* False when the kind is none that is stored. */
static bool get_body(struct stmt *row,
                     struct blob_reader *in,
                     struct event_scratch *scratch,
                     struct record *out)
{
    uint32_t state = col_u32(row, COL_STATE);
    switch (out->kind) {
    case REC_SWEEP_STATE:
        get_sweep_state(row, out);
        return state < SWEEP_STATE_NR && out->as.sweep_state.end < SWEEP_END_NR;
    case REC_SWEEP_CREATED:
    case REC_SWEEP_EDITED:
    case REC_PROJECT:
        get_file(row, in, scratch, out);
        return true;
    case REC_AGENT:
        get_agent(row, in, &out->as.agent);
        return true;
    case REC_TRIAL_CREATED:
        get_trial(row, in, scratch, &out->as.trial_created);
        return true;
    case REC_ASSIGNED:
        get_assigned(row, in, &out->as.assigned);
        return true;
    case REC_STARTED:
        get_started(row, &out->as.started);
        return true;
    case REC_STOP_REQUESTED:
        event_get_stop(row, in, &out->as.stop_requested);
        return col_u32(row, COL_REASON) < STOP_REASON_NR;
    case REC_RUNG:
        event_get_rung(row, &out->as.rung);
        return true;
    case REC_ARTIFACTS_DROPPED:
        return get_dropped(row, in, &out->as.artifacts_dropped);
    case REC_ENDED:
    case REC_LATE_END:
        get_ended(row, in, scratch, &out->as.ended);
        return true;
    case REC_TRIAL_STATE:
        get_trial_state(row, in, scratch, &out->as.trial_state);
        return state < TRIAL_STATE_NR;
    case REC_AGENT_STATE:
        get_agent_state(row, &out->as.agent_state);
        return state <= 1;
    case REC_PRIOR:
        get_prior(row, in, scratch, &out->as.prior);
        return true;
    case REC_ADOPTED:
        out->as.adopted.began = has_flag(row, EVENT_BEGAN);
        return true;
    case REC_MODEL:
        get_model(row, &out->as.model);
        return true;
    case REC_POOL:
    case REC_JOB:
        event_get_pool(row, in, out);
        return true;
    case REC_SESSION:
        get_session(row, &out->as.session);
        return true;
    case REC_TAKEN:
        event_get_taken(row, in, scratch, &out->as.taken);
        return true;
    case REC_REQUEUED:
        return true;
    case REC_POINTS:
    case REC_NOTES:
    case REC_LOG:
    case REC_MARK:
    case RECORD_KIND_NR:
        break;
    }
    return false;
}

bool events_next(struct stmt *row,
                 struct event_scratch *scratch,
                 struct record *record_out)
{
    struct blob_reader in = { 0 };
    if (!stmt_next(row)) {
        return false;
    }
    in.ptr = col_blob(row, COL_DATA, &in.len);
    int64_t kind = col_i64(row, COL_KIND);
    memset(record_out, 0, sizeof *record_out);
    if (kind == EVENT_REGISTRY) { /* only the query `events` selects these */
        return true;
    }
    bool known = kind >= REC_SESSION && kind < RECORD_KIND_NR;
    if (known) {
        record_out->kind = (enum record_kind)kind;
        record_out->time.ms = col_i64(row, COL_TIME);
        record_out->key.sweep = col_u32(row, COL_SWEEP);
        record_out->key.trial = col_u32(row, COL_TRIAL);
        record_out->key.attempt = col_u32(row, COL_ATTEMPT);
        record_out->run_key = col_u64(row, COL_RUN);
        record_out->seq = col_u64(row, COL_SEQ);
        record_out->cause = col_text(row, COL_CAUSE);
        known = get_body(row, &in, scratch, record_out);
    }
    if (!known || in.bad) {
        db_fail(row->db, ERR_CORRUPT, "event %lld of the store cannot be read",
                (long long)col_i64(row, COL_ID));
        stmt_end(row);
    }
    return known && !in.bad;
}

void event_scratch_fini(struct event_scratch *scratch)
{
    vec_fini(&scratch->x);
    vec_fini(&scratch->tags);
    vec_fini(&scratch->results);
}
