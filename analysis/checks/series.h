/* SPDX-License-Identifier: Apache-2.0 */
/* series.h – finds the values in a program's output that a metric's name refers to,
 * without the metric parser. They are what a suggested pattern has to read. */
#ifndef ANALYSIS_CHECKS_SERIES_H
#define ANALYSIS_CHECKS_SERIES_H

#include <stdbool.h>

#include "analysis/checks/words.h"
#include "base/str.h"
#include "base/vec.h"

/* How well a line fits the metric, in ascending order. */
enum series_fit {
    FIT_NONE,
    FIT_OTHER_NAME, /* `best_loss` for `val_loss` */
    FIT_PART,       /* `loss` for `val_loss` */
    FIT_NO_NUMBER,  /* the name is there, but no number clearly belongs to it */
    FIT_QUALIFIED,  /* `final score` or `score (test)` for `score` */
    FIT_EXACT
};

/* One value. All views point into `line`. */
struct series_value {
    struct str line;
    struct str number;
    /* After a name: */
    struct str
        context; /* an earlier word of the name, as in "valid … loss"; may be empty */
    struct str before; /* words that qualify the name; may be empty */
    struct str label;
    struct str phase; /* after the number, or else in a heading above; may be empty */
    /* In a table, where `label` is empty: */
    enum cell_separator separator;
    size_t column, columns;
    struct str row_name; /* the first cell, if that is no number */
    bool first_is_step;
};

typedef VEC(struct series_value) series_values;

struct series_search {
    enum series_fit fit; /* the best of any line */
    /* The values with that fit. From FIT_QUALIFIED on they have a number. */
    series_values values;
    /* One of `values` from another series than the first; NULL: there is only one. */
    const struct series_value *rival;
};

/* `output` has no escape sequences. The result borrows from it. */
void series_find(const char *metric, struct str output, struct series_search *out);
void series_search_fini(struct series_search *search);

/* The text between a value's label and its number. */
struct str series_between(const struct series_value *value);

/* Whether the integer at that position counts steps, as in "epoch 3" or "3 epochs".
 * Then *counter_out is the word. */
bool series_is_step(struct str line, size_t at, struct str *counter_out);

/* Whether both names have the same words, allowing for abbreviations such as `val`. */
bool series_same_name(const char *a, const char *b);

#endif
