/* SPDX-License-Identifier: Apache-2.0 */
/* chaos_trial.h – runs one trial of a chaos run and records what it prints. */
#ifndef CLIENT_CHAOS_CHAOS_TRIAL_H
#define CLIENT_CHAOS_CHAOS_TRIAL_H

#include "base/base.h"
#include "base/warn.h"

/* The directory of a chaos run's record. An agent that has this variable starts trials
 * through CHAOS_TRIAL_VERB and uses projects in place. */
#define CHAOS_RECORD_ENV "WINNOW_CHAOS_RECORD"
#define CHAOS_TRIAL_VERB "chaos-trial"

/* Runs argv (ends in NULL) and gives its exit status as a shell would. ERR_USAGE: there
 * is no command, or this is not a chaos run. */
enum err_code
chaos_trial_run(char **argv, warn_fn *warn, int *status_out, struct err *err);

#endif
