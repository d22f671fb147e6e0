/* SPDX-License-Identifier: Apache-2.0 */
/* report.c – encodes and decodes a report, and checks the limits on what an agent may
 * report. The codec has already checked structure and UTF-8.
 *
 * The envelope and body are on the stack. Data is borrowed where possible, and what
 * must be converted goes into reused vectors. */
#include "proto/wire/wire.h"

#include "core/entry.h"
#include "core/suggest/suggest.h"
#include "core/tracking/endpoint.h"

/* ---- started ---- */

#define STARTED_FIELDS(X)                                                              \
    X(ALWAYS, time_ms)                                                                 \
    X(ALWAYS, pid)                                                                     \
    X(ALWAYS, resumed)                                                                 \
    X(IF_SET, is_in_home)

static void started_write(Winnow__Started *to, const struct rec_started *from)
{
    winnow__started__init(to);
    WIRE_WRITE(STARTED_FIELDS, to, from);
}

static struct rec_started started_read(const Winnow__Started *from)
{
    struct rec_started out = {};
    WIRE_READ(STARTED_FIELDS, &out, from);
    return out;
}

/* ---- points ---- */

/* Times become offsets in `offsets`. */
static void
points_write(Winnow__Report *to, const struct rec_points *from, int64_t *offsets)
{
    if (from->len == 0) {
        return;
    }
    WIRE_PUT(to, time_base_ms, from->time_ms[0]);
    for (size_t i = 0; i < from->len; i++) {
        offsets[i] = from->time_ms[i] - from->time_ms[0];
    }
    to->names = unconst(from->names);
    to->n_names = from->names_len;
    to->point_name = unconst(from->name);
    to->n_point_name = from->len;
    to->point_step = unconst(from->step);
    to->n_point_step = from->len;
    to->point_time_ms = offsets;
    to->n_point_time_ms = from->len;
    to->point_value = unconst(from->value);
    to->n_point_value = from->len;
}

/* An agent has taken the entry already, and a refusal would only come again and again:
 * so the nearest that can be stored is. Agents of the same version say nothing of the
 * kind. */
static const char *
name_read(struct wire_memory *memory, enum entry_kind kind, const char *name)
{
    struct str text = str_from(name);
    return entry_name_fault(kind, text) == NULL
               ? name
               : wire_keep(memory, entry_name_mend(kind, text));
}

static const char *
value_read(struct wire_memory *memory, enum entry_kind kind, const char *value)
{
    struct str text = str_from(value);
    return value != NULL && entry_value_fault(kind, text) == NULL
               ? value
               : wire_keep(memory, entry_value_mend(kind, text));
}

static enum err_code points_read(struct wire_memory *memory,
                                 const Winnow__Report *from,
                                 struct rec_points *out,
                                 struct err *err)
{
    size_t len = from->n_point_value;
    if (from->n_point_name != len || from->n_point_step != len
        || from->n_point_time_ms != len) {
        return err_set(err, ERR_INVALID, "the columns of the points differ in length");
    }
    for (size_t i = 0; i < from->n_names; i++) {
        from->names[i] = unconst(name_read(memory, ENTRY_METRIC, from->names[i]));
    }
    vec_reset(&memory->times);
    vec_reserve(&memory->times, len);
    for (size_t i = 0; i < len; i++) {
        if (from->point_name[i] >= from->n_names) {
            return err_set(err, ERR_INVALID, "point %zu has no name", i);
        }
        vec_push(&memory->times,
                 num_add_sat_i64(from->time_base_ms, from->point_time_ms[i]));
    }
    *out = (struct rec_points){ .len = len,
                                .names = (const char *const *)from->names,
                                .names_len = from->n_names,
                                .name = from->point_name,
                                .step = from->point_step,
                                .time_ms = memory->times.ptr,
                                .value = from->point_value };
    return ERR_OK;
}

/* ---- notes ---- */

static void note_write(Winnow__Note *to, const struct rec_note *from)
{
    winnow__note__init(to);
    WIRE_PUT(to, kind, (uint32_t)from->kind);
    to->name = unconst(from->name);
    to->value = unconst(from->value);
    if (from->kind == NOTE_FILE) {
        WIRE_PUT(to, size, from->size);
        WIRE_PUT(to, time_ms, from->time_ms);
    }
}

/* The store validates the request's content, as it does for other clients. */
static enum err_code
request_read(const Winnow__Note *from, struct rec_note *out, struct err *err)
{
    if (from->name == NULL || endpoint_named(from->name) == EP_NR
        || from->value == NULL) {
        return err_set(err, ERR_INVALID, "no endpoint '%.64s'",
                       from->name != NULL ? from->name : "");
    }
    *out = (struct rec_note){ .kind = NOTE_REQUEST,
                              .name = from->name,
                              .value = from->value };
    return ERR_OK;
}

static enum err_code
file_read(const Winnow__Note *from, struct rec_note *out, struct err *err)
{
    const char *fault = entry_name_fault(ENTRY_FILE, str_from(from->name));
    if (fault != NULL) {
        return err_set(err, ERR_INVALID, "artifact '%.64s' %s",
                       from->name != NULL ? from->name : "", fault);
    }
    if (!wire_is_hash(from->value) || from->size > INT64_MAX) {
        return err_set(err, ERR_INVALID, "artifact '%.64s' has no hash", from->name);
    }
    *out = (struct rec_note){ .kind = NOTE_FILE,
                              .name = from->name,
                              .value = from->value,
                              .size = from->size,
                              .time_ms = from->time_ms };
    return ERR_OK;
}

static enum err_code
taken_read(const Winnow__Note *from, struct rec_note *out, struct err *err)
{
    struct space *space = NULL;
    double v = 0.0;
    if (from->name == NULL || from->value == NULL) {
        return err_set(err, ERR_INVALID, "a taken parameter has no name or no value");
    }
    enum err_code code = taken_parse(from->name, from->value, &space, &v, err);
    space_destroy(space);
    *out = (struct rec_note){ .kind = NOTE_TAKEN,
                              .name = from->name,
                              .value = from->value };
    return code;
}

static struct rec_note
text_read(struct wire_memory *memory, const Winnow__Note *from, enum note_kind kind)
{
    enum entry_kind entry = kind == NOTE_TAG ? ENTRY_TAG : ENTRY_PARAM;
    return (struct rec_note){ .kind = kind,
                              .name = name_read(memory, entry, from->name),
                              .value = value_read(memory, entry, from->value) };
}

static enum err_code note_read(struct wire_memory *memory,
                               const Winnow__Note *from,
                               struct rec_note *out,
                               struct err *err)
{
    switch (from->kind) {
    case NOTE_PARAM:
    case NOTE_TAG:
        *out = text_read(memory, from, (enum note_kind)from->kind);
        return ERR_OK;
    case NOTE_FILE:
        return file_read(from, out, err);
    case NOTE_REQUEST:
        return request_read(from, out, err);
    case NOTE_TAKEN:
        return taken_read(from, out, err);
    default: /* a number from outside */
        return err_set(err, ERR_INVALID, "note of unknown kind %u", from->kind);
    }
}

/* A note that cannot be stored leaves a tag that says so: its number in the row of
 * entries must be taken, or everything behind it would wait for ever. */
static void notes_read(struct wire_memory *memory,
                       const Winnow__Report *from,
                       struct rec_notes *out)
{
    vec_reset(&memory->notes);
    for (size_t i = 0; i < from->n_notes; i++) {
        struct rec_note note = {};
        struct err err = {};
        if (note_read(memory, from->notes[i], &note, &err) != ERR_OK) {
            note = (struct rec_note){ .kind = NOTE_TAG,
                                      .name = TAG_REFUSED,
                                      .value = wire_keep(memory, mem_strdup(err.msg)) };
        }
        vec_push(&memory->notes, note);
    }
    *out = (struct rec_notes){ .notes = memory->notes.ptr, .len = memory->notes.len };
}

/* ---- the end ---- */

#define ENDED_FIELDS(X)                                                                \
    X(ALWAYS, exit_status)                                                             \
    X(ALWAYS, signal)                                                                  \
    X(ALWAYS, user_cpu_ms)                                                             \
    X(ALWAYS, system_cpu_ms)                                                           \
    X(ALWAYS, max_rss_bytes)                                                           \
    X(ALWAYS, points_thinned)                                                          \
    X(ALWAYS, names_refused)                                                           \
    X(IF_SET, unprepared)                                                              \
    X(IF_SET, checkpoint_changed)                                                      \
    X(IF_SET, steps_counted)                                                           \
    X(IF_SET, validated)                                                               \
    X(IF_SET, unvalidated)                                                             \
    X(IF_SET, gpu_out_of_memory)                                                       \
    X(IF_SET, gpu_was_busy)                                                            \
    X(IF_SET, gpu_mask)                                                                \
    X(IF_SET, unsaved_step)                                                            \
    X(IF_SET, whole_job)

static void ended_write(Winnow__Ended *to, const struct report *report)
{
    const struct rec_ended *from = &report->ended;
    winnow__ended__init(to);
    WIRE_PUT(to, end, (uint32_t)from->end);
    WIRE_PUT(to, time_ms, from->end_ms);
    WIRE_WRITE(ENDED_FIELDS, to, from);
    to->cause = unconst(report->cause);
    if (from->log_actions != 0) {
        WIRE_PUT(to, log_actions, from->log_actions);
    }
}

static enum err_code
ended_read(const Winnow__Ended *from, struct rec_ended *out, struct err *err)
{
    if (from->end <= END_NONE || from->end >= ATTEMPT_END_NR) {
        return err_set(err, ERR_INVALID, "unknown end %u", from->end);
    }
    *out = (struct rec_ended){ .end = (enum attempt_end)from->end,
                               .end_ms = from->time_ms,
                               .log_actions = from->log_actions & LOG_ACTIONS_OF_ENDS };
    WIRE_READ(ENDED_FIELDS, out, from);
    return ERR_OK;
}

#define STOPPED_FIELDS(X)                                                              \
    X(TEXT, rule)                                                                      \
    X(ALWAYS, rung)                                                                    \
    X(ALWAYS, step)                                                                    \
    X(ALWAYS, value)                                                                   \
    X(ALWAYS, threshold)

static void stopped_write(Winnow__StoppedBy *to, const struct rec_verdict *from)
{
    winnow__stopped_by__init(to);
    WIRE_WRITE(STOPPED_FIELDS, to, from);
}

static enum err_code
stopped_read(const Winnow__StoppedBy *from, struct rec_verdict *out, struct err *err)
{
    if (!wire_text_within(from->rule, 1, NAME_BYTES_MAX)
        || !wire_is_plain(from->rule)) {
        return err_set(err, ERR_INVALID, "a rule's name must have 1 to %d characters",
                       NAME_BYTES_MAX);
    }
    *out = (struct rec_verdict){};
    WIRE_READ(STOPPED_FIELDS, out, from);
    return ERR_OK;
}

/* ---- the message ---- */

enum err_code wire_pack_report(const struct report *report,
                               uint8_t **data_out,
                               size_t *len_out,
                               struct err *err)
{
    Winnow__Envelope env;
    Winnow__Report message;
    Winnow__AttemptKey key;
    Winnow__Started started;
    Winnow__Ended ended;
    Winnow__StoppedBy stopped_by;
    size_t notes_len = report->notes.len;
    AUTO_FREE int64_t *offsets = mem_alloc_array(report->points.len, sizeof *offsets);
    AUTO_FREE Winnow__Note *notes = mem_alloc_array(notes_len, sizeof *notes);
    AUTO_FREE Winnow__Note **list = mem_alloc_array(notes_len, sizeof(void *));
    codec_init_report(&env, &message);
    message.key = wire_key_write(&key, report->key);
    WIRE_PUT(&message, first_seq, report->first_seq);
    if (report->has_started) {
        started_write(&started, &report->started);
        message.started = &started;
    }
    points_write(&message, &report->points, offsets);
    for (size_t i = 0; i < notes_len; i++) {
        note_write(&notes[i], &report->notes.notes[i]);
        list[i] = &notes[i];
    }
    message.notes = list;
    message.n_notes = notes_len;
    if (report->has_ended) {
        ended_write(&ended, report);
        message.ended = &ended;
    }
    if (report->has_ended && report->stopped_by.rule != NULL) {
        stopped_write(&stopped_by, &report->stopped_by);
        ended.stopped_by = &stopped_by;
    }
    message.posted = unconst(report->posted);
    message.n_posted = report->posted_len;
    if (report->judged) {
        WIRE_PUT(&message, judged, 1);
    }
    return codec_pack(&env, data_out, len_out, err);
}

static enum err_code end_read(struct wire_memory *memory,
                              const Winnow__Ended *from,
                              struct report *out,
                              struct err *err)
{
    out->has_ended = true;
    out->cause = wire_cause_read(memory, from->cause);
    enum err_code code = ended_read(from, &out->ended, err);
    return code == ERR_OK && from->stopped_by != NULL
               ? stopped_read(from->stopped_by, &out->stopped_by, err)
               : code;
}

enum err_code wire_read_report(struct wire_memory *memory,
                               const Winnow__Report *from,
                               struct report *out,
                               struct err *err)
{
    wire_release(memory);
    *out = (struct report){ .first_seq = from->first_seq,
                            .judged = from->judged != 0,
                            .posted = from->posted,
                            .posted_len = from->n_posted };
    enum err_code code = wire_key_read(from->key, &out->key, err);
    if (code == ERR_OK && from->first_seq == 0) {
        code = err_set(err, ERR_INVALID, "entries are numbered from 1");
    }
    if (code == ERR_OK) {
        code = points_read(memory, from, &out->points, err);
    }
    if (code == ERR_OK) {
        notes_read(memory, from, &out->notes);
    }
    if (code == ERR_OK && from->ended != NULL) {
        code = end_read(memory, from->ended, out, err);
    }
    if (code == ERR_OK && from->started != NULL) {
        out->has_started = true;
        out->started = started_read(from->started);
        out->ended.start_ms = from->started->time_ms;
    }
    return code;
}
