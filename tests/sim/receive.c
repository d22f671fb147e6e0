/* SPDX-License-Identifier: Apache-2.0 */
/* receive.c – what an agent hears, as its core's events.
 * Owns nothing. Knows the coordinator's messages; does what agent/wire.c does. Does not
 * know connections but that an old one is silent. */
#include "base/assert.h"
#include "tests/sim/coord.h"
#include "tests/sim/frames.h"
#include "tests/sim/keys.h"
#include "tests/sim/node.h"
#include "tests/sim/oracle.h"
#include "tests/sim/workload.h"

/* The event that the message comes to be: by way of bytes in runs that want them. */
static void give(struct sim *sim,
                 size_t index,
                 const struct message *message,
                 struct agent_event event)
{
    if (sim->frames != NULL) {
        frames_to_agent(sim, message, &event);
    }
    node_step(sim, index, event);
}

static void receive_welcome(struct sim *sim, size_t index, const struct message *from)
{
    struct agent_event event = { .kind = AGENT_EV_WELCOME,
                                 .as.welcome = from->as.welcome };
    for (size_t i = 0; i < from->as.welcome.verdicts_len; i++) {
        const struct verdict *v = &from->as.welcome.verdicts[i];
        TRACE(sim, "agent %llu: verdict %llu on %llx, seq %llu", index, v->verdict,
              key_pack(v->key), v->acked_seq);
        oracle_verdict(sim, v);
    }
    event.as.welcome.home_id = SIM_HOME_ID;
    event.as.welcome.lease_ms = SIM_LEASE_MS;
    give(sim, index, from, event);
}

static void receive_assign(struct sim *sim, size_t index, const struct message *message)
{
    const struct msg_assign *from = &message->as.assign;
    TRACE(sim, "agent %llu is assigned %llx, prefetch %llu", index, key_pack(from->key),
          from->prefetch);
    give(sim, index, message,
         (struct agent_event){ .kind = AGENT_EV_ASSIGN, .as.assign = *from });
}

static void receive_ack(struct sim *sim, size_t index, const struct message *message)
{
    const struct msg_ack *from = &message->as.ack;
    TRACE(sim, "agent %llu: %llx acknowledged up to %llu, again %llu", index,
          key_pack(from->key), from->seq, from->resend);
    oracle_acked(sim, from->key, from->seq);
    give(sim, index, message,
         (struct agent_event){ .kind = AGENT_EV_ACK, .as.ack = *from });
}

static void receive_stop(struct sim *sim, size_t index, const struct message *message)
{
    const struct msg_stop *from = &message->as.stop;
    TRACE(sim, "agent %llu is to stop %llx, reason %llu, only unstarted %llu", index,
          key_pack(from->key), from->reason, from->only_unstarted);
    give(sim, index, message,
         (struct agent_event){ .kind = AGENT_EV_STOP, .as.stop = *from });
}

void node_receive(struct sim *sim,
                  size_t index,
                  uint64_t link,
                  const struct message *message)
{
    struct agent_event event = {};
    if (node_boot(sim, index) == 0 || node_link(sim, index) != link) {
        return;
    }
    switch (message->kind) {
    case TO_AGENT_WELCOME:
        receive_welcome(sim, index, message);
        return;
    case TO_AGENT_ASSIGN:
        receive_assign(sim, index, message);
        return;
    case TO_AGENT_ACK:
        receive_ack(sim, index, message);
        return;
    case TO_AGENT_STOP:
        receive_stop(sim, index, message);
        return;
    case TO_AGENT_LIMITS:
        event.kind = AGENT_EV_LIMITS;
        event.as.limits = message->as.limits;
        break;
    case TO_AGENT_DROP:
        event.kind = AGENT_EV_DROP;
        event.as.drop = message->as.drop;
        break;
    case TO_AGENT_POSTED:
        event.kind = AGENT_EV_POSTED;
        event.as.posted = message->as.posted;
        break;
    case TO_AGENT_DRAIN:
        event.kind = AGENT_EV_SHUTDOWN;
        break;
    case TO_AGENT_HELLO_WANTED:
        event.kind = AGENT_EV_HELLO_WANTED;
        break;
    case TO_AGENT_REFUSE:
        event.kind = AGENT_EV_REFUSE;
        event.as.refuse = message->as.refuse;
        break;
    case TO_AGENT_SWEEP:
        event.kind = AGENT_EV_SWEEP;
        event.as.sweep = workload_sweep_event(&message->as.sweep);
        event.as.sweep.prepare = plan_has(&sim->plan, FAULT_PREPARE);
        break;
    case TO_AGENT_LOG_ACK:
        event.kind = AGENT_EV_LOG_ACK;
        event.as.log_ack = message->as.log_ack;
        break;
    case TO_AGENT_NR:
        UNREACHABLE();
    }
    give(sim, index, message, event);
}
