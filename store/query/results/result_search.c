/* SPDX-License-Identifier: Apache-2.0 */
/* result_search.c – searches by results. The store's indexes have last values, so the
 * runs whose results differ from those are read one by one. */
#include "store/query/results/run_results.h"

#include "store/query/results/inherited.h"

/* In a set of this size, every run is asked. */
#define SMALL_SET_RUNS 1000

bool filter_names_runs(const struct filter *filter)
{
    bool found = false;
    for (size_t i = 0; i < filter->clauses.len; i++) {
        const struct filter_clause *clause = &filter->clauses.ptr[i];
        found |= clause->key.name == NULL && clause->key.field == FIELD_RUN_ID
                 && (clause->op == FILTER_EQ || clause->op == FILTER_IN);
    }
    return found;
}

/* The runs with the metric whose result may not be their indexed value. */
static struct run_set
find_exceptions(struct db *db, const struct search *search, int64_t key, size_t most)
{
    struct run_set found = { .span = 0 };
    struct stmt *sweep = stmt_of(db, SQL_SWEEPS_WITH_READ, search->parent);
    while (found.runs.len < most && stmt_next(sweep)) {
        if (db_sweep_facts(db, col_text(sweep, 1)).read == READ_LAST) {
            continue;
        }
        struct stmt *row = stmt_of(db, SQL_SWEEP_RUNS_WITH_METRIC, col_u64(sweep, 0));
        bind_i64(row, key);
        while (found.runs.len < most && stmt_next(row)) {
            vec_push(&found.runs, col_u64(row, 0));
        }
        stmt_end(row);
    }
    stmt_end(sweep);
    if (search->repeats_apart) {
        struct stmt *row = stmt_of(db, SQL_REPEATED_WITH_METRIC, (uint64_t)key);
        while (found.runs.len < most && stmt_next(row)) {
            vec_push(&found.runs, col_u64(row, 0));
        }
        stmt_end(row);
    }
    return found;
}

void results_overlay(struct db *db,
                     const struct search *search,
                     const struct run_set *set,
                     const char *metric,
                     search_value_fn *visit,
                     void *ctx)
{
    int64_t key = search_name(db, metric);
    bool is_small = set->runs.len <= SMALL_SET_RUNS;
    AUTO_RUN_SET struct run_set exceptions =
        find_exceptions(db, search, key, is_small ? 1 : SIZE_MAX);
    const struct run_set *asked = is_small ? set : &exceptions;
    for (size_t i = 0; i < asked->runs.len && exceptions.runs.len > 0; i++) {
        uint64_t run = asked->runs.ptr[i];
        if (!run_set_has(set, run)) {
            continue;
        }
        /* A trial is listed below itself only as its first run. */
        bool is_apart = search->repeats_apart || run == search->parent;
        AUTO_RUN_RESULTS struct run_results results =
            run_results_read(db, run, key, is_apart ? REPEATS_APART : REPEATS_COMBINED);
        if (results.metrics.len > 0) {
            visit(ctx, run_set_find(set, run), results.metrics.ptr[0].runs.value);
        }
    }
}

static bool
has_exceptions(struct db *db, const struct search *search, const struct filter_key *key)
{
    if (key->entity != FILTER_METRIC) {
        return false;
    }
    AUTO_RUN_SET struct run_set found =
        find_exceptions(db, search, search_name(db, key->name), 1);
    return found.runs.len > 0;
}

bool results_need_overlay(struct db *db, const struct search *search)
{
    bool found = filter_inherits(db, &search->filter);
    for (size_t i = 0; i < search->filter.clauses.len && !found; i++) {
        found = has_exceptions(db, search, &search->filter.clauses.ptr[i].key);
    }
    for (size_t i = 0; i < search->order.keys.len && !found; i++) {
        found = has_exceptions(db, search, &search->order.keys.ptr[i].key);
    }
    return found;
}

/* What the search covers, whatever its filter. */
static struct run_set read_scope(struct db *db, const struct search *search)
{
    struct search all = *search; /* borrows the experiments */
    AUTO_SEARCH_PAGE struct search_page page = { .token = NULL };
    struct run_set set = { .span = 0 };
    all.filter = (struct filter){ .clauses = {} };
    all.order = (struct filter_order){ .keys = {} };
    all.token = NULL;
    all.max = INT32_MAX;
    search_run(db, &all, &page);
    filter_order_fini(&all.order);
    for (size_t i = 0; i < page.runs.len; i++) {
        vec_push(&set.runs, page.runs.ptr[i]);
    }
    run_set_seal(&set);
    return set;
}

/* A token is then the number of runs on earlier pages. */
void results_search(struct db *db, struct search *search, struct search_page *page_out)
{
    uint64_t offset = 0;
    if (!results_need_overlay(db, search)
        || (search->token != NULL
            && num_parse_u64(str_from(search->token), &offset) != ERR_OK)) {
        search_run(db, search, page_out);
        return;
    }
    AUTO_RUN_SET struct run_set set = read_scope(db, search);
    search->overlay = results_overlay;
    inherited_filter(db, search, &set);
    size_t matches = set.runs.len;
    search_set_page(db, search, &set, (size_t)offset, NULL, page_out);
    if (offset + page_out->runs.len < matches) {
        page_out->token = mem_printf("%zu", (size_t)offset + page_out->runs.len);
    }
}
