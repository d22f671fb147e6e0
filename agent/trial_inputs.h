/* SPDX-License-Identifier: Apache-2.0 */
/* trial_inputs.h – what an attempt finds on disk when it starts: its working directory,
 * its config file, and W&B's files. */
#ifndef AGENT_TRIAL_INPUTS_H
#define AGENT_TRIAL_INPUTS_H

#include "agent/trial_env.h"

struct trial;
struct trial_inputs;

/* Where it works; it gets a copy of the project if the sweep needs that. */
enum err_code trial_work_dir_take(struct trial *trial,
                                  const char **dir_out,
                                  struct err *err) MUST_USE;

/* Decides the files, and adds their paths to `words`. NULL if it needs none. */
struct trial_inputs *trial_inputs_create(struct trial_words *words) MUST_USE;
/* Writes them, once the working directory exists. Any thread. */
enum err_code trial_inputs_write(struct trial *trial, struct err *err) MUST_USE;
/* The program has started: keeps its config file as an artifact. */
void trial_inputs_keep(struct trial *trial);
/* The program has exited: warns if it succeeded without reading its config file. */
void trial_inputs_check(struct trial *trial);
/* NULL allowed. */
void trial_inputs_destroy(struct trial_inputs *inputs);

#endif
