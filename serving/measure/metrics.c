/* SPDX-License-Identifier: Apache-2.0 */
/* metrics.c – the metrics, as scikit-learn defines them. */
#include "serving/measure/internal.h"

#include <float.h>
#include <math.h>
#include <stdlib.h>

#include "base/minmax.h"
#include "core/spec/logscale.h"

#define Z_95 1.959964

/* Weights of the rows of one class. */
struct class_count {
    double labelled, predicted, right;
    double labelled_squares, predicted_squares, right_squares;
};

void metrics_omit(struct metrics *metrics, enum metric metric, const char *reason)
{
    metrics->values[metric] = (double)NAN;
    metrics->reasons[metric] = reason;
    metrics->intervals[metric] = (struct metric_interval){};
}

/* 0/0 is 0, as with scikit-learn's default `zero_division`. */
static double ratio(double part, double whole)
{
    return whole > 0.0 ? part / whole : 0.0;
}

static double sum_of(const double *weights, size_t len)
{
    double sum = 0.0;
    for (size_t i = 0; i < len; i++) {
        sum += weights[i];
    }
    return sum;
}

static void
count_row(struct class_count *count, bool is_labelled, bool is_predicted, double weight)
{
    double labelled = is_labelled ? weight : 0.0;
    double predicted = is_predicted ? weight : 0.0;
    count->labelled += labelled;
    count->predicted += predicted;
    count->right += fmin(labelled, predicted);
    count->labelled_squares += labelled * labelled;
    count->predicted_squares += predicted * predicted;
    count->right_squares += labelled * predicted;
}

/* Wilson's interval, with Kish's effective number of rows from the squared weights. */
static struct metric_interval wilson(double part, double whole, double squares)
{
    if (whole <= 0.0) {
        return (struct metric_interval){ 0.0, 1.0 };
    }
    double share = part / whole;
    double k = Z_95 * Z_95 * squares / (whole * whole);
    double centre = (share + k / 2.0) / (1.0 + k);
    double half = sqrt(k * share * (1.0 - share) + k * k / 4.0) / (1.0 + k);
    return (struct metric_interval){ part > 0.0 ? centre - half : 0.0,
                                     part < whole ? centre + half : 1.0 };
}

static void
add_to_mean(struct metric_interval *mean, struct metric_interval one, size_t len)
{
    mean->low += one.low / (double)len;
    mean->high += one.high / (double)len;
}

/* Averaging the ends over the classes errs on the wide side. F1 is 2 J / (1 + J) of the
 * Jaccard index J, which is a proportion. */
static void put_macro_intervals(const struct class_count *counts,
                                size_t len,
                                size_t labelled,
                                struct metrics *out)
{
    struct metric_interval all[METRIC_NR] = { { 0 } };
    for (size_t i = 0; i < len; i++) {
        const struct class_count *c = &counts[i];
        struct metric_interval recall =
            wilson(c->right, c->labelled, c->labelled_squares);
        struct metric_interval j =
            wilson(c->right, c->labelled + c->predicted - c->right,
                   c->labelled_squares + c->predicted_squares - c->right_squares);
        struct metric_interval f1 = { 2.0 * j.low / (1.0 + j.low),
                                      2.0 * j.high / (1.0 + j.high) };
        add_to_mean(&all[METRIC_F1], f1, len);
        add_to_mean(&all[METRIC_RECALL], recall, len);
        add_to_mean(&all[METRIC_PRECISION],
                    wilson(c->right, c->predicted, c->predicted_squares), len);
        if (c->labelled > 0.0) {
            add_to_mean(&all[METRIC_BALANCED_ACCURACY], recall, labelled);
        }
    }
    memcpy(out->intervals, all, sizeof all);
}

static struct class_count *count_classes(const struct label_value_set *classes,
                                         const struct label_value *labels,
                                         const struct label_value *predictions,
                                         const double *weights,
                                         size_t len)
{
    struct class_count *counts = mem_alloc_array(classes->list.len, sizeof *counts);
    for (size_t i = 0; i < len; i++) {
        size_t label = label_value_set_find(classes, labels[i]);
        size_t prediction = label_value_set_find(classes, predictions[i]);
        count_row(&counts[label], true, label == prediction, weights[i]);
        count_row(&counts[prediction], false, label != prediction, weights[i]);
    }
    return counts;
}

void metrics_classification(const struct label_value *labels,
                            const struct label_value *predictions,
                            const double *weights,
                            size_t len,
                            struct metrics *out)
{
    AUTO_LABEL_VALUE_SET struct label_value_set classes = { .list = {} };
    label_value_set_add(&classes, labels, len);
    label_value_set_add(&classes, predictions, len);
    label_value_set_sort(&classes);
    AUTO_FREE struct class_count *counts =
        count_classes(&classes, labels, predictions, weights, len);
    double right = 0.0;
    double total = 0.0;
    double squares = 0.0;
    size_t labelled = 0; /* classes that some row has */
    double recall = 0.0;
    double precision = 0.0;
    double f1 = 0.0;
    for (size_t i = 0; i < classes.list.len; i++) {
        const struct class_count *count = &counts[i];
        right += count->right;
        total += count->labelled;
        squares += count->labelled_squares;
        f1 += ratio(2.0 * count->right, count->labelled + count->predicted);
        precision += ratio(count->right, count->predicted);
        recall += ratio(count->right, count->labelled);
        labelled += count->labelled > 0.0;
    }
    put_macro_intervals(counts, classes.list.len, labelled, out);
    out->intervals[METRIC_ACCURACY] = wilson(right, total, squares);
    out->values[METRIC_ACCURACY] = ratio(right, total);
    out->values[METRIC_BALANCED_ACCURACY] = recall / (double)labelled;
    out->values[METRIC_F1] = f1 / (double)classes.list.len;
    out->values[METRIC_PRECISION] = precision / (double)classes.list.len;
    out->values[METRIC_RECALL] = recall / (double)classes.list.len;
}

bool metrics_one_class(const struct label_value *labels,
                       const struct label_value *predictions,
                       const double *weights,
                       size_t len,
                       struct label_value positive,
                       struct metrics *out)
{
    struct class_count count = {};
    for (size_t i = 0; i < len; i++) {
        bool is_labelled = label_value_eq(labels[i], positive);
        bool is_predicted = label_value_eq(predictions[i], positive);
        count_row(&count, is_labelled, is_predicted, weights[i]);
    }
    out->intervals[METRIC_PRECISION] =
        wilson(count.right, count.predicted, count.predicted_squares);
    out->intervals[METRIC_RECALL] =
        wilson(count.right, count.labelled, count.labelled_squares);
    out->values[METRIC_PRECISION] = ratio(count.right, count.predicted);
    out->values[METRIC_RECALL] = ratio(count.right, count.labelled);
    return count.predicted > 0.0 && count.labelled > 0.0;
}

void metrics_regression(const struct label_value *labels,
                        const struct label_value *predictions,
                        const double *weights,
                        size_t len,
                        struct metrics *out)
{
    double total = sum_of(weights, len);
    bool do_labels_differ = false; /* rounding can leave `around` above 0 */
    double mean = 0.0;
    double squares = 0.0;
    double sum = 0.0;
    double around = 0.0; /* squares of the distances to the mean */
    for (size_t i = 0; i < len; i++) {
        double off = predictions[i].number - labels[i].number;
        mean += weights[i] * labels[i].number / total;
        do_labels_differ = do_labels_differ || labels[i].number != labels[0].number;
        squares += weights[i] * off * off;
        sum += weights[i] * fabs(off);
    }
    for (size_t i = 0; i < len; i++) {
        double off = labels[i].number - mean;
        around += weights[i] * off * off;
    }
    out->values[METRIC_RMSE] = sqrt(squares / total);
    out->values[METRIC_MAE] = sum / total;
    if (do_labels_differ && around > 0.0) {
        out->values[METRIC_R2] = 1.0 - squares / around;
    } else {
        metrics_omit(out, METRIC_R2, "it is undefined, because all labels are equal");
    }
}

void metrics_log_loss(const double *shares,
                      const double *weights,
                      size_t len,
                      struct metrics *out)
{
    double sum = 0.0;
    for (size_t i = 0; i < len; i++) {
        sum -= weights[i] * logscale_log(MAX_OF(shares[i], DBL_EPSILON));
    }
    out->values[METRIC_LOG_LOSS] = sum / sum_of(weights, len);
}

static int compare_descending(const void *left, const void *right)
{
    const struct scored_row *a = left;
    const struct scored_row *b = right;
    return (a->score < b->score) - (a->score > b->score);
}

/* Rows with equal scores share one threshold. The ROC curve is integrated with
 * trapezoids, and the precision-recall curve with steps. */
bool metrics_ranking(struct scored_row *rows, size_t len, struct ranking *out)
{
    double positives = 0.0; /* at or above the threshold */
    double negatives = 0.0;
    double area = 0.0;
    double precision = 0.0;
    qsort(rows, len, sizeof *rows, compare_descending);
    for (size_t from = 0, to = 0; from < len; from = to) {
        double tied_positives = 0.0;
        double tied_negatives = 0.0;
        for (; to < len && rows[to].score == rows[from].score; to++) {
            tied_positives += rows[to].is_positive ? rows[to].weight : 0.0;
            tied_negatives += rows[to].is_positive ? 0.0 : rows[to].weight;
        }
        area += tied_negatives * (positives + tied_positives / 2.0);
        positives += tied_positives;
        negatives += tied_negatives;
        precision += tied_positives * ratio(positives, positives + negatives);
    }
    if (positives == 0.0 || negatives == 0.0) {
        return false;
    }
    out->roc_auc = area / (positives * negatives);
    out->average_precision = precision / positives;
    return true;
}
