/* SPDX-License-Identifier: Apache-2.0 */
/* judge.c – the metrics, as scikit-learn defines them. */
#include "serving/measure/judge.h"

#include <float.h>
#include <math.h>

#include "base/mem.h"
#include "core/spec/logscale.h"

/* Rows of one class. */
struct class_count {
    size_t labelled, answered, right;
};

static struct class_count *count_classes(const struct seen_set *classes,
                                         const struct seen *labels,
                                         const struct seen *answers,
                                         size_t len)
{
    struct class_count *counts = mem_alloc_array(classes->list.len, sizeof *counts);
    for (size_t i = 0; i < len; i++) {
        size_t label = seen_set_find(classes, labels[i]);
        size_t answer = seen_set_find(classes, answers[i]);
        counts[label].labelled++;
        counts[answer].answered++;
        counts[label].right += label == answer ? 1 : 0;
    }
    return counts;
}

void judge_classes(const struct seen *labels,
                   const struct seen *answers,
                   size_t len,
                   struct metrics *out)
{
    AUTO_SEEN_SET struct seen_set classes = { .list = { 0 } };
    seen_set_add(&classes, labels, len);
    seen_set_add(&classes, answers, len);
    seen_set_sort(&classes);
    AUTO_FREE struct class_count *counts =
        count_classes(&classes, labels, answers, len);
    size_t right = 0;
    size_t labelled = 0; /* classes that some row has */
    double found = 0.0;
    double f1 = 0.0;
    for (size_t i = 0; i < classes.list.len; i++) {
        const struct class_count *count = &counts[i];
        right += count->right;
        f1 += 2.0 * (double)count->right / (double)(count->labelled + count->answered);
        if (count->labelled > 0) {
            labelled++;
            found += (double)count->right / (double)count->labelled;
        }
    }
    out->values[METRIC_ACCURACY] = (double)right / (double)len;
    out->values[METRIC_BALANCED_ACCURACY] = found / (double)labelled;
    out->values[METRIC_F1] = f1 / (double)classes.list.len;
}

void judge_numbers(const struct seen *labels,
                   const struct seen *answers,
                   size_t len,
                   struct metrics *out)
{
    double mean = 0.0;
    double squares = 0.0;
    double sum = 0.0;
    double around = 0.0; /* squares of the distances to the mean */
    for (size_t i = 0; i < len; i++) {
        double off = answers[i].number - labels[i].number;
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

void judge_shares(const double *shares, size_t len, struct metrics *out)
{
    double sum = 0.0;
    for (size_t i = 0; i < len; i++) {
        sum -= logscale_log(shares[i] > DBL_EPSILON ? shares[i] : DBL_EPSILON);
    }
    out->values[METRIC_LOG_LOSS] = sum / (double)len;
}
