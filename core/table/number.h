/* SPDX-License-Identifier: Apache-2.0 */
/* number.h – classifies a table cell as a number, a missing value or text. Numbers
 * may use the format of any locale. */
#ifndef CORE_TABLE_NUMBER_H
#define CORE_TABLE_NUMBER_H

#include "base/str.h"

enum cell_kind {
    CELL_EMPTY,     /* or a marker such as NA, null, None */
    CELL_NUMBER,    /* NaN and infinity too */
    CELL_AMBIGUOUS, /* ambiguous: 1,234 is either 1234 or 1.234 */
    CELL_TEXT,
    CELL_KIND_NR
};

/* Parses an entire cell. *decimal is the decimal separator learnt from earlier cells,
 * '\0' at first; it resolves ambiguous numbers. *value_out is set only for a number. */
enum cell_kind cell_parse(struct str text, char *decimal, double *value_out);

/* Whether the text equals the word, ignoring case and surrounding spaces. */
bool cell_is_word(struct str text, const char *word);
/* Whether the text is empty or a marker for a missing value: NaN, NA, null, None. */
bool cell_is_missing(struct str text);
/* False: the text is neither true nor false, in English or as spreadsheets write it. */
bool cell_bool(struct str text, bool *out);

/* Holds every result of number_to_json. */
#define NUMBER_TEXT_SIZE 72

bool number_is_json(struct str text);
/* Whether the text is a number with either decimal mark, ignoring spaces around it. */
bool number_is_plain(struct str text);
/* Rewrites a number with this decimal mark, and perhaps thousands separators, as JSON
 * with the same digits. Returns the length, or 0 if the text is no such number. */
size_t number_to_json(struct str text, char decimal, char out[NUMBER_TEXT_SIZE]);

#endif
