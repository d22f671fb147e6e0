/* SPDX-License-Identifier: Apache-2.0 */
/* table_data.c – the cells of a table of results as CSV or TSV. */
#include "core/table/table_text.h"

#include "base/json_reader.h"
#include "core/table/table.h"

/* Replaces a cell's metrics by a column for each statistic of the shown ones. */
static void flatten_metrics(json_t *cell, const json_t *shown)
{
    static const char *const keys[] = { "mean", "std", "runs" };
    json_t *flat = json_object();
    AUTO_JSON json_t *medians = json_object();
    for (size_t i = 0; i < json_array_size(shown); i++) {
        const char *name = json_string_value(json_array_get(shown, i));
        const json_t *stats = json_object_get(json_object_get(cell, "metrics"), name);
        for (size_t k = 0; stats != NULL && k < ARRAY_LEN(keys); k++) {
            AUTO_FREE char *column = mem_printf("%s.%s", name, keys[k]);
            json_put(flat, column, json_incref(json_object_get(stats, keys[k])));
        }
        json_copy_member(stats, "median", medians, name);
    }
    json_put(cell, "metrics", flat);
    if (json_object_size(medians) > 0) {
        json_put(cell, "median", json_incref(medians));
    }
}

/* For each key of any cell, the keys of its members if it is an object. New reference.
 */
static json_t *find_columns(const json_t *cells)
{
    json_t *columns = json_object();
    for (size_t i = 0; i < json_array_size(cells); i++) {
        json_t *cell = json_array_get(cells, i);
        const char *key = nullptr;
        json_t *value = nullptr;
        json_object_foreach(cell, key, value)
        {
            if (json_object_get(columns, key) == nullptr) {
                json_put(columns, key,
                         json_is_object(value) ? json_object() : json_null());
            }
            IGNORE_ERR(json_object_update(json_object_get(columns, key), value),
                       "other values have no members");
        }
    }
    return columns;
}

static json_t *or_null(json_t *value)
{
    return value != nullptr ? json_incref(value) : json_null();
}

/* Without a cell, the header. */
static void add_line(json_t *columns, const json_t *cell, char sep, struct strbuf *out)
{
    const char *key = nullptr;
    const char *name = nullptr;
    json_t *members = nullptr;
    json_t *unused = nullptr;
    AUTO_JSON json_t *line = json_array();
    json_object_foreach(columns, key, members)
    {
        json_t *value = json_object_get(cell, key);
        if (json_is_null(members)) {
            json_push(line, cell == nullptr ? json_string(key) : or_null(value));
        }
        json_object_foreach(members, name, unused)
        {
            json_push(line, cell == nullptr ? json_sprintf("%s.%s", key, name)
                                            : or_null(json_object_get(value, name)));
        }
    }
    for (size_t i = 0; i < json_array_size(line); i++) {
        strbuf_adds(out, i > 0 ? (char[]){ sep, '\0' } : "");
        csv_cell_add_json(json_array_get(line, i), sep, out);
    }
    strbuf_addc(out, '\n');
}

void table_text_cells(const json_t *table, char sep, struct strbuf *out)
{
    AUTO_JSON json_t *cells = json_deep_copy(json_object_get(table, "cells"));
    for (size_t i = 0; i < json_array_size(cells); i++) {
        flatten_metrics(json_array_get(cells, i), json_object_get(table, "shown"));
    }
    AUTO_JSON json_t *columns = find_columns(cells);
    add_line(columns, nullptr, sep, out);
    for (size_t i = 0; i < json_array_size(cells); i++) {
        add_line(columns, json_array_get(cells, i), sep, out);
    }
}
