/* SPDX-License-Identifier: Apache-2.0 */
/* training_set.h – which trials the model learns from, and what each of them is worth.
 */
#ifndef SAMPLERS_GP_TRAINING_SET_H
#define SAMPLERS_GP_TRAINING_SET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "core/history.h"

enum {
    LESSONS_BEST = 100,  /* of longer histories so many of the best … */
    LESSONS_LATEST = 200 /* … and of the latest count */
};

struct lessons {
    size_t len;
    uint32_t *rows; /* of the history, ascending */
    size_t objectives;
    size_t constraints; /* on results */
    double *worth; /* by each objective, then by each constraint, one for each trial:
                      more is better; mean 0 and variance 1 */
    double *holds; /* by constraint: from which worth on it holds */
    bool *allowed; /* by trial: all of them hold */
};

static inline size_t lessons_sought(const struct lessons *lessons)
{
    return lessons->objectives + lessons->constraints;
}

/* What all trials are worth by an objective, from 0 on, or by a constraint after them.
 */
static inline const double *lessons_worth(const struct lessons *lessons, size_t sought)
{
    return lessons->worth + sought * lessons->len;
}

/* The last step of the longest of the first `rows` rows that finished; 0: none. */
int64_t lessons_last_step(const struct history *history, size_t rows);

enum lesson {
    LESSON_NONE,   /* nothing about the point */
    LESSON_RESULT, /* how good it is: the trial went on to its end */
    LESSON_STOPPED /* that it was not worth going on */
};

/* What the row tells. A quick program may reach its end although it was stopped. */
enum lesson
lesson_of(const struct history *history, size_t row, size_t rows, int64_t last_step);

/* Of the first `rows` rows. history may be NULL. */
void lessons_init(struct lessons *lessons, const struct history *history, size_t rows);
void lessons_fini(struct lessons *lessons);

#endif
