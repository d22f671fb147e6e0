/* SPDX-License-Identifier: Apache-2.0 */
/* echo_match.h – compares an echo's name and value with those of a parameter. */
#ifndef ANALYSIS_CHECKS_ECHO_MATCH_H
#define ANALYSIS_CHECKS_ECHO_MATCH_H

#include <stdbool.h>

#include "base/json.h"
#include "base/str.h"
#include "base/strbuf.h"

/* Appends the name in lower case, with dots between its levels and underscores between
 * its words. Levels that only wrap settings, such as `config` and `init_args`, are left
 * out. */
void echo_normalize_name(struct str name, struct strbuf *out);

/* In ascending order of certainty. */
enum name_match {
    NAME_OTHER,
    NAME_LONGER,  /* the echo has more parents: `optimizer.lr` for `lr` */
    NAME_SHORTER, /* it has fewer: `lr` for `model.lr` */
    NAME_SAME
};

/* Both are normalized. */
enum name_match echo_match_name(struct str key, struct str name);

enum value_match {
    VALUE_MATCH_UNKNOWN, /* too few digits, or another representation */
    VALUE_MATCH_SAME,
    VALUE_MATCH_OTHER_WORD, /* another string, which may also be prose or a class name
                             */
    VALUE_MATCH_OTHER
};

/* A string as it is, and other values as JSON. Owned. */
char *echo_value_text(const json_t *value) MUST_USE;

/* `given` is the echo_value_text of the parameter's value. The echo may be rounded. */
enum value_match echo_match_value(struct str echoed, struct str given);

/* The significant digits of a number as it is written; 0 for other text. */
size_t echo_digits(struct str number);

#endif
