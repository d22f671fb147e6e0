/* SPDX-License-Identifier: Apache-2.0 */
/* row_columns.h – the columns of the input. Pure. */
#ifndef SERVING_SCORE_ROW_COLUMNS_H
#define SERVING_SCORE_ROW_COLUMNS_H

#include <stdbool.h>

#include "base/map.h"
#include "base/str.h"
#include "base/strbuf.h"
#include "base/vec.h"

struct column {
    char *name;    /* owned; as the input has it */
    char *sent;    /* owned; as the model knows it; NULL: it has no name of its own */
    char *key;     /* owned; in JSON output, if `name` is empty or repeated; or NULL */
    bool is_label; /* it is left out of requests */
    bool is_id;    /* it is sent, but is no input of the model */
    bool is_required; /* JSON: a row without it has a missing value */
};

struct row_columns {
    VEC(struct column) list;
    bool as_items; /* a model with type hints gets a list of values, not a table */
    struct map_str places; /* private: the index + 1 of each name */
};

void row_columns_add(struct row_columns *columns, struct str name);
/* The index of a name, or the number of columns. */
size_t row_columns_find(const struct row_columns *columns, struct str name);
bool row_columns_have(const struct row_columns *columns, struct str name);
/* Appends "a, b, c": the names without the label, in the order of requests. */
void row_columns_describe(const struct row_columns *columns, struct strbuf *out);
void row_columns_fini(struct row_columns *columns);

#endif
