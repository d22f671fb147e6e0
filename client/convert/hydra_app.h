/* SPDX-License-Identifier: Apache-2.0 */
/* hydra_app.h – a Hydra application: its command, and what its source says about its
 * configs and its return value. The program is never run. Blocking. */
#ifndef CLIENT_CONVERT_HYDRA_APP_H
#define CLIENT_CONVERT_HYDRA_APP_H

#include "client/convert/conversion.h"

/* The draft owns the strings. */
struct hydra_app {
    VEC(const char *) words;     /* the command without overrides and --multirun */
    VEC(const char *) overrides; /* of the command */
    struct strbuf source;        /* empty if it was not found */
    const char *config_root;     /* real path of the config directory; NULL: unknown */
    const char *extra_root;      /* the same for --config-dir */
    const char *config_name; /* of the primary config, without .yaml; NULL: unknown */
    bool name_given;         /* the command has --config-name */
    struct str body;         /* of the main function, in `source` */
    const char *returned; /* the expression that the main function returns, or NULL */
};

/* Reads a command that ends in NULL. */
void hydra_app_read(struct conversion *c, char *const *command, struct hydra_app *out);
/* Looks below the current directory for the one script that uses the request's file. */
bool hydra_app_find(struct conversion *c, struct hydra_app *out);
/* A zeroed one is allowed. */
void hydra_app_fini(struct hydra_app *app);

/* If the source does not show the config directory, takes the nearest one above the
 * request's file that has the primary config. */
void hydra_app_infer_root(struct conversion *c, struct hydra_app *app);

/* The name of the request's file as a config of the application, such as
 * "hparams_search/optuna"; NULL if it is not in a known config directory. */
const char *hydra_app_locate(struct conversion *c, const struct hydra_app *app);

#endif
