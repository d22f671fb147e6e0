/* SPDX-License-Identifier: Apache-2.0 */
/* job_time.c – keeps trials out of jobs that will end before they do, and ends such
 * jobs.
 *
 * A trial is expected to take as long as the longest of its sweep's latest ones. That
 * errs on the safe side: a job that ends early only waits in the queue again, but a
 * trial that is cut off loses all its work.
 *
 * The index of placement.c does not know the time. So an agent is checked when it ends
 * a trial or is about to get one, and from its first miss on it is `late` and evaluated
 * on every query. */
#include "coordinator/engine/schedule/schedule.h"

#include "base/minmax.h"
#include "coordinator/engine/agents/agents.h"

/* A trial may exceed the longest by this part, and takes a moment to start. */
#define MARGIN_PARTS 20
#define START_MS     1000
/* In this first part of a job any trial may start, as no later job would be better. */
#define FRESH_PARTS  10
#define FRESH_MS_MIN 2000
/* Agents report the times, and a wrong clock must not overflow a sum. */
#define DURATION_MS_MAX ((int64_t)1 << 40)

int64_t attempt_ran_ms(const struct attempt *attempt, const struct rec_ended *ended)
{
    int64_t start_ms = ended->start_ms != 0 ? ended->start_ms : attempt->start_ms;
    return start_ms <= 0 || ended->end == END_LOST
               ? 0
               : MIN_OF(MAX_OF(ended->end_ms, start_ms) - start_ms, DURATION_MS_MAX);
}

/* An attempt that was cut short shows only that a trial can take at least so long. */
static void note_duration(const struct attempt *attempt, const struct rec_ended *ended)
{
    struct durations *durations = &attempt->trial->sweep->durations;
    int64_t ms = attempt_ran_ms(attempt, ended);
    bool is_whole = ended->end == END_EXITED && ended->state != TRIAL_FAILED;
    if (ms == 0 || (!is_whole && ms <= durations->longest_ms)) {
        return;
    }
    durations->ms[durations->next] = ms;
    durations->next = (durations->next + 1) % DURATIONS_KEPT;
    durations->longest_ms = 0;
    for (size_t i = 0; i < DURATIONS_KEPT; i++) {
        durations->longest_ms = MAX_OF(durations->longest_ms, durations->ms[i]);
    }
}

/* 0: not known, or the end of a job costs it nothing. */
static int64_t expected_ms(const struct sweep *sweep)
{
    int64_t longest_ms = sweep->durations.longest_ms;
    return longest_ms == 0 || sweep->spec->run.checkpoint == CHECKPOINT_PATH
                   || sweep->saves_in_home || sweep->server != NULL
               ? 0
               : longest_ms + longest_ms / MARGIN_PARTS + START_MS;
}

bool agent_has_time(const struct engine *engine,
                    const struct agent *agent,
                    const struct sweep *sweep,
                    uint32_t trials)
{
    if (agent->job_ms == 0 || expected_ms(sweep) == 0) {
        return true;
    }
    int64_t fresh_ms = MAX_OF(agent->job_ms / FRESH_PARTS, FRESH_MS_MIN);
    int64_t each_ms = MIN_OF(expected_ms(sweep), agent->job_ms - fresh_ms);
    return each_ms * trials <= mono_until_ms(agent->deadline, engine->now);
}

static void mark_late(struct engine *engine, struct agent *agent)
{
    agent->is_late = true;
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    vec_push(&engine->late, agent);
    agent_reindex(agent);
}

void engine_note_duration(struct engine *engine,
                          const struct attempt *attempt,
                          const struct rec_ended *ended)
{
    note_duration(attempt, ended);
    if (!attempt->agent->is_late
        && !agent_has_time(engine, attempt->agent, attempt->trial->sweep, 1)) {
        mark_late(engine, attempt->agent);
    }
}

struct agent *engine_emptiest_in_time(struct engine *engine, const struct sweep *sweep)
{
    struct agent *agent = engine_emptiest(engine, sweep);
    while (agent != NULL && !agent_has_time(engine, agent, sweep, 1)) {
        mark_late(engine, agent);
        agent = engine_emptiest(engine, sweep);
    }
    return agent;
}

static bool has_work_for(const struct engine *engine, const struct agent *agent)
{
    for (size_t i = 0; i < engine->active.len; i++) {
        const struct sweep *sweep = engine->active.ptr[i];
        if (engine->snapshots.ptr[i].works && sweep->spec->command != NULL
            && agent_could(agent, sweep_next_needs(sweep))
            && !agent_rests(engine, agent, sweep)) {
            return true;
        }
    }
    return false;
}

void engine_drain_late(struct engine *engine, struct effects *effects)
{
    size_t kept = 0;
    for (size_t i = 0; i < engine->late.len; i++) {
        struct agent *agent = engine->late.ptr[i];
        if (!agent->is_late || agent->peer == 0 || agent->leaving) {
            continue;
        }
        if (has_work_for(engine, agent)) {
            engine->late.ptr[kept++] = agent;
            continue;
        }
        agent->leaving = true;
        agent_reindex(agent);
        engine_send(effects, agent->peer, (struct message){ .kind = TO_AGENT_DRAIN });
    }
    engine->late.len = kept;
}
