/* SPDX-License-Identifier: Apache-2.0 */
/* row.h – one representation of a row and its prediction, whatever the format of its
 * request and the kind of its model. References and windows both use it. Pure. */
#ifndef SERVING_MONITOR_ROW_H
#define SERVING_MONITOR_ROW_H

#include "base/json.h"
#include "base/strbuf.h"
#include "serving/model/signature.h"

/* Further cells of a row are ignored. */
#define ROW_INPUTS_MAX      1000u
#define ROW_PREDICTIONS_MAX 100u
#define ROW_CUT_WARNING                                                                \
    "only the first 1,000 inputs and 100 predictions of a row are checked for drift"

/* Parses the head of a `struct work`, for row_add_input; the signature may be NULL.
 * NULL: the request has no lines (Parquet). */
json_t *row_format(const struct signature *signature, const char *head) MUST_USE;
/* Appends a line of that work, given without its newline, as one JSON value: an object
 * if the columns have names, and otherwise a list or a single value. Infinity is 1e999,
 * so read it with base/json_view.h. */
void row_add_input(const json_t *format, struct str line, struct strbuf *out);

/* The id that a JSON value stands for; empty: none. Points into the value or `room`. */
struct str row_id(struct str value, struct strbuf *room);
/* Appends that id as a JSON string: 12, 12.0 and "12" are
 * one id, and long numbers keep all digits. Appends nothing for null and "". */
void row_add_id(struct str value, struct strbuf *out);

/* Borrowed during the callback. */
struct row_cell {
    /* "age", "address.city" or "pixels[17]"; "[0]" without a name; "prediction",
     * "prediction[1]" or "prediction.label". An input whose name starts like these is
     * "input.prediction…". Nested lists count as one flat list. */
    struct str name;
    enum row_cell_kind {
        ROW_MISSING, /* null, NaN or "" */
        ROW_NUMBER,  /* finite: infinity is DBL_MAX. Also times, and inputs that are
                        booleans or spell one or a number */
        ROW_TEXT
    } kind;
    double number;
    struct str text;
    bool is_prediction;
    bool is_time; /* the number is seconds since 1970 */
};
typedef void row_cell_fn(void *ctx, const struct row_cell *cell);

/* A layout, which is part of a reference, says how the model finds its inputs, so that
 * they have the reference's names in any request. All fields are optional:
 *
 *   "inputs": [NAME, …]        the reference's columns in the model's order
 *   "unnamed": true            they have no names
 *   "by_position": true        the model ignores other names than those of "features"
 *   "features": {NAME: INDEX}  the model's own names of "inputs"
 *   "underscores": true        these have underscores in place of spaces
 *   "strings": {NAME: true}    declared as strings, so "7" is not a number
 *   "ignored": {NAME: true}    columns that the model does not read
 *   "excluded": {NAME: true}   cells that the user leaves out
 *   "times": {NAME: true}      inputs that are times
 *   "cut": true                some cells exceed the limits
 *
 * Adds what a row of the reference shows. The signature may be NULL. */
void row_learn_layout(json_t *layout,
                      const struct signature *signature,
                      struct str input,
                      struct str prediction);

/* Calls `fn` for each cell of a result of row_add_input, and then of its prediction. A
 * column that the row lacks gets no call. Text that is not JSON has no cells. The
 * layout may be NULL. False: there were too many cells. */
bool row_cells(const json_t *layout,
               struct str input,
               struct str prediction,
               row_cell_fn *fn,
               void *ctx);

#endif
