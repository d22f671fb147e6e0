/* SPDX-License-Identifier: Apache-2.0 */
/* row_columns.c – stores the column names of the input. */
#include "serving/score/score.h"

void row_columns_add(struct row_columns *columns, struct str name)
{
    struct column column = { .name =
                                 mem_strndup(name.len > 0 ? name.ptr : "", name.len) };
    vec_push(&columns->list, column);
    /* NOLINTNEXTLINE(performance-no-int-to-ptr): the map stores a number */
    (void)map_str_set(&columns->places, name, (void *)columns->list.len);
}

size_t row_columns_find(const struct row_columns *columns, struct str name)
{
    size_t place = str_chr(name, '\0') == name.len
                       ? (uintptr_t)map_str_get(&columns->places, name)
                       : 0;
    return place > 0 ? place - 1 : columns->list.len;
}

bool row_columns_have(const struct row_columns *columns, struct str name)
{
    return row_columns_find(columns, name) < columns->list.len;
}

void row_columns_describe(const struct row_columns *columns, struct strbuf *out)
{
    const char *comma = "";
    for (size_t i = 0; i < columns->list.len; i++) {
        const struct column *column = &columns->list.ptr[i];
        if (!column->is_label) {
            strbuf_addf(out, "%s%.40s", comma, column->name);
            comma = ", ";
        }
    }
}

void row_columns_fini(struct row_columns *columns)
{
    for (size_t i = 0; i < columns->list.len; i++) {
        mem_free(columns->list.ptr[i].name);
        mem_free(columns->list.ptr[i].sent);
        mem_free(columns->list.ptr[i].key);
    }
    vec_fini(&columns->list);
    map_str_fini(&columns->places);
    *columns = (struct row_columns){ .as_items = false };
}
