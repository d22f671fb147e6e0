/* SPDX-License-Identifier: Apache-2.0 */
/* hydra_config.h – composes an application's configs as far as a conversion needs: to
 * find the sweeper's settings and the values that they refer to. Trials get their
 * config from Hydra itself. Blocking. */
#ifndef CLIENT_CONVERT_HYDRA_CONFIG_H
#define CLIENT_CONVERT_HYDRA_CONFIG_H

#include "base/map.h"
#include "client/convert/hydra_app.h"

/* Starts zeroed except for `c` and `app`. */
struct hydra_config {
    struct conversion *c;
    const struct hydra_app *app;
    struct map_str
        settings; /* dotted path → its YAML node, in the order of definition */
    struct map_str options; /* config group → the option that the configs select */
    struct map_str forced;  /* config group → the option that the command selects */
    VEC(struct yaml_node *) trees;
};

void hydra_config_fini(struct hydra_config *config);

/* Where a file's sweeper settings belong: "" if they are below `hydra.sweeper`, "hydra"
 * if below `sweeper`, "hydra.sweeper" if at the top. NULL: it has none. */
const char *hydra_sweeper_package(const struct yaml_node *root);

/* Records an override of the command, in case its key is a config group. */
void hydra_config_force(struct hydra_config *config,
                        const char *key,
                        const char *option);
/* Adds the primary config with its defaults, and the options that were forced. */
void hydra_config_compose(struct hydra_config *config);
/* Adds a file with sweeper settings from outside the config directory. */
void hydra_config_add(struct hydra_config *config, const struct yaml_node *root);
/* Sets a value, which is given as in an override. */
void hydra_config_set(struct hydra_config *config, const char *path, const char *text);

/* The config of a name such as "model/small", or NULL. */
const struct yaml_node *hydra_config_read(struct hydra_config *config,
                                          const char *name);
/* The selected option of a config group, or NULL. */
const char *hydra_config_option(const struct hydra_config *config, const char *group);
/* A setting's node; NULL if it is missing or null. */
const struct yaml_node *hydra_config_get(const struct hydra_config *config,
                                         const char *path);
/* A scalar's text, in which each `${path}` of a known scalar is replaced; NULL for any
 * other node, and for NULL. */
const char *hydra_config_text(const struct hydra_config *config,
                              const struct yaml_node *node);

#endif
