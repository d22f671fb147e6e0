/* SPDX-License-Identifier: Apache-2.0 */
/* selection.c – finds the runs of a selection. Relies on runs forming a forest
 * (store/track/nesting.c): each run of the scope is then below exactly one run of the
 * top level. */
#include "store/query/browse/browse.h"

#include "base/base.h"
#include "store/query/browse/arguments.h"
#include "store/track/search_names.h"

/* ---- arguments ---- */

static void add_experiment(struct selection *selection, int64_t id)
{
    if (!map_u64_has(&selection->experiments, (uint64_t)id)) {
        map_u64_set(&selection->experiments, (uint64_t)id, NULL);
        vec_push(&selection->search.experiments, id);
    }
}

static void add_listed_experiment(struct selection *selection, struct str text)
{
    int64_t id = 0;
    if (num_parse_i64(str_trim(text), &id) != ERR_OK) {
        db_fail(selection->db, ERR_INVALID,
                "experiments: expected comma-separated ids, such as 1,2");
    }
    if (stmt_i64(stmt_of(selection->db, SQL_TRACK_EXPERIMENT, (uint64_t)id), -1) < 0) {
        db_fail(selection->db, ERR_NOTFOUND, "no experiment with id %lld",
                (long long)id);
    }
    add_experiment(selection, id);
}

static void read_experiments(struct selection *selection, struct json_reader *args)
{
    const char *list = NULL;
    json_read_opt_str(args, "experiments", &list);
    if (list == NULL) {
        struct stmt *row = stmt_use(selection->db, SQL_EXPERIMENT_IDS);
        while (stmt_next(row)) {
            add_experiment(selection, col_i64(row, 0));
        }
        return;
    }
    struct str rest = str_from(list);
    struct str item;
    while (db_ok(selection->db) && str_split_next(&rest, ',', &item)) {
        add_listed_experiment(selection, item);
    }
}

static void overlay_with_folds(struct db *db,
                               const struct search *search,
                               const struct run_set *set,
                               const char *metric,
                               search_value_fn *visit,
                               void *ctx)
{
    fold_means_overlay(db, set, metric, visit, ctx);
    results_overlay(db, search, set, metric, visit, ctx);
}

struct selection selection_read_view(struct store_reader *reader,
                                     struct json_reader *args)
{
    struct selection selection = { .db = &reader->db,
                                   .search = { .of = FILTER_WINNOW,
                                               .overlay = overlay_with_folds } };
    search_read_view(args, &selection.search);
    if (!browse_read_flag(args, "internal")) {
        struct stmt *row = stmt_use(&reader->db, SQL_BROWSE_INTERNAL);
        while (stmt_next(row)) {
            vec_push(&selection.hidden.runs, col_u64(row, 0));
        }
        run_set_seal(&selection.hidden);
    }
    return selection;
}

struct selection selection_read(struct store_reader *reader, struct json_reader *args)
{
    const char *parent = NULL;
    struct selection selection = selection_read_view(reader, args);
    search_read_filter(args, &selection.search);
    selection.filter = json_text(args->object, "filter");
    for (size_t i = 0; i < selection.search.filter.clauses.len; i++) {
        struct filter_key *key = &selection.search.filter.clauses.ptr[i].key;
        key->field = key->field == FIELD_STATE ? FIELD_STATE_OR_STATUS : key->field;
    }
    json_read_opt_str(args, "parent", &parent);
    read_experiments(&selection, args);
    /* Not below the parent, because all levels of a tree must read a name alike. */
    search_resolve_names(&reader->db, &selection.search.filter, 0,
                         selection.search.experiments.ptr,
                         selection.search.experiments.len);
    AUTO_REF struct ref ref = ref_find(reader, parent);
    selection.search.parent = ref.run;
    selection.has_first_run =
        browse_read_flag(args, "first_run")
        && stmt_u64(stmt_of(&reader->db, SQL_HAS_REPEATS, ref.run)) != 0;
    selection.search.repeats_apart = selection.has_first_run;
    if (run_set_has(&selection.hidden, ref.run)) { /* it was requested by name */
        run_set_fini(&selection.hidden);
    }
    return selection;
}

void selection_fini(struct selection *selection)
{
    search_fini(&selection->search);
    map_u64_fini(&selection->experiments);
    run_set_fini(&selection->hidden);
}

/* ---- runs ---- */

struct stmt *
selection_stmt(const struct selection *selection, enum sql_id id, uint64_t key)
{
    static const int64_t excluded_lifecycle[] = {
        [SEARCH_ACTIVE] = 1, [SEARCH_DELETED] = 0, [SEARCH_ALL] = -1
    };
    struct stmt *row = stmt_of(selection->db, id, key);
    bind_i64(row, excluded_lifecycle[selection->search.view]);
    return row;
}

bool selection_next_child(const struct selection *selection,
                          struct stmt *row,
                          struct child *child_out)
{
    if (!stmt_next(row)) {
        return false;
    }
    *child_out = (struct child){ .run = col_u64(row, 0),
                                 .in_scope = map_u64_has(&selection->experiments,
                                                         col_u64(row, 1)),
                                 .is_member = col_i64(row, 2) != 0 };
    return true;
}

static bool has_children(const struct selection *selection, uint64_t run)
{
    struct child child;
    struct stmt *row = selection_stmt(selection, SQL_BROWSE_CHILDREN, run);
    while (selection_next_child(selection, row, &child)) {
        if (child.in_scope) {
            stmt_end(row);
            return true;
        }
    }
    return false;
}

static struct run_set find_children(const struct selection *selection)
{
    struct run_set set = { .span = 0 };
    struct child child;
    struct stmt *row =
        selection_stmt(selection, SQL_BROWSE_CHILDREN, selection->search.parent);
    while (selection_next_child(selection, row, &child)) {
        if (child.in_scope) {
            vec_push(&set.runs, child.run);
        }
    }
    if (selection->has_first_run && set.runs.len > 0) {
        vec_push(&set.runs, selection->search.parent);
    }
    run_set_seal(&set);
    if (selection->only_parents) {
        AUTO_FREE bool *parents = mem_alloc_array(set.runs.len, sizeof *parents);
        for (size_t i = 0; i < set.runs.len; i++) {
            parents[i] = has_children(selection, set.runs.ptr[i]);
        }
        run_set_keep(&set, parents, true);
    }
    return set;
}

struct link {
    uint64_t child, parent;
};

/* Applies `top_level` and `only_parents` to the whole scope. */
static void keep_level(const struct selection *selection,
                       struct run_set *scope,
                       const struct link *links,
                       size_t links_len)
{
    AUTO_FREE bool *keep = mem_alloc_array(scope->runs.len, sizeof *keep);
    for (size_t i = 0; i < scope->runs.len; i++) {
        keep[i] = !selection->only_parents;
    }
    for (size_t i = 0; i < links_len && selection->only_parents; i++) {
        if (run_set_has(scope, links[i].parent)) {
            keep[run_set_find(scope, links[i].parent)] = true;
        }
    }
    for (size_t i = 0; i < links_len && selection->top_level; i++) {
        if (run_set_has(scope, links[i].parent)) {
            keep[run_set_find(scope, links[i].child)] = false;
        }
    }
    run_set_keep(scope, keep, true);
}

static struct run_set find_in_experiments(const struct selection *selection)
{
    struct run_set scope = { .span = 0 };
    AUTO_VEC VEC(struct link) links = {};
    bool needs_links = selection->top_level || selection->only_parents;
    for (size_t i = 0; i < selection->search.experiments.len; i++) {
        uint64_t experiment = (uint64_t)selection->search.experiments.ptr[i];
        struct stmt *row = selection_stmt(selection, SQL_BROWSE_RUNS, experiment);
        while (stmt_next(row)) {
            struct link link = { col_u64(row, 0), needs_links ? col_u64(row, 1) : 0 };
            if (run_set_has(&selection->hidden, link.child)) {
                continue;
            }
            vec_push(&scope.runs, link.child);
            if (link.parent != 0) {
                vec_push(&links, link);
            }
        }
    }
    run_set_seal(&scope);
    if (needs_links) {
        keep_level(selection, &scope, links.ptr, links.len);
    }
    return scope;
}

struct run_set selection_level(const struct selection *selection)
{
    return selection->search.parent != 0 ? find_children(selection)
                                         : find_in_experiments(selection);
}

struct run_set selection_runs(const struct selection *selection)
{
    struct run_set set = selection_level(selection);
    inherited_filter(selection->db, &selection->search, &set);
    return set;
}

static void add_with_ancestors(struct db *db,
                               uint64_t run,
                               struct map_u64 *seen,
                               struct run_set *out)
{
    for (; run != 0 && !map_u64_has(seen, run);
         run = stmt_u64(stmt_of(db, SQL_RUN_PARENT_OF, run))) {
        map_u64_set(seen, run, NULL);
        vec_push(&out->runs, run);
    }
}

static struct run_set repeated_trials_among(struct db *db, const struct run_set *scope)
{
    struct run_set set = { .span = 0 };
    for (struct stmt *row = stmt_use(db, SQL_REPEATED_ALL); stmt_next(row);) {
        if (run_set_has(scope, col_u64(row, 0))) {
            vec_push(&set.runs, col_u64(row, 0));
        }
    }
    run_set_seal(&set);
    return set;
}

struct matches selection_matches(const struct selection *selection)
{
    struct selection whole = *selection; /* borrows */
    whole.search.parent = 0;
    whole.top_level = whole.only_parents = false;
    struct db *db = selection->db;
    struct matches matches = { .runs = selection_level(&whole) };
    matches.first_runs = repeated_trials_among(db, &matches.runs);
    whole.search.repeats_apart = false;
    inherited_filter(db, &whole.search, &matches.runs);
    whole.search.repeats_apart = true;
    inherited_filter(db, &whole.search, &matches.first_runs);
    struct map_u64 seen = {};
    for (size_t i = 0; i < matches.runs.runs.len; i++) {
        uint64_t parent =
            stmt_u64(stmt_of(db, SQL_RUN_PARENT_OF, matches.runs.runs.ptr[i]));
        add_with_ancestors(db, parent, &seen, &matches.ancestors);
    }
    for (size_t i = 0; i < matches.first_runs.runs.len; i++) {
        add_with_ancestors(db, matches.first_runs.runs.ptr[i], &seen,
                           &matches.ancestors);
    }
    map_u64_fini(&seen);
    run_set_seal(&matches.ancestors);
    return matches;
}
