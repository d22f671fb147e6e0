/* SPDX-License-Identifier: Apache-2.0 */
/* wandb.h – the parts of the W&B converter. */
#ifndef CLIENT_CONVERT_WANDB_H
#define CLIENT_CONVERT_WANDB_H

#include "client/convert/conversion.h"
#include "client/convert/literal.h"

/* An entry of `wandb.config`: a parameter of the sweep file, a constant that cannot be
 * a choice, or a dict of further entries. The draft owns the memory. */
struct wandb_entry {
    const char *key;
    const char *param;                /* its name in the sweep file, or NULL */
    const struct yaml_node *constant; /* or NULL */
    struct wandb_entry *entries;      /* of a dict, in the file's order */
    size_t len;
    size_t booleans; /* choices of the parameter that are true or false */
    size_t others;   /* its other choices */
    bool number;     /* the parameter is a range */
};

/* Adds `parameters` to the space and the `wandb` key to the file. Returns the dict. */
struct wandb_entry wandb_add_space(struct conversion *c,
                                   const struct yaml_node *parameters);

/* The entry's value with placeholders for its parameters: for LITERAL_YAML as part of
 * the `wandb` key, otherwise as part of a command template. */
const char *wandb_template(struct conversion *c,
                           const struct wandb_entry *entry,
                           enum literal_style style);

/* Adds the command as W&B's agent builds it. */
void wandb_add_command(struct conversion *c,
                       const struct yaml_node *root,
                       const struct wandb_entry *config);

#endif
