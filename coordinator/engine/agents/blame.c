/* SPDX-License-Identifier: Apache-2.0 */
/* blame.c – finds out whether a trial or its node caused a failure, by running the
 * trial on a second node.
 *
 * The trial stays failed until a slot is free there, so nothing has to be undone if no
 * second node turns up. Meanwhile it does not pause its sweep, and the sweep does not
 * end, unless the job for that node takes too long to start. A node with many such
 * failures is suspected, and gets no new trials until the result is known. None of this
 * is recorded: each review derives it from the failures.
 */
#include "coordinator/engine/agents/agents.h"

#include "base/base.h"
#include "base/minmax.h"
#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/engine_sweep.h"
#include "coordinator/engine/schedule/schedule.h"
#include "coordinator/engine/trials/trials.h"

/* The time that pools have to submit a job once a node is suspected. */
#define SUBMIT_WAIT_MS (4 * POOL_TICK_MS)
/* How long a pending job may keep a sweep from pausing or ending. */
#define JOB_WAIT_MS ((int64_t)60 * 60 * MS_PER_S)
/* Failures in a row until a node that has worked idles while a job is pending. Fewer
 * are usually bad points, which grids put side by side. */
#define IDLE_FAILURES 16u

enum order {
    BY_START, /* enough for a suspicion */
    BY_END    /* needed for a quarantine, which any success ends */
};

static size_t failures_in_a_row(const struct compute_node *node, enum order order)
{
    size_t count = 0;
    for (size_t i = 0; i < node->failures.len; i++) {
        const struct node_failure *failure = &node->failures.ptr[i];
        bool is_past =
            order == BY_START ? failure->is_cleared : failure->is_before_success;
        count += is_past || trial_ran_old_program(failure->trial) ? 0 : 1;
    }
    return count;
}

struct node_activity {
    bool is_proven; /* a trial has succeeded at one of its agents */
    size_t running;
    size_t replacements; /* those of them that took the slot of a failed trial */
};

static struct node_activity activity_of(const struct compute_node *node)
{
    struct node_activity activity = { .is_proven = false };
    for (size_t i = 0; i < node->agents.len; i++) {
        const struct agent *agent = node->agents.ptr[i];
        activity.is_proven |= agent->proven;
        activity.running += agent->used_slots;
        LIST_FOREACH (link, &agent->attempts) {
            const struct attempt *attempt =
                container_of(link, struct attempt, agent_node);
            activity.replacements +=
                attempt->follows_failure && !attempt->prefetch && !attempt->suspect;
        }
    }
    return activity;
}

/* Bad points fail long before good ones finish, so each running trial offsets one. On a
 * new node only its first trials do, or the sweep would pause before it is suspected.
 */
static size_t failure_limit(const struct compute_node *node)
{
    struct node_activity now = activity_of(node);
    size_t limit = now.is_proven
                       ? SUSPECT_FAILURES + now.running
                       : SUSPECT_FIRST_FAILURES + now.running - now.replacements;
    return min_u64(limit, NODE_FAILURES_MAX);
}

bool node_fails_often(const struct compute_node *node)
{
    return failures_in_a_row(node, BY_END) >= failure_limit(node);
}

/* ---- a second node ---- */

/* How much a failure on an agent would say about the trial. */
enum trust {
    TRUST_NONE,
    TRUST_FAILING,
    TRUST_UNTRIED,
    TRUST_PROVEN
};

struct target {
    enum trust trust;   /* the highest among the agents that could run the trial */
    struct agent *free; /* one of those with a free slot; NULL: none */
};

static struct target find_target(const struct engine *engine, const struct trial *trial)
{
    struct target best = { .trust = TRUST_NONE };
    for (size_t i = 0; i < engine->leases.len; i++) {
        struct agent *agent =
            container_of(engine->leases.nodes[i], struct agent, lease_node);
        enum trust trust = agent->proven                    ? TRUST_PROVEN
                           : agent->node->failures.len == 0 ? TRUST_UNTRIED
                                                            : TRUST_FAILING;
        if (trust < best.trust || agent->node == trial->failed_on
            || !agent_can_run(engine, agent, trial->sweep)) {
            continue;
        }
        if (trust > best.trust || best.free == NULL) {
            best.trust = trust;
            best.free = engine_may_assign(engine, trial, agent) ? agent : NULL;
        }
    }
    return best;
}

static bool has_results(const struct sweep *sweep)
{
    return sweep->counts[TRIAL_FINISHED] + sweep->counts[TRIAL_PRUNED] > 0;
}

static bool is_out_of_trials(const struct engine *engine, const struct sweep *sweep)
{
    return sweep->counts[TRIAL_QUEUED] == 0 && sweep_wants(engine, sweep) == 0;
}

static bool keeps_trying(const struct engine *engine,
                         const struct compute_node *node,
                         const struct sweep *sweep)
{
    return !node->is_faulty && has_results(sweep) && activity_of(node).is_proven
           && failures_in_a_row(node, BY_START) < IDLE_FAILURES
           && !is_out_of_trials(engine, sweep);
}

static bool job_is_expected(const struct engine *engine,
                            struct compute_node *node,
                            const struct sweep *sweep)
{
    for (size_t i = 0; !node->is_unavoidable && i < engine->pools.list.len; i++) {
        const struct pool *pool = engine->pools.list.ptr[i];
        if (pool->stopped != NULL || !engine_pool_serves(engine, pool, sweep->key)) {
            continue;
        }
        if (node->avoided_from == engine->pools.next_job
            && (pool_is_making_room(pool) || activity_of(node).running > 0
                || keeps_trying(engine, node, sweep))) {
            node->submit_by = mono_add_ms(engine->now, SUBMIT_WAIT_MS);
        }
        if (pool_has_pending_job(pool)
            || (node->avoided_from > 0 && mono_before(engine->now, node->submit_by))) {
            return true;
        }
    }
    return false;
}

/* ---- reviews ---- */

/* A single command may not be safe to repeat, and servers replace their workers. */
static bool may_move(const struct engine *engine, const struct node_failure *failure)
{
    const struct trial *trial = failure->trial;
    const struct sweep *sweep = trial->sweep;
    return trial->state == TRIAL_FAILED && trial->attempts == failure->attempt
           && trial->attempts < ATTEMPTS_MAX && trial->outside == 0
           && (trial->of == NULL || trial_awaits_runs(trial->of))
           && !trial_ran_old_program(trial) && !sweep->spec->once
           && sweep->server == NULL && sweep->spec->command != NULL
           && same_needs(&trial_file(trial)->spec->run.resources,
                         &sweep->spec->run.resources)
           && sweep_may_run(engine, sweep) && !sweep_is_over(engine, sweep, NULL);
}

/* Nothing shows yet that the program can run there at all, or its point is known to
 * work. */
static bool moves_at_once(const struct node_failure *failure)
{
    return !failure->has_reported
           && (!failure->agent->proven || !has_results(failure->trial->sweep)
               || failure->trial->of != NULL);
}

/* A small sweep has run out of trials before a new node could fail often. */
static bool has_failed_last_trials(const struct engine *engine,
                                   const struct compute_node *node)
{
    if (node->failures.len == 0) {
        return false;
    }
    const struct node_failure *last = &node->failures.ptr[node->failures.len - 1];
    const struct sweep *sweep = last->trial->sweep;
    struct node_activity now = activity_of(node);
    bool is_new = !now.is_proven || (!last->agent->proven && !has_results(sweep));
    return is_new && !last->is_before_success && now.running == 0
           && is_out_of_trials(engine, sweep);
}

void failure_set_wait(struct engine *engine,
                      struct node_failure *failure,
                      enum move_wait wait)
{
    if (wait != failure->wait) {
        struct sweep *sweep = failure->trial->sweep;
        uint32_t change =
            (uint32_t)((wait != MOVE_NONE) - (failure->wait != MOVE_NONE));
        sweep->moves_waiting += change;
        engine->moves_waiting += change;
        failure->wait = wait;
        failure->trial->awaits_move = wait != MOVE_NONE;
        sweep->has_failed_repeats |= failure->trial->of != NULL;
        sweep_mark_dirty(engine, sweep);
    }
}

/* `delayed` would have paused or ended without a pending job; NULL: no sweep. */
static void limit_wait(const struct engine *engine,
                       struct compute_node *node,
                       const struct sweep *delayed)
{
    if (delayed == NULL) {
        node->delay_ms = 0;
    } else if (node->delay_ms == 0) {
        bool has_worked = !delayed->is_pause_deferred && has_results(delayed);
        node->delay_ms = has_worked ? PROBE_INTERVAL_MS : JOB_WAIT_MS;
        node->give_up_at = mono_add_ms(engine->now, node->delay_ms);
    } else if (!mono_before(engine->now, node->give_up_at)) {
        node->is_unavoidable = true;
    }
}

/* Returns whether one of the node's failed trials runs, or will run, elsewhere. */
static bool review_failures(struct engine *engine, struct compute_node *node, bool all)
{
    const struct sweep *last = NULL;
    const struct sweep *delayed = NULL;
    enum move_wait wait = MOVE_NONE; /* of the trials of `last` */
    bool is_pending = false;
    node->awaits_job = false;
    for (size_t i = 0; i < node->failures.len; i++) {
        struct node_failure *failure = &node->failures.ptr[i];
        const struct trial *trial = failure->trial;
        bool moves = (all || failure->is_nodes_fault || moves_at_once(failure))
                     && may_move(engine, failure);
        if (moves && trial->sweep != last) {
            last = trial->sweep;
            wait = find_target(engine, trial).trust != TRUST_NONE ? MOVE_AWAITS_SLOT
                   : job_is_expected(engine, node, last)          ? MOVE_AWAITS_JOB
                                                                  : MOVE_NONE;
            node->awaits_job |=
                wait == MOVE_AWAITS_JOB && !keeps_trying(engine, node, last);
            if (wait == MOVE_AWAITS_JOB
                && (last->is_pause_deferred
                    || (last->live == 0 && is_out_of_trials(engine, last)))) {
                delayed = last;
            }
            node->is_unavoidable |= all && wait == MOVE_NONE;
        }
        failure_set_wait(engine, failure, moves ? wait : MOVE_NONE);
        is_pending = is_pending || failure->wait != MOVE_NONE
                     || (trial->live != NULL && trial->live->agent->node != node);
    }
    limit_wait(engine, node, delayed);
    return is_pending;
}

void node_review(struct engine *engine, struct compute_node *node)
{
    bool fails_often = node->is_faulty
                       || failures_in_a_row(node, BY_START) >= failure_limit(node)
                       || has_failed_last_trials(engine, node);
    if (!fails_often) {
        node->avoided_from = 0;
        node->is_unavoidable = node->is_unavoidable && node->failures.len > 0;
    } else if (node->avoided_from == 0) {
        node->avoided_from = engine->pools.next_job;
        node->submit_by = mono_add_ms(engine->now, SUBMIT_WAIT_MS);
    }
    bool is_suspected = review_failures(engine, node, fails_often) && fails_often;
    if (is_suspected != node->is_suspected) {
        node->is_suspected = is_suspected;
        for (size_t i = 0; i < node->agents.len; i++) {
            agent_reindex(node->agents.ptr[i]);
        }
        engine_mark_all_dirty(engine);
    }
}

void node_move_trials(struct engine *engine,
                      struct compute_node *node,
                      struct effects *effects)
{
    const struct sweep *full = NULL;
    for (size_t i = 0; i < node->failures.len; i++) {
        struct node_failure *failure = &node->failures.ptr[i];
        struct trial *trial = failure->trial;
        if (failure->wait != MOVE_AWAITS_SLOT || trial->sweep == full
            || !trial_is_in_budget(trial)) {
            continue;
        }
        engine_refresh_dirty(engine); /* for the slots that its user has */
        struct agent *agent = find_target(engine, trial).free;
        if (agent == NULL) {
            full = trial->sweep;
            continue;
        }
        AUTO_FREE char *cause =
            mem_printf("it failed on %s, which may be faulty", node->name);
        failure_set_wait(engine, failure, MOVE_NONE);
        engine_queue_again(engine, trial, false, cause, effects);
        engine_assign(engine, trial, agent, effects);
    }
}

const struct compute_node *sweep_only_node(const struct engine *engine,
                                           const struct sweep *sweep)
{
    LIST_FOREACH (link, &engine->watched) {
        const struct compute_node *node =
            container_of(link, struct compute_node, watched_node);
        if (sweep->moves_waiting > 0 && node->is_suspected && node->awaits_job) {
            return node;
        }
    }
    return NULL;
}

/* Of its agent or of its sweep. */
static bool is_among_first(const struct attempt *attempt)
{
    const struct trial *trial = attempt->trial;
    return !attempt->follows_failure
           || (attempt->number == 1
               && trial->number < trial->sweep->spec->budget.failures_first);
}

bool sweep_runs_first_trials(const struct engine *engine, const struct sweep *sweep)
{
    size_t agents = 0;
    bool has_pool = false;
    bool found = false;
    for (size_t i = 0; i < engine->leases.len; i++) {
        const struct agent *agent =
            container_of(engine->leases.nodes[i], struct agent, lease_node);
        if (agent->only_sweep == 0 && agent_is_eligible(agent, sweep)) {
            agents++;
            has_pool |= agent->job != 0;
        }
        LIST_FOREACH (link, &agent->attempts) {
            const struct attempt *attempt =
                container_of(link, struct attempt, agent_node);
            found = found
                    || (attempt->trial->sweep == sweep && !attempt->suspect
                        && is_among_first(attempt));
        }
    }
    return found && (agents > 1 || has_pool);
}

bool may_be_the_nodes_fault(const struct engine *engine, const struct trial *trial)
{
    return !trial->fails_anywhere
           && (trial->sweep->moves_waiting > 0
               || sweep_runs_first_trials(engine, trial->sweep));
}
