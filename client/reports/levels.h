/* SPDX-License-Identifier: Apache-2.0 */
/* levels.h – reads the fidelity from trial objects. */
#ifndef CLIENT_REPORTS_LEVELS_H
#define CLIENT_REPORTS_LEVELS_H

#include "base/json.h"

/* Takes trial_missed_fidelity and the trial's `level`. */
#define NO_FULL_TRIAL "no trial has finished with %s; this one has %g"

/* "epochs = 50" for a trial that has less; else NULL. */
const char *trial_missed_fidelity(const json_t *trial);
bool trials_have_same_level(const json_t *a, const json_t *b);

#endif
