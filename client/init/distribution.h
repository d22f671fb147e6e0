/* SPDX-License-Identifier: Apache-2.0 */
/* distribution.h – prints numbers for sweep files, and reads optional YAML nodes. */
#ifndef CLIENT_INIT_DISTRIBUTION_H
#define CLIENT_INIT_DISTRIBUTION_H

#include "base/strbuf.h"
#include "base/yaml.h"

void number_print(double value, struct strbuf *out);
/* Rounds to significant digits. */
double number_round(double value, int digits);

/* A key's value; NULL also if the node is NULL or not a map. */
const struct yaml_node *node_get(const struct yaml_node *node, const char *key);
/* The node's string, or `otherwise`. */
const char *node_text(const struct yaml_node *node, const char *otherwise);

#endif
