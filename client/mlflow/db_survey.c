/* SPDX-License-Identifier: Apache-2.0 */
/* db_survey.c – finds the rows of MLflow's database that an import does not copy.
 *
 * In a file, every table is counted unless it is imported or ignored, so the tables of
 * future MLflow versions are reported too. */
#include "client/mlflow/internal.h"

#include "client/mlflow/db_sql.h"

/* A table name is quoted, which at most doubles it. */
#define QUOTED_BYTES_MAX ((size_t)1024 * 1024)

/* clang-format off */
static const char *const imported[] = {
    "experiments", "experiment_tags", "runs", "params", "tags", "metrics", "latest_metrics",
    "datasets", "inputs", "input_tags", "logged_model_metrics", "logged_model_params",
    "logged_model_tags", "registered_models", "registered_model_tags",
    "registered_model_aliases", "model_versions", "model_version_tags",
};
static const char *const ignored[] = {
    /* The schema version. */
    "alembic_version",
    /* Details of objects that are counted below. */
    "trace_tags", "trace_request_metadata", "trace_metrics", "span_metrics",
    "entity_associations", "evaluation_dataset_tags", "evaluation_dataset_records",
    "scorer_versions", "webhook_events", "endpoint_tags", "endpoint_model_mappings",
    "endpoint_bindings",
};
/* clang-format on */

static const struct counted_table {
    const char *name;
    enum mlflow_omission kind;
    const char *condition; /* NULL: all rows */
} counted[] = {
    { "trace_info", MLFLOW_OMIT_TRACES, NULL },
    { "spans", MLFLOW_OMIT_SPANS, NULL },
    { "assessments", MLFLOW_OMIT_ASSESSMENTS, NULL },
    { "evaluation_datasets", MLFLOW_OMIT_EVALUATION_DATASETS, NULL },
    { "scorers", MLFLOW_OMIT_SCORERS, NULL },
    { "webhooks", MLFLOW_OMIT_WEBHOOKS, NULL },
    { "endpoints", MLFLOW_OMIT_GATEWAY_ENDPOINTS, NULL },
    { "secrets", MLFLOW_OMIT_GATEWAY_SECRETS, NULL },
    { "workspaces", MLFLOW_OMIT_WORKSPACES, "name <> 'default'" },
    { "logged_models", MLFLOW_OMIT_DELETED_LOGGED_MODELS,
      "lifecycle_stage IS NOT 'active'" },
};

static bool is_imported(const char *table)
{
    return text_is_one_of(table, imported, ARRAY_LEN(imported));
}

static const struct counted_table *find_counted(const char *table)
{
    for (size_t i = 0; i < ARRAY_LEN(counted); i++) {
        if (strcmp(counted[i].name, table) == 0) {
            return &counted[i];
        }
    }
    return NULL;
}

/* A database on a server may also hold the tables of other programs, so only known ones
 * are read. Those that are only counted can be large, as spans are, or hold secrets. */
enum postgres_column_use mlflow_db_column_use(const char *table, const char *column)
{
    static const char *const keys[] = { "experiment_id", "run_uuid",
                                        "model_id",      "name",
                                        "input_uuid",    "dataset_uuid",
                                        "source_id",     "destination_id" };
    if (!is_imported(table) && find_counted(table) == NULL) {
        return POSTGRES_SKIP_TABLE;
    }
    if (text_is_one_of(column, keys, ARRAY_LEN(keys))) {
        return POSTGRES_COPY_AND_INDEX;
    }
    return is_imported(table) || strcmp(table, "logged_models") == 0 ? POSTGRES_COPY
                                                                     : POSTGRES_SKIP;
}

static char *quoted_name(const char *name)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(QUOTED_BYTES_MAX);
    strbuf_addc(&out, '"');
    for (const char *at = name; *at != '\0'; at++) {
        if (*at == '"') {
            strbuf_addc(&out, '"');
        }
        strbuf_addc(&out, *at);
    }
    strbuf_addc(&out, '"');
    return strbuf_take(&out);
}

/* A partial import counts only the rows of its experiments. */
static enum err_code count_rows(struct mlflow_db *self,
                                const struct mlflow_survey *survey,
                                const char *table,
                                const char *condition,
                                int64_t *count_out,
                                struct err *err)
{
    AUTO_STMT struct stmt row = { .raw = NULL };
    bool found = false;
    AUTO_FREE char *name = quoted_name(table);
    AUTO_FREE char *experiments =
        survey->partial ? json_dump_line(survey->experiments) : NULL;
    AUTO_FREE char *sql = mem_printf(
        "SELECT count(*) FROM %s WHERE %s%s", name, condition != NULL ? condition : "1",
        survey->partial ? " AND CAST(experiment_id AS TEXT) IN (SELECT"
                          " json_extract(value, '$.experiment_id') FROM json_each(?))"
                        : "");
    enum err_code code = stmt_open(&row, &self->db, sql, err);
    if (code == ERR_OK && survey->partial) {
        bind_text(&row, experiments);
    }
    code = code == ERR_OK ? stmt_row(&row, &found, err) : code;
    if (code == ERR_OK) {
        *count_out = col_i64(&row, 0);
    }
    return code;
}

static void
survey_table(struct mlflow_db *self, struct mlflow_survey *survey, const char *table)
{
    struct err why = {};
    int64_t rows = 0;
    const struct counted_table *known = find_counted(table);
    if (is_imported(table) || text_is_one_of(table, ignored, ARRAY_LEN(ignored))
        || (survey->partial && !mlflow_db_has(self, table, "experiment_id"))) {
        return;
    }
    AUTO_FREE char *what = mem_printf("table '%s'", table);
    const char *condition = known != NULL ? known->condition : NULL;
    if (count_rows(self, survey, table, condition, &rows, &why) != ERR_OK) {
        mlflow_report(&self->source, what, why.msg);
    } else if (known != NULL) {
        survey->counts[known->kind] += (uint64_t)rows;
    } else if (rows > 0) {
        AUTO_FREE char *reason = mem_printf("winnow has no place for its %lld row%s",
                                            (long long)rows, rows == 1 ? "" : "s");
        mlflow_report(&self->source, what, reason);
    }
}

/* Runs are listed by experiment, so these would go unnoticed. */
static enum err_code report_orphans(struct mlflow_db *self, struct err *err)
{
    AUTO_STMT struct stmt row = { .raw = NULL };
    bool more = false;
    enum err_code code = stmt_open(&row, &self->db, DB_ORPHAN_RUNS, err);
    code = code == ERR_OK ? stmt_row(&row, &more, err) : code;
    while (code == ERR_OK && more) {
        AUTO_FREE char *what = mem_printf("run %s", col_text(&row, 0));
        mlflow_report(&self->source, what, "its experiment is not in the database");
        code = stmt_row(&row, &more, err);
    }
    return code;
}

enum err_code mlflow_db_survey(struct mlflow_source *source,
                               struct mlflow_survey *survey,
                               struct err *err)
{
    struct mlflow_db *self = (struct mlflow_db *)(void *)source;
    AUTO_STMT struct stmt row = { .raw = NULL };
    bool more = false;
    enum err_code code = stmt_open(&row, &self->db, DB_TABLES, err);
    code = code == ERR_OK ? stmt_row(&row, &more, err) : code;
    while (code == ERR_OK && more) {
        survey_table(self, survey, col_text(&row, 0));
        code = stmt_row(&row, &more, err);
    }
    return code == ERR_OK && !survey->partial ? report_orphans(self, err) : code;
}
