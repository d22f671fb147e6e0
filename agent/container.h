/* SPDX-License-Identifier: Apache-2.0 */
/* container.h – a trial's program in a container. */
#ifndef AGENT_CONTAINER_H
#define AGENT_CONTAINER_H

#include "agent/prepare/environment.h"
#include "agent/trial_env.h"
#include "base/compiler.h"
#include "base/err.h"

/* Rewrites a launch that is complete but for this: its words run in the container, with
 * the folders of `words` at the same paths. ERR_NOTFOUND: a variable of the agent that
 * the project asks for is not set. */
enum err_code container_wrap(struct trial_launch *launch,
                             const struct trial_env *env,
                             const struct trial_words *words,
                             struct err *err);

#endif
