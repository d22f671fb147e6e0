/* SPDX-License-Identifier: Apache-2.0 */
/* pool_jobs.c – passes the engine's calls to the batch system and the responses back,
 * and renders pools as JSON. */
#include "coordinator/pool_jobs.h"

#include "base/json_reader.h"
#include "coordinator/batch_system.h"
#include "coordinator/coordinator_internal.h"
#include "core/spec/pool_spec.h"

static void on_response(void *ctx, const struct pool_answer *answer)
{
    struct coordinator *c = ctx;
    struct pool_answer *kept = mem_dup(answer, sizeof *answer);
    kept->jobs = mem_dup(answer->jobs, answer->jobs_len * sizeof *answer->jobs);
    kept->text = mem_strdup(answer->text);
    inbox_add(&c->inbox, (struct item){ .kind = ITEM_JOBS, .as.jobs = kept });
    coordinator_wake(c);
}

void pool_jobs_answer_destroy(struct pool_answer *answer)
{
    mem_free(mem_take(&answer->jobs));
    mem_free(mem_take(&answer->text));
    mem_free(answer);
}

void pool_jobs_open(struct coordinator *c)
{
    const struct batch_system_config config = { .loop = c->loop,
                                                .on_response = on_response,
                                                .ctx = c };
    c->batch_system = batch_system_create(&config);
}

void pool_jobs_step(struct coordinator *c, const struct pool_answer *answer)
{
    struct event event = coordinator_event(c, EV_POOL_SAID, 0);
    event.as.pool_said = *answer;
    coordinator_step(c, &event);
}

/* ---- looking ---- */

static json_t *job_json(const struct coordinator *c,
                        const struct pool *pool,
                        const struct pool_job *job)
{
    char name[POOL_JOB_NAME_SIZE];
    json_t *object = json_object();
    pool_job_name(c->home_id, job->number, name);
    json_put_str(object, "name", name);
    json_put_str(object, "state",
                 job->leaving ? "leaving" : job_state_name(job->state));
    json_put_bool(object, "agent", job->connected);
    json_put_optional(object, "id", job->id);
    if (job->words != NULL) {
        json_put_str(object, "words", job->words);
    } else if (job->started && pool_job_is_lost(job, c->now)) {
        json_put_str(object, "words", "its agent does not respond");
    }
    if (!job->connected && (pool->is_frozen || pool->poll_error != NULL)) {
        json_put_bool(object, "outdated", true);
    }
    return object;
}

static const char *pool_state(const struct pool *pool)
{
    if (pool->leaving) {
        return "leaving";
    }
    return pool->stopped != NULL ? "stopped" : "in use";
}

static json_t *served_sweeps(const struct coordinator *c,
                             const struct sweep_scope *scope,
                             const struct pool *pool)
{
    json_t *ids = json_array();
    size_t len = engine_sweeps_active(c->engine, NULL, 0);
    AUTO_FREE uint32_t *keys = mem_alloc_array(len, sizeof *keys);
    engine_sweeps_active(c->engine, keys, len);
    for (size_t i = 0; i < len; i++) {
        if (!sweep_scope_hides(scope, keys[i])
            && engine_pool_serves(c->engine, pool, keys[i])) {
            struct sweep_summary summary;
            engine_summary(c->engine, keys[i], &summary);
            json_push(ids, json_string(summary.run_id.hex));
        }
    }
    return ids;
}

static json_t *pool_json(const struct coordinator *c,
                         const struct sweep_scope *scope,
                         const struct pool *pool)
{
    json_t *object = json_object();
    json_t *jobs = json_array();
    json_put_str(object, "name", pool->spec->name);
    json_put_str(object, "kind", pool->spec->kind);
    json_put_str(object, "state", pool_state(pool));
    json_put_i64(object, "max_jobs", pool->spec->max_jobs);
    json_put_i64(object, "ended", pool->ended);
    json_put_i64(object, "fails", pool->fails);
    if (pool->sweep != 0) {
        struct sweep_summary summary;
        engine_summary(c->engine, pool->sweep, &summary);
        json_put_str(object, "sweep", summary.name);
    }
    json_put_optional(object, "cause", pool->stopped);
    json_put_optional(object, "last", pool->last_words);
    json_put(object, "jobs", jobs);
    for (size_t i = 0; i < pool->jobs.len; i++) {
        json_push(jobs, job_json(c, pool, pool->jobs.ptr[i]));
    }
    if (pool->spec->max_waiting > 0) {
        json_put_i64(object, "max_waiting", pool->spec->max_waiting);
    }
    json_put_optional(object, "limit", pool_submit_limit(pool));
    json_put(object, "serves", served_sweeps(c, scope, pool));
    json_put_optional(object, "poll_error", pool->poll_error);
    return object;
}

json_t *pool_jobs_json(const struct coordinator *c, const struct sweep_scope *scope)
{
    const struct pools *pools = engine_pools(c->engine);
    json_t *all = json_array();
    for (size_t i = 0; i < pools->list.len; i++) {
        if (!sweep_scope_hides(scope, pools->list.ptr[i]->sweep)) {
            json_push(all, pool_json(c, scope, pools->list.ptr[i]));
        }
    }
    return all;
}
