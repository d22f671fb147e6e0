/* SPDX-License-Identifier: Apache-2.0 */
/* member_keys.c – reads one metric, parameter, tag or attribute of all members. */
#include "store/query/logged/logged.h"

#include <float.h>
#include <math.h>

#include "base/base.h"
#include "base/minmax.h"
#include "store/query/results/run_results.h"

/* An entry of the index of values is read several times as fast as one run is looked
 * up, but the index also has the experiment's other runs. */
#define INDEX_ROWS_PER_RUN 3

void metric_read_last(struct db *db,
                      const struct columns *columns,
                      const char *metric,
                      double *values_out,
                      bool *found_out)
{
    AUTO_FREE bool *found = mem_alloc_array(columns->rows + 1, sizeof *found);
    int64_t key = search_name(db, metric);
    struct stmt *row =
        stmt_of(db, SQL_METRIC_IN_EXPERIMENT, columns->rows > 0 ? columns->runs[0] : 0);
    bind_i64(row, key);
    bind_u64(row, INDEX_ROWS_PER_RUN * columns->rows);
    while (stmt_next(row)) {
        size_t at = columns_row_of_run(columns, col_u64(row, 0));
        if (at < columns->rows) {
            values_out[at] = col_f64(row, 1);
            found[at] = true;
        }
    }
    for (size_t i = 0; i < columns->rows; i++) {
        if (!found[i]) {
            row = stmt_of(db, SQL_METRIC_OF_RUN, columns->runs[i]);
            bind_i64(row, key);
            found[i] = key != 0 && stmt_next(row);
            values_out[i] = found[i] ? col_f64(row, 0) : (double)NAN;
            stmt_end(row);
        }
    }
    if (found_out != NULL) {
        memcpy(found_out, found, columns->rows);
    }
}

/* The mean of the folds that happened to succeed would flatter a run. One that has as
 * many as any other has repeated its failed folds. */
static void drop_incomplete_means(struct db *db,
                                  const struct columns *columns,
                                  uint32_t *folds,
                                  double *values)
{
    uint32_t most = 0;
    for (size_t i = 0; i < columns->rows; i++) {
        most = MAX_OF(folds[i], most);
    }
    for (size_t i = 0; i < columns->rows; i++) {
        if (folds[i] > 0 && folds[i] < most
            && stmt_u64(stmt_of(db, SQL_FAILED_FOLDS, columns->runs[i])) != 0) {
            folds[i] = 0;
            values[i] = (double)NAN;
        }
    }
}

/* Beside runs with a validation result, one that got no further than training would
 * win. */
static void drop_training_results(struct db *db,
                                  const struct columns *columns,
                                  int64_t key,
                                  uint32_t *folds,
                                  double *values)
{
    for (size_t i = 0; i < columns->rows; i++) {
        if (folds[i] == 0
            || children_split(db, columns->runs[i], key) != DATA_PHASE_NONE) {
            continue;
        }
        struct stmt *row = stmt_of(db, SQL_METRIC_OF_FOLDS, columns->runs[i]);
        bind_i64(row, key);
        bind_i64(row, DATA_PHASE_TRAIN);
        uint32_t training = 0;
        while (stmt_next(row)) {
            training++;
        }
        if (training == folds[i]) {
            folds[i] = 0;
            values[i] = (double)NAN;
        }
    }
}

struct result_cells {
    const struct columns *columns;
    const struct run_set *runs;
    double *values;
};

static void put_result(void *ctx, size_t position, double value)
{
    const struct result_cells *cells = ctx;
    cells->values[columns_row_of_run(cells->columns, cells->runs->runs.ptr[position])] =
        value;
}

/* A trial has the value that all other views show for it. */
static void use_results(struct db *db,
                        const struct members *members,
                        const char *metric,
                        double *values)
{
    const struct search search = { .parent = members->kind == SUBJECT_SWEEP
                                                 ? members->key
                                                 : 0 };
    AUTO_RUN_SET struct run_set runs = { .span = 0 };
    for (size_t i = 0; i < members->columns.rows; i++) {
        vec_push(&runs.runs, members->columns.runs[i]);
    }
    run_set_seal(&runs);
    results_overlay(db, &search, &runs, metric, put_result,
                    &(struct result_cells){ &members->columns, &runs, values });
}

static void
read_metric(struct db *db, const struct members *members, struct member_key *out)
{
    const struct columns *columns = &members->columns;
    AUTO_FREE double *values = mem_alloc_array(columns->rows + 1, sizeof *values);
    AUTO_FREE bool *found = mem_alloc_array(columns->rows + 1, sizeof *found);
    int64_t key = search_name(db, out->column.name);
    out->folds = mem_alloc_array(columns->rows + 1, sizeof *out->folds);
    out->searches = mem_alloc_array(columns->rows + 1, sizeof *out->searches);
    metric_read_last(db, columns, out->column.name, values, found);
    use_results(db, members, out->column.name, values);
    for (size_t i = 0; i < columns->rows; i++) {
        if (!found[i] && key != 0) {
            struct parent_value parent = parent_value(db, columns->runs[i], key);
            values[i] = parent.folds.value;
            out->folds[i] = parent.folds.len;
            out->searches[i] = parent.is_search;
            out->of_splits +=
                out->folds[i] > 0
                && children_split(db, columns->runs[i], key) != DATA_PHASE_NONE;
        }
    }
    if (out->of_splits > 0) {
        drop_training_results(db, columns, key, out->folds, values);
    }
    drop_incomplete_means(db, columns, out->folds, values);
    for (size_t i = 0; i < columns->rows; i++) {
        /* MLflow's databases store an infinity as the largest number. */
        bool infinite = fabs(values[i]) == DBL_MAX;
        struct value value = { .kind = VALUE_FLOAT,
                               .as.real = infinite ? copysign(HUGE_VAL, values[i])
                                                   : values[i] };
        if (isnan(values[i])) {
            bool logged = found[i] || out->folds[i] > 0;
            value = (struct value){ logged ? VALUE_STR : VALUE_NONE, .as.str = "NaN" };
        }
        logged_column_add(&out->column, i, value);
    }
}

static struct value value_of_row(struct stmt *row, const struct filter_key *key)
{
    if (col_is_null(row, 0)) {
        return (struct value){ .kind = VALUE_NONE };
    }
    return key->entity == FILTER_ATTRIBUTE && col_is_text(row, 0)
               ? (struct value){ .kind = VALUE_STR, .as.str = col_text(row, 0) }
               : logged_value_of(text_or(key->name, ""), col_text(row, 0));
}

/* The text of the nearest ancestor that has the parameter; owned. NULL: none has. */
static char *inherited_param(struct db *db,
                             const struct members *members,
                             uint64_t run,
                             const char *name)
{
    while (param_is_inherited(name)
           && (run = member_inherits_from(db, members, run)) != 0) {
        struct stmt *row = stmt_of(db, SQL_PARAMS_OF, run);
        while (stmt_next(row)) {
            if (strcmp(col_text(row, 0), name) == 0) {
                char *text = mem_strdup(col_text(row, 2));
                stmt_end(row);
                return text;
            }
        }
    }
    return NULL;
}

static void read_by_search(struct db *db,
                           const struct members *members,
                           const struct filter_key *key,
                           struct logged_column *out)
{
    const struct columns *columns = &members->columns;
    AUTO_SQL struct sql sql;
    sql_init(&sql);
    sql_add(&sql, "SELECT ");
    search_add_value(db, &sql, key);
    sql_add(&sql, " FROM json_each(");
    AUTO_FREE char *runs = columns_runs_json(columns, NULL);
    sql_add_text(&sql, runs);
    sql_add(&sql, ") j CROSS JOIN runs r ON r.id = j.value");
    AUTO_STMT struct stmt row = sql_open(&sql, db);
    sql_bind(&sql, &row);
    for (size_t i = 0; i < columns->rows; i++) {
        struct value value = stmt_next(&row) ? value_of_row(&row, key)
                                             : (struct value){ .kind = VALUE_NONE };
        AUTO_FREE char *inherited =
            value.kind == VALUE_NONE && key->entity == FILTER_PARAM
                ? inherited_param(db, members, columns->runs[i], key->name)
                : NULL;
        logged_column_add(
            out, i, inherited != NULL ? logged_value_of(key->name, inherited) : value);
    }
}

static const struct member_key *find_or_read(struct db *db,
                                             struct members *members,
                                             const struct filter_key *key,
                                             const char *name)
{
    for (size_t i = 0; i < MEMBER_KEYS_MAX; i++) {
        const struct member_key *cached = &members->keys[i];
        if (cached->column.name != NULL && cached->entity == key->entity
            && cached->field == key->field && strcmp(cached->column.name, name) == 0) {
            return cached;
        }
    }
    struct member_key *slot = &members->keys[members->keys_read++ % MEMBER_KEYS_MAX];
    member_key_fini(slot);
    slot->entity = key->entity;
    slot->field = key->field;
    slot->column.name = mem_strdup(name);
    if (key->entity == FILTER_METRIC) {
        read_metric(db, members, slot);
    } else {
        read_by_search(db, members, key, &slot->column);
    }
    members->version = db_ok(db) ? members->version : -1;
    return slot;
}

const struct member_key *
members_key(struct db *db, struct members *members, const struct filter_key *key)
{
    return find_or_read(db, members, key, text_or(key->name, ""));
}

const struct member_key *
members_metric(struct db *db, struct members *members, const char *metric)
{
    const struct filter_key key = { .entity = FILTER_METRIC };
    return find_or_read(db, members, &key, metric);
}

void member_key_fini(struct member_key *key)
{
    logged_column_fini(&key->column);
    mem_free(mem_take(&key->folds));
    mem_free(mem_take(&key->searches));
}
