/* SPDX-License-Identifier: Apache-2.0 */
/* lab.h – runs with busy, broken or packed GPUs, and several broken nodes. */
#ifndef TESTS_SIM_LAB_H
#define TESTS_SIM_LAB_H

#include "coordinator/engine/event.h"
#include "tests/sim/proc.h"

/* Turns the plan of a seed that ends in 1 into a lab's. One that ends in 7 packs. */
void lab_plan(struct sim *sim);
/* Adds the busy GPUs to a hello or heartbeat, as an agent's shell does. */
void lab_add_load(struct sim *sim, size_t node, struct event *event);
/* The time until its next line, which neighbors on a packed GPU prolong. */
int64_t lab_interval_ms(const struct sim *sim, const struct proc *proc);
/* Makes a new process fail if its place does not let it run. */
void lab_start(const struct sim *sim, struct proc *proc);

#endif
