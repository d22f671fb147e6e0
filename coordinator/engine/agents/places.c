/* SPDX-License-Identifier: Apache-2.0 */
/* places.c – tracks which trials failed on each node and GPU, and how they ended
 * elsewhere. Called by apply.c, so it follows from the records; moves.c and
 * quarantine.c act on it. */
#include "coordinator/engine/agents/agents.h"

#include "base/base.h"
#include "base/minmax.h"
#include "coordinator/engine/schedule/schedule.h"

/* An attempt that fails after so long is not repeated without a suspicion. */
#define LONG_ATTEMPT_MS ((int64_t)10 * 60 * MS_PER_S)

enum outcome {
    OUTCOME_NONE, /* it was interrupted, which shows nothing */
    OUTCOME_SUCCESS,
    OUTCOME_FAILURE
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
    bool failed = ended->end == END_FAILED || ended->end == END_EXITED
                  || ended->end == END_OOM || ended->end == END_TIMEOUT;
    return failed ? OUTCOME_FAILURE : OUTCOME_NONE;
}

/* ---- places ---- */

void place_watch(struct engine *engine, struct place *place)
{
    if (!list_node_is_linked(&place->watched_node)) {
        list_add_tail(&engine->watched, &place->watched_node);
    }
    engine->review_at = engine->now;
}

/* A wall clock that jumped cannot make the wait longer. */
void place_schedule_probe(const struct engine *engine, struct place *place)
{
    int64_t left_ms = place->failed_ms + PROBE_INTERVAL_MS - engine->wall.ms;
    left_ms = MIN_OF(left_ms, PROBE_INTERVAL_MS);
    place->probe_at = mono_add_ms(engine->now, MAX_OF(left_ms, 0));
}

void place_destroy(struct place *place)
{
    mem_free(place->name);
    vec_fini(&place->agents);
    vec_fini(&place->failures);
    mem_free(place);
}

static void remove_failure(struct engine *engine, struct place *place, size_t i)
{
    failure_set_wait(engine, &place->failures.ptr[i], MOVE_NONE);
    vec_remove_at(&place->failures, i);
}

struct failure *place_find_failure(const struct place *place, const struct trial *trial)
{
    for (size_t i = 0; i < place->failures.len; i++) {
        if (place->failures.ptr[i].trial == trial) {
            return &place->failures.ptr[i];
        }
    }
    return NULL;
}

static void
forget_failure(struct engine *engine, struct place *place, const struct trial *trial)
{
    const struct failure *failure = place_find_failure(place, trial);
    if (failure != NULL) {
        remove_failure(engine, place, (size_t)(failure - place->failures.ptr));
    }
}

static void forget_failures(struct engine *engine, const struct trial *trial)
{
    for (size_t i = 0; i < trial->failed_on.len; i++) {
        forget_failure(engine, trial->failed_on.ptr[i], trial);
    }
}

bool trial_failed_on(const struct trial *trial, const struct place *place)
{
    for (size_t i = 0; i < trial->failed_on.len; i++) {
        if (trial->failed_on.ptr[i] == place) {
            return true;
        }
    }
    return false;
}

uint64_t trial_failed_gpus(const struct trial *trial, const struct agent *agent)
{
    uint64_t all = 0;
    uint64_t unproven = 0;
    for (size_t i = 0; i < trial->failed_on.len; i++) {
        const struct place *place = trial->failed_on.ptr[i];
        if (place->gpu != 0 && place->agents.ptr[0] == agent) {
            all |= place->gpu;
            unproven |= place->health != PLACE_PROVEN ? place->gpu : 0;
        }
    }
    return unproven != 0 ? unproven : all;
}

bool place_is_proven(const struct place *place, const struct agent *agent)
{
    return place->gpu != 0 ? place->health == PLACE_PROVEN : agent->proven;
}

/* Failed trials still move if the place was faulty, or if nothing has succeeded in
 * their job, whose GPU may be broken. Those that started after `started` stay in doubt,
 * as a place often breaks only for new processes. */
static void clear_place(struct engine *engine,
                        struct place *place,
                        enum place_health health,
                        uint64_t started)
{
    bool was_faulty = place->health == PLACE_FAULTY;
    place->health = health;
    place->succeeded_on = NULL;
    for (size_t i = place->failures.len; i-- > 0;) {
        struct failure *failure = &place->failures.ptr[i];
        if (failure->state != FAILURE_CLEARED) {
            failure->state =
                failure->node_ends <= started ? FAILURE_CLEARED : FAILURE_OUTLIVED;
        }
        if (was_faulty) {
            failure->blame = place->gpu != 0 ? BLAME_GPU : BLAME_NODE;
        }
        if (failure->state == FAILURE_CLEARED
            && (failure->trial->state != TRIAL_FAILED
                || (place_is_proven(place, failure->agent)
                    && failure->blame == BLAME_UNKNOWN))) {
            remove_failure(engine, place, i);
        }
    }
}

static void leave_node(struct agent *agent)
{
    struct place *node = agent->node;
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
    struct place *node = map_str_get(&engine->nodes, str_from(name));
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
        clear_place(engine, node, PLACE_UNPROVEN, node->ends);
    }
    for (size_t i = 0; i < agent->gpus.len; i++) {
        clear_place(engine, agent->gpus.ptr[i], PLACE_UNPROVEN, UINT64_MAX);
    }
}

/* ---- ends of attempts ---- */

/* Where an attempt ran: its node, then its GPUs. */
struct location {
    struct place *places[1 + GPUS_PER_AGENT_MAX];
    size_t len;
};

static struct location locate(const struct attempt *attempt,
                              const struct rec_ended *ended)
{
    struct agent *agent = attempt->agent;
    struct location at = { .places = { agent->node }, .len = 1 };
    uint64_t rest = ended->gpu_mask != 0 ? ended->gpu_mask : attempt->gpu_mask;
    for (unsigned i = 0; rest != 0; rest >>= 1, i++) {
        if (i == agent->gpus.len) {
            struct place *gpu = mem_alloc(sizeof *gpu);
            gpu->name = mem_printf("GPU %u of %s", i, agent->host);
            gpu->gpu = (uint64_t)1 << i;
            /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
            vec_push(&gpu->agents, agent);
            /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
            vec_push(&agent->gpus, gpu);
        }
        if ((rest & 1) != 0) {
            at.places[at.len++] = agent->gpus.ptr[i];
        }
    }
    return at;
}

unsigned attempt_evidence(const struct attempt *attempt, const struct rec_ended *ended)
{
    unsigned seen = 0;
    seen |= ended->end == END_OOM || ended->end == END_TIMEOUT ? SEEN_OVER_LIMIT : 0;
    seen |= ended->gpu_out_of_memory ? SEEN_GPU_OUT_OF_MEMORY : 0;
    seen |= ended->gpu_was_busy ? SEEN_BUSY_GPU : 0;
    seen |= ended->gpu_was_small ? SEEN_SMALL_GPU : 0;
    /* Earlier releases recorded only the lack of memory. */
    seen |=
        ended->gpu_was_shared || (ended->gpu_out_of_memory && attempt->has_shared_gpu)
            ? SEEN_SHARED_GPU
            : 0;
    seen |= attempt->lacked_space ? SEEN_FULL_DISK : 0;
    const struct place *full = attempt->trial->full_node;
    seen |= full != NULL && full != attempt->agent->node ? SEEN_FULL_DISK_ELSEWHERE : 0;
    return seen;
}

/* A GPU that works shows that its node does. */
static unsigned location_evidence(const struct attempt *attempt,
                                  const struct location *at)
{
    const struct trial *trial = attempt->trial;
    unsigned seen = at->places[0]->health == PLACE_FAULTY ? SEEN_FAULTY_NODE : 0;
    bool works = true;
    for (size_t i = at->len > 1 ? 1 : 0; i < at->len; i++) {
        const struct place *place = at->places[i];
        works = works && place_trust(place, attempt->agent) == TRUST_WORKS;
        seen |= place->gpu != 0 && place->health == PLACE_FAULTY ? SEEN_FAULTY_GPU : 0;
        seen |= trial->failed_on.len > 0 && !trial_failed_on(trial, place)
                    ? SEEN_FAILED_ELSEWHERE
                    : 0;
    }
    return works ? seen | SEEN_PLACE_WORKS : seen;
}

/* Leaving out a GPU costs less than a quarantine, and spare GPUs may keep a broken one
 * from failing often. So one failure is enough for an idle GPU that has never worked.
 */
static void judge_gpu(struct place *place)
{
    if (place->gpu == 0 || place->succeeded_on == NULL) {
        return;
    }
    bool is_idle = (place->agents.ptr[0]->used_gpus & place->gpu) == 0;
    if (place_fails_often(place) || (place->health == PLACE_UNPROVEN && is_idle)) {
        place->health = PLACE_FAULTY;
    }
}

static void
add_failure(struct engine *engine, struct place *place, struct failure failure)
{
    struct trial *trial = failure.trial;
    forget_failure(engine, place, trial);
    if (place->failures.len == PLACE_FAILURES_MAX) {
        remove_failure(engine, place, 0);
    }
    vec_push(&place->failures, failure);
    if (!trial_failed_on(trial, place)) {
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
        vec_push(&trial->failed_on, place);
    }
    trial->sweep->has_failed_repeats |= trial->of != NULL;
    judge_gpu(place);
    place_watch(engine, place);
}

static void note_failure(struct engine *engine,
                         const struct attempt *attempt,
                         const struct rec_ended *ended,
                         struct wall time)
{
    struct trial *trial = attempt->trial;
    struct location at = locate(attempt, ended);
    int64_t start_ms = attempt->start_ms > 0 ? attempt->start_ms : ended->start_ms;
    bool is_long = start_ms > 0 && ended->end_ms > start_ms
                   && ended->end_ms - start_ms > LONG_ATTEMPT_MS;
    struct failure failure = { .trial = trial,
                               .agent = attempt->agent,
                               .attempt = attempt->number,
                               .node_ends = attempt->node_ends,
                               .has_trained = attempt->seen.len > 0 || is_long };
    trial->blame = (uint8_t)blame_for(attempt_evidence(attempt, ended)
                                      | location_evidence(attempt, &at));
    if (trial->blame == BLAME_POINT) {
        forget_failures(engine, trial);
    }
    for (size_t i = 0; i < at.len; i++) {
        at.places[i]->failed_ms = time.ms;
        place_schedule_probe(engine, at.places[i]);
        if (trial->blame != BLAME_POINT && trial->blame != BLAME_NEIGHBOR) {
            add_failure(engine, at.places[i], failure);
        }
    }
}

static void note_success(struct engine *engine,
                         const struct attempt *attempt,
                         const struct rec_ended *ended)
{
    const struct trial *trial = attempt->trial;
    struct location at = locate(attempt, ended);
    const struct agent **last = trial->sweep->succeeded_at;
    if (last[0] != attempt->agent) {
        last[1] = last[0];
        last[0] = attempt->agent;
    }
    attempt->agent->proven = true;
    for (size_t i = 0; i < at.len; i++) {
        clear_place(engine, at.places[i], PLACE_PROVEN, attempt->node_ends);
    }
    for (size_t i = 0; i < trial->failed_on.len; i++) {
        struct place *place = trial->failed_on.ptr[i];
        const struct failure *failure = place_find_failure(place, trial);
        if (failure != NULL && failure->state == FAILURE_OPEN) {
            place->succeeded_on = attempt->agent->node;
            /* The cause may have passed everywhere, which the GPU's next trial shows.
             */
            if (sweep_is_out_of_trials(engine, trial->sweep)) {
                judge_gpu(place);
            }
        }
    }
}

void places_note_end(struct engine *engine,
                     const struct attempt *attempt,
                     const struct rec_ended *ended,
                     struct wall time)
{
    enum outcome outcome = outcome_of(attempt, ended);
    engine->review_at = engine->now;
    attempt->agent->node->ends++;
    if (outcome == OUTCOME_NONE) {
        return;
    }
    attempt->agent->is_failing = outcome != OUTCOME_SUCCESS;
    if (outcome == OUTCOME_SUCCESS) {
        note_success(engine, attempt, ended);
    } else {
        note_failure(engine, attempt, ended, time);
    }
}

void places_forget_trial(struct engine *engine, struct trial *trial)
{
    forget_failures(engine, trial);
    vec_reset(&trial->failed_on);
    trial->blame = BLAME_UNKNOWN;
    trial->moves = trial->gpu_waits = 0;
}

void places_forget_sweep(struct engine *engine, const struct sweep *sweep)
{
    LIST_FOREACH (link, &engine->watched) {
        struct place *place = container_of(link, struct place, watched_node);
        for (size_t i = place->failures.len; i-- > 0;) {
            if (place->failures.ptr[i].trial->sweep == sweep) {
                remove_failure(engine, place, i);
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
    struct place *node = agent->node;
    agent->quarantined = quarantined;
    mem_free(agent->quarantine_cause);
    agent->quarantine_cause = quarantined && cause != NULL ? mem_strdup(cause) : NULL;
    if (quarantined) {
        /* Earlier releases recorded quarantines without this evidence. */
        node->health = node->succeeded_on != NULL ? PLACE_FAULTY : PLACE_UNPROVEN;
        node->failed_ms = time.ms;
        place_schedule_probe(engine, node);
    }
    place_watch(engine, node);
    agent_reindex(agent);
}
