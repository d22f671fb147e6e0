/* SPDX-License-Identifier: Apache-2.0 */
/* moves.c – finds out whether a trial or its place, a node or a GPU, caused a failure,
 * by running the trial at another place.
 *
 * The trial stays failed until a slot is free there, so nothing has to be undone if no
 * other place turns up. Meanwhile it does not pause its sweep, and the sweep does not
 * end, unless the job for a second node takes too long to start. A place with many such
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
/* Extra attempts of a trial that fails wherever it runs. */
#define MOVES_MAX 2u

enum order {
    BY_START, /* enough for a suspicion */
    BY_END    /* needed for a quarantine, which any success ends */
};

static size_t failures_in_a_row(const struct place *place, enum order order)
{
    size_t count = 0;
    for (size_t i = 0; i < place->failures.len; i++) {
        const struct failure *failure = &place->failures.ptr[i];
        bool is_past = order == BY_START ? failure->state == FAILURE_CLEARED
                                         : failure->state != FAILURE_OPEN;
        count += is_past || trial_ran_old_program(failure->trial) ? 0 : 1;
    }
    return count;
}

struct activity {
    bool is_proven; /* a trial has succeeded at one of its agents */
    size_t running;
    size_t replacements; /* those of them that took the slot of a failed trial */
};

static struct activity activity_of(const struct place *place)
{
    struct activity activity = { .is_proven = false };
    for (size_t i = 0; i < place->agents.len; i++) {
        const struct agent *agent = place->agents.ptr[i];
        activity.is_proven |= place_is_proven(place, agent);
        LIST_FOREACH (link, &agent->attempts) {
            const struct attempt *attempt =
                container_of(link, struct attempt, agent_node);
            bool runs_here = !attempt->prefetch && !attempt->suspect
                             && (attempt->gpu_mask & place->gpu) == place->gpu;
            activity.running += runs_here;
            activity.replacements += runs_here && attempt->follows_failure;
        }
    }
    return activity;
}

/* Bad points fail long before good ones finish, so each running trial offsets one. On a
 * new node only its first trials do, or the sweep would pause before it is suspected.
 */
static size_t failure_limit(const struct place *place)
{
    struct activity now = activity_of(place);
    size_t limit = now.is_proven
                       ? SUSPECT_FAILURES + now.running
                       : SUSPECT_FIRST_FAILURES + now.running - now.replacements;
    return MIN_OF(limit, PLACE_FAILURES_MAX);
}

bool place_fails_often(const struct place *place)
{
    return failures_in_a_row(place, BY_END) >= failure_limit(place);
}

/* ---- another place ---- */

enum trust place_trust(const struct place *place, const struct agent *agent)
{
    if (place_is_proven(place, agent)) {
        return failures_in_a_row(place, BY_END) == 0 ? TRUST_WORKS : TRUST_HAS_WORKED;
    }
    return place->failures.len == 0 ? TRUST_UNTRIED : TRUST_FAILING;
}

static enum trust gpu_trust(const struct agent *agent, unsigned device)
{
    return device < agent->gpus.len ? place_trust(agent->gpus.ptr[device], agent)
                                    : TRUST_UNTRIED;
}

static bool has_results(const struct sweep *sweep)
{
    return sweep->counts[TRIAL_FINISHED] + sweep->counts[TRIAL_PRUNED] > 0;
}

bool sweep_is_out_of_trials(const struct engine *engine, const struct sweep *sweep)
{
    return sweep->counts[TRIAL_QUEUED] == 0 && sweep_wants(engine, sweep) == 0;
}

struct target {
    enum trust trust;   /* the highest among the places that could run the trial */
    struct agent *free; /* one of those with a free slot; NULL: none … */
    uint64_t gpus;      /* … and its GPUs to choose from */
};

/* The agent's most trusted place for the trial, whether or not it has a free slot. */
static struct target target_at(const struct agent *agent,
                               const struct place *from,
                               const struct trial *trial)
{
    uint32_t count = trial->sweep->spec->run.resources.gpus;
    if (count == 0 || agent->slots == 0) { /* its GPUs are not known after a restart */
        bool is_tried = count == 0 && trial_failed_on(trial, agent->node);
        return (struct target){ .trust = is_tried ? TRUST_NONE
                                                  : place_trust(agent->node, agent) };
    }
    uint64_t tried = trial_failed_gpus(trial, agent);
    tried |= from->gpu != 0 && from->agents.ptr[0] == agent ? from->gpu : 0;
    uint64_t open = agent_open_gpus(agent, count, tried) & ~tried;
    struct target target = { .trust = TRUST_WORKS };
    for (; target.trust != TRUST_NONE; target.trust--) {
        for (unsigned i = 0; i < GPUS_PER_AGENT_MAX; i++) {
            target.gpus |=
                gpu_trust(agent, i) == target.trust ? open & (uint64_t)1 << i : 0;
        }
        if (gpus_in(target.gpus) >= count) {
            break;
        }
    }
    return target;
}

static bool failed_on_one_node(const struct trial *trial)
{
    size_t nodes = 0;
    for (size_t i = 0; i < trial->failed_on.len; i++) {
        nodes += trial->failed_on.ptr[i]->gpu == 0;
    }
    return nodes == 1;
}

/* Any second node is worth a try. Other places must have worked, so that a program that
 * always fails does not visit them all, unless no trial is left to try them. */
static enum trust trust_needed(const struct engine *engine,
                               const struct trial *trial,
                               const struct agent *agent)
{
    const struct sweep *sweep = trial->sweep;
    if (failed_on_one_node(trial) && !trial_failed_on(trial, agent->node)) {
        return TRUST_FAILING;
    }
    bool is_last_chance = sweep->live == 0 && sweep->pause == PAUSE_NOT_DUE
                          && sweep_is_out_of_trials(engine, sweep);
    return is_last_chance ? TRUST_UNTRIED : TRUST_HAS_WORKED;
}

static struct target find_target(const struct engine *engine,
                                 const struct place *from,
                                 const struct trial *trial)
{
    struct target best = { .trust = TRUST_NONE };
    for (size_t i = 0; i < engine->leases.len; i++) {
        struct agent *agent =
            container_of(engine->leases.nodes[i], struct agent, lease_node);
        if (agent->node == from || !agent_can_run(engine, agent, trial->sweep)) {
            continue;
        }
        struct target target = target_at(agent, from, trial);
        bool is_better = target.trust > best.trust
                         || (target.trust == best.trust && best.free == NULL);
        if (is_better && target.trust >= trust_needed(engine, trial, agent)) {
            best = target;
            best.free =
                engine_may_assign(engine, trial, agent, best.gpus) ? agent : NULL;
        }
    }
    return best;
}

/* Such trials have the same targets, which saves a search. `a` may be NULL. */
static bool failed_alike(const struct trial *a, const struct trial *b)
{
    bool alike =
        a != NULL && a->sweep == b->sweep && a->failed_on.len == b->failed_on.len;
    for (size_t i = 0; alike && i < a->failed_on.len; i++) {
        alike = a->failed_on.ptr[i] == b->failed_on.ptr[i];
    }
    return alike;
}

static bool keeps_trying(const struct engine *engine,
                         const struct place *node,
                         const struct sweep *sweep)
{
    return node->health != PLACE_FAULTY && has_results(sweep)
           && activity_of(node).is_proven
           && failures_in_a_row(node, BY_START) < IDLE_FAILURES
           && !sweep_is_out_of_trials(engine, sweep);
}

static bool job_is_expected(const struct engine *engine,
                            struct place *node,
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

bool sweep_repeats_failures(const struct sweep *sweep)
{
    return !sweep->spec->once && sweep->server == NULL && sweep->spec->command != NULL;
}

/* With `count: all`, a trial that moves gets back the budget that its failure used. */
static bool has_budget(const struct engine *engine, const struct trial *trial)
{
    struct budget budget = trial->sweep->spec->budget;
    enum sweep_end end = SWEEP_END_NONE;
    budget.trials += budget.trials > 0 && budget.count_failed && trial->of == NULL;
    return !sweep_has_used_up(engine, trial->sweep, &budget, &end);
}

static bool may_move(const struct engine *engine, const struct failure *failure)
{
    const struct trial *trial = failure->trial;
    const struct sweep *sweep = trial->sweep;
    return trial->state == TRIAL_FAILED && trial->newest == failure->attempt
           && trial->attempts < ATTEMPTS_MAX && trial->outside == 0
           && (trial->of == NULL || trial_awaits_runs(trial->of))
           && !trial_ran_old_program(trial) && sweep_repeats_failures(sweep)
           && trial->moves < (failure->has_trained ? 1 : MOVES_MAX)
           && same_needs(&trial_file(trial)->spec->run.resources,
                         &sweep->spec->run.resources)
           && sweep_is_running(sweep) && has_budget(engine, trial);
}

/* Nothing shows yet that the program can run there at all, or its point is known to
 * work, or no trial is left to show that its GPU still does. */
static bool moves_at_once(const struct engine *engine,
                          const struct place *place,
                          const struct failure *failure)
{
    const struct sweep *sweep = failure->trial->sweep;
    return !failure->has_trained
           && (!place_is_proven(place, failure->agent) || !has_results(sweep)
               || failure->trial->of != NULL
               || (place->gpu != 0 && sweep_is_out_of_trials(engine, sweep)));
}

/* A small sweep has run out of trials before a new node could fail often. */
static bool has_failed_last_trials(const struct engine *engine,
                                   const struct place *place)
{
    if (place->failures.len == 0) {
        return false;
    }
    const struct failure *last = &place->failures.ptr[place->failures.len - 1];
    const struct sweep *sweep = last->trial->sweep;
    struct activity now = activity_of(place);
    bool is_new = !now.is_proven || (!last->agent->proven && !has_results(sweep));
    return is_new && last->state == FAILURE_OPEN && now.running == 0
           && sweep_is_out_of_trials(engine, sweep);
}

void failure_set_wait(struct engine *engine,
                      struct failure *failure,
                      enum move_wait wait)
{
    if (wait != failure->wait) {
        struct trial *trial = failure->trial;
        struct sweep *sweep = trial->sweep;
        int waits =
            trial->move_waits + (wait != MOVE_NONE) - (failure->wait != MOVE_NONE);
        uint32_t change = (uint32_t)((waits > 0) - (trial->move_waits > 0));
        sweep->moves_waiting += change;
        engine->moves_waiting += change;
        failure->wait = wait;
        trial->move_waits = (uint8_t)waits;
        sweep->has_failed_repeats |= failure->trial->of != NULL;
        sweep_mark_dirty(engine, sweep);
    }
}

/* `delayed` would have paused or ended without a pending job; NULL: no sweep. */
static void
limit_wait(const struct engine *engine, struct place *node, const struct sweep *delayed)
{
    if (delayed == NULL) {
        node->delay_ms = 0;
    } else if (node->delay_ms == 0) {
        bool has_worked = delayed->pause == PAUSE_NOT_DUE && has_results(delayed);
        node->delay_ms = has_worked ? PROBE_INTERVAL_MS : JOB_WAIT_MS;
        node->give_up_at = mono_add_ms(engine->now, node->delay_ms);
    } else if (!mono_before(engine->now, node->give_up_at)) {
        node->is_unavoidable = true;
    }
}

static enum move_wait
find_wait(const struct engine *engine, struct place *place, const struct trial *trial)
{
    if (find_target(engine, place, trial).trust != TRUST_NONE) {
        return MOVE_AWAITS_SLOT;
    }
    bool wants_job = place->gpu == 0 && failed_on_one_node(trial);
    return wants_job && job_is_expected(engine, place, trial->sweep) ? MOVE_AWAITS_JOB
                                                                     : MOVE_NONE;
}

static bool runs_elsewhere(const struct trial *trial, const struct place *place)
{
    const struct attempt *live = trial->live;
    if (live == NULL || place->gpu == 0) {
        return live != NULL && live->agent->node != place;
    }
    return live->agent != place->agents.ptr[0] || (live->gpu_mask & place->gpu) == 0;
}

/* There is no suspicion unless a failed trial runs, or will run, elsewhere. */
static enum suspicion
review_failures(struct engine *engine, struct place *place, bool fails_often)
{
    const struct trial *last = NULL;
    const struct sweep *delayed = NULL;
    enum move_wait wait = MOVE_NONE; /* of `last` */
    enum suspicion suspicion = SUSPICION_AVOIDED;
    bool is_pending = false;
    for (size_t i = 0; i < place->failures.len; i++) {
        struct failure *failure = &place->failures.ptr[i];
        const struct trial *trial = failure->trial;
        const struct sweep *sweep = trial->sweep;
        bool moves = (fails_often || failure->blame != BLAME_UNKNOWN
                      || moves_at_once(engine, place, failure))
                     && may_move(engine, failure);
        if (moves && !failed_alike(last, trial)) {
            last = trial;
            wait = find_wait(engine, place, trial);
            if (wait == MOVE_AWAITS_JOB && !keeps_trying(engine, place, sweep)) {
                suspicion = SUSPICION_IDLE;
            }
            if (wait == MOVE_AWAITS_JOB
                && (sweep->pause != PAUSE_NOT_DUE
                    || (sweep->live == 0 && sweep_is_out_of_trials(engine, sweep)))) {
                delayed = sweep;
            }
            place->is_unavoidable |=
                fails_often && wait == MOVE_NONE && failed_on_one_node(trial);
        }
        failure_set_wait(engine, failure, moves ? wait : MOVE_NONE);
        /* The first result will show which GPU to move to. */
        bool awaits_result =
            moves && place->gpu != 0 && sweep->live > 0 && !has_results(sweep);
        is_pending = is_pending || failure->wait != MOVE_NONE || awaits_result
                     || runs_elsewhere(trial, place);
    }
    limit_wait(engine, place, delayed);
    return fails_often && is_pending ? suspicion : SUSPICION_NONE;
}

void place_review(struct engine *engine, struct place *place)
{
    bool fails_often = place->health == PLACE_FAULTY
                       || failures_in_a_row(place, BY_START) >= failure_limit(place)
                       || has_failed_last_trials(engine, place);
    if (!fails_often) {
        place->avoided_from = 0;
        place->is_unavoidable = place->is_unavoidable && place->failures.len > 0;
    } else if (place->avoided_from == 0) {
        place->avoided_from = engine->pools.next_job;
        place->submit_by = mono_add_ms(engine->now, SUBMIT_WAIT_MS);
    }
    enum suspicion suspicion = review_failures(engine, place, fails_often);
    if (suspicion != place->suspicion) {
        place->suspicion = suspicion;
        for (size_t i = 0; i < place->agents.len; i++) {
            agent_reindex(place->agents.ptr[i]);
        }
        /* An assignment can end a lost attempt and so get here, while the scheduler
         * uses the queues that engine_mark_all_dirty would discard. */
        for (size_t i = 0; i < engine->active.len; i++) {
            sweep_mark_dirty(engine, engine->active.ptr[i]);
        }
    }
}

void agent_review_places(struct engine *engine, const struct agent *agent)
{
    place_review(engine, agent->node);
    for (size_t i = 0; i < agent->gpus.len; i++) {
        place_review(engine, agent->gpus.ptr[i]);
    }
}

static void end_waits(struct engine *engine, const struct trial *trial)
{
    for (size_t i = 0; i < trial->failed_on.len; i++) {
        struct failure *failure = place_find_failure(trial->failed_on.ptr[i], trial);
        if (failure != NULL) {
            failure_set_wait(engine, failure, MOVE_NONE);
        }
    }
}

static bool awaits_rerun(const struct trial *trial)
{
    for (size_t i = 0; trial->move_waits > 0 && i < trial->failed_on.len; i++) {
        const struct failure *failure =
            place_find_failure(trial->failed_on.ptr[i], trial);
        if (failure != nullptr && failure->wait == MOVE_AWAITS_SLOT) {
            return true;
        }
    }
    return trial->past != nullptr && trial->past->held
           && trial->past->awaits != GPU_ANY;
}

/* The earliest go first, so that a search has the same points as without the fault.
 * Until there is a result, no place is known to be better, so replacements start. */
uint32_t trial_reruns_ahead(const struct trial *trial)
{
    const struct sweep *sweep = trial->sweep;
    const struct budget *budget = &sweep->spec->budget;
    bool has_too_many = budget->trials > 0 && !budget->count_failed
                        && sweep->held.len + sweep->moves_waiting > 0
                        && sweep_begun(sweep) + sweep->moves_waiting > budget->trials;
    if (!has_too_many || trial->of != nullptr
        || !(trial->attempts == 0 ? has_results(sweep) : awaits_rerun(trial))) {
        return 0;
    }
    uint32_t count = 0;
    for (uint32_t i = 0; i < trial->number; i++) {
        count += awaits_rerun(sweep->trials.ptr[i]);
    }
    return count;
}

void place_move_trials(struct engine *engine,
                       struct place *place,
                       struct effects *effects)
{
    const struct trial *full = NULL;
    for (size_t i = 0; i < place->failures.len; i++) {
        struct failure *failure = &place->failures.ptr[i];
        struct trial *trial = failure->trial;
        if (failure->wait != MOVE_AWAITS_SLOT || failed_alike(full, trial)
            || !trial_is_in_budget(trial)) {
            continue;
        }
        engine_refresh_dirty(engine); /* for the slots that its user has */
        struct target target = find_target(engine, place, trial);
        if (target.free == NULL) {
            full = trial;
            continue;
        }
        AUTO_FREE char *cause =
            mem_printf("it failed on %s, which may be faulty", place->name);
        end_waits(engine, trial);
        engine_queue_again(engine, trial, REQUEUE_AUTOMATIC, cause, effects);
        engine_assign(engine, trial, target.free, target.gpus, effects);
    }
}

const struct place *sweep_only_node(const struct engine *engine,
                                    const struct sweep *sweep)
{
    LIST_FOREACH (link, &engine->watched) {
        const struct place *node = container_of(link, struct place, watched_node);
        if (sweep->moves_waiting > 0 && node->suspicion == SUSPICION_IDLE) {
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
    return trial->blame != BLAME_POINT
           && (trial->sweep->moves_waiting > 0
               || sweep_runs_first_trials(engine, trial->sweep));
}
