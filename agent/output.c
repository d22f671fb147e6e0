/* SPDX-License-Identifier: Apache-2.0 */
/* output.c – a trial's stdout or stderr: pipe → whole lines → log file and metrics.
 *
 * Owns: reading within a budget, partial lines.
 * Knows: which attempt it belongs to.
 * Does not know: what becomes of log and points.
 *
 * A trial is never blocked for long: the pipe is always drained into the log, whether
 * or not a coordinator is there. Only whole lines are written, so that the two streams
 * do not mix within a line; a line longer than LINE_BYTES_MAX is written in pieces and
 * read for metrics only as far as that. A carriage return ends a line for metrics, not
 * for the log: a progress bar may be one line for hours.
 *
 * _GNU_SOURCE for F_SETPIPE_SZ. */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "agent/agent_internal.h"

#include "agent/follow/follow.h"
#include "agent/internal.h"
#include "base/limits.h"
#include "base/num.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "metrics/emit/emit.h"

/* Reads a callback may do, and reads at the end of an attempt (more than a pipe holds).
 */
#define READS_MAX       16
#define READS_FINAL_MAX 64
/* Something comes so soon after the last … so often in a row: it is read now and then,
 * and not each time. */
#define QUICK_NS  (5 * NS_PER_MS)
#define QUICK_MAX 16u
/* Size of a busy pipe; and what a read gives at least when a pipe of the usual size was
 * full: written line by line, none of its pages is quite full. */
#define PIPE_BYTES      (1024 * 1024)
#define PIPE_FULL_BYTES (OUTPUT_BUF_BYTES / 4 * 3)

/* What is said of a program that holds its output back. */
#define BUFFERING_ADVICE                                                               \
    "this delays early stopping and progress; make the program flush its output "      \
    "after each line (see `winnow docs reference/metrics`)"

/* Without a coordinator the log must outlive the agent by itself. */
static void log_write(struct trial *trial, const char *bytes, size_t n)
{
    trial_log_append(&trial->log, bytes, n, trial->agent->peer == 0);
}

/* Ends the log's last line, unless `writer` continues it. */
static void log_end_line(struct trial *trial, const struct output *writer)
{
    for (size_t i = 0; i < ARRAY_LEN(trial->outputs); i++) {
        if (trial->outputs[i].cut && &trial->outputs[i] != writer) {
            trial->outputs[i].cut = false;
            log_write(trial, "\n", 1);
        }
    }
}

static void output_log(struct output *output, const char *bytes, size_t n)
{
    if (n > 0) {
        log_end_line(output->trial, output);
        log_write(output->trial, bytes, n);
        output->cut = bytes[n - 1] != '\n';
    }
}

static void log_say(struct trial *trial, const char *text)
{
    AUTO_FREE char *line = mem_printf("winnow: %s\n", text);
    log_end_line(trial, NULL);
    log_write(trial, line, strlen(line));
}

static int64_t ran_ms(const struct trial *trial)
{
    return trial->started_at.ns == 0 ? 0
                                     : mono_diff_ms(clock_mono(), trial->started_at);
}

/* In the log each time; to the agent's owner once, since all trials do it. */
static void warn_buffering(struct trial *trial, const char *what)
{
    struct agent *agent = trial->agent;
    AUTO_FREE char *text = mem_printf("%s: " BUFFERING_ADVICE, what);
    log_say(trial, text);
    if (!agent->buffering_warned && agent->notice != NULL) {
        agent->notice(agent->notice_ctx, AGENT_NOTICE_TRIALS, text);
    }
    agent->buffering_warned = true;
}

/* ---- lines ------------------------------------------------------------------------
 */

/* W&B prints a rounded summary when a run ends, which must not pass for a metric. The
 * prefix is coloured if the program does not call wandb.finish.
 */
static bool is_wandb_summary(const struct trial *trial, struct str line)
{
    struct wandb_source *wandb = follow_wandb(trial->follow);
    return wandb != NULL
           && (str_starts(line, STR_LIT("wandb: "))
               || str_starts(line, STR_LIT("\x1b[1;34mwandb\x1b[0m: ")))
           && wandb_source_has_run(wandb);
}

static void line_read(struct output *output, struct str line, int64_t time_ms)
{
    struct trial *trial = output->trial;
    if (output->skipping) {
        output->skipping = false; /* the rest of a line that was too long */
        line = str_sub(line, str_chr(line, '\r'), line.len);
    }
    if (trial->follow != NULL && is_wandb_summary(trial, line)) {
        metric_line_log_only(trial->sweep->rules, trial->names, line, time_ms);
    } else {
        metric_line(trial->sweep->rules, trial->names, line, time_ms, &trial->points);
    }
}

/* What of the unfinished line was not read yet. */
static struct str partial_unread(const struct output *output)
{
    return str_sub(strbuf_str(&output->partial), output->drawn, output->partial.len);
}

static void partial_reset(struct output *output)
{
    strbuf_reset(&output->partial);
    output->drawn = 0;
}

/* The unfinished line has become too long, or will never be finished. */
static void partial_flush(struct output *output, bool at_end, int64_t time_ms)
{
    struct strbuf *partial = &output->partial;
    if (partial->len > 0) {
        line_read(output, partial_unread(output), time_ms);
        output_log(output, partial->ptr, partial->len);
    }
    output->skipping = !at_end && partial->len > 0;
    partial_reset(output);
}

/* Makes room by writing what was drawn over to the log. */
static void partial_write_drawn(struct output *output)
{
    output_log(output, output->partial.ptr, output->drawn);
    strbuf_consume(&output->partial, output->drawn);
    output->drawn = 0;
}

/* Reads the drawings of the unfinished line that are whole: up to the last carriage
 * return, of which there may be one among the newest bytes. */
static void drawings_read(struct output *output, size_t newest, int64_t time_ms)
{
    struct trial *trial = output->trial;
    struct strbuf *partial = &output->partial;
    const char *last =
        newest > 0 ? memrchr(partial->ptr + partial->len - newest, '\r', newest) : NULL;
    if (last == NULL) {
        return;
    }
    size_t end = (size_t)(last - partial->ptr);
    struct str text = str_sub(strbuf_str(partial), output->drawn, end - output->drawn);
    if (output->skipping) {
        output->skipping = false;
        text = str_sub(text, str_chr(text, '\r'), text.len);
    }
    metric_drawing(trial->sweep->rules, trial->names, text, time_ms, &trial->points);
    output->drawn = end + 1;
}

/* The part of a chunk that belongs to whole lines. */
static void lines_read(struct output *output, struct str text, int64_t time_ms)
{
    struct str rest = text;
    struct str line;
    while (rest.len > 0) {
        size_t end = str_chr(rest, '\n');
        line = str_sub(rest, 0, end);
        rest = str_sub(rest, end + 1, rest.len);
        if (output->partial.len > 0) {
            strbuf_add(&output->partial, line.ptr, line.len);
            line_read(output, partial_unread(output), time_ms);
            strbuf_addc(&output->partial, '\n');
            output_log(output, output->partial.ptr, output->partial.len);
            partial_reset(output);
            output_log(output, rest.ptr, rest.len);
        } else {
            line_read(output, line, time_ms);
        }
    }
}

static void chunk_read(struct output *output, struct str chunk, int64_t time_ms)
{
    const char *last = NULL;
    for (size_t i = chunk.len; i > 0 && last == NULL; i--) {
        last = chunk.ptr[i - 1] == '\n' ? chunk.ptr + i - 1 : NULL;
    }
    size_t whole = last != NULL ? (size_t)(last - chunk.ptr) + 1 : 0;
    struct str lines = str_sub(chunk, 0, whole);
    struct str rest = str_sub(chunk, whole, chunk.len);
    if (output->partial.len == 0) {
        output_log(output, lines.ptr, lines.len);
    }
    lines_read(output, lines, time_ms);
    if (output->partial.len + rest.len > LINE_BYTES_MAX && output->drawn > 0) {
        partial_write_drawn(output);
    }
    if (output->partial.len + rest.len > LINE_BYTES_MAX) {
        partial_flush(output, false, time_ms);
    }
    strbuf_add(&output->partial, rest.ptr, rest.len);
    drawings_read(output, rest.len, time_ms);
}

/* ---- reading ----------------------------------------------------------------------
 */

/* Secrets are masked first, so that logs, metrics and log rules never see them. */
static void
chunk_mask(struct output *output, struct str chunk, bool is_last, int64_t time_ms)
{
    const struct secret_mask *mask = &output->trial->sweep->secrets;
    struct str masked = secret_stream_add(&output->unmasked, mask, chunk, is_last);
    if (masked.len > 0) {
        chunk_read(output, masked, time_ms);
    }
}

static void stream_end(struct output *output)
{
    int64_t time_ms = clock_wall().ms;
    chunk_mask(output, STR_LIT(""), true, time_ms);
    partial_flush(output, true, time_ms);
}

/* Up to `reads` reads; true: end of file. */
static bool output_drain(struct output *output, int reads)
{
    struct trial *trial = output->trial;
    char *buf = trial->agent->io_buf;
    int64_t time_ms = clock_wall().ms;
    for (int i = 0; i < reads; i++) {
        ssize_t n = read(output->source.fd, buf, OUTPUT_BUF_BYTES);
        if (n < 0 && errno == EINTR) {
            continue;
        }
        if (n <= 0) {
            return n == 0 || errno != EAGAIN;
        }
        if ((size_t)n >= PIPE_FULL_BYTES && !output->widened) {
            /* It writes faster than we read. May be refused beyond the user's share. */
            output->widened = true;
            IGNORE_ERR(fcntl(output->source.fd, F_SETPIPE_SZ, PIPE_BYTES),
                       "a small pipe works as well");
        }
        struct str bytes = str_from_n(buf, (size_t)n);
        if (buffer_detect_read(&output->held, bytes, ran_ms(trial))
            && !output->held_told) {
            output->held_told = true;
            warn_buffering(trial, "the program writes its output in blocks");
        }
        chunk_mask(output, bytes, false, time_ms);
        if ((size_t)n < OUTPUT_BUF_BYTES / 2) {
            return false; /* drained; what has come since is told again */
        }
    }
    return false;
}

/* What lines set off by rules of `on_log`. */
static void tell_hits(struct trial *trial)
{
    struct log_hit hit;
    while (metric_names_take_hit(trial->names, &hit)) {
        struct agent_event event = { .serial = trial->serial };
        if (hit.action == LOG_TAG) {
            event.kind = AGENT_EV_NOTE;
            event.as.note = (struct agent_ev_note){ NOTE_TAG, hit.name, hit.text };
        } else {
            event.kind = AGENT_EV_LOG_RULE;
            event.as.log_rule = (struct agent_ev_log_rule){ hit.action, hit.text };
        }
        agent_feed(trial->agent, &event);
        mem_free(hit.name);
        mem_free(hit.text);
    }
}

static void feed_points(struct trial *trial, struct metric_points *points, bool flush)
{
    struct agent_event event = { .kind = AGENT_EV_POINTS, .serial = trial->serial };
    event.as.points = (struct agent_ev_points){ .points = points->items.ptr,
                                                .len = points->items.len,
                                                .flush = flush };
    if (points->items.len > 0 || flush) {
        agent_feed(trial->agent, &event);
    }
    vec_fini(&points->items);
}

void trial_record_points(struct trial *trial,
                         enum point_source source,
                         const struct agent_point *points,
                         size_t len)
{
    struct metric_points kept = {};
    if (len > 0) {
        trial_gpus_note_progress(trial);
    }
    vec_reserve(&kept.items, len);
    for (size_t i = 0; i < len; i++) {
        duplicates_add(&trial->duplicates, source, &points[i], &kept);
    }
    feed_points(trial, &kept, source == POINT_LOGGED && len > 0);
}

/* Tells the core the points that were found. */
static void tell_points(struct trial *trial)
{
    if (trial->follow != NULL) {
        files_first_hold(trial->names, &trial->points);
    }
    trial_record_points(trial, POINT_PRINTED, trial->points.items.ptr,
                        trial->points.items.len);
    vec_reset(&trial->points.items);
    tell_hits(trial);
}

/* In the log and a tag each time; to the agent's owner once for each sweep. */
static void report_note(struct trial *trial, const struct metric_note *note)
{
    struct agent *agent = trial->agent;
    struct agent_event event = { .kind = AGENT_EV_NOTE, .serial = trial->serial };
    event.as.note =
        (struct agent_ev_note){ NOTE_TAG, "winnow.metric_note", note->text };
    log_say(trial, note->text);
    agent_feed(agent, &event);
    if (agent->observer != NULL) {
        return; /* it reads the tag, and may settle the matter itself */
    }
    uint64_t key = note->key ^ str_hash64(str_from(trial->sweep->spec->name));
    for (size_t i = 0; i < ARRAY_LEN(agent->notes_shown); i++) {
        if (agent->notes_shown[i] == key) {
            return;
        }
    }
    agent->notes_shown[agent->notes_shown_count++ % ARRAY_LEN(agent->notes_shown)] =
        key;
    agent_tell(agent, AGENT_NOTICE_TRIALS, note->text);
}

/* Says in the log how the output is read. */
static void tell_remarks(struct trial *trial)
{
    char *remark = NULL;
    while ((remark = metric_names_take_remark(trial->names)) != NULL) {
        log_say(trial, remark);
        mem_free(remark);
    }
    /* The choice among printed series matters only if W&B does not replace them. */
    struct wandb_source *wandb = follow_wandb(trial->follow);
    struct metric_note note;
    while ((wandb == NULL || !wandb_source_is_holding(wandb))
           && metric_names_take_note(trial->names, &note)) {
        if (wandb == NULL || !wandb_source_has_results(wandb)) {
            report_note(trial, &note);
        }
        mem_free(note.text);
    }
}

static void tell_log(struct trial *trial, uint64_t log_size_before)
{
    if (trial->log.size > log_size_before) {
        struct agent_event event = { .kind = AGENT_EV_LOG_GREW,
                                     .serial = trial->serial };
        event.as.log_size = trial->log.size;
        agent_feed(trial->agent, &event);
    }
}

static void save_state(const struct trial *trial, bool ended)
{
    if (trial->checkpoint_dir != NULL) {
        AUTO_FREE char *state = metric_names_save(trial->names, ended);
        checkpoint_save_state(trial->checkpoint_dir, state);
    }
}

void trial_metrics_resume(struct trial *trial)
{
    if (trial->curve.continues) {
        AUTO_STRBUF struct strbuf state = STRBUF_INIT(JSON_BYTES_MAX);
        checkpoint_read_state(trial->checkpoint_dir, &state);
        metric_names_resume(trial->names, str_from(strbuf_cstr(&state)));
    }
}

static bool ran_to_its_end(const struct trial *trial)
{
    const struct helper_news *end = &trial->end;
    return end->outcome == HELPER_OUTCOME_ENDED && end->exit_code == 0
           && end->signal == 0 && !end->signalled && !trial->stopping
           && !trial_advice_is_pruned(&trial->advice);
}

void trial_metrics_end(struct trial *trial)
{
    uint64_t before = trial->log.size;
    struct metric_note note;
    size_t next = 0;
    struct metric_points waiting = {};
    duplicates_finish(&trial->duplicates, &waiting);
    feed_points(trial, &waiting, false);
    while (trial->curve.continues
           && metric_names_resume_warning(trial->names, &next, &note)) {
        report_note(trial, &note);
        mem_free(note.text);
    }
    trial->sweep->series.completed |= ran_to_its_end(trial) && !trial->curve.continues;
    save_state(trial, true);
    tell_log(trial, before);
}

/* Tells the core what was found, and that the log grew. */
static void tell_found(struct trial *trial, uint64_t log_size_before)
{
    if (metric_names_take_change(trial->names)) {
        save_state(trial, false);
    }
    tell_points(trial);
    tell_remarks(trial);
    tell_log(trial, log_size_before);
}

static void hold_printed_points(struct trial *trial)
{
    struct wandb_source *wandb = follow_wandb(trial->follow);
    if (wandb != NULL) {
        wandb_source_hold_printed(wandb, &trial->points);
    }
}

static void output_tell(struct output *output, uint64_t log_size_before)
{
    struct trial *trial = output->trial;
    hold_printed_points(trial);
    buffer_detect_points(&output->held, trial->points.items.ptr,
                         trial->points.items.len, ran_ms(trial));
    tell_found(trial, log_size_before);
}

void trial_tell_found(struct trial *trial)
{
    trial_wandb_report(trial);
    tell_found(trial, trial->log.size);
}

/* Lets a stream that never stops rest. */
static void consider_rest(struct output *output, uint64_t came)
{
    int64_t now_ns = clock_mono().ns;
    bool busy = output->quick >= QUICK_MAX;
    bool quick = came > 0 && came < PIPE_BYTES / 2
                 && (busy || now_ns - output->read_ns < QUICK_NS);
    output->quick = quick ? output->quick + 1 : 0;
    output->read_ns = now_ns;
    if (output->quick >= QUICK_MAX) {
        poller_rest(output->trial->agent->poller, &output->source);
    }
}

static void on_readable(struct poll_source *source)
{
    struct output *output = container_of(source, struct output, source);
    struct trial *trial = output->trial;
    uint64_t before = trial->log.size;
    uint64_t had = before + output->partial.len;
    if (output_drain(output, READS_MAX)) {
        stream_end(output);
        poller_remove(trial->agent->poller, &output->source);
    } else {
        uint64_t has = trial->log.size + output->partial.len;
        consider_rest(output, has > had ? has - had : 0);
    }
    output_tell(output, before);
}

enum err_code
output_open(struct output *output, struct trial *trial, int fd, struct err *err)
{
    output->trial = trial;
    output->source = (struct poll_source){ .fd = fd, .fn = on_readable };
    strbuf_init(&output->partial, LINE_BYTES_MAX + OUTPUT_BUF_BYTES);
    return poller_add(trial->agent->poller, &output->source, err);
}

void output_finish(struct output *output)
{
    struct trial *trial = output->trial;
    if (output->source.fd < 0) {
        return;
    }
    uint64_t before = trial->log.size;
    bool more = true;
    for (int i = 0; i < READS_FINAL_MAX && more; i++) {
        size_t size = trial->log.size + output->partial.len;
        more =
            !output_drain(output, 1) && trial->log.size + output->partial.len != size;
    }
    stream_end(output);
    poller_remove(trial->agent->poller, &output->source);
    output_tell(output, before);
}

void outputs_catch_up(struct trial *trial)
{
    for (size_t i = 0; i < ARRAY_LEN(trial->outputs); i++) {
        struct output *output = &trial->outputs[i];
        uint64_t before = trial->log.size;
        if (output->source.fd >= 0) {
            IGNORE_ERR(output_drain(output, READS_MAX), "the poller sees its end too");
            output_tell(output, before);
        }
    }
}

void trial_log_note(struct trial *trial, const char *text)
{
    uint64_t before = trial->log.size;
    log_say(trial, text);
    tell_log(trial, before);
}

/* A curve that came only now could not be judged before. */
static void tell_held_until_end(struct trial *trial)
{
    uint64_t before = trial->log.size;
    int64_t now_ms = ran_ms(trial);
    for (size_t i = 0; i < ARRAY_LEN(trial->outputs); i++) {
        if (buffer_detect_until_end(&trial->outputs[i].held, now_ms)) {
            char span[NUM_TEXT_SIZE];
            times_format_span(now_ms, span);
            AUTO_FREE char *what =
                mem_printf("all values of '%s' arrived when the program exited, after "
                           "%s, so its output was probably buffered",
                           trial->outputs[i].held.name, span);
            warn_buffering(trial, what);
        }
    }
    tell_log(trial, before);
}

/* Said where people look, since a metric or a rule may have been missed. */
static void tell_unsearched(struct trial *trial)
{
    uint64_t lines = metric_names_unsearched(trial->names);
    if (lines == 0) {
        return;
    }
    AUTO_FREE char *text = mem_printf("%llu", (unsigned long long)lines);
    struct agent_event event = { .kind = AGENT_EV_NOTE, .serial = trial->serial };
    event.as.note = (struct agent_ev_note){ NOTE_TAG, "winnow.lines_unsearched", text };
    agent_feed(trial->agent, &event);
    AUTO_FREE char *warning = mem_printf(
        "warning: the output came too fast for patterns, presets and log rules, which "
        "skipped up to %s lines, so metrics may be missing; print less, or log the "
        "metrics to a file",
        text);
    report_note(trial, &(struct metric_note){ .text = warning, .key = 0 });
}

void outputs_end(struct trial *trial)
{
    if (!ran_to_its_end(trial)) {
        series_interrupt(trial->names);
    }
    metric_line_end(trial->sweep->rules, trial->names, clock_wall().ms, &trial->points);
    hold_printed_points(trial);
    tell_found(trial, trial->log.size);
    tell_held_until_end(trial);
    tell_unsearched(trial);
}

void outputs_poll(struct agent *agent)
{
    /* Reporting may remove trials, so they are collected first. */
    AUTO_VEC VEC(uint64_t) due = {};
    size_t pos = 0;
    void *item = NULL;
    int64_t time_ms = clock_wall().ms;
    while (map_u64_next(&agent->trials, &pos, NULL, &item)) {
        struct trial *trial = item;
        metric_line_tick(trial->names, time_ms, &trial->points);
        if (!trial->gone && metric_names_take_advance(trial->names, time_ms)) {
            save_state(trial, false);
        }
        if (trial->points.items.len > 0 || trial->checkpoint_dir != NULL) {
            vec_push(&due, trial->serial);
        }
    }
    for (size_t i = 0; i < due.len; i++) {
        struct trial *trial = map_u64_get(&agent->trials, due.ptr[i]);
        if (trial != NULL && trial->points.items.len > 0) {
            hold_printed_points(trial);
            trial_tell_found(trial);
        } else if (trial != NULL) {
            struct metric_points waiting = {};
            duplicates_tick(&trial->duplicates, time_ms, &waiting);
            feed_points(trial, &waiting, false);
        }
    }
}

void output_fini(struct output *output)
{
    if (output->trial != NULL) {
        poller_remove(output->trial->agent->poller, &output->source);
    }
    strbuf_fini(&output->partial);
    secret_stream_fini(&output->unmasked);
    buffer_detect_fini(&output->held);
}
