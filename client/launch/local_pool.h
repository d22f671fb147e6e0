/* SPDX-License-Identifier: Apache-2.0 */
/* local_pool.h – runs the trials of `winnow run` in batch jobs instead of an in-process
 * agent. */
#ifndef CLIENT_LAUNCH_LOCAL_POOL_H
#define CLIENT_LAUNCH_LOCAL_POOL_H

#include <stdbool.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/warn.h"
#include "client/connection/access.h"

struct coordinator;
struct coordinator_config;

/* What the coordinator's configuration borrows. Zeroed: none. */
struct local_pool {
    char *listen, *key, *access, *programs, *winnow;
    struct access_share share;
    bool removing;
    int64_t since_ms; /* removing */
};

/* Configures the coordinator to submit jobs and to listen for their agents, which share
 * the working directory. listen NULL: on all addresses. */
enum err_code local_pool_prepare(struct local_pool *pool,
                                 const char *listen,
                                 struct coordinator_config *config,
                                 struct err *err) MUST_USE;
/* Call it once the coordinator listens. text: a pool in addition to those of the sweep
 * file; NULL: none. */
enum err_code local_pool_begin(const struct local_pool *pool,
                               struct coordinator *coordinator,
                               const char *text,
                               struct err *err) MUST_USE;
/* Cancels all jobs. Call it until it returns true: no job is left, or the batch system
 * took too long, which is reported. */
bool local_pool_end(struct local_pool *pool,
                    struct coordinator *coordinator,
                    warn_fn *warn);
void local_pool_fini(struct local_pool *pool);

#endif
