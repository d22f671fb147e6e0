/* SPDX-License-Identifier: Apache-2.0 */
/* pace.h – how many rows are asked at once, and in which pieces. Pure.
 *
 * Nobody knows before whether a model takes a microsecond or a minute for a row. So few
 * are asked at first, and more as long as answers come soon. */
#ifndef SERVING_SCORE_PACE_H
#define SERVING_SCORE_PACE_H

#include <stddef.h>
#include <stdint.h>

struct pace {
    size_t workers; /* that share the rows, at least 1 */
    size_t rows;    /* that may be on their way */
};

void pace_init(struct pace *pace, size_t workers);
/* Rows of the next piece, while `open` are on their way; 0: none now. */
size_t pace_piece(const struct pace *pace, size_t open);
/* So many rows were answered after this time, waiting included. */
void pace_answered(struct pace *pace, size_t rows, int64_t ms);

#endif
