/* SPDX-License-Identifier: Apache-2.0 */
/* children.c – counts the children of each row, and adds the value that they give it.
 */
#include "store/query/browse/browse.h"

#include "base/base.h"

static void put_best_trial(struct store_reader *reader, const struct tree_row *sweep)
{
    AUTO_STANDINGS struct standings standings = sweep_standings(reader, sweep->run, 1);
    const struct standing *trial = standings_best(&standings);
    if (trial == NULL || !sweep_has_objective(reader, sweep->run)) {
        return;
    }
    struct stmt *row = stmt_of(&reader->db, SQL_SWEEP_OBJECTIVE, sweep->run);
    if (stmt_next(row)) {
        json_t *best = json_object_with("metric", col_text(row, 1));
        json_put(sweep->json, "best", best);
        json_put_str(best, "goal",
                     goal_name(col_i64(row, 2) != 0 ? GOAL_MAX : GOAL_MIN));
        stmt_end(row);
        json_put_f64(best, "value", trial->value);
        put_run_identity(&reader->db, trial->run, best);
        json_put_bool(best, "guessed", false);
    }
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
    if (count > 0 && parent->kind == RUN_SWEEP) {
        put_best_trial(reader, parent);
    } else if (count > 0 && any_member && !parent->deleted) {
        put_best_logged(reader, parent);
    }
}
