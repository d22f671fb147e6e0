/* SPDX-License-Identifier: Apache-2.0 */
/* commands.h – simulated `winnow run`, `resume` and `confirm`, which hold their sweeps
 * and bring their own agents.
 *
 * Node 0 is a `winnow agent` that joins the coordinator. Every other node is the work
 * directory of one command at a time. A command and its agent are one process, so the
 * faults that kill or freeze the agent do the same to the command. */
#ifndef TESTS_SIM_COMMANDS_H
#define TESTS_SIM_COMMANDS_H

#include "coordinator/engine/engine.h"
#include "tests/sim/sim.h"

/* Set in the tokens and peers of commands. */
#define COMMAND_BIT (UINT64_C(1) << 62)

/* Sets sim->commands, if the plan has commands. Release it with mem_free. */
void commands_start(struct sim *sim);

/* Whether the node's agent is started by commands. */
bool commands_own_node(const struct sim *sim, size_t node);
/* The holder that the node's agent names in its hello, or NULL. Valid for the run. */
const char *commands_holder_at(const struct sim *sim, size_t node);
void commands_agent_died(struct sim *sim, size_t node);

/* Called before EV_START. */
void commands_coord_starts(struct sim *sim, struct engine *engine);
void commands_reply(struct sim *sim, const struct fx_reply *reply);

#endif
