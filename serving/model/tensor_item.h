/* SPDX-License-Identifier: Apache-2.0 */
/* tensor_item.h – nested lists as the items of a tensor, which all have one shape
 * within a request. */
#ifndef SERVING_MODEL_TENSOR_ITEM_H
#define SERVING_MODEL_TENSOR_ITEM_H

#include <stdbool.h>
#include <stddef.h>

#include "base/limits.h"
#include "serving/model/cell.h"

struct item_shape {
    bool known;                     /* the first item has set the shape */
    size_t rank;                    /* levels of lists */
    size_t lengths[JSON_DEPTH_MAX]; /* at each level */
    bool ragged;                    /* an item, or a part of one, has another shape */
    unsigned kinds;                 /* of values, a bit each (enum json_view_kind) */
};

struct tensor_writer {
    struct cells *cells;
    const struct field *field; /* of each value; NULL: anything */
    struct item_shape *shape;
    struct strbuf *out;
    struct err *err;
};

/* Appends an item. */
enum err_code tensor_add_item(const struct tensor_writer *writer,
                              struct str value) MUST_USE;

/* Notes of which kind a single value is. */
void tensor_see(struct item_shape *shape, struct str value);

/* Whether the shape is that of a tensor without its first dimension. flat: items may
 * also be one list of all their values, as in tables. ERR_INVALID; ERR_USAGE for
 * different ones. */
enum err_code tensor_check_shape(const struct tensor *tensor,
                                 const struct item_shape *shape,
                                 bool flat,
                                 struct err *err) MUST_USE;

/* `"shape":[2,3]`; nothing for a ragged one. */
void tensor_add_shape(const struct tensor *tensor,
                      const struct item_shape *shape,
                      bool flat,
                      struct strbuf *out);

#endif
