/* SPDX-License-Identifier: Apache-2.0 */
/* core_report.c – what an attempt has to say, until the coordinator has it on disk.
 *
 * Owns: the gathering of entries into reports, sequence numbers, which reports and
 * which pieces of logs are out, the credit windows, sending again (go-back-N). Knows:
 * nothing of an attempt's life but "ended". Does not know: bytes on disk or on the
 * wire; sizes are estimates that err upwards.
 *
 * Gathering: with nothing of the attempt unacknowledged an entry makes a report at once
 * ("started" alone lingers a moment for company); else entries gather until everything
 * before is acknowledged, the report is full, or AGENT_GATHER_MS have passed. Who says
 * something all the time gathers for AGENT_PACE_MS, and the same holds for its log. */
#include "agent/engine/agent_core_internal.h"

#include "agent/mirror/mirror.h"
#include "base/json.h"
#include "base/minmax.h"
#include "base/owned.h"
#include "core/entry.h"
#include "core/tracking/endpoint.h"

#include <string.h>

enum {
    BYTES_REPORT = 48,
    BYTES_STARTED = 16,
    BYTES_POINT = 24,
    BYTES_NOTE = 16,
    BYTES_FILE = 24,
    BYTES_ENDED = 80,
    BYTES_STOPPED = 48,
};

/* ---- gathering --------------------------------------------------------------------
 */

static uint64_t batch_entries(const struct batch *batch)
{
    return (uint64_t)batch->said.has_started + batch->own.point_name.len
           + batch->own.notes.len + (uint64_t)batch->said.has_ended;
}

static void entries_fini(struct agent_entries *own)
{
    vec_destroy_all(&own->texts, mem_free);
    vec_fini(&own->names);
    vec_fini(&own->point_name);
    vec_fini(&own->point_step);
    vec_fini(&own->point_time_ms);
    vec_fini(&own->point_value);
    vec_fini(&own->notes);
    vec_fini(&own->posted);
}

static void batch_fini(struct batch *batch)
{
    entries_fini(&batch->own);
    *batch = (struct batch){};
}

/* Takes the text, which lives as long as the report. */
static const char *batch_keep(struct batch *batch, char *text)
{
    if (text != NULL) {
        vec_push(&batch->own.texts, text);
    }
    return text;
}

/* Index of the name in the batch, added if new. Points of one line repeat in the same
 * order, so the search begins behind the last hit. */
static uint32_t batch_name(struct batch *batch, const char *name)
{
    size_t len = batch->own.names.len;
    for (size_t i = 0; i < len; i++) {
        size_t at = (batch->name_last + 1 + i) % len;
        if (strcmp(batch->own.names.ptr[at], name) == 0) {
            batch->name_last = at;
            return (uint32_t)at;
        }
    }
    vec_push(&batch->own.names, batch_keep(batch, mem_strdup(name)));
    batch->name_last = len;
    batch->bytes += strlen(name) + 3;
    return (uint32_t)len;
}

static bool batch_is_full(const struct batch *batch)
{
    return batch->own.point_name.len >= AGENT_REPORT_POINTS_MAX
           || batch->own.names.len >= AGENT_REPORT_NAMES_MAX
           || batch->own.notes.len >= AGENT_REPORT_NOTES_MAX
           || batch->bytes >= AGENT_REPORT_BYTES_MAX;
}

/* Moves the batch into a report of its own. */
static struct agent_report *batch_take(struct attempt *attempt)
{
    struct batch *batch = &attempt->batch;
    const struct agent_entries *own = &batch->own;
    struct agent_report *report = mem_alloc(sizeof *report);
    *report = (struct agent_report){ .said = batch->said,
                                     .run_id = attempt->run_id,
                                     .boot = attempt->boot,
                                     .own = *own };
    report->said.key = attempt->key;
    report->said.first_seq = attempt->next_seq;
    report->said.judged = attempt->limits.judged;
    report->said.points = (struct rec_points){ .len = own->point_name.len,
                                               .names = own->names.ptr,
                                               .names_len = own->names.len,
                                               .name = own->point_name.ptr,
                                               .step = own->point_step.ptr,
                                               .time_ms = own->point_time_ms.ptr,
                                               .value = own->point_value.ptr };
    report->said.notes = (struct rec_notes){ own->notes.ptr, own->notes.len };
    report->said.posted = own->posted.ptr;
    report->said.posted_len = own->posted.len;
    *batch = (struct batch){};
    return report;
}

void agent_report_destroy(struct agent_report *report)
{
    if (report != NULL) {
        entries_fini(&report->own);
        mem_free(report);
    }
}

/* ---- reports ----------------------------------------------------------------------
 */

static void sender_update(struct agent_core *core, struct attempt *attempt)
{
    bool wanted = attempt->next_send != NULL && core->session == SESSION_READY;
    bool linked = list_node_is_linked(&attempt->send_node);
    if (wanted && !linked) {
        list_add_tail(&core->senders, &attempt->send_node);
    } else if (!wanted && linked) {
        list_remove(&core->senders, &attempt->send_node);
    }
}

static void
unacked_add(struct agent_core *core, struct attempt *attempt, struct unacked *unacked)
{
    if (list_is_empty(&attempt->reports)) {
        attempt->silent_since = core->now.ns;
    }
    list_add_tail(&attempt->reports, &unacked->node);
    core->spool_bytes += unacked->bytes;
    if (attempt->next_send == NULL) {
        attempt->next_send = unacked;
    }
    sender_update(core, attempt);
}

void report_close(struct agent_core *core, struct attempt *attempt)
{
    struct batch *batch = &attempt->batch;
    /* Output may be read before the helper says that the program runs. "Started" is the
     * first entry all the same: what came before it would be an earlier attempt's. */
    bool early = !attempt->started && !batch->said.has_ended;
    attempt->flush_at = NEVER;
    if (batch_entries(batch) == 0 || early) {
        return;
    }
    struct unacked *unacked = mem_alloc(sizeof *unacked);
    unacked->id = ++core->spool_id_last;
    unacked->first_seq = attempt->next_seq;
    unacked->last_seq = attempt->next_seq + batch_entries(batch) - 1;
    unacked->bytes = batch->bytes + BYTES_REPORT;
    struct agent_effect *effect = core_effect(core, AGENT_FX_SPOOL_APPEND);
    effect->id = unacked->id;
    effect->as.report = batch_take(attempt);
    attempt->next_seq = unacked->last_seq + 1;
    unacked_add(core, attempt, unacked);
}

#define LONG_CURVE_POINTS 10000

enum pace_user {
    PACE_REPORT = 1,
    PACE_LOG = 2
};

/* Whether the attempt has its turn; if not, it is woken when it has. */
static bool
pace_passes(struct agent_core *core, struct attempt *attempt, enum pace_user user)
{
    int64_t now = core->now.ns;
    if (now <= attempt->turn_until && (attempt->turn_used & user) == 0) {
        attempt->turn_used |= user;
        return true;
    }
    /* Each report rewrites some pages of the store for each metric, and in a long curve
     * a single point is not urgent. */
    int64_t pace_ns =
        NS_PER_MS
        * (attempt->next_seq > LONG_CURVE_POINTS ? AGENT_GATHER_MS : AGENT_PACE_MS);
    int64_t next = attempt->paced - pace_ns * (AGENT_PACE_BURST - 1);
    if (next > now) {
        attempt->pace_at = next;
        core_arm(core, attempt);
        return false;
    }
    attempt->paced = (MAX_OF(attempt->paced, now)) + pace_ns;
    attempt->turn_until = now + NS_PER_MS * AGENT_PACE_TOGETHER_MS;
    attempt->turn_used = user;
    return true;
}

void report_consider(struct agent_core *core, struct attempt *attempt)
{
    struct batch *batch = &attempt->batch;
    if (batch_entries(batch) == 0) {
        return;
    }
    bool quiet = core->session == SESSION_READY && list_is_empty(&attempt->reports);
    bool alone = batch->said.has_started && batch_entries(batch) == 1;
    if (batch->said.has_ended || batch_is_full(batch)
        || (quiet && !alone && pace_passes(core, attempt, PACE_REPORT))) {
        report_close(core, attempt);
    } else if (attempt->flush_at == NEVER) {
        attempt->flush_at =
            core_in(core, quiet && alone ? AGENT_STARTED_LINGER_MS : AGENT_GATHER_MS);
    }
    core_arm(core, attempt);
}

void report_started(struct agent_core *core,
                    struct attempt *attempt,
                    const struct agent_ev_started *ev)
{
    attempt->batch.said.has_started = true;
    attempt->batch.said.started = (struct rec_started){ .time_ms = core->wall.ms,
                                                        .pid = ev->pid,
                                                        .resumed = ev->resumed,
                                                        .is_in_home = ev->is_in_home };
    attempt->batch.bytes += BYTES_STARTED;
    report_consider(core, attempt);
}

void report_point(struct agent_core *core,
                  struct attempt *attempt,
                  const struct agent_point *point)
{
    struct batch *batch = &attempt->batch;
    uint32_t name = batch_name(batch, point->name);
    vec_push(&batch->own.point_name, name);
    vec_push(&batch->own.point_step, point->step);
    vec_push(&batch->own.point_time_ms, point->time_ms);
    vec_push(&batch->own.point_value, point->value);
    batch->bytes += BYTES_POINT;
    if (batch_is_full(batch)) {
        report_close(core, attempt);
    }
}

void report_points(struct agent_core *core,
                   struct attempt *attempt,
                   const struct agent_ev_points *ev)
{
    for (size_t i = 0; i < ev->len; i++) {
        if (i + 1 == ev->len && ev->ticket != 0) {
            vec_push(&attempt->batch.own.posted, ev->ticket);
        }
        if (thin_passes(core, attempt, &ev->points[i], ev->flush)) {
            report_point(core, attempt, &ev->points[i]);
        }
    }
    if (ev->flush) {
        report_close(core, attempt);
    }
    report_consider(core, attempt);
    core_arm(core, attempt);
}

void on_posted(struct agent_core *core, const struct msg_posted *ev)
{
    struct attempt *attempt = attempt_by_key(core, ev->key);
    if (attempt == NULL || !attempt->started || attempt->forgotten
        || attempt->state == ATTEMPT_ENDED) {
        return; /* the coordinator sees that when it hears of the end */
    }
    const struct rec_points *from = &ev->points;
    AUTO_FREE struct agent_point *points = mem_alloc_array(from->len, sizeof *points);
    for (size_t i = 0; i < from->len; i++) {
        points[i] = (struct agent_point){ .name = from->names[from->name[i]],
                                          .step = from->step[i],
                                          .time_ms = from->time_ms[i],
                                          .value = from->value[i] };
    }
    struct agent_ev_points all = {
        .points = points, .len = from->len, .flush = true, .ticket = ev->ticket
    };
    limits_points(core, attempt, &all);
}

/* Takes the note's texts. */
static void note_add(struct batch *batch, enum note_kind kind, char *name, char *value)
{
    vec_push(&batch->own.notes,
             ((struct rec_note){ .kind = kind,
                                 .name = batch_keep(batch, name),
                                 .value = batch_keep(batch, value) }));
    batch->bytes += BYTES_NOTE + strlen(name) + strlen(value);
}

/* Who takes a note from a trial refuses what cannot be stored, or cuts it as MLflow
 * does; a rule of `on_log` and a run's name come here as they are. */
void report_note(struct agent_core *core,
                 struct attempt *attempt,
                 const struct agent_ev_note *ev)
{
    struct str name = str_from(ev->name);
    struct str value = str_from(ev->value);
    enum entry_kind kind = ev->kind == NOTE_TAG ? ENTRY_TAG : ENTRY_PARAM;
    if (ev->kind == NOTE_REQUEST || ev->kind == NOTE_TAKEN) {
        note_add(&attempt->batch, ev->kind, mem_strdup(ev->name),
                 mem_strdup(ev->value));
    } else {
        note_add(&attempt->batch, ev->kind, entry_name_mend(kind, name),
                 entry_value_mend(kind, value));
    }
    if (ev->kind != NOTE_TAKEN || batch_is_full(&attempt->batch)) {
        report_close(core, attempt);
    } else if (attempt->flush_at > core_in(core, AGENT_STARTED_LINGER_MS)) {
        /* A program asks for its parameters in a row, so one commit can hold them. */
        attempt->flush_at = core_in(core, AGENT_STARTED_LINGER_MS);
    }
    core_arm(core, attempt);
}

/* A file of another run comes to it by a request, as if its client had asked. */
static void
file_add(struct batch *batch, const struct agent_file *file, const char *run)
{
    batch->bytes += BYTES_FILE;
    if (run == NULL) {
        note_add(batch, NOTE_FILE, mem_strdup(file->path), mem_strdup(file->blob.hash));
        struct rec_note *note = &batch->own.notes.ptr[batch->own.notes.len - 1];
        note->size = file->blob.size;
        note->time_ms = file->time_ms;
        return;
    }
    AUTO_JSON json_t *request = json_object();
    json_put_str(request, "run_id", run);
    json_put_str(request, "path", file->path);
    json_put_str(request, "hash", file->blob.hash);
    json_put_i64(request, "size", (int64_t)file->blob.size);
    note_add(batch, NOTE_REQUEST, mem_strdup(endpoint_get(EP_ARTIFACT_KEEP)->name),
             mirror_note(request, file->time_ms, NULL));
}

void report_files(struct agent_core *core,
                  struct attempt *attempt,
                  const struct agent_ev_files *ev)
{
    for (size_t i = 0; i < ev->len; i++) {
        file_add(&attempt->batch, &ev->files[i], ev->run);
        if (batch_is_full(&attempt->batch)) {
            report_close(core, attempt);
        }
        blob_add(core, &ev->files[i], attempt->serial);
    }
    report_close(core, attempt); /* before the bytes are offered */
    core_arm(core, attempt);
}

void report_recovered(struct agent_core *core, const struct agent_ev_files *ev)
{
    const struct agent_recovered *of = ev->of;
    struct attempt *attempt = attempt_by_key(core, of->key);
    uint64_t packed = 0;
    if (!core_key_pack(of->key, &packed) || (ev->len == 0 && !of->complete)
        || (attempt != NULL && attempt->state != ATTEMPT_ENDED)) {
        return;
    }
    if (attempt == NULL) {
        attempt = attempt_create(core, of->key);
        attempt->boot = of->boot;
        attempt->run_id = of->run_id;
        attempt->state = ATTEMPT_ENDED;
        attempt->launched = true;
    }
    attempt->started = true;
    report_files(core, attempt, ev);
    if (of->complete) {
        report_note(core, attempt,
                    &(struct agent_ev_note){ NOTE_TAG, TAG_FILES_RECOVERED, "true" });
    }
}

void report_ended(struct agent_core *core,
                  struct attempt *attempt,
                  const struct ending *ending)
{
    struct batch *batch = &attempt->batch;
    const char *rule = ending->stopped_by.rule;
    ASSERT(!batch->said.has_ended);
    thin_release(core, attempt, true);
    batch->said.has_ended = true;
    batch->said.ended = ending->ended;
    batch->said.ended.end_ms = core->wall.ms;
    batch->said.ended.points_thinned = attempt->points_thinned;
    batch->said.cause = batch_keep(batch, ending->cause);
    batch->said.stopped_by = ending->stopped_by;
    batch->said.stopped_by.rule = batch_keep(batch, mem_strdup(rule));
    batch->bytes += BYTES_ENDED + (ending->cause != NULL ? strlen(ending->cause) : 0)
                    + (rule != NULL ? BYTES_STOPPED + strlen(rule) : 0);
    report_close(core, attempt);
    core_arm(core, attempt);
}

void report_restore(struct agent_core *core,
                    struct attempt *attempt,
                    const struct agent_ev_restored *ev)
{
    struct unacked *unacked = mem_alloc(sizeof *unacked);
    unacked->id = ev->id;
    unacked->first_seq = ev->first_seq;
    unacked->last_seq = ev->last_seq;
    unacked->bytes = ev->bytes;
    attempt->next_seq = ev->last_seq + 1;
    attempt->has_result |= ev->has_result;
    unacked_add(core, attempt, unacked);
}

/* ---- acknowledgement --------------------------------------------------------------
 */

/* Something is out: it must be acknowledged some day. */
static void resend_arm(struct agent_core *core, struct attempt *attempt, bool progress)
{
    struct list_node *first = list_first(&attempt->reports);
    bool out = attempt->log_sent > attempt->log_acked
               || (first != NULL && container_of(first, struct unacked, node)->sent);
    if (!out) {
        attempt->resend_at = NEVER;
    } else if (progress || attempt->resend_at == NEVER) {
        attempt->resend_at = core_in(core, AGENT_RESEND_MS);
    }
    core_arm(core, attempt);
}

static void
unacked_drop(struct agent_core *core, struct attempt *attempt, struct unacked *unacked)
{
    if (attempt->next_send == unacked) {
        struct list_node *next = list_next(&attempt->reports, &unacked->node);
        attempt->next_send =
            next != NULL ? container_of(next, struct unacked, node) : NULL;
    }
    list_remove(&attempt->reports, &unacked->node);
    core->spool_bytes -= unacked->bytes;
    if (unacked->sent) {
        core->inflight_bytes -= unacked->bytes;
    }
    core_effect(core, AGENT_FX_SPOOL_TRIM)->id = unacked->id;
    mem_free(unacked);
}

void report_ack(struct agent_core *core, struct attempt *attempt, uint64_t seq)
{
    bool progress = false;
    for (struct list_node *node = list_first(&attempt->reports); node != NULL;
         node = list_first(&attempt->reports)) {
        struct unacked *unacked = container_of(node, struct unacked, node);
        if (unacked->last_seq > seq) {
            break;
        }
        unacked_drop(core, attempt, unacked);
        progress = true;
    }
    if (seq > attempt->acked_seq && seq < attempt->next_seq) {
        attempt->acked_seq = seq;
    }
    sender_update(core, attempt);
    if (progress) {
        attempt->silent_since = core->now.ns;
        resend_arm(core, attempt, true);
        report_consider(core, attempt);
    }
}

void report_rewind(struct agent_core *core, struct attempt *attempt)
{
    LIST_FOREACH (node, &attempt->reports) {
        struct unacked *unacked = container_of(node, struct unacked, node);
        if (unacked->sent) {
            unacked->sent = false;
            core->inflight_bytes -= unacked->bytes;
        }
    }
    struct list_node *first = list_first(&attempt->reports);
    attempt->next_send =
        first != NULL ? container_of(first, struct unacked, node) : NULL;
    sender_update(core, attempt);
    resend_arm(core, attempt, false);
}

void report_drop_all(struct agent_core *core, struct attempt *attempt)
{
    for (struct list_node *node = list_first(&attempt->reports); node != NULL;
         node = list_first(&attempt->reports)) {
        unacked_drop(core, attempt, container_of(node, struct unacked, node));
    }
    batch_fini(&attempt->batch);
    sender_update(core, attempt);
    core->log_inflight_bytes -= attempt->log_sent - attempt->log_acked;
    attempt->log_size = 0;
    attempt->log_sent = 0;
    attempt->log_acked = 0;
    if (list_node_is_linked(&attempt->log_node)) {
        list_remove(&core->loggers, &attempt->log_node);
    }
    thin_drop(&attempt->thin);
    attempt->thin_at = NEVER;
    attempt->flush_at = NEVER;
    attempt->resend_at = NEVER;
    attempt->pace_at = NEVER;
}

uint64_t agent_core_reported(const struct agent_core *core, uint64_t serial)
{
    const struct attempt *attempt = map_u64_get(&core->by_serial, serial);
    return attempt != NULL ? attempt->next_seq - 1 : 0;
}

bool agent_core_is_ready(const struct agent_core *core)
{
    return core->session == SESSION_READY;
}

bool agent_core_has_heard(const struct agent_core *core, uint64_t serial, uint64_t seq)
{
    const struct attempt *attempt = map_u64_get(&core->by_serial, serial);
    return core->session == SESSION_READY
           && (attempt == NULL || attempt->acked_seq >= seq);
}

/* ---- logs -------------------------------------------------------------------------
 */

/* A piece goes out when nothing of this log is out, or when it is worth it. */
static void logger_update(struct agent_core *core, struct attempt *attempt)
{
    uint64_t waiting = attempt->log_size - attempt->log_sent;
    bool quiet = attempt->log_sent == attempt->log_acked;
    bool linked = list_node_is_linked(&attempt->log_node);
    bool wanted =
        core->session == SESSION_READY && waiting > 0
        && (waiting >= AGENT_LOG_PIECE_MAX / 4 || attempt->state == ATTEMPT_ENDED
            || (quiet && (linked || pace_passes(core, attempt, PACE_LOG))));
    if (wanted && !linked) {
        list_add_tail(&core->loggers, &attempt->log_node);
    } else if (!wanted && linked) {
        list_remove(&core->loggers, &attempt->log_node);
    }
}

void report_paced(struct agent_core *core, struct attempt *attempt)
{
    attempt->pace_at = NEVER;
    report_consider(core, attempt);
    logger_update(core, attempt);
}

void log_grew(struct agent_core *core, struct attempt *attempt, uint64_t size)
{
    if (size > attempt->log_size) {
        attempt->log_size = size;
    }
    logger_update(core, attempt);
}

void log_ack(struct agent_core *core, struct attempt *attempt, uint64_t offset)
{
    if (offset <= attempt->log_acked || offset > attempt->log_size) {
        return;
    }
    uint64_t out = attempt->log_sent - attempt->log_acked;
    attempt->log_acked = offset;
    if (attempt->log_sent < offset) {
        attempt->log_sent = offset;
    }
    core->log_inflight_bytes -= out;
    core->log_inflight_bytes += attempt->log_sent - attempt->log_acked;
    attempt->log_rewinds = 0;
    logger_update(core, attempt);
    resend_arm(core, attempt, true);
}

size_t agent_core_unsent_logs(const struct agent_core *core)
{
    size_t count = 0;
    size_t pos = 0;
    void *value = NULL;
    while (map_u64_next(&core->by_key, &pos, NULL, &value)) {
        const struct attempt *attempt = value;
        count += attempt->state == ATTEMPT_ENDED && list_is_empty(&attempt->reports);
    }
    return count;
}

void log_rewind(struct agent_core *core, struct attempt *attempt)
{
    core->log_inflight_bytes -= attempt->log_sent - attempt->log_acked;
    attempt->log_sent = attempt->log_acked;
    logger_update(core, attempt);
    resend_arm(core, attempt, false);
}

/* ---- sending ----------------------------------------------------------------------
 */

static void pump_reports(struct agent_core *core)
{
    while (!list_is_empty(&core->senders)) {
        struct list_node *node = list_first(&core->senders);
        struct attempt *attempt = container_of(node, struct attempt, send_node);
        struct unacked *unacked = attempt->next_send;
        if (core->inflight_bytes > 0
            && core->inflight_bytes + unacked->bytes > core->window_bytes) {
            return;
        }
        list_remove(&core->senders, node);
        core_effect(core, AGENT_FX_REPORT_SEND)->id = unacked->id;
        unacked->sent = true;
        core->inflight_bytes += unacked->bytes;
        struct list_node *next = list_next(&attempt->reports, &unacked->node);
        attempt->next_send =
            next != NULL ? container_of(next, struct unacked, node) : NULL;
        sender_update(core, attempt);
        resend_arm(core, attempt, false);
        core_said(core);
    }
}

static void pump_logs(struct agent_core *core)
{
    while (!list_is_empty(&core->loggers)) {
        if (core->log_inflight_bytes >= core->log_window_bytes) {
            return;
        }
        uint64_t room = core->log_window_bytes - core->log_inflight_bytes;
        struct list_node *node = list_first(&core->loggers);
        struct attempt *attempt = container_of(node, struct attempt, log_node);
        uint64_t len = attempt->log_size - attempt->log_sent;
        len = MIN_OF(len, AGENT_LOG_PIECE_MAX);
        len = MIN_OF(len, room);
        struct agent_effect *effect = core_effect(core, AGENT_FX_LOG_SEND);
        effect->serial = attempt->serial;
        effect->key = attempt->key;
        effect->as.log_send.run_id = attempt->run_id;
        effect->as.log_send.offset = attempt->log_sent;
        effect->as.log_send.len = (size_t)len;
        attempt->log_sent += len;
        core->log_inflight_bytes += len;
        list_remove(&core->loggers, node);
        logger_update(core, attempt);
        resend_arm(core, attempt, false);
        core_said(core);
    }
}

void report_pump(struct agent_core *core)
{
    if (core->session == SESSION_READY) {
        pump_reports(core);
        pump_logs(core);
    }
}

void agent_core_each_log(const struct agent_core *core,
                         void (*fn)(void *ctx, const struct agent_log *log),
                         void *ctx)
{
    size_t pos = 0;
    void *value = NULL;
    while (map_u64_next(&core->by_key, &pos, NULL, &value)) {
        const struct attempt *attempt = value;
        struct agent_log log = { .serial = attempt->serial,
                                 .key = attempt->key,
                                 .run_id = attempt->run_id,
                                 .acked = attempt->log_acked,
                                 .size = attempt->log_size };
        fn(ctx, &log);
    }
}
