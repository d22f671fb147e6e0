/* SPDX-License-Identifier: Apache-2.0 */
/* number.h – parses a number as programs print it. */
#ifndef METRICS_TOKENIZE_NUMBER_H
#define METRICS_TOKENIZE_NUMBER_H

#include <stddef.h>

#include "base/str.h"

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

#endif
