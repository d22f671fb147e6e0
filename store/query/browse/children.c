/* SPDX-License-Identifier: Apache-2.0 */
/* children.c – counts the children of each row and finds the best one, by the same rule
 * as `winnow best`. Parents with the same objective metric share one read of it. */
#include "store/query/browse/children.h"

/* The keys `run_id` and `name` of a run. */
static void put_identity(struct db *db, json_t *object, uint64_t run)
{
    struct stmt *row = stmt_of(db, SQL_BROWSE_ROW, run);
    if (stmt_next(row)) {
        put_col_uuid(object, "run_id", row, 0);
        put_col_text(object, "name", row, 1);
        stmt_end(row);
    }
}

static void put_best_trial(struct store_reader *reader, const struct tree_row *sweep)
{
    AUTO_JSON json_t *trials = best_trials(reader, sweep->run, 1);
    const json_t *trial = json_array_get(trials, 0);
    if (trial == NULL) {
        return;
    }
    json_t *best = json_object();
    json_put(sweep->json, "best", best);
    struct stmt *objective = stmt_of(&reader->db, SQL_SWEEP_OBJECTIVE, sweep->run);
    if (stmt_next(objective)) {
        put_col_text(best, "metric", objective, 1);
        json_put_str(best, "goal", col_i64(objective, 2) != 0 ? "max" : "min");
        stmt_end(objective);
    }
    json_copy_member(trial, "value", best, "value");
    struct stmt *row = stmt_of(&reader->db, SQL_REF_NUMBER, sweep->run);
    bind_i64(row, json_int(trial, "number"));
    put_identity(&reader->db, best, stmt_u64(row));
    json_put_bool(best, "guessed", false);
}

void children_summarize(struct store_reader *reader,
                        const struct selection *selection,
                        const struct tree_row *rows,
                        size_t len)
{
    for (size_t i = 0; i < len; i++) {
        struct child child;
        int64_t count = 0;
        struct stmt *row = selection_stmt(selection, SQL_BROWSE_CHILDREN, rows[i].run);
        while (selection_next_child(selection, row, &child)) {
            count++;
        }
        json_put_i64(rows[i].json, "children", count);
        if (rows[i].kind == RUN_SWEEP && count > 0) {
            put_best_trial(reader, &rows[i]);
        }
    }
}
