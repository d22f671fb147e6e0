/* SPDX-License-Identifier: Apache-2.0 */
/* signature.h – a model's inputs (columns or tensors) and parameters, as MLflow
 * writes them into MLmodel. */
#ifndef SERVING_MODEL_SIGNATURE_H
#define SERVING_MODEL_SIGNATURE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/json.h"
#include "base/str.h"

enum field_type {
    FIELD_ANY,
    FIELD_BOOLEAN,
    FIELD_INTEGER, /* integer, long, and the integers of tensors */
    FIELD_REAL,    /* float, double */
    FIELD_STRING,
    FIELD_BINARY,
    FIELD_DATETIME,
    FIELD_ARRAY,
    FIELD_OBJECT,
    FIELD_MAP,
    FIELD_TYPE_NR
};

/* A column, a property of an object, what an array or a map holds, a parameter, or what
 * a tensor holds. All owned. */
struct field {
    char *name; /* NULL: none */
    enum field_type type;
    unsigned bits;       /* WHOLE, REAL */
    bool is_unsigned;    /* WHOLE */
    bool required;       /* it may neither be left out nor be null */
    struct field *parts; /* ARRAY, MAP: what they hold; OBJECT: its properties */
    size_t parts_len;
    char *head; /* column, tensor: its entry in a request's head, without braces;
                   parameter: its default as JSON */
};

/* -1 in a shape: any length. */
struct tensor {
    struct field field; /* of each number in it */
    int64_t *shape;
    size_t rank;
};

struct signature {
    struct field *columns;
    size_t columns_len;
    struct tensor *tensors; /* in place of columns */
    size_t tensors_len;
    struct field *params; /* ARRAY: a list of any length */
    size_t params_len;
    bool hinted; /* derived from type hints: the model gets a list */
};

/* inputs, params: lists in MLflow's format; NULL or null: none. Errors name the part.
 * *out is NULL if both are absent. */
enum err_code signature_read(const json_t *inputs,
                             const json_t *params,
                             struct signature **out,
                             struct err *err) MUST_USE;
/* NULL allowed. */
void signature_destroy(struct signature *signature);

#endif
