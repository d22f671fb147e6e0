/* SPDX-License-Identifier: Apache-2.0 */
/* metrics.h – classification and regression metrics. Private to this module. */
#ifndef SERVING_MEASURE_METRICS_H
#define SERVING_MEASURE_METRICS_H

#include <stddef.h>

#include "serving/measure/label_value.h"
#include "serving/measure/measure.h"

/* accuracy, balanced_accuracy and f1 of at least one row. */
void metrics_classification(const struct label_value *labels,
                            const struct label_value *predictions,
                            size_t len,
                            struct metrics *out);
/* rmse, mae and r2 of at least one row, all numbers. */
void metrics_regression(const struct label_value *labels,
                        const struct label_value *predictions,
                        size_t len,
                        struct metrics *out);
/* log_loss of the probabilities that the right classes had. */
void metrics_log_loss(const double *shares, size_t len, struct metrics *out);

#endif
