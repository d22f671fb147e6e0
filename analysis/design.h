/* SPDX-License-Identifier: Apache-2.0 */
/* design.h – the rows of the regression behind anova.h.
 *
 * Each trial has a row for its last value, which is a forecast if it was stopped. If it
 * passed the first rung, a second row has the forecast that was made there. So the
 * first rung is observed for all trials, and not only for those that did badly. */
#ifndef ANALYSIS_DESIGN_H
#define ANALYSIS_DESIGN_H

#include <stdbool.h>
#include <stddef.h>

#include "analysis/residuals.h"
#include "analysis/table.h"

/* Of more trials a sample is used. */
#define DESIGN_TRIALS_MAX 300

struct design {
    const struct trials_table *table; /* borrowed */
    /* The rows of last values come first. The first `paired` of them have a second row;
     * these follow in the same order. */
    size_t values, paired, rows;
    size_t *trial;     /* of each row: its index in the table; owned */
    double *y;         /* owned */
    double *remaining; /* of each row: 1 at the first rung, 0 at the end; owned */
    bool stopped;      /* there are forecasts */
    /* private: */
    double clip;    /* a squared error counts no more than this … */
    double scatter; /* … and the sum of such errors without any model */
};

/* The number of the table's trials that count with a forecast. */
size_t design_count_stopped(const struct trials_table *table);

void design_init(struct design *design, const struct trials_table *table);
void design_fini(struct design *design);

/* Sets the errors and the amounts of noise that follow from these fitted values. */
void design_set_residuals(const struct design *design,
                          const double *fit,
                          struct residuals *residuals);

/* Whether the finished trials differ in factor f, even without any one of them. */
bool design_finished_differ(const struct design *design, size_t f);

/* The part of the variance of the last values that a fit with these errors explains. */
double design_explained(const struct design *design, const double *errors);

#endif
