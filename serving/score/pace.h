/* SPDX-License-Identifier: Apache-2.0 */
/* pace.h – flow control: the number of rows in flight, and the chunk size. Pure.
 *
 * A model may take a microsecond or a minute per row, so the window starts small
 * and grows while responses are fast. */
#ifndef SERVING_SCORE_PACE_H
#define SERVING_SCORE_PACE_H

#include <stddef.h>
#include <stdint.h>

struct pace {
    size_t workers; /* that share the rows, at least 1 */
    size_t rows;    /* that may be on their way */
};

void pace_init(struct pace *pace, size_t workers);
/* Rows of the next chunk, while `open` are on their way; 0: none now. */
size_t pace_chunk(const struct pace *pace, size_t open);
/* Records that these rows completed after this time, including queueing. */
void pace_completed(struct pace *pace, size_t rows, int64_t ms);

#endif
