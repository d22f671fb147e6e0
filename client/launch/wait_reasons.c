/* SPDX-License-Identifier: Apache-2.0 */
/* wait_reasons.c – asks the coordinator why sweeps wait, or else the batch system in
 * which their coordinator is queued. */
#include "client/launch/launch.h"

#include "base/json_reader.h"
#include "base/sys/clock.h"
#include "client/connection/where.h"
#include "coordinator/pool_program.h"

/* How long responses are reused. */
#define ENGINE_MS 1000
#define JOBS_MS   10000

void wait_reasons_warn(const json_t *pools, warn_fn *warn)
{
    for (size_t i = 0; i < json_array_size(pools); i++) {
        const json_t *pool = json_array_get(pools, i);
        const char *error =
            json_str(pool, json_int(pool, "fails") > 0 ? "last" : "cause");
        if (error != NULL && json_str(pool, "last") != NULL) {
            warn("pool '%s': %s", json_text(pool, "name"), error);
        }
        if (json_str(pool, "poll_error") != NULL) {
            warn("pool '%s' cannot poll its jobs: %s", json_text(pool, "name"),
                 json_text(pool, "poll_error"));
        }
    }
}

static char *job_reason(const struct launch *launch)
{
    struct coordinator_job_status job;
    return launch->job_pool != NULL && launch->halted == NULL
                   && coordinator_job_status(launch, &job, NULL) == ERR_OK && job.exists
               ? coordinator_job_status_text(&job)
               : NULL;
}

char *wait_reason_coordinator_job(const struct where *where)
{
    AUTO_JSON json_t *ids = where->connect == NULL ? launch_ids(where->home) : NULL;
    char *reason = NULL;
    for (size_t i = 0; i < json_array_size(ids) && reason == NULL; i++) {
        AUTO_LAUNCH struct launch launch;
        if (launch_read(where->home, json_string_value(json_array_get(ids, i)),
                        &launch)) {
            reason = job_reason(&launch);
        }
    }
    return reason;
}

void wait_reasons_fini(struct wait_reasons *cache)
{
    json_cleanup(&cache->runs_steps);
    json_decref(cache->of_engine);
    json_decref(cache->of_jobs);
}

/* Between two jobs of a detached coordinator, nothing needs to be resumed. */
/* `winnow resume` alone would fail, where the pool needs a surrounding job. */
static void advise_allocation(json_t *known_pools, const char *home, json_t *sweep)
{
    AUTO_LAUNCH struct launch launch;
    const char *id = text_or(json_str(sweep, "matrix_id"), json_text(sweep, "id"));
    if (!launch_read_sweep(home, id, &launch) || launch.first_pool == NULL) {
        return;
    }
    if (json_object_get(known_pools, launch.first_pool) == NULL) {
        json_put_bool(known_pools, launch.first_pool,
                      pool_text_runs_steps(launch.first_pool));
    }
    if (json_flag(known_pools, launch.first_pool)) {
        json_put_str(sweep, "next", "the same command in a Slurm job");
    }
}

static void
add_job_reason(struct wait_reasons *cache, const struct where *where, json_t *sweep)
{
    AUTO_LAUNCH struct launch launch;
    if (!launch_read_for(where->home, sweep, &launch) || !launch.detached) {
        cache->runs_steps =
            cache->runs_steps != NULL ? cache->runs_steps : json_object();
        advise_allocation(cache->runs_steps, where->home, sweep);
        return;
    }
    if (!mono_before(clock_mono(), cache->jobs_until)) {
        json_decref(cache->of_jobs);
        cache->of_jobs = json_object();
        cache->jobs_until = mono_add_ms(clock_mono(), JOBS_MS);
    }
    if (json_object_get(cache->of_jobs, launch.sweep_id) == NULL) {
        AUTO_FREE char *reason = job_reason(&launch);
        json_put_str(cache->of_jobs, launch.sweep_id, text_or(reason, ""));
    }
    if (json_text(cache->of_jobs, launch.sweep_id)[0] != '\0') {
        json_copy_member(cache->of_jobs, launch.sweep_id, sweep, "waiting");
        json_object_del(sweep, "next");
        return;
    }
    AUTO_FREE char *next = launch_resume_command(&launch, json_text(sweep, "name"));
    json_put_str(sweep, "next", next);
    json_put_optional(sweep, "halted", launch.halted);
}

static void
add_engine_reason(struct wait_reasons *cache, const struct where *where, json_t *sweep)
{
    if (!mono_before(clock_mono(), cache->engine_until)) {
        json_decref(mem_take(&cache->of_engine));
        IGNORE_ERR(where_request(where, "waiting", NULL, &cache->of_engine, NULL),
                   "without a coordinator there are none");
        cache->engine_until = mono_add_ms(clock_mono(), ENGINE_MS);
    }
    json_put_optional(sweep, "waiting",
                      json_str(cache->of_engine, json_text(sweep, "id")));
}

void wait_reasons_add(struct wait_reasons *cache,
                      const struct where *where,
                      json_t *sweeps)
{
    CLEANUP(wait_reasons_fini) struct wait_reasons once = { .of_engine = NULL };
    size_t len = json_is_array(sweeps) ? json_array_size(sweeps) : 1;
    cache = cache != NULL ? cache : &once;
    for (size_t i = 0; i < len; i++) {
        json_t *sweep = json_is_array(sweeps) ? json_array_get(sweeps, i) : sweeps;
        if (strcmp(json_text(sweep, "state"), "running") != 0
            || json_object_get(sweep, "trials") == NULL) {
            continue;
        }
        if (!json_flag(sweep, "interrupted")) {
            add_engine_reason(cache, where, sweep);
        } else if (where->connect == NULL) {
            add_job_reason(cache, where, sweep);
        }
    }
}
