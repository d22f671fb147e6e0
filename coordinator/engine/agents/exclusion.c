/* SPDX-License-Identifier: Apache-2.0 */
/* exclusion.c – agents that rest from one sweep: they could not prepare what its
 * programs need, their disk was full, or a rule of `on_log` excluded them.
 * Owns, in each sweep, who they are; called by apply.c, so it follows from the records.
 * Does not know what was to be prepared, or what was printed.
 *
 * While another agent can run the sweep they get nothing of it, until a new process of
 * the agent, an edit, the user's resume, or UNPREPARED_REST_MS later. One that was
 * excluded gets nothing at all until an edit or a resume. The sweep itself pauses when
 * nobody else is at work on it, or could be (engine_trial.c).
 */
#include "coordinator/engine/agents/agents.h"

#include "base/mem.h"
#include "coordinator/engine/schedule/schedule.h"

static size_t find(const struct sweep *sweep, const struct agent *agent)
{
    size_t i = 0;
    while (i < sweep->unprepared.len && sweep->unprepared.ptr[i].agent != agent) {
        i++;
    }
    return i;
}

static void forget_at(struct sweep *sweep, size_t i)
{
    struct agent *agent = sweep->unprepared.ptr[i].agent;
    agent->unprepared--;
    agent_reindex(agent);
    mem_free(sweep->unprepared.ptr[i].cause);
    vec_remove_at(&sweep->unprepared, i);
}

void unprepared_forget(struct sweep *sweep)
{
    while (sweep->unprepared.len > 0) {
        forget_at(sweep, sweep->unprepared.len - 1);
    }
}

void unprepared_note(const struct attempt *attempt, const struct record *record)
{
    const struct rec_ended *ended = &record->as.ended;
    struct sweep *sweep = attempt->trial->sweep;
    size_t i = find(sweep, attempt->agent);
    bool ran = attempt->started || ended->start_ms > 0;
    bool excluded = (ended->log_actions & LOG_EXCLUDE_AGENT) != 0;
    if (i < sweep->unprepared.len && sweep->unprepared.ptr[i].excluded) {
        return;
    }
    bool lacks_something = ended->unprepared || attempt->lacked_space;
    if (i < sweep->unprepared.len && (ran || lacks_something)) {
        forget_at(sweep, i);
    }
    if (lacks_something || excluded) {
        struct unprepared lacks = { .agent = attempt->agent,
                                    .boot = attempt->boot,
                                    .at_ms = record->time.ms,
                                    .cause = mem_strdup(record->cause),
                                    .excluded = excluded };
        vec_push(&sweep->unprepared, lacks);
        attempt->agent->unprepared++;
        agent_reindex(attempt->agent);
    }
}

const struct unprepared *agent_lacks(const struct engine *engine,
                                     const struct agent *agent,
                                     const struct sweep *sweep)
{
    size_t i = find(sweep, agent);
    if (i == sweep->unprepared.len) {
        return NULL;
    }
    const struct unprepared *lacks = &sweep->unprepared.ptr[i];
    int64_t age_ms = engine->wall.ms - lacks->at_ms;
    bool holds =
        lacks->excluded || (lacks->boot == agent->boot && age_ms < UNPREPARED_REST_MS);
    return holds ? lacks : NULL;
}
