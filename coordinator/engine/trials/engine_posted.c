/* SPDX-License-Identifier: Apache-2.0 */
/* engine_posted.c – points that clients log at the coordinator for a trial that runs.
 *
 *     client ─▶ EV_POSTED ─▶ agent ─▶ its next report ─▶ on disk ─▶ answer
 *
 * They go to the agent that runs the trial, which numbers them among the attempt's own
 * entries. So there is one way in for points: objective, early stopping, resending and
 * replay know no other. Owns who still waits for an answer. Does not know HTTP. */
#include "coordinator/engine/trials/trials.h"

#include "coordinator/engine/engine.h"

#include "base/mem.h"
#include "coordinator/engine/engine_sweep.h"

/* Requests on their way to agents; each may have a thousand points. */
#define POSTED_MAX 4096u

/* The attempt whose program runs, if the run is a trial that has one. */
static const struct attempt *running_attempt(const struct engine *engine,
                                             const struct run_id *run)
{
    for (size_t i = 0; i < engine->active.len; i++) {
        const struct sweep *sweep = engine->active.ptr[i];
        uint32_t number = 0;
        if (run_id_is_trial_of(run, &sweep->run_id, &number)
            && sweep_trial(sweep, number) != NULL) {
            const struct attempt *live = sweep_trial(sweep, number)->live;
            bool runs = live != NULL && live->started && live->agent->only_sweep == 0;
            return runs ? live : NULL;
        }
    }
    return NULL;
}

bool engine_runs_trial(const struct engine *engine, const struct run_id *run)
{
    return running_attempt(engine, run) != NULL;
}

void engine_on_posted(struct engine *engine,
                      const struct event *event,
                      struct effects *effects)
{
    const struct ev_posted *ev = &event->as.posted;
    const struct attempt *attempt = running_attempt(engine, &ev->run_id);
    if (attempt == NULL) {
        engine_reply(effects, event->token, ERR_NOTFOUND,
                     mem_strdup("the trial is not running"));
        return;
    }
    if (attempt->suspect || attempt->agent->peer == 0
        || engine->posted.len >= POSTED_MAX) {
        engine_reply(effects, event->token, ERR_AGAIN,
                     mem_strdup("the trial's agent is disconnected or busy"));
        return;
    }
    struct record points = { .kind = REC_POINTS,
                             .key = attempt_key_of(attempt),
                             .as.points = ev->points };
    struct posted posted = { .ticket = ++engine->last_ticket,
                             .token = event->token,
                             .peer = attempt->agent->peer,
                             .key = points.key };
    struct record *record = record_clone(&points);
    vec_push(&engine->posted, posted);
    engine_send(effects, posted.peer,
                (struct message){ .kind = TO_AGENT_POSTED,
                                  .as.posted = { .key = posted.key,
                                                 .ticket = posted.ticket,
                                                 .points = record->as.points,
                                                 .record = record } });
}

/* The last takes its place: answers have no order. */
static void answer(struct engine *engine,
                   size_t index,
                   enum err_code code,
                   const char *text,
                   struct effects *effects)
{
    struct posted *posted = &engine->posted.ptr[index];
    engine_reply(effects, posted->token, code, mem_strdup(text));
    *posted = engine->posted.ptr[--engine->posted.len];
}

void engine_posted_reported(struct engine *engine,
                            const struct report *report,
                            struct effects *effects)
{
    for (size_t i = 0; i < report->posted_len; i++) {
        size_t at = 0;
        while (at < engine->posted.len
               && engine->posted.ptr[at].ticket != report->posted[i]) {
            at++;
        }
        if (at < engine->posted.len) { /* else it was said again */
            answer(engine, at, ERR_OK, "{}", effects);
        }
    }
}

void engine_settle_posted(struct engine *engine, struct effects *effects)
{
    for (size_t i = engine->posted.len; i > 0; i--) {
        const struct posted *posted = &engine->posted.ptr[i - 1];
        const struct attempt *live = engine_trial(engine, posted->key)->live;
        if (live == NULL || live->number != posted->key.attempt) {
            /* Its last report is recorded, and did not have them. */
            answer(engine, i - 1, ERR_NOTFOUND, "the trial has ended", effects);
        } else if (live->suspect || live->agent->peer != posted->peer) {
            answer(engine, i - 1, ERR_AGAIN, "the trial's agent is disconnected",
                   effects);
        }
    }
}
