/* SPDX-License-Identifier: Apache-2.0 */
/* query_failure.c – the `failure` field of an automatically paused sweep: why its first
 * failed trial failed, with the program's last error line if there is one, and how to
 * parse an objective that the program seems to have printed.
 *
 * Only failures since the last resume count, because earlier ones may have been fixed.
 * To keep listing sweeps fast, only the newest events are searched for the resume; if
 * it is older, all failures count. */
#include "store/query/query.h"

#include "analysis/checks/checks.h"
#include "base/minmax.h"
#include "core/error_line.h"
#include "core/output_guess.h"
#include "core/project_tags.h"
#include "core/record.h"
#include "core/states.h"

/* A suggested pattern is tested on so much of the end of a log. */
#define ADVICE_LOG_BYTES ((size_t)256 * 1024)

/* Columns of SQL_TRIAL_FAILED_FIRST. */
enum {
    COL_RUN,
    COL_NUMBER,
    COL_UUID,
    COL_ATTEMPTS,
    COL_CAUSE,
    COL_END,
    COL_EXIT_STATUS,
    COL_HAS_OBJECTIVE,
};

/* When the sweep was last resumed; 0: not recently. */
static int64_t went_on(struct store_reader *reader, uint64_t sweep)
{
    struct event_scratch scratch = {};
    struct record record;
    int64_t since_ms = 0;
    struct stmt *row = stmt_of(&reader->db, SQL_SWEEP_STATES, sweep);
    bind_i64(row, REC_SWEEP_STATE);
    while (events_next(row, &scratch, &record)) {
        if (record.as.sweep_state.state == SWEEP_RUNNING && since_ms == 0) {
            since_ms = record.time.ms;
        }
    }
    event_scratch_fini(&scratch);
    return since_ms;
}

void log_put_end(struct store_reader *reader,
                 const struct run_id *run_id,
                 uint64_t run,
                 uint32_t attempt,
                 struct strbuf *out)
{
    struct log_ref log = { .db = &reader->db,
                           .dir = reader->logs_dir,
                           .run_id = run_id,
                           .run = run,
                           .attempt = attempt };
    uint64_t size = logs_size(&log);
    size_t len = (size_t)MIN_OF(size, out->max - out->len);
    if (len > 0) {
        AUTO_FREE char *bytes = mem_alloc(len);
        strbuf_add(out, bytes, logs_read(&log, size - len, (uint8_t *)bytes, len));
    }
}

/* Appends the end of the output of the trial's newest attempt. */
static void read_tail(struct store_reader *reader, struct stmt *row, struct strbuf *out)
{
    struct run_id run_id = { "" };
    if (col_uuid(row, COL_UUID, run_id.hex)) {
        log_put_end(reader, &run_id, col_u64(row, COL_RUN), col_u32(row, COL_ATTEMPTS),
                    out);
    }
}

/* An exit status adds little to the program's error line; a signal does. */
static void
put_reason(json_t *failure, const char *cause, bool exited, const char *words)
{
    AUTO_FREE char *reason = words[0] == '\0' ? mem_strdup(cause)
                             : exited
                                 ? mem_printf("%s (%s)", words, cause)
                                 : mem_printf("%s; last error line: %s", cause, words);
    json_put_str(failure, "reason", reason);
}

/* Adds the fields of metric_advice. */
static void put_metric_advice(struct store_reader *reader,
                              const json_t *sweep,
                              uint64_t run,
                              const struct strbuf *tail,
                              json_t *failure)
{
    struct str output = strbuf_str(tail);
    if (tail->len == tail->max) { /* its first line is incomplete */
        output = str_sub(output, str_chr(output, '\n'), output.len);
    }
    struct stmt *row = stmt_of(&reader->db, SQL_SWEEP_TEXT_OF, run);
    if (stmt_next(row)) {
        AUTO_JSON json_t *advice = metric_advice(json_text(sweep, "metric"), output,
                                                 text_or(col_text(row, 0), ""));
        IGNORE_ERR(json_object_update(failure, advice), "there may be no advice");
        stmt_end(row);
    }
}

/* Owned; NULL unless Python lacks a module in an environment that an agent made. */
static char *
install_advice(struct db *db, const json_t *sweep, uint64_t run, const char *error)
{
    struct stmt *row = stmt_of(db, SQL_TAG_ONE, run);
    bind_text(row, TAG_ENV_INSTALLED_BY);
    char *advice =
        stmt_next(row) && strstr(error, "No module named") != NULL
            ? mem_printf("%s installed the project on that machine. If you install it "
                         "with extras or groups, run winnow edit %s --set "
                         "project.env.install='YOUR COMMAND' before you resume, and "
                         "add that key to the file for later sweeps",
                         col_text(row, 0), json_text(sweep, "name"))
            : NULL;
    stmt_end(row);
    return advice;
}

void put_failure(struct store_reader *reader, json_t *sweep, uint64_t run)
{
    int64_t since_ms = went_on(reader, run);
    struct stmt *row = stmt_of(&reader->db, SQL_TRIAL_FAILED_FIRST, run);
    bind_i64(row, TRIAL_FAILED);
    bind_i64(row, since_ms);
    if (!stmt_next(row)) {
        return;
    }
    json_t *failure = json_object();
    json_put(sweep, "failure", failure);
    put_col_i64(failure, "trial", row, COL_NUMBER);
    const char *cause = col_text(row, COL_CAUSE);
    cause = cause != NULL ? cause : "no cause given";
    uint32_t end = col_u32(row, COL_END);
    bool exited = end == END_FAILED && col_i64(row, COL_EXIT_STATUS) > 0;
    /* It exited normally, but did not report the objective. */
    bool missing = end == END_EXITED && col_i64(row, COL_HAS_OBJECTIVE) == 0;
    AUTO_STRBUF struct strbuf tail =
        STRBUF_INIT(missing ? ADVICE_LOG_BYTES : LOG_WORDS_BYTES);
    AUTO_STRBUF struct strbuf words = STRBUF_INIT(ERROR_LINE_BYTES_MAX * 4);
    read_tail(reader, row, &tail);
    AUTO_FREE char *remark = output_remark(strbuf_str(&tail));
    if (!missing) {
        error_line(strbuf_str(&tail), &words);
    }
    if (remark == NULL) {
        remark = install_advice(&reader->db, sweep, col_u64(row, COL_RUN),
                                strbuf_cstr(&words));
    }
    put_reason(failure, cause, exited, strbuf_cstr(&words));
    json_put_optional(failure, "advice", remark);
    stmt_end(row);
    if (missing && remark == NULL) {
        put_metric_advice(reader, sweep, run, &tail, failure);
    }
}
