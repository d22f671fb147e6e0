/* SPDX-License-Identifier: Apache-2.0 */
/* command.c – runs a model that is the user's program: one line in and one line
 * out per row.
 *
 *   loading ──► idle ──► predicting ──last line──► settling ──► idle ──► finishing
 *
 * The process stays alive between requests. It reads the CSV header once, so a
 * different header restarts it.
 *
 * With row ids, a line is a prediction only if it starts with the next row's id.
 * Without them, lines can only be counted, and a stray one displaces the last
 * prediction of its batch. So the responses are held (`settling`) until the process
 * waits for input again. A line too many kills it. */
#include <inttypes.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <time.h>
#include <unistd.h>

#include "base/json_reader.h"
#include "base/minmax.h"
#include "base/printable.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "base/sys/subprocess.h"
#include "serving/worker/internal.h"

/* Longest waits for the process to become idle, and to exit at the end of its input. */
#define SETTLING_MS  3000
#define FINISHING_MS 3000
/* An event loop has loaded its model once all its threads have been quiet this long. */
#define LOADED_QUIET_MS 100
/* A program that polls its input looks as if it loaded for ever. The first limit counts
 * only sleep, and is below the default timeout of a request. */
#define LOADING_ASLEEP_MS   30000
#define LOADING_MS          600000
#define LOADING_POLL_MS_MAX 20
/* It is usually idle microseconds after its last line, sooner than a timer can fire. */
#define QUICK_POLLS   16
#define QUICK_POLL_NS 10000
/* Later polls are apart by this share of the time waited. */
#define POLL_SHARE 8
#define ID_COLUMN  "row_id,"
#define ID_SIZE    40

enum state {
    STATE_LOADING,
    STATE_IDLE,
    STATE_PREDICTING,
    STATE_SETTLING,
    STATE_FINISHING,
    STATE_ENDING /* it was killed, or has exited */
};

struct command {
    struct program program;
    struct child *child;
    enum state state;
    struct mono since;  /* the start of a wait */
    struct mono polled; /* while loading: the last poll */
    int64_t quiet_ms, asleep_ms;
    struct idle_probe probe;
    bool is_opaque; /* it never appears idle, so nothing waits for that */
    struct line_shapes shapes;
    char *stray; /* why it was killed; NULL: not over a stray line */

    char id_prefix[ID_SIZE]; /* random, so that no other line starts with it */
    uint64_t ids_sent, ids_received;
    uint64_t ignored;     /* lines without an id */
    char *glued;          /* a line with the next id after other text; NULL: none */
    struct strbuf tagged; /* rows with their ids */

    char *head;   /* of the last batch, parsed into the fields below */
    char *header; /* NULL: none */
    bool whole;   /* the request is a single line */
    char *read;   /* the header that the process has read; NULL: none */
    struct responses responses;
    VEC(uint32_t) counts; /* rows of each request that wait for their line */
    size_t at;            /* request that the next line belongs to */
    uint32_t rows;        /* lines that it has */
    char *later;          /* rows for the next process; NULL: none */
    size_t later_len;
};

static struct command *command_of(struct program *program)
{
    return container_of(program, struct command, program);
}

static bool is_sent(const struct command *command)
{
    return command->at < command->counts.len;
}

static const struct mlmodel *model_of(const struct command *command)
{
    return command->program.config.model;
}

static void kill_child(struct command *command, const char *why)
{
    if (command->state != STATE_ENDING) {
        command->state = STATE_ENDING;
        uv_timer_stop(&command->program.soon);
        child_end(command->child, why);
    }
}

static void start_timer(struct command *command, uv_timer_cb callback, int64_t ms)
{
    int rc = uv_timer_start(&command->program.soon, callback, (uint64_t)ms, 0);
    ASSERT(rc == 0);
}

/* ---- stray lines ---- */

static void add_quote(struct str line, struct strbuf *out)
{
    strbuf_addc(out, '\'');
    printable_add(str_head(str_trim(line), LINE_QUOTE_BYTES), "", out);
    strbuf_addc(out, '\'');
}

/* suspect: an earlier line that may be the real cause; zeroed: none. */
static void fail_on_line(struct command *command,
                         const char *what,
                         struct str line,
                         struct str suspect)
{
    const struct mlmodel *model = model_of(command);
    AUTO_STRBUF struct strbuf why = STRBUF_INIT(SIZE_MAX / 2);
    strbuf_addf(&why, "the model printed %s: ", what);
    if (suspect.ptr != NULL) {
        add_quote(suspect, &why);
        strbuf_adds(&why, " or ");
    }
    add_quote(line, &why);
    if (model->row_ids) {
        strbuf_adds(
            &why, "; print the id, a space and the prediction for each row, in order");
    } else {
        strbuf_addf(&why, "; print logs to stderr, or use row ids (rows: id+%s)",
                    model->csv ? "csv" : "json");
    }
    command->stray = strbuf_take(&why);
    kill_child(command, command->stray);
}

static void log_line(struct str line)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(SIZE_MAX / 2);
    strbuf_add_str(&text, line);
    strbuf_addc(&text, '\n');
    IGNORE_ERR(fsx_write_all(STDERR_FILENO, text.ptr, text.len, NULL),
               "nobody reads it");
}

/* value: the result of response_add_line, which quotes a line that is not JSON. */
static bool is_json_line(struct str line, const char *value)
{
    return value[0] != '"' || str_starts(line, STR_LIT("\""));
}

/* Appends the line as a JSON value. */
static void add_value(struct command *command, struct str line, struct strbuf *out)
{
    size_t from = out->len;
    response_add_line(line, out);
    line = str_trim(line);
    if (out->len > from) {
        line_shapes_add(&command->shapes, line, is_json_line(line, out->ptr + from));
    }
}

/* A line without a row is an error, except for a message after the end of the input. */
static void check_surplus(struct command *command, struct str line)
{
    AUTO_STRBUF struct strbuf value = STRBUF_INIT(SIZE_MAX / 2);
    response_add_line(line, &value);
    line = str_trim(line);
    bool is_json = is_json_line(line, strbuf_cstr(&value));
    if (command->state == STATE_FINISHING
        && line_shapes_is_message(&command->shapes, line, is_json)) {
        log_line(line);
        return;
    }
    line_shapes_add(&command->shapes, line, is_json);
    struct str oddest = line_shapes_oddest(&command->shapes);
    bool is_same = str_eq(str_sub(line, 0, LINE_QUOTE_BYTES), oddest);
    fail_on_line(command,
                 command->head == NULL ? "a line before it received a row"
                                       : "more lines than it received rows",
                 line, is_same ? (struct str){} : oddest);
}

/* Text without a newline would become part of the next prediction. */
static void check_partial_line(struct command *command)
{
    struct str text = str_trim(child_partial_line(command->child));
    if (command->state != STATE_ENDING && !model_of(command)->row_ids && text.len > 0) {
        check_surplus(command, text);
    }
}

/* ---- waiting for the process ---- */

static bool is_idle(struct command *command)
{
    return command->is_opaque
           || (!subprocess_has_unread_input(child_process(command->child))
               && idle_probe_is_idle(&command->probe));
}

/* sched_yield would give a whole time slice to any other busy process. The default
 * timer slack of 50 microseconds would be a third of a fast model's latency. */
static void pause_briefly(void)
{
    IGNORE_ERR(prctl(PR_SET_TIMERSLACK, 1UL), "then the pause is longer");
    nanosleep(&(struct timespec){ .tv_nsec = QUICK_POLL_NS }, NULL);
    IGNORE_ERR(prctl(PR_SET_TIMERSLACK, 0UL), "0 restores the default");
}

static bool becomes_idle(struct command *command)
{
    for (int i = 0; i < QUICK_POLLS; i++) {
        if (is_idle(command)) {
            return true;
        }
        pause_briefly();
    }
    return false;
}

static void deliver(struct command *command)
{
    const struct program_config *config = &command->program.config;
    config->cb.completed(config->ctx, responses_list(&command->responses),
                         command->responses.list.len);
}

static bool has_loaded(struct command *command, int64_t waited_ms)
{
    int64_t step_ms = mono_diff_ms(clock_mono(), command->polled);
    command->polled = clock_mono();
    if (is_idle(command) && command->probe.reads_input) {
        return true;
    }
    enum effort effort = idle_probe_effort(&command->probe);
    /* One late poll must not decide. */
    command->quiet_ms = effort == EFFORT_WAITS
                            ? command->quiet_ms + MIN_OF(step_ms, LOADING_POLL_MS_MAX)
                            : 0;
    command->asleep_ms += effort != EFFORT_WORKS ? step_ms : 0;
    if (command->asleep_ms < LOADING_ASLEEP_MS && waited_ms < LOADING_MS) {
        return command->quiet_ms >= LOADED_QUIET_MS;
    }
    log_line(STR_LIT("winnow: the model does not appear to wait for input, and counts "
                     "as loaded; give it an input example to have that checked"));
    return true;
}

static bool has_settled(struct command *command, int64_t waited_ms)
{
    if (waited_ms == 0 ? becomes_idle(command) : is_idle(command)) {
        return true;
    }
    if (waited_ms >= SETTLING_MS) {
        /* Expect less of it, or every batch would take this long. */
        command->is_opaque = !command->probe.reads_input;
        idle_probe_reset(&command->probe);
    }
    return waited_ms >= SETTLING_MS;
}

static void on_poll(uv_timer_t *timer)
{
    struct command *command = command_of(timer->data);
    const struct program_config *config = &command->program.config;
    bool is_loading = command->state == STATE_LOADING;
    int64_t waited_ms = mono_diff_ms(clock_mono(), command->since);
    if (!(is_loading ? has_loaded : has_settled)(command, waited_ms)) {
        int64_t pause_ms = 1 + waited_ms / POLL_SHARE;
        start_timer(command, on_poll,
                    is_loading ? MIN_OF(pause_ms, LOADING_POLL_MS_MAX) : pause_ms);
        return;
    }
    subprocess_poll(child_process(command->child));
    check_partial_line(command);
    if (command->state == STATE_ENDING) {
        return;
    }
    command->state = STATE_IDLE;
    if (is_loading) {
        config->cb.ready(config->ctx);
    } else {
        deliver(command);
    }
}

static void await_idle(struct command *command, enum state state)
{
    command->state = state;
    command->since = command->polled = clock_mono();
    start_timer(command, on_poll, 0);
}

/* ---- row ids ---- */

static size_t
format_id(const struct command *command, uint64_t row, char id[2 * ID_SIZE])
{
    size_t len = strlen(command->id_prefix);
    memcpy(id, command->id_prefix, len);
    return len + num_format_i64((int64_t)row, id + len);
}

static struct str add_ids(struct command *command, struct str rows)
{
    char id[2 * ID_SIZE];
    strbuf_reset(&command->tagged);
    while (rows.len > 0) {
        size_t len = str_chr(rows, '\n') + 1;
        strbuf_add(&command->tagged, id, format_id(command, ++command->ids_sent, id));
        strbuf_addc(&command->tagged, model_of(command)->csv ? ',' : '\t');
        strbuf_add_str(&command->tagged, str_sub(rows, 0, len));
        rows = str_sub(rows, len, rows.len);
    }
    return strbuf_str(&command->tagged);
}

static void fail_on_glued(struct command *command)
{
    fail_on_line(command, "other text before a row id (output without a newline?)",
                 str_from(command->glued), (struct str){});
}

/* A program that ignores the ids would otherwise be waited for until the timeout. */
static void on_no_ids(uv_timer_t *timer)
{
    struct command *command = command_of(timer->data);
    bool is_done = is_idle(command) && command->probe.reads_input;
    subprocess_poll(child_process(command->child));
    if (command->state != STATE_PREDICTING
        || (command->ids_received > 0 && command->glued == NULL)) {
        return;
    }
    if (is_done && command->glued != NULL) {
        fail_on_glued(command);
    } else if (is_done) {
        fail_on_line(command, "only lines without a row id",
                     line_shapes_oddest(&command->shapes), (struct str){});
    } else {
        start_timer(command, on_no_ids, SETTLING_MS);
    }
}

static void log_ignored(struct command *command, struct str line)
{
    log_line(line);
    if (command->state == STATE_PREDICTING && command->ids_received == 0
        && ++command->ignored >= command->ids_sent) {
        line_shapes_add(&command->shapes, line, false);
        start_timer(command, on_no_ids, SETTLING_MS);
    }
}

/* Removes the id from the next row's prediction; false: the line is something else. A
 * space follows the id, unlike in the input, so an echoed row is never a prediction. */
static bool take_id(struct command *command, struct str *line)
{
    char id[2 * ID_SIZE];
    size_t len = format_id(command, command->ids_received + 1, id);
    if (!str_starts(*line, str_from(command->id_prefix))) {
        log_ignored(command, *line);
        id[len] = ' ';
        /* It may be a log message about the row, so it is never used as a prediction.
         */
        if (command->state == STATE_PREDICTING
            && str_find(*line, str_from_n(id, len + 1)) < line->len) {
            mem_free(command->glued);
            command->glued = mem_strndup(line->ptr, line->len);
            start_timer(command, on_no_ids, SETTLING_MS);
        }
        return false;
    }
    size_t space = str_chr(*line, ' ');
    if (command->state != STATE_PREDICTING
        || !str_eq(str_sub(*line, 0, space), str_from_n(id, len))) {
        AUTO_FREE char *what = mem_printf("a line that does not start with '%s '", id);
        if (command->glued != NULL) {
            fail_on_glued(command);
        } else {
            fail_on_line(command, what, *line, (struct str){});
        }
        return false;
    }
    mem_free(mem_take(&command->glued));
    command->ids_received++;
    *line = str_sub(*line, space + 1, line->len);
    return true;
}

/* ---- responses ---- */

/* Requests without rows, too, have a response: an empty list. */
static void close_requests(struct command *command)
{
    while (is_sent(command) && command->rows == command->counts.ptr[command->at]) {
        if (!command->whole) {
            strbuf_adds(&command->responses.text, command->rows == 0 ? "[]" : "]");
        }
        responses_next(&command->responses, ERR_OK);
        command->at++;
        command->rows = 0;
    }
}

static void add_line(struct command *command, struct str line)
{
    struct strbuf *text = &command->responses.text;
    if (!command->whole) {
        strbuf_adds(text, command->rows == 0 ? "[" : ", ");
    }
    add_value(command, line, text);
    command->rows++;
}

static void on_line(void *ctx, struct str line)
{
    struct command *command = ctx;
    const struct mlmodel *model = model_of(command);
    if (model->row_ids && !take_id(command, &line)) {
        return;
    }
    if (command->state != STATE_PREDICTING) {
        check_surplus(command, line);
    } else if (model->outputs != NULL && !output_fits(model->outputs, line)) {
        fail_on_line(command, "a line that contradicts the signature's outputs", line,
                     (struct str){});
    } else if (!str_is_utf8(line)) {
        kill_child(command, "its output is neither JSON nor UTF-8 text");
    } else {
        add_line(command, line);
        close_requests(command);
    }
    if (command->state != STATE_PREDICTING || is_sent(command)) {
        return;
    }
    if (model->row_ids) {
        command->state = STATE_IDLE;
        deliver(command);
    } else {
        await_idle(command, STATE_SETTLING);
    }
}

/* ---- requests ---- */

static void read_head(struct command *command, const char *head)
{
    if (command->head != NULL && strcmp(command->head, head) == 0) {
        return;
    }
    AUTO_JSON json_t *form = NULL;
    IGNORE_ERR(json_parse(head, strlen(head), &form, NULL), "then nothing is said");
    const char *name = json_str(form, "form");
    const char *header = json_str(form, "header");
    mem_free(command->head);
    mem_free(command->header);
    command->head = mem_strdup(head);
    command->header = mem_strdup(header);
    command->whole = name != NULL && strcmp(name, "whole") == 0;
}

static void send_rows(struct command *command, struct str rows)
{
    bool is_new = command->header != NULL && command->read == NULL;
    bool has_ids = model_of(command)->row_ids;
    struct str parts[] = { str_from(is_new && has_ids ? ID_COLUMN : ""),
                           str_from(is_new ? command->header : ""),
                           str_from(is_new ? "\n" : ""),
                           has_ids ? add_ids(command, rows) : rows };
    command->state = STATE_PREDICTING;
    if (is_new) {
        command->read = mem_strdup(command->header);
    }
    child_write(command->child, parts, ARRAY_LEN(parts));
}

static void command_predict(struct program *program, const struct batch *batch)
{
    struct command *command = command_of(program);
    if (command->state == STATE_ENDING) {
        return; /* `ended` follows */
    }
    read_head(command, batch->head);
    responses_reset(&command->responses);
    vec_reset(&command->counts);
    for (size_t i = 0; i < batch->counts_len; i++) {
        vec_push(&command->counts, batch->counts[i]);
    }
    command->at = 0;
    command->rows = 0;
    if (command->header != NULL && command->read != NULL
        && strcmp(command->header, command->read) != 0) {
        command->later = mem_strndup(batch->rows.ptr, batch->rows.len);
        command->later_len = batch->rows.len;
        kill_child(command, "restarting it for a request with different columns");
    } else {
        send_rows(command, batch->rows);
    }
}

/* ---- its life ---- */

static enum err_code start_child(struct command *command, struct err *err);

static void command_free(struct program *program)
{
    struct command *command = command_of(program);
    mem_free(command->head);
    mem_free(command->header);
    mem_free(command->read);
    mem_free(command->later);
    mem_free(command->stray);
    mem_free(command->glued);
    strbuf_fini(&command->tagged);
    responses_fini(&command->responses);
    vec_fini(&command->counts);
    mem_free(command);
}

/* The next process, which reads another header. */
static bool submit_next(struct command *command, struct err *err)
{
    AUTO_FREE char *rows = mem_take(&command->later);
    mem_free(command->read);
    command->read = NULL;
    if (start_child(command, err) != ERR_OK) {
        return false;
    }
    send_rows(command, str_from_n(rows, command->later_len));
    return true;
}

static void on_ended(void *ctx, const char *why)
{
    struct command *command = ctx;
    const struct program_config *config = &command->program.config;
    struct err err = {};
    if (command->state != STATE_PREDICTING) {
        check_partial_line(command);
    }
    bool is_complete = command->state == STATE_SETTLING;
    bool again = command->later != NULL;
    command->state = STATE_ENDING;
    idle_probe_reset(&command->probe);
    if (is_complete) {
        deliver(command);
    } else if (command->stray != NULL && config->cb.stray != NULL) {
        config->cb.stray(config->ctx, command->stray);
    }
    if (!again || !submit_next(command, &err)) {
        why = command->stray != NULL ? command->stray : why;
        program_is_over(&command->program, again ? err.msg : why);
    }
}

static enum err_code start_child(struct command *command, struct err *err)
{
    const struct program_config *config = &command->program.config;
    char shell[] = "/bin/sh";
    char option[] = "-c";
    char *argv[] = { shell, option, config->model->run, NULL };
    struct child_config child = { .loop = config->loop,
                                  .folder = config->folder,
                                  .argv = argv,
                                  .line = on_line,
                                  .ended = on_ended,
                                  .ctx = command };
    enum err_code code = child_start(&child, &command->child, err);
    if (code == ERR_OK) {
        command->probe.pid = subprocess_pid(child_process(command->child));
    }
    return code;
}

static void command_end(struct program *program)
{
    struct command *command = command_of(program);
    mem_free(mem_take(&command->later));
    kill_child(command, "it was stopped");
}

static void on_finish_timeout(uv_timer_t *timer)
{
    struct command *command = command_of(timer->data);
    check_partial_line(command);
    command_end(timer->data);
}

/* Buffered output, too, comes out when the program exits. */
static void command_finish(struct program *program)
{
    struct command *command = command_of(program);
    if (command->state != STATE_IDLE || model_of(command)->row_ids) {
        command_end(program);
        return;
    }
    command->state = STATE_FINISHING;
    subprocess_close_input(child_process(command->child));
    start_timer(command, on_finish_timeout, FINISHING_MS);
}

static const struct program_ops command_ops = { .submit = command_predict,
                                                .end = command_end,
                                                .finish = command_finish,
                                                .free = command_free };

enum err_code command_start(const struct program_config *config,
                            struct program **out,
                            struct err *err)
{
    struct command *command = mem_alloc(sizeof *command);
    uint32_t random = 0;
    clock_entropy(&random, sizeof random);
    (void)snprintf(command->id_prefix, ID_SIZE, "r%08" PRIx32 "-", random);
    strbuf_init(&command->tagged, SIZE_MAX / 2);
    responses_init(&command->responses);
    program_init(&command->program, config, &command_ops);
    enum err_code code = start_child(command, err);
    if (code == ERR_OK) {
        await_idle(command, STATE_LOADING);
        *out = &command->program;
    } else {
        program_was_nothing(&command->program);
    }
    return code;
}
