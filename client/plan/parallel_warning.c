/* SPDX-License-Identifier: Apache-2.0 */
/* parallel_warning.c – compares a sweep's concurrency with `run.parallel: auto`. */
#include "client/plan/plan.h"

#include "base/minmax.h"
#include "base/sys/environ.h"
#include "coordinator/pool_program.h"
#include "core/parallel.h"
#include "core/spec/pool_spec.h"

/* Then the order of the trials does not matter. */
static bool covers_space(const struct sweep_spec *spec)
{
    uint64_t points = preview_count_points(spec->space).len;
    return !spec->space->open && points > 0 && points <= spec->budget.trials;
}

void parallel_warn(const struct sweep_spec *spec, uint64_t slots, warn_fn *warn)
{
    uint32_t trials = spec->budget.trials;
    uint32_t advised = parallel_auto_limit(spec->sampler->learns, trials);
    uint32_t limit = spec->run.parallel > 0 ? spec->run.parallel : trials;
    uint64_t available = slots > 0 ? slots : spec->run.parallel;
    uint32_t concurrent = (uint32_t)MIN_OF(available, MIN_OF(limit, trials));
    /* Twice the advice is over half of the budget, and well beyond the start-up phase.
     */
    if (advised == 0 || concurrent <= 2 * advised || covers_space(spec)) {
        return;
    }
    warn("%u of %u trials can start before the first result, so the sampler has little "
         "to "
         "learn from; 'run: {parallel: auto}' runs %u at a time and usually finds a "
         "better trial, but you wait for %u rounds of trials instead of %u",
         concurrent, trials, advised, (trials + advised - 1) / advised,
         (trials + concurrent - 1) / concurrent);
}

/* A job that fills a machine of unknown size has at least one slot. */
static uint64_t slots_of(const struct pool_spec *pool)
{
    uint64_t jobs = pool->max_jobs;
    if (pool_program_has(pool, POOL_RUNS_STEPS)) {
        uint64_t nodes = 1;
        IGNORE_ERR(
            num_parse_u64(str_from(environ_or("SLURM_JOB_NUM_NODES", "1")), &nodes),
            "there is at least one");
        jobs = MIN_OF(jobs, nodes);
    }
    return jobs * (pool->slots > 0 ? pool->slots : 1);
}

uint64_t parallel_pool_slots(const struct sweep_spec *spec, const char *pool_text)
{
    AUTO_POOL_SPEC struct pool_spec *pool = NULL;
    uint64_t slots = 0;
    for (size_t i = 0; i < spec->pools_len; i++) {
        slots += slots_of(spec->pools[i]);
    }
    if (pool_text != NULL
        && pool_spec_parse(pool_text, "pool", &pool, NULL) == ERR_OK) {
        slots += slots_of(pool);
    }
    return slots;
}
