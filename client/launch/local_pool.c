/* SPDX-License-Identifier: Apache-2.0 */
/* local_pool.c – publishes the coordinator's address and key, then adds the pool;
 * cancels its jobs at the end. */
#include "client/launch/launch.h"

#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "coordinator/coordinator.h"

/* Batch systems give a job half a minute between TERM and KILL. */
#define END_MS_MAX ((int64_t)60000)

enum err_code local_pool_prepare(struct local_pool *pool,
                                 const char *listen,
                                 struct coordinator_config *config,
                                 struct err *err)
{
    enum err_code code = access_key(config->home, &pool->key, err);
    if (code == ERR_OK) {
        code = fsx_real_path("/proc/self/exe", &pool->winnow, err);
    }
    if (code != ERR_OK) {
        return code;
    }
    pool->share = (struct access_share){ .home = config->home,
                                         .dir = ".",
                                         .key_path = pool->key };
    pool->access = access_own_file(&pool->share);
    pool->listen = listen != NULL ? mem_strdup(listen) : access_listen(&pool->share);
    config->listen_else = listen != NULL ? NULL : ACCESS_LISTEN_ANY;
    config->pools.access = pool->access;
    config->listen = pool->listen;
    config->pools.winnow = pool->winnow;
    config->pools.key = pool->key;
    return code;
}

enum err_code local_pool_begin(const struct local_pool *pool,
                               struct coordinator *coordinator,
                               const char *text,
                               struct err *err)
{
    enum err_code code =
        pool->key != NULL
            ? access_write(&pool->share, coordinator_endpoint(coordinator), false, err)
            : ERR_OK;
    if (code == ERR_OK && text != NULL) {
        struct ev_pool add = { .verb = POOL_VERB_ADD, .text = text };
        coordinator_pool(coordinator, &add);
    }
    return code;
}

bool local_pool_end(struct local_pool *pool,
                    struct coordinator *coordinator,
                    warn_fn *warn)
{
    int64_t now_ms = clock_mono().ns / NS_PER_MS;
    size_t jobs = coordinator_jobs(coordinator);
    if (!pool->removing) {
        pool->removing = true;
        pool->since_ms = now_ms;
        struct ev_pool all = { .verb = POOL_VERB_REMOVE };
        coordinator_pool(coordinator, &all);
    }
    if (jobs > 0 && now_ms - pool->since_ms > END_MS_MAX) {
        warn("%zu jobs are still in the batch system; their agents will exit "
             "automatically",
             jobs);
        return true;
    }
    return jobs == 0;
}

void local_pool_fini(struct local_pool *pool)
{
    mem_free(pool->listen);
    mem_free(pool->key);
    mem_free(pool->access);
    mem_free(pool->programs);
    mem_free(pool->winnow);
}
