/* SPDX-License-Identifier: Apache-2.0 */
/* work.h – a parsed request, in the form that the model's program reads: rows as
 * lines.
 *
 * `head` is a JSON object on one line. Its `form` specifies what a line of `rows` is,
 * and which other fields describe it:
 *
 *   form      a line                               fields of the head
 *   columns   an array, a cell for each column     "columns": [{"name": "sl",
 *                                                  "type": "double"}, …]
 *   tensor    an item of the first axis            "dtype": "float64", "shape": [4]
 *   tensors   an array, such an item of each       "tensors": [{"name": "x", "dtype":
 *             tensor                               "float64", "shape": [4]}, …]
 *   values    an item of a list
 *   lines     a command's input line, verbatim     "header": "sl,sw", only for CSV
 *   whole     the whole input as one object;
 *             there is one line
 *   parquet   no lines: the bytes of a file, which
 *             count as one
 *
 * A command gets `lines` and `whole`, a C library `columns` and `tensor`, and Python
 * all but `lines`. If the model has parameters, the head holds their values:
 * {"params": {"add": 10.0}}. For a command they are additional cells of each row.
 *
 * `columns` has "shifted": true if a datetime had an offset from UTC.
 *
 * Cells match their column's type, so readers need not check them:
 *
 *   boolean        true, false
 *   integer, long  an integer within their range
 *   float, double  a number; infinity is 1e999
 *   string         a string, or a number or boolean if the request had one
 *   datetime       "2026-01-02T03:04:05" in UTC, with up to 9 fractional digits
 *   binary         base64
 *   array, object, map   of such cells (`items`, `properties`, `values` next to `type`)
 *   any            whatever the request had
 *
 * null is a missing value: NaN for float and double. Integer and boolean columns have
 * it only if they are optional. For Python an empty CSV cell in a
 * string column is NaN, as in pandas. A column or tensor without `type`, `dtype` or
 * `name` has none in the signature either, and its values are passed unchanged; its
 * `seen` only distinguishes heads. `shape` is that of an item, which may also be a flat
 * list of its values; a tensor without it has items of different shapes.
 *
 * A program's response is one JSON value for the whole request, usually an array with
 * an item per line. */
#ifndef SERVING_MODEL_WORK_H
#define SERVING_MODEL_WORK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/strbuf.h"

struct work {
    char *head;      /* as above; requests with equal heads can be batched */
    char *rows;      /* lines, each with its newline */
    char *ids;       /* a line of JSON per row (mlmodel.id_column); NULL: none */
    size_t rows_len; /* bytes */
    uint32_t count;  /* lines */
    bool alone;      /* never batch it with others */
    bool bare;       /* clients expect the response without "predictions" around it */

    bool ignores_params; /* the request has some, and the model declares none */
};

/* Appends a JSON value as a line of `ids`. */
void work_add_id(struct str value, struct strbuf *ids);
/* A copy, for work_fini. The ids move to it, because workers do not need them. */
struct work work_for_sample(struct work *work);
/* Zeroed structs are allowed. */
void work_fini(struct work *work);

#endif
