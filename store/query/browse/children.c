/* SPDX-License-Identifier: Apache-2.0 */
/* children.c – counts the children of each row, and adds the value that they give it.
 */
#include "store/query/browse/browse.h"

#include <math.h>

#include "base/base.h"
#include "store/query/query_matrix.h"

json_t *children_best_trial(struct store_reader *reader, uint64_t sweep)
{
    AUTO_STANDINGS struct standings standings = sweep_standings(reader, sweep, 1);
    const struct standing *trial = standings_best(&standings);
    if (trial == NULL || !sweep_has_objective(reader, sweep)) {
        return json_null();
    }
    struct stmt *row = stmt_of(&reader->db, SQL_SWEEP_OBJECTIVE, sweep);
    if (!stmt_next(row)) {
        return json_null();
    }
    json_t *best = json_object_with("metric", col_text(row, 1));
    json_put_str(best, "goal", goal_name(col_i64(row, 2) != 0 ? GOAL_MAX : GOAL_MIN));
    stmt_end(row);
    json_put_f64(best, "value", trial->value);
    put_run_identity(&reader->db, trial->run, best);
    json_put_bool(best, "guessed", false);
    return best;
}

/* A row has in one object what `show` has in several fields. */
static void put_best_logged(struct store_reader *reader, const struct tree_row *parent)
{
    AUTO_JSON json_t *shown = json_object();
    put_parent_value(reader, json_text(parent->json, "run_id"), shown);
    json_t *best = json_incref(json_object_get(shown, "best_child"));
    if (best != NULL) {
        json_put(parent->json, "best", best);
        json_copy_member(shown, "best", best, "value");
        json_object_del(shown, "best");
        json_object_del(shown, "best_child");
        json_object_update(best, shown);
    }
}

void children_summarize(struct store_reader *reader,
                        const struct selection *selection,
                        const struct tree_row *parent)
{
    struct child child;
    int64_t count = 0;
    bool any_member = false;
    struct stmt *row = selection_stmt(selection, SQL_BROWSE_CHILDREN, parent->run);
    while (selection_next_child(selection, row, &child)) {
        count += child.in_scope ? 1 : 0;
        any_member = any_member || child.is_member;
    }
    json_put_i64(parent->json, "children", count);
    if (count > 0 && parent->kind == RUN_TRIAL && !any_member) {
        json_put_bool(parent->json, "repeated",
                      stmt_u64(stmt_of(&reader->db, SQL_HAS_REPEATS, parent->run))
                          != 0);
    }
    if (count > 0 && parent->kind != RUN_SWEEP && any_member && !parent->deleted) {
        put_best_logged(reader, parent);
    }
}

bool row_show_first_run(struct store_reader *reader, json_t *row, uint64_t run)
{
    if (!put_first_run(reader, row, run)) {
        return false;
    }
    AUTO_FREE char *name = mem_printf("%s.1", json_text(row, "name"));
    json_put_str(row, "name", name);
    /* The trial runs as long as any of its repeats does. */
    uint64_t end_ms = strcmp(json_text(row, "status"), "RUNNING") == 0
                          ? stmt_u64(stmt_of(&reader->db, SQL_FIRST_RUN_END, run))
                          : 0;
    if (end_ms != 0) {
        json_put_i64(row, "end_time", (int64_t)end_ms);
        json_object_del(row, "interrupted");
    }
    if (end_ms != 0 || json_flag(row, "repeat_failed")) {
        json_put_str(row, "status",
                     json_flag(row, "repeat_failed") ? "FAILED" : "FINISHED");
        json_object_del(row, "state");
    }
    return true;
}

/* ---- sorting ---- */

struct parent_sorter {
    struct store_reader *reader;
    const struct selection *selection;
};

static void fill_parents(void *ctx,
                         const struct run_set *set,
                         const char *metric,
                         struct search_column *column)
{
    const struct parent_sorter *self = ctx;
    struct db *db = &self->reader->db;
    for (size_t i = 0; i < column->len && db_ok(db); i++) {
        uint64_t run = set->runs.ptr[i];
        if (column->values[i].rank != SEARCH_MISSING
            || stmt_u64(stmt_of(db, SQL_CHILD_ANY, run)) == 0) {
            continue;
        }
        /* The search's overlay has supplied the means of folds that count. */
        CLEANUP(map_u64_fini)
        struct map_u64 of_folds = fold_metrics(db, run, search_name(db, metric));
        if (map_u64_len(&of_folds) > 0) {
            continue;
        }
        AUTO_REF struct ref ref = ref_load(self->reader, run);
        AUTO_JSON json_t *json = json_object_with("run_id", ref.run_id.hex);
        const struct tree_row row = { run, ref.kind, .json = json };
        if (ref.kind != RUN_SWEEP) {
            browse_cache_summarize(self->reader, self->selection, &row, 1);
        }
        const json_t *best =
            ref.kind == RUN_SWEEP
                ? browse_cache_best_trial(self->reader, self->selection, run)
                : json_object_get(json, "best");
        double value = 0;
        if (strcmp(json_text(best, "metric"), metric) == 0
            && json_f64_value(json_object_get(best, "value"), &value) == ERR_OK
            && !isnan(value)) {
            column->values[i] = (struct search_value){ .number = value };
        }
    }
}

void selection_page(struct store_reader *reader,
                    struct selection *selection,
                    struct run_set *runs,
                    size_t offset,
                    struct search_page *page_out)
{
    struct parent_sorter sorter = { reader, selection };
    const struct search_fill fill = { fill_parents, &sorter };
    /* In a flat list, the children stand for themselves. */
    bool is_level = selection->top_level || selection->search.parent != 0;
    search_set_page(&reader->db, &selection->search, runs, offset,
                    is_level ? &fill : NULL, page_out);
}
