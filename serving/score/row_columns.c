/* SPDX-License-Identifier: Apache-2.0 */
/* row_columns.c – stores the column names of the input. */
#include "serving/score/row_columns.h"

#include "base/mem.h"

void row_columns_add(struct row_columns *columns, struct str name)
{
    struct column column = { .name = mem_strndup(name.ptr, name.len) };
    vec_push(&columns->list, column);
}

bool row_columns_have(const struct row_columns *columns, struct str name)
{
    for (size_t i = 0; i < columns->list.len; i++) {
        if (str_eq_c(name, columns->list.ptr[i].name)) {
            return true;
        }
    }
    return false;
}

void row_columns_fini(struct row_columns *columns)
{
    for (size_t i = 0; i < columns->list.len; i++) {
        mem_free(columns->list.ptr[i].name);
        mem_free(columns->list.ptr[i].sent);
    }
    vec_fini(&columns->list);
}
