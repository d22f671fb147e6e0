/* SPDX-License-Identifier: Apache-2.0 */
/* words.h – lines, words, numbers and table cells in a program's output. */
#ifndef ANALYSIS_CHECKS_WORDS_H
#define ANALYSIS_CHECKS_WORDS_H

#include <stdbool.h>
#include <stddef.h>

#include "base/str.h"

/* Takes the next line from *rest. As for the metric parser, CR and backspace end a line
 * too; CRLF is one line end. */
bool words_next_line(struct str *rest, struct str *line_out);

/* Whether the byte belongs to a word: a digit, or a letter of any script. */
bool words_is_word_byte(struct str text, size_t at);

/* Finds the first word at or after *at, and moves *at to its end. */
bool words_next(struct str text, size_t *at, struct str *word_out);

/* Whether the space-separated `list` has the word, in any case. */
bool words_has(const char *list, struct str word);

/* The length of the decimal number, "nan" or "inf" that starts the text; 0: none. */
size_t words_number_len(struct str text);

#define CELLS_MAX 64u

enum cell_separator {
    CELLS_BY_BAR, /* `|`, or a vertical box-drawing character */
    CELLS_BY_COMMA,
    CELLS_BY_GAP, /* a tab, or several spaces */
    CELLS_BY_SPACE
};

/* Trimmed views into a line. */
struct cells {
    struct str at[CELLS_MAX];
    size_t len; /* 0 if the line has too many */
};

/* Empty cells at both ends, as outside a table's border, are left out. */
void words_split_cells(struct str line, enum cell_separator by, struct cells *out);

/* The length of the vertical bar at that position; 0: there is none. */
size_t words_bar_len(struct str text, size_t at);
bool words_has_bar(struct str line);

#endif
