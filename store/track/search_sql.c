/* SPDX-License-Identifier: Apache-2.0 */
/* search_sql.c – what a run has, and conditions on it, as SQL over the row `r` of runs.
 *
 * Every condition is a look-up by primary key, so it costs the same wherever the runs
 * come from and SQLite has nothing to plan. Users' words are bound, never part of the
 * text. Whoever sees `r` sees its params, metrics and tags, so these are read from
 * `main`, which skips the views of store/visibility.h.
 *
 * **Tags nobody stored.** Sweeps and trials are runs with MLflow's tags, but a million
 * trials must not store a million copies of what stands in their row. So some tags are
 * expressions (`computed_tags`), and a trial also has the tags of its sweep unless it
 * has its own. Clients' runs have the tags that their clients set. Does not know in
 * which order runs are looked at.
 */
#include "store/track/search.h"

#include <string.h>

#include "base/assert.h"
#include "base/mem.h"
#include "base/owned.h"
#include "core/states.h"
#include "core/tracking/tracking.h"
#include "store/track/track.h"

#define WHEN(suffix, number, text) " WHEN " #number " THEN '" text "'"

static_assert(STATUS_RUNNING == 1 && STATUS_SCHEDULED == 2 && STATUS_FINISHED == 3
                  && STATUS_FAILED == 4 && STATUS_KILLED == 5,
              "as in SQL_STATUS");
static_assert(RUN_CLIENT == 0 && RUN_SWEEP == 1 && RUN_TRIAL == 2 && RUN_REPEAT == 3,
              "as in SQL_KIND");

/* clang-format off */
#define SQL_PARENT(column) "(SELECT p." column " FROM runs p WHERE p.id = r.parent)"
#define SQL_ID "lower(hex(r.uuid))"
#define SQL_NAME "coalesce(r.name, " SQL_PARENT("name") " || '/' || r.number)"
#define SQL_KIND "CASE r.kind WHEN 0 THEN 'run' WHEN 1 THEN 'sweep'" \
    " WHEN 2 THEN 'trial' ELSE 'repeat' END"
#define SQL_STATUS "CASE r.status WHEN 1 THEN 'RUNNING' WHEN 2 THEN 'SCHEDULED'" \
    " WHEN 3 THEN 'FINISHED' WHEN 4 THEN 'FAILED' WHEN 5 THEN 'KILLED' END"
#define SQL_STATE "CASE r.kind WHEN 1 THEN CASE r.state" SWEEP_STATES(WHEN) " END" \
    " WHEN 0 THEN NULL ELSE iif(r.phase = 4, 'excluded'," \
    " CASE r.state" TRIAL_STATES(WHEN) " END) END"
#define SQL_PHASE "CASE r.phase WHEN 1 THEN 'preparing' WHEN 2 THEN 'suspect' END"
#define SQL_AGENT "(SELECT a.name FROM agents a WHERE a.id = r.agent)"
#define SQL_USER "iif(r.kind = 2, " SQL_PARENT("user") ", r.user)"
#define SQL_ARTIFACTS "coalesce(r.artifact_uri, coalesce((SELECT e.artifact_location" \
    " FROM experiments e WHERE e.id = r.experiment), 'mlflow-artifacts:/' || r.experiment)" \
    " || '/' || " SQL_ID " || '/artifacts')"
/* clang-format on */

/* Of sweeps and trials only. */
static const struct {
    const char *name;
    const char *sql;
} computed_tags[] = {
    { "mlflow.runName", SQL_NAME },
    { "mlflow.parentRunId",
      "(SELECT lower(hex(p.uuid)) FROM runs p WHERE p.id = r.parent)" },
    { "winnow.state", SQL_STATE },
    { "winnow.agent", SQL_AGENT },
};

/* ---- text and values ---- */

/* Conditions of FILTER_CLAUSES_MAX, each with a name and a list or text beside it. */
#define SQL_BYTES_MAX ((size_t)256 * 1024)

void sql_init(struct sql *sql)
{
    *sql = (struct sql){ .text = STRBUF_INIT(SQL_BYTES_MAX) };
}

void sql_fini(struct sql *sql)
{
    strbuf_fini(&sql->text);
    vec_free_members(&sql->values, text);
}

void sql_add(struct sql *sql, const char *text)
{
    strbuf_adds(&sql->text, text);
}

static void add_value(struct sql *sql, struct sql_value value)
{
    strbuf_addc(&sql->text, '?');
    vec_push(&sql->values, value);
}

void sql_add_i64(struct sql *sql, int64_t value)
{
    add_value(sql, (struct sql_value){ .kind = SQL_INTEGER, .integer = value });
}

void sql_add_f64(struct sql *sql, double value)
{
    add_value(sql, (struct sql_value){ .kind = SQL_REAL, .real = value });
}

void sql_add_text(struct sql *sql, const char *text)
{
    add_value(sql, (struct sql_value){ .kind = SQL_STRING, .text = mem_strdup(text) });
}

void sql_bind(const struct sql *sql, struct stmt *stmt)
{
    for (size_t i = 0; i < sql->values.len; i++) {
        const struct sql_value *value = &sql->values.ptr[i];
        if (value->kind == SQL_INTEGER) {
            bind_i64(stmt, value->integer);
        } else if (value->kind == SQL_REAL) {
            bind_f64(stmt, value->real);
        } else {
            bind_text(stmt, value->text);
        }
    }
}

struct stmt sql_open(const struct sql *sql, struct db *db)
{
    struct stmt stmt = { .db = db };
    if (sql->text.toobig) {
        db_fail(db, ERR_TOOBIG, "the search has too many conditions");
    }
    DB_TRY(db, stmt_open(&stmt, db, strbuf_cstr(&sql->text), &db->failure));
    return stmt;
}

int64_t search_name(struct db *db, const char *name)
{
    struct stmt *row = stmt_use(db, SQL_METRIC_KEY);
    bind_text(row, name);
    return stmt_i64(row, 0);
}

/* ---- comparisons ---- */

/* MLflow's LIKE minds case, SQLite's does not; GLOB does and has other signs. */
static char *glob_of(const char *like)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT((size_t)4 * FILTER_PATTERN_BYTES_MAX);
    for (const char *at = like; *at != '\0'; at++) {
        if (*at == '%' || *at == '_') {
            strbuf_addc(&out, *at == '%' ? '*' : '?');
        } else if (*at == '*' || *at == '?' || *at == '[') {
            strbuf_addf(&out, "[%c]", *at);
        } else {
            strbuf_addc(&out, *at);
        }
    }
    ASSERT(!out.toobig);
    return strbuf_take(&out);
}

static void add_list(struct sql *sql, char *const *items, size_t len)
{
    AUTO_JSON json_t *list = json_array();
    for (size_t i = 0; i < len; i++) {
        json_t *item = json_string(items[i]);
        json_push(list, item != NULL ? item : json_null());
    }
    AUTO_FREE char *text = json_dump_line(list);
    sql_add(sql, "(SELECT value FROM json_each(");
    sql_add_text(sql, text);
    sql_add(sql, "))");
}

void search_add_comparison(struct sql *sql, const struct filter_clause *clause)
{
    static const char *const words[FILTER_OP_NR] = {
        [FILTER_EQ] = " = ",           [FILTER_NE] = " <> ",
        [FILTER_GT] = " > ",           [FILTER_GE] = " >= ",
        [FILTER_LT] = " < ",           [FILTER_LE] = " <= ",
        [FILTER_LIKE] = " GLOB ",      [FILTER_ILIKE] = " LIKE ",
        [FILTER_IN] = " IN ",          [FILTER_NOT_IN] = " NOT IN ",
        [FILTER_IS_NULL] = " IS NULL", [FILTER_IS_NOT_NULL] = " IS NOT NULL",
    };
    sql_add(sql, words[clause->op]);
    switch (clause->op) {
    case FILTER_LIKE: {
        AUTO_FREE char *glob = glob_of(clause->text);
        sql_add_text(sql, glob);
        return;
    }
    case FILTER_IN:
    case FILTER_NOT_IN:
        add_list(sql, clause->list.ptr, clause->list.len);
        return;
    case FILTER_IS_NULL:
    case FILTER_IS_NOT_NULL:
        return;
    case FILTER_EQ:
    case FILTER_NE:
    case FILTER_GT:
    case FILTER_GE:
    case FILTER_LT:
    case FILTER_LE:
    case FILTER_ILIKE:
        if (clause->text != NULL) {
            sql_add_text(sql, clause->text);
        } else {
            sql_add_f64(sql, clause->number);
        }
        return;
    case FILTER_OP_NR:
        break;
    }
    UNREACHABLE();
}

/* The clause tests a parameter for equality with strings. */
static bool is_param_match(const struct filter_clause *clause)
{
    return clause->key.entity == FILTER_PARAM && filter_is_text_equality(clause);
}

/* Such a clause, for the row `x` of params. */
static void add_param_match(struct sql *sql, const struct filter_clause *clause)
{
    sql_add(sql, clause->op == FILTER_NE || clause->op == FILTER_NOT_IN ? "NOT " : "");
    if (clause->op == FILTER_EQ || clause->op == FILTER_NE) {
        sql_add(sql, "param_matches(x.kind, x.value, ");
        sql_add_text(sql, clause->text);
    } else {
        sql_add(sql, "EXISTS (SELECT 1 FROM ");
        add_list(sql, clause->list.ptr, clause->list.len);
        sql_add(sql, " wanted WHERE param_matches(x.kind, x.value, wanted.value)");
    }
    sql_add(sql, ")");
}

/* Narrows `=` to a range of the index: one number, or the strings that may match. */
static void add_param_range(struct sql *sql, const char *text)
{
    sql_add(sql, " AND x.as_number IS text_number(");
    sql_add_text(sql, text);
    sql_add(sql, ")");
    if (!param_has_other_spellings(text)) {
        sql_add(sql, " AND x.value = ");
        sql_add_text(sql, text);
    }
}

void search_add_entry_clause(struct sql *sql, const struct filter_clause *clause)
{
    enum filter_entity entity = clause->key.entity;
    bool number = filter_is_numeric(clause);
    if (clause->op == FILTER_IS_NULL || clause->op == FILTER_IS_NOT_NULL) {
        return;
    }
    if (entity == FILTER_PARAM && clause->op == FILTER_EQ && !number) {
        add_param_range(sql, clause->text);
    }
    if (is_param_match(clause)) {
        sql_add(sql, " AND ");
        add_param_match(sql, clause);
        return;
    }
    bool admits_nan = entity == FILTER_METRIC && clause->op == FILTER_NE;
    sql_add(sql, admits_nan ? " AND (x.value IS NULL OR " : " AND (");
    sql_add(sql, !number || entity == FILTER_METRIC ? "x.value"
                 : entity == FILTER_PARAM           ? "x.as_number"
                                                    : "text_number(x.value)");
    search_add_comparison(sql, clause);
    sql_add(sql, ")");
}

/* ---- values ---- */

static const char *field_sql(enum filter_field field)
{
    switch (field) {
    case FIELD_RUN_ID:
        return SQL_ID;
    case FIELD_RUN_NAME:
        return SQL_NAME;
    case FIELD_STATUS:
        return SQL_STATUS;
    case FIELD_USER_ID:
        return SQL_USER;
    case FIELD_ARTIFACT_URI:
        return SQL_ARTIFACTS;
    case FIELD_START_TIME:
        return "r.start_ms";
    case FIELD_END_TIME:
        return "r.end_ms";
    case FIELD_CREATED_TIME:
        return "r.created_ms";
    case FIELD_KIND:
        return SQL_KIND;
    case FIELD_STATE:
        return SQL_STATE;
    case FIELD_STATE_OR_STATUS:
        return "coalesce(" SQL_STATE ", lower(" SQL_STATUS "))";
    case FIELD_PHASE:
        return SQL_PHASE;
    case FIELD_NUMBER:
        return "r.number";
    case FIELD_VALUE:
        return "CASE WHEN r.has_value THEN coalesce(r.value, 'n') END";
    case FIELD_STEP:
        return "r.step";
    case FIELD_ATTEMPTS:
        return "CASE WHEN r.kind = 2 THEN r.attempts END";
    case FIELD_RUNNING:
        return "(r.status = 1)";
    case FIELD_AGENT:
        return SQL_AGENT;
    case FIELD_CAUSE:
        return "r.cause";
    case FIELD_NONE:
    case FIELD_DATASET_NAME:
    case FIELD_DATASET_DIGEST:
    case FIELD_DATASET_CONTEXT:
    case FIELD_NAME:
    case FIELD_EXPERIMENT_ID:
    case FIELD_CREATION_TIME:
    case FIELD_LAST_UPDATE_TIME:
    case FIELD_SOURCE_PATH:
    case FIELD_VERSION_NUMBER:
    case FIELD_MODEL_ID:
    case FIELD_MODEL_TYPE:
    case FILTER_FIELD_NR:
        break;
    }
    UNREACHABLE();
}

bool search_tag_inherits(const char *name)
{
    struct str tag = str_from(name);
    return (!str_starts(tag, STR_LIT("mlflow.")) && !str_eq_c(tag, TAG_STARRED))
           || str_eq_c(tag, "mlflow.user") || str_starts(tag, STR_LIT("mlflow.source."))
           || str_starts(tag, STR_LIT("mlflow.project."));
}

bool search_tag_is_computed(const char *name)
{
    for (size_t i = 0; i < ARRAY_LEN(computed_tags); i++) {
        if (strcmp(computed_tags[i].name, name) == 0) {
            return true;
        }
    }
    return false;
}

static void add_tag(struct sql *sql, const char *name, int64_t key)
{
    static const char own[] = "(SELECT t.value FROM main.tags t WHERE t.run = r.id"
                              " AND t.key = ";
    for (size_t i = 0; i < ARRAY_LEN(computed_tags); i++) {
        if (strcmp(computed_tags[i].name, name) == 0) {
            sql_add(sql, "CASE WHEN r.kind > 0 THEN ");
            sql_add(sql, computed_tags[i].sql);
            sql_add(sql, " ELSE ");
            sql_add(sql, own);
            sql_add_i64(sql, key);
            sql_add(sql, ") END");
            return;
        }
    }
    sql_add(sql, "coalesce(");
    sql_add(sql, own);
    sql_add_i64(sql, key);
    sql_add(sql, "), ");
    if (search_tag_inherits(name)) {
        sql_add(sql, "CASE r.kind WHEN 2 THEN (SELECT t.value FROM tags t WHERE"
                     " t.run = r.parent AND t.key = ");
        sql_add_i64(sql, key);
        sql_add(sql, ") END)");
    } else {
        sql_add(sql, "NULL)");
    }
}

void search_add_value(struct db *db, struct sql *sql, const struct filter_key *key)
{
    if (key->entity == FILTER_ATTRIBUTE) {
        sql_add(sql, field_sql(key->field));
        return;
    }
    ASSERT(key->name != NULL);
    int64_t name = search_name(db, key->name);
    if (key->entity == FILTER_TAG) {
        add_tag(sql, key->name, name);
        return;
    }
    sql_add(sql, key->entity == FILTER_METRIC
                     ? "(SELECT coalesce(l.value, 'n') FROM main.latest l"
                       " WHERE l.run = r.id AND l.key = "
                     : "(SELECT x.value FROM main.params x"
                       " WHERE x.run = r.id AND x.key = ");
    sql_add_i64(sql, name);
    sql_add(sql, ")");
}

/* ---- conditions ---- */

/* The parent's id becomes its key; false: the tag must be compared. */
static bool
add_parent(struct db *db, struct sql *sql, const struct filter_clause *clause)
{
    if (clause->key.entity != FILTER_TAG || clause->op != FILTER_EQ
        || clause->text == NULL
        || strcmp(clause->key.name, "mlflow.parentRunId") != 0) {
        return false;
    }
    uint64_t parent = nesting_find_parent(db, clause->text);
    if (parent != 0) {
        sql_add(sql, "r.parent = ");
        sql_add_i64(sql, (int64_t)parent);
    }
    return parent != 0;
}

/* Ids become keys, which are compared faster and found by index. */
static void
add_run_id(struct db *db, struct sql *sql, const struct filter_clause *clause)
{
    bool list = clause->op == FILTER_IN || clause->op == FILTER_NOT_IN;
    bool not = clause->op == FILTER_NOT_IN || clause->op == FILTER_NE;
    size_t len = list ? clause->list.len : 1;
    AUTO_JSON json_t *keys = json_array();
    for (size_t i = 0; i < len; i++) {
        struct track_run run =
            track_find_run(db, list ? clause->list.ptr[i] : clause->text);
        json_push(keys, json_integer((int64_t)run.run));
    }
    AUTO_FREE char *text = json_dump_line(keys);
    sql_add(sql, not ? "r.id NOT IN (SELECT value FROM json_each("
                     : "r.id IN (SELECT value FROM json_each(");
    sql_add_text(sql, text);
    sql_add(sql, "))");
}

/* NaN is a value that nothing equals. */
static void
add_metric(struct sql *sql, const struct filter_clause *clause, int64_t name)
{
    bool is_null = clause->op == FILTER_IS_NULL || clause->op == FILTER_IS_NOT_NULL;
    sql_add(sql, clause->op == FILTER_IS_NULL ? "NOT EXISTS (SELECT " : "(SELECT ");
    if (is_null) {
        sql_add(sql, "1");
    } else {
        sql_add(sql, clause->op == FILTER_NE ? "l.is_nan OR l.value" : "l.value");
        search_add_comparison(sql, clause);
    }
    sql_add(sql, " FROM main.latest l WHERE l.run = r.id AND l.key = ");
    sql_add_i64(sql, name);
    sql_add(sql, ")");
}

/* The objective's value, as a metric. */
static void add_objective(struct sql *sql, const struct filter_clause *clause)
{
    if (clause->op == FILTER_IS_NULL || clause->op == FILTER_IS_NOT_NULL) {
        sql_add(sql, clause->op == FILTER_IS_NULL ? "r.has_value = 0" : "r.has_value");
        return;
    }
    sql_add(sql, clause->op == FILTER_NE ? "r.has_value AND (r.value IS NULL OR r.value"
                                         : "r.has_value AND (r.value");
    search_add_comparison(sql, clause);
    sql_add(sql, ")");
}

/* One of its datasets fits. */
static void add_dataset(struct sql *sql, const struct filter_clause *clause)
{
    enum filter_field field = clause->key.field;
    sql_add(sql, "EXISTS (SELECT 1 FROM inputs i JOIN datasets d ON d.id = i.dataset"
                 " WHERE i.run = r.id AND ");
    sql_add(sql, field == FIELD_DATASET_NAME     ? "d.name"
                 : field == FIELD_DATASET_DIGEST ? "d.digest"
                                                 : "i.context");
    search_add_comparison(sql, clause);
    sql_add(sql, ")");
}

void search_add_clause(struct db *db,
                       struct sql *sql,
                       const struct filter_clause *clause)
{
    const struct filter_key *key = &clause->key;
    bool pattern = clause->op == FILTER_LIKE || clause->op == FILTER_ILIKE;
    bool is_null = clause->op == FILTER_IS_NULL || clause->op == FILTER_IS_NOT_NULL;
    if (key->entity == FILTER_DATASET) {
        add_dataset(sql, clause);
    } else if (key->field == FIELD_RUN_ID && !pattern && !is_null) {
        add_run_id(db, sql, clause);
    } else if (key->field == FIELD_VALUE) {
        add_objective(sql, clause);
    } else if (key->entity == FILTER_METRIC) {
        add_metric(sql, clause, search_name(db, key->name));
    } else if (is_param_match(clause)) {
        sql_add(sql, "(SELECT ");
        add_param_match(sql, clause);
        sql_add(sql, " FROM main.params x WHERE x.run = r.id AND x.key = ");
        sql_add_i64(sql, search_name(db, key->name));
        sql_add(sql, ")");
    } else if (!add_parent(db, sql, clause)) {
        bool as_number = key->name != NULL && filter_is_numeric(clause);
        sql_add(sql, as_number ? "text_number(" : "(");
        search_add_value(db, sql, key);
        sql_add(sql, ")");
        search_add_comparison(sql, clause);
    }
}
