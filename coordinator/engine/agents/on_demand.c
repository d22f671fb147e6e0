/* SPDX-License-Identifier: Apache-2.0 */
/* on_demand.c – moves trials between the clients of an ask-and-tell study. */
#include "coordinator/engine/agents/agents.h"

#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/schedule/schedule.h"
#include "coordinator/engine/trials/trials.h"

/* Checks the id, because nothing else identifies a client after a restart. */
static bool agent_is_study_client(const struct agent *agent)
{
    return strncmp(agent->id, ASK_TELL_AGENT, strlen(ASK_TELL_AGENT)) == 0;
}

static void requeue_if_abandoned(struct engine *engine,
                                 struct attempt *attempt,
                                 struct effects *effects)
{
    if (attempt != NULL && attempt->agent->peer == 0
        && agent_is_study_client(attempt->agent)) {
        engine_lose(engine, attempt, false, "its client has disconnected", effects);
    }
}

void engine_requeue_abandoned(struct engine *engine,
                              uint32_t sweep,
                              struct effects *effects)
{
    size_t pos = 0;
    void *item = NULL;
    while (map_u64_next(&engine->agents, &pos, NULL, &item)) {
        struct agent *agent = item;
        /* Backwards, because each goes to the head of the queue. */
        for (struct list_node *node = agent->attempts.head.prev;
             node != &agent->attempts.head;) {
            struct attempt *attempt = container_of(node, struct attempt, agent_node);
            node = node->prev;
            if (attempt->trial->sweep->key == sweep) {
                requeue_if_abandoned(engine, attempt, effects);
            }
        }
    }
}

void engine_on_clock(struct engine *engine,
                     const struct event *event,
                     struct effects *effects)
{
    const struct agent *agent = engine_heard(engine, event, effects);
    struct sweep *sweep =
        agent != NULL ? engine_sweep(engine, agent->only_sweep) : NULL;
    if (sweep != NULL) {
        sweep->has_told_clock = true;
        sweep->told_clock_ms = event->as.clock_ms;
        sweep_mark_dirty(engine, sweep);
    }
}

void engine_on_claim(struct engine *engine,
                     const struct event *event,
                     struct effects *effects)
{
    struct agent *agent = engine_heard(engine, event, effects);
    if (agent == NULL) {
        return;
    }
    struct trial *trial =
        engine_trial(engine, (struct attempt_key){ .sweep = agent->only_sweep,
                                                   .trial = event->as.claim });
    if (trial == NULL || trial->attempts == 0 || trial->outside != 0
        || sweep_state_is_final(trial->sweep->state)) {
        return;
    }
    requeue_if_abandoned(engine, trial->live, effects);
    if (trial->state == TRIAL_QUEUED
        && (trial->last_end == END_LOST || trial->last_end == END_CANCELLED)) {
        engine_assign_claimed(engine, trial, agent, effects);
    }
}

struct attempt_status engine_attempt_status(const struct engine *engine,
                                            struct attempt_key key)
{
    const struct trial *trial = engine_trial(engine, key);
    if (trial == NULL || trial->attempts != key.attempt) {
        return (struct attempt_status){ .reported_end = false };
    }
    const struct attempt *live = trial->live;
    if (live == NULL) {
        return (struct attempt_status){ .reported_end = trial->last_end != END_LOST };
    }
    return (struct attempt_status){
        .peer = live->agent->peer,
        .seq = live->seq,
        .stop = live->stop != STOP_NONE || live->advice.stop,
        .assign = { .key = key,
                    .x = live->x,
                    .x_len = live->revision->spec->space->len,
                    .revision = live->revision->number },
    };
}

const struct space *engine_taken_param(const struct engine *engine,
                                       struct attempt_key key,
                                       size_t i,
                                       double *value_out)
{
    size_t len = 0;
    const struct taken_value *taken = trial_taken(engine_trial(engine, key), &len);
    if (i >= len) {
        return NULL;
    }
    *value_out = taken[i].v;
    return taken[i].asked;
}

bool engine_is_suggesting(const struct engine *engine, uint32_t sweep)
{
    return engine_sweep(engine, sweep)->suggesting;
}
