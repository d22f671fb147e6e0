/* SPDX-License-Identifier: Apache-2.0 */
/* explain_internal.h – how a reason is found and told, shared by explain*.c.
 *
 * One function a reason. explain.c lists them in order for each state; the first that
 * gives true ends the search. To add a reason: a row of EXPLAIN_REASONS, a function,
 * its name in the lists where it can apply.
 */
#ifndef COORDINATOR_ENGINE_EXPLAIN_EXPLAIN_INTERNAL_H
#define COORDINATOR_ENGINE_EXPLAIN_EXPLAIN_INTERNAL_H

#include "coordinator/engine/engine_state.h"
#include "coordinator/engine/explain/explain.h"

/* What is asked about. */
struct asking {
    const struct engine *engine;
    const struct sweep_scope *scope;
    const struct sweep *sweep;
    const struct trial *trial; /* NULL: the sweep itself */
    const char *name;          /* of the sweep, for commands */
    struct explanation *out;
};

/* As map_u64_next, for the connected agents that serve the sweep's holder. */
static inline bool next_agent(const struct asking *ask, size_t *pos, void **item)
{
    bool found = false;
    while (!found && map_u64_next(&ask->engine->peers, pos, NULL, item)) {
        found = ((const struct agent *)*item)->group == ask->sweep->group;
    }
    return found;
}

/* Tells what applies; true when nothing behind it matters. */
typedef bool (*why_fn)(const struct asking *ask);

/* Appends a reason; takes text and change (may be NULL). */
void because(const struct asking *ask,
             enum explain_code code,
             char *text,
             char *change);

/* What names the sweep in the caller's commands: its name if that does, else its id. */
const char *explain_ref(const struct asking *ask, const struct sweep *sweep);

static inline const char *plural(uint64_t n)
{
    return n == 1 ? "" : "s";
}

/* ---- explain_wait.c: of sweeps and of trials that wait ---- */

bool why_over(const struct asking *ask);
bool why_paused(const struct asking *ask);
bool why_ask_tell(const struct asking *ask);
bool why_no_coordinator(const struct asking *ask);
bool why_disk_full(const struct asking *ask);
bool why_shutting_down(const struct asking *ask);
bool why_second_node(const struct asking *ask);
bool why_back_off(const struct asking *ask);
bool why_under_way(const struct asking *ask);
bool why_budget(const struct asking *ask);

/* ---- explain_room.c: the same, of agents ---- */

bool why_jobs(const struct asking *ask);
bool why_no_agent(const struct asking *ask);
bool why_resources(const struct asking *ask);
bool why_behind(const struct asking *ask); /* of trials only */
bool why_parallel(const struct asking *ask);
bool why_user_slots(const struct asking *ask);
bool why_agents_full(const struct asking *ask);
bool why_checkpoint(const struct asking *ask); /* of trials only */

#endif
