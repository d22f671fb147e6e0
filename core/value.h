/* SPDX-License-Identifier: Apache-2.0 */
/* value.h – a parameter's value as people see it: its type and its text. */
#ifndef CORE_VALUE_H
#define CORE_VALUE_H

#include <stdint.h>

#include "base/strbuf.h"

enum value_kind {
    VALUE_NONE,
    VALUE_BOOL,
    VALUE_INT,
    VALUE_FLOAT,
    VALUE_STR,
    VALUE_NULL, /* a choice that says "without": null */
    VALUE_LIST, /* a choice that is a list, `str` is its JSON: [64,32] */
    VALUE_KIND_NR
};

/* Stores hold these numbers. VALUE_NONE stands for an inactive parameter. `str` is
 * borrowed from the space (choices) or from the syntax tree it came from. */
struct value {
    enum value_kind kind;
    bool decimal_point; /* a float without a fraction is printed as 1.0, not as 1 */
    union {
        bool boolean;
        int64_t integer;
        double real;
        const char *str;
    } as;
    const char *spelling; /* of a choice in the sweep file, borrowed; NULL: canonical */
};

/* True when kinds and values are equal; an int and a float of equal value are equal. */
bool value_eq(struct value a, struct value b);

/* The value has a text of its own, as.str. */
bool value_has_str(struct value value);

/* True for ints and floats; *number_out receives the value as a double. */
bool value_number(struct value value, double *number_out);

/* Appends the value's spelling, or else the canonical text: shortest round-trip
 * numbers, true/false, null, the bare string, a list as JSON without spaces. */
void value_print(struct value value, struct strbuf *out);

/* Appends what Python's str() returns for the value: True, None, 1e-05, [64, 'a']. */
void value_print_python(struct value value, struct strbuf *out);

/* Reads an integer in any spelling that a sweep file allows: 7, +7, 007, 0x7, 0o7. */
bool value_parse_int(const char *text, int64_t *out);

/* Whether two texts are one value in different spellings, as a program may write what
 * it was given: 1e-3 and 0.001, true and True, null and None, [1,2] and [1, 2]. */
bool value_text_same(const char *a, const char *b);

/* Appends the value as a JSON literal (strings quoted and escaped, NONE as null). A
 * float always has a point or an exponent. The spelling is ignored. */
void value_print_json(struct value value, struct strbuf *out);

/* Appends the value as a sweep file takes it: its spelling, or else as JSON. */
void value_print_source(struct value value, struct strbuf *out);

#endif
