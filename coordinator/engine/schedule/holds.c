/* SPDX-License-Identifier: Apache-2.0 */
/* holds.c – decides which command holds each sweep, and so where its trials may run.
 *
 * Holds are not recorded: each ends with its connection, and the command repeats it to
 * the next coordinator. Until then its sweeps start no trials. */
#include "coordinator/engine/schedule/schedule.h"

#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/cells.h"

uint64_t holder_id(const char *name)
{
    return str_hash64(str_from(name)) | 1;
}

uint64_t engine_primary(const struct engine *engine)
{
    return engine->primary;
}

uint64_t holder_group(const struct engine *engine, uint64_t holder)
{
    return holder == engine->primary ? 0 : holder;
}

bool holder_find(const struct engine *engine, uint64_t holder, struct ev_hold *out)
{
    bool found = false;
    *out = (struct ev_hold){ .holder = holder };
    for (size_t i = 0; i < engine->holders.len; i++) {
        const struct ev_hold *hold = &engine->holders.ptr[i].hold;
        if (hold->holder == holder) {
            out->is_draining = hold->is_draining && (!found || out->is_draining);
            out->cancels_jobs = hold->cancels_jobs && (!found || out->cancels_jobs);
            out->is_unattended = hold->is_unattended || out->is_unattended;
            found = true;
        }
    }
    return found || (holder == 0 && !engine->is_on_demand);
}

void agent_find_group(const struct engine *engine, struct agent *agent)
{
    struct pool *pool = NULL;
    if (pools_job(&engine->pools, agent->job, &pool) != NULL) {
        agent->holder = pool->holder;
    }
    agent->group = holder_group(engine, agent->holder);
}

/* ---- sweeps ---- */

uint64_t sweep_own_holder(const struct sweep *sweep)
{
    return holder_id(sweep->matrix != NULL ? sweep->matrix->id.hex : sweep->run_id.hex);
}

static bool has_holder(const struct engine *engine, const struct sweep *sweep)
{
    struct ev_hold unused;
    return holder_find(engine, sweep->holder, &unused);
}

static bool is_held_by_command(const struct engine *engine, const struct sweep *sweep)
{
    return sweep->holder != 0 && !sweep->is_adopted && has_holder(engine, sweep);
}

static void
set_holder(struct engine *engine, struct sweep *sweep, uint64_t holder, bool adopts)
{
    if (sweep->holder != holder) {
        sweep_mark_dirty(engine, sweep);
    }
    sweep->holder = holder;
    sweep->is_adopted = adopts;
}

static void give_sweep(struct engine *engine, struct sweep *sweep, uint64_t holder)
{
    if (!is_held_by_command(engine, sweep)) {
        set_holder(engine, sweep, holder, false);
    }
}

/* The trials of a study are run by its clients, which hold it themselves. */
static void adopt_sweep(struct engine *engine, struct sweep *sweep, uint64_t holder)
{
    if (!has_holder(engine, sweep) && sweep->spec->command != NULL) {
        set_holder(engine, sweep, holder, true);
    }
}

void engine_reserve(struct engine *engine, uint32_t sweep)
{
    struct sweep *found = engine_sweep(engine, sweep);
    found->holder = sweep_own_holder(found);
}

void sweep_reserve(struct engine *engine, struct sweep *sweep)
{
    give_sweep(engine, sweep, sweep_own_holder(sweep));
}

void sweep_hold_submitted(struct engine *engine,
                          struct sweep *sweep,
                          const struct ev_submit *submit)
{
    if (submit->reserve || submit->holder != 0) {
        give_sweep(engine, sweep,
                   submit->reserve ? sweep_own_holder(sweep) : submit->holder);
    } else if (!is_held_by_command(engine, sweep) && sweep->spec->command != NULL) {
        set_holder(engine, sweep, engine->primary, true);
    }
}

/* A command's environment may be wrong for another sweep, so the primary holder adopts
 * a sweep only at the request of a client that has no agents of its own. */
void sweep_hold_steered(struct engine *engine,
                        struct sweep *sweep,
                        const struct ev_steer *steer)
{
    enum steer_verb verb = steer->verb;
    bool adds_work = verb == STEER_RETRY || verb == STEER_ENQUEUE || verb == STEER_EDIT
                     || verb == STEER_CONFIRM || verb == STEER_EXCLUDE;
    if (verb == STEER_RESUME && steer->reserve) {
        sweep_reserve(engine, sweep);
    } else if (verb == STEER_RESUME
               || (adds_work && !engine->is_on_demand
                   && sweep_state_is_final(sweep->state))) {
        adopt_sweep(engine, sweep, engine->primary);
    }
}

void sweep_reconcile_hold(struct engine *engine,
                          struct sweep *sweep,
                          struct effects *effects)
{
    struct ev_hold hold;
    bool is_held = holder_find(engine, sweep->holder, &hold);
    sweep->group = holder_group(engine, sweep->holder);
    sweep->is_draining = hold.is_draining;
    if (sweep->is_unheld == is_held) {
        struct effect effect = { .kind = FX_HELD, .as.held = { sweep->key, is_held } };
        sweep->is_unheld = !is_held;
        vec_push(&effects->list, effect);
    }
    if (sweep->state == SWEEP_RUNNING && is_held != (sweep->running_since_ms > 0)
        && (is_held || sweep->spec->budget.time_ms > 0)) {
        struct record record = { .kind = REC_SESSION,
                                 .key.sweep = sweep->key,
                                 .as.session = { .continues = true,
                                                 .is_held = is_held } };
        engine_emit(engine, effects, &record);
    }
}

/* ---- holders ---- */

static uint64_t choose_primary(const struct engine *engine)
{
    for (size_t i = 0; i < engine->holders.len && engine->is_on_demand; i++) {
        if (engine->holders.ptr[i].hold.is_primary) {
            return engine->holders.ptr[i].hold.holder;
        }
    }
    return 0;
}

static void holders_changed(struct engine *engine)
{
    size_t pos = 0;
    void *agent = NULL;
    engine->primary = choose_primary(engine);
    while (map_u64_next(&engine->peers, &pos, NULL, &agent)) {
        agent_find_group(engine, agent);
        agent_reindex(agent);
    }
    engine->pools_looked = false;
    engine_mark_all_dirty(engine);
}

enum err_code engine_check_hold(const struct engine *engine,
                                const struct ev_hold *hold,
                                struct err *err)
{
    bool is_taken = false;
    for (size_t i = 0; i < engine->holders.len; i++) {
        const struct ev_hold *other = &engine->holders.ptr[i].hold;
        is_taken = is_taken
                   || (other->holder == hold->holder && other->command != hold->command
                       && !(other->is_shared && hold->is_shared));
    }
    /* Commands share a matrix: each waits for the cells that another one holds. */
    for (size_t i = 0; i < hold->sweeps_len - hold->adopted_len; i++) {
        const struct sweep *sweep = engine_sweep(engine, hold->sweeps[i]);
        is_taken =
            is_taken
            || (!hold->is_shared && sweep->matrix == NULL
                && sweep->holder != hold->holder && is_held_by_command(engine, sweep));
    }
    return is_taken ? err_set(err, ERR_EXISTS,
                              "the sweep is already running in another process: watch "
                              "it with winnow top, or start another with --new")
                    : ERR_OK;
}

static bool is_same_hold(const struct ev_hold *a, const struct ev_hold *b)
{
    return a->holder == b->holder && a->is_primary == b->is_primary
           && a->is_draining == b->is_draining && a->cancels_jobs == b->cancels_jobs;
}

/* A command that has reconnected replaces its earlier connection. */
static void register_holder(struct engine *engine, struct holder_link link)
{
    size_t at = 0;
    while (at < engine->holders.len
           && engine->holders.ptr[at].hold.command != link.hold.command) {
        at++;
    }
    if (at == engine->holders.len) {
        vec_push(&engine->holders, (struct holder_link){});
    }
    bool has_changed = !is_same_hold(&engine->holders.ptr[at].hold, &link.hold);
    link.hold.sweeps = NULL;
    engine->holders.ptr[at] = link;
    if (has_changed) {
        holders_changed(engine);
    }
}

void engine_on_hold(struct engine *engine,
                    const struct event *event,
                    struct effects *effects)
{
    const struct ev_hold *hold = &event->as.hold;
    struct ev_hold together;
    register_holder(engine, (struct holder_link){ event->peer, *hold });
    for (size_t i = 0; i < hold->sweeps_len; i++) {
        bool adopts = i >= hold->sweeps_len - hold->adopted_len;
        (adopts ? adopt_sweep : give_sweep)(
            engine, engine_sweep(engine, hold->sweeps[i]), hold->holder);
    }
    if (holder_find(engine, hold->holder, &together) && together.cancels_jobs) {
        engine_remove_pools(engine, hold->holder, effects);
    }
}

void engine_release(struct engine *engine, uint64_t peer)
{
    for (size_t i = engine->holders.len; i-- > 0;) {
        if (engine->holders.ptr[i].peer == peer) {
            vec_remove_at(&engine->holders, i);
            holders_changed(engine);
        }
    }
}

/* ---- status ---- */

struct holder_status engine_holder_status(const struct engine *engine, uint64_t holder)
{
    struct holder_status status = { .stuck = NULL };
    struct ev_hold hold;
    status.is_present = holder != 0 && holder_find(engine, holder, &hold);
    status.is_draining = status.is_present && hold.is_draining;
    bool may_bring_agent = false;
    size_t pos = 0;
    void *item = NULL;
    for (size_t i = 0; i < engine->active.len; i++) {
        const struct sweep *sweep = engine->active.ptr[i];
        status.live += sweep->holder == holder ? sweep->live : 0;
    }
    while (map_u64_next(&engine->peers, &pos, NULL, &item)) {
        const struct agent *agent = item;
        status.agents +=
            agent->only_sweep == 0 && agent->group == holder_group(engine, holder);
    }
    for (size_t i = 0; i < engine->pools.list.len; i++) {
        const struct pool *pool = engine->pools.list.ptr[i];
        if (!holder_has_pool(engine, holder, pool)) {
            continue;
        }
        status.jobs += pool->jobs.len;
        status.is_calling = status.is_calling || pool->busy;
        for (size_t k = 0; k < pool->jobs.len; k++) {
            status.pending_jobs += pool->jobs.ptr[k]->state == JOB_WAITS;
            status.unreachable_jobs += pool->jobs.ptr[k]->unreachable;
        }
        status.awaits_agent |= pool_awaits_agent(pool, engine->now);
        status.has_lost_agent |= pool_has_lost_agent(pool, engine->now);
        if (holder_group(engine, pool->holder) == holder_group(engine, holder)) {
            may_bring_agent = may_bring_agent || pool->stopped == NULL;
            status.stuck = pool->stopped;
        }
    }
    status.stuck = may_bring_agent || status.agents > 0 ? NULL : status.stuck;
    return status;
}

static bool has_shared_workers(const struct engine *engine)
{
    bool found = engine_holder_status(engine, 0).agents > 0;
    for (size_t i = 0; i < engine->pools.list.len; i++) {
        found = found || engine->pools.list.ptr[i]->holder == 0;
    }
    return found;
}

enum sweep_service engine_service(const struct engine *engine, uint32_t sweep)
{
    const struct sweep *found = engine_sweep(engine, sweep);
    if (found != NULL && is_held_by_command(engine, found)) {
        return SERVICE_COMMAND;
    }
    struct ev_hold hold;
    if (found != NULL && found->is_adopted && holder_find(engine, found->holder, &hold)
        && hold.is_unattended) { /* a detached command stays alive for adopted sweeps */
        return found->state == SWEEP_RUNNING ? SERVICE_ACTIVE : SERVICE_OFFERED;
    }
    if (engine->is_on_demand
        || (found != NULL && found->holder != 0
            && !sweep_state_is_final(found->state))) {
        return SERVICE_NONE;
    }
    if (!has_shared_workers(engine)) { /* a submitted sweep waits for them */
        return found != NULL && found->is_adopted ? SERVICE_OFFERED : SERVICE_NONE;
    }
    bool is_active = found != NULL && found->state == SWEEP_RUNNING
                     && (found->live > 0 || engine_holder_status(engine, 0).jobs > 0);
    return is_active ? SERVICE_ACTIVE : SERVICE_OFFERED;
}
