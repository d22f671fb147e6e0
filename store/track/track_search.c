/* SPDX-License-Identifier: Apache-2.0 */
/* track_search.c – the endpoints that search: experiments, models, versions.
 * Knows their limits and default orders. */
#include "store/track/track_match.h"

#include "base/mem.h"
#include "store/track/registry.h"

/* Makes an item of a row. */
typedef struct match_item (*read_fn)(struct stmt *row);

/* Answers with those rows of a statement that the request asks for. Each is looked at
 * when the statement has ended, since that may take others. */
static void search(struct track *t,
                   const struct match_rules *rules,
                   enum sql_id statement,
                   read_fn read,
                   const char *name,
                   match_render_fn render)
{
    struct matches matches;
    VEC(struct match_item) all = {};
    match_begin(&matches, t, rules);
    struct stmt *row = stmt_use(t->db, statement);
    while (stmt_next(row)) {
        vec_push(&all, read(row));
    }
    for (size_t i = 0; i < all.len; i++) {
        match_add(&matches, all.ptr[i]);
    }
    match_answer(&matches, name, render);
    vec_fini(&all);
    match_fini(&matches);
}

/* ---- experiments ---- */

static struct match_item read_experiment(struct stmt *row)
{
    return (struct match_item){ .id = col_i64(row, 0),
                                .name = mem_strdup(col_text(row, 1)),
                                .created_ms = col_i64(row, 2),
                                .updated_ms = col_i64(row, 3) };
}

static void answer_experiment(struct track *t, const struct match_item *item)
{
    render_experiment(t->db, item->id, t->out);
}

static void search_experiments(struct track *t)
{
    static const struct match_rules rules = { .of = FILTER_EXPERIMENTS,
                                              .order = "creation_time DESC,"
                                                       "experiment_id ASC",
                                              .behind = "experiment_id DESC",
                                              .max_limit = 50000 };
    static const enum sql_id views[] = { SQL_EXPERIMENTS_ACTIVE, SQL_EXPERIMENTS_ACTIVE,
                                         SQL_EXPERIMENTS_DELETED, SQL_EXPERIMENTS_ALL };
    search(t, &rules, views[track_i64(t, "view_type")], read_experiment, "experiments",
           answer_experiment);
}

/* ---- models ---- */

static struct match_item read_model(struct stmt *row)
{
    return read_experiment(row); /* the same columns */
}

static void answer_model(struct track *t, const struct match_item *item)
{
    render_model(t->db, item->id, t->out);
}

static void search_models(struct track *t)
{
    static const struct match_rules rules = {
        .of = FILTER_MODELS,
        .order = "name ASC",
        .behind = "name ASC",
        .max_default = 100,
        .max_limit = 1000,
    };
    search(t, &rules, SQL_MODEL_ALL, read_model, "registered_models", answer_model);
}

/* ---- versions ---- */

static struct match_item read_version(struct stmt *row)
{
    return (struct match_item){ .id = col_i64(row, 0),
                                .version = col_i64(row, 1),
                                .name = mem_strdup(col_text(row, 2)),
                                .run_id = mem_strdup(col_text(row, 3)),
                                .source = mem_strdup(col_text(row, 4)),
                                .created_ms = col_i64(row, 5),
                                .updated_ms = col_i64(row, 6) };
}

static void answer_version(struct track *t, const struct match_item *item)
{
    render_version(t->db, item->id, item->version, t->out);
}

static void search_versions(struct track *t)
{
    static const struct match_rules rules = { .of = FILTER_VERSIONS,
                                              .order = "last_updated_timestamp DESC,"
                                                       "name ASC,version_number DESC",
                                              .behind = "name ASC,version_number DESC",
                                              .max_default = 10000,
                                              .max_limit = 200000 };
    search(t, &rules, SQL_VERSION_ALL, read_version, "model_versions", answer_version);
}

track_fn track_search_fn(enum endpoint_id id)
{
    static const track_fn fns[EP_NR] = {
        [EP_EXPERIMENT_SEARCH] = search_experiments,
        [EP_MODEL_SEARCH] = search_models,
        [EP_VERSION_SEARCH] = search_versions,
    };
    return fns[id];
}
