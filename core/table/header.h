/* SPDX-License-Identifier: Apache-2.0 */
/* header.h – detects whether a line is the header of the row below it, when no
 * column names are known in advance. */
#ifndef CORE_TABLE_HEADER_H
#define CORE_TABLE_HEADER_H

#include <stdbool.h>

#include "base/str.h"

/* How the cells of a header and a row correspond. */
enum table_shape {
    SHAPE_EVEN,   /* a name for each cell */
    SHAPE_INDEX,  /* the first cell has no name: it numbers the row, as R writes it */
    SHAPE_COMMAS, /* commas separate cells and stand before fractions: 1,0,75 */
    SHAPE_NR
};

struct table_fit {
    unsigned score; /* 0: it is no header of that row */
    char sep;
    enum table_shape shape;
};

/* The best interpretation of two lines as a header and a row with a number. Whitespace
 * is tried as the separator only with `blanks`, because prose has spaces too. */
struct table_fit table_fit(struct str names, struct str row, bool blanks);

#endif
