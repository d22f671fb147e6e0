/* SPDX-License-Identifier: Apache-2.0 */
/* search_ways.c – the ways to the runs, each as one statement or several (phases).
 *
 * The statements name their index (INDEXED BY) and their order of joining (CROSS JOIN),
 * because SQLite guesses badly here and would rather fail than be slow. Where rows come
 * in the search's order, a page that goes on begins where the last one ended. Does not
 * know which way is taken.
 */
#include "store/track/search_ways.h"

#include <string.h>

#include "base/mem.h"
#include "base/num.h"

/* So many runs with the same value are more than one would look through for a page: of
 * a million runs, with a hundred on a page, as many as are passed on the other way. */
#define TIES_MANY 10000

void phase_init(struct phase *phase)
{
    *phase = (struct phase){ .order = NULL };
    sql_init(&phase->from);
    sql_init(&phase->where);
}

void phase_fini(struct phase *phase)
{
    sql_fini(&phase->from);
    sql_fini(&phase->where);
}

/* The page begins at the value where the last one ended. */
static void seek(const struct searcher *s, struct phase *phase, const char *column)
{
    if (s->after.values != NULL && s->after.values[0].rank == SEARCH_VALUE) {
        sql_add(&phase->where, " AND ");
        sql_add(&phase->where, column);
        sql_add(&phase->where, first_key(s)->descending ? " <= " : " >= ");
        sql_add_f64(&phase->where, s->after.values[0].number);
    }
}

static bool is_metric(const struct filter_clause *clause, const char *name)
{
    return clause->key.entity == FILTER_METRIC && strcmp(clause->key.name, name) == 0;
}

/* Phase 0: runs with a start, 1: those without. */
static bool start_phase(const struct searcher *s, int at, struct phase *phase)
{
    const struct filter_order_key *key = first_key(s);
    bool by_start = key->key.field == FIELD_START_TIME;
    bool skip = s->after.values != NULL && s->after.values[0].rank != SEARCH_VALUE;
    if (at == 1 && !by_start) {
        return false;
    }
    sql_add(&phase->from, "runs r INDEXED BY runs_start");
    sql_add(&phase->where, "r.experiment = ");
    sql_add_i64(&phase->where, 0);
    phase->experiments = true;
    if (!by_start) {
        return at == 0;
    }
    sql_add(&phase->where,
            at == 0 ? " AND r.start_ms IS NOT NULL" : " AND r.start_ms IS NULL");
    phase->ordered = 1;
    if (at == 0) {
        phase->order = key->descending ? "r.start_ms DESC" : "r.start_ms";
        seek(s, phase, "r.start_ms");
        sql_add(&phase->where, skip ? " AND 0" : "");
    }
    return at < 2;
}

/* Whether a run of that phase can pass the filter's conditions on the metric. */
static bool metric_fits(const struct searcher *s, const char *name, enum search_rank at)
{
    const struct filter *filter = &s->search->filter;
    for (size_t i = 0; i < filter->clauses.len; i++) {
        const struct filter_clause *clause = &filter->clauses.ptr[i];
        if (is_metric(clause, name)
            && ((clause->op == FILTER_IS_NULL) != (at == SEARCH_MISSING)
                || (at == SEARCH_NAN && search_is_range(clause->op)))) {
            return false;
        }
    }
    return true;
}

static void add_ranges(const struct searcher *s, const char *name, struct sql *where)
{
    for (size_t i = 0; i < s->search->filter.clauses.len; i++) {
        const struct filter_clause *clause = &s->search->filter.clauses.ptr[i];
        if (is_metric(clause, name) && search_is_range(clause->op)) {
            sql_add(where, " AND l.value");
            search_add_comparison(where, clause);
        }
    }
}

void search_missing_phase(const struct searcher *s,
                          const char *table,
                          bool skip,
                          struct phase *phase)
{
    bool newest = search_ties_are_newest_first(s);
    phase->experiments = true;
    phase->first = "NULL";
    phase->ordered = newest ? 2 : 1;
    phase->order = newest ? "r.start_ms DESC" : NULL;
    sql_add(&phase->from, "runs r INDEXED BY runs_start");
    sql_add(&phase->where, "r.experiment = ");
    sql_add_i64(&phase->where, 0);
    sql_add(&phase->where, " AND NOT EXISTS (SELECT 1 FROM ");
    sql_add(&phase->where, table);
    sql_add(&phase->where, " x WHERE x.run = r.id AND x.key = ");
    sql_add_i64(&phase->where, search_name(s->db, first_key(s)->key.name));
    sql_add(&phase->where, skip ? ") AND 0" : ")");
}

/* One phase each for numbers, NaN, and runs without the metric. */
static bool metric_phase(const struct searcher *s, int at, struct phase *phase)
{
    const char *name = first_key(s)->key.name;
    int64_t key = search_name(s->db, name);
    bool skip = (s->after.values != NULL && (int)s->after.values[0].rank > at)
                || !metric_fits(s, name, (enum search_rank)at);
    if (at == SEARCH_MISSING) {
        search_missing_phase(s, "latest", skip, phase);
        return true;
    }
    phase->experiments = true;
    phase->ordered = 1;
    phase->first = at == SEARCH_VALUE ? "l.value" : "'n'";
    sql_add(&phase->from, "latest l INDEXED BY latest_value CROSS JOIN runs r");
    sql_add(&phase->where, "l.experiment = ");
    sql_add_i64(&phase->where, 0);
    sql_add(&phase->where, " AND r.id = l.run AND l.key = ");
    sql_add_i64(&phase->where, key);
    sql_add(&phase->where,
            at == SEARCH_VALUE ? " AND l.value IS NOT NULL" : " AND l.value IS NULL");
    sql_add(&phase->where, skip ? " AND 0" : "");
    if (at == SEARCH_VALUE) {
        phase->order = first_key(s)->descending ? "l.value DESC" : "l.value";
        seek(s, phase, "l.value");
        add_ranges(s, name, &phase->where);
    }
    return at < 3;
}

/* The next value of the metric in one experiment, unless *value stands before it. */
static void next_of(const struct searcher *s,
                    int64_t key,
                    int64_t experiment,
                    bool *found,
                    double *value)
{
    AUTO_SQL struct sql sql;
    bool descending = first_key(s)->descending;
    sql_init(&sql);
    sql_add(&sql, "SELECT l.value FROM latest l INDEXED BY latest_value WHERE"
                  " l.value IS NOT NULL AND l.experiment = ");
    sql_add_i64(&sql, experiment);
    sql_add(&sql, " AND l.key = ");
    sql_add_i64(&sql, key);
    if (s->in_ties) {
        sql_add(&sql, descending ? " AND l.value < " : " AND l.value > ");
        sql_add_f64(&sql, s->tie);
    } else if (s->after.values != NULL) {
        sql_add(&sql, descending ? " AND l.value <= " : " AND l.value >= ");
        sql_add_f64(&sql, s->after.values[0].number);
    }
    add_ranges(s, first_key(s)->key.name, &sql);
    sql_add(&sql, descending ? " ORDER BY l.value DESC LIMIT 1"
                             : " ORDER BY l.value LIMIT 1");
    AUTO_STMT struct stmt row = sql_open(&sql, s->db);
    sql_bind(&sql, &row);
    if (!stmt_next(&row)) {
        return;
    }
    double next = col_f64(&row, 0);
    if (!*found || (descending ? next > *value : next < *value)) {
        *found = true;
        *value = next;
    }
}

/* The same in all that are searched; false: there is none. */
static bool next_value(const struct searcher *s, int64_t key, double *value_out)
{
    bool found = false;
    for (size_t i = 0; i < s->search->experiments.len; i++) {
        next_of(s, key, s->search->experiments.ptr[i], &found, value_out);
    }
    return found;
}

bool search_has_ties(struct searcher *s)
{
    int64_t key = search_name(s->db, first_key(s)->key.name);
    double value = 0;
    int64_t count = 0;
    bool found = next_value(s, key, &value);
    for (size_t i = 0; i < s->search->experiments.len && found && count < TIES_MANY;
         i++) {
        struct stmt *row = stmt_use(s->db, SQL_SEARCH_TIES);
        bind_i64(row, s->search->experiments.ptr[i]);
        bind_i64(row, key);
        bind_f64(row, value);
        bind_i64(row, TIES_MANY);
        count += stmt_i64(row, 0);
    }
    return count >= TIES_MANY;
}

/* One phase for each value, newest first. */
static bool ties_phase(struct searcher *s, struct phase *phase)
{
    int64_t key = search_name(s->db, first_key(s)->key.name);
    double value = 0;
    if (!next_value(s, key, &value)) {
        return false;
    }
    s->in_ties = true;
    s->tie = value;
    phase->experiments = true;
    phase->ordered = 2;
    phase->order = "r.start_ms DESC";
    sql_add(&phase->from, "runs r INDEXED BY runs_start");
    sql_add(&phase->where, "r.experiment = ");
    sql_add_i64(&phase->where, 0);
    sql_add(&phase->where, " AND (SELECT l.value FROM latest l WHERE l.run = r.id AND"
                           " l.key = ");
    sql_add_i64(&phase->where, key);
    sql_add(&phase->where, ") = ");
    sql_add_f64(&phase->where, value);
    const struct search_value *after = s->after.values;
    if (after != NULL && after[0].number == value && after[1].rank == SEARCH_VALUE) {
        sql_add(&phase->where, " AND (r.start_ms <= ");
        sql_add_f64(&phase->where, after[1].number);
        sql_add(&phase->where, " OR r.start_ms IS NULL)");
    }
    return true;
}

/* The metric or tag of the way's clause: "KEY AND value compares so". */
static void add_match(const struct searcher *s,
                      const struct way *way,
                      const char *alias,
                      struct sql *where)
{
    int64_t key = search_name(s->db, way->clause->key.name);
    sql_add(where, alias);
    sql_add(where, ".key = ");
    sql_add_i64(where, key);
    sql_add(where, " AND ");
    sql_add(where, alias);
    sql_add(where, ".value");
    search_add_comparison(where, way->clause);
}

/* Phase 0: runs with the tag, 1: trials that have it from their sweep. */
static void
tag_phase(const struct searcher *s, const struct way *way, int at, struct phase *phase)
{
    const char *name = way->clause->key.name;
    if (at == 0) {
        sql_add(&phase->from, "tags t INDEXED BY tags_value CROSS JOIN runs r");
        sql_add(&phase->where, "r.id = t.run AND ");
    } else {
        sql_add(&phase->from, "sweeps s CROSS JOIN tags t CROSS JOIN runs r INDEXED BY"
                              " runs_parent");
        sql_add(&phase->where, "t.run = s.run AND r.parent = s.run AND r.kind = 2 AND"
                               " NOT EXISTS (SELECT 1 FROM tags o WHERE o.run = r.id"
                               " AND o.key = ");
        sql_add_i64(&phase->where, search_name(s->db, name));
        sql_add(&phase->where, search_tag_inherits(name) ? ") AND " : ") AND 0 AND ");
    }
    add_match(s, way, "t", &phase->where);
}

/* Phase 0: runs of that name, 1: a trial, whose name is SWEEP/NUMBER. */
static bool name_phase(const struct way *way, int at, struct phase *phase)
{
    const char *name = way->clause->text;
    const char *slash = strrchr(name, '/');
    uint64_t number = 0;
    if (at == 0) {
        sql_add(&phase->from, "runs r INDEXED BY runs_name");
        sql_add(&phase->where, "r.name = ");
        sql_add_text(&phase->where, name);
        return true;
    }
    if (at > 1 || slash == NULL || num_parse_u64(str_from(slash + 1), &number) != ERR_OK
        || number > UINT32_MAX) {
        return false;
    }
    AUTO_FREE char *sweep = mem_strndup(name, (size_t)(slash - name));
    sql_add(&phase->from, "runs s INDEXED BY runs_name CROSS JOIN runs r INDEXED BY"
                          " runs_parent");
    sql_add(&phase->where, "r.parent = s.id AND r.name IS NULL AND s.name = ");
    sql_add_text(&phase->where, sweep);
    sql_add(&phase->where, " AND r.number = ");
    sql_add_i64(&phase->where, (int64_t)number);
    return true;
}

/* So many other runs may stand between two trials. */
#define STRANGERS_MAX 1

struct trial_span trial_span_of(struct db *db, uint64_t sweep_run)
{
    struct trial_span span = { .first = 0 };
    struct stmt *ends = stmt_of(db, SQL_TRIAL_ENDS, sweep_run);
    if (stmt_next(ends)) {
        span.first = col_i64(ends, 0);
        span.last = col_i64(ends, 1);
        span.len = col_i64(ends, 2) + 1;
        stmt_end(ends);
    }
    span.dense = span.last >= span.first
                 && span.last - span.first < (1 + STRANGERS_MAX) * span.len;
    return span;
}

/* All trials of a sweep, which stand beside each other. */
static void pass_trials(uint64_t sweep, struct trial_span span, struct phase *phase)
{
    sql_add(&phase->from, "runs r NOT INDEXED");
    sql_add(&phase->where, "r.parent = ");
    sql_add_i64(&phase->where, (int64_t)sweep);
    sql_add(&phase->where, " AND r.id BETWEEN ");
    sql_add_i64(&phase->where, span.first);
    sql_add(&phase->where, " AND ");
    sql_add_i64(&phase->where, span.last);
}

/* By number: phase 0 those that have one, 1: the others. */
static bool children_phase(const struct searcher *s,
                           const struct way *way,
                           int at,
                           struct phase *phase)
{
    const struct filter_order_key *key = first_key(s);
    bool by_number = key->key.field == FIELD_NUMBER;
    bool skip = s->after.values != NULL && s->after.values[0].rank != SEARCH_VALUE;
    if (!by_number && way->span.dense) {
        pass_trials(way->run, way->span, phase);
        return at == 0;
    }
    sql_add(&phase->from, "runs r INDEXED BY runs_parent");
    sql_add(&phase->where, "r.parent = ");
    sql_add_i64(&phase->where, (int64_t)way->run);
    if (!by_number) {
        return at == 0;
    }
    phase->ordered = 1;
    sql_add(&phase->where,
            at == 0 ? " AND r.number IS NOT NULL" : " AND r.number IS NULL");
    if (at == 0) {
        phase->order = key->descending ? "r.number DESC" : "r.number";
        seek(s, phase, "r.number");
        sql_add(&phase->where, skip ? " AND 0" : "");
    }
    return at < 2;
}

static void below_phase(const struct way *way, struct phase *phase)
{
    sql_add(&phase->from, "(WITH RECURSIVE d (id) AS (VALUES (");
    sql_add_i64(&phase->from, (int64_t)way->run);
    sql_add(&phase->from, ") UNION SELECT c.id FROM runs c JOIN d ON c.parent = d.id)"
                          " SELECT id FROM d) x CROSS JOIN runs r");
    sql_add(&phase->where, "r.id = x.id");
}

/* What is left of WAY_TIES when no value has ties any more goes by metric_phase. */
static bool ties_or_rest(struct searcher *s, struct phase *phase)
{
    if (s->rest == SEARCH_VALUE && ties_phase(s, phase)) {
        return true;
    }
    s->rest = s->rest == SEARCH_VALUE ? SEARCH_NAN : s->rest;
    return metric_phase(s, s->rest++, phase);
}

bool search_phase(struct searcher *s,
                  const struct way *way,
                  int at,
                  struct phase *phase)
{
    switch (way->kind) {
    case WAY_IDS: /* the clause itself finds them by key */
        sql_add(&phase->from, "runs r NOT INDEXED");
        sql_add(&phase->where, "1");
        break;
    case WAY_CHILDREN:
        return children_phase(s, way, at, phase);
    case WAY_BELOW:
        below_phase(way, phase);
        break;
    case WAY_NAME:
        return name_phase(way, at, phase);
    case WAY_PARAM:
        sql_add(&phase->from, "params x INDEXED BY params_order CROSS JOIN runs r");
        sql_add(&phase->where, "r.id = x.run AND x.key = ");
        sql_add_i64(&phase->where, search_name(s->db, way->clause->key.name));
        search_add_entry_clause(&phase->where, way->clause);
        break;
    case WAY_PARAM_ORDER:
        return search_param_phase(s, at, phase);
    case WAY_TAG:
        tag_phase(s, way, at, phase);
        return at < 2;
    case WAY_METRIC:
        return metric_phase(s, at, phase);
    case WAY_TIES:
        return ties_or_rest(s, phase);
    case WAY_RANGE:
        phase->experiments = true;
        sql_add(&phase->from, "latest l INDEXED BY latest_value CROSS JOIN runs r");
        sql_add(&phase->where, "l.experiment = ");
        sql_add_i64(&phase->where, 0);
        sql_add(&phase->where, " AND r.id = l.run AND ");
        add_match(s, way, "l", &phase->where);
        break;
    case WAY_START:
        return start_phase(s, at, phase);
    }
    return at == 0;
}
