/* SPDX-License-Identifier: Apache-2.0 */
/* table.c – the cells of a table of results, each with the statistics of its metrics.
 */
#include "store/query/results/results.h"

#include <math.h>
#include <stdlib.h>

#include "base/ascii.h"
#include "store/query/results/statistics.h"

/* ---- names ---- */

static void
fail_unknown(struct db *db, const char *kind, const char *name, const json_t *known)
{
    size_t len = json_array_size(known);
    AUTO_FREE const char **names = mem_alloc_array(len + 1, sizeof *names);
    AUTO_STRBUF struct strbuf list = STRBUF_INIT(SIZE_MAX / 2);
    for (size_t i = 0; i < len; i++) {
        names[i] = json_string_value(json_array_get(known, i));
    }
    result_names_print(known, &list);
    AUTO_FREE char *near = did_you_mean(name, names, len);
    db_fail(db, ERR_NOTFOUND, "no run has the %s '%.50s'%s They have: %s", kind, name,
            near[0] != '\0' ? near : ".", len > 0 ? strbuf_cstr(&list) : "none");
}

static bool is_param(const struct run_table *results, const char *name)
{
    const struct result_param *param = map_str_get(&results->params, str_from(name));
    return param != NULL && param->values.len > 0;
}

static void check_params(struct result_table *table, const json_t *names)
{
    const struct run_table *results = &table->set.results;
    struct db *db = &table->set.reader->db;
    for (size_t i = 0; i < json_array_size(names); i++) {
        const char *name = json_string_value(json_array_get(names, i));
        const struct result_param *param =
            map_str_get(&results->params, str_from(name));
        if (param->is_compared && param->is_averaged) {
            db_fail(db, ERR_USAGE, "'%.50s' cannot be in both --by and --over", name);
        }
        if (!is_param(results, name) && results->configurations.len > 0) {
            AUTO_JSON json_t *known = result_params_varying(&results->configurations);
            json_array_extend(known, table->averaged);
            fail_unknown(db, "parameter", name, known);
        }
    }
}

static bool any_run_has(const struct result_set *set, const char *metric)
{
    struct db *db = &set->reader->db;
    int64_t key = search_name(db, metric);
    bool found = false;
    for (size_t i = 0; key != 0 && i < set->results.runs.len && !found; i++) {
        double value = 0;
        found = run_metric_read(db, set->results.runs.ptr[i], key, READ_LAST, &value)
                || !isnan(value);
    }
    return found;
}

/* Before the first report, no name can be called wrong. */
static void check_metric(const struct result_set *set, const char *metric)
{
    if (metric == NULL
        || (set->choice.metric_source == CHOICE_FILE
            && strcmp(metric, set->choice.metric) == 0)
        || any_run_has(set, metric)) {
        return;
    }
    AUTO_JSON json_t *known = result_set_metrics(set);
    if (json_array_size(known) > 0) {
        fail_unknown(&set->reader->db, "metric", metric, known);
    }
}

/* "acc" for "val_acc" and "Acc/test". Owned. */
static char *name_without_phase(const char *name)
{
    AUTO_STRBUF struct strbuf rest = STRBUF_INIT(SIZE_MAX / 2);
    for (const char *at = name; *at != '\0'; at += strspn(at, "_-/. ")) {
        struct str word = str_from_n(at, strcspn(at, "_-/. "));
        for (size_t i = 0; word_phase(word) == DATA_PHASE_NONE && i < word.len; i++) {
            strbuf_addc(&rest, ascii_lower(at[i]));
        }
        at += word.len;
    }
    return mem_strdup(strbuf_cstr(&rest));
}

static const char *test_counterpart(const char *metric, json_t *metrics)
{
    AUTO_FREE char *wanted = name_without_phase(metric);
    const char *name = NULL;
    json_t *unused = NULL;
    json_object_foreach(metrics, name, unused)
    {
        AUTO_FREE char *plain = name_without_phase(name);
        if (name_phase(str_from(name)) == DATA_PHASE_TEST
            && strcmp(plain, wanted) == 0) {
            return name;
        }
    }
    return metric;
}

static void show_counterpart(struct result_table *table, const char *objective)
{
    if (objective == NULL) {
        return;
    }
    const char *name = test_counterpart(objective, table->metrics);
    for (size_t i = 0; i < json_array_size(table->shown); i++) {
        if (strcmp(json_string_value(json_array_get(table->shown, i)), name) == 0) {
            return;
        }
    }
    json_push(table->shown, json_utf8(name));
}

static void choose_shown(struct result_table *table, const json_t *show)
{
    const struct result_set *set = &table->set;
    for (size_t i = 0; i < json_array_size(show); i++) {
        const char *name = json_string_value(json_array_get(show, i));
        check_metric(&table->set, is_param(&table->set.results, name) ? NULL : name);
        json_push(table->shown, json_utf8(name));
    }
    if (json_array_size(show) == 0) {
        show_counterpart(table, set->choice.metric);
        for (size_t i = 0; set->uses_own_objectives && i < set->sweeps.len; i++) {
            show_counterpart(table, set->sweeps.ptr[i].objective.metric);
        }
    }
}

/* ---- cells ---- */

const struct result_value *result_cell_value(const struct result_cell *cell,
                                             const struct result_param *param)
{
    return value_list_find(&cell->configurations.ptr[0]->values, param);
}

struct sorted_cell {
    struct result_cell *cell;
    const struct result_table *table;
};

static int compare_cells(const void *left, const void *right)
{
    const struct sorted_cell *a = left;
    const struct sorted_cell *b = right;
    int order = 0;
    for (size_t i = 0; i < a->table->by.len && order == 0; i++) {
        const struct result_param *param = a->table->by.ptr[i];
        order = result_value_cmp(result_cell_value(a->cell, param),
                                 result_cell_value(b->cell, param));
    }
    return order;
}

static void sort_cells(struct result_table *table)
{
    struct run_table *results = &table->set.results;
    AUTO_FREE struct sorted_cell *all =
        mem_alloc_array(results->cells.len + 1, sizeof *all);
    for (size_t i = 0; i < results->cells.len; i++) {
        all[i] = (struct sorted_cell){ results->cells.ptr[i], table };
    }
    qsort(all, results->cells.len, sizeof *all, compare_cells);
    for (size_t i = 0; i < results->cells.len; i++) {
        results->cells.ptr[i] = all[i].cell;
    }
}

struct measuring {
    struct result_table *table;
    struct map_str by_name;      /* struct statistics */
    const struct map_str *taken; /* names that are left out */
};

static void measure_metric(void *ctx, const char *name, double value, bool is_at_step)
{
    struct measuring *m = ctx;
    struct statistics *stats = map_str_get(&m->by_name, str_from(name));
    if (m->taken != NULL && map_str_has(m->taken, str_from(name))) {
        return;
    }
    if (!is_at_step || json_object_get(m->table->metrics, name) == NULL) {
        put_named(m->table->metrics, name,
                  json_integer(json_int(m->table->metrics, name) + !is_at_step));
    }
    if (isnan(value)) {
        return;
    }
    if (stats == NULL) {
        stats = mem_alloc(sizeof *stats);
        map_str_set(&m->by_name, str_from(name), stats);
    }
    statistics_add(stats, value);
}

static void put_statistics(struct measuring *m, json_t *metrics)
{
    const char *name = NULL;
    void *item = NULL;
    for (size_t at = 0; map_str_next(&m->by_name, &at, &name, &item);) {
        const struct statistics *stats = item;
        put_named(metrics, name,
                  json_pack("{sososI}", "mean", json_f64(statistics_mean(stats)), "std",
                            statistics_deviation(stats), "runs",
                            (json_int_t)stats->count));
    }
    map_str_destroy_all(&m->by_name, mem_free);
}

/* The parent of a configuration's folds often logs the test score of a final fit. */
static void
put_results(struct result_table *table, const struct configuration *best, json_t *row)
{
    struct measuring own = { .table = table };
    struct measuring of_parents = { .table = table, .taken = &own.by_name };
    for (size_t i = 0; i < best->runs.len; i++) {
        const struct result_run *run = best->runs.ptr[i];
        if (run->outcome == OUTCOME_RESULT) {
            json_push(json_object_get(row, "run_ids"), json_string(run->id.hex));
            run_metrics_each(&table->set, run, measure_metric, &own);
        }
    }
    for (size_t i = 0; i < best->runs.len; i++) {
        const struct result_run *parent = best->runs.ptr[i]->parent;
        if (parent != NULL && parent->name != NULL && !parent->has_rivals_below
            && (i == 0 || parent != best->runs.ptr[i - 1]->parent)) {
            run_metrics_each(&table->set, parent, measure_metric, &of_parents);
        }
    }
    put_statistics(&own, json_object_get(row, "metrics"));
    put_statistics(&of_parents, json_object_get(row, "metrics"));
}

/* Else it only holds the place of a matrix's cell without trials. */
static bool was_tried(const struct configuration *configuration)
{
    const run_list *runs = &configuration->runs;
    return runs->len != 1 || runs->ptr[0]->name != NULL || runs->ptr[0]->repeat > 0;
}

static json_t *count_left_out(struct result_table *table,
                              const struct result_cell *cell)
{
    json_t *counts = json_object();
    for (size_t i = 0; i < cell->configurations.len; i++) {
        const run_list *runs = &cell->configurations.ptr[i]->runs;
        for (size_t k = 0; k < runs->len && was_tried(cell->configurations.ptr[i]);
             k++) {
            enum run_outcome outcome = runs->ptr[k]->outcome;
            const char *key = run_outcome_name(outcome);
            table->outcomes[outcome]++;
            if (outcome != OUTCOME_RESULT) {
                json_put_i64(counts, key, json_int(counts, key) + 1);
            }
        }
    }
    return counts;
}

static void put_value(json_t *params, const struct result_value *value)
{
    if (value != NULL) {
        put_named(params, value->param->name,
                  value->param->is_chosen
                      ? typed_value(value->kind, value->text)
                      : value_json(logged_value_of(value->param->name, value->text)));
    }
}

static json_t *describe_cell(struct result_table *table, const struct result_cell *cell)
{
    json_int_t tried = 0;
    for (size_t i = 0; i < cell->configurations.len; i++) {
        tried += was_tried(cell->configurations.ptr[i]);
    }
    json_t *params = json_object();
    json_t *row =
        json_pack("{sos{}sIs[]so}", "params", params, "metrics", "configurations",
                  tried, "run_ids", "left_out", count_left_out(table, cell));
    for (size_t i = 0; i < table->by.len; i++) {
        put_value(params, result_cell_value(cell, table->by.ptr[i]));
    }
    if (cell->best != NULL) {
        for (size_t i = 0; i < cell->best->values.len; i++) {
            put_value(params, cell->best->values.ptr[i]);
        }
        put_results(table, cell->best, row);
    }
    return row;
}

/* ---- the table ---- */

static void find_selected(struct result_table *table)
{
    const struct run_table *results = &table->set.results;
    CLEANUP(map_str_fini) struct map_str seen = { 0 };
    for (size_t i = 0; table->selects && i < results->cells.len; i++) {
        AUTO_JSON json_t *names =
            result_params_varying(&results->cells.ptr[i]->configurations);
        for (size_t k = 0; k < json_array_size(names); k++) {
            json_t *name = json_array_get(names, k);
            if (map_str_set(&seen, str_from(json_string_value(name)), table) == NULL) {
                json_push(table->selected, json_incref(name));
            }
        }
    }
}

static void check_objective(const struct result_table *table,
                            const struct result_request *request)
{
    const struct result_set *set = &table->set;
    const char *selected = json_string_value(json_array_get(table->selected, 0));
    if (selected != NULL && !set->has_objective) {
        db_fail(&set->reader->db, ERR_USAGE,
                "a cell has several values of '%.50s': select one by a validation "
                "metric with --metric, or add it to --by or --over",
                selected);
    }
    if ((selected != NULL || str_eq_c(str_from(request->read), "best"))
        && set->choice.goal_source == CHOICE_UNKNOWN) {
        db_fail(&set->reader->db, ERR_USAGE,
                "cannot tell whether a higher or lower '%.100s' is better; specify "
                "--goal min or --goal max",
                text_or(set->choice.metric, ""));
    }
}

void result_table_read(struct store_reader *reader,
                       const struct result_request *request,
                       const json_t *show,
                       struct result_table *out)
{
    struct result_request wanted = *request;
    wanted.shown = json_string_value(json_array_get(show, 0));
    *out = (struct result_table){ .set = result_set_read(reader, &wanted),
                                  .cells = json_array(),
                                  .shown = json_array(),
                                  .notes = json_array(),
                                  .selected = json_array(),
                                  .metrics = json_object() };
    struct run_table *results = &out->set.results;
    out->selects = json_array_size(out->set.by) > 0;
    out->averaged = result_params_averaged(results);
    check_params(out, request->by);
    check_params(out, request->over);
    check_metric(&out->set, request->metric);
    run_table_select(results, out->selects);
    find_selected(out);
    check_objective(out, request);
    AUTO_JSON json_t *by = out->selects
                               ? json_incref(out->set.by)
                               : result_params_varying(&results->configurations);
    for (size_t i = 0; i < json_array_size(by); i++) {
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
        vec_push(&out->by,
                 run_table_param(results, json_string_value(json_array_get(by, i))));
    }
    sort_cells(out);
    for (size_t i = 0; i < results->cells.len; i++) {
        json_push(out->cells, describe_cell(out, results->cells.ptr[i]));
    }
    choose_shown(out, show);
    result_table_explain(out);
}

bool result_table_shows_param(const struct result_table *table, const char *name)
{
    return is_param(&table->set.results, name);
}

void result_table_fini(struct result_table *table)
{
    json_t *const parts[] = { table->cells,    table->shown,    table->notes,
                              table->selected, table->averaged, table->metrics };
    for (size_t i = 0; i < ARRAY_LEN(parts); i++) {
        json_decref(parts[i]);
    }
    mem_free(table->caption);
    vec_fini(&table->by);
    result_set_fini(&table->set);
}
