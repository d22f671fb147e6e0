/* SPDX-License-Identifier: Apache-2.0 */
/* work.c – frees a parsed request. */
#include "serving/model/work.h"

#include "base/mem.h"

void work_fini(struct work *work)
{
    mem_free(work->head);
    mem_free(work->rows);
    *work = (struct work){ .head = NULL };
}
