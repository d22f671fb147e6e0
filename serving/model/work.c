/* SPDX-License-Identifier: Apache-2.0 */
/* work.c – copies and frees a parsed request. */
#include "serving/model/model.h"

#include "base/json_view.h"

void work_add_id(struct str value, struct strbuf *ids)
{
    /* Only a list or object can span lines. */
    if (value.len > 0 && (value.ptr[0] == '[' || value.ptr[0] == '{')) {
        json_view_copy(value, CELL_INFINITY, ids);
    } else {
        strbuf_add_str(ids, value);
    }
    strbuf_addc(ids, '\n');
}

struct work work_for_sample(struct work *work)
{
    struct work copy = *work;
    copy.head = mem_strdup(work->head);
    copy.rows = mem_dup(work->rows, work->rows_len);
    work->ids = NULL;
    return copy;
}

void work_fini(struct work *work)
{
    mem_free(work->head);
    mem_free(work->rows);
    mem_free(work->ids);
    *work = (struct work){ .head = NULL };
}
