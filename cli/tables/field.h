/* SPDX-License-Identifier: Apache-2.0 */
/* field.h – the columns of one table, as its rows have them. Not for other rooms. */
#ifndef CLI_TABLES_FIELD_H
#define CLI_TABLES_FIELD_H

#include "cli/term/table.h"

struct table_field {
    char *path;    /* owned */
    char *title;   /* owned, printable */
    size_t column; /* index of what it came from */
    size_t width;  /* of the widest cell */
    size_t filled; /* rows with a value */
    json_t *first; /* the first value, owned */
    bool differs;  /* some row has another one */
    bool numeric;  /* all values are numbers */
    size_t shown;  /* columns of the screen that it gets; 0: it is not there */
};

const struct table_column *field_column(const struct table *table,
                                        const struct table_field *field);
/* Whether every row had the same value. */
bool field_is_same(const struct table *table, const struct table_field *field);
/* Decides which fields are shown, and how wide. Gives them in order; the vector is the
 * caller's to free. Names of those that do not fit go to `unshown`, a comma between. */
struct table_field **
field_layout(const struct table *table, size_t *len_out, struct strbuf *unshown);

#endif
