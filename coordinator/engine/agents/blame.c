/* SPDX-License-Identifier: Apache-2.0 */
/* blame.c – the table that decides whose fault a failed attempt is. */
#include "coordinator/engine/agents/blame.h"

#include "base/base.h"

/* The first row applies whose evidence is all there. */
static const struct {
    unsigned evidence;
    enum blame blame;
} table[] = {
    { SEEN_SHARED_GPU, BLAME_NEIGHBOR },
    { SEEN_OVER_LIMIT, BLAME_POINT },
    { SEEN_GPU_OUT_OF_MEMORY | SEEN_SMALL_GPU, BLAME_NEIGHBOR },
    { SEEN_GPU_OUT_OF_MEMORY | SEEN_BUSY_GPU, BLAME_NEIGHBOR },
    { SEEN_GPU_OUT_OF_MEMORY, BLAME_POINT },
    { SEEN_FULL_DISK | SEEN_FULL_DISK_ELSEWHERE, BLAME_POINT },
    { SEEN_FULL_DISK, BLAME_NODE },
    { SEEN_FAULTY_NODE, BLAME_NODE },
    { SEEN_FAULTY_GPU, BLAME_GPU },
    { SEEN_FAILED_ELSEWHERE | SEEN_PLACE_WORKS, BLAME_POINT },
};

enum blame blame_for(unsigned evidence)
{
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        if ((evidence & table[i].evidence) == table[i].evidence) {
            return table[i].blame;
        }
    }
    return BLAME_UNKNOWN;
}
