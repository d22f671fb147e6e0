/* SPDX-License-Identifier: Apache-2.0 */
/* db.c – reads MLflow's SQLite database, of any schema of 2.x and 3.x.
 *
 * SQLite itself makes the JSON of each object. No statement stays open between objects:
 * a server that uses the database must never wait long for us. Numbers of metrics are
 * read as such, because SQLite's JSON has 15 digits of them. Owns the connection, which
 * cannot write. Does not know who wants to know. */
#include "client/mlflow/internal.h"

#include <math.h>
#include <string.h>

#include "base/map.h"
#include "base/mem.h"
#include "base/sys/fsx.h"
#include "client/mlflow/db_sql.h"

/* Points handed on at once. */
#define CHUNK 4096

static struct mlflow_db *db_of(struct mlflow_source *source)
{
    return (struct mlflow_db *)(void *)source;
}

/* ---- what there is ---- */

bool mlflow_db_has(struct mlflow_db *self, const char *table, const char *column)
{
    struct stmt stmt;
    bool found = false;
    enum err_code code = stmt_open(&stmt, &self->db,
                                   "SELECT 1 FROM sqlite_master m, "
                                   "pragma_table_info(m.name) c WHERE m.type = 'table'"
                                   " AND m.name = ?1 AND (?2 IS NULL OR c.name = ?2)",
                                   NULL);
    if (code == ERR_OK) {
        bind_text(&stmt, table);
        bind_text(&stmt, column);
        IGNORE_ERR(stmt_row(&stmt, &found, NULL), "then it is not there");
        stmt_close(&stmt);
    }
    return found;
}

/* The column, or what stands for it in an older schema. */
static const char *
column_or_null(struct mlflow_db *self, const char *table, const char *column)
{
    return mlflow_db_has(self, table, column) ? column : "NULL";
}

/* ---- objects as JSON ---- */

/* The JSON of the row at hand; reported when it is none, as text of another encoding.
 */
static void
take_object(struct mlflow_db *self, struct stmt *row, const char *what, json_t *page)
{
    struct err err = {};
    json_t *object = NULL;
    const char *text = col_text(row, 0);
    if (json_parse(text, text != NULL ? strlen(text) : 0, &object, &err) == ERR_OK) {
        mlflow_name_model_status(json_object_get(object, "info"));
        json_push(page, object);
    } else {
        mlflow_report(&self->source, what, err.msg);
    }
}

/* Hands on what the statement gives; `what` names it in reports. All is read before any
 * is used, so that the database is free meanwhile. */
static enum err_code list_rows(struct mlflow_db *self,
                               struct stmt *row,
                               const char *what,
                               const struct mlflow_pager *pager,
                               struct err *err)
{
    bool more = false;
    AUTO_JSON json_t *all = json_array();
    enum err_code code = stmt_row(row, &more, err);
    while (code == ERR_OK && more) {
        take_object(self, row, what, all);
        code = stmt_row(row, &more, err);
    }
    return code == ERR_OK ? mlflow_pages(pager, all, err) : code;
}

/* The statement that lists such objects. Owned. */
static char *sql_of(struct mlflow_db *self, enum mlflow_kind kind)
{
    switch (kind) {
    case MLFLOW_EXPERIMENTS:
        return mem_printf(DB_EXPERIMENTS,
                          column_or_null(self, "experiments", "creation_time"),
                          column_or_null(self, "experiments", "last_update_time"));
    case MLFLOW_MODELS: {
        bool aliases = mlflow_db_has(self, "registered_model_aliases", NULL);
        return mem_printf(DB_MODELS, aliases ? DB_ALIASES : DB_NO_LIST);
    }
    case MLFLOW_VERSIONS:
        return mem_printf(DB_VERSIONS,
                          column_or_null(self, "model_versions", "run_link"));
    case MLFLOW_LOGGED_MODELS:
        return mem_strdup(DB_LOGGED_MODELS);
    case MLFLOW_RUNS: /* read one by one */
        break;
    }
    UNREACHABLE();
}

/* ---- runs ---- */

static enum err_code prepare_runs(struct mlflow_db *self, struct err *err)
{
    bool models = mlflow_db_has(self, "inputs", "step");
    AUTO_FREE char *sql = mem_printf(
        DB_RUN, mlflow_db_has(self, "datasets", NULL) ? DB_DATASET_INPUTS : DB_NO_LIST,
        models ? DB_MODEL_INPUTS : DB_NO_LIST, models ? DB_MODEL_OUTPUTS : DB_NO_LIST);
    enum err_code code = stmt_open(&self->run, &self->db, sql, err);
    if (code == ERR_OK) {
        code = stmt_open(&self->latest, &self->db, DB_LATEST, err);
    }
    return code == ERR_OK ? stmt_open(&self->points, &self->db, DB_POINTS, err) : code;
}

static struct history_point point_of(struct stmt *row)
{
    return (struct history_point){ .step = col_i64(row, 1),
                                   .time_ms = col_i64(row, 2),
                                   .value = col_i64(row, 4) != 0 ? (double)NAN
                                                                 : col_f64(row, 3) };
}

/* The latest point of each metric, as "data.metrics". */
static enum err_code
add_latest(struct mlflow_db *self, const char *id, json_t *run, struct err *err)
{
    bool more = false;
    json_t *metrics = json_array();
    json_put(json_object_get(run, "data"), "metrics", metrics);
    stmt_again(&self->latest);
    bind_text(&self->latest, id);
    enum err_code code = stmt_row(&self->latest, &more, err);
    while (code == ERR_OK && more) {
        struct history_point point = point_of(&self->latest);
        mlflow_push_metric(metrics, col_text(&self->latest, 0), &point);
        code = stmt_row(&self->latest, &more, err);
    }
    return code;
}

static enum err_code
read_run(struct mlflow_db *self, const char *id, json_t *page, struct err *err)
{
    bool found = false;
    struct err own = {};
    AUTO_FREE char *what = mem_printf("run %s", id);
    AUTO_JSON json_t *run = json_array();
    stmt_again(&self->run);
    bind_text(&self->run, id);
    enum err_code code = stmt_row(&self->run, &found, &own);
    if (code == ERR_OK && found) {
        take_object(self, &self->run, what, run);
        stmt_end(&self->run);
    }
    if (code == ERR_OK && json_array_size(run) > 0) {
        code = add_latest(self, id, json_array_get(run, 0), &own);
    }
    if (code == ERR_OK) {
        json_array_extend(page, run);
    } else if (code == ERR_CORRUPT) { /* others may be whole */
        mlflow_report(&self->source, what, "its rows in the database are corrupt");
        return ERR_OK;
    }
    return code == ERR_OK ? code : err_set(err, code, "%s", own.msg);
}

/* The ids of an experiment's runs, the oldest first. */
static enum err_code
read_ids(struct mlflow_db *self, const char *experiment, json_t *ids, struct err *err)
{
    struct stmt row;
    bool more = false;
    enum err_code code = stmt_open(&row, &self->db,
                                   "SELECT run_uuid FROM runs WHERE experiment_id = ?"
                                   " ORDER BY start_time, run_uuid",
                                   err);
    if (code != ERR_OK) {
        return code;
    }
    bind_text(&row, experiment);
    code = stmt_row(&row, &more, err);
    while (code == ERR_OK && more) {
        json_t *id = json_string(col_text(&row, 0));
        if (id != NULL) {
            json_push(ids, id);
        } else {
            mlflow_report(&self->source, "a run", "its id is not a string");
        }
        code = stmt_row(&row, &more, err);
    }
    stmt_close(&row);
    return code;
}

static enum err_code list_runs(struct mlflow_db *self,
                               const char *experiment,
                               const struct mlflow_pager *pager,
                               struct err *err)
{
    AUTO_JSON json_t *ids = json_array();
    enum err_code code = read_ids(self, experiment, ids, err);
    size_t len = json_array_size(ids);
    for (size_t from = 0; from < len && code == ERR_OK; from += MLFLOW_PAGE) {
        AUTO_JSON json_t *page = json_array();
        for (size_t i = from; i < len && i < from + MLFLOW_PAGE && code == ERR_OK;
             i++) {
            code = read_run(self, json_string_value(json_array_get(ids, i)), page, err);
        }
        code = code == ERR_OK ? mlflow_pages(pager, page, err) : code;
    }
    return code;
}

/* ---- the interface ---- */

static enum err_code list(struct mlflow_source *source,
                          enum mlflow_kind kind,
                          const char *experiment_id,
                          mlflow_page_fn fn,
                          void *ctx,
                          struct err *err)
{
    static const char *const names[] = { "an experiment", "a run", "a logged model",
                                         "a registered model", "a model version" };
    static const char *const tables[] = { "experiments", "runs", "logged_models",
                                          "registered_models", "model_versions" };
    struct mlflow_db *self = db_of(source);
    const struct mlflow_pager pager = { .fn = fn, .ctx = ctx };
    struct stmt row;
    if (!mlflow_db_has(self, tables[kind], NULL)) { /* an older schema */
        return ERR_OK;
    }
    if (kind == MLFLOW_RUNS) {
        return list_runs(self, experiment_id, &pager, err);
    }
    AUTO_FREE char *sql = sql_of(self, kind);
    enum err_code code = stmt_open(&row, &self->db, sql, err);
    if (code == ERR_OK && kind == MLFLOW_LOGGED_MODELS) {
        bind_text(&row, experiment_id);
    }
    if (code == ERR_OK) {
        code = list_rows(self, &row, names[kind], &pager, err);
        stmt_close(&row);
    }
    return code;
}

/* Points of one run by metric, until they are handed on. */
struct bucket {
    struct history_point points[CHUNK];
    size_t len;
};

struct sorting {
    struct map_str wanted; /* key → index + 1 in buckets */
    struct bucket *buckets;
    size_t first; /* metric of the first bucket */
    mlflow_points_fn fn;
    void *ctx;
    enum err_code stopped; /* what fn returned */
};

static void empty_bucket(struct sorting *sorting, size_t at, struct err *err)
{
    struct bucket *bucket = &sorting->buckets[at];
    if (bucket->len > 0 && sorting->stopped == ERR_OK) {
        sorting->stopped = sorting->fn(sorting->ctx, sorting->first + at,
                                       bucket->points, bucket->len, err);
    }
    bucket->len = 0;
}

/* One walk over all points of the run: its metrics have no index of their own. */
static enum err_code walk_points(struct mlflow_db *self,
                                 const char *run,
                                 struct sorting *sorting,
                                 struct err *err)
{
    bool more = false;
    stmt_again(&self->points);
    bind_text(&self->points, run);
    enum err_code code = stmt_row(&self->points, &more, err);
    while (code == ERR_OK && more && sorting->stopped == ERR_OK) {
        struct str key = str_from(col_text(&self->points, 0));
        uintptr_t at = (uintptr_t)map_str_get(&sorting->wanted, key);
        if (at != 0) {
            struct bucket *bucket = &sorting->buckets[at - 1];
            bucket->points[bucket->len++] = point_of(&self->points);
            if (bucket->len == CHUNK) {
                empty_bucket(sorting, at - 1, err);
            }
        }
        code = stmt_row(&self->points, &more, err);
    }
    stmt_end(&self->points);
    return code;
}

/* Points of `len` metrics of one run. */
static enum err_code points_of_run(struct mlflow_db *self,
                                   const struct mlflow_metric *metrics,
                                   size_t len,
                                   struct sorting *sorting,
                                   struct err *err)
{
    struct err own = {};
    map_str_init(&sorting->wanted);
    sorting->buckets = mem_alloc_array(len, sizeof *sorting->buckets);
    for (size_t i = 0; i < len; i++) {
        IGNORE_ERR(map_str_set(&sorting->wanted, str_from(metrics[i].key),
                               (void *)(i + 1)) /* NOLINT(performance-no-int-to-ptr) */
                       != NULL,
                   "each key comes once");
    }
    if (walk_points(self, metrics[0].run_id, sorting, &own) != ERR_OK) {
        sorting->stopped = sorting->fn(sorting->ctx, sorting->first, NULL, 0, &own);
    }
    for (size_t i = 0; i < len; i++) {
        empty_bucket(sorting, i, err);
    }
    mem_free(sorting->buckets);
    map_str_fini(&sorting->wanted);
    return sorting->stopped;
}

static enum err_code points(struct mlflow_source *source,
                            const struct mlflow_metric *metrics,
                            size_t len,
                            mlflow_points_fn fn,
                            void *ctx,
                            struct err *err)
{
    enum err_code code = ERR_OK;
    size_t end = 0;
    for (size_t from = 0; from < len && code == ERR_OK; from = end) {
        struct sorting sorting = { .first = from, .fn = fn, .ctx = ctx };
        while (end < len && strcmp(metrics[end].run_id, metrics[from].run_id) == 0) {
            end++;
        }
        code = points_of_run(db_of(source), &metrics[from], end - from, &sorting, err);
    }
    return code;
}

static enum err_code files(struct mlflow_source *source,
                           const struct mlflow_holder *holders,
                           size_t len,
                           const struct mlflow_files_fns *fns,
                           struct err *err)
{
    return mlflow_local_files(source, &db_of(source)->roots, holders, len, fns, err);
}

static void close_db(struct mlflow_source *source)
{
    struct mlflow_db *self = db_of(source);
    stmt_close(&self->run);
    stmt_close(&self->latest);
    stmt_close(&self->points);
    db_close(&self->db);
    mlflow_roots_fini(&self->roots);
    mem_free(self);
}

enum err_code mlflow_open_db(const struct mlflow_config *config,
                             const char *url,
                             struct mlflow_source **out,
                             struct err *err)
{
    static const struct mlflow_source_ops ops = { .survey = mlflow_db_survey,
                                                  .list = list,
                                                  .points = points,
                                                  .files = files,
                                                  .close = close_db };
    static const char *const tables[] = { "experiments", "runs", "metrics",
                                          "params",      "tags", "latest_metrics" };
    struct mlflow_db *self = mem_alloc(sizeof *self);
    self->source.ops = &ops;
    self->roots = mlflow_roots_beside(config);
    int64_t tables_len = 0;
    enum err_code code =
        url != NULL ? postgres_import(url, mlflow_db_column_use, &self->db, err)
                    : db_open(&self->db, config->place, true, err);
    if (code == ERR_OK) { /* it may come from anybody */
        code = db_exec(&self->db, "PRAGMA trusted_schema = OFF", err);
    }
    if (code == ERR_OK) { /* the first look at the file */
        code = db_number(&self->db, "SELECT count(*) FROM sqlite_master", &tables_len,
                         err);
    }
    if (code == ERR_CORRUPT) {
        (void)err_set(err, code, "'%s' is corrupt, or is not an MLflow database",
                      config->place);
    }
    for (size_t i = 0; i < ARRAY_LEN(tables) && code == ERR_OK; i++) {
        if (!mlflow_db_has(self, tables[i], NULL)) {
            code = err_set(err, ERR_INVALID,
                           "'%s' is not an MLflow database: it has no table '%s'",
                           config->place, tables[i]);
        }
    }
    if (code == ERR_OK) {
        code = prepare_runs(self, err);
    }
    if (code != ERR_OK) {
        close_db(&self->source);
        return code;
    }
    *out = &self->source;
    return ERR_OK;
}
