/* SPDX-License-Identifier: Apache-2.0 */
/* failure_streak.c – what the attempts of each agent came to lately.
 * Owns an agent's strikes: its newest attempts, as long as all of them failed; and
 * whose trial of a sweep ended well last. Called by apply.c, so it follows from the
 * records. Does not decide what comes of it (quarantine.c).
 *
 * A strike is an attempt that failed, ran out of memory, could not start, or ended with
 * status 0 and no objective. One that ended well wipes them out. Lost, cancelled,
 * preempted and timed-out ones say nothing of the agent, nor do those that were asked
 * to stop, or those that a rule of `on_log` tells more of; one that could not be
 * prepared tells of its sweep only (exclusion.c).
 */
#include "coordinator/engine/agents/agents.h"

#include <string.h>

#include "base/assert.h"
#include "base/compiler.h"
#include "base/mem.h"
#include "coordinator/engine/schedule/schedule.h"

enum lesson {
    LESSON_NONE,
    LESSON_GOOD,
    LESSON_BAD
};

bool ran_undisturbed(enum stop_reason stop)
{
    return stop == STOP_NONE || stop == STOP_RECALLED;
}

static enum lesson lesson_of(const struct rec_ended *ended, enum stop_reason stop)
{
    switch (ended->end) {
    case END_EXITED:
        return ended->state == TRIAL_FINISHED || ended->state == TRIAL_RUNNING
                   ? LESSON_GOOD
                   : LESSON_BAD;
    case END_PRUNED:
        return LESSON_GOOD;
    case END_FAILED:
    case END_OOM:
        return ran_undisturbed(stop) ? LESSON_BAD : LESSON_NONE;
    case END_CANCELLED:
    case END_LOST:
    case END_PREEMPTED:
    case END_TIMEOUT:
        return LESSON_NONE;
    case END_NONE:
    case ATTEMPT_END_NR:
        break;
    }
    UNREACHABLE();
}

static void add_strike(struct agent *agent, struct failed_attempt failed_attempt)
{
    if (agent->failure_streak.len == FAILURE_STREAK_MAX) {
        memmove(agent->failure_streak.ptr, agent->failure_streak.ptr + 1,
                (FAILURE_STREAK_MAX - 1) * sizeof *agent->failure_streak.ptr);
        agent->failure_streak.len--;
    }
    vec_push(&agent->failure_streak, failed_attempt);
}

/* The newest good end, and the newest of another agent than that. */
static void add_good(struct sweep *sweep, const struct agent *agent, uint64_t at)
{
    if (sweep->good[0].agent != agent) {
        sweep->good[1] = sweep->good[0];
    }
    sweep->good[0] = (struct good_end){ .agent = agent, .at = at };
}

size_t agent_failure_limit(const struct agent *agent)
{
    return agent->proven ? QUARANTINE_FAILURES : QUARANTINE_TRIALS;
}

bool agent_at_failure_limit(const struct agent *agent)
{
    return agent->quarantined
           || agent->failure_streak.len >= agent_failure_limit(agent);
}

bool agent_is_watched(const struct agent *agent)
{
    return agent->drained || agent_at_failure_limit(agent);
}

static void watch(struct engine *engine, struct agent *agent)
{
    bool wanted = agent_is_watched(agent);
    bool linked = list_node_is_linked(&agent->watched_node);
    if (wanted && !linked) {
        list_add_tail(&engine->watched, &agent->watched_node);
    } else if (!wanted && linked) {
        list_remove(&engine->watched, &agent->watched_node);
    }
    agent_reindex(agent);
}

void failure_streak_note(struct engine *engine,
                         struct attempt *attempt,
                         const struct rec_ended *ended,
                         struct wall time)
{
    struct agent *agent = attempt->agent;
    enum lesson lesson =
        ended->unprepared ? LESSON_NONE : lesson_of(ended, attempt->stop);
    if (lesson == LESSON_BAD && ended->log_actions != 0) {
        lesson = LESSON_NONE;
    }
    engine->ends++;
    if (lesson == LESSON_GOOD) {
        vec_reset(&agent->failure_streak);
        agent->proven = true;
        add_good(attempt->trial->sweep, agent, engine->ends);
    } else if (lesson == LESSON_BAD) {
        add_strike(agent, (struct failed_attempt){ .trial = attempt->trial,
                                                   .attempt = attempt->number,
                                                   .at = engine->ends });
        agent->quarantine_ms = time.ms;
        agent_rest(engine, agent);
    }
    watch(engine, agent);
}

void failure_streak_forget(struct engine *engine, struct agent *agent)
{
    vec_reset(&agent->failure_streak);
    agent->proven = false;
    agent->quarantined = false;
    mem_free(agent->quarantine_cause);
    agent->quarantine_cause = NULL;
    watch(engine, agent);
}

void failure_streak_forget_sweep(struct engine *engine,
                                 struct agent *agent,
                                 const struct sweep *sweep)
{
    size_t kept = 0;
    for (size_t i = 0; i < agent->failure_streak.len; i++) {
        if (agent->failure_streak.ptr[i].trial->sweep != sweep) {
            agent->failure_streak.ptr[kept++] = agent->failure_streak.ptr[i];
        }
    }
    agent->failure_streak.len = kept;
    watch(engine, agent);
}

void agent_set_quarantined(struct engine *engine,
                           struct agent *agent,
                           bool quarantined,
                           const char *cause,
                           struct wall time)
{
    agent->quarantined = quarantined;
    mem_free(agent->quarantine_cause);
    agent->quarantine_cause = quarantined && cause != NULL ? mem_strdup(cause) : NULL;
    agent->quarantine_ms = time.ms;
    agent_rest(engine, agent);
    watch(engine, agent);
}

void agent_set_drained(struct engine *engine, struct agent *agent, bool drained)
{
    agent->drained = drained;
    watch(engine, agent);
}

/* The time that is left of its rest, by the clock of today; a clock that jumped cannot
 * make it longer. */
void agent_rest(const struct engine *engine, struct agent *agent)
{
    int64_t left_ms = agent->quarantine_ms + QUARANTINE_REST_MS - engine->wall.ms;
    left_ms = left_ms < QUARANTINE_REST_MS ? left_ms : QUARANTINE_REST_MS;
    agent->probe_at = mono_add_ms(engine->now, left_ms > 0 ? left_ms : 0);
}
