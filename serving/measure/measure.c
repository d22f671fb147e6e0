/* SPDX-License-Identifier: Apache-2.0 */
/* measure.c – collects labels and predictions, and drops the rows that any version
 * rejects: otherwise a version would gain by rejecting the hard rows. */
#include "serving/measure/measure.h"

#include <math.h>

#include "serving/measure/internal.h"

/* How far the sum of a row's probabilities may be from 1: models round. */
#define SUM_TOLERANCE 0.01

static const struct {
    const char *name;
    enum task task;
} metric_rows[METRIC_NR] = {
#define METRIC_ROW(id, name, task) { name, TASK_##task },
    METRIC_TABLE(METRIC_ROW)
#undef METRIC_ROW
};

const char *metric_name(enum metric metric)
{
    ASSERT(metric < METRIC_NR);
    return metric_rows[metric].name;
}

enum task metric_task(enum metric metric)
{
    ASSERT(metric < METRIC_NR);
    return metric_rows[metric].task;
}

struct measure *measure_create(const char *const *names, size_t len)
{
    ASSERT(len > 0 && len <= MEASURE_VERSIONS_MAX);
    struct measure *measure = mem_alloc(sizeof *measure);
    measure->versions_len = len;
    for (size_t i = 0; i < len; i++) {
        measure->versions[i].name = names[i];
    }
    return measure;
}

static void forget_columns(struct predictions *version)
{
    while (version->names.len > 0) {
        mem_free(vec_pop(&version->names));
    }
    version->columns = 0;
}

void measure_destroy(struct measure *measure)
{
    if (measure == NULL) {
        return;
    }
    for (size_t i = 0; i < measure->versions_len; i++) {
        struct predictions *version = &measure->versions[i];
        forget_columns(version);
        vec_fini(&version->names);
        vec_fini(&version->accepted);
        vec_fini(&version->values);
        vec_fini(&version->probabilities);
        mem_free(version->first_failure);
    }
    vec_fini(&measure->rows);
    vec_fini(&measure->labels);
    vec_fini(&measure->lines);
    vec_fini(&measure->weights);
    label_value_set_fini(&measure->classes);
    label_value_texts_fini(&measure->texts);
    mem_free(measure);
}

void measure_report_fini(struct measure_report *report)
{
    for (size_t i = 0; i < MEASURE_VERSIONS_MAX; i++) {
        mem_free(report->versions[i].form);
    }
    mem_free(report->pos_label);
    json_decref(report->warnings);
}

/* ---- rows ---- */

/* Unwraps a list or object with one value, as single-column tables produce. */
static json_t *unpack(json_t *prediction)
{
    if (json_array_size(prediction) == 1) {
        return json_array_get(prediction, 0);
    }
    return json_object_size(prediction) == 1
               ? json_object_iter_value(json_object_iter(prediction))
               : prediction;
}

static void set_columns(struct predictions *version, json_t *prediction)
{
    const char *name = NULL;
    json_t *value = NULL;
    version->columns = json_array_size(prediction) + json_object_size(prediction);
    json_object_foreach(prediction, name, value)
    {
        char *copy = mem_strdup(name);
        vec_push(&version->names, copy);
    }
}

/* False: the prediction is not a probability per column. */
static bool add_probabilities(struct predictions *version, const json_t *prediction)
{
    size_t before = version->probabilities.len;
    size_t size = json_array_size(prediction) + json_object_size(prediction);
    double sum = 0.0;
    bool good = size == version->columns;
    for (size_t i = 0; i < version->columns && good; i++) {
        const json_t *value = version->names.len > 0
                                  ? json_object_get(prediction, version->names.ptr[i])
                                  : json_array_get(prediction, i);
        double probability = json_number_value(value);
        good = json_is_number(value) && probability >= 0.0 && probability <= 1.0;
        sum += probability;
        vec_push(&version->probabilities, probability);
    }
    good = good && fabs(sum - 1.0) <= SUM_TOLERANCE;
    version->probabilities.len = good ? version->probabilities.len : before;
    return good;
}

/* The first usable prediction decides how all are read. */
static bool
add_prediction(struct measure *measure, struct predictions *version, json_t *prediction)
{
    struct label_value value;
    bool is_first = version->accepted.len == 0;
    if (json_is_array(prediction) || json_is_object(prediction)) {
        if (is_first) {
            set_columns(version, prediction);
        }
        bool good = version->columns > 0 && add_probabilities(version, prediction);
        if (is_first && !good) {
            forget_columns(version);
        }
        return good;
    }
    if (version->columns > 0
        || !label_value_read(&measure->texts, prediction, &value)) {
        return false;
    }
    version->has_reals = version->has_reals || json_is_real(prediction);
    vec_push(&version->values, value);
    return true;
}

/* Stores the label, or compares it with that of an earlier version. */
static bool add_label(struct measure *measure, size_t at, const struct measure_row *row)
{
    struct labelled_row added = { .line = row->line, .weight = 1.0 };
    bool is_empty = json_is_string(row->label) && json_string_length(row->label) == 0;
    added.has_label =
        !is_empty && label_value_read(&measure->texts, row->label, &added.label);
    if (at == measure->rows.len) {
        vec_push(&measure->rows, added);
    }
    const struct labelled_row *stored = &measure->rows.ptr[at];
    measure->labels_differ = measure->labels_differ
                             || stored->has_label != added.has_label
                             || !label_value_eq(stored->label, added.label);
    return added.has_label;
}

enum err_code measure_add(struct measure *measure,
                          size_t version,
                          const struct measure_row *row,
                          struct err *err)
{
    ASSERT(version < measure->versions_len);
    struct predictions *predictions = &measure->versions[version];
    struct err cause = {};
    size_t at = predictions->rows++;
    if (!add_label(measure, at, row)) {
        bool is_list = json_is_array(row->label) || json_is_object(row->label);
        measure->has_list_labels = measure->has_list_labels || is_list;
        return err_set(err, ERR_INVALID, "the label is %s",
                       is_list ? "a list or an object" : "missing");
    }
    if (row->prediction == NULL) {
        (void)err_set(&cause, ERR_INVALID, "%s", row->error);
    } else if (add_prediction(measure, predictions, unpack(row->prediction))) {
        vec_push(&predictions->accepted, at);
        measure->rows.ptr[at].predicted_by++;
        return ERR_OK;
    } else {
        AUTO_FREE char *text = json_dump_line(row->prediction);
        (void)err_set(
            &cause, ERR_INVALID,
            "the prediction is not a class, a number or class probabilities: %.80s",
            text);
    }
    if (predictions->failures++ == 0) {
        predictions->first_failure = mem_printf("line %zu: %s", row->line, cause.msg);
    }
    return err_set(err, ERR_INVALID, "%s", cause.msg);
}

void measure_set_weight(struct measure *measure, double weight)
{
    ASSERT(measure->rows.len > 0);
    measure->rows.ptr[measure->rows.len - 1].weight = weight;
}

/* ---- selecting the rows ---- */

static bool is_measured(const struct measure *measure, size_t row)
{
    return measure->rows.ptr[row].predicted_by == measure->versions_len;
}

static void keep_measured(const struct measure *measure, struct predictions *version)
{
    size_t columns = version->columns;
    size_t kept = 0;
    for (size_t i = 0; i < version->accepted.len; i++) {
        if (!is_measured(measure, version->accepted.ptr[i])) {
            continue;
        }
        if (columns == 0) {
            version->values.ptr[kept] = version->values.ptr[i];
        } else {
            double *all = version->probabilities.ptr;
            memmove(all + kept * columns, all + i * columns, columns * sizeof *all);
        }
        kept++;
    }
    version->values.len = columns == 0 ? kept : 0;
    version->probabilities.len = kept * columns;
}

static void select_rows(struct measure *measure, struct measure_report *report)
{
    size_t unlabelled = 0;
    size_t first_line = 0;
    for (size_t i = 0; i < measure->rows.len; i++) {
        const struct labelled_row *row = &measure->rows.ptr[i];
        if (row->has_label) {
            label_value_set_add(&measure->classes, &row->label, 1);
        } else if (unlabelled++ == 0) {
            first_line = row->line;
        }
        if (is_measured(measure, i)) {
            vec_push(&measure->labels, row->label);
            vec_push(&measure->lines, row->line);
            vec_push(&measure->weights, row->weight);
        }
    }
    label_value_set_sort(&measure->classes);
    report->measured_rows = measure->labels.len;
    if (unlabelled > 0) {
        json_pushf(report->warnings,
                   "the label is missing%s in %zu of %zu rows, first in line %zu; "
                   "such rows are rejected",
                   measure->has_list_labels ? ", a list or an object" : "", unlabelled,
                   measure->rows.len, first_line);
    }
    for (size_t i = 0; i < measure->versions_len; i++) {
        struct predictions *version = &measure->versions[i];
        double *values = report->versions[i].metrics.values;
        values[METRIC_ROWS] = (double)version->rows;
        values[METRIC_REJECTED] = (double)(version->rows - version->accepted.len);
        keep_measured(measure, version);
        if (version->failures > 0) {
            json_pushf(report->warnings, "%s rejected %zu of %zu rows, first %s",
                       version->name, version->failures, version->rows,
                       version->first_failure);
        }
    }
}

static enum err_code check_rows(const struct measure *measure, struct err *err)
{
    if (measure->rows.len == 0) {
        return err_set(err, ERR_STATE, "there are no rows");
    }
    if (measure->classes.list.len == 0 && measure->has_list_labels) {
        return err_set(
            err, ERR_USAGE,
            "the labels are lists or objects, but the metrics need one class "
            "or number per row: convert them, or check --label");
    }
    if (measure->classes.list.len == 0) {
        return err_set(err, ERR_STATE,
                       "the label is missing in all %zu rows: check --label",
                       measure->rows.len);
    }
    for (size_t i = 0; i < measure->versions_len; i++) {
        const struct predictions *version = &measure->versions[i];
        if (measure->labels_differ || version->rows != measure->rows.len) {
            return err_set(err, ERR_STATE,
                           "the versions' signatures make them read different labels "
                           "from the file: check --label and --column-type");
        }
        if (version->accepted.len == 0) {
            return err_set(err, ERR_STATE, "%s rejected all %zu rows; %s",
                           version->name, version->failures, version->first_failure);
        }
    }
    return measure->labels.len > 0
               ? ERR_OK
               : err_set(
                   err, ERR_STATE,
                   "cannot compare the versions: one or the other rejects each row");
}

/* ---- regression ---- */

static enum err_code check_numbers(const struct measure *measure,
                                   const struct predictions *version,
                                   struct err *err)
{
    size_t len = measure->labels.len;
    if (version->columns > 0) {
        return err_set(err, ERR_INVALID,
                       "a regression needs one number per row, but %s predicts %zu "
                       "class probabilities",
                       version->name, version->columns);
    }
    size_t at = label_value_find(measure->labels.ptr, len, label_value_is_text);
    if (at < len) {
        return err_set(
            err, ERR_INVALID,
            "the label in line %zu is %s, which is not a plain number: if "
            "it marks a missing label, pass it to --na (in JSON, write null)",
            measure->lines.ptr[at], label_value_quote(measure->labels.ptr[at]).text);
    }
    at = label_value_find(version->values.ptr, len, label_value_is_text);
    return at == len
               ? ERR_OK
               : err_set(err, ERR_INVALID,
                         "a regression needs numbers, but %s predicts %s for line %zu",
                         version->name, label_value_quote(version->values.ptr[at]).text,
                         measure->lines.ptr[at]);
}

static enum err_code measure_regression(const struct measure *measure,
                                        struct measure_report *report,
                                        struct err *err)
{
    for (size_t i = 0; i < measure->versions_len; i++) {
        enum err_code code = check_numbers(measure, &measure->versions[i], err);
        if (code != ERR_OK) {
            return code;
        }
        report->versions[i].form = mem_strdup("numbers");
        metrics_regression(measure->labels.ptr, measure->versions[i].values.ptr,
                           measure->weights.ptr, measure->labels.len,
                           &report->versions[i].metrics);
    }
    return ERR_OK;
}

enum err_code measure_end(struct measure *measure,
                          const struct measure_options *options,
                          struct measure_report *out,
                          struct err *err)
{
    *out = (struct measure_report){ .task = options->task, .warnings = json_array() };
    for (size_t i = 0; i < MEASURE_VERSIONS_MAX; i++) {
        for (enum metric metric = 0; metric < METRIC_NR; metric++) {
            metrics_omit(&out->versions[i].metrics, metric, NULL);
        }
        metrics_omit(&out->versions[i].metrics, METRIC_LABEL_COVERAGE,
                     "it needs --served");
    }
    select_rows(measure, out);
    enum err_code code = check_rows(measure, err);
    if (code != ERR_OK) {
        return code;
    }
    if (out->task == TASK_ANY) {
        task_infer(measure, out);
    }
    return out->task == TASK_REGRESSION
               ? measure_regression(measure, out, err)
               : classification_measure(measure, options, out, err);
}
