/* SPDX-License-Identifier: Apache-2.0 */
/* hold_tasks.h – the pool calls and notifications that a command carries out itself, so
 * that they have its machine, limits and environment.
 * client/local_cluster/local_tasks.c is the other side.
 *
 * A task is {"notice": see notifier_add_json}, or {"pool", "program", "words", "env",
 * "setting"}. Each response repeats the tasks that the command has not acknowledged.
 * Its report is {"taken": tasks so far on this connection, "answers": [{"pool", "ok",
 * "limited", "terminated", "text"}], "failures": see notifier_failures}. */
#ifndef COORDINATOR_HOLD_TASKS_H
#define COORDINATOR_HOLD_TASKS_H

#include "base/json.h"

struct coordinator;
struct hold;
struct pool_call;

/* These two take the work, and run it in this process unless a command does. */
void hold_tasks_call(struct coordinator *c, uint64_t holder, struct pool_call *call);
void hold_tasks_notify(struct coordinator *c, uint64_t holder, json_t *notice);

void hold_tasks_report(struct coordinator *c, struct hold *hold, const json_t *report);
/* Ends its calls as terminated. */
void hold_tasks_end_calls(struct coordinator *c, struct hold *hold);
/* Sends the notifications that it has not acknowledged from this process. */
void hold_tasks_take_back(struct coordinator *c, struct hold *hold);

#endif
