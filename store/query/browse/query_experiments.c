/* SPDX-License-Identifier: Apache-2.0 */
/* query_experiments.c – the `experiments` query: each experiment with its number of
 * runs and the time of the newest. */

#include "store/query/browse/browse.h"

/* Columns of SQL_BROWSE_EXPERIMENTS. */
enum {
    COL_ID,
    COL_NAME,
    COL_LIFECYCLE,
    COL_UPDATED
};

/* The start or end of the run that started last; `none` without one. */
static int64_t newest_time(const struct selection *selection, uint64_t id, int64_t none)
{
    struct stmt *row = selection_stmt(selection, SQL_BROWSE_NEWEST, id);
    while (stmt_next(row)) {
        if (!run_set_has(&selection->hidden, col_u64(row, 0))) {
            int64_t time_ms = col_i64(row, 1);
            stmt_end(row);
            return time_ms;
        }
    }
    return none;
}

/* Deleting an experiment deletes its runs, so those count in a deleted one. */
static json_t *describe_experiment(struct selection *selection, struct stmt *row)
{
    bool deleted = col_i64(row, COL_LIFECYCLE) != 0;
    selection->search.view = deleted ? SEARCH_ALL : SEARCH_ACTIVE;
    vec_reset(&selection->search.experiments);
    vec_push(&selection->search.experiments, col_i64(row, COL_ID));
    AUTO_RUN_SET struct run_set runs = selection_runs(selection);
    json_t *experiment = json_object();
    json_put_i64(experiment, "runs", (int64_t)runs.runs.len);
    json_put_i64(
        experiment, "last_time",
        newest_time(selection, col_u64(row, COL_ID), col_i64(row, COL_UPDATED)));
    put_col_text(experiment, "id", row, COL_ID);
    put_col_text(experiment, "name", row, COL_NAME);
    json_put_str(experiment, "lifecycle_stage", deleted ? "deleted" : "active");
    return experiment;
}

json_t *query_experiments(struct store_reader *reader, struct json_reader *args)
{
    AUTO_SELECTION struct selection selection = selection_read_view(reader, args);
    enum search_view view = selection.search.view;
    json_t *experiments = json_array();
    struct stmt *row = stmt_use(&reader->db, SQL_BROWSE_EXPERIMENTS);
    while (stmt_next(row)) {
        bool deleted = col_i64(row, COL_LIFECYCLE) != 0;
        if (view == SEARCH_ALL || deleted == (view == SEARCH_DELETED)) {
            json_push(experiments, describe_experiment(&selection, row));
        }
    }
    return experiments;
}
