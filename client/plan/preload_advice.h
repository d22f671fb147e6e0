/* SPDX-License-Identifier: Apache-2.0 */
/* preload_advice.h – whether to suggest `run.preload` for a sweep that ran here. */
#ifndef CLIENT_PLAN_PRELOAD_ADVICE_H
#define CLIENT_PLAN_PRELOAD_ADVICE_H

#include "base/json.h"

struct sweep_spec;

/* True if importing the script's libraries takes a third of the time of `trials`, which
 * are rows of the query of that name. It tries that, for at most so long. `directory`
 * is the project's. */
bool preload_would_help(const struct sweep_spec *spec,
                        const char *directory,
                        const json_t *trials);

#endif
