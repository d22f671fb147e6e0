/* SPDX-License-Identifier: Apache-2.0 */
/* chart_runs.c – the `chart_runs` query: the runs that have curves below a sweep,
 * matrix, parent or experiment, in the order of `winnow table`. The runs of a
 * configuration are adjacent, and `limit` does not separate them. */
#include "store/query/results/results.h"

#include <math.h>

#include "store/query/internal.h"

#define RUNS_DEFAULT 1000
/* Configurations that charts start with, if there are no cells to compare. */
#define BEST_SHOWN    5
#define CELLS_SHOWN   8
#define RUNNING_SHOWN 3

enum standing_kind {
    STANDING_SELECTED, /* the best of its cell */
    STANDING_RESULT,
    STANDING_RUNNING,
    STANDING_OTHER
};

struct ranked {
    const struct configuration *configuration;
    enum standing_kind kind;
    size_t index;
};
typedef VEC(struct ranked) ranking;

static int compare_ranked(const void *left, const void *right)
{
    const struct ranked *a = left;
    const struct ranked *b = right;
    if (a->kind != b->kind) {
        return a->kind < b->kind ? -1 : 1;
    }
    int order = a->kind <= STANDING_RESULT
                    ? configuration_cmp(a->configuration, b->configuration)
                    : 0;
    return order != 0 ? order : (a->index > b->index) - (a->index < b->index);
}

/* The mean of a trial's first seeds is not its result. */
static bool awaits_seeds(const struct configuration *one)
{
    bool awaits = false;
    for (size_t i = 0; i < one->runs.len; i++) {
        const struct result_run *run = one->runs.ptr[i];
        awaits |=
            run->outcome == OUTCOME_UNFINISHED && run->repeat > 1 && !run->is_extra;
    }
    return awaits;
}

static enum standing_kind kind_of(const struct result_cell *cell,
                                  const struct configuration *one)
{
    bool is_running = false;
    for (size_t i = 0; i < one->runs.len; i++) {
        is_running |= one->runs.ptr[i]->outcome == OUTCOME_UNFINISHED;
    }
    return awaits_seeds(one)   ? STANDING_RUNNING
           : one == cell->best ? STANDING_SELECTED
           : one->results > 0  ? STANDING_RESULT
           : is_running        ? STANDING_RUNNING
                               : STANDING_OTHER;
}

static ranking rank_configurations(struct run_table *results)
{
    ranking all = {};
    run_table_select(results, true);
    for (size_t i = 0; i < results->cells.len; i++) {
        const struct result_cell *cell = results->cells.ptr[i];
        for (size_t k = 0; k < cell->configurations.len; k++) {
            const struct configuration *one = cell->configurations.ptr[k];
            const struct ranked entry = { one, kind_of(cell, one), all.len };
            vec_push(&all, entry);
        }
    }
    if (all.len > 1) {
        qsort(all.ptr, all.len, sizeof *all.ptr, compare_ranked);
    }
    return all;
}

/* The trial of repeats, or the parent of folds; else the run itself. */
static const struct result_run *head_of(const struct result_run *run)
{
    bool is_fold = run->name != NULL && run->parent != NULL && run->parent->name != NULL
                   && !run->parent->has_rivals_below;
    return run->repeat > 1 || is_fold ? run->parent : run;
}

static json_t *describe_run(struct db *db, const struct result_run *run)
{
    json_t *row = json_object();
    json_t *params = json_object();
    put_run_identity(db, run->key, row);
    if (run->repeat == 1 && stmt_u64(stmt_of(db, SQL_HAS_REPEATS, run->key)) != 0) {
        AUTO_FREE char *name = mem_printf("%s.1", json_text(row, "name"));
        json_put_str(row, "name", name);
    }
    json_put_str(row, "outcome", run_outcome_name(run->outcome));
    if (isfinite(run->value)) {
        json_put_f64(row, "value", run->value);
    }
    json_put(row, "params", params);
    for (size_t i = 0; i < run->values.len; i++) {
        const struct result_value *value = run->values.ptr[i];
        put_named(params, value->param->name, json_utf8(value->text));
    }
    return row;
}

static bool has_metrics(struct db *db, uint64_t run)
{
    struct stmt *row = stmt_of(db, SQL_LATEST_OF, run);
    bool found = stmt_next(row);
    stmt_end(row);
    return found;
}

/* Returns whether any of its runs has a metric. */
static bool push_configuration(struct db *db,
                               const struct configuration *one,
                               bool is_shown,
                               json_t *rows)
{
    size_t before = json_array_size(rows);
    AUTO_JSON json_t *head = json_object();
    for (size_t i = 0; i < one->runs.len; i++) {
        const struct result_run *run = one->runs.ptr[i];
        if (!has_metrics(db, run->key)) {
            continue;
        }
        if (json_object_size(head) == 0) {
            put_run_identity(db, head_of(run)->key, head);
            json_put_optional(head, "name", head_of(run) == run ? run->stem : NULL);
            if (isfinite(one->value) && !awaits_seeds(one)) {
                json_put_f64(head, "value", one->value);
                json_put_bool(head, "median", run->uses_median);
            }
        }
        json_t *row = describe_run(db, run);
        json_put(row, "configuration", json_incref(head));
        json_put_bool(row, "shown", is_shown);
        json_push(rows, row);
    }
    return json_array_size(rows) > before;
}

static void put_runs(struct result_set *set, size_t limit, json_t *result)
{
    AUTO_VEC ranking all = rank_configurations(&set->results);
    bool has_cells = set->results.cells.len > 1;
    json_t *rows = put_array(result, "runs");
    size_t listed = 0;
    size_t running = 0;
    bool is_cut = false;
    for (size_t i = 0; i < all.len; i++) {
        enum standing_kind kind = all.ptr[i].kind;
        bool is_followed = kind == STANDING_RUNNING && running < RUNNING_SHOWN;
        if (json_array_size(rows) >= limit && !is_followed) {
            is_cut = true;
            continue;
        }
        bool is_best = has_cells ? kind == STANDING_SELECTED && listed < CELLS_SHOWN
                                 : listed < BEST_SHOWN;
        if (push_configuration(&set->reader->db, all.ptr[i].configuration,
                               is_best || is_followed || listed == 0, rows)) {
            listed++;
            running += kind == STANDING_RUNNING;
        }
    }
    json_put_bool(result, "truncated", is_cut);
}

/* The runs have one program, so the first stands for all. */
static void put_repeated_params(struct store_reader *reader, json_t *result)
{
    const json_t *first = json_array_get(json_object_get(result, "runs"), 0);
    AUTO_REF struct ref ref = ref_find(reader, json_str(first, "run_id"));
    AUTO_JSON json_t *shown = json_object();
    put_metrics(reader, shown, ref.run);
    json_copy_member(shown, "repeated_params", result, "repeated_params");
}

json_t *query_chart_runs(struct store_reader *reader, struct json_reader *args)
{
    AUTO_JSON json_t *refs = json_array();
    AUTO_SEARCH struct search search = { .of = FILTER_WINNOW };
    struct result_request request = { .refs = refs, .filter = &search.filter };
    int64_t limit = RUNS_DEFAULT;
    json_push(refs, json_utf8(text_or(json_read_str(args, "of"), "")));
    json_read_opt_str(args, "metric", &request.metric);
    json_read_opt_str(args, "goal", &request.goal);
    json_read_opt_str(args, "read", &request.read);
    json_read_opt_i64(args, "limit", &limit);
    search_read_filter(args, &search);
    if (limit < 1) {
        json_reader_fail(args, ERR_USAGE, "'limit' must be at least 1");
    }
    json_t *result = json_object();
    if (!db_ok(&reader->db)) {
        return result;
    }
    AUTO_RESULT_SET struct result_set set = result_set_read(reader, &request);
    json_put_optional(result, "metric", set.choice.metric);
    json_put_str(result, "goal", goal_name(set.choice.goal));
    json_put_str(result, "read", objective_read_name(set.read).text);
    put_runs(&set, (size_t)limit, result);
    put_repeated_params(reader, result);
    return result;
}
