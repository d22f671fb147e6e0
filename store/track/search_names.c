/* SPDX-License-Identifier: Apache-2.0 */
/* search_names.c – see search_names.h. The tables are read through the views of
 * store/visibility.h, so that an error reveals no name of a hidden run. */
#include "store/track/search_names.h"

#include "core/tracking/tracking.h"

#define PARAM_ANYWHERE "SELECT 1 FROM params x WHERE true"
#define METRIC_ANYWHERE                                                                \
    "SELECT 1 FROM experiments e CROSS JOIN latest x WHERE x.experiment = e.id"
#define PARAM_IN_EXPERIMENT                                                            \
    "SELECT 1 FROM params x CROSS JOIN runs r WHERE r.id = x.run AND r.experiment = ?"
#define PARAM_BELOW                                                                    \
    "WITH RECURSIVE down (id) AS (SELECT ? UNION SELECT r.id FROM down CROSS JOIN "    \
    "runs r"                                                                           \
    " WHERE r.parent = down.id) SELECT 1 FROM down CROSS JOIN params x WHERE x.run = " \
    "down.id"

/* Whether `select` has a row `x` of that name. `scope` is its argument, if not NULL. */
static bool has_name(struct db *db,
                     const char *select,
                     const int64_t *scope,
                     const char *name,
                     bool is_numeric)
{
    AUTO_SQL struct sql sql;
    sql_init(&sql);
    sql_add(&sql, select);
    sql_add(&sql, is_numeric ? " AND x.as_number IS NOT NULL" : "");
    sql_add(&sql, " AND x.key = ");
    sql_add_i64(&sql, search_name(db, name));
    sql_add(&sql, " LIMIT 1");
    AUTO_STMT struct stmt row = sql_open(&sql, db);
    if (!db_ok(db)) {
        return false;
    }
    if (scope != NULL) {
        bind_i64(&row, *scope);
    }
    sql_bind(&sql, &row);
    return stmt_i64(&row, 0) != 0;
}

static bool has_param(struct db *db,
                      const struct filter_clause *clause,
                      int64_t root,
                      const int64_t *experiments,
                      size_t len)
{
    const char *name = clause->key.name;
    bool is_numeric = filter_is_numeric(clause);
    bool found = has_name(db, PARAM_ANYWHERE, NULL, name, is_numeric);
    /* Only a name that is both is worth a pass over the runs. */
    if (!found || !has_name(db, METRIC_ANYWHERE, NULL, name, false)) {
        return found;
    }
    if (root != 0) {
        return has_name(db, PARAM_BELOW, &root, name, is_numeric);
    }
    found = len == 0;
    for (size_t i = 0; i < len && !found; i++) {
        found = has_name(db, PARAM_IN_EXPERIMENT, &experiments[i], name, is_numeric);
    }
    return found;
}

void search_resolve_name(struct db *db, struct filter_clause *clause, bool is_param)
{
    const char *name = clause->key.name;
    if (is_param) {
        return;
    }
    bool is_metric = has_name(db, METRIC_ANYWHERE, NULL, name, false);
    if (is_metric
        && (filter_is_numeric(clause) || clause->op == FILTER_IS_NULL
            || clause->op == FILTER_IS_NOT_NULL)) {
        clause->key.entity = FILTER_METRIC;
    } else if (has_name(db, PARAM_ANYWHERE, NULL, name, false)) {
        return;
    } else if (is_metric) {
        db_fail(db, ERR_INVALID,
                "filter: '%s' is a metric: compare it with a number, without quotes",
                name);
    } else {
        db_fail(db, ERR_INVALID, "%s", clause->if_unknown);
    }
}

void search_resolve_names(struct db *db,
                          struct filter *filter,
                          uint64_t root,
                          const int64_t *experiments,
                          size_t len)
{
    for (size_t i = 0; i < filter->clauses.len && db_ok(db); i++) {
        struct filter_clause *clause = &filter->clauses.ptr[i];
        if (clause->if_unknown != NULL) {
            search_resolve_name(db, clause,
                                has_param(db, clause, (int64_t)root, experiments, len));
        }
    }
}
