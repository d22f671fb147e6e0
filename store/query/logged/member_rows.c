/* SPDX-License-Identifier: Apache-2.0 */
/* member_rows.c – renders a member like a trial of a sweep. */
#include "store/query/subject.h"

#include <math.h>
#include <string.h>

#include "core/error_line.h"
#include "core/states.h"
#include "store/track/search.h"

/* Columns of SQL_MEMBER_ROW. */
enum {
    COL_UUID,
    COL_NAME,
    COL_CAUSE,
};

/* MLflow has no field for it, so programs use tags. */
static const char *const cause_tags[] = {
    "error",       "error_message", "exception", "failure",   "failure_reason",
    "fail_reason", "error_type",    "cause",     "traceback", "winnow.cause",
};

char *member_failure_cause(struct db *db, uint64_t run)
{
    AUTO_STRBUF struct strbuf cause = STRBUF_INIT(ERROR_LINE_BYTES_MAX * 4);
    struct stmt *row = stmt_of(db, SQL_MEMBER_ROW, run);
    if (stmt_next(row)) {
        error_line(str_from(col_text(row, COL_CAUSE)), &cause);
        stmt_end(row);
    }
    for (size_t i = 0; i < ARRAY_LEN(cause_tags) && cause.len == 0; i++) {
        row = stmt_of(db, SQL_TAG_ONE, run);
        bind_text(row, cause_tags[i]);
        if (stmt_next(row)) {
            error_line(str_from(col_text(row, 0)), &cause);
            stmt_end(row);
        }
    }
    return cause.len > 0 ? strbuf_take(&cause) : NULL;
}

void put_run_identity(struct db *db, uint64_t run, json_t *object)
{
    struct stmt *row = stmt_of(db, SQL_MEMBER_ROW, run);
    if (stmt_next(row)) {
        put_col_text(object, "name", row, COL_NAME);
        put_col_uuid(object, "run_id", row, COL_UUID);
        stmt_end(row);
    }
}

static void
add_params(struct db *db, uint64_t run, bool is_ancestor, json_t *params, json_t *texts)
{
    struct stmt *row = stmt_of(db, SQL_PARAMS_OF, run);
    while (stmt_next(row)) {
        if (is_ancestor
            && (!param_is_inherited(col_text(row, 0))
                || json_object_get(params, col_text(row, 0)) != NULL)) {
            continue;
        }
        if (col_i64(row, 1) != VALUE_NONE && str_is_utf8(str_from(col_text(row, 0)))) {
            struct value value = logged_value_of(col_text(row, 0), col_text(row, 2));
            json_put(params, col_text(row, 0), value_json(value));
            if (value.kind == VALUE_BOOL || value.kind == VALUE_NULL) {
                json_put_str(texts, col_text(row, 0), col_text(row, 2));
            }
        }
    }
}

static void
put_logged_params(const struct subject *subject, uint64_t run, json_t *trial)
{
    struct db *db = &subject->reader->db;
    json_t *params = json_object();
    AUTO_JSON json_t *texts = json_object();
    json_put(trial, "params", params);
    for (uint64_t at = run; at != 0;
         at = member_inherits_from(db, subject->members, at)) {
        add_params(db, at, at != run, params, texts);
    }
    if (json_object_size(texts) > 0) {
        json_put(trial, "param_texts", json_incref(texts));
    }
}

void put_latest(struct db *db, json_t *trial, uint64_t run, const char *metric)
{
    struct stmt *row = stmt_of(db, SQL_LATEST_OF_RUNNING, run);
    bind_text(row, metric);
    if (stmt_next(row)) {
        json_t *latest = json_object();
        put_col_f64(latest, "value", row, 0);
        put_col_i64(latest, "step", row, 1);
        json_put(trial, "latest", latest);
        stmt_end(row);
    }
}

static void put_value(struct subject *subject, size_t row, json_t *trial)
{
    const struct columns *columns = subject_runs(subject);
    struct db *db = &subject->reader->db;
    if (columns->states[row] == TRIAL_RUNNING) {
        put_latest(db, trial, columns->runs[row], subject->objective.metric);
    }
    if (isnan(columns->values[row])) {
        return;
    }
    json_put_f64(trial, "value", columns->values[row]);
    int64_t key = search_name(db, subject->objective.metric);
    struct stmt *last = stmt_of(db, SQL_METRIC_OF_RUN, columns->runs[row]);
    bind_i64(last, key);
    if (subject->objective.read == READ_LAST && stmt_next(last)
        && (subject_is_logged(subject) || col_f64(last, 0) == columns->values[row])) {
        put_col_i64(trial, "step", last, 4);
    }
    stmt_end(last);
}

static void push_logged(struct subject *subject, size_t row, json_t *array)
{
    struct db *db = &subject->reader->db;
    const struct columns *columns = subject_runs(subject);
    uint64_t run = columns->runs[row];
    json_t *trial = json_object();
    json_push(array, trial);
    json_put_i64(trial, "number", columns->numbers[row]);
    put_run_identity(db, run, trial);
    json_put_str(trial, "state", columns_state_name(columns->states[row]));
    put_value(subject, row, trial);
    put_logged_params(subject, run, trial);
    json_put_i64(trial, "attempts", columns->attempts[row]);
    if (columns->states[row] == TRIAL_FAILED) {
        AUTO_FREE char *cause = member_failure_cause(db, run);
        json_put_optional(trial, "cause", cause);
    }
    if (columns->starts[row] > 0) {
        json_put_i64(trial, "start_time", columns->starts[row]);
    }
    if (columns->ends[row] > 0) {
        json_put_i64(trial, "end_time", columns->ends[row]);
    }
}

/* These describe the sweep's objective, not the chosen metric. */
static void replace_value(struct subject *subject, size_t row, json_t *trial)
{
    static const char *const keys[] = { "value", "step", "values", "spread", "latest" };
    for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
        IGNORE_ERR(json_object_del(trial, keys[i]), "it may be absent");
    }
    put_value(subject, row, trial);
}

void subject_push_trial(struct subject *subject, uint64_t run, json_t *array)
{
    size_t before = json_array_size(array);
    if (!subject_is_logged(subject)) {
        push_trials(subject->reader, stmt_of(&subject->reader->db, SQL_TRIAL_ONE, run),
                    array);
    }
    if (subject->members == NULL) {
        return;
    }
    size_t row = columns_row_of_run(&subject->members->columns, run);
    if (row == subject->members->columns.rows) {
        return;
    }
    if (subject_is_logged(subject)) {
        push_logged(subject, row, array);
    } else if (json_array_size(array) > before) {
        replace_value(subject, row, json_array_get(array, before));
    }
}

uint64_t subject_trial_key(const struct subject *subject, uint64_t number)
{
    if (subject->members == NULL) {
        struct stmt *row = stmt_of(&subject->reader->db, SQL_REF_NUMBER, subject->run);
        bind_u64(row, number);
        return stmt_u64(row);
    }
    return members_run(subject->members, number);
}
