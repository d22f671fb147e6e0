/* SPDX-License-Identifier: Apache-2.0 */
/* query_run_curves.c – the `run_curves` query: the thinned history of one metric in any
 * runs. A run without it has empty arrays.
 *
 *     {"curves": [{"run_id": "…", "points": 20000, "step": [0, …], "value": [0.9, …],
 *                  "min"?: […], "max"?: […], "time": [0, …]}, …]}
 *
 * Times are milliseconds since the run's first point of the metric. */
#include "store/query/curve_buckets.h"
#include "store/query/internal.h"

#define POINTS_DEFAULT  1000
#define POINTS_MAX      1000000
#define RUNS_LISTED_MAX 200

struct step_range {
    int64_t from, to;
};

struct timed_curve {
    VEC(int64_t) steps;
    VEC(int64_t) times;
    VEC(double) values;
};

static void timed_curve_fini(struct timed_curve *curve)
{
    vec_fini(&curve->steps);
    vec_fini(&curve->times);
    vec_fini(&curve->values);
}

static struct timed_curve
read_curve(struct db *db, uint64_t run, int64_t key, struct step_range range)
{
    struct timed_curve curve = { .steps = {} };
    struct stmt *row = curve_stmt(db, run, key, true);
    int64_t start = 0;
    for (size_t i = 0; stmt_next(row) && col_i64(row, 0) <= range.to; i++) {
        int64_t step = col_i64(row, 0);
        start = i == 0 ? col_i64(row, 2) : start;
        if (step >= range.from) {
            vec_push(&curve.steps, step);
            vec_push(&curve.values, col_f64(row, 1));
            vec_push(&curve.times, col_i64(row, 2) - start);
        }
    }
    stmt_end(row);
    curve.steps.len =
        curve_len_without_result(db, run, key, curve.steps.ptr, curve.steps.len);
    return curve;
}

static json_t *describe_curve(const struct timed_curve *curve, size_t points)
{
    json_t *json = json_object();
    AUTO_VEC curve_buckets buckets =
        curve_thin(curve->values.ptr, curve->steps.len, points);
    json_put_i64(json, "points", (int64_t)curve->steps.len);
    curve_put_buckets(&buckets, curve->steps.ptr, curve->values.ptr, json);
    json_t *times = put_array(json, "time");
    for (size_t i = 0; i < buckets.len; i++) {
        json_push(times, json_integer(
                             curve_bucket_position(&buckets.ptr[i], curve->times.ptr)));
    }
    return json;
}

json_t *query_run_curves(struct store_reader *reader, struct json_reader *args)
{
    struct str rest = str_from(json_read_str(args, "runs"));
    const char *metric = json_read_str(args, "key");
    struct step_range range = { INT64_MIN, INT64_MAX };
    int64_t points = POINTS_DEFAULT;
    json_read_opt_i64(args, "points", &points);
    json_read_opt_i64(args, "from_step", &range.from);
    json_read_opt_i64(args, "to_step", &range.to);
    if (points < 1 || points > POINTS_MAX) {
        json_reader_fail(args, ERR_USAGE, "'points' must be 1 to %d", POINTS_MAX);
    }
    json_t *result = json_object();
    json_t *curves = put_array(result, "curves");
    int64_t key = search_name(&reader->db, text_or(metric, ""));
    for (struct str word; db_ok(&reader->db) && str_split_next(&rest, ',', &word);) {
        AUTO_FREE char *text = mem_strndup(word.ptr, word.len);
        AUTO_REF struct ref ref = ref_find(reader, text);
        CLEANUP(timed_curve_fini)
        struct timed_curve curve = read_curve(&reader->db, ref.run, key, range);
        json_t *json = describe_curve(&curve, (size_t)points);
        json_put_str(json, "run_id", ref.run_id.hex);
        json_push(curves, json);
        if (json_array_size(curves) > RUNS_LISTED_MAX
            || (json_array_size(curves) > 1 && points > POINTS_MAX / RUNS_LISTED_MAX)) {
            db_fail(&reader->db, ERR_TOOBIG,
                    "runs: at most %d per request, or one with more than %d points",
                    RUNS_LISTED_MAX, POINTS_MAX / RUNS_LISTED_MAX);
        }
    }
    return result;
}
