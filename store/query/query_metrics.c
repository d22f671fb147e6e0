/* SPDX-License-Identifier: Apache-2.0 */
/* query_metrics.c – the `metrics` query: the history of one key, or the latest value of
 * every key.
 *
 * A trial's history is its newest attempt's points and, if that attempt resumed from a
 * checkpoint, the points of earlier attempts below its first step. `attempt` selects a
 * single attempt, or "all". */
#include "store/query/query.h"

#include <math.h>

#include "base/mem.h"
#include "store/query/internal.h"
#include "store/store_internal.h"
#include "store/track/search.h"

static json_t *point(struct stmt *row, bool with_attempt)
{
    json_t *point = json_object();
    json_put_i64(point, "step", col_i64(row, 0));
    put_col_f64(point, "value", row, 1);
    json_put_i64(point, "timestamp", col_i64(row, 2));
    if (with_attempt) {
        json_put_i64(point, "attempt", col_i64(row, 3));
    }
    return point;
}

/* *joined_out: the points are of several attempts. */
static struct stmt *select_points(struct db *db,
                                  uint64_t run,
                                  const char *name,
                                  int64_t attempt,
                                  struct page page,
                                  bool *joined_out)
{
    int64_t key = search_name(db, name);
    struct joined_range range = {};
    if (attempt == ATTEMPT_NONE) {
        range = joined_range(db, run);
        attempt = range.newest;
    }
    *joined_out = range.from < range.newest;
    struct stmt *row =
        stmt_of(db, *joined_out ? SQL_JOINED_POINTS : SQL_METRIC_POINTS, run);
    bind_i64(row, key);
    bind_i64(row, *joined_out ? range.from : attempt);
    bind_i64(row, page.limit);
    bind_i64(row, page.offset);
    return row;
}

struct stmt *metric_history(struct db *db, uint64_t run, const char *name)
{
    bool joined = false;
    return select_points(db, run, name, ATTEMPT_NONE, (struct page){ .limit = -1 },
                         &joined);
}

static void history(struct store_reader *reader,
                    const struct ref *ref,
                    const char *name,
                    int64_t attempt,
                    struct page page,
                    json_t *points)
{
    bool joined = false;
    struct stmt *row =
        select_points(&reader->db, ref->run, name, attempt, page, &joined);
    while (stmt_next(row)) {
        json_push(points, point(row, joined || attempt == ATTEMPT_ALL));
        reader_spill(reader, points);
    }
    bool none = json_array_size(points) == 0 && !reader->spilled;
    if (db_ok(&reader->db) && none && page.offset == 0) {
        /* Names what the run does have. */
        AUTO_FREE char *near =
            nearest_name(stmt_of(&reader->db, SQL_METRIC_NAMES_OF, ref->run), name, "");
        db_fail(&reader->db, ERR_NOTFOUND, "run '%s' has no metric '%s'%s",
                ref->name[0] != '\0' ? ref->name : ref->run_id.hex, name, near);
    }
}

bool metric_ends_with_result(struct db *db, uint64_t run, int64_t key)
{
    struct stmt *row = stmt_of(db, SQL_ENDS_WITH_RESULT, run);
    bind_i64(row, key);
    return stmt_i64(row, 0) != 0;
}

/* The latest of every key of the history, as the table has it. */
static void latest(struct store_reader *reader, const struct ref *ref, json_t *array)
{
    bool is_repeated = stmt_u64(stmt_of(&reader->db, SQL_HAS_REPEATS, ref->run)) != 0;
    struct stmt *row =
        stmt_of(&reader->db, is_repeated ? SQL_OWN_LATEST_OF : SQL_LATEST_OF, ref->run);
    while (stmt_next(row)) {
        json_t *item = json_object();
        json_push(array, item);
        put_col_text(item, "key", row, 0);
        put_col_i64(item, "step", row, 1);
        put_col_f64(item, "value", row, 2);
        put_col_i64(item, "timestamp", row, 3);
        if (!col_is_null(row, 4)) {
            put_col_f64(item, "min", row, 4);
            put_col_f64(item, "max", row, 5);
        }
        put_col_i64(item, "count", row, 6);
        if (metric_ends_with_result(&reader->db, ref->run, col_i64(row, 8))) {
            json_put_bool(item, "ends_with_result", true);
        }
    }
}

/* One key while its points go by. */
struct summary {
    json_t *item; /* borrowed from the array; NULL: none yet */
    int64_t key;
    double min, max; /* NaN: none yet */
    int64_t count;
};

static void summary_close(struct summary *sum)
{
    if (sum->item != NULL && !isnan(sum->min)) {
        json_put_f64(sum->item, "min", sum->min);
        json_put_f64(sum->item, "max", sum->max);
    }
    if (sum->item != NULL) {
        json_put_i64(sum->item, "count", sum->count);
    }
}

static void summary_add(struct summary *sum, struct stmt *row, json_t *array)
{
    if (sum->item == NULL || sum->key != col_i64(row, 0)) {
        summary_close(sum);
        *sum = (struct summary){ .item = json_object(),
                                 .key = col_i64(row, 0),
                                 .min = (double)NAN,
                                 .max = (double)NAN };
        json_push(array, sum->item);
        put_col_text(sum->item, "key", row, 1);
    }
    put_col_i64(sum->item, "step", row, 2);
    put_col_f64(sum->item, "value", row, 3);
    put_col_i64(sum->item, "timestamp", row, 4);
    double value = col_f64(row, 3);
    if (!isnan(value)) {
        sum->min = isnan(sum->min) || value < sum->min ? value : sum->min;
        sum->max = isnan(sum->max) || value > sum->max ? value : sum->max;
    }
    sum->count++;
}

/* The same for another attempt, or all together, from the points themselves. */
static void latest_of_attempt(struct store_reader *reader,
                              const struct ref *ref,
                              int64_t attempt,
                              json_t *array)
{
    struct summary sum = {};
    struct stmt *row = stmt_of(&reader->db, SQL_METRIC_ALL, ref->run);
    bind_i64(row, attempt);
    while (stmt_next(row)) {
        summary_add(&sum, row, array);
    }
    summary_close(&sum);
}

json_t *query_metrics(struct store_reader *reader, struct json_reader *args)
{
    const char *key = NULL;
    const char *text = json_read_str(args, "run");
    json_read_opt_str(args, "key", &key);
    int64_t attempt = arg_attempt(args);
    struct page page = arg_page(args);
    AUTO_REF struct ref ref = ref_find(reader, text);
    json_t *array = json_array();
    if (key != NULL) {
        history(reader, &ref, key, attempt, page, array);
    } else if (attempt == ATTEMPT_NONE) {
        latest(reader, &ref, array);
    } else {
        latest_of_attempt(reader, &ref, attempt, array);
    }
    return array;
}
