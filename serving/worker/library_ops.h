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
#include "base/str.h"

/* Rows as numbers, what is missing as NaN. */
struct table {
    double *cells; /* row by row */
    size_t rows;
    size_t columns;
    const char *const *names; /* of the columns; NULL: they have none */
};

/* The model's raw output for the rows. */
struct scores {
    double *values; /* row by row */
    size_t rows;
    size_t width;  /* values of a row; 0: one, that is no list */
    bool is_whole; /* they are labels: 1 and not 1.0 */
};

struct library_ops {
    const char *const
        *names;        /* how the file is called, the best one first; NULL ends */
    const char *place; /* in an environment's site-packages, when pip made it */
    /* Whether it predicts exactly as Python does for this `model_class`. */
    bool (*knows)(const char *class_name);
    /* Whether it can read files of this release; older libraries may misread them.
     * NULL: the library detects that itself. */
    bool (*reads)(void *library, const char *release);
    /* `library` is of dlopen and stays open. *out is for `close`. */
    enum err_code (*open)(void *library,
                          const char *file,
                          const char *class_name,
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
