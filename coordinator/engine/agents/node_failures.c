/* SPDX-License-Identifier: Apache-2.0 */
/* node_failures.c – tracks which trials failed on each node, and how they ended
 * elsewhere. Called by apply.c, so it follows from the records; blame.c draws the
 * conclusions. */
#include "coordinator/engine/agents/agents.h"

#include "base/base.h"
#include "coordinator/engine/schedule/schedule.h"

enum outcome {
    OUTCOME_NONE, /* it was interrupted, which shows nothing */
    OUTCOME_SUCCESS,
    OUTCOME_FAILURE,    /* because of the trial or of the node */
    OUTCOME_OWN_FAILURE /* because of the trial */
};

bool ran_undisturbed(enum stop_reason stop)
{
    return stop == STOP_NONE || stop == STOP_RECALLED;
}

static enum outcome outcome_of(const struct attempt *attempt,
                               const struct rec_ended *ended)
{
    if (ended->end == END_PRUNED || ended->state == TRIAL_FINISHED
        || ended->state == TRIAL_RUNNING) {
        return OUTCOME_SUCCESS;
    }
    if (ended->unprepared || ended->log_actions != 0
        || !ran_undisturbed(attempt->stop)) {
        return OUTCOME_NONE;
    }
    if (ended->end == END_OOM || ended->end == END_TIMEOUT) {
        return OUTCOME_OWN_FAILURE;
    }
    return ended->end == END_FAILED || ended->end == END_EXITED ? OUTCOME_FAILURE
                                                                : OUTCOME_NONE;
}

/* ---- nodes ---- */

void node_watch(struct engine *engine, struct compute_node *node)
{
    if (!list_node_is_linked(&node->watched_node)) {
        list_add_tail(&engine->watched, &node->watched_node);
    }
    engine->review_at = engine->now;
}

/* A wall clock that jumped cannot make the wait longer. */
void node_schedule_probe(const struct engine *engine, struct compute_node *node)
{
    int64_t left_ms = node->failed_ms + PROBE_INTERVAL_MS - engine->wall.ms;
    left_ms = left_ms < PROBE_INTERVAL_MS ? left_ms : PROBE_INTERVAL_MS;
    node->probe_at = mono_add_ms(engine->now, left_ms > 0 ? left_ms : 0);
}

void node_destroy(struct compute_node *node)
{
    mem_free(node->name);
    vec_fini(&node->agents);
    vec_fini(&node->failures);
    mem_free(node);
}

static void remove_failure(struct engine *engine, struct compute_node *node, size_t i)
{
    failure_set_wait(engine, &node->failures.ptr[i], MOVE_NONE);
    vec_remove_at(&node->failures, i);
}

static struct node_failure *find_failure(const struct compute_node *node,
                                         const struct trial *trial)
{
    for (size_t i = 0; node != NULL && i < node->failures.len; i++) {
        if (node->failures.ptr[i].trial == trial) {
            return &node->failures.ptr[i];
        }
    }
    return NULL;
}

static void forget_trial(struct engine *engine,
                         struct compute_node *node,
                         const struct trial *trial)
{
    const struct node_failure *failure = find_failure(node, trial);
    if (node != NULL && failure != NULL) {
        remove_failure(engine, node, (size_t)(failure - node->failures.ptr));
    }
}

/* Failed trials still move if the node was faulty, or if nothing has succeeded in their
 * job, whose GPU may be broken. Those that started after `started` stay in doubt, as a
 * node often breaks only for new processes. */
static void
clear_node(struct engine *engine, struct compute_node *node, uint64_t started)
{
    for (size_t i = node->failures.len; i-- > 0;) {
        struct node_failure *failure = &node->failures.ptr[i];
        failure->is_before_success = true;
        failure->is_cleared |= failure->node_ends <= started;
        failure->is_nodes_fault |= node->is_faulty;
        if (failure->is_cleared
            && (failure->trial->state != TRIAL_FAILED
                || (failure->agent->proven && !failure->is_nodes_fault))) {
            remove_failure(engine, node, i);
        }
    }
    node->succeeded_on = NULL;
    node->is_faulty = false;
}

static void leave_node(struct agent *agent)
{
    struct compute_node *node = agent->node;
    for (size_t i = node != NULL ? node->agents.len : 0; i-- > 0;) {
        if (node->agents.ptr[i] == agent) {
            vec_remove_at(&node->agents, i);
        }
    }
}

void node_add_agent(struct engine *engine,
                    struct agent *agent,
                    const struct rec_agent *started)
{
    const char *name = text_or(started->node, agent->id);
    struct compute_node *node = map_str_get(&engine->nodes, str_from(name));
    struct pool *pool = NULL;
    if (node == NULL) {
        node = mem_alloc(sizeof *node);
        node->name = mem_strdup(name);
        map_str_set(&engine->nodes, str_from(node->name), node);
    }
    leave_node(agent);
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    vec_push(&node->agents, agent);
    agent->node = node;
    agent->proven = agent->is_failing = false;
    agent_set_quarantined(engine, agent, false, NULL, engine->wall);
    const struct pool_job *job = pools_job(&engine->pools, started->pool_job, &pool);
    if (job != NULL) {
        if (node->pool != 0 && node->pool != pool->key) { /* it knew nothing to avoid */
            node->avoided_from = 0;
            node->is_unavoidable = false;
        }
        node->pool = job->size.nodes > 1 ? 0 : pool->key;
        node->is_unavoidable |=
            node->avoided_from > 0 && job->number >= node->avoided_from;
    }
    if (started->node == NULL) { /* it was restarted, perhaps after a repair */
        clear_node(engine, node, node->ends);
    }
}

/* ---- ends of attempts ---- */

static void add_failure(struct engine *engine, const struct attempt *attempt)
{
    struct compute_node *node = attempt->agent->node;
    struct node_failure failure = { .trial = attempt->trial,
                                    .agent = attempt->agent,
                                    .attempt = attempt->number,
                                    .node_ends = attempt->node_ends,
                                    .has_reported = attempt->seen.len > 0 };
    forget_trial(engine, node, attempt->trial);
    if (node->failures.len == NODE_FAILURES_MAX) {
        remove_failure(engine, node, 0);
    }
    vec_push(&node->failures, failure);
    attempt->trial->failed_on = node;
    attempt->trial->sweep->has_failed_repeats |= attempt->trial->of != NULL;
    node_watch(engine, node);
}

static void note_success(struct engine *engine, const struct attempt *attempt)
{
    struct compute_node *first = attempt->trial->failed_on;
    const struct node_failure *failure = find_failure(first, attempt->trial);
    if (failure != NULL && !failure->is_before_success) {
        first->succeeded_on = attempt->agent->node;
    }
    const struct agent **last = attempt->trial->sweep->succeeded_at;
    if (last[0] != attempt->agent) {
        last[1] = last[0];
        last[0] = attempt->agent;
    }
    attempt->agent->proven = true;
    clear_node(engine, attempt->agent->node, attempt->node_ends);
}

void node_note_end(struct engine *engine,
                   const struct attempt *attempt,
                   const struct rec_ended *ended,
                   struct wall time)
{
    struct trial *trial = attempt->trial;
    struct compute_node *node = attempt->agent->node;
    enum outcome outcome = outcome_of(attempt, ended);
    engine->review_at = engine->now;
    node->ends++;
    if (outcome == OUTCOME_NONE) {
        return;
    }
    attempt->agent->is_failing = outcome != OUTCOME_SUCCESS;
    if (outcome == OUTCOME_SUCCESS) {
        note_success(engine, attempt);
        return;
    }
    node->failed_ms = time.ms;
    node_schedule_probe(engine, node);
    trial->fails_anywhere |= outcome == OUTCOME_OWN_FAILURE
                             || (trial->failed_on != NULL && trial->failed_on != node);
    if (trial->fails_anywhere) {
        forget_trial(engine, trial->failed_on, trial);
    } else {
        add_failure(engine, attempt);
    }
}

void nodes_forget_trial(struct engine *engine, struct trial *trial)
{
    forget_trial(engine, trial->failed_on, trial);
    trial->failed_on = NULL;
    trial->fails_anywhere = false;
}

void nodes_forget_sweep(struct engine *engine, const struct sweep *sweep)
{
    LIST_FOREACH (link, &engine->watched) {
        struct compute_node *node =
            container_of(link, struct compute_node, watched_node);
        for (size_t i = node->failures.len; i-- > 0;) {
            if (node->failures.ptr[i].trial->sweep == sweep) {
                remove_failure(engine, node, i);
            }
        }
    }
    engine->review_at = engine->now;
}

void agent_set_quarantined(struct engine *engine,
                           struct agent *agent,
                           bool quarantined,
                           const char *cause,
                           struct wall time)
{
    struct compute_node *node = agent->node;
    agent->quarantined = quarantined;
    mem_free(agent->quarantine_cause);
    agent->quarantine_cause = quarantined && cause != NULL ? mem_strdup(cause) : NULL;
    if (quarantined) {
        /* Earlier releases recorded quarantines without this evidence. */
        node->is_faulty = node->succeeded_on != NULL;
        node->failed_ms = time.ms;
        node_schedule_probe(engine, node);
    }
    node_watch(engine, node);
    agent_reindex(agent);
}
