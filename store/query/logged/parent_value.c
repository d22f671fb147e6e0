/* SPDX-License-Identifier: Apache-2.0 */
/* parent_value.c – the value that a run gets from its children: the mean of folds or
 * repeats, or the best child of a search. */
#include "store/query/subject.h"

#include <math.h>

#include "store/query/results/results.h"
#include "store/track/search.h"

enum data_phase children_split(struct db *db, uint64_t run, int64_t key)
{
    struct stmt *row = stmt_of(db, SQL_SPLIT_THAT_COUNTS, run);
    bind_i64(row, key);
    return (enum data_phase)stmt_u64(row);
}

struct stmt *folds_stmt(struct db *db, enum sql_id id, uint64_t run, int64_t key)
{
    enum data_phase split = children_split(db, run, key);
    struct stmt *row = stmt_of(db, id, run);
    bind_i64(row, key);
    bind_i64(row, split);
    return row;
}

struct parent_value parent_value(struct db *db, uint64_t run, int64_t key)
{
    AUTO_VEC VEC(uint64_t) children = {};
    AUTO_VEC VEC(double) values = {};
    struct stmt *row = folds_stmt(db, SQL_METRIC_OF_FOLDS, run, key);
    while (stmt_next(row)) {
        vec_push(&children, col_u64(row, 0));
        vec_push(&values, col_f64(row, 1));
    }
    bool is_search = siblings_are_rivals(db, children.ptr, children.len);
    const struct repeat_rules by_mean = { .median = false };
    return (struct parent_value){
        .is_search = is_search,
        .folds = runs_summarize(&by_mean, values.ptr, is_search ? 0 : values.len),
    };
}

void put_mean_of_folds(struct db *db, uint64_t run, const char *metric, json_t *object)
{
    if (metric == NULL) {
        return;
    }
    struct run_summary folds = parent_value(db, run, search_name(db, metric)).folds;
    if (folds.len < 2) {
        return;
    }
    json_put_f64(object, "mean", folds.value);
    json_put_f64(object, "spread", folds.spread);
    json_put_i64(object, "folds", folds.len);
    json_put_str(object, "mean_of", metric);
    int64_t failed = stmt_i64(stmt_of(db, SQL_FAILED_FOLDS, run), 0);
    if (failed > 0) {
        json_put_i64(object, "failed_folds", failed);
    }
}

double best_child_value(struct db *db, uint64_t run, const struct objective *objective)
{
    struct members *children = members_read(db, SUBJECT_RUN, run);
    struct columns *columns = &children->columns;
    metric_read_last(db, columns, objective->metric, columns->values, NULL);
    AUTO_STANDINGS struct standings standings = standings_begin(objective, 1);
    standings_add_columns(&standings, columns, members_never_end(children));
    standings_sort(&standings);
    members_destroy(children);
    const struct standing *best = standings_best(&standings);
    return best != NULL ? best->value : (double)NAN;
}
