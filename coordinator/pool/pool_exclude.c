/* SPDX-License-Identifier: Apache-2.0 */
/* pool_exclude.c – decides whether a failing job's node can be excluded. */
#include "coordinator/pool/pool.h"
#include "core/spec/pool_spec.h"

#include <ctype.h>

/* The name becomes a part of job scripts. */
static bool is_node_name(const char *text)
{
    bool good = text != NULL && isalnum((unsigned char)text[0]);
    for (const char *c = text; good && *c != '\0'; c++) {
        good = isalnum((unsigned char)*c) || strchr("-_.", *c) != NULL;
    }
    return good;
}

bool pool_excludes(const struct pool *pool, const char *node)
{
    return text_is_one_of(node, (const char *const *)pool->excluded.ptr,
                          pool->excluded.len);
}

bool pool_can_exclude(const struct pool *pool, const char *node)
{
    return (pool->features & POOL_EXCLUDES_NODES) != 0 && is_node_name(node)
           && !pool_excludes(pool, node);
}

void pool_avoid_drained(struct pool *pool, const char *node)
{
    if (is_node_name(node)
        && !text_is_one_of(node, pool->suspected.ptr, pool->suspected.len)) {
        vec_push(&pool->suspected, node);
        pool->avoids_drained = true;
    }
}

bool pool_has_pending_job(const struct pool *pool)
{
    for (size_t i = 0; i < pool->jobs.len; i++) {
        const struct pool_job *job = pool->jobs.ptr[i];
        if (!job->spoke && !job->refused && !job->leaving) {
            return true;
        }
    }
    return false;
}

bool pool_is_making_room(const struct pool *pool)
{
    bool found = pool->busy;
    for (size_t i = 0; i < pool->jobs.len; i++) {
        found = found || pool->jobs.ptr[i]->leaving;
    }
    return found;
}
