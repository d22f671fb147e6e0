/* SPDX-License-Identifier: Apache-2.0 */
/* parent_run.h – creates a run below which sweeps are nested. */
#ifndef CLIENT_CONNECTION_PARENT_RUN_H
#define CLIENT_CONNECTION_PARENT_RUN_H

#include "client/connection/where.h"

/* Borrowed. */
struct parent_run {
    const char *name;
    const char *experiment; /* created if need be; NULL: the default one */
    int64_t start_ms;
    json_t *tags; /* an object, which gets the user's name */
};

/* *id_out is owned. */
enum err_code parent_run_create(const struct where *where,
                                const struct parent_run *run,
                                char **id_out,
                                struct err *err);

#endif
