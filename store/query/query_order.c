/* SPDX-License-Identifier: Apache-2.0 */
/* query_order.c – queries for paging through long tables. `order` returns the sorted
 * numbers of all trials that match a filter, with the rows of the first `limit`; `rows`
 * returns the rows of given trials. With `best`, trials are sorted best first, and
 * `ranked` says how many of them can be called the best. */

#include "base/minmax.h"
#include "store/query/cell_labels.h"
#include "store/query/internal.h"
#include "store/query/results/run_results.h"
#include "store/track/search_names.h"

/* Rows asked for at once: a few screens. */
#define ROWS_MAX 500
/* Of the end of a trial's output; its last line is within. */
#define TAIL_BYTES ((size_t)4096)
#define LINE_BYTES ((size_t)400)

/* Columns of SQL_ROW_LOG. */
enum {
    COL_RUN,
    COL_UUID,
    COL_ATTEMPTS,
    COL_CHILDREN,
};

/* With more runs than this, all trial numbers are fetched in one query. */
#define NUMBERS_ONE_BY_ONE 1000

/* The numbers of the runs that were found. */
static void put_numbers(struct store_reader *reader,
                        uint64_t sweep,
                        const struct search_page *page,
                        json_t *out)
{
    struct map_u64 numbers;
    map_u64_init(&numbers);
    if (page->runs.len > NUMBERS_ONE_BY_ONE) {
        struct stmt *row = stmt_of(&reader->db, SQL_TRIAL_NUMBERS, sweep);
        while (stmt_next(row)) {
            map_u64_set(&numbers, col_u64(row, 0),
                        map_number((uintptr_t)col_u64(row, 1) + 1));
        }
    }
    for (size_t i = 0; i < page->runs.len; i++) {
        uint64_t run = page->runs.ptr[i];
        uintptr_t found = (uintptr_t)map_u64_get(&numbers, run);
        json_push(out, json_integer(found > 0 ? (json_int_t)found - 1
                                              : stmt_i64(stmt_of(&reader->db,
                                                                 SQL_TRIAL_NUMBER, run),
                                                         -1)));
    }
    map_u64_fini(&numbers);
}

/* The last line with words in it that the trial's newest attempt wrote. */
static void put_last_line(struct store_reader *reader, json_t *trial, struct stmt *row)
{
    struct run_id run_id = { "" };
    char tail[TAIL_BYTES + 1];
    struct log_ref log = { .db = &reader->db,
                           .dir = reader->logs_dir,
                           .run_id = &run_id,
                           .run = col_u64(row, COL_RUN),
                           .attempt = col_u32(row, COL_ATTEMPTS) };
    uint64_t size = col_uuid(row, COL_UUID, run_id.hex) ? logs_size(&log) : 0;
    uint64_t from = size > TAIL_BYTES ? size - TAIL_BYTES : 0;
    size_t len = size > 0 ? logs_read(&log, from, (uint8_t *)tail, TAIL_BYTES) : 0;
    struct str text = str_trim((struct str){ tail, len });
    size_t begin = text.len;
    while (begin > 0 && text.ptr[begin - 1] != '\n' && text.ptr[begin - 1] != '\r') {
        begin--;
    }
    struct str line = str_sub(text, begin, LINE_BYTES);
    if (line.len > 0) {
        char copy[LINE_BYTES + 1];
        memcpy(copy, line.ptr, line.len);
        log_put_text(trial, "last_line", copy, line.len);
    }
}

static void put_title(struct db *db, json_t *trial, uint64_t run)
{
    struct stmt *row = stmt_of(db, SQL_TRIAL_TITLE, run);
    while (stmt_next(row)) {
        put_col_text(trial, "title", row, 0);
    }
}

/* So that all cells of a running trial's row are of the same time. */
static void
put_latest_metrics(const struct subject *subject, json_t *latest, uint64_t trial)
{
    struct db *db = &subject->reader->db;
    struct stmt *row = stmt_of(db, SQL_LATEST_OF_RUNNING, trial);
    bind_text(row, subject->objective.metric);
    uint64_t run = stmt_next(row) ? col_u64(row, 2) : 0;
    stmt_end(row);
    json_t *metrics = json_object();
    json_put(latest, "metrics", metrics);
    for (row = stmt_of(db, SQL_LATEST_OF, run); stmt_next(row);) {
        put_named(metrics, col_text(row, 0), json_f64(col_f64(row, 2)));
    }
}

static void push_trial_row(struct subject *subject, uint64_t number, json_t *rows)
{
    struct store_reader *reader = subject->reader;
    uint64_t key = subject_trial_key(subject, number);
    size_t before = json_array_size(rows);
    subject_push_trial(subject, key, rows);
    json_t *trial = json_array_get(rows, before);
    if (trial != NULL) {
        put_star(&reader->db, trial, key);
        put_title(&reader->db, trial, key);
    }
    if (json_object_get(trial, "latest") != NULL) {
        put_latest_metrics(subject, json_object_get(trial, "latest"), key);
    }
    struct stmt *row = stmt_of(&reader->db, SQL_ROW_LOG, key);
    if (trial != NULL && stmt_next(row)) {
        if (col_u32(row, COL_ATTEMPTS) > 0) {
            put_last_line(reader, trial, row);
        }
        if (col_i64(row, COL_CHILDREN) > 0) {
            put_col_i64(trial, "children", row, COL_CHILDREN);
        }
        stmt_end(row);
    }
}

static void push_row(struct subject *subject, struct str number, json_t *rows)
{
    uint64_t value = 0;
    if (num_parse_u64(str_trim(number), &value) != ERR_OK) {
        db_fail(&subject->reader->db, ERR_INVALID,
                "numbers: expected comma-separated trial numbers");
        return;
    }
    push_trial_row(subject, value, rows);
}

json_t *query_rows(struct store_reader *reader, struct json_reader *args)
{
    const struct subject_args given = subject_read_args(args);
    const char *numbers = json_read_str(args, "numbers");
    AUTO_SUBJECT struct subject subject;
    subject_open(reader, &given, &subject);
    json_t *rows = json_array();
    struct str rest = str_from(numbers);
    struct str number;
    while (db_ok(&reader->db) && str_split_next(&rest, ',', &number)) {
        if (json_array_size(rows) == ROWS_MAX) {
            db_fail(&reader->db, ERR_TOOBIG, "numbers: at most %d per request",
                    ROWS_MAX);
        } else {
            push_row(&subject, number, rows);
        }
    }
    pareto_flags_put_rows(&subject, rows);
    return rows;
}

/* Handles what the cached columns cannot answer. */
static void
order_in_store(struct store_reader *reader, struct search *search, json_t *numbers)
{
    AUTO_SEARCH_PAGE struct search_page page = { .token = NULL };
    struct stmt *row = stmt_use(&reader->db, SQL_EXPERIMENT_IDS);
    while (stmt_next(row)) {
        vec_push(&search->experiments, col_i64(row, 0));
    }
    results_search(&reader->db, search, &page);
    put_numbers(reader, search->parent, &page, numbers);
}

/* The numbers of the first `search->max` trials that match, in the order of the search.
 */
static json_t *find_numbers(struct subject *subject, struct search *search)
{
    struct store_reader *reader = subject->reader;
    json_t *numbers = json_array();
    if (subject->members != NULL) {
        AUTO_VEC row_list rows = members_search(subject, search);
        for (size_t i = 0; i < rows.len && i < search->max; i++) {
            json_push(numbers,
                      json_integer(subject_runs(subject)->numbers[rows.ptr[i]]));
        }
        return numbers;
    }
    if (search->order.keys.len == 0) {
        DB_TRY(&reader->db, filter_order_parse(search->of, STR_LIT("number"),
                                               &search->order, &reader->db.failure));
    }
    /* The cached search knows only last values. */
    const struct columns *columns = results_need_overlay(&reader->db, search)
                                        ? NULL
                                        : cache_columns(reader, search->parent);
    if (columns == NULL || !cache_search(reader, columns, search, numbers)) {
        order_in_store(reader, search, numbers);
    }
    return numbers;
}

json_t *
find_best_first(struct subject *subject, struct search *search, size_t *ranked_out)
{
    size_t most = search->max;
    bool is_filtered = search->filter.clauses.len > 0;
    AUTO_STANDINGS struct standings standings =
        subject_standings(subject, NULL, is_filtered ? SIZE_MAX : most);
    json_t *numbers = NULL;
    if (!is_filtered && standings.trials.len >= most) { /* the others are not needed */
        numbers = json_array();
        for (size_t i = 0; i < most; i++) {
            json_push(numbers, json_integer(standings.trials.ptr[i].number));
        }
    } else {
        search->max = TRIALS_MAX;
        numbers = find_numbers(subject, search);
    }
    size_t ranked = standings_order(&standings, numbers);
    while (json_array_size(numbers) > most) {
        json_array_remove(numbers, json_array_size(numbers) - 1);
    }
    *ranked_out = MIN_OF(ranked, most);
    return numbers;
}

json_t *query_order(struct store_reader *reader, struct json_reader *args)
{
    AUTO_SEARCH struct search search = { .of = FILTER_WINNOW,
                                         .view = SEARCH_ALL,
                                         .every_experiment = true,
                                         .trials = true };
    const struct subject_args given = subject_read_args(args);
    int64_t rows = 0;
    int64_t best = 0;
    json_read_opt_i64(args, "limit", &rows);
    json_read_opt_i64(args, "best", &best);
    search_read_args(args, &search);
    AUTO_SUBJECT struct subject subject;
    subject_open(reader, &given, &subject);
    search.parent = subject.run;
    cell_labels_apply(&reader->db, subject.run, &search.filter);
    search_resolve_names(&reader->db, &search.filter, subject.run, &subject.experiment,
                         1);
    /* The first screen comes from an index at once; all of them take longer. */
    if (json_object_get(args->object, "max_results") == NULL) {
        search.max = TRIALS_MAX;
    }
    json_t *result = json_object();
    size_t ranked = 0;
    bool is_best_first = (best != 0 || search.best_first) && search.order.keys.len == 0;
    json_t *numbers = is_best_first ? find_best_first(&subject, &search, &ranked)
                                    : find_numbers(&subject, &search);
    json_put(result, "number", numbers);
    if (is_best_first) {
        json_put_i64(result, "ranked", (int64_t)ranked);
    }
    json_t *first = rows > 0 ? put_array(result, "rows") : NULL;
    for (size_t i = 0;
         (int64_t)i < rows && i < json_array_size(numbers) && i < ROWS_MAX; i++) {
        json_int_t number = json_integer_value(json_array_get(numbers, i));
        push_trial_row(&subject, (uint64_t)number, first);
    }
    pareto_flags_put_rows(&subject, first);
    return result;
}
