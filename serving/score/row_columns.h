/* SPDX-License-Identifier: Apache-2.0 */
/* row_columns.h – the columns of the input. Pure. */
#ifndef SERVING_SCORE_ROW_COLUMNS_H
#define SERVING_SCORE_ROW_COLUMNS_H

#include <stdbool.h>

#include "base/str.h"
#include "base/vec.h"

struct column {
    char *name;   /* owned; as the input has it */
    char *sent;   /* owned; as the model knows it; NULL: it has no name of its own */
    bool is_text; /* the model wants texts: 1,5 is no number there */
};

struct row_columns {
    VEC(struct column) list;
};

void row_columns_add(struct row_columns *columns, struct str name);
bool row_columns_have(const struct row_columns *columns, struct str name);
void row_columns_fini(struct row_columns *columns);

#endif
