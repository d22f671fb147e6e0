/* SPDX-License-Identifier: Apache-2.0 */
/* core_verdict.c – applies the coordinator's decisions on the attempts of a hello. */
#include "agent/engine/agent_core_internal.h"

static void on_verdict(struct agent_core *core, const struct verdict *verdict)
{
    struct attempt *attempt = attempt_by_key(core, verdict->key);
    if (attempt == NULL) {
        return;
    }
    if (verdict->verdict == VERDICT_FORGET) {
        attempt_forget(core, attempt);
        return;
    }
    report_ack(core, attempt, verdict->acked_seq);
    log_ack(core, attempt, verdict->log_acked);
    if (verdict->verdict == VERDICT_STOP) {
        attempt_stop(core, attempt, ATTEMPT_STOP_FENCED,
                     "a newer attempt took its place");
    }
    attempt_settle(core, attempt);
}

void on_verdicts(struct agent_core *core, const struct msg_welcome *ev)
{
    for (size_t i = 0; i < ev->verdicts_len; i++) {
        on_verdict(core, &ev->verdicts[i]);
    }
}

bool verdicts_cover_all(struct agent_core *core, const struct msg_welcome *ev)
{
    size_t judged = 0;
    for (size_t i = 0; i < ev->verdicts_len; i++) {
        judged += attempt_by_key(core, ev->verdicts[i].key) != NULL ? 1 : 0;
    }
    return judged == map_u64_len(&core->by_key);
}
