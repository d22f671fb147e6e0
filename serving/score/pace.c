/* SPDX-License-Identifier: Apache-2.0 */
/* pace.c – adapts the number of rows in flight to the response time. */
#include "serving/score/internal.h"

#include "base/minmax.h"

/* Chunks per worker: one in progress, and the rest queued. */
#define CHUNKS_EACH 4
/* Larger chunks are no faster, and more work is lost when a worker fails. */
#define CHUNK_ROWS_MAX 4096
#define ROWS_MAX       ((size_t)256 * 1024)
#define ROWS_FIRST     16
/* Faster responses increase the number of rows in flight. */
#define SOON_MS 10000
/* Slower responses decrease it. */
#define LATE_MS 30000

static size_t least(const struct pace *pace)
{
    return pace->workers * CHUNKS_EACH;
}

void pace_init(struct pace *pace, size_t workers)
{
    pace->workers = workers > 0 ? workers : 1;
    pace->rows = pace->workers * ROWS_FIRST;
}

size_t pace_chunk(const struct pace *pace, size_t open)
{
    size_t rows = pace->rows / least(pace);
    rows = MAX_OF(1, rows);
    rows = MIN_OF(CHUNK_ROWS_MAX, rows);
    return open + rows <= pace->rows || open == 0 ? rows : 0;
}

void pace_completed(struct pace *pace, size_t rows, int64_t ms)
{
    size_t most = MAX_OF(ROWS_MAX, least(pace));
    if (ms < SOON_MS) {
        pace->rows = MIN_OF(pace->rows + rows, most);
    } else if (ms > LATE_MS) {
        size_t fewer = pace->rows - (MIN_OF(rows, pace->rows / 2));
        pace->rows = MAX_OF(fewer, least(pace));
    }
}
