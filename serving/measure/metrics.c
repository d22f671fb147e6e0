/* SPDX-License-Identifier: Apache-2.0 */
/* metrics.c – the metrics, as scikit-learn defines them. */
#include "serving/measure/metrics.h"

#include <float.h>
#include <math.h>

#include "base/mem.h"
#include "core/spec/logscale.h"

/* Rows of one class. */
struct class_count {
    size_t labelled, completed, right;
};

static struct class_count *count_classes(const struct label_value_set *classes,
                                         const struct label_value *labels,
                                         const struct label_value *predictions,
                                         size_t len)
{
    struct class_count *counts = mem_alloc_array(classes->list.len, sizeof *counts);
    for (size_t i = 0; i < len; i++) {
        size_t label = label_value_set_find(classes, labels[i]);
        size_t prediction = label_value_set_find(classes, predictions[i]);
        counts[label].labelled++;
        counts[prediction].completed++;
        counts[label].right += label == prediction ? 1 : 0;
    }
    return counts;
}

void metrics_classification(const struct label_value *labels,
                            const struct label_value *predictions,
                            size_t len,
                            struct metrics *out)
{
    AUTO_LABEL_VALUE_SET struct label_value_set classes = { .list = { 0 } };
    label_value_set_add(&classes, labels, len);
    label_value_set_add(&classes, predictions, len);
    label_value_set_sort(&classes);
    AUTO_FREE struct class_count *counts =
        count_classes(&classes, labels, predictions, len);
    size_t right = 0;
    size_t labelled = 0; /* classes that some row has */
    double found = 0.0;
    double f1 = 0.0;
    for (size_t i = 0; i < classes.list.len; i++) {
        const struct class_count *count = &counts[i];
        right += count->right;
        f1 += 2.0 * (double)count->right / (double)(count->labelled + count->completed);
        if (count->labelled > 0) {
            labelled++;
            found += (double)count->right / (double)count->labelled;
        }
    }
    out->values[METRIC_ACCURACY] = (double)right / (double)len;
    out->values[METRIC_BALANCED_ACCURACY] = found / (double)labelled;
    out->values[METRIC_F1] = f1 / (double)classes.list.len;
}

void metrics_regression(const struct label_value *labels,
                        const struct label_value *predictions,
                        size_t len,
                        struct metrics *out)
{
    double mean = 0.0;
    double squares = 0.0;
    double sum = 0.0;
    double around = 0.0; /* squares of the distances to the mean */
    for (size_t i = 0; i < len; i++) {
        double off = predictions[i].number - labels[i].number;
        mean += labels[i].number / (double)len;
        squares += off * off;
        sum += fabs(off);
    }
    for (size_t i = 0; i < len; i++) {
        double off = labels[i].number - mean;
        around += off * off;
    }
    out->values[METRIC_RMSE] = sqrt(squares / (double)len);
    out->values[METRIC_MAE] = sum / (double)len;
    if (around > 0.0) {
        out->values[METRIC_R2] = 1.0 - squares / around;
    }
}

void metrics_log_loss(const double *shares, size_t len, struct metrics *out)
{
    double sum = 0.0;
    for (size_t i = 0; i < len; i++) {
        sum -= logscale_log(shares[i] > DBL_EPSILON ? shares[i] : DBL_EPSILON);
    }
    out->values[METRIC_LOG_LOSS] = sum / (double)len;
}
