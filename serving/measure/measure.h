/* SPDX-License-Identifier: Apache-2.0 */
/* measure.h – metrics of predictions, and requirements on them. Pure. */
#ifndef SERVING_MEASURE_MEASURE_H
#define SERVING_MEASURE_MEASURE_H

#include "base/base.h"
#include "base/json.h"

/* ---- measure.c: computes the metrics of one or two model versions from labels and
 * predictions. Both are measured on the same rows and with the same task. */

#define MEASURE_VERSIONS_MAX 2

enum task {
    TASK_ANY,
    TASK_CLASSIFICATION,
    TASK_REGRESSION
};

/* Static. */
const char *task_name(enum task task);
/* Parses the value of --task; NULL is TASK_ANY. */
enum err_code task_parse(const char *text, enum task *out, struct err *err);

/* X(ID, "name", task), in output order. */
#define METRIC_TABLE(X)                                                                \
    X(ACCURACY, "accuracy", CLASSIFICATION)                                            \
    X(BALANCED_ACCURACY, "balanced_accuracy", CLASSIFICATION)                          \
    X(F1, "f1", CLASSIFICATION) /* macro average, also for two classes */              \
    X(LOG_LOSS, "log_loss", CLASSIFICATION)                                            \
    X(RMSE, "rmse", REGRESSION)                                                        \
    X(MAE, "mae", REGRESSION)                                                          \
    X(R2, "r2", REGRESSION)                                                            \
    X(PRECISION, "precision", CLASSIFICATION)                                          \
    X(RECALL, "recall", CLASSIFICATION)                                                \
    X(ROC_AUC, "roc_auc", CLASSIFICATION)                                              \
    X(AVERAGE_PRECISION, "average_precision", CLASSIFICATION)                          \
    X(ROWS, "rows", ANY)                                                               \
    X(REJECTED, "rejected", ANY) /* rows without a label or a usable prediction */     \
    X(LABEL_COVERAGE, "label_coverage", ANY) /* of served rows; the caller sets it */

#define METRIC_ENUM(id, name, task) METRIC_##id,
enum metric {
    METRIC_TABLE(METRIC_ENUM) METRIC_NR
};
#undef METRIC_ENUM

/* A 95 % confidence interval. Equal ends: there is none. */
struct metric_interval {
    double low, high;
};

struct metrics {
    double values[METRIC_NR];       /* NaN: not measured */
    const char *reasons[METRIC_NR]; /* why not, and the remedy; static; may be NULL */
    struct metric_interval intervals[METRIC_NR];
};

/* Static. */
const char *metric_name(enum metric metric);
enum task metric_task(enum metric metric);

struct measure;
/* names: of the versions, for messages; borrowed until it is destroyed. */
struct measure *measure_create(const char *const *names, size_t len) MUST_USE;
/* NULL allowed. */
void measure_destroy(struct measure *measure);

/* All borrowed. */
struct measure_row {
    size_t line;         /* of the data file, for messages */
    const json_t *label; /* a string, number or boolean; NULL, null or "": missing */
    /* A string, number or boolean, or a probability per class: a list in the order of
     * the sorted labels, or an object. NULL: the model rejected the row. */
    json_t *prediction;
    const char *error; /* why it did */
};

/* Adds a version's next row. Add all rows of one version before those of the next.
 * ERR_INVALID with the reason: the row counts as rejected. */
enum err_code measure_add(struct measure *measure,
                          size_t version,
                          const struct measure_row *row,
                          struct err *err);
/* Sets the weight of the last row of the first version, for all versions. It is
 * positive, as scikit-learn's sample_weight, and 1 by default. */
void measure_set_weight(struct measure *measure, double weight);

struct measure_options {
    enum task task;        /* TASK_ANY: infer it */
    const char *pos_label; /* NULL: the usual one, if the classes have one */
    const char *classes;   /* "a,b,c": the order of probabilities; NULL: sorted */
};

/* All owned. */
struct measure_report {
    enum task task;
    const char *task_reason; /* static; NULL: the options specify the task */
    char *pos_label;         /* NULL: none */
    bool is_macro;           /* precision and the like are averaged over the classes */
    size_t measured_rows;    /* rows that no version rejects */
    struct {
        struct metrics metrics;
        char *form; /* how its predictions were read, such as "class labels" */
    } versions[MEASURE_VERSIONS_MAX];
    json_t *warnings; /* strings */
};
/* Zeroed structs are allowed. */
void measure_report_fini(struct measure_report *report);
#define AUTO_MEASURE_REPORT CLEANUP(measure_report_fini)

/* Call it once, and finish the report also after an error. ERR_STATE: no row is left to
 * measure. ERR_USAGE: the same, because the labels are lists. ERR_INVALID: labels,
 * predictions and options do not fit together; only `rows` and `rejected` are set then.
 */
enum err_code measure_end(struct measure *measure,
                          const struct measure_options *options,
                          struct measure_report *out,
                          struct err *err);

/* ---- require.c: conditions on a version's metrics, such as "accuracy > champion +
 * 0.002 and rejected == 0". */

struct requirement;

/* other: how the text calls the version to compare with; NULL: there is none.
 * `OTHER.rmse` is a metric of it, and `OTHER` alone the one that the requirement names.
 */
enum err_code requirement_parse(const char *text,
                                const char *other,
                                struct requirement **out,
                                struct err *err);
/* NULL allowed. */
void requirement_destroy(struct requirement *requirement);

/* In canonical spelling; borrowed. */
const char *requirement_text(const struct requirement *requirement);
/* Whether it refers to this metric of the checked version. */
bool requirement_names(const struct requirement *requirement, enum metric metric);
/* The same for either version. */
bool requirement_uses(const struct requirement *requirement, enum metric metric);

/* Whether its result is the same at all ends of the intervals of `own`. The error of a
 * difference on the same rows is not that of one version, so comparisons are ignored.
 */
bool requirement_is_conclusive(const struct requirement *requirement,
                               const struct metrics *own);

/* Whether it refers to the other version. */
bool requirement_compares(const struct requirement *requirement);

/* ERR_INVALID: it names a metric that was not measured. other NULL: comparisons with it
 * are waived, so the requirement holds unless its remaining parts make it false.
 * Comparisons with `other` use `shared`, which is of the same rows; the rest uses
 * `own`. */
enum err_code requirement_holds(const struct requirement *requirement,
                                const struct metrics *own,
                                const struct metrics *shared,
                                const struct metrics *other,
                                bool *out,
                                struct err *err);

#endif
