/* SPDX-License-Identifier: Apache-2.0 */
/* search.c – which runs match, in order, a page of them.
 *
 * There are several ways to the runs: along an index that has their order, through the
 * few that have some param or tag, through a sweep's trials. Which is fastest depends
 * on the data, and statistics would have to be right. Instead all ways give the same
 * answer, and they race: each may take so many steps, then the next is tried; nobody
 * through, all begin again with eight times as many. So a search takes a few times as
 * long as its best way would, whatever the data. Owns the ways. Does not know JSON, nor
 * what a condition means (search_sql.c).
 */
#include "store/track/search_ways.h"

#include <math.h>
#include <string.h>

#include "base/assert.h"
#include "base/bits.h"
#include "base/mem.h"
#include "base/num.h"
#include "store/track/track.h"

/* A way past fewer runs than this is taken at once. */
#define FEW 2000
/* Steps of SQLite's machine to count them; a step takes some 20 ns. */
#define STEPS_COUNTED ((int64_t)40 * 1000)
/* Steps for each way in the first round, and the factor from round to round. */
#define STEPS_FIRST  ((int64_t)300 * 1000)
#define STEPS_FACTOR 8
/* So many trials are passed in some 50 ms. */
#define PASSED_MAX 200000
/* Of one kind: two params that few runs have are as good as ten. */
#define ALIKE_MAX 2

void search_add_experiment(struct search *search, int64_t id)
{
    for (size_t i = 0; i < search->experiments.len; i++) {
        if (search->experiments.ptr[i] == id) {
            return;
        }
    }
    vec_push(&search->experiments, id);
}

void search_fini(struct search *search)
{
    filter_fini(&search->filter);
    filter_order_fini(&search->order);
    vec_fini(&search->experiments);
}

void search_page_fini(struct search_page *page)
{
    vec_fini(&page->runs);
    mem_free(page->token);
    page->token = NULL;
}

/* ---- statements ---- */

static void append(struct sql *to, struct sql *from)
{
    strbuf_add_str(&to->text, strbuf_str(&from->text));
    for (size_t i = 0; i < from->values.len; i++) {
        vec_push(&to->values, from->values.ptr[i]);
        from->values.ptr[i].text = NULL;
    }
}

static void add_experiments(const struct search *search, struct sql *sql)
{
    AUTO_JSON json_t *list = json_array();
    for (size_t i = 0; i < search->experiments.len; i++) {
        json_push(list, json_integer(search->experiments.ptr[i]));
    }
    AUTO_FREE char *text = json_dump_line(list);
    sql_add(sql, " AND r.experiment IN (SELECT value FROM json_each(");
    sql_add_text(sql, text);
    sql_add(sql, "))");
}

/* The run itself and its descendants. For trials, only their sweep is tested. */
static void add_below(struct sql *sql, uint64_t run)
{
    sql_add(sql, " AND (r.id = ");
    sql_add_i64(sql, (int64_t)run);
    sql_add(sql, " OR r.parent = ");
    sql_add_i64(sql, (int64_t)run);
    sql_add(sql, " OR (r.kind <> 2 AND r.parent IS NOT NULL AND ");
    sql_add_i64(sql, (int64_t)run);
    sql_add(sql,
            " IN (WITH RECURSIVE up (id) AS (SELECT r.parent UNION SELECT p.parent"
            " FROM runs p JOIN up ON p.id = up.id WHERE p.parent IS NOT NULL)"
            " SELECT id FROM up)) OR (r.kind = 2 AND r.parent IN (WITH RECURSIVE"
            " up (sweep, id) AS (SELECT run, run FROM sweeps UNION SELECT up.sweep,"
            " p.parent FROM runs p JOIN up ON p.id = up.id) SELECT sweep FROM up"
            " WHERE id = ");
    sql_add_i64(sql, (int64_t)run);
    sql_add(sql, ")))");
}

/* Whether the answer stands beside the run, not in its row. */
static bool is_dear(const struct filter_clause *clause)
{
    const struct filter_key *key = &clause->key;
    return key->entity != FILTER_ATTRIBUTE
           && (key->entity != FILTER_TAG || !search_tag_is_computed(key->name));
}

/* Of the filter those conditions that are dear, or the others. */
static void add_clauses(const struct searcher *s, bool dear, struct sql *sql)
{
    const struct filter *filter = &s->search->filter;
    for (size_t i = 0; i < filter->clauses.len; i++) {
        const struct filter_clause *clause = &filter->clauses.ptr[i];
        if (is_dear(clause) == dear) {
            sql_add(sql, " AND (");
            search_add_clause(s->db, sql, clause);
            sql_add(sql, ")");
        }
    }
}

/* What holds for every way. */
static void add_conditions(const struct searcher *s, struct sql *sql)
{
    const struct search *search = s->search;
    sql_add(sql, search->view == SEARCH_ACTIVE    ? " AND r.lifecycle = 0"
                 : search->view == SEARCH_DELETED ? " AND r.lifecycle = 1"
                                                  : "");
    sql_add(sql, search->trials ? " AND r.kind = 2" : "");
    if (search->own) {
        sql_add(sql, " AND r.kind < 2 AND " SQL_IS_OWN(
                         "iif(r.kind = 1, (SELECT owner FROM sweeps WHERE run = r.id), "
                         "r.owner)"));
    }
    if (search->parent != 0) {
        sql_add(sql, " AND r.parent = ");
        sql_add_i64(sql, (int64_t)search->parent);
    }
    if (search->below != 0) {
        add_below(sql, search->below);
    }
    add_clauses(s, false, sql);
}

/* Columns of the statements: the run's key and id, then what it is ordered by. */
enum {
    COL_RUN,
    COL_UUID,
    COL_VALUES
};

/* Gives the index of the value that is the experiment. */
static size_t compose(const struct searcher *s, struct phase *phase, struct sql *sql)
{
    const struct filter_order *order = &s->search->order;
    sql_add(sql, "SELECT r.id, r.uuid");
    for (size_t i = 0; i < order->keys.len; i++) {
        sql_add(sql, ", ");
        if (i == 0 && phase->first != NULL) {
            sql_add(sql, phase->first);
        } else {
            search_add_value(s->db, sql, &order->keys.ptr[i].key);
        }
    }
    sql_add(sql, " FROM ");
    append(sql, &phase->from);
    sql_add(sql, " WHERE ");
    size_t experiment = sql->values.len;
    append(sql, &phase->where);
    add_conditions(s, sql);
    if (phase->ordered > 0) {
        add_clauses(s, true, sql);
    }
    if (!phase->experiments && !s->search->every_experiment) {
        add_experiments(s->search, sql);
    }
    if (phase->order != NULL) {
        sql_add(sql, " ORDER BY ");
        sql_add(sql, phase->order);
    }
    return experiment;
}

/* Its text is borrowed from the row. */
static struct search_value
peek_value(struct stmt *stmt, int column, const struct filter_key *key)
{
    bool number = key->entity == FILTER_METRIC || filter_field_is_number(key->field);
    bool text = col_is_text(stmt, column);
    struct search_value value = { .rank = SEARCH_VALUE };
    if (col_is_null(stmt, column)) {
        value.rank = SEARCH_MISSING;
    } else if (number && text) {
        value.rank = SEARCH_NAN;
    } else if (number) {
        value.number = col_f64(stmt, column);
    } else {
        value.text = unconst(col_text(stmt, column));
    }
    return value;
}

struct search_value
search_read_value(struct stmt *stmt, int column, const struct filter_key *key)
{
    struct search_value value = peek_value(stmt, column, key);
    value.text = mem_strdup(value.text);
    return value;
}

struct search_value search_peek_order_value(enum filter_of of,
                                            struct stmt *stmt,
                                            int column,
                                            const struct filter_key *key)
{
    struct search_value value = peek_value(stmt, column, key);
    if (of == FILTER_WINNOW && key->entity == FILTER_PARAM && value.text != NULL
        && (num_parse_f64_ext(str_from(value.text), &value.number) != ERR_OK
            || isnan(value.number))) {
        value.rank = SEARCH_NAN;
        value.number = 0;
    }
    return value;
}

static struct search_row read_row(const struct search *search, struct stmt *stmt)
{
    const struct filter_order *order = &search->order;
    size_t len = 0;
    struct search_row row = { .run = col_u64(stmt, COL_RUN) };
    const void *uuid = col_blob(stmt, COL_UUID, &len);
    if (uuid != NULL && len == sizeof row.uuid) {
        memcpy(row.uuid, uuid, len);
    }
    row.values = mem_alloc_array(order->keys.len, sizeof *row.values);
    for (size_t i = 0; i < order->keys.len; i++) {
        row.values[i] = search_peek_order_value(search->of, stmt, COL_VALUES + (int)i,
                                                &order->keys.ptr[i].key);
        row.values[i].text = mem_strdup(row.values[i].text);
    }
    return row;
}

/* Binds the statement's values; with `experiments` those of the n-th one. False: there
 * is no n-th time. */
static bool bind_time(const struct searcher *s,
                      const struct phase *phase,
                      struct sql *sql,
                      size_t experiment,
                      size_t n,
                      struct stmt *stmt)
{
    if (!db_ok(s->db) || n >= (phase->experiments ? s->search->experiments.len : 1)) {
        return false;
    }
    if (phase->experiments) {
        sql->values.ptr[experiment].integer = s->search->experiments.ptr[n];
    }
    stmt_again(stmt);
    sql_bind(sql, stmt);
    return true;
}

/* The dear conditions of a phase whose rows come in any order. Most of these are worse
 * than those that the page has already, so only of the others it is asked whether they
 * fit. */
struct check {
    struct sql sql;
    struct stmt stmt; /* NULL in it: there are no such conditions */
};

static void check_init(struct check *check, const struct searcher *s, bool needed)
{
    size_t dear = 0;
    *check = (struct check){ .stmt = { .db = s->db } };
    sql_init(&check->sql);
    for (size_t i = 0; i < s->search->filter.clauses.len; i++) {
        dear += is_dear(&s->search->filter.clauses.ptr[i]) ? 1 : 0;
    }
    if (needed && dear > 0) {
        sql_add(&check->sql, "SELECT 1 FROM runs r WHERE r.id = ");
        sql_add_i64(&check->sql, 0);
        add_clauses(s, true, &check->sql);
        check->stmt = sql_open(&check->sql, s->db);
        sql_bind(&check->sql, &check->stmt);
    }
}

static void check_fini(struct check *check)
{
    stmt_close(&check->stmt);
    sql_fini(&check->sql);
}

static bool check_run(struct check *check, uint64_t run)
{
    if (check->stmt.raw == NULL) {
        return true;
    }
    stmt_again(&check->stmt); /* what else is bound stays */
    bind_u64(&check->stmt, run);
    return stmt_i64(&check->stmt, 0) != 0;
}

/* Whether the row at which the statement stands is good enough, and fits. */
static bool may_fit(const struct searcher *s, struct check *check, struct stmt *row)
{
    struct search_value first =
        search_peek_order_value(s->search->of, row, COL_VALUES, &first_key(s)->key);
    return search_rows_may_want(&s->rows, &first)
           && check_run(check, col_u64(row, COL_RUN));
}

static void run_phase(struct searcher *s, struct phase *phase)
{
    AUTO_SQL struct sql sql;
    struct check CLEANUP(check_fini) check;
    sql_init(&sql);
    size_t experiment = compose(s, phase, &sql);
    check_init(&check, s, phase->ordered == 0);
    AUTO_STMT struct stmt row = sql_open(&sql, s->db);
    for (size_t n = 0; bind_time(s, phase, &sql, experiment, n, &row); n++) {
        bool done = false;
        while (!done && stmt_next(&row)) {
            if (phase->ordered > 0 || may_fit(s, &check, &row)) {
                search_rows_add(&s->rows, read_row(s->search, &row), phase->ordered,
                                &done);
            }
        }
    }
}

/* From now on a way may take so many steps; 0: as many as it likes. */
static void begin_way(struct searcher *s, int64_t steps)
{
    search_rows_reset(&s->rows);
    s->in_ties = false;
    s->rest = s->after.values != NULL ? (int)s->after.values[0].rank : 0;
    db_limit(s->db, steps);
}

bool search_end_limit(struct db *db)
{
    bool late = db->failure.code == ERR_TIMEOUT;
    db_limit(db, 0);
    if (late) {
        IGNORE_ERR(db_end(db, NULL), "something else is tried");
    }
    return !late;
}

static bool run_way(struct searcher *s, const struct way *way, int64_t steps)
{
    bool more = true;
    begin_way(s, steps);
    for (int at = 0; more && db_ok(s->db); at++) {
        struct phase CLEANUP(phase_fini) phase;
        phase_init(&phase);
        more = search_phase(s, way, at, &phase);
        if (more) {
            run_phase(s, &phase);
            /* Whatever a later phase finds stands behind all that is there. */
            more = phase.ordered == 0 || s->rows.items.len < s->rows.want;
        }
    }
    return search_end_limit(s->db);
}

/* ---- ways ---- */

/* NULL when there are enough. */
static struct way *
add_way(struct searcher *s, enum way_kind kind, const struct filter_clause *clause)
{
    size_t alike = 0;
    for (size_t i = 0; i < s->ways_len; i++) {
        alike += s->ways[i].kind == kind ? 1 : 0;
    }
    if (s->ways_len == SEARCH_WAYS_MAX || alike == ALIKE_MAX) {
        return NULL;
    }
    struct way *way = &s->ways[s->ways_len++];
    *way = (struct way){ .kind = kind, .clause = clause };
    return way;
}

static void add_way_from(struct searcher *s, enum way_kind kind, uint64_t run)
{
    struct way *way = add_way(s, kind, NULL);
    if (way != NULL) {
        way->run = run;
    }
    if (way != NULL && kind == WAY_CHILDREN && s->search->trials) {
        way->span = trial_span_of(s->db, run);
    }
}

/* A condition on the parent's id leads to its children. */
static void add_parent(struct searcher *s, const struct filter_clause *clause)
{
    uint64_t parent = nesting_find_parent(s->db, clause->text);
    if (parent != 0) {
        add_way_from(s, WAY_CHILDREN, parent);
    } else {
        add_way(s, WAY_TAG, clause); /* of another store, or in a cycle */
    }
}

/* The way that a condition opens to the runs that fulfil it. */
static void add_exact(struct searcher *s, const struct filter_clause *clause)
{
    const struct filter_key *key = &clause->key;
    bool eq = clause->op == FILTER_EQ && clause->text != NULL;
    bool name =
        key->field == FIELD_RUN_NAME
        || (key->entity == FILTER_TAG && strcmp(key->name, "mlflow.runName") == 0);
    if (key->field == FIELD_RUN_ID && (eq || clause->op == FILTER_IN)) {
        add_way(s, WAY_IDS, clause);
    } else if (eq && name) {
        add_way(s, WAY_NAME, clause);
    } else if (eq && key->entity == FILTER_PARAM) {
        add_way(s, WAY_PARAM, clause);
    } else if (eq && key->entity == FILTER_TAG
               && strcmp(key->name, "mlflow.parentRunId") == 0) {
        add_parent(s, clause);
    } else if (eq && key->entity == FILTER_TAG && !search_tag_is_computed(key->name)) {
        add_way(s, WAY_TAG, clause);
    }
}

static void add_vague(struct searcher *s, const struct filter_clause *clause)
{
    const struct filter_key *key = &clause->key;
    const struct filter_key *first = &first_key(s)->key;
    bool ordered = s->ways_len > 0 && s->ways[0].kind >= WAY_METRIC;
    if (ordered && first->name != NULL && key->entity == first->entity
        && strcmp(first->name, key->name) == 0) {
        return; /* the way along that key begins and ends there */
    }
    bool pattern = clause->op == FILTER_LIKE || clause->op == FILTER_ILIKE;
    if (key->entity == FILTER_METRIC && search_is_range(clause->op)) {
        add_way(s, WAY_RANGE, clause);
    } else if (key->entity == FILTER_PARAM && clause->text == NULL
               && search_is_range(clause->op)) {
        add_way(s, WAY_PARAM, clause);
    } else if (key->entity == FILTER_TAG && pattern
               && !search_tag_is_computed(key->name)) {
        add_way(s, WAY_TAG, clause);
    }
}

/* Along the metric that runs are ordered by. */
static void add_ordered(struct searcher *s)
{
    bool newest = search_ties_are_newest_first(s);
    bool ties = newest && search_has_ties(s);
    if (!ties || s->search->only != 0) {
        add_way(s, WAY_METRIC, NULL);
    }
    if (ties || (newest && s->search->only != 0)) {
        add_way(s, WAY_TIES, NULL);
    }
}

/* The one along the order first: it often ends soon. One always exists. */
static void find_ways(struct searcher *s)
{
    const struct search *search = s->search;
    const struct filter *filter = &search->filter;
    if (first_key(s)->key.entity == FILTER_METRIC) {
        add_ordered(s);
    } else if (first_key(s)->key.entity == FILTER_PARAM && search_param_is_sorted(s)) {
        add_way(s, WAY_PARAM_ORDER, NULL);
    } else if (first_key(s)->key.field == FIELD_START_TIME) {
        add_way(s, WAY_START, NULL);
    }
    if (search->parent != 0) {
        add_way_from(s, WAY_CHILDREN, search->parent);
    }
    if (search->below != 0) {
        add_way_from(s, WAY_BELOW, search->below);
    }
    for (size_t i = 0; i < filter->clauses.len; i++) {
        add_exact(s, &filter->clauses.ptr[i]);
    }
    for (size_t i = 0; i < filter->clauses.len; i++) {
        add_vague(s, &filter->clauses.ptr[i]);
    }
    /* The index of parameters has all experiments, and these may be a small part. */
    if (s->ways_len == 0
        || (s->ways[0].kind == WAY_PARAM_ORDER && !search->every_experiment)) {
        add_way(s, WAY_START, NULL);
    }
}

/* Runs that one phase leads past, up to FEW. */
static void count_phase(struct searcher *s, struct phase *phase, size_t *count)
{
    AUTO_SQL struct sql sql;
    sql_init(&sql);
    sql_add(&sql, "SELECT count(*) FROM (SELECT 1 FROM ");
    append(&sql, &phase->from);
    sql_add(&sql, " WHERE ");
    size_t experiment = sql.values.len;
    append(&sql, &phase->where);
    sql_add(&sql, " LIMIT ");
    sql_add_i64(&sql, FEW);
    sql_add(&sql, ")");
    AUTO_STMT struct stmt row = sql_open(&sql, s->db);
    for (size_t n = 0; *count < FEW && bind_time(s, phase, &sql, experiment, n, &row);
         n++) {
        *count += (size_t)stmt_u64(&row);
    }
}

/* FEW when it leads past that many, or counting them takes long. */
static size_t count_way(struct searcher *s, const struct way *way)
{
    bool more = true;
    size_t count = 0;
    db_limit(s->db, STEPS_COUNTED);
    for (int at = 0; more && db_ok(s->db) && count < FEW; at++) {
        struct phase CLEANUP(phase_fini) phase;
        phase_init(&phase);
        more = search_phase(s, way, at, &phase);
        if (more) {
            count_phase(s, &phase, &count);
        }
    }
    return search_end_limit(s->db) ? count : FEW;
}

/* Leaves only the shortest way if it is short. Those along an order are not counted:
 * they end when the page is full. */
static void prefer_short(struct searcher *s)
{
    size_t least = FEW;
    size_t best = 0;
    for (size_t i = 0; i < s->ways_len && s->ways_len > 1; i++) {
        size_t count = s->ways[i].kind == WAY_IDS     ? 0
                       : s->ways[i].kind < WAY_METRIC ? count_way(s, &s->ways[i])
                                                      : FEW;
        if (count < least) {
            least = count;
            best = i;
        }
    }
    if (least < FEW) {
        s->ways[0] = s->ways[best];
        s->ways_len = 1;
    }
}

/* Passing a sweep's trials takes little for each, and a page asks more of few of them
 * (see struct check): no race could win as much as it costs. */
static void prefer_pass(struct searcher *s)
{
    const struct way *way = &s->ways[0];
    if (way->kind == WAY_CHILDREN && way->span.dense && way->span.len < PASSED_MAX
        && s->search->max < FEW) {
        s->ways_len = 1;
    }
}

/* Along the order a page is often full at once; then nothing need be counted. */
static bool try_ordered(struct searcher *s)
{
    return s->ways_len > 1 && s->ways[0].kind >= WAY_METRIC
           && run_way(s, &s->ways[0], STEPS_COUNTED);
}

static void race(struct searcher *s)
{
    size_t only = (size_t)s->search->only;
    bool alone = s->ways_len == 1 || only != 0;
    bool done = false;
    if (only > s->ways_len) {
        db_fail(s->db, ERR_NOTFOUND, "only %zu ways", s->ways_len);
        return;
    }
    for (int64_t steps = STEPS_FIRST; !done; steps *= STEPS_FACTOR) {
        for (size_t i = 0; i < s->ways_len && !done; i++) {
            if (only == 0 || only == i + 1) {
                done = run_way(s, &s->ways[i], alone ? 0 : steps);
            }
        }
    }
}

/* ---- pages ---- */

/* Names the search, so that a token of another one is noticed. */
static uint64_t fingerprint(const struct search *search)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(8 * FILTER_BYTES_MAX);
    filter_print(search->of, &search->filter, &text);
    strbuf_addc(&text, '\n');
    filter_order_print(search->of, &search->order, &text);
    strbuf_addf(&text, "\n%d %d %d %llu %llu", (int)search->of, (int)search->view,
                search->trials ? 1 : 0, (unsigned long long)search->parent,
                (unsigned long long)search->below);
    for (size_t i = 0; i < search->experiments.len && !search->every_experiment; i++) {
        strbuf_addf(&text, " %lld", (long long)search->experiments.ptr[i]);
    }
    return str_hash64(strbuf_str(&text));
}

static void make_page(struct searcher *s, uint64_t check, struct search_page *page)
{
    struct search_rows *rows = &s->rows;
    search_rows_finish(rows);
    size_t len = rows->items.len;
    size_t max = s->search->max;
    for (size_t i = 0; i < len && i < max; i++) {
        vec_push(&page->runs, rows->items.ptr[i].run);
    }
    if (len > max) {
        page->token =
            search_token(&rows->items.ptr[max - 1], rows->order->keys.len, check);
    }
}

void search_complete_order(struct filter_order *order)
{
    for (size_t i = 0; i < order->keys.len; i++) {
        if (order->keys.ptr[i].key.field == FIELD_START_TIME) {
            return;
        }
    }
    struct filter_order_key start = { .key = { .field = FIELD_START_TIME },
                                      .descending = true };
    vec_push(&order->keys, start);
}

/* The best rows. */
static void find(struct searcher *s)
{
    find_ways(s);
    if (s->search->only == 0 && !try_ordered(s)) {
        prefer_short(s);
        prefer_pass(s);
        race(s);
    } else if (s->search->only != 0) {
        race(s);
    }
}

void search_run(struct db *db, struct search *search, struct search_page *page_out)
{
    struct searcher s = { .db = db, .search = search };
    if (!db_ok(db)) {
        return; /* perhaps the search itself is wrong */
    }
    search_complete_order(&search->order);
    size_t values_len = search->order.keys.len;
    uint64_t check = fingerprint(search);
    ASSERT(search->max > 0 && values_len > 0);
    s.rows = (struct search_rows){ .order = &search->order, .want = search->max + 1 };
    if (search->token != NULL) {
        DB_TRY(db, search_token_parse(search->token, values_len, check, &s.after,
                                      &db->failure));
        s.rows.after = &s.after;
    }
    if (db_ok(db)) {
        find(&s);
        make_page(&s, check, page_out);
    }
    search_rows_fini(&s.rows);
    search_row_fini(&s.after, values_len);
    mem_free(s.walk.value.text);
}
