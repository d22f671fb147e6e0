/* SPDX-License-Identifier: Apache-2.0 */
/* distribution.h – prints distributions and choices of other tools as sweep-file
 * YAML, and reads optional YAML nodes. */
#ifndef PROJECT_INFER_DISTRIBUTION_H
#define PROJECT_INFER_DISTRIBUTION_H

#include <stdbool.h>

#include "base/strbuf.h"
#include "base/yaml.h"

enum distribution_kind {
    DISTRIBUTION_UNIFORM,    /* between a and b */
    DISTRIBUTION_LOG,        /* log-uniform between a and b */
    DISTRIBUTION_NORMAL,     /* mean a, standard deviation b */
    DISTRIBUTION_LOG_NORMAL, /* a and b describe the logarithm */
    DISTRIBUTION_NR
};

struct distribution {
    enum distribution_kind kind;
    double a, b;
    double step;  /* values are multiples of it; 0: any */
    bool integer; /* integers, where there is no step */
    bool clipped; /* the bounds are values even if they are not multiples */
    bool grid;    /* the sweep is a grid search */
};

/* Appends the range as YAML, such as {float: [0, 1]}. Returns a static description
 * of how it differs from the distribution, or NULL. */
const char *distribution_print(const struct distribution *distribution,
                               struct strbuf *out);

/* Appends a list of choices without duplicates. Values other than scalars and lists
 * of scalars become JSON strings. Returns as distribution_print does. */
const char *
choices_print(const struct yaml_node *const *items, size_t len, struct strbuf *out);

void number_print(double value, struct strbuf *out);
/* Rounds to significant digits. */
double number_round(double value, int digits);

/* A key's value; NULL also if the node is NULL or not a map. */
const struct yaml_node *node_get(const struct yaml_node *node, const char *key);
/* A scalar or list as YAML, for `[…]` or `{…}`. */
void node_print(const struct yaml_node *node, struct strbuf *out);
/* The node's number, or `otherwise` if it is missing or not a number. */
double node_number(const struct yaml_node *node, double otherwise);
/* The node's string, or `otherwise`. */
const char *node_text(const struct yaml_node *node, const char *otherwise);

#endif
