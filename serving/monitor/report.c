/* SPDX-License-Identifier: Apache-2.0 */
/* report.c – compares a window's profiles with the reference, column by column. */
#include "serving/monitor/monitor.h"

#include <math.h>
#include <stdlib.h>

#include "base/json_reader.h"
#include "core/spec/expr.h"
#include "core/spec/space.h"
#include "serving/monitor/internal.h"

/* ---- a column ---- */

/* Not integers if the parts have different sampling rates. */
struct counts {
    struct drift_counts in;
    double rows, seen, texts;
};

static void add_counts(struct counts *counts, const json_t *column, double weight)
{
    const json_t *bins = json_object_get(column, "counts");
    for (size_t i = 0; i < DRIFT_BINS_MAX; i++) {
        double count = weight * json_number_value(json_array_get(bins, i));
        counts->in.bins[i] += count;
        counts->rows += count;
    }
    const json_t *hashed = json_object_get(column, "hashed");
    for (size_t i = 0; i < DRIFT_HASH_BINS; i++) {
        counts->in.hashed[i] += weight * json_number_value(json_array_get(hashed, i));
    }
    counts->seen += weight * json_num(column, "seen");
    counts->texts += weight * json_num(column, "texts");
}

/* NaN, as from 0 rows, is null. */
static void put_number(json_t *object, const char *key, double value)
{
    json_put(object, key, isfinite(value) ? json_f64(value) : json_null());
}

static void
put_shares(json_t *column, const struct counts *reference, const struct counts *window)
{
    size_t last = profile_bins(column) - 1;
    bool is_numeric = json_object_get(column, "edges") != NULL;
    /* Values without a bin of their own are known to be new only if the reference has
     * no such values. */
    double others = is_numeric ? window->texts : window->in.bins[last - 1];
    bool has_others =
        (is_numeric ? reference->texts : reference->in.bins[last - 1]) > 0.0;
    double outside =
        is_numeric ? window->in.bins[0] + window->in.bins[last - 1] : (double)NAN;
    put_number(column, "missing",
               (window->in.bins[last] - window->texts) / window->rows);
    put_number(column, "unseen", has_others ? (double)NAN : others / window->rows);
    put_number(column, "out_of_range", outside / window->rows);
    put_number(column, "reference_missing",
               (reference->in.bins[last] - reference->texts) / reference->rows);
    if (window->rows > 0.0 && window->seen <= 0.0) {
        json_put_str(column, "note", "no row has this column");
    } else if (window->texts > 0.0) {
        json_put_str(column, "note", "texts in a numeric column");
    } else if (has_others && !is_numeric) {
        json_put_str(column, "note", "over 50 categories: unseen values are unknown");
    }
}

static enum drift_kind kind_of(const json_t *edges)
{
    for (size_t i = 0; i < json_array_size(edges); i++) {
        double edge = json_number_value(json_array_get(edges, i));
        if (floor(edge) < edge) {
            return DRIFT_FRACTIONS;
        }
    }
    return edges != NULL ? DRIFT_INTEGERS : DRIFT_CATEGORIES;
}

static json_t *compare(const json_t *bins, const struct counts *window, size_t columns)
{
    struct counts reference = { .rows = 0.0 };
    size_t len = profile_bins(bins);
    enum drift_kind kind = kind_of(json_object_get(bins, "edges"));
    bool is_numeric = kind != DRIFT_CATEGORIES;
    const char *key = is_numeric ? "edges" : "categories";
    add_counts(&reference, bins, 1.0);
    struct drift_result result =
        drift_test(kind, &reference.in, &window->in, len, columns);
    json_t *column = json_object_with("name", json_text(bins, "name"));
    json_t *counts = json_array();
    json_put_str(column, "type", is_numeric ? "number" : "category");
    json_put_str(column, "verdict", result.verdict);
    put_number(column, "gap", result.gap);
    put_number(column, "limit", result.limit);
    json_copy_member(bins, key, column, key);
    put_shares(column, &reference, window);
    if (result.note != NULL && window->seen > 0.0) {
        json_put_str(column, "note", result.note);
    }
    for (size_t i = 0; i < len; i++) {
        json_push(counts, json_f64(window->in.bins[i]));
    }
    json_copy_member(bins, "counts", column, "reference_counts");
    json_put(column, "counts", counts);
    return column;
}

/* ---- the window ---- */

struct part {
    const json_t *profile;
    double weight; /* scales it to the lowest sampling rate */
};

static void add_warning(json_t *report, char *text)
{
    json_push(json_object_get(report, "warnings"), json_utf8(text));
    mem_free(text);
}

/* Returns the number of parts that were counted against the report's reference. */
static size_t select_parts(json_t *report, const json_t *parts, struct part *out)
{
    size_t len = 0;
    double lowest = 1.0;
    for (size_t i = 0; i < json_array_size(parts); i++) {
        const json_t *part = json_array_get(parts, i);
        const json_t *profile = json_object_get(part, "profile");
        double rate = json_num(part, "rate");
        if (rate > 0.0
            && strcmp(json_text(profile, "reference"), json_text(report, "reference"))
                   == 0) {
            out[len++] = (struct part){ profile, rate };
            lowest = fmin(lowest, rate);
        } else {
            add_warning(report, mem_printf("%.0f rows are left out, because they were "
                                           "not profiled against this reference",
                                           json_num(part, "rows")));
        }
    }
    for (size_t i = 0; i < len; i++) {
        out[i].weight = lowest / out[i].weight;
    }
    return len;
}

static void
put_totals(json_t *report, const struct part *parts, size_t len, const char *id_column)
{
    double rows = 0.0;
    double unmatched = 0.0;
    const char *example = NULL;
    for (size_t i = 0; i < len; i++) {
        const char *name = NULL;
        json_t *value = NULL;
        rows += parts[i].weight * json_num(parts[i].profile, "rows");
        unmatched += parts[i].weight * json_num(parts[i].profile, "unmatched");
        json_object_foreach(json_object_get(parts[i].profile, "new_columns"), name,
                            value)
        {
            example = example == NULL && strcmp(name, id_column) != 0 ? name : example;
        }
    }
    json_put_i64(report, "rows", llround(rows));
    if (unmatched > 0.0) {
        add_warning(
            report,
            mem_printf("%.0f rows have none of the reference's columns, which "
                       "count as missing: send the column names of the check's data",
                       unmatched));
    }
    if (example != NULL) {
        add_warning(report, mem_printf("columns that the reference lacks, such as "
                                       "'%.60s', are not compared",
                                       example));
    }
}

/* A time that has left the reference's range is probably that of the event. */
static void warn_of_layout(json_t *report, const json_t *layout)
{
    const json_t *columns = json_object_get(report, "columns");
    if (json_flag(layout, "cut")) {
        add_warning(report, mem_strdup(ROW_CUT_WARNING));
    }
    for (size_t i = 0; i < json_array_size(columns); i++) {
        const json_t *column = json_array_get(columns, i);
        const char *name = json_text(column, "name");
        if (json_flag(json_object_get(layout, "times"), name)
            && json_num(column, "out_of_range") > DRIFT_TOLERANCE) {
            add_warning(report,
                        mem_printf("if the times in '%.60s' always move on, name the "
                                   "column in the model's tag " REFERENCE_TAG_IGNORE,
                                   name));
        }
    }
}

static void put_verdict(json_t *report)
{
    const json_t *columns = json_object_get(report, "columns");
    int64_t drifting = 0;
    bool is_undecided = json_array_size(columns) == 0;
    for (size_t i = 0; i < json_array_size(columns); i++) {
        const char *verdict = json_text(json_array_get(columns, i), "verdict");
        drifting += strcmp(verdict, "drift") == 0 ? 1 : 0;
        is_undecided = is_undecided || strcmp(verdict, "too_few_rows") == 0;
    }
    const char *otherwise = is_undecided ? "too_few_rows" : "no_drift";
    json_put_str(report, "verdict", drifting > 0 ? "drift" : otherwise);
    json_put_i64(report, "drifting", drifting);
}

static int compare_gaps(const void *a, const void *b)
{
    const json_t *x = *(json_t *const *)a;
    const json_t *y = *(json_t *const *)b;
    int order = (json_num(x, "gap") < json_num(y, "gap"))
                - (json_num(x, "gap") > json_num(y, "gap"));
    return order != 0 ? order : strcmp(json_text(x, "name"), json_text(y, "name"));
}

json_t *report_make(const json_t *reference, const json_t *parts, const char *id_column)
{
    const json_t *all = json_object_get(reference, "columns");
    json_t *report = json_object_with("reference", json_text(reference, "id"));
    AUTO_FREE struct part *used = mem_alloc_array(json_array_size(parts), sizeof *used);
    AUTO_FREE json_t **columns =
        mem_alloc_array(json_array_size(all), sizeof(json_t *));
    size_t columns_len = 0;
    json_copy_member(reference, "rows", report, "reference_rows");
    json_put(report, "warnings", json_array());
    size_t len = select_parts(report, parts, used);
    put_totals(report, used, len, text_or(id_column, ""));
    for (size_t i = 0; i < json_array_size(all); i++) {
        const json_t *bins = json_array_get(all, i);
        struct counts window = { .rows = 0.0 };
        for (size_t k = 0; k < len; k++) {
            const json_t *counted = json_object_get(used[k].profile, "columns");
            add_counts(&window, json_array_get(counted, i), used[k].weight);
        }
        if (id_column == NULL || strcmp(json_text(bins, "name"), id_column) != 0) {
            columns[columns_len++] = compare(bins, &window, json_array_size(all));
        }
    }
    qsort(columns, columns_len, sizeof(json_t *), compare_gaps);
    json_put(report, "columns", json_array());
    for (size_t i = 0; i < columns_len; i++) {
        json_push(json_object_get(report, "columns"), columns[i]);
    }
    if (json_str(reference, "unmatched_ignore") != NULL) {
        add_warning(report,
                    mem_printf("'%.60s' in the model's tag " REFERENCE_TAG_IGNORE
                               " matches no column of this version",
                               json_text(reference, "unmatched_ignore")));
    }
    warn_of_layout(report, json_object_get(reference, "layout"));
    put_verdict(report);
    return report;
}

/* ---- requirements ---- */

static const char *const figures[] = { "gap", "missing", "unseen", "out_of_range",
                                       "reference_missing" };

/* A statistic that is null fails no condition. */
static void require(json_t *column, const struct expr *expr, const struct space *space)
{
    double values[ARRAY_LEN(figures)];
    for (size_t i = 0; i < ARRAY_LEN(figures); i++) {
        const json_t *value = json_object_get(column, figures[i]);
        values[i] = json_is_number(value) ? json_number_value(value) : (double)NAN;
    }
    if (expr_eval(expr, space, values) != TRUTH_FALSE) {
        return;
    }
    if (json_object_get(column, "failed") == NULL) {
        json_put(column, "failed", json_array());
    }
    json_push(json_object_get(column, "failed"), json_utf8(expr_text(expr)));
    json_put_str(column, "verdict", "drift");
}

enum err_code report_require(json_t *report, const json_t *texts, struct err *err)
{
    const json_t *columns = json_object_get(report, "columns");
    struct space *space = mem_alloc(sizeof *space);
    enum err_code code = ERR_OK;
    space->params = mem_alloc_array(ARRAY_LEN(figures), sizeof *space->params);
    for (; space->len < ARRAY_LEN(figures); space->len++) {
        space->params[space->len] = (struct param){
            .name = mem_strdup(figures[space->len]), .kind = PARAM_FLOAT, .high = 1.0
        };
    }
    for (size_t i = 0; i < json_array_size(texts) && code == ERR_OK; i++) {
        const char *text = json_string_value(json_array_get(texts, i));
        struct expr *expr = NULL;
        size_t at = 0;
        code = expr_parse(str_from(text), space, &expr, &at, err);
        if (code != ERR_OK) {
            (void)err_wrap(err,
                           "--require '%.100s' (it can use gap, missing, unseen, "
                           "out_of_range and reference_missing)",
                           text);
        }
        for (size_t k = 0; k < json_array_size(columns) && code == ERR_OK; k++) {
            require(json_array_get(columns, k), expr, space);
        }
        expr_destroy(expr);
    }
    space_destroy(space);
    if (report != NULL) {
        put_verdict(report);
    }
    return code;
}
