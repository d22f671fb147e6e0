/* SPDX-License-Identifier: Apache-2.0 */
/* stall.c – compares the slots of the agents with those that servers hold. */
#include "serving/deploy/deploy.h"

#include "base/json.h"
#include "base/json_reader.h"

/* Long enough for a replaced worker to exit, or an agent to reconnect. */
#define PROBE_MS 2000

/* The sum of one count over the agents of an explanation. */
static int64_t sum_agents(const json_t *explanation, const char *key)
{
    const json_t *agents = json_object_get(explanation, "agents");
    int64_t sum = 0;
    for (size_t i = 0; i < json_array_size(agents); i++) {
        sum += json_int(json_array_get(agents, i), key);
    }
    return sum;
}

static int64_t slots_of_other_servers(const struct where *where, const char *own)
{
    AUTO_JSON json_t *sweeps = NULL;
    int64_t slots = 0;
    IGNORE_ERR(where_request(where, "ls", NULL, &sweeps, NULL), "none is counted");
    for (size_t i = 0; i < json_array_size(sweeps); i++) {
        const json_t *sweep = json_array_get(sweeps, i);
        const char *id = json_text(sweep, "id");
        AUTO_JSON json_t *explanation = NULL;
        if (strcmp(id, own) != 0 && workers_belong_to_server(where, sweep)
            && where_explain(where, id, NULL, &explanation, NULL) == ERR_OK) {
            slots += sum_agents(explanation, "of_sweep");
        }
    }
    return slots;
}

static enum stall_kind find_stall(const struct where *where, const char *sweep)
{
    AUTO_JSON json_t *explanation = NULL;
    AUTO_JSON json_t *pools = NULL;
    if (where_explain(where, sweep, NULL, &explanation, NULL) != ERR_OK) {
        return STALL_NONE;
    }
    const json_t *reason = json_array_get(json_object_get(explanation, "reasons"), 0);
    IGNORE_ERR(where_request(where, "pools", NULL, &pools, NULL), "as without pools");
    /* A pool adds agents by itself. */
    if (json_array_size(pools) > 0) {
        return STALL_NONE;
    }
    if (strcmp(json_text(reason, "code"), "no_agent") == 0) {
        return STALL_NO_AGENT;
    }
    int64_t slots = sum_agents(explanation, "slots");
    return slots > 0 && sum_agents(explanation, "of_sweep") == 0
                   && slots_of_other_servers(where, sweep) >= slots
               ? STALL_NO_SLOT
               : STALL_NONE;
}

void stall_probe(struct stall *stall, const struct where *where, const char *sweep)
{
    if (stall->is_started && mono_before(clock_mono(), stall->probe_at)) {
        return;
    }
    /* The first call only starts the clock: most trials start at once. */
    enum stall_kind found = stall->is_started ? find_stall(where, sweep) : STALL_NONE;
    stall->kind = found == stall->last ? found : STALL_NONE;
    stall->last = found;
    stall->is_started = true;
    stall->probe_at = mono_add_ms(clock_mono(), PROBE_MS);
}

const char *stall_text(enum stall_kind kind)
{
    switch (kind) {
    case STALL_NO_AGENT:
        return "the coordinator has no agent: start one with winnow agent";
    case STALL_NO_SLOT:
        return "the workers of winnow serve hold all slots: stop a server, or restart "
               "the agent or the first command of this home with more --slots";
    case STALL_NONE:
        break;
    }
    return NULL;
}
