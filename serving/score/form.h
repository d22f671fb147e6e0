/* SPDX-License-Identifier: Apache-2.0 */
/* form.h – the output format of `winnow score`: a table or JSON lines. Pure. */
#ifndef SERVING_SCORE_FORM_H
#define SERVING_SCORE_FORM_H

#include <stdbool.h>

#include "base/str.h"
#include "base/strbuf.h"

struct form {
    bool json; /* lines of JSON; else a table */
    char sep;  /* between cells */
    char
        decimal; /* before fractions: '.', or ',' as in the input; not between commas */
};

/* Appends a JSON value, which may contain Python's NaN and Infinity. Numbers keep all
 * their digits. False: the text is not JSON, and a missing value was appended. */
bool form_add_value(const struct form *form, struct str json, struct strbuf *out);
/* A string. */
void form_add_text(const struct form *form, struct str text, struct strbuf *out);
/* Appends what precedes a value: its key, or the separator. `out` holds the row so far,
 * which is not empty. */
void form_add_next(const struct form *form, struct str name, struct strbuf *out);

#endif
