/* SPDX-License-Identifier: Apache-2.0 */
/* form.h – how the output writes values: as cells of a table or as members of JSON.
 * Pure. */
#ifndef SERVING_SCORE_FORM_H
#define SERVING_SCORE_FORM_H

#include <stdbool.h>

#include "base/str.h"
#include "base/strbuf.h"

struct form {
    bool json;    /* lines of JSON; else a table */
    char sep;     /* between cells */
    char decimal; /* before fractions: '.', or ',' as in the input */
};

/* Whether the text is a number as JSON has them. */
bool form_is_number(struct str text);

/* A value of JSON, or nothing when that is broken: of a model nothing is believed. */
void form_add_value(const struct form *form, struct str json, struct strbuf *out);
/* A text. */
void form_add_text(const struct form *form, struct str text, struct strbuf *out);
/* What stands before a value: the column's name, or what separates cells. `out` holds
 * the row so far, and is not at its beginning. */
void form_add_next(const struct form *form, struct str name, struct strbuf *out);

#endif
