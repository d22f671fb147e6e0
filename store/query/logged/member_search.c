/* SPDX-License-Identifier: Apache-2.0 */
/* member_search.c – filters and sorts members in the search language.
 *
 * Their numbers, states and values are not in the store, and their parameters compare
 * as typed values, so that `1e-3` equals `0.001`. Other conditions are left to
 * search_sql.c. */
#include "store/query/subject.h"

#include <math.h>
#include <stdlib.h>

#include "base/base.h"
#include "core/states.h"
#include "core/tracking/tracking.h"
#include "store/query/logged/logged.h"
#include "store/query/results/run_results.h"
#include "store/track/search.h"

/* ---- values ---- */

static bool is_in_columns(const struct filter_key *key)
{
    return key->field == FIELD_NUMBER || key->field == FIELD_STATE
           || key->field == FIELD_VALUE || key->field == FIELD_ATTEMPTS;
}

static struct value
attribute_at(const struct columns *columns, enum filter_field field, size_t row)
{
    if (field == FIELD_STATE) {
        const char *state = columns_state_name(columns->states[row]);
        return (struct value){ .kind = VALUE_STR, .as.str = state };
    }
    return (struct value){ .kind = VALUE_FLOAT,
                           .as.real = field == FIELD_VALUE ? columns->values[row]
                                      : field == FIELD_NUMBER
                                          ? columns->numbers[row]
                                          : columns->attempts[row] };
}

/* A cell for each row; stored in `own` if the members do not cache it. */
static const struct logged_column *column_of(struct subject *subject,
                                             const struct filter_key *key,
                                             struct logged_column *own)
{
    const struct columns *columns = subject_runs(subject);
    if (!is_in_columns(key)) {
        return &members_key(&subject->reader->db, subject->members, key)->column;
    }
    for (size_t row = 0; row < columns->rows; row++) {
        logged_column_add(own, row, attribute_at(columns, key->field, row));
    }
    return own;
}

/* ---- filter ---- */

/* The values that a clause lists, parsed once in the same way as the cells. */
struct listed_values {
    bool *labels; /* indexed like the label of a cell in the searched column */
    struct logged_column given;
};

static void listed_values_fini(struct listed_values *listed)
{
    mem_free(listed->labels);
    logged_column_fini(&listed->given);
}

static struct listed_values list_values(const struct filter_clause *clause,
                                        const struct logged_column *column)
{
    struct listed_values listed = { .labels = mem_alloc_array(column->labels.len + 1,
                                                              sizeof *listed.labels) };
    const char *name = column->name;
    if (clause->text != NULL) {
        logged_column_add(&listed.given, 0, logged_value_of(name, clause->text));
    }
    for (size_t i = 0; i < clause->list.len; i++) {
        logged_column_add(&listed.given, 0, logged_value_of(name, clause->list.ptr[i]));
    }
    for (size_t i = 0; i < listed.given.labels.len; i++) {
        struct str label = str_from(listed.given.labels.ptr[i]);
        listed.labels[(uintptr_t)map_str_get(&column->by_label, label)] = true;
    }
    return listed;
}

static bool is_listed(const struct listed_values *listed,
                      const struct logged_cell *cell)
{
    bool found = cell->label != 0 && listed->labels[cell->label];
    for (size_t i = 0; i < listed->given.cells.len && cell->label == 0 && !found; i++) {
        found = listed->given.cells.ptr[i].number == cell->number;
    }
    return found;
}

static bool cell_matches(const struct filter_clause *clause,
                         const struct listed_values *listed,
                         const struct logged_cell *cell)
{
    if (cell->label == 0 && isnan(cell->number)) {
        return filter_matches_missing(clause);
    }
    if (!filter_is_text_equality(clause)) {
        return filter_matches_number(clause, cell->number);
    }
    return is_listed(listed, cell)
           == (clause->op == FILTER_EQ || clause->op == FILTER_IN);
}

static void filter_by_column(struct subject *subject,
                             const struct filter_clause *clause,
                             bool *keep)
{
    struct logged_column CLEANUP(logged_column_fini) own = { .name = NULL };
    const struct logged_column *column = column_of(subject, &clause->key, &own);
    struct listed_values CLEANUP(listed_values_fini) listed =
        list_values(clause, column);
    for (size_t row = 0; row < column->cells.len; row++) {
        keep[row] = keep[row] && cell_matches(clause, &listed, &column->cells.ptr[row]);
    }
}

static void
filter_by_sql(struct subject *subject, const struct filter_clause *clause, bool *keep)
{
    struct db *db = &subject->reader->db;
    const struct columns *columns = subject_runs(subject);
    AUTO_FREE char *runs = columns_runs_json(columns, keep);
    AUTO_SQL struct sql sql;
    sql_init(&sql);
    sql_add(&sql, "SELECT r.id FROM json_each(");
    sql_add_text(&sql, runs);
    sql_add(&sql, ") j CROSS JOIN runs r ON r.id = j.value WHERE ");
    search_add_clause(db, &sql, clause);
    AUTO_STMT struct stmt row = sql_open(&sql, db);
    sql_bind(&sql, &row);
    memset(keep, false, columns->rows);
    while (stmt_next(&row)) {
        keep[columns_row_of_run(columns, col_u64(&row, 0))] = true;
    }
}

static void
apply_clause(struct subject *subject, const struct filter_clause *clause, bool *keep)
{
    const struct filter_key *key = &clause->key;
    bool by_spelling = clause->text != NULL && !filter_is_text_equality(clause);
    if (by_spelling && is_in_columns(key)) {
        db_fail(&subject->reader->db, ERR_INVALID,
                "filter: compare the state of these runs with =, != or IN");
    } else if (!by_spelling
               && (is_in_columns(key) || key->entity == FILTER_METRIC
                   || key->entity == FILTER_PARAM)) {
        filter_by_column(subject, clause, keep);
    } else {
        filter_by_sql(subject, clause, keep);
    }
}

/* ---- order ---- */

struct place {
    double value;
    uint32_t before; /* position before this sort, which makes it stable */
    uint32_t row;
    uint8_t group; /* ascending in either direction */
};

static int compare_places(const void *left, const void *right)
{
    const struct place *a = left;
    const struct place *b = right;
    return a->group != b->group   ? (a->group < b->group ? -1 : 1)
           : a->value != b->value ? (a->value < b->value ? -1 : 1)
                                  : (a->before > b->before) - (a->before < b->before);
}

static void sort_places(struct place *places, row_list *rows)
{
    for (size_t i = 0; i < rows->len; i++) {
        places[i].before = (uint32_t)i;
        places[i].row = rows->ptr[i];
    }
    qsort(places, rows->len, sizeof *places, compare_places);
    for (size_t i = 0; i < rows->len; i++) {
        rows->ptr[i] = places[i].row;
    }
}

/* The alphabetical rank of each label, indexed like a cell's label. */
static double *rank_labels(const struct logged_column *column)
{
    size_t len = column->labels.len;
    double *ranks = mem_alloc_array(len + 1, sizeof *ranks);
    AUTO_FREE const char **sorted = mem_alloc_array(len + 1, sizeof *sorted);
    for (size_t i = 0; i < len; i++) {
        sorted[i] = column->labels.ptr[i];
    }
    qsort(sorted, len, sizeof *sorted, compare_texts);
    for (size_t i = 0; i < len; i++) {
        ranks[(uintptr_t)map_str_get(&column->by_label, str_from(sorted[i]))] =
            (double)i;
    }
    return ranks;
}

/* Numbers come first, then strings, then runs without the key. */
static void
sort_by_key(struct subject *subject, const struct filter_order_key *by, row_list *rows)
{
    struct logged_column CLEANUP(logged_column_fini) own = { .name = NULL };
    const struct logged_column *column = column_of(subject, &by->key, &own);
    AUTO_FREE double *ranks = rank_labels(column);
    AUTO_FREE struct place *places = mem_alloc_array(rows->len + 1, sizeof *places);
    for (size_t i = 0; i < rows->len; i++) {
        const struct logged_cell *cell = &column->cells.ptr[rows->ptr[i]];
        double value = isnan(cell->number) ? ranks[cell->label] : cell->number;
        places[i].value = by->descending ? -value : value;
        places[i].group = !isnan(cell->number) ? 0 : cell->label != 0 ? 1 : 2;
    }
    sort_places(places, rows);
}

row_list members_search(struct subject *subject, const struct search *search)
{
    size_t len = subject_runs(subject)->rows;
    AUTO_FREE bool *keep = mem_alloc_array(len + 1, sizeof *keep);
    row_list rows = {};
    memset(keep, true, len);
    for (size_t i = 0; i < search->filter.clauses.len; i++) {
        apply_clause(subject, &search->filter.clauses.ptr[i], keep);
    }
    for (size_t row = 0; row < len; row++) {
        if (keep[row]) {
            vec_push(&rows, (uint32_t)row);
        }
    }
    for (size_t i = search->order.keys.len; i-- > 0;) {
        sort_by_key(subject, &search->order.keys.ptr[i], &rows);
    }
    return rows;
}

/* A token is the number of the run that ended the previous page. */
static size_t
page_start(struct subject *subject, const row_list *rows, const char *token)
{
    const struct columns *columns = subject_runs(subject);
    uint64_t number = UINT64_MAX;
    IGNORE_ERR(num_parse_u64(str_from(token), &number), "then no run has it");
    for (size_t i = 0; i < rows->len; i++) {
        if (columns->numbers[rows->ptr[i]] == number) {
            return i + 1;
        }
    }
    db_fail(&subject->reader->db, ERR_INVALID,
            "page_token: not from this search, or its runs have changed; start again "
            "from the first page");
    return rows->len;
}

json_t *
members_search_page(struct subject *subject, const struct search *search, bool metrics)
{
    const struct columns *columns = subject_runs(subject);
    AUTO_VEC row_list rows = members_search(subject, search);
    size_t at = search->token != NULL ? page_start(subject, &rows, search->token) : 0;
    json_t *result = json_object();
    json_t *trials = put_array(result, "trials");
    struct members *cache = nullptr;
    for (size_t i = 0; i < search->max && at < rows.len && db_ok(&subject->reader->db);
         i++) {
        uint64_t run = columns->runs[rows.ptr[at++]];
        subject_push_trial(subject, run, trials);
        if (metrics && json_array_size(trials) > i) {
            put_metrics(subject->reader, json_array_get(trials, i), run);
            put_fold_means(&subject->reader->db, subject->members, &cache,
                           json_array_get(trials, i), run);
        }
    }
    members_destroy(cache);
    if (at > 0 && at < rows.len) {
        AUTO_FREE char *token = mem_printf("%u", columns->numbers[rows.ptr[at - 1]]);
        json_put_str(result, "next_page_token", token);
    }
    return result;
}
