/* SPDX-License-Identifier: Apache-2.0 */
/* local_pool.h – `run` with jobs of a site instead of an agent in this process. */
#ifndef COORDINATOR_LAUNCH_LOCAL_POOL_H
#define COORDINATOR_LAUNCH_LOCAL_POOL_H

#include <stdbool.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/warn.h"
#include "coordinator/client/access.h"

struct coordinator;
struct coordinator_config;

/* What the coordinator's configuration borrows. Zeroed: none. */
struct local_pool {
    char *listen, *key, *access, *programs, *winnow;
    struct access_share share;
    bool removing;
    int64_t since_ms; /* removing */
};

/* Has the coordinator listen to agents of other machines, which share the working
 * directory, and ask for jobs. listen: where; NULL: everywhere. */
enum err_code local_pool_prepare(struct local_pool *pool,
                                 const char *listen,
                                 struct coordinator_config *config,
                                 struct err *err) MUST_USE;
/* When it listens. text: a pool beside those of the sweep's file; NULL: none. */
enum err_code local_pool_begin(const struct local_pool *pool,
                               struct coordinator *coordinator,
                               const char *text,
                               struct err *err) MUST_USE;
/* Gives all jobs back; true: there are none any more, or the site does not get on with
 * it, which is told. Call it again until then. */
bool local_pool_end(struct local_pool *pool,
                    struct coordinator *coordinator,
                    warn_fn *warn);
void local_pool_fini(struct local_pool *pool);

#endif
