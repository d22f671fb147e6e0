/* SPDX-License-Identifier: Apache-2.0 */
/* search_params.c – WAY_PARAM_ORDER: the runs in the order of a parameter.
 *
 * The index params_order is read in sections (numbers, other values), followed by the
 * runs without the parameter. A section is read in chunks of doubling size:
 *
 *     range: the values up to, but without, the last one of the chunk
 *     ties:  the runs with that last value, highest key first, again in chunks
 *
 * The last number of a chunk is read as a section of its own, because it may have
 * several spellings, such as 0.1 and 0.10.
 *
 * Ties come newest first, but the index does not have the start time. Keys mostly
 * ascend with it, so the first chunks of ties fill the page with good candidates. The
 * other ties can only matter if they started later than the last of these, which the
 * index of start times shows without reading them all. */
#include "store/track/search_ways.h"

#include "base/base.h"

static bool is_about_param(const struct searcher *s, const struct filter_clause *clause)
{
    return clause->key.entity == FILTER_PARAM
           && strcmp(clause->key.name, first_key(s)->key.name) == 0;
}

/* Whether the filter admits runs that lack the parameter, or runs that have it. */
static bool filter_admits(const struct searcher *s, bool missing)
{
    for (size_t i = 0; i < s->search->filter.clauses.len; i++) {
        const struct filter_clause *clause = &s->search->filter.clauses.ptr[i];
        if (is_about_param(s, clause) && (clause->op == FILTER_IS_NULL) != missing) {
            return false;
        }
    }
    return true;
}

bool search_param_is_sorted(const struct searcher *s)
{
    struct stmt *row = stmt_use(s->db, SQL_PARAM_HAS_NUMBERS);
    bind_text(row, first_key(s)->key.name);
    return s->search->of == FILTER_WINNOW || stmt_i64(row, 0) == 0;
}

/* ---- conditions on the entries `x` of the index ---- */

static void add_key(const struct searcher *s, struct sql *sql)
{
    sql_add(sql, "x.key = ");
    sql_add_i64(sql, s->walk.name);
}

/* Bounds are on one column at a time, because SQLite scans all entries that equal an
 * exclusive bound on two columns. */
static void add_bound(const struct searcher *s,
                      struct sql *sql,
                      bool is_lower,
                      const struct search_value *value)
{
    bool numbers = s->walk.section == PARAM_NUMBERS;
    sql_add(sql, numbers ? " AND x.as_number" : " AND x.value");
    sql_add(sql, is_lower ? " > " : " < ");
    if (numbers) {
        sql_add_f64(sql, value->number);
    } else {
        sql_add_text(sql, value->text);
    }
}

/* The section's entries after the current value and before `end`, if that has a text.
 */
static void
add_range(const struct searcher *s, const struct search_value *end, struct sql *sql)
{
    bool descending = first_key(s)->descending;
    bool has_lower_bound = descending ? end->text != NULL : s->walk.started;
    add_key(s, sql);
    if (s->walk.started) {
        add_bound(s, sql, !descending, &s->walk.value);
    }
    if (end->text != NULL) {
        add_bound(s, sql, descending, end);
    }
    for (size_t i = 0; i < s->search->filter.clauses.len; i++) {
        const struct filter_clause *clause = &s->search->filter.clauses.ptr[i];
        if (is_about_param(s, clause)) {
            search_add_entry_clause(sql, clause);
            has_lower_bound |= clause->op == FILTER_GT || clause->op == FILTER_GE;
        }
    }
    if (s->walk.section == PARAM_SPELLINGS) {
        sql_add(sql, " AND x.as_number = ");
        sql_add_f64(sql, s->walk.value.number);
    } else if (s->walk.section == PARAM_TEXTS) {
        sql_add(sql, " AND x.as_number IS NULL");
    } else if (!has_lower_bound) { /* given two, SQLite might seek to the weaker one */
        sql_add(sql, " AND x.as_number IS NOT NULL");
    }
}

/* The entries with the current value that have not been read. */
static void add_ties(const struct searcher *s, struct sql *sql)
{
    add_key(s, sql);
    sql_add(sql, " AND x.as_number IS text_number(");
    sql_add_text(sql, s->walk.value.text);
    sql_add(sql, ") AND x.value = ");
    sql_add_text(sql, s->walk.value.text);
    sql_add(sql, " AND x.run < ");
    sql_add_i64(sql, s->walk.below_run);
}

static const char *range_order(const struct searcher *s)
{
    return first_key(s)->descending ? "x.as_number DESC, x.value DESC"
                                    : "x.as_number, x.value";
}

/* ---- chunks ---- */

static struct stmt
open_chunk_end(struct searcher *s, struct sql *sql, const char *order)
{
    sql_add(sql, " ORDER BY ");
    sql_add(sql, order);
    sql_add(sql, " LIMIT 1 OFFSET ");
    sql_add_i64(sql, s->walk.chunk);
    struct stmt row = sql_open(sql, s->db);
    sql_bind(sql, &row);
    return row;
}

/* The last value of the next chunk; without a text if the section ends before. */
static struct search_value find_range_end(struct searcher *s)
{
    struct search_value end = { .text = NULL };
    AUTO_SQL struct sql sql;
    sql_init(&sql);
    sql_add(&sql, "SELECT x.value, x.as_number FROM params x INDEXED BY params_order"
                  " WHERE ");
    add_range(s, &end, &sql);
    AUTO_STMT struct stmt row = open_chunk_end(s, &sql, range_order(s));
    if (stmt_next(&row)) {
        end.text = mem_strdup(col_text(&row, 0));
        end.number = col_f64(&row, 1);
        s->walk.chunk *= 2;
    }
    return end;
}

/* The last run of the next chunk of ties; 0 if they end before. */
static int64_t find_ties_end(struct searcher *s)
{
    AUTO_SQL struct sql sql;
    sql_init(&sql);
    sql_add(&sql, "SELECT x.run FROM params x INDEXED BY params_order WHERE ");
    add_ties(s, &sql);
    AUTO_STMT struct stmt row = open_chunk_end(s, &sql, "x.run DESC");
    int64_t run = stmt_i64(&row, 0);
    s->walk.chunk *= run != 0 ? 2 : 1;
    return run;
}

/* ---- phases ---- */

static void begin_index_phase(struct phase *phase)
{
    sql_add(&phase->from, "params x INDEXED BY params_order CROSS JOIN runs r");
    sql_add(&phase->where, "r.id = x.run AND ");
    phase->first = "x.value";
}

/* Takes `end`, where the range that was just read ends. */
static void advance_walk(struct param_walk *walk, struct search_value end)
{
    bool section_ended = end.text == NULL;
    if (!section_ended) {
        mem_free(walk->value.text);
        walk->value = end;
    }
    if (walk->section == PARAM_NUMBERS) {
        walk->section = section_ended ? PARAM_TEXTS : PARAM_SPELLINGS;
        walk->started = false;
    } else if (section_ended) {
        walk->section =
            walk->section == PARAM_SPELLINGS ? PARAM_NUMBERS : PARAM_MISSING;
        walk->started = true;
    } else {
        walk->below_run = INT64_MAX;
        walk->started = true;
    }
}

static void range_phase(struct searcher *s, struct phase *phase)
{
    struct search_value end = find_range_end(s);
    begin_index_phase(phase);
    add_range(s, &end, &phase->where);
    phase->order = range_order(s);
    phase->ordered = 1;
    advance_walk(&s->walk, end);
}

static void ties_phase(struct searcher *s, struct phase *phase)
{
    int64_t end = find_ties_end(s);
    begin_index_phase(phase);
    add_ties(s, &phase->where);
    sql_add(&phase->where, " AND x.run >= ");
    sql_add_i64(&phase->where, end);
    phase->order = "x.run DESC";
    s->walk.below_run = end;
}

/* The remaining ties that did not start before the last run of the full page. */
static void newer_ties_phase(struct searcher *s, struct phase *phase)
{
    search_rows_finish(&s->rows);
    const struct search_value *start = &s->rows.items.ptr[s->rows.want - 1].values[1];
    sql_add(&phase->from, "runs r INDEXED BY runs_start");
    sql_add(&phase->where, "r.experiment = ");
    sql_add_i64(&phase->where, 0);
    if (start->rank == SEARCH_VALUE) {
        sql_add(&phase->where, " AND r.start_ms >= ");
        sql_add_f64(&phase->where, start->number);
    }
    sql_add(&phase->where, " AND r.id < ");
    sql_add_i64(&phase->where, s->walk.below_run);
    sql_add(&phase->where, " AND ");
    search_add_value(s->db, &phase->where, &first_key(s)->key);
    sql_add(&phase->where, " = ");
    sql_add_text(&phase->where, s->walk.value.text);
    phase->experiments = true;
    phase->order = "r.start_ms DESC";
    phase->ordered = 2;
    s->walk.below_run = 0;
}

/* The only value that the filter admits; NULL: it has no such condition. */
static const char *required_value(const struct searcher *s)
{
    for (size_t i = 0; i < s->search->filter.clauses.len; i++) {
        const struct filter_clause *clause = &s->search->filter.clauses.ptr[i];
        if (is_about_param(s, clause) && clause->op == FILTER_EQ
            && clause->text != NULL) {
            return clause->text;
        }
    }
    return NULL;
}

static void begin_walk(struct searcher *s)
{
    struct param_walk *walk = &s->walk;
    const struct search_value *after = s->after.values;
    const char *required = required_value(s);
    bool numbers = s->search->of == FILTER_WINNOW;
    mem_free(walk->value.text);
    *walk = (struct param_walk){ .name = search_name(s->db, first_key(s)->key.name),
                                 .section = numbers ? PARAM_NUMBERS : PARAM_TEXTS,
                                 .chunk = (int64_t)s->rows.want };
    if (!filter_admits(s, false) || (after != NULL && after->text == NULL)) {
        walk->section = PARAM_MISSING;
    } else if (required != NULL) {
        walk->section = PARAM_DONE;
        walk->value.text = mem_strdup(required);
        walk->below_run = INT64_MAX;
    } else if (after != NULL) {
        walk->section =
            numbers && after->rank == SEARCH_VALUE ? PARAM_SPELLINGS : PARAM_TEXTS;
        walk->value.number = after->number;
        walk->value.text = mem_strdup(after->text);
        walk->started = true;
        walk->below_run = INT64_MAX;
    }
}

bool search_param_phase(struct searcher *s, int at, struct phase *phase)
{
    if (at == 0) {
        begin_walk(s);
    }
    bool full = s->rows.items.len >= s->rows.want;
    bool in_ties = s->walk.below_run != 0;
    if (in_ties && full && search_ties_are_newest_first(s)) {
        newer_ties_phase(s, phase);
    } else if (in_ties) {
        ties_phase(s, phase);
    } else if (full || s->walk.section == PARAM_DONE) {
        return false;
    } else if (s->walk.section != PARAM_MISSING) {
        range_phase(s, phase);
    } else {
        search_missing_phase(s, "params", !filter_admits(s, true), phase);
        s->walk.section = PARAM_DONE;
    }
    return true;
}
