/* SPDX-License-Identifier: Apache-2.0 */
/* literal.h – prints the values of other tools' files as YAML, JSON or Python. */
#ifndef CLIENT_CONVERT_LITERAL_H
#define CLIENT_CONVERT_LITERAL_H

#include "client/convert/conversion.h"

enum literal_style {
    LITERAL_YAML, /* in flow style */
    LITERAL_JSON, /* as Python's json.dumps */
    LITERAL_REPR, /* as Python's repr */
    LITERAL_STR   /* as Python's str */
};

const char *literal_text(struct conversion *c,
                         const struct yaml_node *node,
                         enum literal_style style);
const char *
literal_string(struct conversion *c, const char *text, enum literal_style style);

const char *literal_float(struct conversion *c, double value, enum literal_style style);

/* Whether the value can be a choice: a scalar or a list of scalars, whose numbers are
 * finite and, if they are integers, have at most 64 bits. */
bool literal_is_choice(const struct yaml_node *node);

#endif
