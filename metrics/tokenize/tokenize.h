/* SPDX-License-Identifier: Apache-2.0 */
/* tokenize.h – splits a line into names and numbers. Pure. */
#ifndef METRICS_TOKENIZE_TOKENIZE_H
#define METRICS_TOKENIZE_TOKENIZE_H

#include "base/base.h"
#include "metrics/state/state.h"

/* ---- columns.c: pairs from a row of numbers below a header line. */

/* Adds the pairs of a row to names->pairs, or remembers a possible header. */
void tokenize_columns(struct line_scan *scan, struct str line);
/* An empty line ends a table, unless its rows are numbered by steps. */
void tokenize_blank_line(struct metric_names *names);

/* ---- number.c: parses a number as programs print it. */

enum number_is {
    NUMBER_NONE,
    NUMBER_READ,
    NUMBER_AMBIGUOUS /* the comma of 1,234 may be a decimal or a thousands separator */
};

struct number {
    double value;
    size_t len; /* its bytes, without a unit; valid unless NUMBER_NONE */
};

/* Parses the number at the start of the text. `decimal` is the separator that the
 * program's earlier numbers used, '\0' at first; it resolves ambiguous numbers. */
enum number_is metric_number(struct str text, char *decimal, struct number *out);

/* Whether a parsed number has only digits, a sign, a dot and an exponent. Such a number
 * is read the same way as a word of its own and within its line. */
bool number_is_word(struct str number);

/* ---- tokenize.c: the first stage of metric parsing: finds the pairs of a name and a
 * number on a line. */

/* Fills names->pairs. */
void tokenize_line(struct line_scan *scan, struct str line);

/* ---- unreadable.c: records that a line has a value which could not be parsed. */

/* Whether the text stands for a number: "0.5k", "[0.1, 0.2]", "None". */
bool looks_numeric(struct str text);
/* Adds the pair without a value, if it is a metric of the sweep file. It gives no
 * point, but its series counts the line as skipped. */
void push_unreadable(struct line_scan *scan, struct metric_pair pair);

#endif
