/* SPDX-License-Identifier: Apache-2.0 */
/* logged_search.c – which logged models match, in order, a page of them.
 *
 * All models of the experiments are looked at, the newest first; where that is the
 * order asked for, only until the page is full. `datasets` of the request narrow down
 * which points count for conditions on metrics. Shares values, rows and page tokens
 * with the search of runs (search.h). Does not know how a model is shown. */
#include <string.h>

#include "base/mem.h"
#include "base/minmax.h"
#include "store/track/search.h"
#include "store/track/track.h"

#define FOUND_DEFAULT 50
#define FOUND_MAX     1000
/* Each becomes a condition in each clause on a metric. */
#define DATASETS_MAX 20

struct search_models {
    struct track *t;
    struct filter filter;
    struct filter_order order;
    const json_t *order_by; /* of the request, one a key; the rest of `order` is ours */
    const json_t *datasets;
    int64_t max;
    uint64_t check; /* of page tokens */
};

/* ---- the request ---- */

/* {"field_name": "metrics.loss" or an attribute, "ascending"}: the name stands there as
 * it is, without quotes. */
static void read_key(struct db *db, const json_t *entry, struct filter_order *order)
{
    const char *name = json_text(entry, "field_name");
    const char *dot = strchr(name, '.');
    size_t len = order->keys.len;
    if (dot == NULL) {
        enum err_code code =
            filter_order_parse(FILTER_LOGGED_MODELS, str_from(name), order, NULL);
        if (code != ERR_OK || order->keys.len != len + 1) {
            db_fail(db, ERR_INVALID, "Invalid order by field name: %.100s", name);
            return;
        }
    } else if (strncmp(name, "metrics.", strlen("metrics.")) == 0 && dot[1] != '\0') {
        struct filter_order_key key = { .key = { .entity = FILTER_METRIC,
                                                 .name = mem_strdup(dot + 1) } };
        vec_push(&order->keys, key);
    } else {
        db_fail(db, ERR_INVALID,
                "Invalid order by field name: %.100s. Only metrics are supported.",
                name);
        return;
    }
    order->keys.ptr[len].descending =
        json_is_false(json_object_get(entry, "ascending"));
}

static void read_order(struct search_models *s)
{
    bool by_time = false;
    s->order_by = json_object_get(s->t->request, "order_by");
    for (size_t i = 0; i < json_array_size(s->order_by) && db_ok(s->t->db); i++) {
        read_key(s->t->db, json_array_get(s->order_by, i), &s->order);
    }
    for (size_t i = 0; i < s->order.keys.len; i++) {
        by_time = by_time || s->order.keys.ptr[i].key.field == FIELD_CREATION_TIME;
    }
    if (!by_time) {
        struct filter_order_key newest = { .key = { .field = FIELD_CREATION_TIME },
                                           .descending = true };
        vec_push(&s->order.keys, newest);
    }
}

static void read_datasets(struct search_models *s)
{
    s->datasets = json_object_get(s->t->request, "datasets");
    size_t len = json_array_size(s->datasets);
    for (size_t i = 0; i < len; i++) {
        const json_t *dataset = json_array_get(s->datasets, i);
        if (json_text(dataset, "dataset_name")[0] == '\0') {
            db_fail(s->t->db, ERR_INVALID,
                    "`dataset_name` in the `datasets` clause must be specified.");
        }
    }
    if (len > DATASETS_MAX) {
        db_fail(s->t->db, ERR_INVALID, "datasets: at most %d per request",
                DATASETS_MAX);
    }
}

/* Of what makes a search the same on its next page. */
static uint64_t fingerprint(json_t *request)
{
    AUTO_JSON json_t *same = json_copy(request);
    IGNORE_ERR(json_object_del(same, "page_token"), "the first page has none");
    IGNORE_ERR(json_object_del(same, "max_results"), "it may be the default");
    AUTO_FREE char *text = json_dump_line(same);
    return str_hash64(str_from(text));
}

static void read_request(struct search_models *s)
{
    struct db *db = s->t->db;
    const json_t *max = json_object_get(s->t->request, "max_results");
    struct str filter = str_from(json_text(s->t->request, "filter"));
    s->max = max != NULL ? json_integer_value(max) : FOUND_DEFAULT;
    s->check = fingerprint(s->t->request);
    if (s->max < 1 || s->max > FOUND_MAX) {
        db_fail(db, ERR_INVALID, "max_results must be between 1 and %d", FOUND_MAX);
    }
    read_order(s);
    read_datasets(s);
    DB_TRY(db, filter_parse(FILTER_LOGGED_MODELS, filter, &s->filter, &db->failure));
}

/* ---- as SQL over the row `m` of logged_models ---- */

static const char *field_sql(enum filter_field field)
{
    return field == FIELD_NAME         ? "m.name"
           : field == FIELD_MODEL_ID   ? "m.model_id"
           : field == FIELD_MODEL_TYPE ? "m.type"
           : field == FIELD_RUN_ID     ? "m.source_run"
           : field == FIELD_STATUS ? "CASE m.status WHEN 1 THEN 'PENDING' WHEN 2 THEN "
                                     "'READY' ELSE 'FAILED' END"
           : field == FIELD_CREATION_TIME    ? "m.created_ms"
           : field == FIELD_LAST_UPDATE_TIME ? "m.updated_ms"
                                             : "coalesce((SELECT e.artifact_location"
                                               " FROM experiments e WHERE e.id ="
                                               " m.experiment), 'mlflow-artifacts:/' ||"
                                               " m.experiment) || '/models/' ||"
                                               " m.model_id || '/artifacts'";
}

/* " AND x.dataset = ? …" for an object with dataset_name and dataset_digest. */
static void add_dataset(struct sql *sql, const json_t *object)
{
    static const char *const fields[][2] = { { "dataset_name", " AND x.dataset = " },
                                             { "dataset_digest", " AND x.digest = " } };
    for (size_t i = 0; i < ARRAY_LEN(fields); i++) {
        const char *text = json_text(object, fields[i][0]);
        if (text[0] != '\0') {
            sql_add(sql, fields[i][1]);
            sql_add_text(sql, text);
        }
    }
}

/* The condition that a point `x` is of one of the datasets. */
static void add_datasets(const struct search_models *s, struct sql *sql)
{
    size_t len = json_array_size(s->datasets);
    for (size_t i = 0; i < len; i++) {
        sql_add(sql, i == 0 ? " AND ((1" : " OR (1");
        add_dataset(sql, json_array_get(s->datasets, i));
        sql_add(sql, ")");
    }
    sql_add(sql, len > 0 ? ")" : "");
}

/* Some point of the metric fits, not only the newest. */
static void add_metric(const struct search_models *s,
                       struct sql *sql,
                       const struct filter_clause *clause)
{
    int64_t key = search_name(s->t->db, clause->key.name);
    sql_add(sql, "EXISTS (SELECT 1 FROM logged_model_metrics x WHERE x.model = m.id"
                 " AND x.key = ");
    sql_add_i64(sql, key);
    add_datasets(s, sql);
    sql_add(sql, clause->op == FILTER_NE ? " AND (x.value IS NULL OR x.value"
                                         : " AND (x.value");
    search_add_comparison(sql, clause);
    sql_add(sql, "))");
}

static void add_clause(const struct search_models *s,
                       struct sql *sql,
                       const struct filter_clause *clause)
{
    sql_add(sql, " AND ");
    if (clause->key.entity == FILTER_METRIC) {
        add_metric(s, sql, clause);
        return;
    }
    if (clause->key.entity == FILTER_ATTRIBUTE) {
        sql_add(sql, "(");
        sql_add(sql, field_sql(clause->key.field));
        sql_add(sql, ")");
        search_add_comparison(sql, clause);
        return;
    }
    sql_add(sql, clause->key.entity == FILTER_PARAM
                     ? "EXISTS (SELECT 1 FROM logged_model_data d WHERE d.model = m.id"
                       " AND d.kind = 1 AND d.key = "
                     : "EXISTS (SELECT 1 FROM logged_model_data d WHERE d.model = m.id"
                       " AND d.kind = 2 AND d.key = ");
    sql_add_text(sql, clause->key.name);
    sql_add(sql, " AND d.value");
    search_add_comparison(sql, clause);
    sql_add(sql, ")");
}

static void add_value(const struct search_models *s, struct sql *sql, size_t i)
{
    const struct filter_key *key = &s->order.keys.ptr[i].key;
    sql_add(sql, ", ");
    if (key->entity == FILTER_ATTRIBUTE) {
        sql_add(sql, field_sql(key->field));
        return;
    }
    int64_t name = search_name(s->t->db, key->name);
    sql_add(sql, "(SELECT coalesce(x.value, 'n') FROM logged_model_metrics x"
                 " WHERE x.model = m.id AND x.key = ");
    sql_add_i64(sql, name);
    add_dataset(sql, json_array_get(s->order_by, i));
    sql_add(sql, " ORDER BY x.time_ms DESC, x.step DESC LIMIT 1)");
}

static void compose(const struct search_models *s, struct sql *sql)
{
    bool by_metric = false;
    AUTO_FREE char *experiments =
        json_dump_line(json_object_get(s->t->request, "experiment_ids"));
    sql_add(sql, "SELECT m.id");
    for (size_t i = 0; i < s->order.keys.len; i++) {
        add_value(s, sql, i);
    }
    sql_add(sql, " FROM logged_models m WHERE m.experiment IN (SELECT value"
                 " FROM json_each(");
    sql_add_text(sql, experiments);
    sql_add(sql, "))");
    for (size_t i = 0; i < s->filter.clauses.len; i++) {
        const struct filter_clause *clause = &s->filter.clauses.ptr[i];
        by_metric = by_metric || clause->key.entity == FILTER_METRIC;
        add_clause(s, sql, clause);
    }
    if (json_array_size(s->datasets) > 0 && !by_metric) {
        sql_add(sql, " AND EXISTS (SELECT 1 FROM logged_model_metrics x"
                     " WHERE x.model = m.id");
        add_datasets(s, sql);
        sql_add(sql, ")");
    }
    sql_add(sql, " ORDER BY m.created_ms DESC");
}

/* ---- rows ---- */

/* Models with equal values: the newest first. */
static struct search_row read_row(const struct filter_order *order, struct stmt *stmt)
{
    struct search_row row = { .run = col_u64(stmt, 0) };
    for (size_t i = 0; i < sizeof row.run; i++) {
        row.uuid[i] = (uint8_t)(~row.run >> (56 - 8 * i));
    }
    row.values = mem_alloc_array(order->keys.len, sizeof *row.values);
    for (size_t i = 0; i < order->keys.len; i++) {
        row.values[i] = search_read_value(stmt, (int)i + 1, &order->keys.ptr[i].key);
    }
    return row;
}

static void take_rows(struct search_models *s, struct search_rows *rows)
{
    AUTO_SQL struct sql sql;
    const struct filter_order_key *first = &s->order.keys.ptr[0];
    size_t ordered =
        first->key.field == FIELD_CREATION_TIME && first->descending ? 1 : 0;
    bool done = false;
    sql_init(&sql);
    compose(s, &sql);
    AUTO_STMT struct stmt row = sql_open(&sql, s->t->db);
    sql_bind(&sql, &row);
    while (!done && stmt_next(&row)) {
        search_rows_add(rows, read_row(&s->order, &row), ordered, &done);
    }
    search_rows_finish(rows);
}

static void answer(struct search_models *s, const struct search_rows *rows)
{
    struct strbuf *out = s->t->out;
    size_t len = rows->items.len;
    size_t shown = MIN_OF(len, (size_t)s->max);
    strbuf_addc(out, '{');
    for (size_t i = 0; i < shown; i++) {
        strbuf_adds(out, i == 0 ? "\"models\": [" : ", ");
        logged_model_render(s->t, rows->items.ptr[i].run);
    }
    strbuf_adds(out, shown > 0 ? "]" : "");
    if (len > shown) {
        AUTO_FREE char *token =
            search_token(&rows->items.ptr[shown - 1], s->order.keys.len, s->check);
        render_member(out, "next_page_token", token);
    }
    strbuf_addc(out, '}');
}

static void search_models_fini(struct search_models *s)
{
    filter_fini(&s->filter);
    filter_order_fini(&s->order);
}

void logged_models_search(struct track *t)
{
    struct search_models CLEANUP(search_models_fini) s = { .t = t };
    struct search_row after = { .run = 0 };
    const char *token = json_text(t->request, "page_token");
    read_request(&s);
    size_t keys = s.order.keys.len;
    struct search_rows rows = { .order = &s.order, .want = (size_t)s.max + 1 };
    if (token[0] != '\0') {
        DB_TRY(t->db,
               search_token_parse(token, keys, s.check, &after, &t->db->failure));
        rows.after = &after;
    }
    if (db_ok(t->db)) {
        take_rows(&s, &rows);
        answer(&s, &rows);
    }
    search_rows_fini(&rows);
    search_row_fini(&after, keys);
}
