/* SPDX-License-Identifier: Apache-2.0 */
/* measure.c – collects labels and predictions. The kind of task is inferred at the
 * end, from all of them:
 *
 *   predictions                           labels              metrics
 *   a probability per class               any                 classification, log loss
 *   one number in 0..1, not all integers  0 and 1             classification, log loss
 *   strings, integers                     strings, integers   classification
 *   other numbers                         numbers             regression */
#include "serving/measure/measure.h"

#include <math.h>

#include "base/assert.h"
#include "base/mem.h"
#include "serving/measure/label_value.h"
#include "serving/measure/metrics.h"

/* Up to this many distinct integers may be classes even if written as 3.0. */
#define CLASSES_IN_REALS_MAX 20
/* How far the probabilities of a row may be from 1 together: models round. */
#define SHARES_OFF_MAX 0.01

struct measure {
    struct label_value_texts texts;
    VEC(struct label_value) labels;
    VEC(struct label_value) predictions; /* one a label, unless there are shares */
    VEC(double) shares;                  /* `columns` a label */
    size_t columns;                      /* 0: no probabilities */
    VEC(char *) names; /* of the columns, owned; empty: the columns are unnamed */
    bool reals;        /* some number is not written as an integer */
    size_t rejected;
};

static const char *const names[METRIC_NR] = {
#define METRIC_TEXT(id, name) name,
    METRIC_TABLE(METRIC_TEXT)
#undef METRIC_TEXT
};

const char *metric_name(enum metric metric)
{
    ASSERT(metric < METRIC_NR);
    return names[metric];
}

struct measure *measure_create(void)
{
    return mem_alloc(sizeof(struct measure));
}

static void forget_columns(struct measure *measure)
{
    while (measure->names.len > 0) {
        mem_free(vec_pop(&measure->names));
    }
    measure->columns = 0;
}

void measure_destroy(struct measure *measure)
{
    if (measure == NULL) {
        return;
    }
    forget_columns(measure);
    vec_fini(&measure->names);
    vec_fini(&measure->labels);
    vec_fini(&measure->predictions);
    vec_fini(&measure->shares);
    label_value_texts_fini(&measure->texts);
    mem_free(measure);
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

/* The first response decides what all have. */
static void set_columns(struct measure *measure, json_t *prediction)
{
    const char *name = NULL;
    json_t *value = NULL;
    measure->columns = json_is_array(prediction) ? json_array_size(prediction)
                                                 : json_object_size(prediction);
    json_object_foreach(prediction, name, value)
    {
        char *copy = mem_strdup(name);
        vec_push(&measure->names, copy);
    }
}

/* Appends the probabilities of a row; false: the response is something else. */
static bool add_shares(struct measure *measure, const json_t *prediction)
{
    size_t before = measure->shares.len;
    size_t size = json_array_size(prediction) + json_object_size(prediction);
    double sum = 0.0;
    bool good = size == measure->columns;
    for (size_t i = 0; i < measure->columns && good; i++) {
        const json_t *value = measure->names.len > 0
                                  ? json_object_get(prediction, measure->names.ptr[i])
                                  : json_array_get(prediction, i);
        double share = json_number_value(value);
        good = json_is_number(value) && share >= 0.0 && share <= 1.0;
        sum += share;
        vec_push(&measure->shares, share);
    }
    good = good && fabs(sum - 1.0) <= SHARES_OFF_MAX;
    measure->shares.len = good ? measure->shares.len : before;
    return good;
}

/* The first response that can be used decides how all are read. */
static bool add_response(struct measure *measure, json_t *prediction)
{
    struct label_value seen;
    bool is_first = measure->labels.len == 0;
    if (json_is_array(prediction) || json_is_object(prediction)) {
        if (is_first) {
            set_columns(measure, prediction);
        }
        bool good = measure->columns > 0 && add_shares(measure, prediction);
        if (is_first && !good) {
            forget_columns(measure);
        }
        return good;
    }
    if (measure->columns > 0 || !label_value_read(&measure->texts, prediction, &seen)) {
        return false;
    }
    measure->reals = measure->reals || json_is_real(prediction);
    vec_push(&measure->predictions, seen);
    return true;
}

enum err_code measure_add(struct measure *measure,
                          const json_t *label,
                          json_t *prediction,
                          struct err *err)
{
    struct label_value seen;
    bool labelled = label_value_read(&measure->texts, label, &seen);
    ASSERT(labelled);
    if (!add_response(measure, unpack(prediction))) {
        AUTO_FREE char *text = json_dump_line(prediction);
        measure->rejected++;
        return err_set(
            err, ERR_INVALID,
            "the prediction is not a class, a number or class probabilities: %.80s",
            text);
    }
    vec_push(&measure->labels, seen);
    return ERR_OK;
}

void measure_reject(struct measure *measure)
{
    measure->rejected++;
}

/* ---- classification or regression ---- */

static bool is_whole(struct label_value seen)
{
    return seen.text == NULL && seen.number == nearbyint(seen.number);
}

static bool all_integers(const struct label_value *list, size_t len)
{
    size_t i = 0;
    while (i < len && is_whole(list[i])) {
        i++;
    }
    return i == len;
}

static bool has_text(const struct label_value *list, size_t len)
{
    size_t i = 0;
    while (i < len && list[i].text == NULL) {
        i++;
    }
    return i < len;
}

static bool all_between_0_and_1(const struct label_value *list, size_t len)
{
    size_t i = 0;
    while (i < len && list[i].text == NULL && list[i].number >= 0.0
           && list[i].number <= 1.0) {
        i++;
    }
    return i == len;
}

/* Each prediction is the probability of class 1. */
static bool predictions_are_probabilities(const struct measure *measure)
{
    size_t len = measure->labels.len;
    return all_integers(measure->labels.ptr, len)
           && all_between_0_and_1(measure->labels.ptr, len)
           && all_between_0_and_1(measure->predictions.ptr, len)
           && !all_integers(measure->predictions.ptr, len);
}

static bool predictions_are_classes(const struct measure *measure,
                                    const struct label_value_set *labels)
{
    size_t len = measure->labels.len;
    if (has_text(measure->labels.ptr, len) || has_text(measure->predictions.ptr, len)) {
        return true;
    }
    return all_integers(measure->labels.ptr, len)
           && all_integers(measure->predictions.ptr, len)
           && (!measure->reals || labels->list.len <= CLASSES_IN_REALS_MAX);
}

/* ---- probabilities ---- */

/* From one probability a row to one for each of 0 and 1. */
static void spread_shares(struct measure *measure)
{
    measure->columns = 2;
    for (size_t i = 0; i < measure->predictions.len; i++) {
        vec_push(&measure->shares, 1.0 - measure->predictions.ptr[i].number);
        vec_push(&measure->shares, measure->predictions.ptr[i].number);
    }
    vec_reset(&measure->predictions);
}

/* Which class each column is about. */
static enum err_code find_classes(struct measure *measure,
                                  const struct label_value_set *labels,
                                  struct label_value *classes,
                                  struct err *err)
{
    size_t len = labels->list.len;
    bool numbered = all_integers(labels->list.ptr, len)
                    && labels->list.ptr[0].number >= 0.0
                    && labels->list.ptr[len - 1].number < (double)measure->columns;
    if (measure->names.len == 0 && !numbered && len != measure->columns) {
        return err_set(err, ERR_INVALID,
                       "cannot match probabilities to classes: the model returns %zu "
                       "probabilities per row, but the labels have %zu classes",
                       measure->columns, len);
    }
    for (size_t i = 0; i < measure->columns; i++) {
        classes[i] = measure->names.len > 0
                         ? label_value_text(&measure->texts, measure->names.ptr[i])
                     : numbered ? (struct label_value){ .number = (double)i }
                                : labels->list.ptr[i];
    }
    return ERR_OK;
}

/* The likeliest class of each row becomes its response. */
static enum err_code settle_shares(struct measure *measure,
                                   const struct label_value_set *labels,
                                   struct metrics *out,
                                   struct err *err)
{
    size_t columns = measure->columns;
    AUTO_FREE struct label_value *classes = mem_alloc_array(columns, sizeof *classes);
    AUTO_VEC VEC(double) right = { 0 };
    enum err_code code = find_classes(measure, labels, classes, err);
    if (code != ERR_OK) {
        return code;
    }
    for (size_t row = 0; row < measure->labels.len; row++) {
        const double *shares = measure->shares.ptr + row * columns;
        size_t best = 0;
        double of_label = 0.0;
        for (size_t i = 0; i < columns; i++) {
            best = shares[i] > shares[best] ? i : best;
            of_label = label_value_eq(classes[i], measure->labels.ptr[row]) ? shares[i]
                                                                            : of_label;
        }
        vec_push(&measure->predictions, classes[best]);
        vec_push(&right, of_label);
    }
    metrics_log_loss(right.ptr, right.len, out);
    return ERR_OK;
}

/* ---- the end ---- */

static enum err_code
judge(struct measure *measure, struct metrics *out, struct err *err)
{
    AUTO_LABEL_VALUE_SET struct label_value_set labels = { .list = { 0 } };
    label_value_set_add(&labels, measure->labels.ptr, measure->labels.len);
    label_value_set_sort(&labels);
    if (measure->columns == 0 && predictions_are_probabilities(measure)) {
        spread_shares(measure);
    }
    bool classes = measure->columns > 0 || predictions_are_classes(measure, &labels);
    if (measure->columns > 0 && settle_shares(measure, &labels, out, err) != ERR_OK) {
        return ERR_INVALID;
    }
    (classes ? metrics_classification : metrics_regression)(
        measure->labels.ptr, measure->predictions.ptr, measure->labels.len, out);
    return ERR_OK;
}

enum err_code measure_end(struct measure *measure, struct metrics *out, struct err *err)
{
    size_t rows = measure->labels.len + measure->rejected;
    for (size_t i = 0; i < METRIC_NR; i++) {
        out->values[i] = NAN;
    }
    out->values[METRIC_ROWS] = (double)rows;
    out->values[METRIC_REJECTED] = (double)measure->rejected;
    if (measure->labels.len > 0) {
        return judge(measure, out, err);
    }
    return err_set(err, ERR_INVALID,
                   rows > 0 ? "the model rejected all %zu rows" : "there are no rows",
                   rows);
}
