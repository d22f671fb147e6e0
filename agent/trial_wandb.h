/* SPDX-License-Identifier: Apache-2.0 */
/* trial_wandb.h – the environment variables and reports of a trial that uses W&B. */
#ifndef AGENT_TRIAL_WANDB_H
#define AGENT_TRIAL_WANDB_H

#include "agent/trial_env.h"

struct env_texts;
struct trial;

/* Appends NAME=VALUE for the variables that keep W&B offline and its metrics readable,
 * if the sweep uses W&B. The user's own values are kept. `changes` already holds those
 * of the trial's environment. */
void trial_wandb_variables(const struct trial_env *env,
                           const struct trial_words *words,
                           struct env_texts *changes);

/* Checks the parameters in wandb.config, and at the program's end, reports warnings. */
void trial_wandb_report(struct trial *trial);

#endif
