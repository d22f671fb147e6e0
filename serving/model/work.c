/* SPDX-License-Identifier: Apache-2.0 */
/* work.c – copies and frees a parsed request. */
#include "serving/model/work.h"

#include "base/mem.h"

struct work work_copy(const struct work *work)
{
    struct work copy = *work;
    copy.head = mem_strdup(work->head);
    copy.rows = mem_dup(work->rows, work->rows_len);
    copy.ids = mem_strdup(work->ids);
    return copy;
}

void work_fini(struct work *work)
{
    mem_free(work->head);
    mem_free(work->rows);
    mem_free(work->ids);
    *work = (struct work){ .head = NULL };
}
