/* SPDX-License-Identifier: Apache-2.0 */
/* measure_internal.h – the collected rows, and the steps of measure_end. Those see only
 * the rows that no version rejects, and there is at least one. */
#ifndef SERVING_MEASURE_MEASURE_INTERNAL_H
#define SERVING_MEASURE_MEASURE_INTERNAL_H

#include "serving/measure/label_value.h"
#include "serving/measure/measure.h"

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

void measure_warn(struct measure_report *report, const char *fmt, ...)
    PRINTF_LIKE(2, 3);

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
                                 struct err *err) MUST_USE;

enum err_code classification_measure(struct measure *measure,
                                     const struct measure_options *options,
                                     struct measure_report *report,
                                     struct err *err) MUST_USE;

#endif
