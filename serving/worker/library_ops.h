/* SPDX-License-Identifier: Apache-2.0 */
/* library_ops.h – the interface that library.c needs from each model library.
 *
 * Libraries are loaded on demand. Their few stable functions are declared where
 * they are used, so their headers are not needed. */
#ifndef SERVING_WORKER_LIBRARY_OPS_H
#define SERVING_WORKER_LIBRARY_OPS_H

#include <stdbool.h>
#include <stddef.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/json.h"
#include "base/str.h"
#include "serving/model/booster.h"

/* The input: a value for each of the booster's features. */
struct table {
    const double *cells; /* row by row, with NaN for missing values */
    size_t rows;
    const json_t *params; /* values of the signature's parameters; NULL: none */
};

/* The model's output for the rows. */
struct scores {
    double *values;      /* row by row */
    size_t width;        /* values of a row; 0: one, that is no list */
    bool is_whole;       /* they are labels: 1 and not 1.0 */
    char *const *labels; /* JSON for each value, which is an index; NULL: none */
};

/* A parameter of the library's `predict` that is implemented here. */
struct library_param {
    const char *name;
    enum field_type type;
};

struct library_ops {
    const char *name;         /* in program_runtime() */
    const char *const *names; /* of its file, the best one first; NULL ends */
    const char *place;        /* in an environment's site-packages, when pip made it */
    const struct library_param *params; /* a NULL name ends */
    /* Whether it is recent enough, since older libraries may misread a file. version:
     * as in struct booster. */
    bool (*reads)(void *library, int64_t version);
    /* `library` is of dlopen and stays open. The file is followed by a NUL. `booster`
     * outlives *out, which is for `close`. */
    enum err_code (*open)(void *library,
                          struct str file,
                          const struct booster *booster,
                          void **out,
                          struct err *err);
    void (*close)(void *model);
    /* Any thread, one at a time. Allocates scores->values, which the caller frees. */
    enum err_code (*predict)(void *model,
                             const struct table *table,
                             struct scores *out,
                             struct err *err);
};

extern const struct library_ops xgboost_ops;
extern const struct library_ops lightgbm_ops;

/* Looks up functions by name, into a struct that has nothing but pointers to them, in
 * that order. */
enum err_code library_functions(void *library,
                                const char *const *names,
                                size_t len,
                                void *functions,
                                struct err *err) MUST_USE;

#endif
