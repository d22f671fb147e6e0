/* SPDX-License-Identifier: Apache-2.0 */
/* internal.h – declarations that only the files of serving/measure/ use. */
#ifndef SERVING_MEASURE_INTERNAL_H
#define SERVING_MEASURE_INTERNAL_H

#include "base/base.h"
#include "base/json.h"
#include "base/map.h"
#include "serving/measure/measure.h"

/* ---- label_value.c: a label or a prediction in comparable form: 1, 1.0, "1" and true
 * are the same class. Private to this module. */

struct label_value {
    const char *text; /* NULL: it is a number. Interned in `texts` */
    double number;
    int64_t exact;        /* an integer too large for `number` to identify; else 0 */
    const char *spelling; /* the string that it was read from, of `texts`; or NULL */
};

/* Interns strings. Zeroed: empty. */
struct label_value_texts {
    struct map_str map;
    bool is_verbatim; /* strings are no longer read as numbers */
};
void label_value_texts_fini(struct label_value_texts *texts);

/* False: the value is no text, number or boolean. */
bool label_value_read(struct label_value_texts *texts,
                      const json_t *value,
                      struct label_value *out);
struct label_value label_value_text(struct label_value_texts *texts, const char *text);

/* As a text: its spelling, or else its digits. */
struct label_value label_value_verbatim(struct label_value_texts *texts,
                                        struct label_value value);

bool label_value_eq(struct label_value a, struct label_value b);

/* Owned. */
char *label_value_print(struct label_value value) MUST_USE;
/* For messages: shortened, safe for a terminal, and in quotes if it is a string. */
struct label_quote {
    char text[72];
};
struct label_quote label_value_quote(struct label_value value);

typedef bool label_value_test_fn(struct label_value value);
bool label_value_is_text(struct label_value value);
/* It was not read from a string. */
bool label_value_is_unquoted(struct label_value value);
/* A number that is not an integer. */
bool label_value_is_fraction(struct label_value value);
/* Anything but a number within 0..1. */
bool label_value_is_no_probability(struct label_value value);
/* The index of the first value that passes the test; len if none does. */
size_t
label_value_find(const struct label_value *list, size_t len, label_value_test_fn *test);
bool label_value_any(const struct label_value *list,
                     size_t len,
                     label_value_test_fn *test);

/* Distinct values, sorted, with numbers before strings. */
struct label_value_set {
    VEC(struct label_value) list;
    const char *merged[2]; /* two spellings of one member, once sorted; NULL: none */
};
/* Adds all of them; the set is in order only after label_value_set_sort. */
void label_value_set_add(struct label_value_set *set,
                         const struct label_value *list,
                         size_t len);
void label_value_set_sort(struct label_value_set *set);
/* The place in the sorted set; its length: not in it. */
size_t label_value_set_find(const struct label_value_set *set,
                            struct label_value value);
bool label_value_set_has(const struct label_value_set *set, struct label_value value);
/* Whether the set is one or both of two classes whose positive one is a convention,
 * such as 0 and 1, or no and yes. pair_out: the negative class, then the positive
 * one. */
bool label_value_set_as_binary(const struct label_value_set *set,
                               struct label_value_texts *texts,
                               struct label_value pair_out[2]);
void label_value_set_fini(struct label_value_set *set);
#define AUTO_LABEL_VALUE_SET CLEANUP(label_value_set_fini)

/* ---- shared: the collected rows, and the steps of measure_end. Those see only
 * the rows that no version rejects, and there is at least one. */

struct labelled_row {
    struct label_value label;
    size_t line;
    double weight;
    bool has_label;
    size_t predicted_by; /* number of versions that do not reject it */
};

/* Of one version. */
struct predictions {
    const char *name;
    size_t rows;                    /* added so far */
    VEC(size_t) accepted;           /* the row of each prediction */
    VEC(struct label_value) values; /* empty if there are probabilities */
    VEC(double) probabilities;      /* `columns` per prediction */
    size_t columns;                 /* 0: no probabilities */
    VEC(char *) names;              /* of the columns, owned; empty: unnamed */
    bool has_reals;                 /* some number is not written as an integer */
    size_t failures;                /* labelled rows that it rejects */
    char *first_failure;            /* owned */
};

struct measure {
    struct label_value_texts texts;
    VEC(struct labelled_row) rows;
    struct predictions versions[MEASURE_VERSIONS_MAX];
    size_t versions_len;
    bool labels_differ;   /* between the versions */
    bool has_list_labels; /* some label is a list or an object */
    /* Set by measure_end. */
    struct label_value_set classes; /* all labels, also those of rejected rows */
    VEC(struct label_value) labels; /* one per measured row */
    VEC(size_t) lines;              /* likewise */
    VEC(double) weights;            /* likewise */
};

/* The index of a prediction that is a fraction and not a class; the number of rows if
 * there is none, or if some prediction is a string that is a class. */
size_t task_find_continuous(const struct measure *measure,
                            const struct predictions *version);
/* Sets the report's task and its reason. */
void task_infer(struct measure *measure, struct measure_report *report);

/* "'a', 'b', …"; owned. */
char *classes_list(const struct label_value *list, size_t len) MUST_USE;
/* Strings such as "1.1" and "1.10" become different classes if predictions are strings
 * too. Warns if there are such strings. */
void classes_separate(struct measure *measure, struct measure_report *report);
/* Finds the class of each of a version's columns, which are its probabilities or the
 * two sides of its one number. stated: --classes, or NULL. Appends to out->list,
 * unsorted. */
enum err_code classes_of_columns(struct measure *measure,
                                 const struct predictions *version,
                                 const char *stated,
                                 struct measure_report *report,
                                 struct label_value_set *out,
                                 struct err *err);

enum err_code classification_measure(struct measure *measure,
                                     const struct measure_options *options,
                                     struct measure_report *report,
                                     struct err *err);

/* ---- metrics.c: classification and regression metrics. Each row has a positive
 * weight. Private to this module. */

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
