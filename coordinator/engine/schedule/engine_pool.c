/* SPDX-License-Identifier: Apache-2.0 */
/* engine_pool.c – connects sweeps and agents to pools: counts the trials that no agent
 * has capacity for, maps agents to jobs, and emits the records of pools.
 * coordinator/pool/ decides how many jobs to submit. */
#include "coordinator/engine/schedule/schedule.h"

#include "base/base.h"
#include "base/json.h"
#include "base/minmax.h"
#include "coordinator/engine/agents/agents.h"
#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/cells.h"
#include "coordinator/engine/engine_sweep.h"
#include "coordinator/engine/trials/job_end.h"
#include "coordinator/engine/trials/trials.h"
#include "coordinator/pool/pool.h"
#include "core/spec/pool_spec.h"

typedef VEC(struct pool_need) pool_needs;

/* ---- demand ---- */

/* How many points may remain; UINT64_MAX: unlimited. One more is always possible until
 * the sampler reports that it is exhausted. */
static uint64_t untried_points(const struct sweep *sweep)
{
    const struct sweep_spec *spec = sweep->spec;
    uint64_t points = 1;
    for (size_t i = 0; i < spec->space->len; i++) {
        uint64_t len = spec->sampler->count != NULL ? space_grid_len(spec->space, i)
                                                    : space_cardinality(spec->space, i);
        points = num_mul_sat_u64(points, len);
    }
    if (points == 0 || (!spec->avoid_duplicates && spec->sampler->count == NULL)) {
        return UINT64_MAX;
    }
    size_t tried = sweep->trials.len - sweep->without_point;
    return points > tried ? points - tried : 1;
}

/* Trials of the sweep that could run now if there were more agents. */
static uint64_t waiting_trials(const struct engine *engine, const struct sweep *sweep)
{
    if (!sweep_may_run(engine, sweep) || sweep->spec->command == NULL) {
        return 0; /* an ask-and-tell sweep needs no jobs */
    }
    uint64_t wants = sweep_wants(engine, sweep);
    uint64_t untried = wants > 0 ? untried_points(sweep) : 0;
    wants = MIN_OF(wants, untried);
    uint64_t queued = sweep->only_requested ? sweep->retried_queued : sweep->queue.len;
    uint64_t promoted = sweep_goes_on(sweep) ? sweep_promotions(sweep)->now.len : 0;
    uint64_t waiting = queued + promoted + sweep_awaiting(sweep, GPU_WHOLE)
                       + sweep_awaiting(sweep, GPU_LARGEST)
                       + (sweep_only_node(engine, sweep) != NULL ? 1 : 0);
    waiting = wants > UINT32_MAX ? UINT32_MAX : waiting + wants;
    uint64_t left = sweep_slots_left(engine, sweep);
    waiting = MIN_OF(waiting, left);
    uint64_t room = engine_room(engine, sweep);
    return waiting > room ? waiting - room : 0;
}

/* The cells of a matrix have one need for each size of job. */
static void add_cell_need(pool_needs *needs, struct pool_need found)
{
    for (size_t i = needs->len; i-- > 0;) {
        struct pool_need *need = &needs->ptr[i];
        if (need->sweep == found.sweep && need->group == found.group
            && need->cpus == found.cpus && need->gpus == found.gpus
            && need->gpu_share == found.gpu_share
            && need->memory_bytes == found.memory_bytes && need->nodes == found.nodes) {
            need->trials += found.trials;
            return;
        }
    }
    vec_push(needs, found);
}

static void find_needs(const struct engine *engine, pool_needs *out)
{
    for (size_t i = 0; i < engine->active.len; i++) {
        const struct sweep *sweep = engine->active.ptr[i];
        struct pool_need found = pool_need_of(sweep_next_needs(sweep));
        found.sweep = sweep_representative(sweep)->key;
        found.group = sweep->group;
        found.secrets = sweep->spec->secrets;
        found.secrets_len = sweep->spec->secrets_len;
        found.trials = waiting_trials(engine, sweep);
        if (found.trials > 0 && sweep->matrix != NULL) {
            add_cell_need(out, found);
        } else if (found.trials > 0) {
            vec_push(out, found);
        }
    }
}

/* ---- records ---- */

static void emit_pool(struct engine *engine,
                      struct effects *effects,
                      const struct rec_pool *pool,
                      uint32_t sweep,
                      const char *cause)
{
    struct record record = {
        .kind = REC_POOL, .key.sweep = sweep, .cause = cause, .as.pool = *pool
    };
    engine_emit(engine, effects, &record);
}

static void emit_job(struct engine *engine,
                     struct effects *effects,
                     const struct rec_job *job,
                     const char *cause)
{
    struct record record = { .kind = REC_JOB, .cause = cause, .as.job = *job };
    engine_emit(engine, effects, &record);
}

/* ---- pools defined in sweep files ---- */

/* A matrix has its pools once, under the key of its representative. They follow the
 * file of its newest unfinished cell, preferably one that is held. */
static const struct sweep *pool_source(const struct sweep *sweep)
{
    const struct cells *cells = sweep != NULL ? sweep->matrix : NULL;
    for (size_t i = cells != NULL ? cells->all.len : 0; i-- > 0;) {
        if (!sweep_state_is_final(cells->all.ptr[i]->state)) {
            sweep = cells->all.ptr[i];
            if (!sweep->is_unheld) {
                break;
            }
        }
    }
    return sweep;
}

static struct pool *
pool_of_sweep(const struct engine *engine, const struct sweep *sweep, const char *name)
{
    for (size_t i = 0; i < engine->pools.list.len; i++) {
        struct pool *pool = engine->pools.list.ptr[i];
        if (pool->sweep == sweep_representative(sweep)->key
            && strcmp(pool->spec->name, name) == 0) {
            return pool;
        }
    }
    return NULL;
}

static bool is_in_file(const struct sweep *sweep, const struct pool *pool)
{
    for (size_t i = 0; i < sweep->spec->pools_len; i++) {
        if (strcmp(sweep->spec->pools[i]->name, pool->spec->name) == 0) {
            return true;
        }
    }
    return false;
}

/* Updates pools from each sweep's newest file. A stopped pool may submit jobs again
 * once it has changed. A draining sweep needs no pools. */
static void adopt_files(struct engine *engine, struct effects *effects)
{
    for (size_t i = 0; i < engine->active.len; i++) {
        const struct sweep *sweep = engine->active.ptr[i];
        bool over = sweep_state_is_final(sweep->state) || sweep->is_unheld
                    || sweep->is_draining;
        for (size_t k = 0;
             !over && k < sweep->spec->pools_len && pool_source(sweep) == sweep; k++) {
            AUTO_STRBUF struct strbuf text = STRBUF_INIT(YAML_BYTES_MAX);
            pool_spec_print(sweep->spec->pools[k], &text);
            const struct pool *pool =
                pool_of_sweep(engine, sweep, sweep->spec->pools[k]->name);
            if (pool == NULL || pool->holder != sweep->holder
                || strcmp(pool->text, strbuf_cstr(&text)) != 0) {
                struct rec_pool made = { .pool = pool != NULL ? pool->key
                                                              : engine->pools.next_pool,
                                         .text = strbuf_cstr(&text),
                                         .holder = sweep->holder };
                emit_pool(engine, effects, &made, sweep_representative(sweep)->key,
                          NULL);
            }
        }
    }
}

/* Marks pools that their sweep no longer needs. They submit no jobs, and are removed
 * with their last one. Running jobs may serve other sweeps, and exit when idle. */
static void find_unused(const struct engine *engine)
{
    for (size_t i = 0; i < engine->pools.list.len; i++) {
        struct pool *pool = engine->pools.list.ptr[i];
        const struct sweep *sweep = pool_source(engine_sweep(engine, pool->sweep));
        pool->unused = pool->sweep != 0
                       && (sweep == NULL || sweep_state_is_final(sweep->state)
                           || !is_in_file(sweep, pool));
    }
}

/* A pool is frozen while its holder is absent, unless it is being removed. */
static void find_holders(const struct engine *engine)
{
    bool trials_wait = false;
    for (size_t i = 0; i < engine->active.len; i++) {
        trials_wait |= engine->active.ptr[i]->waiting > 0;
    }
    for (size_t i = 0; i < engine->pools.list.len; i++) {
        struct pool *pool = engine->pools.list.ptr[i];
        struct ev_hold hold;
        bool is_held = holder_find(
            engine, pool->holder != 0 ? pool->holder : engine->primary, &hold);
        pool->is_frozen = !is_held && !pool->leaving;
        pool->is_of_command = hold.holder != 0;
        pool->trials_wait = trials_wait;
        pool->is_unattended = hold.is_unattended;
        pool->group = holder_group(engine, pool->holder);
    }
}

static void let_go_of_unused(struct engine *engine, struct effects *effects)
{
    for (size_t i = engine->pools.list.len; i-- > 0;) {
        const struct pool *pool = engine->pools.list.ptr[i];
        if (pool->unused && pool->jobs.len == 0
            && (pool->undelivered == 0 || pool->stopped != NULL)) {
            emit_pool(engine, effects, &(struct rec_pool){ .pool = pool->key },
                      pool->sweep, "no file has it any more");
        }
    }
}

/* ---- actions ---- */

/* A node is excluded permanently only if the pool has another that works. */
static void
exclude_nodes(const struct engine *engine, struct pool *pool, struct effects *effects)
{
    vec_reset(&pool->suspected);
    LIST_FOREACH (link, &engine->watched) {
        const struct place *node = container_of(link, struct place, watched_node);
        if (pool->leaving || node->pool != pool->key
            || !mono_before(engine->now, node->probe_at)
            || !pool_can_exclude(pool, node->name)) {
            continue;
        }
        const struct place *working = node->succeeded_on;
        /* A node whose agents have all moved on gets no quarantine. */
        bool is_faulty = node->health == PLACE_FAULTY
                         || (working != NULL && place_fails_often(node));
        if (is_faulty && working->pool == pool->key
            && !pool_excludes(pool, working->name)) {
            vec_push(&pool->excluded, mem_strdup(node->name));
            engine_warn(
                effects, pool->holder,
                mem_printf(
                    "pool '%s': trials keep failing on node %s and succeed on %s; "
                    "excluding %s from new jobs",
                    pool->spec->name, node->name, working->name, node->name));
        } else if (node->suspicion != SUSPICION_NONE) {
            vec_push(&pool->suspected, node->name);
        }
    }
}

/* An idle job on a suspected node is kept, unless a second node needs its place. */
static bool is_in_the_way(const struct pool *pool, const struct agent *agent)
{
    const struct place *node = agent->node;
    return list_is_empty(&agent->attempts)
           && (pool_excludes(pool, node->name)
               || (node->suspicion == SUSPICION_IDLE
                   && pool_can_exclude(pool, node->name)
                   && pool->jobs.len >= pool->spec->max_jobs
                   && !pool_has_pending_job(pool)));
}

static void
report_outage(const struct pool *pool, struct pool_job *job, struct effects *effects)
{
    const char *name = pool->spec->name;
    const char *id = text_or(job->id, "");
    if (job->outage_warned && job->connected) {
        job->outage_warned = false;
        engine_warn(effects, pool->holder,
                    mem_printf("pool '%s': job %s is connected again", name, id));
    } else if (!job->outage_warned && job->unreachable && job->spoke && !job->connected
               && !job->leaving) {
        job->outage_warned = true;
        engine_warn(effects, pool->holder,
                    mem_printf("pool '%s': job %s is %s; winnow keeps trying, and does "
                               "not stop its trials",
                               name, id, job->words));
    }
}

static void see_agents(struct engine *engine, struct effects *effects)
{
    for (size_t i = 0; i < engine->pools.list.len; i++) {
        struct pool *pool = engine->pools.list.ptr[i];
        exclude_nodes(engine, pool, effects);
        for (size_t k = 0; k < pool->jobs.len; k++) {
            struct pool_job *job = pool->jobs.ptr[k];
            const struct agent *agent = map_u64_get(&engine->job_agents, job->number);
            bool connected = agent != NULL && agent->peer != 0;
            bool busy =
                connected && (!list_is_empty(&agent->attempts) || agent->proven);
            job->awaited = agent != NULL && agent->expected && agent->used_slots > 0;
            if (connected) {
                pool_see_variables(pool, job, agent->variables);
            }
            pool_job_seen(pool, job, connected, busy, engine->now);
            report_outage(pool, job, effects);
            job->leaving = job->leaving || (connected && is_in_the_way(pool, agent));
            if (connected && !job->spoke) {
                struct rec_job changed = { .pool = pool->key,
                                           .job = job->number,
                                           .state = JOB_RUNS,
                                           .spoke = true,
                                           .size = job->size };
                emit_job(engine, effects, &changed, NULL);
            }
        }
    }
}

static void
call(struct effects *effects, const struct pool *pool, struct pool_call *made)
{
    struct effect effect = {
        .kind = FX_POOL, .after_commit = true, .holder = pool->holder, .as.pool = made
    };
    vec_push(&effects->list, effect);
}

static void
ask(struct engine *engine, const struct pool_act *act, struct effects *effects)
{
    struct pool *pool = act->pool;
    uint32_t number = engine->pools.next_job;
    struct rec_job asked = {
        .pool = pool->key, .job = number, .state = JOB_ASKED, .size = act->size
    };
    emit_job(engine, effects, &asked, NULL);
    struct pool_job *job = pools_job(&engine->pools, number, NULL);
    job->delivers = act->delivers;
    pool->avoids_drained = false;
    engine_find_drained_hosts(engine, pool);
    for (size_t i = 0; i < engine->active.len; i++) {
        const struct sweep *sweep = engine->active.ptr[i];
        if (engine_pool_serves(engine, pool, sweep->key)) {
            pool_add_secrets(pool, sweep->spec->secrets, sweep->spec->secrets_len);
        }
    }
    job->secrets_len = pool->secrets.len;
    call(effects, pool, pool_call_make(pool, POOL_ASK, job, engine->home_id));
}

static char *describe_failures(const struct pool *pool)
{
    return pool->is_used_up
               ? mem_strdup("no more trials fit this allocation; to continue, run the "
                            "same command in a new one")
               : mem_printf("%u jobs in a row failed: %s", pool->fails,
                            pool->last_words != NULL ? pool->last_words
                                                     : "no cause known");
}

static void stop(struct engine *engine,
                 const struct pool *pool,
                 char *cause_taken,
                 struct effects *effects)
{
    AUTO_FREE char *text = mem_strdup(pool->text);
    AUTO_FREE char *cause = cause_taken;
    struct rec_pool stopped = {
        .pool = pool->key, .text = text, .stopped = true, .holder = pool->holder
    };
    /* A command reports the end of its allocation itself, after its last trial. */
    if (!pool->is_used_up || pool->holder == 0) {
        engine_warn(effects, pool->holder,
                    mem_printf("pool '%s' stopped: %s", pool->spec->name, cause));
    }
    emit_pool(engine, effects, &stopped, pool->sweep, cause);
}

/* A command would otherwise wait for ever. */
static void
stop_without_secret(struct engine *engine, struct pool *pool, struct effects *effects)
{
    const char *name = NULL;
    for (size_t i = 0; pool->secrets.len > 0 && i < engine->active.len; i++) {
        const struct sweep *sweep = engine->active.ptr[i];
        if (engine_pool_serves(engine, pool, sweep->key)) {
            name = pool_missing_secret(pool, sweep->spec->secrets,
                                       sweep->spec->secrets_len);
            if (name == NULL) {
                return;
            }
        }
    }
    if (name != NULL && pool->is_of_command && pool->stopped == NULL
        && !pool->leaving) {
        AUTO_FREE char *advice = pool_secret_advice(pool, name);
        stop(engine, pool, mem_printf("its jobs lack the secret %s: %s", name, advice),
             effects);
    }
}

static void
carry_out(struct engine *engine, const struct pool_act *act, struct effects *effects)
{
    struct rec_pool gone = { .pool = act->pool->key };
    switch (act->kind) {
    case POOL_ASK:
        ask(engine, act, effects);
        return;
    case POOL_LOOK:
    case POOL_BACK:
        call(effects, act->pool,
             pool_call_make(act->pool, act->kind, NULL, engine->home_id));
        return;
    case POOL_STOP:
        stop(engine, act->pool, describe_failures(act->pool), effects);
        return;
    case POOL_DROP:
        emit_pool(engine, effects, &gone, act->pool->sweep, NULL);
        return;
    case POOL_ACT_NR:
        break;
    }
    UNREACHABLE();
}

static bool has_pools(const struct engine *engine)
{
    bool found = engine->pools.list.len > 0 || engine->with_pools > 0;
    for (size_t i = 0; !found && i < engine->dirty.len; i++) {
        found = engine_sweep(engine, engine->dirty.ptr[i])->spec->pools_len > 0;
    }
    return found;
}

void engine_run_pools(struct engine *engine, struct effects *effects)
{
    if (engine->no_jobs || !has_pools(engine)
        || (engine->pools_looked && mono_before(engine->now, engine->pools_at))) {
        return;
    }
    AUTO_VEC pool_needs needs = {};
    struct pool_act act;
    engine->pools_looked = true;
    engine->pools_at = mono_add_ms(engine->now, POOL_TICK_MS);
    adopt_files(engine, effects);
    find_unused(engine);
    find_holders(engine);
    see_agents(engine, effects);
    for (size_t i = 0; i < engine->pools.list.len; i++) {
        stop_without_secret(engine, engine->pools.list.ptr[i], effects);
    }
    engine->pools.held = engine->draining || engine->disk_full;
    if (!engine->pools.held) {
        find_needs(engine, &needs);
    }
    while (pools_next(&engine->pools, needs.ptr, needs.len, engine->now, &act)) {
        carry_out(engine, &act, effects);
    }
    let_go_of_unused(engine, effects);
}

bool engine_pools_due(const struct engine *engine, struct mono *at_out)
{
    *at_out = engine->pools_looked ? engine->pools_at : engine->now;
    return !engine->no_jobs && has_pools(engine)
           && (engine->active.len > 0 || pools_mark_dirty(&engine->pools));
}

/* ---- agents in jobs ---- */

/* The pool's id also names the cluster. An agent may connect before `ask` has printed
 * it. */
void engine_describe_job(const struct engine *engine,
                         const struct msg_hello *hello,
                         struct rec_agent *agent)
{
    const struct pool_job *job =
        pools_job(&engine->pools, pool_job_number(hello->job, engine->home_id), NULL);
    agent->job = hello->job_id;
    if (job != NULL && job->id != NULL && job->id[0] != '\0') {
        agent->job = job->id;
    } else if (job != NULL && agent->job == NULL) {
        agent->job = hello->job;
    }
    if (agent->job != NULL) {
        agent->node = hello->job_node != NULL ? hello->job_node : hello->host;
        agent->gpus = gpus_in(hello->gpu_mask);
        agent->cpus = hello->cpus;
        agent->pool_job = job != NULL ? job->number : 0;
    }
}

void engine_warn_idle_gpus(const struct attempt *attempt, struct effects *effects)
{
    const struct agent *agent = attempt->agent;
    struct sweep *sweep = attempt->trial->sweep;
    if (!agent->in_job || sweep->idle_gpus_warned) {
        return;
    }
    /* What other sweeps' trials use is not idle. */
    uint64_t others = agent->used_gpus & ~attempt->gpu_mask;
    const struct resources *need = &attempt->revision->spec->run.resources;
    AUTO_FREE char *why = pool_idle_gpus(gpus_in(agent->gpu_mask & ~others),
                                         agent->slots, need->gpus, need->gpu_share);
    if (why != NULL) {
        sweep->idle_gpus_warned = true;
        engine_warn(effects, sweep->holder,
                    mem_printf("sweep '%s': the job on %s has GPUs, but %s",
                               sweep->spec->name, agent->host, why));
    }
}

/* ---- responses of the batch system ---- */

/* The other way for an outage to end. */
static void report_lost_job(const struct engine *engine,
                            const struct pool_change *change,
                            struct effects *effects)
{
    struct pool *pool = NULL;
    const struct pool_job *job = pools_job(&engine->pools, change->job.job, &pool);
    if (job != NULL && job->outage_warned && change->job.state == JOB_ENDED) {
        engine_warn(effects, pool->holder,
                    mem_printf("pool '%s': job %s has ended meanwhile: %s",
                               pool->spec->name, text_or(job->id, ""), change->cause));
    }
}

void engine_on_pool_response(struct engine *engine,
                             const struct event *event,
                             struct effects *effects)
{
    const struct pool_answer *response = &event->as.pool_said;
    pool_changes changes = {};
    struct pool *pool = pools_find(&engine->pools, response->pool);
    bool was_healthy = pool != NULL && pool->fails == 0;
    bool is_repeated = pool != NULL && pool->fails > 0 && pool->last_words != NULL
                       && strcmp(pool->last_words, response->text) == 0;
    bool could_poll = pool != NULL && pool->poll_error == NULL;
    pools_handle_response(&engine->pools, response, engine->now, &changes);
    for (size_t i = 0; i < changes.len; i++) {
        struct agent *agent = map_u64_get(&engine->job_agents, changes.ptr[i].job.job);
        report_lost_job(engine, &changes.ptr[i], effects);
        job_end_see_change(engine, &changes.ptr[i], effects);
        emit_job(engine, effects, &changes.ptr[i].job, changes.ptr[i].cause);
        if (changes.ptr[i].is_interrupted && agent != NULL) {
            engine_await_return(engine, agent, "its agent is being restarted", effects);
        }
    }
    pool_changes_fini(&changes);
    engine->pools_looked = false;
    if (pool == NULL) {
        return;
    }
    bool limited = response->limited && response->call == POOL_ASK;
    if (limited && !pool->limit_warned && pool_submit_limit(pool) != NULL) {
        pool->limit_warned = true;
        engine_warn(effects, pool->holder,
                    mem_printf("pool '%s' has reached a submit limit: %s",
                               pool->spec->name, response->text));
    } else if (could_poll && pool->poll_error != NULL) {
        engine_warn(effects, pool->holder,
                    mem_printf("pool '%s' cannot poll its jobs, and keeps trying: %s",
                               pool->spec->name, pool->poll_error));
    } else if (!limited && !response->ok && !response->terminated
               && response->call != POOL_LOOK && !is_repeated) {
        engine_warn(effects, pool->holder,
                    mem_printf("pool '%s': %s", pool->spec->name, response->text));
    } else if (was_healthy && pool->fails > 0 && !pool->is_used_up
               && pool->last_words != NULL) {
        engine_warn(effects, pool->holder,
                    mem_printf("pool '%s': a job failed: %s", pool->spec->name,
                               pool->last_words));
    }
}

/* ---- user commands ---- */

static enum err_code
no_such_pool(const struct engine *engine, const char *name, struct err *err)
{
    AUTO_VEC VEC(const char *) names = {};
    for (size_t i = 0; i < engine->pools.list.len; i++) {
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
        vec_push(&names, engine->pools.list.ptr[i]->spec->name);
    }
    const char *near = str_nearest(str_from(name), names.ptr, names.len);
    return near != NULL ? err_set(err, ERR_NOTFOUND, "no pool '%s', did you mean '%s'?",
                                  name, near)
                        : err_set(err, ERR_NOTFOUND, "no pool '%s'", name);
}

/* Pools of different holders may have the same name. A request without a holder refers
 * to the primary holder's pool, or else to the only one of that name. */
static const struct pool *
find_pool(const struct engine *engine, const char *name, uint64_t holder)
{
    const struct pool *other = NULL;
    size_t others = 0;
    for (size_t i = 0; i < engine->pools.list.len; i++) {
        const struct pool *pool = engine->pools.list.ptr[i];
        if (strcmp(pool->spec->name, name) != 0) {
            continue;
        }
        if (holder_group(engine, pool->holder) == holder_group(engine, holder)) {
            return pool;
        }
        other = pool;
        others++;
    }
    return holder == 0 && others == 1 && !other->is_frozen ? other : NULL;
}

/* Adding an existing name updates that pool, and lets it submit jobs again. */
static enum err_code add_pool(struct engine *engine,
                              const struct ev_pool *ev,
                              json_t *response,
                              struct effects *effects,
                              struct err *err)
{
    AUTO_POOL_SPEC struct pool_spec *spec = NULL;
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(YAML_BYTES_MAX);
    enum err_code code = pool_spec_parse(ev->text, "pool", &spec, err);
    if (code != ERR_OK) {
        return code;
    }
    pool_spec_print(spec, &text);
    struct ev_hold primary;
    if (ev->holder == 0 && holder_find(engine, engine->primary, &primary)
        && primary.cancels_jobs) {
        return err_set(
            err, ERR_STATE,
            "the running command has no pool: stop its sweep, then use winnow "
            "resume SWEEP --pool %s",
            spec->kind);
    }
    const struct pool *pool = find_pool(engine, spec->name, ev->holder);
    if (pool != NULL && pool->sweep != 0) {
        pools_find(&engine->pools, pool->key)->undelivered = ev->undelivered;
        return err_set(err, ERR_STATE,
                       "pool '%s' is already defined in a sweep file: edit that sweep, "
                       "or choose another --name",
                       spec->name);
    }
    struct rec_pool made = { .pool = pool != NULL ? pool->key : engine->pools.next_pool,
                             .text = strbuf_cstr(&text),
                             .holder = ev->holder != 0 ? ev->holder
                                       : pool != NULL  ? pool->holder
                                                       : engine->primary };
    if (pool != NULL && !pool->leaving && strcmp(pool->text, made.text) != 0) {
        json_put_str(response, "replaced", pool->text);
    }
    emit_pool(engine, effects, &made, 0, ev->cause);
    pools_find(&engine->pools, made.pool)->undelivered = ev->undelivered;
    return ERR_OK;
}

/* Applies to all pools with that name. */
static enum err_code change_pools(struct engine *engine,
                                  const struct ev_pool *ev,
                                  struct effects *effects,
                                  struct err *err)
{
    bool found = false;
    for (size_t i = 0; i < engine->pools.list.len; i++) {
        const struct pool *pool = engine->pools.list.ptr[i];
        if (strcmp(pool->spec->name, ev->name) != 0) {
            continue;
        }
        if (ev->verb == POOL_VERB_REMOVE && pool->sweep != 0 && !pool->unused) {
            return err_set(err, ERR_STATE,
                           "pool '%s' is defined in the file of sweep '%s': remove it "
                           "there with winnow edit, or use winnow pool stop %s",
                           ev->name, engine_sweep(engine, pool->sweep)->spec->name,
                           ev->name);
        }
        AUTO_FREE char *text = mem_strdup(pool->text);
        struct rec_pool changed = { .pool = pool->key,
                                    .text = text,
                                    .stopped = ev->verb != POOL_VERB_START,
                                    .leaving = ev->verb == POOL_VERB_REMOVE,
                                    .holder = pool->holder };
        emit_pool(engine, effects, &changed, pool->sweep, ev->cause);
        found = true;
    }
    return found ? ERR_OK : no_such_pool(engine, ev->name, err);
}

bool engine_pool_serves(const struct engine *engine,
                        const struct pool *pool,
                        uint32_t sweep)
{
    return (pool->sweep == 0
            || pool->sweep == sweep_representative(engine_sweep(engine, sweep))->key)
           && holder_group(engine, pool->holder) == engine_sweep(engine, sweep)->group;
}

bool holder_has_pool(const struct engine *engine,
                     uint64_t holder,
                     const struct pool *pool)
{
    size_t pos = 0;
    void *item = NULL;
    bool has = holder_group(engine, pool->holder) == holder_group(engine, holder);
    while (!has && holder != 0 && map_u64_next(&engine->sweeps, &pos, NULL, &item)) {
        const struct sweep *sweep = item;
        has = sweep->holder == holder && sweep_own_holder(sweep) == pool->holder;
    }
    return has;
}

void engine_remove_pools(struct engine *engine,
                         uint64_t holder,
                         struct effects *effects)
{
    for (size_t i = engine->pools.list.len; i-- > 0;) {
        const struct pool *pool = engine->pools.list.ptr[i];
        if (!pool->leaving && holder_has_pool(engine, holder, pool)) {
            AUTO_FREE char *text = mem_strdup(pool->text);
            struct rec_pool leaves = {
                .pool = pool->key, .text = text, .leaving = true, .holder = holder
            };
            emit_pool(engine, effects, &leaves, pool->sweep, "all are given up");
            engine->pools_looked = false;
        }
    }
}

/* Records the end of the job that this coordinator is leaving; no poll shows it. */
static void
end_own_job(struct engine *engine, const char *name, struct effects *effects)
{
    struct pool *pool = NULL;
    const struct pool_job *job =
        pools_job(&engine->pools, pool_job_number(name, engine->home_id), &pool);
    if (job != NULL) {
        struct rec_job ended = { .pool = pool->key,
                                 .job = job->number,
                                 .state = JOB_ENDED,
                                 .spoke = job->spoke,
                                 .size = job->size };
        emit_job(engine, effects, &ended, "ended");
    }
}

void engine_on_pool(struct engine *engine,
                    const struct event *event,
                    struct effects *effects)
{
    const struct ev_pool *ev = &event->as.pool;
    struct err err = {};
    enum err_code code = ERR_OK;
    AUTO_JSON json_t *response = json_object();
    engine->pools_looked = false;
    if (ev->verb == POOL_VERB_JOB_ENDS) {
        end_own_job(engine, ev->name, effects);
    } else if (ev->verb == POOL_VERB_ADD) {
        code = add_pool(engine, ev, response, effects, &err);
    } else {
        code = change_pools(engine, ev, effects, &err);
    }
    engine_reply(effects, event->token, code,
                 code == ERR_OK ? json_dump_line(response) : mem_strdup(err.msg));
}
