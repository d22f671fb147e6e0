/* SPDX-License-Identifier: Apache-2.0 */
/* trial_log.c – records each byte of an attempt's output once, and acknowledges it. */
#include "coordinator/engine/trials/trials.h"

#include "coordinator/engine/agents/agents.h"
#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/engine_model.h"

static void keep_log(struct engine *engine,
                     const struct trial *trial,
                     const struct msg_log *log,
                     uint64_t from,
                     struct effects *effects)
{
    struct record record = { .kind = REC_LOG,
                             .key = log->key,
                             .run_key = trial->run_key };
    uint64_t behind = from - log->offset;
    record.as.log.offset = from;
    record.as.log.data = log->data + behind;
    record.as.log.len = log->len - (size_t)behind;
    engine_emit(engine, effects, &record);
}

void engine_on_log(struct engine *engine,
                   const struct event *event,
                   struct effects *effects)
{
    const struct msg_log *log = &event->as.log;
    struct agent *agent = NULL;
    if (!engine_reporter(engine, event, &agent, effects)
        || log->offset > UINT64_MAX - log->len) {
        return;
    }
    uint64_t end = log->offset + log->len;
    const struct trial *trial = engine_trial(engine, log->key);
    if (trial != NULL && log->key.attempt > 0 && log->key.attempt <= trial->attempts) {
        const struct attempt *live = trial->live;
        uint64_t from =
            attempt_is_agents(live, agent, log->key) ? live->log_bytes : log->offset;
        if (log->offset <= from && end > from) {
            keep_log(engine, trial, log, from, effects);
        } else {
            end = from; /* already stored, or earlier bytes are missing */
        }
    }
    struct message message = { .kind = TO_AGENT_LOG_ACK,
                               .as.log_ack = { .key = log->key, .offset = end } };
    engine_send(effects, event->peer, message);
}
