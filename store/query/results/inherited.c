/* SPDX-License-Identifier: Apache-2.0 */
/* inherited.c – gives logged runs the parameters of the logged runs above them, as a
 * table of results does. Trials often log the parameters, and their folds the metric.
 */
#include "store/query/results/inherited.h"

#include "store/query/logged/logged.h"

/* The runs of a set that take a parameter from above. */
struct heirs {
    uint64_t *holder; /* by position; 0: it has its own, or none has any */
    struct run_set holders;
};

static void heirs_fini(struct heirs *heirs)
{
    mem_free(heirs->holder);
    run_set_fini(&heirs->holders);
}

static uint64_t find_holder(struct db *db, uint64_t run, int64_t key)
{
    struct stmt *row = stmt_of(db, SQL_PARAM_HOLDER, run);
    bind_i64(row, key);
    return stmt_u64(row);
}

/* Skips from parent to parent, of which most homes have few. */
static bool any_parent_has(struct db *db, const struct filter_key *key)
{
    if (key->entity != FILTER_PARAM || !param_is_inherited(key->name)) {
        return false;
    }
    int64_t name = search_name(db, key->name);
    return stmt_u64(stmt_of(db, SQL_LOGGED_PARENT_HAS_PARAM, (uint64_t)name)) != 0;
}

static struct heirs find_heirs(struct db *db,
                               const struct run_set *set,
                               const struct filter_key *key,
                               const struct search_column *own)
{
    struct heirs heirs = { .holder = mem_alloc_array(own->len, sizeof *heirs.holder) };
    int64_t name = search_name(db, key->name);
    for (size_t i = 0; i < own->len; i++) {
        heirs.holder[i] = own->values[i].rank == SEARCH_MISSING
                              ? find_holder(db, set->runs.ptr[i], name)
                              : 0;
        if (heirs.holder[i] != 0) {
            vec_push(&heirs.holders.runs, heirs.holder[i]);
        }
    }
    run_set_seal(&heirs.holders);
    return heirs;
}

struct search_column inherited_column(struct db *db,
                                      const struct search *search,
                                      const struct run_set *set,
                                      const struct filter_key *key)
{
    struct search_column column = search_set_column(db, search, set, key);
    if (!any_parent_has(db, key)) {
        return column;
    }
    CLEANUP(heirs_fini) struct heirs heirs = find_heirs(db, set, key, &column);
    AUTO_SEARCH_COLUMN struct search_column above =
        search_set_column(db, search, &heirs.holders, key);
    for (size_t i = 0; i < column.len; i++) {
        if (heirs.holder[i] != 0) {
            column.values[i] =
                above.values[run_set_find(&heirs.holders, heirs.holder[i])];
            const char *text = text_or(column.values[i].text, "");
            column.values[i].text = arena_strndup(&column.texts, text, strlen(text));
        }
    }
    return column;
}

bool filter_inherits(struct db *db, const struct filter *filter)
{
    bool has_metric = false;
    bool found = false;
    for (size_t i = 0; i < filter->clauses.len; i++) {
        has_metric |= filter->clauses.ptr[i].key.entity == FILTER_METRIC;
    }
    for (size_t i = 0; i < filter->clauses.len && has_metric && !found; i++) {
        found = any_parent_has(db, &filter->clauses.ptr[i].key);
    }
    return found;
}

/* `search` has one clause, about a parameter. */
static void
filter_by_holders(struct db *db, const struct search *search, struct run_set *set)
{
    const struct filter_key *key = &search->filter.clauses.ptr[0].key;
    AUTO_SEARCH_COLUMN struct search_column own =
        search_set_column(db, search, set, key);
    CLEANUP(heirs_fini) struct heirs heirs = find_heirs(db, set, key, &own);
    AUTO_RUN_SET struct run_set matches = { .span = 0 };
    for (size_t i = 0; i < own.len; i++) {
        heirs.holder[i] = heirs.holder[i] != 0 ? heirs.holder[i] : set->runs.ptr[i];
        vec_push(&matches.runs, heirs.holder[i]);
    }
    run_set_seal(&matches);
    search_set_filter(db, search, &matches);
    AUTO_FREE bool *keep = mem_alloc_array(own.len, sizeof *keep);
    for (size_t i = 0; i < own.len; i++) {
        keep[i] = run_set_has(&matches, heirs.holder[i]);
    }
    run_set_keep(set, keep, true);
}

void inherited_filter(struct db *db, const struct search *search, struct run_set *set)
{
    bool inherits = filter_inherits(db, &search->filter);
    for (size_t i = 0; i < search->filter.clauses.len; i++) {
        struct search one = *search; /* borrows */
        one.filter.clauses.ptr += i;
        one.filter.clauses.len = 1;
        if (inherits && any_parent_has(db, &one.filter.clauses.ptr[0].key)) {
            filter_by_holders(db, &one, set);
        } else {
            search_set_filter(db, &one, set);
        }
    }
}
