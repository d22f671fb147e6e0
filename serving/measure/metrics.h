/* SPDX-License-Identifier: Apache-2.0 */
/* metrics.h – classification and regression metrics. Each row has a positive
 * weight. Private to this module. */
#ifndef SERVING_MEASURE_METRICS_H
#define SERVING_MEASURE_METRICS_H

#include <stddef.h>

#include "serving/measure/label_value.h"
#include "serving/measure/measure.h"

/* Marks a metric as not measured. reason: static, or NULL. */
void metrics_omit(struct metrics *metrics, enum metric metric, const char *reason);

/* accuracy, balanced_accuracy, and the macro averages of f1, precision and recall, of
 * at least one row. */
void metrics_classification(const struct label_value *labels,
                            const struct label_value *predictions,
                            const double *weights,
                            size_t len,
                            struct metrics *out);
/* precision and recall of one class. False: one of them is 0/0, which counts as 0. */
bool metrics_one_class(const struct label_value *labels,
                       const struct label_value *predictions,
                       const double *weights,
                       size_t len,
                       struct label_value positive,
                       struct metrics *out);
/* rmse, mae and r2 of at least one row, all numbers. */
void metrics_regression(const struct label_value *labels,
                        const struct label_value *predictions,
                        const double *weights,
                        size_t len,
                        struct metrics *out);
/* log_loss of the probabilities that the right classes had. */
void metrics_log_loss(const double *shares,
                      const double *weights,
                      size_t len,
                      struct metrics *out);

struct scored_row {
    double score;
    double weight;
    bool is_positive;
};

struct ranking {
    double roc_auc;
    double average_precision;
};

/* Sorts the rows. False: they are all positive or all negative. */
bool metrics_ranking(struct scored_row *rows, size_t len, struct ranking *out);

#endif
