/* SPDX-License-Identifier: Apache-2.0 */
/* distribution.h – distributions of other tools as ranges of a sweep file. */
#ifndef PROJECT_INFER_DISTRIBUTION_H
#define PROJECT_INFER_DISTRIBUTION_H

#include <stdbool.h>

#include "base/strbuf.h"
#include "base/yaml.h"

enum spread_kind {
    SPREAD_UNIFORM,    /* between a and b */
    SPREAD_LOG,        /* the same, evenly over orders of magnitude */
    SPREAD_NORMAL,     /* mean a, standard deviation b */
    SPREAD_LOG_NORMAL, /* its logarithm is */
    SPREAD_NR
};

struct spread {
    enum spread_kind kind;
    double a, b;
    double step;  /* values are multiples of it; 0: any */
    bool whole;   /* integers, where there is no step */
    bool clipped; /* the bounds are values too, although no multiples */
    bool grid;    /* the grid sampler is to try it */
};

/* Appends the range as YAML, as {float: [0, 1]}. Gives what it does otherwise than the
 * distribution, or NULL. Static. */
const char *spread_print(const struct spread *spread, struct strbuf *out);

/* Appends a list of choices, each once: scalars, and lists of them; anything else as
 * the text of its JSON. Gives as above. */
const char *
choices_print(const struct yaml_node *const *items, size_t len, struct strbuf *out);

/* A key's value; NULL also when there is no node, or no map. */
const struct yaml_node *node_get(const struct yaml_node *node, const char *key);
/* A scalar or list as YAML, for `[…]` or `{…}`. */
void node_print(const struct yaml_node *node, struct strbuf *out);
/* A number, or `otherwise` when the node is missing or none. */
double node_number(const struct yaml_node *node, double otherwise);
/* A text, or `otherwise`. */
const char *node_text(const struct yaml_node *node, const char *otherwise);

#endif
