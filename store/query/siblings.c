/* SPDX-License-Identifier: Apache-2.0 */
/* siblings.c – summarizes the sweep of a trial in one pass over its runs: the number of
 * trials in each state, and the best trial. */

#include "store/query/subject.h"

/* Columns of SQL_SIBLINGS. */
enum {
    COL_RUN,
    COL_NUMBER,
    COL_STATE,
    COL_ATTEMPTS,
    COL_END,
    COL_CREATED,
};

static bool attempt_waits(struct store_reader *reader, struct stmt *row)
{
    struct stmt *attempt =
        stmt_of(&reader->db, SQL_ATTEMPT_WAITS, col_u64(row, COL_RUN));
    bind_i64(attempt, col_i64(row, COL_ATTEMPTS));
    return stmt_i64(attempt, 0) > 0;
}

static void note(struct store_reader *reader, struct siblings *out, struct stmt *row)
{
    uint32_t state = col_u32(row, COL_STATE);
    if (state >= TRIAL_STATE_NR) {
        db_fail(&reader->db, ERR_CORRUPT, "a trial has the state %u", (unsigned)state);
        return;
    }
    out->counts[state]++;
    if (state == TRIAL_RUNNING && attempt_waits(reader, row)) {
        out->waiting++;
    }
    if (state == TRIAL_FAILED) {
        vec_push(&out->failed_ms, col_i64(row, COL_END));
    }
    if (state == TRIAL_FAILED || state == TRIAL_FINISHED || state == TRIAL_PRUNED) {
        vec_push(&out->ended_ms, col_i64(row, COL_END));
    }
    if (col_u64(row, COL_RUN) == out->trial) {
        out->state = (enum trial_state)state;
    }
}

static void matters(struct siblings *out, struct stmt *row)
{
    int64_t created_ms = col_i64(row, COL_CREATED);
    if (out->runs.len == 0 || created_ms < out->since_ms) {
        out->since_ms = created_ms;
    }
    vec_push(&out->runs, col_u64(row, COL_RUN));
    vec_push(&out->numbers, col_u32(row, COL_NUMBER));
}

/* 0: it was not asked for, or is not there, which is a failure. */
static uint64_t
find_trial(struct store_reader *reader, const struct ref *sweep, const uint32_t *number)
{
    if (number == NULL) {
        return 0;
    }
    struct stmt *trial = stmt_of(&reader->db, SQL_REF_NUMBER, sweep->run);
    bind_i64(trial, *number);
    uint64_t run = stmt_u64(trial);
    if (run == 0) {
        db_fail(&reader->db, ERR_NOTFOUND, "sweep '%s' has no trial %u", sweep->name,
                (unsigned)*number);
    }
    return run;
}

/* The engine has no best trial while all values are partial. */
static void find_best(struct store_reader *reader, struct siblings *out)
{
    AUTO_STANDINGS struct standings standings = sweep_standings(reader, out->sweep, 1);
    const struct standing *best = standings_best(&standings);
    out->has_best = best != NULL && !best->merit.partial;
    if (out->has_best) {
        out->best_value = best->value;
        out->best_number = best->number;
    }
}

static void look(struct store_reader *reader,
                 const char *sweep_text,
                 const uint32_t *number,
                 bool alone,
                 struct siblings *out)
{
    AUTO_REF struct ref sweep = ref_find_sweep(reader, sweep_text);
    out->sweep = sweep.run;
    out->trial = find_trial(reader, &sweep, number);
    if (!db_ok(&reader->db)) {
        return;
    }
    struct stmt *last = stmt_use(&reader->db, SQL_EVENT_TIME);
    bind_i64(last, stmt_i64(stmt_use(&reader->db, SQL_EVENT_LAST), 0));
    out->last_ms = stmt_i64(last, 0);
    struct stmt *row =
        alone ? stmt_of(&reader->db, SQL_SIBLING, out->trial)
              : trials_of(&reader->db, SQL_SIBLINGS, SQL_SIBLINGS_PASSED, sweep.run);
    while (stmt_next(row)) {
        note(reader, out, row);
        if (number != NULL && col_u32(row, COL_STATE) == TRIAL_QUEUED) {
            matters(out, row);
            out->depends |=
                col_u32(row, COL_ATTEMPTS) > 0 && attempt_waits(reader, row);
        }
    }
    if (!alone) {
        find_best(reader, out);
    }
    if (number != NULL && out->state != TRIAL_QUEUED) {
        out->depends = false;
        vec_reset(&out->runs);
        vec_reset(&out->numbers);
        vec_push(&out->runs, out->trial);
        vec_push(&out->numbers, *number);
    }
}

enum err_code store_siblings(struct store_reader *reader,
                             const char *sweep,
                             const uint32_t *number,
                             bool alone,
                             struct siblings *out,
                             struct err *err)
{
    *out = (struct siblings){ .trial = 0 };
    enum err_code code = reader_begin(reader, err);
    if (code != ERR_OK) {
        return code;
    }
    look(reader, sweep, number, alone, out);
    return reader_end(reader, err);
}

void siblings_fini(struct siblings *siblings)
{
    vec_fini(&siblings->failed_ms);
    vec_fini(&siblings->ended_ms);
    vec_fini(&siblings->runs);
    vec_fini(&siblings->numbers);
}
