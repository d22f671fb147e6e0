/* SPDX-License-Identifier: Apache-2.0 */
/* effect.c – releasing effects.
 * Owns the knowledge of what each effect owns. Does not know how effects are carried
 * out.
 */
#include "coordinator/engine/effect.h"

#include "base/compiler.h"
#include "base/mem.h"
#include "base/owned.h"
#include "coordinator/pool/pool.h"

static void message_fini(struct message *message)
{
    switch (message->kind) {
    case TO_AGENT_WELCOME:
        mem_free(mem_take(&message->as.welcome.verdicts));
        return;
    case TO_AGENT_REFUSE:
        mem_free(mem_take(&message->as.refuse.text));
        return;
    case TO_AGENT_STOP:
        mem_free(mem_take(&message->as.stop.cause));
        return;
    case TO_AGENT_LIMITS:
        mem_free(mem_take(&message->as.limits.items));
        return;
    case TO_AGENT_DROP:
        mem_free(mem_take(&message->as.drop.trials));
        return;
    case TO_AGENT_POSTED:
        record_destroy(message->as.posted.record);
        message->as.posted.record = NULL;
        return;
    case TO_AGENT_HELLO_WANTED:
    case TO_AGENT_DRAIN:
    case TO_AGENT_SWEEP:
    case TO_AGENT_ASSIGN:
    case TO_AGENT_ACK:
    case TO_AGENT_LOG_ACK:
        return;
    case TO_AGENT_NR:
        break;
    }
    UNREACHABLE();
}

void effect_fini(struct effect *effect)
{
    switch (effect->kind) {
    case FX_PERSIST:
        record_destroy(effect->as.record);
        effect->as.record = NULL;
        return;
    case FX_SEND:
        message_fini(&effect->as.message);
        return;
    case FX_REPLY:
        mem_free(effect->as.reply.text);
        effect->as.reply.text = NULL;
        return;
    case FX_WARN:
    case FX_NOTICE:
        mem_free(effect->as.warning);
        effect->as.warning = NULL;
        return;
    case FX_SUGGEST:
        mem_free(effect->as.suggest.open);
        effect->as.suggest.open = NULL;
        return;
    case FX_NOTIFY:
        mem_free(mem_take(&effect->as.notify.agent));
        mem_free(mem_take(&effect->as.notify.cause));
        return;
    case FX_POOL:
        pool_call_destroy(mem_take(&effect->as.pool));
        return;
    case FX_SWEEP_ENDED:
    case FX_REGISTER:
    case FX_DRAINED:
    case FX_HELD:
    case FX_STAGED:
    case FX_OFFER:
        return;
    case FX_KIND_NR:
        break;
    }
    UNREACHABLE();
}

void effects_fini(struct effects *effects)
{
    vec_fini_all(&effects->list, effect_fini);
}
