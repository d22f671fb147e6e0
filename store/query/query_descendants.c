/* SPDX-License-Identifier: Apache-2.0 */
/* query_descendants.c – the `descendants` query: a run and the runs below it, depth
 * first, in pages.
 *
 * The walk keeps no stack, so the key of the next run is enough to continue it,
 * and each run costs a few index lookups. It never enters the root again, so it ends
 * even if a damaged store has a cycle of parents. */
#include "store/query/cell_labels.h"
#include "store/query/results/run_results.h"
#include "store/track/search_names.h"

struct walk {
    struct db *db;
    uint64_t root;
    int64_t depth_max;
    uint64_t run; /* the current one; 0: the walk is over */
    int64_t depth;
};

static uint64_t first_child(const struct walk *walk)
{
    struct stmt *row = stmt_of(walk->db, SQL_CHILD_AFTER, walk->run);
    bind_null(row);
    bind_i64(row, 0);
    bind_u64(row, walk->root);
    return stmt_u64(row);
}

/* 0 if there is none. */
static uint64_t next_sibling(const struct walk *walk, uint64_t *parent_out)
{
    struct stmt *position = stmt_of(walk->db, SQL_RUN_POSITION, walk->run);
    if (!stmt_next(position)) {
        return 0;
    }
    *parent_out = col_u64(position, 0);
    struct stmt *row = stmt_of(walk->db, SQL_CHILD_AFTER, *parent_out);
    if (col_is_null(position, 1)) {
        bind_null(row);
    } else {
        bind_i64(row, col_i64(position, 1));
    }
    stmt_end(position);
    bind_u64(row, walk->run);
    bind_u64(row, walk->root);
    return stmt_u64(row);
}

static void walk_next(struct walk *walk)
{
    uint64_t next = walk->depth < walk->depth_max ? first_child(walk) : 0;
    walk->depth += next != 0 ? 1 : 0;
    while (next == 0 && walk->depth > 0) {
        uint64_t parent = 0;
        next = next_sibling(walk, &parent);
        if (next == 0) {
            walk->run = parent;
            walk->depth--;
        }
    }
    walk->run = next;
}

/* Moves to the run that the token names. */
static void walk_resume(struct walk *walk, const char *token)
{
    walk->depth = -1;
    if (num_parse_u64(str_from(token), &walk->run) == ERR_OK) {
        struct stmt *row = stmt_of(walk->db, SQL_RUN_DEPTH, walk->run);
        bind_u64(row, walk->root);
        walk->depth = stmt_i64(row, -1);
    }
    if (walk->depth < 0) {
        db_fail(
            walk->db, ERR_INVALID,
            "page_token: the runs were moved or removed while they were being listed, "
            "or the token belongs to another list; start again");
    }
}

/* Selects the run whose key is the last value, if it matches the filter. Deleted runs
 * are listed only below a deleted root. */
static void
write_test(const struct walk *walk, const struct filter *filter, struct sql *sql)
{
    sql_add(sql, "SELECT 1 FROM runs r WHERE r.lifecycle <= (SELECT lifecycle FROM "
                 "runs WHERE id = ");
    sql_add_i64(sql, (int64_t)walk->root);
    sql_add(sql, ")");
    for (size_t i = 0; i < filter->clauses.len; i++) {
        sql_add(sql, " AND (");
        search_add_clause(walk->db, sql, &filter->clauses.ptr[i]);
        sql_add(sql, ")");
    }
    sql_add(sql, " AND r.id = ?");
}

static void
push_current(struct store_reader *reader, const struct walk *walk, json_t *runs)
{
    push_runs(reader, stmt_of(walk->db, SQL_RUN_ONE, walk->run), runs);
    if (!db_ok(walk->db)) {
        return;
    }
    json_t *run = json_array_get(runs, json_array_size(runs) - 1);
    /* Above its repeats, a trial's row stands for its first run. */
    if (walk->depth < walk->depth_max) {
        (void)put_first_run(reader, run, walk->run);
    }
    struct stmt *parent = stmt_of(walk->db, SQL_PARENT_NAME, walk->run);
    if (stmt_next(parent)) {
        put_col_text(run, "parent_name", parent, 0);
        stmt_end(parent);
    }
    json_put_i64(run, "depth", walk->depth);
}

static bool results_match(const struct walk *walk, const struct search *search)
{
    struct search own = *search; /* borrows */
    AUTO_RUN_SET struct run_set run = { .span = 0 };
    own.repeats_apart = walk->depth < walk->depth_max;
    vec_push(&run.runs, walk->run);
    run_set_seal(&run);
    search_set_filter(walk->db, &own, &run);
    return run.runs.len > 0;
}

static json_t *
read_page(struct store_reader *reader, struct walk *walk, const struct search *search)
{
    json_t *page = json_object();
    json_t *runs = put_array(page, "runs");
    AUTO_SQL struct sql sql;
    sql_init(&sql);
    bool by_results = results_need_overlay(walk->db, search);
    write_test(walk, by_results ? &(struct filter){ .clauses = {} } : &search->filter,
               &sql);
    AUTO_STMT struct stmt test = sql_open(&sql, walk->db);
    while (db_ok(walk->db) && walk->run != 0 && json_array_size(runs) < search->max) {
        stmt_again(&test);
        sql_bind(&sql, &test);
        bind_u64(&test, walk->run);
        if (stmt_i64(&test, 0) != 0 && (!by_results || results_match(walk, search))) {
            push_current(reader, walk, runs);
        }
        walk_next(walk);
    }
    if (walk->run != 0) {
        AUTO_FREE char *token = mem_printf("%llu", (unsigned long long)walk->run);
        json_put_str(page, "next_page_token", token);
    }
    return page;
}

json_t *query_descendants(struct store_reader *reader, struct json_reader *args)
{
    AUTO_SEARCH struct search search = { .of = FILTER_WINNOW,
                                         .overlay = results_overlay,
                                         .repeats_apart = true };
    struct walk walk = { .db = &reader->db, .depth_max = INT64_MAX };
    bool with_root = true;
    const char *text = json_read_str(args, "run");
    json_read_opt_i64(args, "depth", &walk.depth_max);
    json_read_opt_bool(args, "root", &with_root);
    search_read_args(args, &search);
    if (search.order.keys.len > 0) {
        json_reader_fail(args, ERR_USAGE,
                         "order_by: descendants are always in tree order");
    }
    AUTO_REF struct ref root = ref_find(reader, text);
    walk.root = walk.run = root.run;
    cell_labels_apply(walk.db, root.run, &search.filter);
    search_resolve_names(walk.db, &search.filter, root.run, NULL, 0);
    if (search.token != NULL) {
        walk_resume(&walk, search.token);
    } else if (!with_root) {
        walk_next(&walk);
    }
    return read_page(reader, &walk, &search);
}
