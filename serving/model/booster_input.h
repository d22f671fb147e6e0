/* SPDX-License-Identifier: Apache-2.0 */
/* booster_input.h – converts rows (work.h) to the matrix that a booster was trained on:
 * features in its order, and codes in place of categories. Pure. */
#ifndef SERVING_MODEL_BOOSTER_INPUT_H
#define SERVING_MODEL_BOOSTER_INPUT_H

#include <stdbool.h>
#include <stddef.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/json.h"
#include "serving/model/booster.h"

struct booster_column;

/* The layout of the rows of one head. */
struct booster_input {
    const struct booster *booster; /* borrowed, like the head */
    struct booster_column *columns;
    size_t columns_len;
    bool is_tensor, is_by_position;
};

/* Matches the head's columns with the features. Needs booster_input_fini in either
 * case. */
enum err_code booster_input_init(struct booster_input *input,
                                 const struct booster *booster,
                                 const json_t *head,
                                 struct err *err) MUST_USE;
/* Describes the match in a layout of serving/monitor/row.h. */
void booster_input_describe(const struct booster_input *input, json_t *layout);
/* Zeroed structs are allowed. */
void booster_input_fini(struct booster_input *input);

/* lines: `rows` lines and a NUL. *out (mem_free) has a value per row and feature, row
 * by row, with NaN for a missing one. */
enum err_code booster_input_read(const struct booster_input *input,
                                 const char *lines,
                                 size_t rows,
                                 double **out,
                                 struct err *err) MUST_USE;

#endif
