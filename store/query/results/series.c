/* SPDX-License-Identifier: Apache-2.0 */
/* series.c – mean learning curves, and results against one parameter. */
#include "store/query/results/series.h"

#include <math.h>
#include <stdlib.h>

#include "base/minmax.h"
#include "store/query/internal.h"
#include "store/query/results/results.h"
#include "store/query/results/statistics.h"

struct reading {
    const struct result_table *table;
    const char *metric;
    size_t compared; /* leading parameters of `by` that tell the lines apart */
    size_t points_max;
    json_t *series;
    bool is_cut, is_interpolated, has_repeated_steps;
};

static json_t *cell_param(const struct reading *r, size_t cell, const char *name)
{
    return json_object_get(
        json_object_get(json_array_get(r->table->cells, cell), "params"), name);
}

/* Returns the points of the cell's line. Cells of one line are adjacent. */
static json_t *line_of_cell(const struct reading *r, size_t cell)
{
    AUTO_STRBUF struct strbuf label = STRBUF_INIT(SIZE_MAX / 2);
    AUTO_JSON json_t *params = json_object();
    for (size_t i = 0; i < r->compared; i++) {
        const struct result_param *param = r->table->by.ptr[i];
        const struct result_value *value =
            result_cell_value(r->table->set.results.cells.ptr[cell], param);
        if (value != NULL) {
            strbuf_adds(&label, label.len > 0 ? ", " : "");
            if (!param->has_text) {
                strbuf_addf(&label, "%s=", param->name);
            }
            strbuf_adds(&label, value->text);
            put_named(params, param->name,
                      json_incref(cell_param(r, cell, param->name)));
        }
    }
    json_t *line = json_array_get(r->series, json_array_size(r->series) - 1);
    if (json_equal(params, json_object_get(line, "params")) == 0) {
        const char *unnamed = r->compared > 0 ? "(none)" : "mean";
        line = json_pack("{sosOs[]}", "label",
                         json_utf8(label.len > 0 ? strbuf_cstr(&label) : unnamed),
                         "params", params, "points");
        json_push(r->series, line);
    }
    return json_object_get(line, "points");
}

static void note_if(const struct reading *r, bool applies, const char *text)
{
    if (applies) {
        json_push(r->table->notes, json_string(text));
    }
}

/* ---- learning curves ---- */

typedef VEC(run_curve) curve_list;

/* A step that is reported again replaces itself and all later ones, as after a restart.
 */
static void keep_ascending(struct reading *r, run_curve *curve)
{
    size_t len = 0;
    for (size_t i = 0; i < curve->len; i++) {
        while (len > 0 && curve->ptr[len - 1].step >= curve->ptr[i].step) {
            len--;
            r->has_repeated_steps = true;
        }
        curve->ptr[len++] = curve->ptr[i];
    }
    curve->len = len;
}

/* The first point at or after the step, or else the last. */
static const struct run_point *point_from(const run_curve *curve, int64_t step)
{
    size_t low = 0;
    for (size_t high = curve->len - 1; low < high;) {
        size_t middle = low + (high - low) / 2;
        if (curve->ptr[middle].step < step) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return &curve->ptr[low];
}

/* All curves span the step. */
static struct statistics
statistics_at(struct reading *r, const curve_list *curves, int64_t step)
{
    struct statistics stats = { 0 };
    for (size_t i = 0; i < curves->len; i++) {
        const struct run_point *at = point_from(&curves->ptr[i], step);
        double value = at->value;
        if (at->step != step) {
            value += (at[-1].value - value) * ((double)at->step - (double)step)
                     / ((double)at->step - (double)at[-1].step);
            r->is_interpolated = true;
        }
        if (isfinite(value)) {
            statistics_add(&stats, value);
        }
    }
    return stats;
}

static json_t *mean_at_step(struct reading *r, const curve_list *curves, int64_t step)
{
    struct statistics stats = statistics_at(r, curves, step);
    bool has_all = stats.count == curves->len;
    return json_pack("{sIsososI}", "x", (json_int_t)step, "mean",
                     has_all ? json_f64(statistics_mean(&stats)) : json_null(), "std",
                     has_all ? statistics_deviation(&stats) : json_null(), "runs",
                     (json_int_t)curves->len);
}

/* Only where all runs have values: the mean of the remaining ones would jump. */
static void average_curves(struct reading *r, const curve_list *curves, json_t *points)
{
    const run_curve *longest = &curves->ptr[0];
    int64_t from = INT64_MIN;
    int64_t to = INT64_MAX;
    for (size_t i = 0; i < curves->len; i++) {
        const run_curve *curve = &curves->ptr[i];
        int64_t end = curve->ptr[curve->len - 1].step;
        r->is_cut |= i > 0 && (curve->ptr[0].step != from || end != to);
        from = max_i64(from, curve->ptr[0].step);
        to = min_i64(to, end);
        longest = curve->len > longest->len ? curve : longest;
    }
    if (from > to) {
        return;
    }
    const struct run_point *first = point_from(longest, from);
    size_t steps = (size_t)(point_from(longest, to) - first) + 1;
    AUTO_FREE double *means = mem_alloc_array(steps, sizeof *means);
    AUTO_FREE bool *keep = mem_alloc_array(steps, sizeof *keep);
    for (size_t i = 0; i < steps; i++) {
        struct statistics stats = statistics_at(r, curves, min_i64(first[i].step, to));
        means[i] = stats.count == curves->len ? statistics_mean(&stats) : (double)NAN;
    }
    downsample(means, steps, r->points_max, keep);
    for (size_t i = 0; i < steps; i++) {
        if (keep[i]) {
            json_push(points, mean_at_step(r, curves, min_i64(first[i].step, to)));
        }
    }
}

static void read_mean_curve(struct reading *r, size_t cell)
{
    const struct configuration *best = r->table->set.results.cells.ptr[cell]->best;
    struct db *db = &r->table->set.reader->db;
    int64_t key = search_name(db, r->metric);
    json_t *points = line_of_cell(r, cell);
    AUTO_VEC curve_list curves = { 0 };
    for (size_t i = 0; best != NULL && i < best->runs.len; i++) {
        if (best->runs.ptr[i]->outcome != OUTCOME_RESULT) {
            continue;
        }
        run_curve curve = run_curve_read(db, best->runs.ptr[i], key);
        keep_ascending(r, &curve);
        if (curve.len > 0) {
            vec_push(&curves, curve);
        }
    }
    if (curves.len > 0) {
        average_curves(r, &curves, points);
    }
    for (size_t i = 0; i < curves.len; i++) {
        vec_fini(&curves.ptr[i]);
    }
}

static void read_curves(struct reading *r, json_t *out)
{
    const struct result_table *table = r->table;
    AUTO_STRBUF struct strbuf caption = STRBUF_INIT(SIZE_MAX / 2);
    for (size_t i = 0; i < table->set.results.cells.len; i++) {
        read_mean_curve(r, i);
    }
    strbuf_addf(&caption, "%s, mean over %s", r->metric,
                json_array_size(table->averaged) > 0 ? ""
                                                     : "runs with equal parameters");
    result_names_print(table->averaged, &caption);
    if (json_array_size(table->selected) > 0) {
        strbuf_adds(&caption, "; ");
        result_names_print(table->selected, &caption);
        strbuf_addf(&caption, " selected by %s", result_set_criterion(&table->set));
    }
    json_put(out, "caption", json_utf8(strbuf_cstr(&caption)));
    note_if(
        r, r->is_cut,
        "runs differ in length: a line covers only the steps that all its runs span");
    note_if(r, r->is_interpolated,
            "runs report at different steps, and are interpolated linearly");
    note_if(r, r->has_repeated_steps,
            "where a run repeats steps, only its last pass is used");
}

/* ---- results against a parameter ---- */

static int compare_values(const void *a, const void *b)
{
    return result_value_cmp(*(const struct result_value *const *)a,
                            *(const struct result_value *const *)b);
}

static void read_slice(const struct reading *r, json_t *out)
{
    const struct result_table *table = r->table;
    const struct result_param *param = table->by.ptr[r->compared];
    AUTO_VEC value_list values = { 0 };
    bool is_lacking = false;
    for (size_t i = 0; i < table->set.results.cells.len; i++) {
        const struct result_value *value =
            result_cell_value(table->set.results.cells.ptr[i], param);
        json_t *metrics = json_object_get(json_array_get(table->cells, i), "metrics");
        json_t *points = line_of_cell(r, i);
        is_lacking |= value == NULL;
        if (value != NULL) {
            json_t *point = json_pack("{sosnsnsi}", "x",
                                      param->has_text ? json_utf8(value->text)
                                                      : json_f64(value->number),
                                      "mean", "std", "runs", 0);
            IGNORE_ERR(json_object_update(point, json_object_get(metrics, r->metric)),
                       "a cell without a result is a gap");
            json_push(points, point);
            /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
            vec_push(&values, value);
        }
    }
    if (param->has_text && values.len > 0) {
        json_t *items = put_array(out, "items");
        qsort(values.ptr, values.len, sizeof(void *), compare_values);
        for (size_t i = 0; i < values.len; i++) {
            if (i == 0 || values.ptr[i] != values.ptr[i - 1]) {
                json_push(items, json_utf8(values.ptr[i]->text));
            }
        }
    }
    json_put(out, "parameter", json_utf8(param->name));
    json_put(out, "caption", json_utf8(table->caption));
    note_if(r, is_lacking, "runs without this parameter are not shown");
}

/* `by`, with the parameter moved or added to its end. */
static json_t *read_compared(struct json_reader *args, const char *parameter)
{
    AUTO_JSON json_t *given = result_names_read(args, "by");
    json_t *by = json_array();
    for (size_t i = 0; i < json_array_size(given); i++) {
        json_t *name = json_array_get(given, i);
        if (parameter == NULL || strcmp(json_string_value(name), parameter) != 0) {
            json_push(by, json_incref(name));
        }
    }
    if (parameter != NULL) {
        json_push(by, json_utf8(parameter));
    }
    return by;
}

json_t *result_series_read(struct store_reader *reader,
                           struct json_reader *args,
                           const char *parameter,
                           int64_t points)
{
    const struct subject_args given = subject_read_args(args);
    AUTO_JSON json_t *refs = json_pack("[s]", given.text);
    AUTO_JSON json_t *by = read_compared(args, parameter);
    AUTO_JSON json_t *over = result_names_read(args, "over");
    AUTO_JSON json_t *show = result_names_read(args, "show");
    AUTO_SEARCH struct search search = { .of = FILTER_WINNOW };
    const struct result_request request = { refs,       by,
                                            over,       given.metric,
                                            given.goal, .filter = &search.filter };
    search_read_filter(args, &search);
    if (!db_ok(&reader->db)) {
        return NULL;
    }
    AUTO_RESULT_TABLE struct result_table table;
    result_table_read(reader, &request, show, &table);
    /* The table's default, a test metric, is seldom a curve. */
    const char *metric =
        text_or(show == NULL && parameter == NULL
                    ? table.set.choice.metric
                    : json_string_value(json_array_get(table.shown, 0)),
                "");
    if (json_array_size(show) > 1
        || (show != NULL && result_table_shows_param(&table, metric))) {
        db_fail(&reader->db, ERR_USAGE, "a plot takes one metric in --show");
    }
    if (!db_ok(&reader->db)) {
        return NULL;
    }
    json_t *out =
        json_pack("{sosOso}", "metric", json_utf8(metric), "notes", table.notes,
                  "params", result_params_varying(&table.set.results.configurations));
    struct reading r = { .table = &table,
                         .metric = metric,
                         .compared = table.by.len - (parameter != NULL),
                         .points_max = points > 1 ? (size_t)points : SIZE_MAX,
                         .series = put_array(out, "series") };
    if (parameter != NULL) {
        read_slice(&r, out);
    } else {
        read_curves(&r, out);
    }
    return out;
}
