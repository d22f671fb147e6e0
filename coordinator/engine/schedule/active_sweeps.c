/* SPDX-License-Identifier: Apache-2.0 */
/* active_sweeps.c – keeps a small snapshot of each active sweep for the scheduler.
 *
 * A step usually changes one sweep, but thousands may be active. A step therefore
 * refreshes only the sweeps that were marked dirty by a record, by an agent that
 * connected or disconnected, or by the clock. For the others it uses their last
 * snapshot, and it never iterates over all of them: heaps keep the next candidates on
 * top.
 *
 * What a clean sweep can start depends only on the agents' free capacity, which is the
 * same for all sweeps with the same resource needs. Capacity is therefore counted once
 * for each kind of needs, and each kind has its own heaps. Sweeps for which some agent
 * is an exception are `odd`, and are evaluated individually.
 *
 * The next sweep is chosen by fair-share accounts of time (core/fair_share.h), which
 * grow while slots are held. A heap key dates from the last refresh, so it is never too
 * high; only the top key is recomputed, until it stays on top. Kinds of needs are also
 * split by whatever makes these keys comparable.
 *
 * The cells of a matrix have one account together, and kinds of needs of their own, in
 * which the cell that has begun the smallest part of its runs is on top. */
#include "coordinator/engine/schedule/schedule.h"

#include <math.h>

#include "base/base.h"
#include "base/minmax.h"
#include "base/sort.h"
#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/cells.h"
#include "coordinator/engine/engine_model.h"
#include "coordinator/engine/trials/trials.h"

/* The sweep has not been refreshed since engine->needs was cleared. */
#define NEEDS_NONE UINT32_MAX
/* A cell without a limit on trials advances as if it had this one. */
#define NOMINAL_TRIALS 100
/* The key of a cell that has begun all its runs. */
#define PROGRESS_FULL 1e9

/* ---- active sweeps ---- */

static bool is_active(const struct engine *engine, const struct sweep *sweep)
{
    return sweep->at < engine->active.len && engine->active.ptr[sweep->at] == sweep;
}

static void place(struct engine *engine, size_t at, struct sweep *sweep)
{
    engine->active.ptr[at] = sweep;
    sweep->at = at;
}

static void count(struct engine *engine, const struct sweep_snapshot *at, uint32_t one)
{
    const struct sweep *sweep = engine->active.ptr[at - engine->snapshots.ptr];
    sweep->user->load += at->load * one;
    sweep->share->load += at->load * one;
    engine->with_pools += at->has_pools ? one : 0;
    engine->works += at->works ? one : 0;
    engine->keeps += at->keeps ? one : 0;
    if (at->needs != NEEDS_NONE && at->occupying > 0) {
        engine->needs.ptr[at->needs].busy += one;
    }
}

void sweep_activate(struct engine *engine, struct sweep *sweep)
{
    struct sweep_snapshot none = { .needs = NEEDS_NONE };
    if (is_active(engine, sweep)) {
        return;
    }
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    vec_push(&engine->active, sweep);
    vec_push(&engine->snapshots, none);
    size_t at = engine->active.len - 1;
    for (; at > 0 && engine->active.ptr[at - 1]->key > sweep->key; at--) {
        place(engine, at, engine->active.ptr[at - 1]);
        engine->snapshots.ptr[at] = engine->snapshots.ptr[at - 1];
    }
    place(engine, at, sweep);
    engine->snapshots.ptr[at] = none;
    if (!sweep->share->is_in_line) {
        sweep->share->account.weight = sweep->spec->run.weight;
    }
    if (sweep->server != NULL) {
        vec_push(&engine->servers, sweep->key);
    }
    sweep_mark_dirty(engine, sweep);
}

static void put(struct heap *heap, struct heap_node *node, bool in, int64_t key)
{
    if (in) {
        heap_update(heap, node, key);
    } else if (heap_node_is_queued(node)) {
        heap_remove(heap, node);
    }
}

/* Charges the sweep's account, and removes it from the scheduler's queues. */
static void leave_peers(struct engine *engine, struct sweep *sweep)
{
    const struct sweep_snapshot *at = &engine->snapshots.ptr[sweep->at];
    struct slot_share *share = sweep->share;
    fair_share_charge(&share->account, share->load, engine->now.ns);
    if (share->is_in_line) {
        fair_queue_leave(&engine->needs.ptr[share->needs].line, &share->account,
                         share->load);
    }
    share->is_in_line = false;
    share->waiting -= sweep->waits ? 1 : 0;
    sweep->waits = false;
    if (heap_node_is_queued(&sweep->gives_node)) {
        heap_remove(&engine->needs.ptr[at->needs].gives, &sweep->gives_node);
    }
    if (heap_node_is_queued(&sweep->asks_node)) {
        heap_remove(&engine->needs.ptr[at->needs].asks, &sweep->asks_node);
    }
    if (heap_node_is_queued(&sweep->short_node)) {
        heap_remove(&engine->needs.ptr[at->needs].shorts, &sweep->short_node);
    }
    if (list_node_is_linked(&sweep->odd_node)) {
        list_remove(&engine->odd, &sweep->odd_node);
    }
}

static void deactivate(struct engine *engine, struct sweep *sweep)
{
    leave_peers(engine, sweep);
    count(engine, &engine->snapshots.ptr[sweep->at], UINT32_MAX); /* minus one */
    sweep->share->account.waits = sweep->share->waiting > 0;
    put(&engine->due, &sweep->due_node, false, 0);
    put(&engine->time_ends, &sweep->ends_node, false, 0);
    room_release(sweep);
    for (size_t i = 0; i < engine->servers.len; i++) {
        if (engine->servers.ptr[i] == sweep->key) {
            vec_remove_at(&engine->servers, i);
            break;
        }
    }
}

void engine_drop_ended(struct engine *engine)
{
    size_t kept = 0;
    for (size_t i = 0; i < engine->active.len; i++) {
        struct sweep *sweep = engine->active.ptr[i];
        if (!sweep_state_is_final(sweep->state) || sweep->live > 0
            || sweep_registers(sweep)) {
            engine->snapshots.ptr[kept] = engine->snapshots.ptr[i];
            place(engine, kept++, sweep);
        } else {
            deactivate(engine, sweep);
        }
    }
    engine->active.len = kept;
    engine->snapshots.len = kept;
    kept = 0;
    for (size_t i = 0; i < engine->dirty.len; i++) {
        if (is_active(engine, engine_sweep(engine, engine->dirty.ptr[i]))) {
            engine->dirty.ptr[kept++] = engine->dirty.ptr[i];
        }
    }
    engine->dirty.len = kept;
}

/* ---- dirty sweeps ---- */

void sweep_mark_dirty(struct engine *engine, const struct sweep *sweep)
{
    if (!is_active(engine, sweep) || engine->snapshots.ptr[sweep->at].dirty) {
        return;
    }
    engine->snapshots.ptr[sweep->at].dirty = true;
    /* In order of creation, regardless of why they are dirty. */
    size_t at = engine->dirty.len;
    vec_push(&engine->dirty, sweep->key);
    for (; at > 0 && engine->dirty.ptr[at - 1] > sweep->key; at--) {
        engine->dirty.ptr[at] = engine->dirty.ptr[at - 1];
    }
    engine->dirty.ptr[at] = sweep->key;
}

static void forget_needs(struct engine *engine)
{
    for (size_t i = 0; i < engine->needs.len; i++) {
        heap_fini(&engine->needs.ptr[i].gives);
        heap_fini(&engine->needs.ptr[i].asks);
        heap_fini(&engine->needs.ptr[i].shorts);
    }
    for (size_t i = 0; i < engine->snapshots.len; i++) {
        engine->snapshots.ptr[i].needs = NEEDS_NONE;
        engine->active.ptr[i]->share->is_in_line = false;
    }
    vec_reset(&engine->needs);
}

void snapshots_fini(struct engine *engine)
{
    forget_needs(engine);
    heap_fini(&engine->due);
    heap_fini(&engine->time_ends);
    vec_fini(&engine->needs);
    vec_fini(&engine->active);
    vec_fini(&engine->snapshots);
    vec_fini(&engine->dirty);
    vec_fini(&engine->servers);
    vec_fini(&engine->blocked);
    vec_fini(&engine->promises);
    vec_fini(&engine->prefetchers);
    vec_fini(&engine->late);
}

void engine_mark_all_dirty(struct engine *engine)
{
    forget_needs(engine); /* rebuilt on refresh, without unused kinds */
    for (size_t i = 0; i < engine->active.len; i++) {
        sweep_mark_dirty(engine, engine->active.ptr[i]);
    }
}

int64_t engine_next_due_ns(const struct engine *engine)
{
    const struct heap_node *due = heap_min(&engine->due);
    const struct heap_node *ends = heap_min(&engine->time_ends);
    int64_t due_ns = due != NULL ? due->key : INT64_MAX;
    if (ends != NULL) {
        int64_t at_ns = mono_add_ms(engine->now, ends->key - engine->wall.ms).ns;
        due_ns = MIN_OF(at_ns, due_ns);
    }
    return due_ns;
}

void engine_mark_due_dirty(struct engine *engine)
{
    struct heap_node *node = NULL;
    size_t pos = 0;
    while ((node = heap_next_below(&engine->due, &pos, engine->now.ns + 1)) != NULL) {
        sweep_mark_dirty(engine, container_of(node, struct sweep, due_node));
    }
    pos = 0;
    while ((node = heap_next_below(&engine->time_ends, &pos, engine->wall.ms + 1))
           != NULL) {
        sweep_mark_dirty(engine, container_of(node, struct sweep, ends_node));
    }
}

void engine_settle(struct engine *engine)
{
    engine_refresh_dirty(engine);
    for (size_t i = 0; i < engine->dirty.len; i++) {
        const struct sweep *sweep = engine_sweep(engine, engine->dirty.ptr[i]);
        engine->snapshots.ptr[sweep->at].dirty = false;
    }
    vec_reset(&engine->dirty);
}

/* ---- snapshots ---- */

static int64_t due_ns_of(const struct sweep *sweep)
{
    int64_t due_ns = INT64_MAX;
    struct mono at;
    const struct heap_node *held = heap_min(&sweep->holds);
    if (held != NULL) {
        due_ns = held->key;
    }
    if (sweep_limits_due(sweep, &at) && at.ns < due_ns) {
        due_ns = at.ns;
    }
    return due_ns;
}

/* When the time budget expires; INT64_MAX: there is none, or its clock is stopped. */
static int64_t sweep_ends_ms(const struct sweep *sweep)
{
    int64_t budget_ms = sweep->spec->budget.time_ms;
    return budget_ms > 0 && sweep->running_since_ms > 0
               ? sweep->running_since_ms + budget_ms - sweep->elapsed_ms
               : INT64_MAX;
}

/* Whether some agent is dedicated to, reserved for or unavailable to this sweep. */
static bool is_odd(const struct engine *engine, const struct sweep *sweep)
{
    return sweep->keeper != NULL || sweep->unprepared.len > 0
           || engine_has_on_demand(engine, sweep) || sweep->spec->secrets_len > 0
           || engine_has_own_agent(engine, sweep->user)
           || (sweep->group != 0 && sweep->matrix == NULL);
}

static const struct user *counted_user(const struct engine *engine,
                                       const struct sweep *sweep)
{
    return engine->user_slots > 0 ? sweep->user : NULL;
}

static bool is_of_kind(const struct engine *engine,
                       const struct needs *needs,
                       const struct sweep *sweep)
{
    return needs->runs == (sweep->spec->command != NULL)
           && needs->priority == sweep->spec->run.priority
           && needs->pace_s == fair_share_pace_s(&sweep->share->account)
           && needs->user == counted_user(engine, sweep)
           && needs->matrix == sweep->matrix
           && needs->packing == sweep_packing(sweep, sweep_next_needs(sweep))
           && (sweep->matrix == NULL || needs->group == sweep->group)
           && same_needs(&needs->next, sweep_next_needs(sweep))
           && same_needs(&needs->all, &sweep->spec->run.resources);
}

/* Index of the kind of needs that the sweep has; `hint` is where it was found last. */
static uint32_t
needs_of(struct engine *engine, const struct sweep *sweep, uint32_t hint)
{
    if (hint < engine->needs.len
        && is_of_kind(engine, &engine->needs.ptr[hint], sweep)) {
        return hint;
    }
    uint32_t i = 0;
    while (i < engine->needs.len && !is_of_kind(engine, &engine->needs.ptr[i], sweep)) {
        i++;
    }
    if (i == engine->needs.len) {
        struct needs needs = { .next = *sweep_next_needs(sweep),
                               .all = sweep->spec->run.resources,
                               .runs = sweep->spec->command != NULL,
                               .user = counted_user(engine, sweep),
                               .matrix = sweep->matrix,
                               .packing = sweep_packing(sweep, sweep_next_needs(sweep)),
                               .group = sweep->group,
                               .priority = sweep->spec->run.priority,
                               .pace_s = fair_share_pace_s(&sweep->share->account) };
        vec_push(&engine->needs, needs);
    }
    return i;
}

static void note_times(struct engine *engine, struct sweep *sweep)
{
    int64_t due_ns = due_ns_of(sweep);
    int64_t ends_ms = sweep_ends_ms(sweep);
    put(&engine->due, &sweep->due_node, due_ns < INT64_MAX, due_ns);
    /* An expired budget is handled in this step, so it is not queued again. */
    put(&engine->time_ends, &sweep->ends_node,
        ends_ms < INT64_MAX && ends_ms > engine->wall.ms, ends_ms);
}

/* ---- accounts ---- */

/* The combined queue of all sweeps with the same needs and priority. */
static struct fair_queue line_of(const struct engine *engine, const struct needs *like)
{
    struct fair_queue line = {};
    for (size_t i = 0; i < engine->needs.len; i++) {
        const struct needs *needs = &engine->needs.ptr[i];
        if (same_needs(&needs->next, &like->next) && needs->priority == like->priority
            && (needs->user == NULL || !needs->user->full)) {
            fair_queue_add(&line, &needs->line, engine->now.ns);
            line.used +=
                needs->user != NULL ? needs->user->shift * needs->line.weight : 0;
        }
    }
    return line;
}

/* The starting usage at which an account has neither credit nor debt. */
static double level_of(struct engine *engine, const struct needs *needs)
{
    struct fair_queue line = line_of(engine, needs);
    double level = fair_queue_level(&line);
    engine->level = MAX_OF(level, engine->level);
    return line.len > 0 ? level : engine->level;
}

/* A user who was at the slot limit earns no credit for what others received
 * meanwhile. */
static void refresh_users(struct engine *engine)
{
    for (size_t i = 0; engine->user_slots > 0 && i < engine->users.len; i++) {
        struct user *user = engine->users.ptr[i];
        struct fair_queue line = {};
        bool full = user_slots_left(engine, user) == 0;
        for (size_t k = 0; user->full && !full && k < engine->needs.len; k++) {
            if (engine->needs.ptr[k].user == user) {
                fair_queue_add(&line, &engine->needs.ptr[k].line, engine->now.ns);
            }
        }
        double lacks = engine->level - fair_queue_level(&line) - user->shift;
        user->shift += line.len > 0 && lacks > 0 ? lacks : 0;
        user->full = full;
    }
}

/* Slots per unit of weight that the waiting sweeps of this priority hold. */
static double share_among(const struct engine *engine, int32_t priority)
{
    struct fair_queue line = {};
    for (size_t i = 0; i < engine->needs.len; i++) {
        const struct needs *needs = &engine->needs.ptr[i];
        if (needs->priority == priority) {
            fair_queue_add(&line, &needs->line, engine->now.ns);
        }
    }
    return fair_queue_share(&line);
}

/* A sweep earns no credit for the time in which it was not waiting for a slot. */
static void stand_in_line(struct engine *engine, struct sweep *sweep, bool waits)
{
    struct needs *needs = &engine->needs.ptr[engine->snapshots.ptr[sweep->at].needs];
    struct slot_share *share = sweep->share;
    struct fair_share *account = &share->account;
    sweep->waits = waits;
    share->waiting += waits ? 1 : 0;
    share->is_in_line = share->waiting > 0;
    share->needs = engine->snapshots.ptr[sweep->at].needs;
    if (share->is_in_line && !account->waits) {
        double level = level_of(engine, needs) - sweep->user->shift;
        account->used = MAX_OF(account->used, level);
    }
    account->waits = share->is_in_line;
    if (share->is_in_line) {
        fair_queue_join(&needs->line, account, share->load);
    }
}

/* ---- refreshing ---- */

/* Adds the sweep to the queues. has: trials are ready; wants: it may create more. */
static void join_peers(struct engine *engine, struct sweep *sweep, bool has, bool wants)
{
    const struct sweep_snapshot *at = &engine->snapshots.ptr[sweep->at];
    struct needs *needs = &engine->needs.ptr[at->needs];
    bool may_begin = sweep_below_parallel(sweep);
    bool may_ask = !sweep->suggesting || sweep_enqueued_left(sweep) > 0;
    stand_in_line(engine, sweep, may_begin && (has || wants));
    if (at->odd) {
        list_add_tail(&engine->odd, &sweep->odd_node);
    } else {
        needs->like = sweep->key;
    }
    if (sweep->waits && !at->blocked && !at->odd) {
        heap_push(&needs->gives, &sweep->gives_node, sweep_turn_key(engine, sweep));
    }
    if (sweep->is_short && !at->odd) {
        heap_push(&needs->shorts, &sweep->short_node, sweep->short_until.ns);
    }
    if (wants && may_begin && may_ask && !at->odd) {
        heap_push(&needs->asks, &sweep->asks_node,
                  (int64_t)sweep->queue.len - (int64_t)sweep->waiting);
    }
}

/* Updates the sweep's kind of needs. If it now needs different resources, it loses its
 * fair-share credit. */
static void find_needs(struct engine *engine, struct sweep *sweep)
{
    struct sweep_snapshot *at = &engine->snapshots.ptr[sweep->at];
    uint32_t before = at->needs;
    at->needs = needs_of(engine, sweep, before);
    if (before != NEEDS_NONE
        && !same_needs(&engine->needs.ptr[before].next,
                       &engine->needs.ptr[at->needs].next)) {
        sweep->share->account.waits = false;
    }
}

void sweep_refresh(struct engine *engine, struct sweep *sweep)
{
    struct sweep_snapshot *at = &engine->snapshots.ptr[sweep->at];
    leave_peers(engine, sweep);
    count(engine, at, UINT32_MAX); /* minus one */
    bool may_run = sweep_may_run(engine, sweep);
    bool has = may_run && (!list_is_empty(&sweep->queue) || sweep_goes_on(sweep));
    bool wants = may_run && sweep_wants(engine, sweep) > 0;
    sweep->share->account.weight = sweep->spec->run.weight;
    at->occupying = sweep->occupying;
    at->load = sweep->load;
    at->works = has || wants;
    at->has_pools = sweep->spec->pools_len > 0;
    at->odd = is_odd(engine, sweep);
    at->keeps = sweep->keeper != NULL || sweep->is_short;
    find_needs(engine, sweep);
    engine->worker = at->works ? sweep->key : engine->worker;
    count(engine, at, 1);
    note_times(engine, sweep);
    join_peers(engine, sweep, has, wants);
}

void engine_refresh_dirty(struct engine *engine)
{
    for (size_t i = 0; i < engine->dirty.len; i++) {
        sweep_refresh(engine, engine_sweep(engine, engine->dirty.ptr[i]));
    }
}

/* ---- capacity ---- */

static bool stands_for(const struct engine *engine, size_t at, uint32_t kind)
{
    const struct sweep_snapshot *sweep_snapshot = &engine->snapshots.ptr[at];
    return sweep_snapshot->needs == kind && !sweep_snapshot->odd;
}

const struct sweep *engine_sweep_like(struct engine *engine, uint32_t kind)
{
    struct needs *needs = &engine->needs.ptr[kind];
    const struct sweep *like = engine_sweep(engine, needs->like);
    if (needs->like == 0) {
        return NULL;
    }
    if (like != NULL && is_active(engine, like) && stands_for(engine, like->at, kind)) {
        return like;
    }
    size_t i = 0;
    while (i < engine->active.len && !stands_for(engine, i, kind)) {
        i++;
    }
    like = i < engine->active.len ? engine->active.ptr[i] : NULL;
    needs->like = like != NULL ? like->key : 0;
    return like;
}

bool engine_count_capacity(struct engine *engine)
{
    bool any = false;
    refresh_users(engine);
    for (uint32_t i = 0; i < engine->needs.len; i++) {
        struct needs *needs = &engine->needs.ptr[i];
        bool full = needs->user != NULL && needs->user->full;
        const struct sweep *like = full ? NULL : engine_sweep_like(engine, i);
        needs->room = like != NULL ? engine_room(engine, like) : 0;
        any = any || engine->needs.ptr[i].room > 0;
    }
    return any;
}

/* ---- choosing the next sweep ---- */

static int64_t share_key(const struct engine *engine, const struct slot_share *share)
{
    return fair_share_key(&share->account, share->load, engine->now.ns);
}

static int64_t progress_key(const struct sweep *cell)
{
    uint64_t trials = sweep_total(cell);
    uint32_t repeats = cell->spec->repeats.most;
    double runs =
        (double)(trials > 0 ? trials : NOMINAL_TRIALS) * (repeats > 0 ? repeats : 1);
    return (int64_t)ceil(PROGRESS_FULL * (cell->runs_begun + cell->promised) / runs);
}

int64_t sweep_turn_key(const struct engine *engine, const struct sweep *sweep)
{
    return sweep->matrix != NULL ? progress_key(sweep)
                                 : share_key(engine, sweep->share);
}

/* For sweeps whose accounts are level, as those of one matrix always are. */
static bool goes_before(const struct sweep *a, const struct sweep *b)
{
    if (a->share != b->share) {
        return sweep_representative(a)->key < sweep_representative(b)->key;
    }
    return progress_key(a) != progress_key(b) ? progress_key(a) < progress_key(b)
                                              : a->key < b->key;
}

bool cell_is_ahead(const struct engine *engine, const struct sweep *cell)
{
    const struct heap_node *first =
        heap_min(&engine->needs.ptr[engine->snapshots.ptr[cell->at].needs].gives);
    return first != NULL && first->key < progress_key(cell);
}

void engine_consider(const struct engine *engine,
                     const struct sweep *sweep,
                     struct chance *best)
{
    struct chance chance = { .sweep = sweep, .priority = sweep->spec->run.priority };
    bool same = best->sweep != NULL && best->priority == chance.priority;
    if (user_slots_left(engine, sweep->user) == 0
        || (best->sweep != NULL && best->priority > chance.priority)) {
        return;
    }
    chance.share = same ? best->share : share_among(engine, chance.priority);
    chance.key = share_key(engine, sweep->share)
                 + (int64_t)(sweep->user->shift * (double)MS_PER_S)
                 - fair_share_key_offset(fair_share_pace_s(&sweep->share->account),
                                         chance.share);
    if (!same || chance.key < best->key
        || (chance.key == best->key && goes_before(sweep, best->sweep))) {
        *best = chance;
    }
}

/* The next sweep with these needs; recomputes stale keys at the top of the heap. */
static const struct sweep *first_of(struct engine *engine, struct needs *needs)
{
    struct heap_node *node = heap_min(&needs->gives);
    while (node != NULL) {
        const struct sweep *sweep = container_of(node, struct sweep, gives_node);
        int64_t key = sweep_turn_key(engine, sweep);
        if (key <= node->key) {
            return sweep;
        }
        heap_update(&needs->gives, node, key);
        node = heap_min(&needs->gives);
    }
    return NULL;
}

struct sweep *engine_neediest(struct engine *engine)
{
    struct chance best = {};
    for (size_t i = 0; i < engine->needs.len; i++) {
        struct needs *needs = &engine->needs.ptr[i];
        const struct sweep *first = needs->room > 0 ? first_of(engine, needs) : NULL;
        if (first != NULL) {
            engine_consider(engine, first, &best);
        }
    }
    LIST_FOREACH (node, &engine->odd) {
        const struct sweep *sweep = container_of(node, struct sweep, odd_node);
        if (sweep->waits && !engine->snapshots.ptr[sweep->at].blocked) {
            engine_consider(engine, sweep, &best);
        }
    }
    if (best.sweep == NULL) {
        return NULL;
    }
    /* Updates engine->level, which is used when no sweep is waiting. */
    (void)level_of(engine,
                   &engine->needs.ptr[engine->snapshots.ptr[best.sweep->at].needs]);
    return engine_sweep(engine, best.sweep->key);
}

struct sweep *engine_worker(struct engine *engine)
{
    struct sweep *sweep = engine_sweep(engine, engine->worker);
    if (engine->works != 1) {
        return NULL;
    }
    if (sweep == NULL || !is_active(engine, sweep)
        || !engine->snapshots.ptr[sweep->at].works) {
        size_t i = 0;
        while (!engine->snapshots.ptr[i].works) {
            i++;
        }
        sweep = engine->active.ptr[i];
        engine->worker = sweep->key;
    }
    return sweep;
}

void engine_find_wanting(const struct engine *engine, bool asking, sweep_keys *out)
{
    size_t dirty = engine->dirty.len;
    for (size_t i = 0; i < dirty; i++) {
        vec_push(out, engine->dirty.ptr[i]);
    }
    LIST_FOREACH (node, &engine->odd) {
        vec_push(out, container_of(node, struct sweep, odd_node)->key);
    }
    for (size_t i = 0; asking && i < engine->needs.len; i++) {
        const struct needs *needs = &engine->needs.ptr[i];
        struct heap_node *node = NULL;
        size_t pos = 0;
        int64_t room = needs->room < INT64_MAX ? (int64_t)needs->room : INT64_MAX;
        while ((node = heap_next_below(&needs->asks, &pos, room)) != NULL) {
            vec_push(out, container_of(node, struct sweep, asks_node)->key);
        }
    }
    if (out->len > dirty) {
        sort_u32(out->ptr, out->len);
    }
}
