/* SPDX-License-Identifier: Apache-2.0 */
/* series.c – mean learning curves, and results against one parameter. */
#include "store/query/results/series.h"

#include <math.h>
#include <stdlib.h>

#include "base/minmax.h"
#include "store/query/curve_buckets.h"
#include "store/query/internal.h"
#include "store/query/results/statistics.h"
#include "store/query/results/table.h"

/* Of all lines of a figure, and the fewest of one. */
#define FIGURE_POINTS   20000
#define LINE_POINTS_MIN 25

struct reading {
    const struct result_table *table;
    const char *metric; /* NULL: each cell's own */
    size_t compared;    /* leading keys that tell the lines apart */
    bool has_panels;    /* for those keys that are no methods */
    size_t points_max;
    double smoothing;
    json_t *series;
    json_t *colors; /* indexes by the labels of lines */
    bool is_cut, is_interpolated, has_repeated_steps, has_diverged;
};

static const char *metric_of(const struct reading *r, const struct table_cell *cell)
{
    bool is_curve = r->compared == r->table->by.len;
    const char *objective =
        cell->objective != NULL ? cell->objective->metric : r->table->set.choice.metric;
    return text_or(r->metric, text_or(is_curve ? objective : cell->own_metric, ""));
}

/* A value keeps its colour when others are filtered out. `only` is the line's one
 * label, or NULL. */
static json_int_t
color_of(const struct reading *r, const char *label, const struct result_value *only)
{
    json_int_t earlier = 0;
    for (size_t i = 0; only != NULL && i < only->param->values.len; i++) {
        earlier += result_value_cmp(only->param->values.ptr[i], only) < 0;
    }
    if (json_object_get(r->colors, label) == NULL) {
        put_named(r->colors, label,
                  json_integer(only != NULL ? earlier
                                            : (json_int_t)json_object_size(r->colors)));
    }
    return json_int(r->colors, label);
}

/* Returns the points of the cell's line. Cells of one line are adjacent. */
static json_t *line_of_cell(const struct reading *r, const struct table_cell *cell)
{
    AUTO_STRBUF struct strbuf label = STRBUF_INIT(SIZE_MAX / 2);
    AUTO_STRBUF struct strbuf panel = STRBUF_INIT(SIZE_MAX / 2);
    AUTO_STRBUF struct strbuf title = STRBUF_INIT(SIZE_MAX / 2);
    AUTO_JSON json_t *params = json_object();
    const struct result_value *only = NULL;
    for (size_t i = 0; i < r->compared; i++) {
        const struct result_value *value = cell->labels.ptr[i];
        struct strbuf *text =
            r->has_panels && !key_is_method(r->table, i) ? &panel : &label;
        if (value != NULL) {
            only = text == &panel ? only : label.len == 0 ? value : NULL;
            strbuf_adds(text, text->len > 0 ? ", " : "");
            table_print_label(r->table, i, value, text);
            json_copy_member(json_object_get(cell->json, "params"), value->param->name,
                             params, value->param->name);
        }
    }
    json_t *line = json_array_get(r->series, json_array_size(r->series) - 1);
    if (json_equal(params, json_object_get(line, "params")) == 0) {
        const char *name = label.len > 0                       ? strbuf_cstr(&label)
                           : r->compared > 0 && !r->has_panels ? "(none)"
                                                               : "mean";
        table_print_metric(r->table, metric_of(r, cell), &title);
        line =
            json_pack("{sosOs[]sososIsf}", "label", json_utf8(name), "params", params,
                      "points", "panel", json_utf8(strbuf_cstr(&panel)), "y_title",
                      json_utf8(strbuf_cstr(&title)), "color", color_of(r, name, only),
                      "scale", table_scale(r->table, metric_of(r, cell)));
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
static const struct report_point *point_from(const run_curve *curve, int64_t step)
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
    struct statistics stats = {};
    for (size_t i = 0; i < curves->len; i++) {
        const struct report_point *at = point_from(&curves->ptr[i], step);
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
        from = MAX_OF(from, curve->ptr[0].step);
        to = MIN_OF(to, end);
        longest = curve->len > longest->len ? curve : longest;
    }
    if (from > to) {
        return;
    }
    const struct report_point *first = point_from(longest, from);
    size_t steps = (size_t)(point_from(longest, to) - first) + 1;
    AUTO_FREE double *means = mem_alloc_array(steps, sizeof *means);
    AUTO_FREE double *deviations = mem_alloc_array(steps, sizeof *deviations);
    AUTO_FREE int64_t *x = mem_alloc_array(steps, sizeof *x);
    for (size_t i = 0; i < steps; i++) {
        x[i] = MIN_OF(first[i].step, to);
        struct statistics stats = statistics_at(r, curves, x[i]);
        bool has_all = stats.count == curves->len;
        means[i] = has_all ? statistics_mean(&stats) : (double)NAN;
        deviations[i] = has_all ? statistics_std(&stats) : (double)NAN;
    }
    AUTO_VEC curve_buckets levels = curve_thin(means, steps, r->points_max);
    AUTO_VEC curve_buckets spreads = curve_thin(deviations, steps, r->points_max);
    for (size_t i = 0; i < levels.len; i++) {
        json_push(points,
                  json_pack("{sIsososI}", "x",
                            (json_int_t)curve_bucket_position(&levels.ptr[i], x),
                            "mean", finite_or_null(levels.ptr[i].mean), "std",
                            finite_or_null(spreads.ptr[i].mean), "runs",
                            (json_int_t)curves->len));
    }
}

static void smooth(run_curve *curve, double weight)
{
    AUTO_FREE double *values = mem_alloc_array(curve->len + 1, sizeof *values);
    for (size_t i = 0; i < curve->len; i++) {
        values[i] = curve->ptr[i].value;
    }
    curve_smooth(values, curve->len, weight);
    for (size_t i = 0; i < curve->len; i++) {
        curve->ptr[i].value = values[i];
    }
}

static void read_mean_curve(struct reading *r, const struct table_cell *cell)
{
    struct db *db = &r->table->set.reader->db;
    int64_t key = search_name(db, metric_of(r, cell));
    json_t *points = line_of_cell(r, cell);
    AUTO_VEC curve_list curves = {};
    for (size_t i = 0; i < cell->runs.len; i++) {
        run_curve curve = run_curve_read(db, cell->runs.ptr[i], key);
        keep_ascending(r, &curve);
        smooth(&curve, r->smoothing);
        if (curve.len > 0
            && (cell->runs.len == 1 || isfinite(curve.ptr[curve.len - 1].value))) {
            vec_push(&curves, curve);
        } else {
            r->has_diverged |= curve.len > 0;
            vec_fini(&curve);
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
    for (size_t i = 0; i < table->cells.len; i++) {
        read_mean_curve(r, &table->cells.ptr[i]);
    }
    strbuf_addf(
        &caption, "%s, mean over %s", table_name(table, json_text(out, "metric")),
        json_array_size(table->averaged) > 0 ? "" : "runs with equal parameters");
    result_names_print(table->averaged, &caption);
    strbuf_adds(&caption, json_array_size(table->set.merged) > 0 ? " and over " : "");
    result_names_print(table->set.merged, &caption);
    if (json_array_size(table->selected) > 0) {
        strbuf_adds(&caption, "; ");
        result_names_print(table->selected, &caption);
        strbuf_addf(&caption, " selected by %s", result_set_criterion(&table->set));
    }
    json_put(out, "caption", json_utf8(strbuf_cstr(&caption)));
    note_if(
        r, r->is_cut,
        "runs differ in length: a line covers only the steps that all its runs span");
    note_if(r, r->has_diverged, "curves that end in NaN or infinity are left out");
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
    const struct result_param *param = table->by.ptr[r->compared].param;
    AUTO_VEC value_list values = {};
    bool is_lacking = false;
    for (size_t i = 0; i < table->cells.len; i++) {
        const struct table_cell *cell = &table->cells.ptr[i];
        const struct result_value *value = cell->labels.ptr[r->compared];
        json_t *metrics = json_object_get(cell->json, "metrics");
        json_t *points = line_of_cell(r, cell);
        is_lacking |= value == NULL;
        if (value != NULL) {
            json_t *point = json_pack("{sosnsnsi}", "x",
                                      param->has_text ? json_utf8(value->text)
                                                      : json_f64(value->number),
                                      "mean", "std", "runs", 0);
            IGNORE_ERR(
                json_object_update(point, json_object_get(metrics, metric_of(r, cell))),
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

/* ---- both ---- */

/* The table's default, a test metric, is seldom a curve. */
static const char *
choose_metric(const struct result_table *table, bool is_given, bool is_curve)
{
    const char *first = NULL;
    for (size_t i = json_array_size(table->common); i-- > 0;) {
        const char *name = json_string_value(json_array_get(table->common, i));
        first = result_table_shows_param(table, name) ? first : name;
    }
    if (is_given && (json_array_size(table->shown) > 1 || first == NULL)) {
        db_fail(&table->set.reader->db, ERR_USAGE, "a plot takes one metric in --show");
    }
    if (is_curve && !is_given) {
        return table->set.uses_own_objectives ? NULL : table->set.choice.metric;
    }
    return table->shows_own ? NULL : first;
}

static bool needs_panels(const struct result_table *table, size_t compared)
{
    bool has_method = table->set.uses_own_objectives;
    for (size_t i = 0; i < compared; i++) {
        has_method |= key_is_method(table, i);
    }
    return has_method
           && (table->set.keys != NULL
               || (table->dataset < compared
                   && param_names_dataset(table->by.ptr[table->dataset].param->name)));
}

/* Only where it is not the standard deviation, which each point has. */
static void put_spreads(const struct result_table *table, const json_t *points)
{
    for (size_t i = 0; i < json_array_size(points); i++) {
        json_t *point = json_array_get(points, i);
        double deviation = json_number_value(json_object_get(point, "std"));
        double spread = table_spread(table, deviation, (double)json_int(point, "runs"));
        if (spread != deviation) {
            json_put(point, "spread", isnan(spread) ? json_null() : json_f64(spread));
        }
    }
}

json_t *result_series_read(struct store_reader *reader,
                           struct json_reader *args,
                           const char *parameter,
                           int64_t points)
{
    AUTO_JSON json_t *refs = json_pack("[s]", subject_read_args(args).text);
    AUTO_JSON json_t *colors = json_object();
    double smoothing = arg_smoothing(args);
    AUTO_RESULT_TABLE struct result_table table;
    result_table_read(reader, args, refs, parameter, &table);
    const char *metric =
        db_ok(&reader->db) ? choose_metric(
            &table, json_str(args->object, "show") != NULL, parameter == NULL)
                           : NULL;
    if (!db_ok(&reader->db)) {
        return NULL;
    }
    json_t *out = json_pack(
        "{sosOsosOss}", "metric", json_utf8(text_or(metric, "result")), "notes",
        table.notes, "params", result_params_varying(&table.set.results.configurations),
        "names", table.names, "spread", table_spread_name(&table));
    json_t *numeric = put_array(out, "numeric_keys");
    for (size_t i = 0; table.selects && i < table.by.len; i++) {
        const struct result_param *key = table.by.ptr[i].param;
        if (!key->has_text && key->values.len > 1) {
            json_push(numeric, json_utf8(key->name));
        }
    }
    size_t compared = table.by.len - (parameter != NULL);
    size_t share = LINE_POINTS_MIN + FIGURE_POINTS / (table.cells.len + 1);
    struct reading r = { .table = &table,
                         .metric = metric,
                         .compared = compared,
                         .has_panels = needs_panels(&table, compared),
                         .points_max =
                             points > 1 ? MIN_OF((size_t)points, share) : SIZE_MAX,
                         .smoothing = smoothing,
                         .series = put_array(out, "series"),
                         .colors = colors };
    if (parameter != NULL) {
        read_slice(&r, out);
    } else {
        read_curves(&r, out);
    }
    for (size_t i = 0; i < json_array_size(r.series); i++) {
        put_spreads(&table, json_object_get(json_array_get(r.series, i), "points"));
    }
    return out;
}
