/* SPDX-License-Identifier: Apache-2.0 */
/* output_check.h – tells a command's predictions from its stray lines by their content.
 * Pure. */
#ifndef SERVING_WORKER_OUTPUT_CHECK_H
#define SERVING_WORKER_OUTPUT_CHECK_H

#include <stdbool.h>
#include <stdint.h>

#include "base/str.h"
#include "serving/model/signature.h"

/* Whether the line can be one row of these outputs. Programs spell missing values and
 * booleans in many ways, and all of those fit. */
bool output_fits(const struct signature *outputs, struct str line);

/* Most suspicious first. */
enum line_shape {
    LINE_SENTENCE,
    LINE_WORD,
    LINE_EMPTY,
    LINE_OBJECT,
    LINE_STRING,
    LINE_ARRAY,
    LINE_SCALAR,
    LINE_SHAPE_NR
};

#define LINE_QUOTE_BYTES 80

/* A surplus line is usually a real prediction that an earlier line has displaced. These
 * statistics find that earlier line. Zeroed: no lines yet. */
struct line_shapes {
    struct {
        uint64_t count;
        size_t len;
        char latest[LINE_QUOTE_BYTES];
    } of[LINE_SHAPE_NR];
};

void line_shapes_add(struct line_shapes *shapes, struct str line, bool is_json);
/* Whether the line is plain text that is more suspicious than every line so far, and so
 * is no prediction that one of them has displaced. */
bool line_shapes_is_message(const struct line_shapes *shapes,
                            struct str line,
                            bool is_json);
/* The start of the latest line of the rarest shape; borrowed. */
struct str line_shapes_oddest(const struct line_shapes *shapes);

#endif
