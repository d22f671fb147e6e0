/* SPDX-License-Identifier: Apache-2.0 */
/* core_effect.c – releasing the agent core's effects. Owns the knowledge of what each
 * owns. Does not know how they are carried out. */
#include "agent/engine/agent_core.h"

#include "base/mem.h"

static void effect_fini(struct agent_effect *effect)
{
    switch (effect->kind) {
    case AGENT_FX_HELLO:
        mem_free(effect->as.hello.held);
        break;
    case AGENT_FX_SPOOL_APPEND:
        agent_report_destroy(effect->as.report);
        break;
    case AGENT_FX_BYE:
    case AGENT_FX_HOME:
    case AGENT_FX_READY:
    case AGENT_FX_REFUSED:
    case AGENT_FX_NOTE:
    case AGENT_FX_WARNING:
        mem_free(effect->as.text);
        break;
    case AGENT_FX_DROP:
        mem_free(effect->as.drop.path);
        break;
    case AGENT_FX_KEPT:
    case AGENT_FX_HEARTBEAT:
    case AGENT_FX_PREPARE:
    case AGENT_FX_LEAVE:
    case AGENT_FX_START:
    case AGENT_FX_TERM:
    case AGENT_FX_KILL:
    case AGENT_FX_REPORT_SEND:
    case AGENT_FX_SPOOL_TRIM:
    case AGENT_FX_LOG_SEND:
    case AGENT_FX_BLOB_SEND:
    case AGENT_FX_BLOB_DROP:
    case AGENT_FX_FORGET:
    case AGENT_FX_EXIT:
    case AGENT_FX_NR:
        break;
    }
}

void agent_effects_reset(struct agent_effects *effects)
{
    for (size_t i = 0; i < effects->items.len; i++) {
        effect_fini(&effects->items.ptr[i]);
    }
    vec_reset(&effects->items);
}

void agent_effects_fini(struct agent_effects *effects)
{
    agent_effects_reset(effects);
    vec_fini(&effects->items);
}
