/* SPDX-License-Identifier: Apache-2.0 */
/* oracle_jobs.c – what a batch system may expect of a coordinator.
 * Owns books of pools and jobs, from records and calls. Knows of the site whether it
 * has a job. */
#include "coordinator/pool/pool.h"
#include "core/spec/pool_spec.h"
#include "tests/sim/coord.h"
#include "tests/sim/oracle_internal.h"
#include "tests/sim/site.h"

static struct o_pool *pool_of(struct sim *sim, uint32_t key)
{
    struct oracle *oracle = sim->oracle;
    SIM_CHECK(sim, key > 0 && key <= oracle->pools.len, "jobs: no pool %u", key);
    return &oracle->pools.ptr[key - 1];
}

static bool is_of_past(const struct oracle *oracle, uint32_t sweep)
{
    return sweep != 0 && sweep_state_is_final(oracle->sweeps.ptr[sweep - 1]->state);
}

bool oracle_has_pool(const struct sim *sim)
{
    return sim->oracle->pools.len > 0;
}

static bool has_open_job(const struct oracle *oracle, uint32_t pool)
{
    bool found = false;
    for (size_t i = 0; i < oracle->jobs.len; i++) {
        found =
            found || (oracle->jobs.ptr[i].pool == pool && !oracle->jobs.ptr[i].ended);
    }
    return found;
}

void oracle_pool(struct sim *sim, const struct record *record)
{
    struct oracle *oracle = sim->oracle;
    const struct rec_pool *said = &record->as.pool;
    if (said->pool == oracle->pools.len + 1) {
        vec_push(&oracle->pools, ((struct o_pool){ .sweep = record->key.sweep }));
        SIM_CHECK(sim, !is_of_past(oracle, record->key.sweep),
                  "jobs: pool %u is for a sweep that is over", said->pool);
    }
    struct o_pool *pool = pool_of(sim, said->pool);
    pool->stopped = said->stopped;
    for (size_t node = 0; said->stopped && node < sim->nodes.len; node++) {
        oracle_host_passed_over(sim, said->pool, node);
    }
    pool->asked = 0;
    pool->gone = said->text == NULL;
    SIM_CHECK(sim, !pool->gone || !has_open_job(oracle, said->pool),
              "jobs: pool %u went before its jobs", said->pool);
    if (!pool->gone) {
        struct pool_spec *spec = NULL;
        struct err err = {};
        enum err_code code = pool_spec_parse(said->text, "pool", &spec, &err);
        SIM_CHECK(sim, code == ERR_OK, "jobs: %s", err.msg);
        pool->max_jobs = spec->max_jobs;
        pool_spec_destroy(spec);
    }
}

/* At the moment of that record some sweep could give its job a trial. */
static bool is_needed(const struct oracle *oracle, const struct o_pool *pool)
{
    bool needed = false;
    for (size_t i = 0; i < oracle->sweeps.len; i++) {
        const struct o_sweep *sweep = oracle->sweeps.ptr[i];
        needed = needed
                 || (sweep->state == SWEEP_RUNNING
                     && (pool->sweep == 0 || pool->sweep == i + 1));
    }
    return needed;
}

void oracle_job(struct sim *sim, const struct record *record)
{
    struct oracle *oracle = sim->oracle;
    const struct rec_job *said = &record->as.job;
    struct o_pool *pool = pool_of(sim, said->pool);
    if (said->state == JOB_ASKED && record->cause == NULL) { /* else it was refused */
        SIM_CHECK(sim, said->job == oracle->jobs.len + 1,
                  "jobs: number %u is given again", said->job);
        SIM_CHECK(sim, is_needed(oracle, pool) || pool->directories > 0,
                  "jobs: %u is for nobody", said->job);
        vec_push(&oracle->jobs, ((struct o_job){ .pool = said->pool }));
        return;
    }
    SIM_CHECK(sim, said->job <= oracle->jobs.len, "jobs: %u was never asked for",
              said->job);
    struct o_job *job = &oracle->jobs.ptr[said->job - 1];
    SIM_CHECK(sim, !job->ended, "jobs: %u has ended already", said->job);
    pool->proven = pool->proven || said->spoke;
    job->spoke = job->spoke || said->spoke;
    job->ended = said->state == JOB_ENDED;
    SIM_CHECK(sim, !job->ended || !sim_site_is_alive(sim, said->job),
              "jobs: %u is given up, and the site has it", said->job);
}

void oracle_asked(struct sim *sim,
                  const struct pool_call *call,
                  const struct asked *now)
{
    struct oracle *oracle = sim->oracle;
    uint32_t number = call->jobs.ptr[0];
    SIM_CHECK(sim, number <= oracle->jobs.len,
              "jobs: %u is asked for before that is on disk", number);
    struct o_job *job = &oracle->jobs.ptr[number - 1];
    struct o_pool *pool = pool_of(sim, call->pool);
    SIM_CHECK(sim, !job->asked, "jobs: %u is asked for twice", number);
    job->asked = true;
    SIM_CHECK(sim, !pool->stopped && !pool->gone,
              "jobs: %u is asked for by a pool that was stopped", number);
    SIM_CHECK(sim, now->known < pool->max_jobs, "jobs: %u is one more than %u", number,
              pool->max_jobs);
    SIM_CHECK(sim, pool->proven || now->known == 0,
              "jobs: %u is asked for before an agent came", number);
    pool->asked = pool->life == now->life ? pool->asked + 1 : 1;
    pool->life = now->life;
    SIM_CHECK(sim, !now->refuses || pool->asked <= POOL_FAILS_FIRST,
              "jobs: %u refusals in a row, and no end", pool->asked);
}

bool oracle_jobs_at_rest(const struct sim *sim)
{
    const struct oracle *oracle = sim->oracle;
    bool rest = true;
    for (size_t i = 0; i < oracle->jobs.len; i++) {
        rest = rest && oracle->jobs.ptr[i].ended;
    }
    for (size_t i = 0; i < oracle->pools.len; i++) {
        const struct o_pool *pool = &oracle->pools.ptr[i];
        rest = rest && (pool->gone || !is_of_past(oracle, pool->sweep));
    }
    return rest;
}
