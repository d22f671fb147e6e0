/* SPDX-License-Identifier: Apache-2.0 */
/* browse.h – the queries of the web page's table. */
#ifndef STORE_QUERY_BROWSE_BROWSE_H
#define STORE_QUERY_BROWSE_BROWSE_H

#include "base/map.h"
#include "store/query/results/inherited.h"
#include "store/query/results/run_results.h"
#include "store/query/subject.h"
#include "store/track/run_set.h"

/* ---- selection.c: the runs that a browsing query is about.
 *
 * The scope of a selection is the runs of its experiments and view, without internal
 * sweeps. Its parent and filter narrow that to the runs that are listed. */

struct selection {
    struct db *db;
    struct search search;       /* experiments, view, parent, filter and order */
    struct map_u64 experiments; /* those of the search, for lookups */
    struct run_set hidden;      /* internal sweeps and their descendants */
    bool top_level;             /* only runs whose parent is not in the scope */
    bool only_parents;          /* only runs with children in the scope */
    bool nested;                /* the filter also lists the ancestors of its matches */
    bool has_first_run; /* a repeated trial is also listed among its own children */
    const char *filter; /* its text; borrowed from the arguments */
};

/* Reads `view` and `internal`, and selects no experiment yet. */
struct selection selection_read_view(struct store_reader *reader,
                                     struct json_reader *args);
/* Also reads `experiments`, `filter` and `parent`. */
struct selection selection_read(struct store_reader *reader, struct json_reader *args);
void selection_fini(struct selection *selection);
#define AUTO_SELECTION CLEANUP(selection_fini)

/* The runs that are listed. */
struct run_set selection_runs(const struct selection *selection);
/* The same without the filter. */
struct run_set selection_level(const struct selection *selection);

/* The filter's matches in the whole scope. */
struct matches {
    struct run_set runs;
    struct run_set first_runs; /* repeated trials whose first run matches */
    struct run_set ancestors;  /* runs that have one of either below */
};
struct matches selection_matches(const struct selection *selection);

/* A statement of sql_read.def about one key and the selection's view. */
struct stmt *
selection_stmt(const struct selection *selection, enum sql_id id, uint64_t key);

struct child {
    uint64_t run;
    bool in_scope;  /* its experiment is selected */
    bool is_member; /* it is an active logged run, as the parent's analysis includes */
};

/* The next child in the view, from selection_stmt with SQL_BROWSE_CHILDREN. */
bool selection_next_child(const struct selection *selection,
                          struct stmt *row,
                          struct child *child_out);

/* ---- children.c: summarizes the children of the rows on a page. */

/* A run on the page. */
struct tree_row {
    uint64_t run;
    enum run_kind kind;
    bool deleted;
    json_t *json; /* borrowed */
};

/* Adds `children` to the row, and to a logged run's `best` if one has a result. */
void children_summarize(struct store_reader *reader,
                        const struct selection *selection,
                        const struct tree_row *parent);
/* A row's `best`, or null. New reference. */
json_t *children_best_trial(struct store_reader *reader, uint64_t sweep) MUST_USE;

/* As search_set_page. A parent that lacks a metric sorts by the value that its children
 * give it. */
void selection_page(struct store_reader *reader,
                    struct selection *selection,
                    struct run_set *runs,
                    size_t offset,
                    struct search_page *page_out);

/* Names the row of a trial as its first run, if it is repeated. Returns whether so. */
bool row_show_first_run(struct store_reader *reader, json_t *row, uint64_t run);

/* ---- browse_cache.c: caches what sorting and filtering a table do not change: the
 * runs of its level, and the summaries of large families; also the matches of a
 * filtered tree, which each of its levels needs. Valid until the next commit. */

struct browse_cache;

void browse_cache_destroy(struct browse_cache *cache);

/* As selection_runs. */
struct run_set browse_cache_runs(struct store_reader *reader,
                                 const struct selection *selection);

/* As selection_matches; borrowed until the next query. */
const struct matches *browse_cache_matches(struct store_reader *reader,
                                           const struct selection *selection);

/* As children_summarize, for each row, and with the `best` of sweeps. */
void browse_cache_summarize(struct store_reader *reader,
                            const struct selection *selection,
                            const struct tree_row *rows,
                            size_t len);
/* The same of children_best_trial, which spares counting the trials. Borrowed. */
const json_t *browse_cache_best_trial(struct store_reader *reader,
                                      const struct selection *selection,
                                      uint64_t sweep);

#endif
