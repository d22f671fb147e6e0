/* SPDX-License-Identifier: Apache-2.0 */
/* task.c – infers whether a model is a classifier or a regressor. The first match wins:
 *
 *   predictions                     labels                    task
 *   a probability per class         any                       classification
 *   any                             only strings              classification
 *   fractions within 0..1           0 and 1, -1 and 1         classification
 *   other fractions                 any                       regression
 *   strings                         any                       classification
 *   numbers in strings              numbers in strings        classification
 *   integers                        fractions                 regression
 *   integers that are not classes   many different integers   regression
 *   integers                        integers                  classification */

#include "serving/measure/internal.h"

/* More distinct integers than this may be quantities instead of classes. */
#define FEW_CLASSES_MAX 20

static const char *const task_names[] = { [TASK_ANY] = "any",
                                          [TASK_CLASSIFICATION] = "classification",
                                          [TASK_REGRESSION] = "regression" };

const char *task_name(enum task task)
{
    return task_names[task];
}

enum err_code task_parse(const char *text, enum task *out, struct err *err)
{
    if (text == NULL) {
        *out = TASK_ANY;
        return ERR_OK;
    }
    for (enum task task = TASK_CLASSIFICATION; task <= TASK_REGRESSION; task++) {
        if (strcmp(text, task_names[task]) == 0) {
            *out = task;
            return ERR_OK;
        }
    }
    return err_set(err, ERR_USAGE,
                   "--task is '%.60s': expected classification or regression", text);
}

size_t task_find_continuous(const struct measure *measure,
                            const struct predictions *version)
{
    size_t len = measure->labels.len;
    size_t found = len;
    for (size_t i = 0; i < version->values.len; i++) {
        struct label_value value = version->values.ptr[i];
        if (label_value_is_text(value)
            && label_value_set_has(&measure->classes, value)) {
            return len;
        }
        if (found == len && label_value_is_fraction(value)
            && !label_value_set_has(&measure->classes, value)) {
            found = i;
        }
    }
    return found;
}

/* Integer predictions lie among the labels, but mostly not on them. */
static bool misses_classes(const struct label_value_set *classes,
                           const struct predictions *version)
{
    AUTO_LABEL_VALUE_SET struct label_value_set predicted = { .list = {} };
    label_value_set_add(&predicted, version->values.ptr, version->values.len);
    label_value_set_sort(&predicted);
    size_t between = 0;
    for (size_t i = 0; i < predicted.list.len; i++) {
        struct label_value value = predicted.list.ptr[i];
        between += value.number > classes->list.ptr[0].number
                   && value.number < classes->list.ptr[classes->list.len - 1].number
                   && !label_value_set_has(classes, value);
    }
    return between > predicted.list.len / 4;
}

static bool are_strings(const struct label_value *list, size_t len)
{
    return !label_value_any(list, len, label_value_is_unquoted);
}

struct inference {
    enum task task;
    const char *reason;
};

static struct inference infer_from(struct measure *measure,
                                   const struct predictions *version)
{
    const struct label_value *classes = measure->classes.list.ptr;
    size_t classes_len = measure->classes.list.len;
    const struct label_value *values = version->values.ptr;
    size_t len = version->values.len;
    struct label_value pair[2];
    if (version->columns > 0) {
        return (struct inference){ TASK_CLASSIFICATION,
                                   "the predictions are class probabilities" };
    }
    if (label_value_is_text(classes[0])) { /* numbers sort first */
        return (struct inference){ TASK_CLASSIFICATION, "the labels are strings" };
    }
    if (task_find_continuous(measure, version) < len) {
        return label_value_set_as_binary(&measure->classes, &measure->texts, pair)
                       && !label_value_any(values, len, label_value_is_no_probability)
                   ? (struct inference){ TASK_CLASSIFICATION,
                                         "the labels are binary and the predictions "
                                         "are between 0 and 1" }
                   : (struct inference){ TASK_REGRESSION,
                                         "the predictions are continuous" };
    }
    if (label_value_any(values, len, label_value_is_text)
        || (are_strings(values, len) && are_strings(classes, classes_len))) {
        return (struct inference){ TASK_CLASSIFICATION, "the predictions are strings" };
    }
    if (label_value_any(classes, classes_len, label_value_is_fraction)) {
        return (struct inference){ TASK_REGRESSION, "the labels are continuous" };
    }
    if (classes_len > FEW_CLASSES_MAX
        && (version->has_reals || misses_classes(&measure->classes, version))) {
        return (struct inference){ TASK_REGRESSION,
                                   "the labels are many different numbers" };
    }
    return (struct inference){ TASK_CLASSIFICATION,
                               "labels and predictions are integers; for quantities, "
                               "pass --task regression" };
}

/* Warns if what is inferred to be a regressor may well be a classifier. */
static void doubt_regression(const struct measure *measure,
                             const struct predictions *version,
                             struct measure_report *report)
{
    const struct label_value *classes = measure->classes.list.ptr;
    size_t len = measure->classes.list.len;
    if (version->columns > 0) {
        return;
    }
    bool is_like_classifier =
        !label_value_any(classes, len, label_value_is_fraction)
        && !label_value_any(version->values.ptr, version->values.len,
                            label_value_is_no_probability);
    if (len == 2 && is_like_classifier) {
        json_pushf(
            report->warnings,
            "%s is measured as a regressor, but predicts numbers between 0 and 1 for "
            "the "
            "labels %s and %s: if they are probabilities, name their class with "
            "--pos-label; otherwise pass --task regression",
            version->name, label_value_quote(classes[0]).text,
            label_value_quote(classes[1]).text);
    } else if (len > 2 && len <= FEW_CLASSES_MAX && is_like_classifier) {
        AUTO_FREE char *labels = classes_list(classes, len);
        json_pushf(
            report->warnings,
            "%s is measured as a regressor, but predicts numbers between 0 and 1 "
            "for the labels %s: if they are probabilities, pass the marks of "
            "missing labels to --na; otherwise pass --task regression",
            version->name, labels);
    } else if (are_strings(version->values.ptr, version->values.len)) {
        json_pushf(report->warnings,
                   "%s is measured as a regressor, but its predictions are strings: "
                   "pass --task classification or --task regression",
                   version->name);
    }
}

void task_infer(struct measure *measure, struct measure_report *report)
{
    /* A regressor may predict only integers, so the evidence for regression wins. */
    for (size_t i = 0; i < measure->versions_len && report->task != TASK_REGRESSION;
         i++) {
        struct inference inference = infer_from(measure, &measure->versions[i]);
        if (i == 0 || inference.task == TASK_REGRESSION) {
            report->task = inference.task;
            report->task_reason = inference.reason;
        }
        if (inference.task == TASK_REGRESSION) {
            doubt_regression(measure, &measure->versions[i], report);
        }
    }
}
