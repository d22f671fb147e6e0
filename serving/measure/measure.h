/* SPDX-License-Identifier: Apache-2.0 */
/* measure.h – computes a model's metrics from labels and predictions, and infers
 * from both whether it is a classifier or a regressor. */
#ifndef SERVING_MEASURE_MEASURE_H
#define SERVING_MEASURE_MEASURE_H

#include "base/compiler.h"
#include "base/err.h"
#include "base/json.h"

/* X(ID, "name"), in output order. */
#define METRIC_TABLE(X)                                                                \
    X(ACCURACY, "accuracy")                                                            \
    X(BALANCED_ACCURACY, "balanced_accuracy") /* mean share found of each class */     \
    X(F1, "f1")                               /* mean over the classes */              \
    X(LOG_LOSS, "log_loss") /* if the model predicts probabilities */                  \
    X(RMSE, "rmse")                                                                    \
    X(MAE, "mae")                                                                      \
    X(R2, "r2")                                                                        \
    X(ROWS, "rows")                                                                    \
    X(REJECTED, "rejected") /* rows without a usable prediction; the other metrics     \
                               ignore them */

#define METRIC_ENUM(id, name) METRIC_##id,
enum metric {
    METRIC_TABLE(METRIC_ENUM) METRIC_NR
};
#undef METRIC_ENUM

/* NaN: it has no such metric. */
struct metrics {
    double values[METRIC_NR];
};

/* Static. */
const char *metric_name(enum metric metric);

struct measure;
struct measure *measure_create(void) MUST_USE;
/* NULL allowed. */
void measure_destroy(struct measure *measure);

/* Adds a row. The label is a string, number or boolean. The prediction is one too, or a
 * probability per class: a list in the order of the sorted labels, or an object.
 * ERR_INVALID: it is none of these, and the row counts as rejected. */
enum err_code measure_add(struct measure *measure,
                          const json_t *label,
                          json_t *prediction,
                          struct err *err) MUST_USE;
/* A row that the model refused. */
void measure_reject(struct measure *measure);

/* ERR_INVALID: no row has a prediction, or probabilities cannot be matched to classes.
 */
enum err_code
measure_end(struct measure *measure, struct metrics *out, struct err *err) MUST_USE;

#endif
