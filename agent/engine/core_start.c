/* SPDX-License-Identifier: Apache-2.0 */
/* core_start.c – which attempt starts when.
 *
 * Owns: what is known of sweeps' files, the queue, slots, prefetch and the places it
 * takes.
 * Knows: attempts by their states.
 * Does not know: how an attempt ends, nor processes.
 *
 * A prefetched attempt starts only in place of one of its sweep that ended here: when
 * one ends, or at once if the place of an ended one is still open, that is, its end is
 * not acknowledged, so that the coordinator cannot have given the place to anybody
 * else. With nothing at all running here it starts as well. */
#include "agent/engine/agent_core_internal.h"

#include "base/limits.h"
#include "core/gpu_share.h"

/* ---- lists ------------------------------------------------------------------------
 */

void queue_leave(struct agent_core *core, struct attempt *attempt)
{
    if (!list_node_is_linked(&attempt->queue_node)) {
        return;
    }
    if (attempt->prefetch) {
        struct sweep_info *sweep = sweep_get(core, attempt->key.sweep);
        list_remove(&sweep->prefetched, &attempt->queue_node);
        core->prefetched--;
    } else {
        list_remove(&core->queue, &attempt->queue_node);
    }
}

void place_shut(struct agent_core *core, struct attempt *attempt)
{
    if (list_node_is_linked(&attempt->place_node)) {
        list_remove(&sweep_get(core, attempt->key.sweep)->places, &attempt->place_node);
    }
}

/* ---- sweeps -----------------------------------------------------------------------
 */

struct sweep_info *sweep_get(struct agent_core *core, uint32_t sweep)
{
    struct sweep_info *info = map_u64_get(&core->sweeps, sweep);
    if (info == NULL) {
        info = mem_alloc(sizeof *info);
        list_init(&info->prefetched);
        list_init(&info->places);
        map_u64_set(&core->sweeps, sweep, info);
    }
    return info;
}

void sweeps_fini(struct agent_core *core)
{
    size_t pos = 0;
    void *value = NULL;
    while (map_u64_next(&core->sweeps, &pos, NULL, &value)) {
        struct sweep_info *info = value;
        for (size_t i = 0; i < info->revisions.len; i++) {
            mem_free(mem_take(&info->revisions.ptr[i].file.error));
        }
        vec_fini(&info->revisions);
        mem_free(info);
    }
    map_u64_fini(&core->sweeps);
}

struct sweep_revision *
sweep_revision(struct agent_core *core, uint32_t sweep, uint32_t revision)
{
    const struct sweep_info *info = sweep_get(core, sweep);
    for (size_t i = info->revisions.len; i > 0; i--) {
        if (info->revisions.ptr[i - 1].file.revision == revision) {
            return &info->revisions.ptr[i - 1];
        }
    }
    return NULL;
}

void on_sweep(struct agent_core *core, const struct agent_ev_sweep *ev)
{
    struct sweep_revision *revision = sweep_revision(core, ev->sweep, ev->revision);
    if (revision == NULL) {
        struct sweep_info *info = sweep_get(core, ev->sweep);
        vec_push(&info->revisions, ((struct sweep_revision){ .ready = false }));
        revision = &info->revisions.ptr[info->revisions.len - 1];
    }
    mem_free(mem_take(&revision->file.error));
    revision->file = *ev;
    revision->file.error = mem_strdup(ev->error);
}

/* ---- starting ---------------------------------------------------------------------
 */

void start_ask(struct agent_core *core, const struct attempt *attempt)
{
    struct agent_effect *effect = core_effect(core, AGENT_FX_START);
    effect->serial = attempt->serial;
    effect->key = attempt->key;
    effect->as.start =
        (struct agent_fx_start){ .run_id = attempt->run_id,
                                 .x = attempt->x,
                                 .x_len = attempt->x_len,
                                 .gpu_mask = attempt->gpu_mask,
                                 .cpus = attempt->cpus,
                                 .bound = attempt->is_bound ? &attempt->bound : NULL,
                                 .revision = attempt->revision,
                                 .grace_ms = attempt->grace_ms,
                                 .fresh = attempt->fresh,
                                 .may_download = attempt->may_download,
                                 .gap_step = attempt->gap_step,
                                 .member = attempt->member,
                                 .has_seed = attempt->has_seed,
                                 .seed = attempt->seed };
}

void attempt_launch(struct agent_core *core,
                    struct attempt *attempt,
                    const struct agent_ev_sweep *file)
{
    attempt->grace_ms = file->grace_ms;
    attempt->keeps_files = file->keeps_files;
    attempt->limit_ms = file->time_limit_ms;
    attempt->memory_bytes = file->resources.memory_bytes;
    attempt->launched = true;
    attempt_move(core, attempt, ATTEMPT_STARTING);
    cpus_take(core, attempt, file);
    start_ask(core, attempt);
}

static void attempt_start(struct agent_core *core, struct attempt *attempt)
{
    struct sweep_revision *revision =
        sweep_revision(core, attempt->key.sweep, attempt->revision);
    queue_leave(core, attempt);
    if (revision == NULL) {
        attempt_end_early(core, attempt, END_LOST, "no sweep file came before it");
    } else if (revision->file.error != NULL) {
        attempt_unprepared(core, revision, attempt, revision->file.error);
    } else if (revision->file.prepare && !revision->ready) {
        attempt_prepare(core, attempt);
    } else {
        attempt_launch(core, attempt, &revision->file);
    }
}

/* The oldest prefetched attempt of all sweeps, or NULL. */
static struct attempt *prefetched_oldest(struct agent_core *core)
{
    struct attempt *oldest = NULL;
    size_t pos = 0;
    void *value = NULL;
    while (map_u64_next(&core->sweeps, &pos, NULL, &value)) {
        struct sweep_info *sweep = value;
        struct list_node *node = list_first(&sweep->prefetched);
        if (node == NULL) {
            continue;
        }
        struct attempt *attempt = container_of(node, struct attempt, queue_node);
        if (oldest == NULL || attempt->serial < oldest->serial) {
            oldest = attempt;
        }
    }
    return oldest;
}

static uint32_t gpu_parts_of(struct agent_core *core, const struct attempt *attempt)
{
    const struct sweep_revision *revision =
        sweep_revision(core, attempt->key.sweep, attempt->revision);
    return gpu_parts(revision != NULL ? revision->file.resources.gpu_share : 0);
}

/* A device that was given to a new attempt may still be held by one that was given up
 * and is being stopped. An attempt with a share has only one device. */
static bool devices_have_room(struct agent_core *core, const struct attempt *attempt)
{
    uint64_t parts = gpu_parts_of(core, attempt);
    size_t pos = 0;
    void *value = NULL;
    while (map_u64_next(&core->by_serial, &pos, NULL, &value)) {
        const struct attempt *other = value;
        if (state_occupies(other->state)
            && (other->gpu_mask & attempt->gpu_mask) != 0) {
            parts += gpu_parts_of(core, other);
        }
    }
    return parts <= GPU_PARTS;
}

/* Two attempts of a trial would spoil each other's checkpoints: an older one that is
 * being stopped ends first. */
static bool waits_for_older(struct agent_core *core, const struct attempt *attempt)
{
    size_t pos = 0;
    void *value = NULL;
    const struct sweep_revision *revision =
        sweep_revision(core, attempt->key.sweep, attempt->revision);
    if (revision == NULL || !revision->file.checkpoints) {
        return false;
    }
    while (map_u64_next(&core->by_serial, &pos, NULL, &value)) {
        const struct attempt *other = value;
        if (state_occupies(other->state) && attempt_is_sibling(attempt, other)) {
            return true;
        }
    }
    return false;
}

static bool spans_machines(struct agent_core *core, const struct attempt *attempt)
{
    const struct sweep_revision *revision =
        sweep_revision(core, attempt->key.sweep, attempt->revision);
    return revision != NULL && revision->file.resources.nodes > 1;
}

/* One that spans machines is alone here, also beside those that were given up and are
 * being stopped. */
static bool waits_for_machines(struct agent_core *core, const struct attempt *attempt)
{
    size_t pos = 0;
    void *value = NULL;
    if (core->config.nodes <= 1 || core->occupied == 0) {
        return false;
    }
    bool waits = spans_machines(core, attempt);
    while (!waits && map_u64_next(&core->by_serial, &pos, NULL, &value)) {
        const struct attempt *other = value;
        waits = state_occupies(other->state) && spans_machines(core, other);
    }
    return waits;
}

/* The first in the queue whose devices and whose folder are free, or NULL. */
static struct attempt *queue_startable(struct agent_core *core)
{
    LIST_FOREACH (node, &core->queue) {
        struct attempt *attempt = container_of(node, struct attempt, queue_node);
        bool devices = attempt->gpu_mask == 0 || devices_have_room(core, attempt);
        if (devices && !waits_for_older(core, attempt)
            && !waits_for_machines(core, attempt)) {
            return attempt;
        }
    }
    return NULL;
}

/* The oldest prefetched attempt of the sweep that may start, or NULL. */
static struct attempt *prefetched_startable(struct agent_core *core,
                                            const struct sweep_info *sweep)
{
    LIST_FOREACH (node, &sweep->prefetched) {
        struct attempt *attempt = container_of(node, struct attempt, queue_node);
        if (!waits_for_older(core, attempt)) {
            return attempt;
        }
    }
    return NULL;
}

/* The first queued worker of a model, or NULL. It needs no free slot, because the one
 * that it replaces serves until it is ready. */
static struct attempt *queued_worker(struct agent_core *core)
{
    LIST_FOREACH (node, &core->queue) {
        struct attempt *attempt = container_of(node, struct attempt, queue_node);
        const struct sweep_revision *revision =
            sweep_revision(core, attempt->key.sweep, attempt->revision);
        if (revision != NULL && revision->file.has_workers && attempt->gpu_mask == 0
            && !waits_for_machines(core, attempt)) {
            return attempt;
        }
    }
    return NULL;
}

/* Starts what may start. An attempt that cannot be started ends at once and leaves its
 * slot to the next. */
void start_due(struct agent_core *core)
{
    if (core->shutdown != SHUTDOWN_NOT) {
        return; /* what waits is ended one by one, and each gives way to the next */
    }
    while (core->occupied < core->config.slots && !list_is_empty(&core->queue)) {
        struct attempt *attempt = queue_startable(core);
        if (attempt == NULL) {
            break;
        }
        attempt_start(core, attempt);
    }
    for (struct attempt *worker; (worker = queued_worker(core)) != NULL;) {
        attempt_start(core, worker);
    }
    while (core->occupied == 0 && core->prefetched > 0) {
        attempt_start(core, prefetched_oldest(core));
    }
}

/* An attempt that ran has ended: its place goes to a prefetched one of its sweep. */
void place_hand_over(struct agent_core *core, struct attempt *attempt)
{
    struct sweep_info *sweep = sweep_get(core, attempt->key.sweep);
    struct attempt *next = NULL;
    while (core->shutdown == SHUTDOWN_NOT
           && (next = prefetched_startable(core, sweep)) != NULL) {
        size_t before = core->occupied;
        attempt_start(core, next);
        if (core->occupied > before) {
            return;
        }
    }
    list_add_tail(&sweep->places, &attempt->place_node);
}

static void assign_prefetched(struct agent_core *core, struct attempt *attempt)
{
    struct sweep_info *sweep = sweep_get(core, attempt->key.sweep);
    list_add_tail(&sweep->prefetched, &attempt->queue_node);
    core->prefetched++;
    struct list_node *node = list_first(&sweep->places);
    if (node != NULL && core->occupied < core->config.slots
        && !waits_for_older(core, attempt)) {
        struct attempt *ended = container_of(node, struct attempt, place_node);
        place_shut(core, ended);
        attempt_start(core, attempt);
    }
}

/* A newer attempt of the same trial: whatever is here of older ones was given up,
 * though no verdict said so (the last Hello was older than they are). */
static void supersede(struct agent_core *core, struct attempt_key key)
{
    while (--key.attempt > 0) {
        struct attempt *older = attempt_by_key(core, key);
        if (older != NULL) {
            attempt_stop(core, older, ATTEMPT_STOP_FENCED,
                         "a newer attempt took its place");
        }
    }
}

void on_assign(struct agent_core *core, const struct msg_assign *ev)
{
    uint64_t packed = 0;
    if (core->session != SESSION_READY) {
        return;
    }
    if (!core_key_pack(ev->key, &packed) || ev->x_len > PARAMS_MAX) {
        core_note(core, "assignment out of range ignored");
        return;
    }
    if (map_u64_has(&core->by_key, packed) || map_u64_has(&core->done, packed)) {
        return;
    }
    supersede(core, ev->key);
    struct attempt *attempt = attempt_create(core, ev->key);
    attempt->run_id = ev->run_id;
    attempt->x = mem_dup(ev->x, ev->x_len * sizeof *ev->x);
    attempt->x_len = ev->x_len;
    attempt->gpu_mask = ev->gpu_mask;
    attempt->gpu_level = ev->gpu_level;
    attempt->prefetch = ev->prefetch;
    attempt->fresh = ev->fresh;
    attempt->may_download = ev->may_download;
    attempt->gap_step = ev->gap_step;
    attempt->member = ev->member;
    attempt->has_seed = ev->has_seed;
    attempt->seed = ev->seed;
    attempt->revision = ev->revision;
    if (core->shutdown != SHUTDOWN_NOT) {
        attempt_end_early(core, attempt, END_PREEMPTED,
                          "the agent shut down before it started");
    } else if (ev->prefetch) {
        assign_prefetched(core, attempt);
    } else {
        list_add_tail(&core->queue, &attempt->queue_node);
    }
    start_due(core);
}
