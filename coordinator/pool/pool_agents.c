/* SPDX-License-Identifier: Apache-2.0 */
/* pool_agents.c – follows the agents of jobs as they come and go, and decides which are
 * worth waiting for. Pure. */
#include "coordinator/pool/pool.h"

#include "core/spec/pool_spec.h"

static bool is_disconnected(const struct pool_job *job)
{
    return job->state == JOB_RUNS && job->spoke && !job->connected;
}

/* Elsewhere, an agent that is gone has left its results in a shared directory. A frozen
 * pool brings none back. */
static bool keeps_results(const struct pool *pool)
{
    return (pool->features & POOL_SHARES_FILES) == 0 && !pool->leaving
           && !pool->is_frozen;
}

bool pool_awaits_agent(const struct pool *pool, struct mono now)
{
    bool awaits = pool->undelivered > 0 && pool->fails == 0 && pool->limit == NULL
                  && pool->stopped == NULL && !mono_before(now, pool->not_before)
                  && (pool->busy || pool_live_jobs(pool, now) < pool->spec->max_jobs);
    for (size_t i = 0; i < pool->jobs.len && !awaits; i++) {
        const struct pool_job *job = pool->jobs.ptr[i];
        awaits =
            (is_disconnected(job) || (job->delivers && !job->spoke && !job->refused))
            && !job->unreachable && pool->poll_error == NULL
            && mono_diff_ms(now, job->silent_since) < POOL_REPLACE_MS;
        awaits |= job->returned_at.ns != 0
                  && mono_diff_ms(now, job->returned_at) < POOL_OFFER_MS;
    }
    return awaits && keeps_results(pool);
}

bool pool_has_lost_agent(const struct pool *pool, struct mono now)
{
    bool found = false;
    for (size_t i = 0; i < pool->jobs.len && !found; i++) {
        const struct pool_job *job = pool->jobs.ptr[i];
        found =
            is_disconnected(job) && mono_diff_ms(now, job->lost_at) < POOL_OUTAGE_MS;
    }
    return found && keeps_results(pool);
}

void pool_job_seen(
    struct pool *pool, struct pool_job *job, bool connected, bool busy, struct mono now)
{
    if (job->connected && !connected) { /* it may have ended with its agent */
        pool->look_ms = POOL_LOOK_MS_MIN;
        pool->look_at = now;
        job->silent_since = job->lost_at = now;
    }
    if (connected && !job->connected && job->unreachable) {
        job->unreachable = false;
        mem_free(mem_take(&job->words));
    }
    if (connected && !job->connected && (job->spoke || job->delivers)) {
        job->returned_at = now;
    }
    job->started = job->started || connected;
    if (busy && !job->worked) {
        pool->fails = 0;
    }
    job->connected = connected;
    job->seen = job->seen || connected;
    job->busy = busy;
    job->worked = job->worked || busy;
}
