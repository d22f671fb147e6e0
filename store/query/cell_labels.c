/* SPDX-License-Identifier: Apache-2.0 */
/* cell_labels.c – adds a cell's labels to its trials, and tests them for filters. */
#include "store/query/cell_labels.h"

#include "store/query/query_matrix.h"

static json_t *read_labels(struct db *db, uint64_t cell)
{
    struct stmt *row = stmt_of(db, SQL_TAG_ONE, cell);
    bind_text(row, TAG_CELL);
    json_t *labels = stmt_next(row) ? json_loads(col_text(row, 0), 0, NULL) : NULL;
    stmt_end(row);
    return labels;
}

void cell_labels_put(struct db *db, uint64_t cell, json_t *trials)
{
    AUTO_JSON json_t *labels = read_labels(db, cell);
    for (size_t i = 0; i < json_array_size(trials); i++) {
        json_t *trial = json_array_get(trials, i);
        json_t *params = json_object_get(trial, "params");
        json_t *added = NULL;
        const char *key = NULL;
        json_t *label = NULL;
        json_object_foreach(labels, key, label)
        {
            const char *text = json_string_value(label);
            if (text != NULL && params != NULL
                && json_object_get(params, key) == NULL) {
                json_put(params, key, typed_value(cell_value_kind(text), text));
                added = added != NULL ? added : put_array(trial, "labels");
                json_push(added, json_string(key));
            }
        }
    }
}

bool cell_label_matches(struct db *db,
                        const char *label,
                        const struct filter_clause *clause)
{
    AUTO_SQL struct sql sql;
    sql_init(&sql);
    sql_add(&sql,
            "SELECT 1 FROM (SELECT *, text_number(value) AS as_number FROM (SELECT ");
    sql_add_i64(&sql, cell_value_kind(label));
    sql_add(&sql, " AS kind, ");
    sql_add_text(&sql, label);
    sql_add(&sql, " AS value)) x WHERE true");
    search_add_entry_clause(&sql, clause);
    AUTO_STMT struct stmt test = sql_open(&sql, db);
    if (!db_ok(db) || clause->op == FILTER_IS_NULL) {
        return false;
    }
    sql_bind(&sql, &test);
    return stmt_i64(&test, 0) != 0;
}

static bool some_trial_lacks(struct db *db, uint64_t cell, const char *param)
{
    struct stmt *row = stmt_of(db, SQL_TRIAL_WITHOUT_PARAM, cell);
    bind_i64(row, search_name(db, param));
    bind_i64(row, VALUE_NONE);
    return stmt_i64(row, 0) != 0;
}

void cell_labels_apply(struct db *db, uint64_t cell, struct filter *filter)
{
    AUTO_JSON json_t *labels = read_labels(db, cell);
    CLEANUP(filter_fini) struct filter replaced = {};
    for (size_t i = 0; i < filter->clauses.len; i++) {
        struct filter_clause *clause = &filter->clauses.ptr[i];
        const char *label = clause->key.entity == FILTER_PARAM
                                ? json_str(labels, clause->key.name)
                                : NULL;
        if (label != NULL && some_trial_lacks(db, cell, clause->key.name)) {
            bool matches = cell_label_matches(db, label, clause);
            vec_push(&replaced.clauses, *clause);
            /* A filter has no constants, but every run has a kind. */
            *clause = (struct filter_clause){
                .key = { .entity = FILTER_ATTRIBUTE, .field = FIELD_KIND },
                .op = matches ? FILTER_IS_NOT_NULL : FILTER_IS_NULL
            };
        }
    }
}
