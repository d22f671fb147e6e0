/* SPDX-License-Identifier: Apache-2.0 */
/* distribution.c – prints numbers for sweep files, and reads optional YAML nodes. */
#include "client/init/init.h"

#include <stdio.h>

void number_print(double value, struct strbuf *out)
{
    char text[NUM_TEXT_SIZE];
    strbuf_add(out, text, num_format_f64(value, text));
}

double number_round(double value, int digits)
{
    char text[NUM_TEXT_SIZE];
    double out = value;
    (void)snprintf(text, sizeof text, "%.*g", digits, value);
    IGNORE_ERR(num_parse_f64(str_from(text), &out), "it was printed as a number");
    return out;
}

/* ---- nodes ---- */

const struct yaml_node *node_get(const struct yaml_node *node, const char *key)
{
    return node != NULL ? yaml_get(node, key) : NULL;
}

const char *node_text(const struct yaml_node *node, const char *otherwise)
{
    return node != NULL && node->kind == YAML_SCALAR ? node->text : otherwise;
}
