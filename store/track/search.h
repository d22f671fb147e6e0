/* SPDX-License-Identifier: Apache-2.0 */
/* search.h – what the files that search runs share. Not for other folders.
 *
 *   query_search.c   verbs: arguments in, JSON out
 *   track_run_search.c the same for clients of MLflow
 *   search.c         the search itself: ways to the runs, raced against each other
 *   search_params.c  the way along a parameter
 *   search_set.c     the same search for all runs of a set at once
 *   search_sql.c     conditions and values of a run as SQL
 *   search_rows.c    the best rows so far, and the place where a page ended
 */
#ifndef STORE_TRACK_SEARCH_H
#define STORE_TRACK_SEARCH_H

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/json_reader.h"
#include "base/strbuf.h"
#include "base/vec.h"
#include "core/tracking/filter.h"
#include "store/stmt.h"

/* ---- values and rows: search_rows.c ---- */

enum search_rank {
    SEARCH_VALUE,
    SEARCH_NAN,    /* behind all numbers, as is a parameter that is no number … */
    SEARCH_MISSING /* … and before runs without it, in both directions */
};

/* One value that runs are ordered by. */
struct search_value {
    enum search_rank rank;
    double number;
    char *text; /* owned; NULL: a number. Decides between equal numbers. */
};

/* <0, 0, >0 as a comes before, with or after b. */
int search_value_cmp(const struct search_value *a,
                     const struct search_value *b,
                     bool descending);

/* A run with its place in the order. */
struct search_row {
    uint64_t run;
    uint8_t uuid[16];
    struct search_value *values; /* owned, one a key of the order */
};

struct search_rows {
    const struct filter_order *order; /* borrowed */
    size_t want;                      /* this many are kept */
    VEC(struct search_row) items;
    bool full;                /* `want` of them are sorted in front, … */
    struct search_row *after; /* only rows behind this one count; NULL: all */
};

void search_row_fini(struct search_row *row, size_t values_len);
void search_rows_fini(struct search_rows *rows);
/* Forgets the rows. */
void search_rows_reset(struct search_rows *rows);
/* False: a row whose first value that is cannot be among the best. */
bool search_rows_may_want(const struct search_rows *rows,
                          const struct search_value *first);
/* Takes the row. Rows come in the order of their first `ordered` values; if that is not
 * 0, *done_out becomes true when no later one can be among the best. */
void search_rows_add(struct search_rows *rows,
                     struct search_row row,
                     size_t ordered,
                     bool *done_out);
/* In order, and no more than wanted. */
void search_rows_finish(struct search_rows *rows);

/* A page token is the last row's place and a check that it belongs to this very search,
 * in hexadecimal digits. */
char *search_token(const struct search_row *row, size_t values_len, uint64_t check);
/* ERR_INVALID when it is none, or one of another search. */
enum err_code search_token_parse(const char *text,
                                 size_t values_len,
                                 uint64_t check,
                                 struct search_row *row_out,
                                 struct err *err);

/* ---- the search: search.c ---- */

enum search_view {
    SEARCH_ACTIVE,
    SEARCH_DELETED,
    SEARCH_ALL
};

struct run_set;
struct search;
typedef void search_value_fn(void *ctx, size_t position, double value);
/* Visits the runs of the set that have another value of the metric than the last. */
typedef void search_overlay_fn(struct db *db,
                               const struct search *search,
                               const struct run_set *set,
                               const char *metric,
                               search_value_fn *visit,
                               void *ctx);

struct search {
    enum filter_of of;
    struct filter filter;
    struct filter_order order;
    enum search_view view;
    VEC(int64_t) experiments;
    bool every_experiment; /* experiments are all there are */
    bool trials;           /* no other runs */
    bool best_first; /* of trials: `order_by` is "best", which the caller applies */
    bool own;        /* only sweeps and logged runs that the caller created */
    uint64_t parent; /* only its children; 0: any */
    uint64_t below;  /* only this run and what is below it; 0: any */
    search_overlay_fn *overlay; /* for searches in a set; NULL: none */
    bool repeats_apart; /* for that: a repeated trial stands for its first run */
    size_t max;
    const char *token; /* page_token, borrowed; NULL: the first page */
    int only;          /* tests: this way alone, from 1; 0: race them */
};

struct search_page {
    VEC(uint64_t) runs; /* keys, in order */
    char *token;        /* owned; NULL: no more */
};

/* Takes filter, order_by, max_results and page_token of a request, which search->of
 * says how to read. `args` must outlive the search. */
void search_read_args(struct json_reader *args, struct search *search);
/* Single arguments: `filter`, `order_by` and `view`. */
void search_read_filter(struct json_reader *args, struct search *search);
void search_read_order(struct json_reader *args, struct search *search);
void search_read_view(struct json_reader *args, struct search *search);
/* Once is enough. */
void search_add_experiment(struct search *search, int64_t id);
void search_fini(struct search *search);
void search_page_fini(struct search_page *page);
#define AUTO_SEARCH      CLEANUP(search_fini)
#define AUTO_SEARCH_PAGE CLEANUP(search_page_fini)

/* A column that search_add_value made. */
struct search_value
search_read_value(struct stmt *stmt, int column, const struct filter_key *key);
/* The same for sorting: in FILTER_WINNOW, parameters that are numbers sort as such. The
 * text is borrowed from the row. */
struct search_value search_peek_order_value(enum filter_of of,
                                            struct stmt *stmt,
                                            int column,
                                            const struct filter_key *key);

/* Appends the key that decides between runs with equal values: newest first. */
void search_complete_order(struct filter_order *order);

/* Lifts the limit of db_limit. False: it was exceeded, which is no failure. */
bool search_end_limit(struct db *db);

void search_run(struct db *db, struct search *search, struct search_page *page_out);

/* Where the trials of a sweep are among all runs. */
struct trial_span {
    int64_t first, last; /* keys */
    int64_t len;         /* about so many trials */
    bool dense;          /* passing all runs between them is quicker than an index */
};
struct trial_span trial_span_of(struct db *db, uint64_t sweep_run);

/* ---- SQL: search_sql.c ---- */

/* Text of a statement, and its values in the order of the question marks. */
struct sql_value {
    enum {
        SQL_INTEGER,
        SQL_REAL,
        SQL_STRING
    } kind;
    int64_t integer;
    double real;
    char *text; /* owned */
};
struct sql {
    struct strbuf text;
    VEC(struct sql_value) values;
};

void sql_init(struct sql *sql);
void sql_fini(struct sql *sql);
#define AUTO_SQL CLEANUP(sql_fini)
void sql_add(struct sql *sql, const char *text);
/* Append "?" and the value. */
void sql_add_i64(struct sql *sql, int64_t value);
void sql_add_f64(struct sql *sql, double value);
void sql_add_text(struct sql *sql, const char *text);
/* A statement of the text; its values are still to be bound. */
struct stmt sql_open(const struct sql *sql, struct db *db);
void sql_bind(const struct sql *sql, struct stmt *stmt);

/* The key of a name; 0 when nothing has it. */
int64_t search_name(struct db *db, const char *name);

/* A value of run `r`: NULL when it has none; of numbers a NaN is the text 'n'. */
void search_add_value(struct db *db, struct sql *sql, const struct filter_key *key);
/* A condition on run `r`. */
void search_add_clause(struct db *db,
                       struct sql *sql,
                       const struct filter_clause *clause);
/* " AND …" for the row `x` that holds the clause's metric, parameter or tag; nothing
 * for IS NULL and IS NOT NULL. */
void search_add_entry_clause(struct sql *sql, const struct filter_clause *clause);
/* " = ?" and the like, for a value in front of it. */
void search_add_comparison(struct sql *sql, const struct filter_clause *clause);

/* A trial has this tag of its sweep, unless it has its own. */
bool search_tag_inherits(const char *name);
/* Nobody stores this tag of sweeps and trials: it follows from their row. */
bool search_tag_is_computed(const char *name);

#endif
