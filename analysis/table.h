/* SPDX-License-Identifier: Apache-2.0 */
/* table.h – the input of analyses: the trials that count, and their points as a table
 * of factors. */
#ifndef ANALYSIS_TABLE_H
#define ANALYSIS_TABLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "analysis/clip.h"
#include "analysis/extrapolate.h"
#include "analysis/scale.h"
#include "analysis/tree.h"
#include "core/spec/space.h"

/* All trials of a sweep, as store/query/columns.h has them. All borrowed. */
struct trials {
    const struct space *space;
    size_t len;
    const uint8_t *states; /* enum trial_state */
    const double *values;  /* NaN: none */
    const double *x;       /* a row of space->len internal values for each; NaN: none */
    bool maximize;
    /* The space was inferred from logged runs, so any parameter may be conditional. */
    bool inferred;
    /* For each trial, or NULL. With it pruned trials count too, and `values` has their
     * forecasts. */
    const struct extrapolation *stopped;
    /* Trials that would count, but were left out of a sample: their values are NaN. */
    size_t unsampled;
};

/* Trials that count: finished or with a forecast. */
struct counted {
    uint32_t *rows; /* ascending; owned */
    size_t len;
    size_t all;       /* len, or more: the rows are some of so many … */
    uint32_t ends[2]; /* … and these the least and the greatest, maybe not among them */
    size_t unfinished; /* not counted: no final value, and no usable forecast */
    size_t diverged;   /* finished with an outlier as their value */
    double fences[2];  /* values beyond them are outliers */
    struct clip clip;  /* none, until it is set with clip_find() */
};
struct counted count_trials(const struct trials *trials);
bool counted_is_outlier(const struct counted *counted, double value);
/* Of more than COUNTED_MAX keeps so many, drawn evenly and the same each time. What an
 * analysis says of a sweep changes little with more trials, but it takes longer. The
 * least and the greatest have no better chance: among few they would count for too
 * much. */
#define COUNTED_MAX 2000
void counted_thin(struct counted *counted, const struct trials *trials);
void counted_fini(struct counted *counted);

/* Counted trials that have a value for each of some parameters. */
struct trials_table {
    struct rows rows;     /* not sorted */
    double mean, scale;   /* value = mean + scale * y; scale 0: all are equal */
    size_t *params;       /* of the space, one for each factor */
    struct scale *scales; /* likewise */
    uint32_t *trials;     /* the row of each trial in `struct trials` */
    /* The first so many factors have a value in each row. The others are NaN where
     * their parameter is inactive, which a forest cannot use. */
    size_t complete;
    double *coverage; /* of each factor: the part of the space where it is active */
    bool maximize;
    const struct extrapolation *stopped; /* as of `struct trials` */
    double *revisions; /* of each row, in units of y; only with `stopped` */
    /* private: */
    struct factor *factors;
    float *x;
    double *y;
};

/* `params` are those to look at; trials without one of them are left out, and so are
 * parameters that have the same value in all others. */
void trials_table_init(struct trials_table *table,
                       const struct trials *trials,
                       const struct counted *counted,
                       const size_t *params,
                       size_t params_len);
/* Adds the conditional parameters that only some of the table's trials have. */
void trials_table_add_conditional(struct trials_table *table,
                                  const struct trials *trials);
void trials_table_fini(struct trials_table *table);

/* The factor of a parameter, or -1. */
int32_t trials_table_find(const struct trials_table *table, size_t param);

#endif
