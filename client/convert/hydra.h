/* SPDX-License-Identifier: Apache-2.0 */
/* hydra.h – the parts of the Hydra converter. */
#ifndef CLIENT_CONVERT_HYDRA_H
#define CLIENT_CONVERT_HYDRA_H

#include "client/convert/hydra_config.h"
#include "client/convert/hydra_override.h"

enum hydra_sweeper {
    SWEEPER_BASIC, /* Hydra's own: a grid */
    SWEEPER_OPTUNA,
    SWEEPER_OTHER
};

struct hydra {
    struct conversion *c;
    struct hydra_app app;
    struct hydra_config config;
    enum hydra_sweeper sweeper;
    VEC(struct hydra_override) overrides; /* that trials get, constants and sweeps */
};

/* Adds a swept override to the space and to the command. */
void hydra_add_sweep(struct hydra *h, const struct hydra_override *override);
/* Reads an entry of the older `search_space` as a sweep. */
struct hydra_value
hydra_read_distribution(struct hydra *h, const char *key, const struct yaml_node *node);

/* Finds the objectives, and adds to the command what makes a trial print them. */
void hydra_add_objectives(struct hydra *h);

#endif
