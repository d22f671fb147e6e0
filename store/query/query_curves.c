/* SPDX-License-Identifier: Apache-2.0 */
/* query_curves.c – the `curves` query: the history of one metric for many trials.
 *
 *     {"metric": "loss", "goal": "min", "trials": 5000,
 *      "curves": [{"number": 17, "state": "finished", "final": 0.1, "rank": 1,
 *                  "step": [1, …], "value": [0.9, …]}, …]}
 *
 * The best trials come first, by rank, followed by an even sample of all started
 * trials. Unfinished trials and those that violate a constraint have no rank. Long
 * curves are thinned (curve_buckets.h), after the weight `smooth` has been applied.
 *
 * `key` selects the metric of the curves, and `metric` and `goal` the ranking. A sweep
 * keeps its own ranking if only `metric` is given, which then acts as `key`.
 * `numbers` selects the trials, and `points` limits the length of each curve. */
#include "store/query/subject.h"

#include <math.h>
#include <stdlib.h>

#include "base/minmax.h"
#include "core/states.h"
#include "store/query/curve_buckets.h"
#include "store/query/internal.h"

#define CURVES_DEFAULT 60
#define CURVES_MAX     2000
#define BEST_SHARE     4 /* a quarter are the best ones */
/* By default a few curves get more, or a short spike would be drawn as a wide one. */
#define POINTS_PER_CURVE 200
#define POINTS_SHARED    16000
/* More curves get fewer points each. */
#define POINTS_MAX 200000

/* A trial to choose from. */
struct candidate {
    size_t row;
    double rank; /* infinite when it has none */
};
typedef VEC(struct candidate) candidates;

static int by_rank(const void *a, const void *b)
{
    const struct candidate *x = a;
    const struct candidate *y = b;
    if (x->rank != y->rank) {
        return x->rank < y->rank ? -1 : 1;
    }
    return x->row < y->row ? -1 : x->row > y->row;
}

/* What all curves of a response share. */
struct curve_source {
    const struct subject *subject;
    const struct columns *columns;
    int64_t key;   /* of the metric */
    size_t points; /* of a curve at most; 0: the default */
    double smoothing;
};

static void read_points(struct stmt *row, struct curve_points *out)
{
    while (stmt_next(row)) {
        vec_push(&out->steps, col_i64(row, 0));
        vec_push(&out->values, col_f64(row, 1));
    }
}

static void
read_own_curve(struct db *db, uint64_t run, int64_t key, struct curve_points *out)
{
    read_points(curve_stmt(db, run, key, false), out);
    out->steps.len = out->values.len =
        curve_len_without_result(db, run, key, out->steps.ptr, out->steps.len);
}

/* Keeps the steps that both have. `mean` is that of `runs` others so far. */
static void
add_to_mean(struct curve_points *mean, const struct curve_points *curve, size_t runs)
{
    size_t len = 0;
    for (size_t i = 0, k = 0; i < mean->steps.len && k < curve->steps.len;) {
        int64_t step = mean->steps.ptr[i];
        int64_t other = curve->steps.ptr[k];
        if (step == other) {
            double value = mean->values.ptr[i];
            mean->steps.ptr[len] = step;
            mean->values.ptr[len++] =
                value + (curve->values.ptr[k] - value) / (double)(runs + 1);
        }
        i += step <= other;
        k += other <= step;
    }
    mean->steps.len = mean->values.len = len;
}

/* Returns whether the runs differ in length. */
static bool read_mean_of_repeats(struct db *db,
                                 uint64_t trial,
                                 int64_t key,
                                 struct curve_points *out)
{
    bool is_cut = false;
    struct stmt *row = stmt_of(db, SQL_AVERAGED_RUNS, trial);
    for (size_t runs = 0; stmt_next(row); runs++) {
        struct curve_points CLEANUP(curve_points_fini) own = { .steps = {} };
        read_own_curve(db, col_u64(row, 0), key, runs == 0 ? out : &own);
        if (runs > 0) {
            is_cut |= out->steps.len != own.steps.len;
            add_to_mean(out, &own, runs);
        }
    }
    return is_cut;
}

/* A repeated trial has the mean curve of its runs, as far as they share steps, and a
 * member that lacks the metric that of its children. Returns whether some steps are
 * left out. */
static bool
read_curve(const struct curve_source *source, uint64_t run, struct curve_points *out)
{
    struct db *db = &source->subject->reader->db;
    bool is_cut = stmt_u64(stmt_of(db, SQL_HAS_REPEATS, run)) != 0
                  && read_mean_of_repeats(db, run, source->key, out);
    if (out->steps.len == 0) {
        read_own_curve(db, run, source->key, out);
    }
    if (out->steps.len == 0 && source->subject->members != NULL) {
        read_points(folds_stmt(db, SQL_CURVE_OF_FOLDS, run, source->key), out);
    }
    return is_cut;
}

static void push_curve(const struct curve_source *source, uint64_t run, json_t *curve)
{
    struct curve_points CLEANUP(curve_points_fini) points = { .steps = {} };
    bool is_cut = read_curve(source, run, &points);
    curve_smooth(points.values.ptr, points.values.len, source->smoothing);
    AUTO_VEC curve_buckets buckets =
        curve_thin(points.values.ptr, points.values.len, source->points);
    curve_put_buckets(&buckets, points.steps.ptr, points.values.ptr, curve);
    if (is_cut) {
        json_put_bool(curve, "cut", true);
    }
}

/* The trial's curve, unless it has no point of the metric. */
static void put_curve(const struct curve_source *source,
                      const struct candidate *of,
                      int64_t rank,
                      json_t *curves)
{
    const struct columns *columns = source->columns;
    AUTO_JSON json_t *curve = json_object();
    json_put_i64(curve, "number", columns->numbers[of->row]);
    json_put_str(curve, "state", columns_state_name(columns->states[of->row]));
    if (isfinite(columns->values[of->row])) {
        json_put_f64(curve, "final", columns->values[of->row]);
    }
    if (isfinite(of->rank)) {
        json_put_i64(curve, "rank", rank);
    }
    push_curve(source, columns->runs[of->row], curve);
    if (subject_is_logged(source->subject)) {
        put_run_identity(&source->subject->reader->db, columns->runs[of->row], curve);
    }
    if (json_array_size(json_object_get(curve, "step")) > 0) {
        json_push(curves, json_incref(curve));
    }
}

/* The started trials, best first. */
static candidates rank_trials(const struct curve_source *source, bool with_excluded)
{
    const struct columns *columns = source->columns;
    AUTO_STANDINGS struct standings standings =
        subject_standings(source->subject, columns, SIZE_MAX);
    AUTO_FREE uint32_t *ranks = standings_ranks(&standings, columns);
    candidates all = {};
    for (size_t i = 0; i < columns->rows; i++) {
        bool is_ranked = ranks[i] > 0 && isfinite(columns->values[i]);
        if (columns->attempts[i] > 0
            && (with_excluded || columns->states[i] != COLUMNS_EXCLUDED)) {
            vec_push(&all, ((struct candidate){ i, is_ranked ? ranks[i] : HUGE_VAL }));
        }
    }
    if (all.len > 0) {
        qsort(all.ptr, all.len, sizeof *all.ptr, by_rank);
    }
    return all;
}

/* Marks the rows of the best trials and of an even sample of the others. */
static void choose_sample(const candidates *all, size_t limit, bool *chosen_out)
{
    size_t best = all->len <= limit ? all->len : (limit + BEST_SHARE - 1) / BEST_SHARE;
    size_t others = all->len <= limit ? 0 : limit - best;
    for (size_t i = 0; i < best; i++) {
        chosen_out[all->ptr[i].row] = true;
    }
    for (size_t i = 0; i < others; i++) {
        chosen_out[all->ptr[best + (i + 1) * (all->len - best) / others - 1].row] =
            true;
    }
}

/* A number that no trial has marks the spare element. */
static void
choose_numbers(const struct curve_source *source, const char *numbers, bool *chosen_out)
{
    struct db *db = &source->subject->reader->db;
    struct str rest = str_from(numbers);
    struct str part;
    for (size_t count = 1; db_ok(db) && str_split_next(&rest, ',', &part); count++) {
        uint64_t number = 0;
        if (num_parse_u64(str_trim(part), &number) != ERR_OK || number > UINT32_MAX) {
            db_fail(db, ERR_INVALID, "numbers: expected comma-separated trial numbers");
        } else if (count > CURVES_MAX) {
            db_fail(db, ERR_TOOBIG, "numbers: at most %d per request", CURVES_MAX);
        } else {
            chosen_out[columns_row(source->columns, (uint32_t)number)] = true;
        }
    }
}

static void put_curves(struct curve_source *source,
                       const char *numbers,
                       size_t limit,
                       json_t *result)
{
    json_t *curves = put_array(result, "curves");
    AUTO_VEC candidates all = rank_trials(source, numbers != NULL);
    AUTO_FREE bool *chosen = mem_alloc_array(source->columns->rows + 1, sizeof *chosen);
    size_t count = 0;
    if (numbers != NULL) {
        choose_numbers(source, numbers, chosen);
    } else {
        choose_sample(&all, limit, chosen);
    }
    for (size_t i = 0; i < all.len; i++) {
        count += chosen[all.ptr[i].row] ? 1 : 0;
    }
    if (source->points == 0) {
        source->points =
            (size_t)MAX_OF(POINTS_PER_CURVE, POINTS_SHARED / (int64_t)(count + 1));
    }
    source->points = MIN_OF(source->points, POINTS_MAX / (count > 0 ? count : 1));
    for (size_t i = 0; i < all.len; i++) {
        if (chosen[all.ptr[i].row]) {
            put_curve(source, &all.ptr[i], (int64_t)i + 1, curves);
        }
    }
}

static bool is_sweep(struct store_reader *reader, const char *text)
{
    struct subject_ref CLEANUP(subject_ref_fini) ref = ref_find_subject(reader, text);
    return ref.kind == SUBJECT_SWEEP;
}

json_t *query_curves(struct store_reader *reader, struct json_reader *args)
{
    const char *key = NULL;
    const char *numbers = NULL;
    int64_t limit = CURVES_DEFAULT;
    int64_t points = 0;
    struct subject_args given = subject_read_args(args);
    json_read_opt_str(args, "key", &key);
    json_read_opt_str(args, "numbers", &numbers);
    json_read_opt_i64(args, "limit", &limit);
    json_read_opt_i64(args, "points", &points);
    double smoothing = arg_smoothing(args);
    if (points < 1 && json_object_get(args->object, "points") != NULL) {
        json_reader_fail(args, ERR_USAGE, "'points' must be at least 1");
    }
    if (limit < 1 || limit > CURVES_MAX) {
        json_reader_fail(args, ERR_USAGE, "'limit' must be 1 to %d", CURVES_MAX);
        limit = 1;
    }
    if (key == NULL && given.goal == NULL && is_sweep(reader, given.text)) {
        key = given.metric;
        given.metric = NULL;
    }
    AUTO_SUBJECT struct subject subject;
    subject_open(reader, &given, &subject);
    subject_use_reported(&subject, &given);
    struct curve_source source = {
        .subject = &subject,
        .columns = subject_runs(&subject),
        .key = search_name(&reader->db, text_or(key, subject.objective.metric)),
        .points = (size_t)points,
        .smoothing = smoothing,
    };
    json_t *result = json_object();
    subject_put_objective(&subject, result);
    json_put_optional(result, "metric", key);
    json_put_i64(result, "trials", (int64_t)source.columns->rows);
    put_curves(&source, numbers, (size_t)limit, result);
    return result;
}
