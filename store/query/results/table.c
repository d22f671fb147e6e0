/* SPDX-License-Identifier: Apache-2.0 */
/* table.c – reads a table of results, and checks the names that were asked for.
 */
#include "store/query/results/table.h"

#include <math.h>

#include "core/spec/table_options.h"
#include "store/query/internal.h"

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
        /* Those of `repeats` are no parameter, and are averaged anyway. */
        bool names_seeds = param->is_averaged && strcmp(name, "seed") == 0
                           && table->set.sweeps.len > 0;
        if (!names_seeds && !is_param(results, name)
            && results->configurations.len > 0) {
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

/* ---- the table ---- */

static void find_selected(struct result_table *table)
{
    const struct run_table *results = &table->set.results;
    CLEANUP(map_str_fini) struct map_str seen = {};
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

static void check_names(struct result_table *table,
                        const struct result_request *request)
{
    AUTO_JSON json_t *last = json_pack("[s*]", request->last);
    check_params(table, request->by);
    check_params(table, last);
    check_params(table, request->over);
    check_metric(&table->set, request->metric);
    for (size_t i = 0; i < json_array_size(table->common); i++) {
        const char *name = json_string_value(json_array_get(table->common, i));
        check_metric(&table->set, is_param(&table->set.results, name) ? NULL : name);
    }
    const char *label = NULL;
    json_t *metric = NULL;
    json_object_foreach(table->own_metrics, label, metric)
    {
        check_metric(&table->set, json_string_value(metric));
    }
}

/* `show` has names, and pairs of a label and its metric. */
static void split_shown(struct result_table *table)
{
    AUTO_JSON json_t *show = result_names_read(table->options, "show");
    table->own_metrics = table_option_pairs(json_object_get(table->options, "show"));
    json_object_del(table->own_metrics, "");
    for (size_t i = 0; i < json_array_size(show); i++) {
        if (strchr(json_string_value(json_array_get(show, i)), '=') == NULL) {
            json_array_append(table->common, json_array_get(show, i));
        }
    }
}

/* The merged ones come last, until table_merge_cells removes them. */
static void find_keys(struct result_table *table)
{
    struct run_table *results = &table->set.results;
    AUTO_JSON json_t *by = table->selects
                               ? json_copy(table->set.by)
                               : result_params_varying(&results->configurations);
    json_array_extend(by, table->set.merged);
    for (size_t i = 0; i < json_array_size(by); i++) {
        const struct table_key key = {
            .param = run_table_param(results, json_string_value(json_array_get(by, i)))
        };
        vec_push(&table->by, key);
    }
}

void result_table_read(struct store_reader *reader,
                       struct json_reader *args,
                       const json_t *refs,
                       const char *last,
                       struct result_table *out)
{
    json_t *options = table_options_merge(reader, args, refs);
    *out = (struct result_table){ .options = options,
                                  .names = table_option_pairs(
                                      json_object_get(options, "names")),
                                  .common = json_array(),
                                  .shown = json_array(),
                                  .notes = json_array(),
                                  .selected = json_array(),
                                  .percent = json_object(),
                                  .metrics = json_object() };
    split_shown(out);
    AUTO_JSON json_t *by = result_names_read(options, "by");
    AUTO_JSON json_t *over = result_names_read(options, "over");
    AUTO_SEARCH struct search search = { .of = FILTER_WINNOW };
    struct result_request request = { refs,
                                      by,
                                      over,
                                      .shown = json_string_value(
                                          json_array_get(out->common, 0)),
                                      .filter = &search.filter,
                                      .last = last };
    json_read_opt_str(args, "metric", &request.metric);
    json_read_opt_str(args, "goal", &request.goal);
    json_read_opt_str(args, "read", &request.read);
    search_read_filter(args, &search);
    if (!db_ok(&reader->db)) {
        return;
    }
    out->set = result_set_read(reader, &request);
    out->selects = json_array_size(out->set.by) + json_array_size(out->set.merged) > 0;
    out->averaged = result_params_averaged(&out->set.results);
    check_names(out, &request);
    run_table_select(&out->set.results, out->selects);
    find_selected(out);
    check_objective(out, &request);
    find_keys(out);
    table_cells_read(out);
    table_choose_shown(out);
    result_table_explain(out);
    table_merge_cells(out);
    table_choose_roles(out);
}

bool result_table_shows_param(const struct result_table *table, const char *name)
{
    return is_param(&table->set.results, name);
}

void result_table_fini(struct result_table *table)
{
    json_t *const parts[] = { table->options, table->names,    table->own_metrics,
                              table->common,  table->percent,  table->shown,
                              table->notes,   table->selected, table->averaged,
                              table->metrics };
    for (size_t i = 0; i < ARRAY_LEN(parts); i++) {
        json_decref(parts[i]);
    }
    mem_free(table->caption);
    vec_fini(&table->by);
    for (size_t i = 0; i < table->cells.len; i++) {
        table_cell_fini(&table->cells.ptr[i]);
    }
    vec_fini(&table->cells);
    result_set_fini(&table->set);
}
