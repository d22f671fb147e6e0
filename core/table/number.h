/* SPDX-License-Identifier: Apache-2.0 */
/* number.h – what a cell of a table says: a number as any country and program writes
 * it, nothing, or text. Pure. */
#ifndef CORE_TABLE_NUMBER_H
#define CORE_TABLE_NUMBER_H

#include "base/str.h"

enum cell_is {
    CELL_EMPTY,   /* or a word for it: NA, null, None */
    CELL_NUMBER,  /* NaN and infinity too */
    CELL_UNCLEAR, /* 1,234 may be more than a thousand or less than two */
    CELL_TEXT,
    CELL_IS_NR
};

/* What the whole cell says. `decimal` is the mark before fractions that earlier cells
 * of the table have told, '\0' at first: it decides what 1,234 is. *value_out is set
 * for a number only. */
enum cell_is cell_says(struct str text, char *decimal, double *value_out);

/* Whether the text equals the word, ignoring case and surrounding spaces. */
bool cell_is_word(struct str text, const char *word);
/* Whether the text is empty or a marker for a missing value: NaN, NA, null, None. */
bool cell_is_missing(struct str text);

#endif
