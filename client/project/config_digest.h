/* SPDX-License-Identifier: Apache-2.0 */
/* config_digest.h – hashes the config file that the trials of a cell receive. */
#ifndef CLIENT_PROJECT_CONFIG_DIGEST_H
#define CLIENT_PROJECT_CONFIG_DIGEST_H

#include "base/base.h"
#include "core/spec/sweep_spec.h"

/* Finds the versions of base files, and reads each one once. */
struct config_bases {
    const char *project, *home; /* borrowed directories; NULL: not on this machine */
    struct map_str by_hash;     /* of struct strbuf */
};

/* The hash of config_values_print; owned. NULL if `spec` is NULL or has no `config`, or
 * its version of the base file is neither in the project nor in `package` (a hash or
 * "").
 */
char *config_digest(struct config_bases *bases,
                    const struct sweep_spec *spec,
                    const char *package) MUST_USE;
void config_bases_fini(struct config_bases *bases);

#endif
