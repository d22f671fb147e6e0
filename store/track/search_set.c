/* SPDX-License-Identifier: Apache-2.0 */
/* search_set.c – filters and sorts a set of runs, one key at a time.
 *
 * Scanning the index of a key is about ten times faster per entry than looking up each
 * run, but the index also has the entries of other runs. So the scan gets a budget in
 * proportion to the set, and lookups take over if it runs out. */
#include "store/track/run_set.h"

#include <math.h>

#include "base/minmax.h"
#include "core/tracking/tracking.h"

/* Steps of SQLite that an index scan may take for each run of the set. */
#define INDEX_STEPS_PER_RUN 30
/* Smaller sets are always looked up. */
#define INDEX_RUNS_MIN 128

/* ---- reading ---- */

/* Receives a row whose first column is the run at this position. */
typedef void (*row_fn)(void *ctx, size_t position, struct stmt *row);

struct scan {
    struct db *db;
    const struct search *search;
    const struct run_set *set;
    row_fn on_row;
    void *ctx;
};

static void scan_rows(const struct scan *scan, const struct sql *sql)
{
    AUTO_STMT struct stmt row = sql_open(sql, scan->db);
    sql_bind(sql, &row);
    while (stmt_next(&row)) {
        size_t position = run_set_find(scan->set, col_u64(&row, 0));
        if (position != RUN_SET_ABSENT) {
            scan->on_row(scan->ctx, position, &row);
        }
    }
}

/* False: the budget ran out after some of the rows. */
static bool scan_index(const struct scan *scan, const struct sql *sql)
{
    db_limit(scan->db, INDEX_STEPS_PER_RUN * (int64_t)scan->set->runs.len);
    scan_rows(scan, sql);
    return search_end_limit(scan->db);
}

/* Tags that are computed, or that trials inherit from a sweep, are not in the index. */
static bool can_scan_index(const struct scan *scan, const struct filter_key *key)
{
    if (key->name == NULL || scan->set->runs.len < INDEX_RUNS_MIN) {
        return false;
    }
    if (key->entity != FILTER_TAG) {
        return true;
    }
    struct stmt *row = stmt_use(scan->db, SQL_SWEEPS_HAVE_TAG);
    bind_text(row, key->name);
    return stmt_i64(row, 0) == 0 && !search_tag_is_computed(key->name);
}

void search_add_index(struct sql *sql,
                      const struct search *search,
                      enum filter_entity entity,
                      int64_t name)
{
    if (entity == FILTER_METRIC) {
        sql_add(sql,
                " FROM latest x INDEXED BY latest_value WHERE x.experiment IN (-1");
        for (size_t i = 0; i < search->experiments.len; i++) {
            strbuf_addf(&sql->text, ",%lld", (long long)search->experiments.ptr[i]);
        }
        sql_add(sql, ") AND x.key = ");
    } else {
        sql_add(sql, entity == FILTER_PARAM
                         ? " FROM params x INDEXED BY params_order WHERE x.key = "
                         : " FROM tags x INDEXED BY tags_value WHERE x.key = ");
    }
    sql_add_i64(sql, name);
}

/* Appends " FROM … WHERE …" for the runs `r` of a set that is not empty, and possibly
 * for others in between. Passing those is cheap if the key is a column of `r`. */
static void
add_runs(struct sql *sql, const struct run_set *set, const struct filter_key *key)
{
    size_t passed_per_run = key->name == NULL ? 5 : 2;
    size_t len = set->runs.len;
    uint64_t first = set->runs.ptr[0];
    uint64_t last = set->runs.ptr[len - 1];
    if (last - first < passed_per_run * len) {
        sql_add(sql, " FROM runs r NOT INDEXED WHERE r.id BETWEEN ");
        sql_add_i64(sql, (int64_t)first);
        sql_add(sql, " AND ");
        sql_add_i64(sql, (int64_t)last);
        return;
    }
    AUTO_STRBUF struct strbuf list = STRBUF_INIT((len + 1) * NUM_TEXT_SIZE);
    for (size_t i = 0; i < len; i++) {
        char number[NUM_TEXT_SIZE];
        strbuf_addc(&list, i == 0 ? '[' : ',');
        strbuf_add(&list, number, num_format_i64((int64_t)set->runs.ptr[i], number));
    }
    strbuf_addc(&list, ']');
    sql_add(sql, " FROM json_each(");
    sql_add_text(sql, strbuf_cstr(&list));
    sql_add(sql, ") listed CROSS JOIN runs r NOT INDEXED WHERE r.id = listed.value");
}

/* ---- columns ---- */

struct column_reader {
    struct db *db;
    enum filter_of of;
    const struct filter_key *key;
    struct search_column *column;
    bool has_number; /* rows have the parameter's number, which saves parsing it */
};

static struct search_value peek_row(const struct column_reader *reader,
                                    struct stmt *row)
{
    if (!reader->has_number) {
        return search_peek_order_value(reader->of, row, 1, reader->key);
    }
    double number = col_f64(row, 2);
    return (struct search_value){ .rank = isnan(number) ? SEARCH_NAN : SEARCH_VALUE,
                                  .number = isnan(number) ? 0 : number,
                                  .text = unconst(col_text(row, 1)) };
}

static void on_value(void *ctx, size_t position, struct stmt *row)
{
    const struct column_reader *reader = ctx;
    struct search_value value = peek_row(reader, row);
    if (value.text != NULL) {
        value.text =
            arena_strndup(&reader->column->texts, value.text, strlen(value.text));
        if (value.text == NULL) {
            db_fail(reader->db, ERR_NOMEM,
                    "out of memory for the values of so many runs");
            return;
        }
    }
    reader->column->values[position] = value;
}

static bool read_by_index(const struct scan *scan, struct column_reader *reader)
{
    const struct filter_key *key = reader->key;
    AUTO_SQL struct sql sql;
    sql_init(&sql);
    reader->has_number = key->entity == FILTER_PARAM && reader->of == FILTER_WINNOW;
    sql_add(&sql, key->entity == FILTER_METRIC ? "SELECT x.run, coalesce(x.value, 'n')"
                  : reader->has_number         ? "SELECT x.run, x.value, x.as_number"
                                               : "SELECT x.run, x.value");
    search_add_index(&sql, scan->search, key->entity, search_name(scan->db, key->name));
    bool complete = scan_index(scan, &sql);
    reader->has_number = false;
    return complete;
}

static void read_by_lookup(const struct scan *scan, const struct filter_key *key)
{
    AUTO_SQL struct sql sql;
    sql_init(&sql);
    sql_add(&sql, "SELECT r.id, ");
    search_add_value(scan->db, &sql, key);
    add_runs(&sql, scan->set, key);
    scan_rows(scan, &sql);
}

static void replace_value(void *ctx, size_t position, double value)
{
    struct search_column *column = ctx;
    column->values[position] = isnan(value)
                                   ? (struct search_value){ .rank = SEARCH_NAN }
                                   : (struct search_value){ .number = value };
}

struct search_column search_set_column(struct db *db,
                                       const struct search *search,
                                       const struct run_set *set,
                                       const struct filter_key *key)
{
    struct search_column column = { .len = set->runs.len };
    column.values = mem_alloc_array(column.len, sizeof *column.values);
    for (size_t i = 0; i < column.len; i++) {
        column.values[i].rank = SEARCH_MISSING;
    }
    arena_init(&column.texts, SIZE_MAX / 2);
    struct column_reader reader = {
        .db = db, .of = search->of, .key = key, .column = &column
    };
    const struct scan scan = { db, search, set, on_value, &reader };
    if (column.len > 0
        && !(can_scan_index(&scan, key) && read_by_index(&scan, &reader))) {
        read_by_lookup(&scan, key);
    }
    if (search->overlay != NULL && key->entity == FILTER_METRIC) {
        search->overlay(db, search, set, key->name, replace_value, &column);
    }
    return column;
}

void search_column_fini(struct search_column *column)
{
    arena_fini(&column->texts);
    mem_free(column->values);
    *column = (struct search_column){ .len = 0 };
}

static void column_keep(struct search_column *column, const bool *keep)
{
    size_t len = 0;
    for (size_t i = 0; i < column->len; i++) {
        if (keep[i]) {
            column->values[len++] = column->values[i];
        }
    }
    column->len = len;
}

/* ---- filtering ---- */

static void on_match(void *ctx, size_t position, struct stmt *)
{
    bool *marks = ctx;
    marks[position] = true;
}

/* For IS NULL, it marks the runs that have the key. */
static bool match_by_index(const struct scan *scan, const struct filter_clause *clause)
{
    const struct filter_key *key = &clause->key;
    AUTO_SQL struct sql sql;
    sql_init(&sql);
    sql_add(&sql, "SELECT x.run");
    search_add_index(&sql, scan->search, key->entity, search_name(scan->db, key->name));
    search_add_entry_clause(&sql, clause);
    return scan_index(scan, &sql);
}

static void match_by_lookup(const struct scan *scan, const struct filter_clause *clause)
{
    AUTO_SQL struct sql sql;
    sql_init(&sql);
    sql_add(&sql, "SELECT r.id");
    add_runs(&sql, scan->set, &clause->key);
    sql_add(&sql, " AND (");
    search_add_clause(scan->db, &sql, clause);
    sql_add(&sql, ")");
    scan_rows(scan, &sql);
}

struct rematch {
    const struct filter_clause *clause;
    bool *marks;
};

static void match_value(void *ctx, size_t position, double value)
{
    struct rematch *self = ctx;
    self->marks[position] = filter_matches_number(self->clause, value);
}

void search_set_filter(struct db *db, const struct search *search, struct run_set *set)
{
    for (size_t i = 0; i < search->filter.clauses.len && set->runs.len > 0; i++) {
        const struct filter_clause *clause = &search->filter.clauses.ptr[i];
        AUTO_FREE bool *marks = mem_alloc_array(set->runs.len, sizeof *marks);
        const struct scan scan = { db, search, set, on_match, marks };
        bool by_index =
            can_scan_index(&scan, &clause->key) && match_by_index(&scan, clause);
        if (!by_index) {
            memset(marks, 0, set->runs.len * sizeof *marks);
            match_by_lookup(&scan, clause);
        }
        if (search->overlay != NULL && clause->key.entity == FILTER_METRIC
            && clause->op < FILTER_LIKE) {
            search->overlay(db, search, set, clause->key.name, match_value,
                            &(struct rematch){ clause, marks });
        }
        run_set_keep(set, marks, !by_index || clause->op != FILTER_IS_NULL);
    }
}

/* ---- pages ----
 *
 * Each key of the order narrows the set to the runs that can still be on the page, so a
 * later key is read only for the page and for the ties at its two ends. */

struct candidates {
    const struct filter_order *order;
    struct run_set *set;
    size_t offset, limit;              /* of the page within the set */
    VEC(struct search_column) columns; /* of the keys read so far */
};

static int compare_positions(const struct candidates *candidates, size_t a, size_t b)
{
    int cmp = 0;
    for (size_t i = 0; i < candidates->columns.len && cmp == 0; i++) {
        const struct search_value *values = candidates->columns.ptr[i].values;
        cmp = search_value_cmp(&values[a], &values[b],
                               candidates->order->keys.ptr[i].descending);
    }
    return cmp;
}

static void swap_positions(size_t *a, size_t *b)
{
    size_t first = *a;
    *a = *b;
    *b = first;
}

/* Quickselect with a three-way partition: gives the position with rank n, and moves it
 * to index n with none of the later ones before it. */
static size_t
select_nth(const struct candidates *candidates, size_t *positions, size_t len, size_t n)
{
    size_t begin = 0;
    size_t end = len;
    /* Scattered pivots, because the runs are often sorted already. */
    for (uint64_t round = 1;; round++) {
        ASSERT(begin < end);
        uint64_t scattered = round * UINT64_C(0x9e3779b97f4a7c15) >> 32;
        size_t pivot = positions[begin + scattered % (end - begin)];
        size_t equal = begin;
        size_t greater = end;
        for (size_t i = begin; i < greater;) {
            int cmp = compare_positions(candidates, positions[i], pivot);
            if (cmp < 0) {
                swap_positions(&positions[equal++], &positions[i++]);
            } else if (cmp > 0) {
                swap_positions(&positions[--greater], &positions[i]);
            } else {
                i++;
            }
        }
        if (n >= equal && n < greater) {
            return pivot;
        }
        begin = n < equal ? begin : greater;
        end = n < equal ? equal : end;
    }
}

static void narrow_candidates(struct candidates *candidates)
{
    size_t len = candidates->set->runs.len;
    size_t offset = candidates->offset;
    AUTO_FREE size_t *positions = mem_alloc_array(len, sizeof *positions);
    AUTO_FREE bool *keep = mem_alloc_array(len, sizeof *keep);
    for (size_t i = 0; i < len; i++) {
        positions[i] = i;
    }
    size_t through = offset + candidates->limit;
    size_t last = select_nth(candidates, positions, len, through - 1);
    size_t first = select_nth(candidates, positions, through, offset);
    for (size_t i = 0; i < len; i++) {
        bool before = compare_positions(candidates, i, first) < 0;
        candidates->offset -= before ? 1 : 0;
        keep[i] = !before && compare_positions(candidates, i, last) <= 0;
    }
    run_set_keep(candidates->set, keep, true);
    for (size_t i = 0; i < candidates->columns.len; i++) {
        column_keep(&candidates->columns.ptr[i], keep);
    }
}

static void sort_candidates(const struct candidates *candidates,
                            struct search_page *page)
{
    struct search_rows rows = { .order = candidates->order, .want = candidates->limit };
    for (size_t i = 0; i < candidates->set->runs.len; i++) {
        struct search_row row = { .run = candidates->set->runs.ptr[i] };
        row.values = mem_alloc_array(candidates->columns.len, sizeof *row.values);
        for (size_t k = 0; k < candidates->columns.len; k++) {
            row.values[k] = candidates->columns.ptr[k].values[i];
            row.values[k].text = mem_strdup(row.values[k].text);
        }
        vec_push(&rows.items, row);
    }
    search_rows_finish(&rows);
    for (size_t i = 0; i < rows.items.len; i++) {
        vec_push(&page->runs, rows.items.ptr[i].run);
    }
    search_rows_fini(&rows);
}

void search_set_page(struct db *db,
                     struct search *search,
                     struct run_set *set,
                     size_t offset,
                     const struct search_fill *fill,
                     struct search_page *page_out)
{
    if (offset >= set->runs.len || search->max == 0) {
        run_set_fini(set);
        return;
    }
    const struct filter_order_key id = { .key = { .field = FIELD_RUN_ID } };
    search_complete_order(&search->order);
    vec_push(&search->order.keys, id);
    size_t rest = set->runs.len - offset;
    struct candidates candidates = { .order = &search->order,
                                     .set = set,
                                     .offset = offset,
                                     .limit = MIN_OF(rest, search->max) };
    for (size_t i = 0; i < search->order.keys.len; i++) {
        const struct filter_key *key = &search->order.keys.ptr[i].key;
        struct search_column column = search_set_column(db, search, set, key);
        if (fill != NULL && key->entity == FILTER_METRIC) {
            fill->fn(fill->ctx, set, key->name, &column);
        }
        vec_push(&candidates.columns, column);
        narrow_candidates(&candidates);
    }
    sort_candidates(&candidates, page_out);
    vec_fini_all(&candidates.columns, search_column_fini);
}
