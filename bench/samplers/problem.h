/* SPDX-License-Identifier: Apache-2.0 */
/* problem.h – what a sampler is measured on: a function with a name, one that is drawn
 * by a number, or a table of real training runs. All are minimised. */
#ifndef BENCH_SAMPLERS_PROBLEM_H
#define BENCH_SAMPLERS_PROBLEM_H

#include <stddef.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "bench/samplers/functions.h"
#include "bench/samplers/made.h"
#include "bench/samplers/recording.h"

/* Every configuration of a space, each trained with several seeds. */
struct table {
    size_t dims;
    uint64_t *radix; /* values of each parameter, the last one fastest in `rows` */
    size_t rows;
    size_t seeds;
    double *value; /* rows * seeds, as distance from the best mean: 0 is best */
    double *mean;  /* rows */
};

struct problem {
    char *name;
    char *space;                     /* as struct function */
    double least;                    /* the known minimum */
    const struct function *function; /* one of these four; NULL: another … */
    struct made *made;
    struct recording *recording;
    struct table table; /* … its seeds are 0 */
    double range;       /* of a function: from the least to the greatest value of some
                           random points */
    double *guess;      /* the usual values of its parameters; NULL: there are none */
};

/* A set of problems. */
struct problems {
    struct problem *all;
    size_t len;
};

/* Adds the functions. */
void problems_add_functions(struct problems *problems);

/* Adds the functions that are drawn by the numbers from `first` to `last`. */
void problems_add_made(struct problems *problems, uint64_t first, uint64_t last);

/* Adds the tables that DIR/tables.json describes; see README.md for the form.
 * Errors name the file. */
enum err_code
problems_add_tables(struct problems *problems, const char *dir, struct err *err);

/* Adds the recordings DIR/NAME.json for the names, which are separated by commas; other
 * names are ignored. */
enum err_code problems_add_recordings(struct problems *problems,
                                      const char *dir,
                                      const char *names,
                                      struct err *err);

void problems_fini(struct problems *problems);

/* NULL when there is none of that name. */
const struct problem *problems_find(const struct problems *problems, const char *name);

/* The other problem of the same program, whose name is the same up to the first dash;
 * NULL: there is none. */
const struct problem *problems_related(const struct problems *problems,
                                       const struct problem *problem);

/* One noisy training at x, whose point is left NULL. Only recordings have more than one
 * report; others take from 0.5 to 1.5 seconds. */
struct sim_curve
problem_train(const struct problem *problem, const double *x, uint64_t draw);

/* The value at a point. Of a table the mean over its seeds, or, with noise, what one
 * seed gave, which `draw` picks. A function's noise is normal, with a tenth of its
 * range as standard deviation. */
double problem_value(const struct problem *problem, const double *x);
double problem_noisy(const struct problem *problem, const double *x, uint64_t draw);

#endif
