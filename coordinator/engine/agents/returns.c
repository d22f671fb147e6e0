/* SPDX-License-Identifier: Apache-2.0 */
/* returns.c – agents that come back after a silence lose no training:
 *
 * 1. After a silence that affected several agents, each gets time to return.
 * 2. Of two living attempts of a trial, the one that is clearly ahead continues.
 *
 * Everything else takes a trial's newest attempt for its history. So if an older one
 * continues, those that followed it are withdrawn: their points are dropped, and what
 * they still report is ignored. */
#include "coordinator/engine/agents/agents.h"

#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/apply/lost_attempt.h"
#include "coordinator/engine/engine_sweep.h"
#include "coordinator/engine/schedule/schedule.h"
#include "coordinator/engine/trials/trials.h"

/* A prefetched attempt gets a slot of its own: at any moment it may start in the place
 * of one that was given up, whose end frees none. */
static struct record adoption_of(const struct attempt *attempt, const char *cause)
{
    return (struct record){ .kind = REC_ADOPTED,
                            .key = attempt_key_of(attempt),
                            .run_key = attempt->trial->run_key,
                            .cause = cause,
                            .as.adopted.began = attempt->prefetch };
}

void engine_adopt(struct engine *engine,
                  struct attempt *attempt,
                  const char *cause,
                  struct effects *effects)
{
    struct record record = adoption_of(attempt, cause);
    engine_emit(engine, effects, &record);
}

/* ---- time to return ---- */

void engine_await_return(struct engine *engine,
                         struct agent *agent,
                         const char *cause,
                         struct effects *effects)
{
    if (list_is_empty(&agent->attempts)) {
        return;
    }
    LIST_FOREACH (node, &agent->attempts) {
        struct attempt *attempt = container_of(node, struct attempt, agent_node);
        if (attempt->suspect) {
            engine_adopt(engine, attempt, cause, effects);
        }
    }
    agent->expected = true;
    heap_update(&engine->leases, &agent->lease_node,
                mono_add_ms(engine->now, engine->lease_ms).ns);
}

/* A frozen pool is not polled, so its jobs may have ended long ago. */
bool agent_job_runs(const struct engine *engine, const struct agent *agent)
{
    struct pool *pool = NULL;
    const struct pool_job *job = pools_job(&engine->pools, agent->job, &pool);
    return job != NULL && job->state == JOB_RUNS && !job->leaving && !pool->is_frozen;
}

/* The agent inside a command, and a study's client, say nothing about the network. */
static bool may_be_remote(const struct agent *agent)
{
    return (agent->holder == 0 || agent->job != 0) && agent->only_sweep == 0;
}

/* An agent sends a heartbeat three times in a lease. */
static bool is_overdue(const struct engine *engine, struct mono seen)
{
    return mono_diff_ms(engine->now, seen) >= engine->lease_ms / 2;
}

void engine_disconnect_overdue(struct engine *engine)
{
    size_t pos = 0;
    void *item = NULL;
    while (map_u64_next(&engine->peers, &pos, NULL, &item)) {
        const struct agent *agent = item;
        if (may_be_remote(agent) && is_overdue(engine, agent->seen)) {
            engine_on_peer_lost(engine, agent->peer);
        }
    }
}

static bool is_only_remote_agent(const struct engine *engine, const struct agent *agent)
{
    size_t pos = 0;
    void *other = NULL;
    while (map_u64_next(&engine->peers, &pos, NULL, &other)) {
        if (other != agent && may_be_remote(other)) {
            return false;
        }
    }
    return true;
}

typedef VEC(struct agent *) agent_list;

/* Those that have trials, and are not known to be gone. */
static void find_silent(const struct engine *engine, agent_list *out)
{
    size_t pos = 0;
    void *item = NULL;
    while (map_u64_next(&engine->agents, &pos, NULL, &item)) {
        struct agent *agent = item;
        if (!list_is_empty(&agent->attempts) && may_be_remote(agent)
            && (agent->peer == 0 || is_overdue(engine, agent->seen))
            && (agent->job == 0 || agent_job_runs(engine, agent))) {
            /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
            vec_push(out, agent);
        }
    }
}

/* A returning agent shows that those which fell silent with it may follow. A new one
 * that is the first to connect shows less, since it may replace one that is gone: it
 * counts once, and not for a single agent of which nothing else is known. */
void engine_await_others(struct engine *engine,
                         const struct agent *first,
                         struct mono seen,
                         struct effects *effects)
{
    bool is_new = seen.ns == 0;
    bool may_end_outage =
        is_new ? is_only_remote_agent(engine, first) : is_overdue(engine, seen);
    if (!may_end_outage || !may_be_remote(first)
        || mono_before(engine->now, engine->next_grace)) {
        return;
    }
    AUTO_VEC agent_list silent = {};
    find_silent(engine, &silent);
    for (size_t i = 0; i < silent.len; i++) {
        struct agent *other = silent.ptr[i];
        if (is_new ? !other->has_had_grace && (silent.len > 1 || other->job != 0)
                   : mono_diff_ms(seen, other->seen) <= engine->lease_ms) {
            other->has_had_grace = true;
            engine_await_return(engine, other, "other hosts can be reached again",
                                effects);
            /* Many return at once, and need not all look for the others. */
            engine->next_grace = mono_add_ms(engine->now, engine->lease_ms / 10);
        }
    }
}

/* ---- the attempt that is ahead ---- */

void trial_bar_return(const struct trial *trial, uint32_t number)
{
    struct lost_attempt *lost = trial_lost_attempt(trial, number);
    if (lost != NULL) {
        lost->has_points = false;
    }
}

/* Then the later attempts have continued from its saves, and replaced them. */
static bool shares_directory(const struct trial *trial, const struct lost_attempt *lost)
{
    const struct joined *then = lost->joined;
    return trial_has_checkpoint(trial)
           && (trial_holder(trial) == NULL || then == NULL || then->is_in_home
               || then->holder != lost->attempt->agent);
}

static bool is_outdated(const struct trial *trial, const struct lost_attempt *lost)
{
    const struct sweep *sweep = trial->sweep;
    return lost->gathers != sweep->gathers
           || lost->stopping_since != sweep->stopping.since || trial->outside != 0
           || lost->attempt->revision->program != sweep_newest(sweep)->program;
}

static bool is_undisturbed(const struct attempt *attempt)
{
    return attempt == NULL
           || (ran_undisturbed(attempt->stop) && !attempt->advice.given);
}

static bool may_return(const struct engine *engine,
                       const struct trial *trial,
                       const struct lost_attempt *lost)
{
    const struct sweep *sweep = trial->sweep;
    /* A sweep that starts nothing more still waits for the attempts that run. */
    bool is_wanted = (trial->live != nullptr && !trial->live->suspect)
                     || !sweep_is_over(engine, sweep, nullptr);
    return lost->has_points && is_undisturbed(lost->attempt)
           && is_undisturbed(trial->live) && !is_outdated(trial, lost)
           && !shares_directory(trial, lost) && sweep->server == NULL
           && sweep->spec->population == NULL && is_wanted;
}

/* Both run the same program, so the number of their reports measures progress. Unlike
 * time, it stands still while a job is suspended. */
static bool is_ahead(const struct trial *trial,
                     const struct lost_attempt *lost,
                     const struct held_attempt *held)
{
    const struct attempt *copy = trial->live;
    bool has_begun = copy != NULL && copy->started && !copy->may_continue;
    uint64_t theirs = copy != NULL && copy->seq > 0 ? copy->seq - 1 : 0;
    uint64_t own = held->next_seq > 0 ? held->next_seq - 1 : 0;
    if (trial->resumed || !has_begun) {
        theirs += lost->later_entries;
    }
    /* It may have resumed from a save of all that was heard before the loss. */
    uint64_t common = trial->resumed ? lost->attempt->seq : 0;
    return held->ended || own >= common + theirs + theirs / 10;
}

static void withdraw(struct engine *engine,
                     const struct attempt *copy,
                     const char *cause,
                     struct effects *effects)
{
    struct record record = { .kind = REC_ENDED,
                             .key = attempt_key_of(copy),
                             .run_key = copy->trial->run_key,
                             .seq = copy->seq,
                             .cause = cause,
                             .as.ended = { .end = END_CANCELLED,
                                           .state = TRIAL_QUEUED,
                                           .exit_status = -1,
                                           .start_ms = copy->start_ms,
                                           .end_ms = engine->wall.ms } };
    const struct agent *agent = copy->agent;
    /* Its agent hands the slot of a superseded attempt to no prefetched one. */
    engine_recall_waiting(engine, agent, copy->trial->sweep, cause, effects);
    engine_emit(engine, effects, &record);
    if (agent->peer != 0) {
        struct message stop = { .kind = TO_AGENT_STOP,
                                .as.stop = { .key = record.key,
                                             .reason = STOP_FENCED,
                                             .cause = mem_strdup(cause) } };
        engine_send(effects, agent->peer, stop);
    }
}

struct attempt *engine_revive(struct engine *engine,
                              const struct agent *agent,
                              const struct held_attempt *held,
                              struct effects *effects)
{
    struct trial *trial = engine_trial(engine, held->key);
    const struct lost_attempt *lost = trial_lost_attempt(trial, held->key.attempt);
    if (lost == NULL || !held->is_intact || lost->attempt->agent != agent
        || lost->attempt->boot != held->boot || !may_return(engine, trial, lost)
        || !is_ahead(trial, lost, held)) {
        return NULL;
    }
    AUTO_FREE char *cause = mem_printf("attempt %u on %s is back, and further ahead",
                                       lost->number, agent->host);
    if (trial_holder(trial) != NULL && trial_holder(trial) != agent) {
        kept_files_drop_saves(engine, trial, effects);
    }
    if (trial->live != NULL) {
        withdraw(engine, trial->live, cause, effects);
    }
    struct record record = adoption_of(lost->attempt, cause);
    record.as.adopted.was_lost = true;
    engine_emit(engine, effects, &record);
    interruption_report_return(trial->live, effects);
    return trial->live;
}
