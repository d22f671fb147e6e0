/* SPDX-License-Identifier: Apache-2.0 */
/* query_curves.c – the `curves` query: the history of one metric for many trials.
 *
 *     {"metric": "loss", "goal": "min", "trials": 5000,
 *      "curves": [{"number": 17, "state": "finished", "final": 0.1, "rank": 1,
 *                  "step": [1, …], "value": [0.9, …]}, …]}
 *
 * The best trials come first, by rank, followed by an even sample of all started
 * trials. Unfinished trials and those that violate a constraint have no rank. Long
 * curves are downsampled, keeping extremes. */
#include "store/query/columns.h"

#include <math.h>
#include <stdlib.h>

#include "base/json_reader.h"
#include "base/mem.h"
#include "base/vec.h"
#include "core/states.h"
#include "store/query/cache.h"
#include "store/query/downsample.h"
#include "store/query/pareto_flags.h"
#include "store/store_internal.h"
#include "store/track/search.h"

#define CURVES_DEFAULT   60
#define CURVES_MAX       500
#define BEST_SHARE       4 /* a quarter are the best ones */
#define POINTS_PER_CURVE 200

/* A trial to choose from. */
struct candidate {
    size_t row;
    double value; /* less is better; infinite when there is none */
};
typedef VEC(struct candidate) candidates;

static int by_value(const void *a, const void *b)
{
    const struct candidate *x = a;
    const struct candidate *y = b;
    if (x->value != y->value) {
        return x->value < y->value ? -1 : 1;
    }
    return x->row < y->row ? -1 : x->row > y->row;
}

/* A pruned trial is ranked only if its result is its best report. */
static double
rank_value(const struct columns *columns, size_t row, const struct objective *objective)
{
    double value = columns->values[row];
    bool ranked =
        columns->states[row] == TRIAL_FINISHED
        || (columns->states[row] == TRIAL_PRUNED && objective_keeps_best(objective));
    return ranked && isfinite(value) ? objective_loss(objective, value)
                                     : (double)INFINITY;
}

static void
push_curve(struct store_reader *reader, uint64_t run, int64_t key, json_t *curve)
{
    AUTO_VEC VEC(int64_t) steps = { 0 };
    AUTO_VEC VEC(double) values = { 0 };
    struct joined_range range = joined_range(&reader->db, run);
    bool joined = range.from < range.newest;
    struct stmt *row =
        stmt_of(&reader->db, joined ? SQL_JOINED_POINTS : SQL_METRIC_POINTS, run);
    bind_i64(row, key);
    bind_i64(row, joined ? range.from : range.newest);
    bind_i64(row, INT64_MAX);
    bind_i64(row, 0);
    while (stmt_next(row)) {
        vec_push(&steps, col_i64(row, 0));
        vec_push(&values, col_f64(row, 1));
    }
    AUTO_FREE bool *keep = mem_alloc_array(steps.len + 1, sizeof *keep);
    json_t *x = put_array(curve, "step");
    json_t *y = put_array(curve, "value");
    downsample(values.ptr, steps.len, POINTS_PER_CURVE, keep);
    for (size_t i = 0; i < steps.len; i++) {
        if (keep[i]) {
            json_push(x, json_integer(steps.ptr[i]));
            json_push(y,
                      isfinite(values.ptr[i]) ? json_real(values.ptr[i]) : json_null());
        }
    }
}

/* The trial's curve, unless it has no point of the metric. */
static void put_curve(struct store_reader *reader,
                      const struct columns *columns,
                      const struct candidate *of,
                      int64_t rank,
                      int64_t key,
                      json_t *curves)
{
    AUTO_JSON json_t *curve = json_object();
    enum trial_state state = (enum trial_state)columns->states[of->row];
    json_put_i64(curve, "number", columns->numbers[of->row]);
    json_put_str(curve, "state", trial_state_name(state));
    if (isfinite(columns->values[of->row])) {
        json_put_f64(curve, "final", columns->values[of->row]);
    }
    if (isfinite(of->value)) {
        json_put_i64(curve, "rank", rank);
    }
    push_curve(reader, columns->runs[of->row], key, curve);
    if (json_array_size(json_object_get(curve, "step")) > 0) {
        json_push(curves, json_incref(curve));
    }
}

static void put_curves(struct store_reader *reader,
                       const struct columns *columns,
                       const bool *missed,
                       struct objective objective,
                       size_t limit,
                       json_t *result)
{
    int64_t key = search_name(&reader->db, json_text(result, "metric"));
    json_t *curves = put_array(result, "curves");
    AUTO_VEC candidates all = { 0 };
    for (size_t i = 0; i < columns->rows; i++) {
        if (columns->attempts[i] > 0) {
            double value =
                missed[i] ? (double)INFINITY : rank_value(columns, i, &objective);
            vec_push(&all, ((struct candidate){ i, value }));
        }
    }
    if (all.len == 0) {
        return;
    }
    qsort(all.ptr, all.len, sizeof *all.ptr, by_value);
    size_t best = all.len <= limit ? all.len : (limit + BEST_SHARE - 1) / BEST_SHARE;
    size_t others = all.len <= limit ? 0 : limit - best;
    for (size_t i = 0; i < best; i++) {
        put_curve(reader, columns, &all.ptr[i], (int64_t)i + 1, key, curves);
    }
    for (size_t i = 0; i < others; i++) {
        size_t at = best + (i + 1) * (all.len - best) / others - 1;
        put_curve(reader, columns, &all.ptr[at], (int64_t)at + 1, key, curves);
    }
}

json_t *query_curves(struct store_reader *reader, struct json_reader *args)
{
    const char *metric = NULL;
    int64_t limit = CURVES_DEFAULT;
    const char *text = json_read_str(args, "sweep");
    json_read_opt_str(args, "metric", &metric);
    json_read_opt_i64(args, "limit", &limit);
    if (limit < 1 || limit > CURVES_MAX) {
        json_reader_fail(args, ERR_USAGE, "'limit' must be 1 to %d", CURVES_MAX);
        limit = 1;
    }
    AUTO_REF struct ref sweep = ref_find_sweep(reader, text);
    AUTO_COLUMNS struct columns columns = columns_read_runs(reader, sweep.run);
    json_t *result = json_object();
    put_objective(reader, result, sweep.run);
    json_put_optional(result, "metric", metric);
    json_put_i64(result, "trials", (int64_t)columns.rows);
    AUTO_TRIAL_RANKING struct trial_ranking own = { .spec = NULL };
    AUTO_FREE bool *missed =
        pareto_flags_missed(cache_ranking(reader, sweep.run, &own), &columns);
    put_curves(reader, &columns, missed, sweep_objective(reader, sweep.run),
               (size_t)limit, result);
    return result;
}
