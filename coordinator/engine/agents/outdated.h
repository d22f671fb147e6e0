/* SPDX-License-Identifier: Apache-2.0 */
/* outdated.h – reports trials that an older agent runs differently than recorded. */
#ifndef COORDINATOR_ENGINE_AGENTS_OUTDATED_H
#define COORDINATOR_ENGINE_AGENTS_OUTDATED_H

#include "base/strbuf.h"
#include "coordinator/engine/engine_state.h"

/* If the agent would pass one of the trial's values in another spelling, or give a
 * pruner other steps or series, appends that to the cause of the assignment, and warns
 * once per sweep in the log and in a tag. */
void outdated_check(struct engine *engine,
                    const struct agent *agent,
                    const struct trial *trial,
                    struct strbuf *cause,
                    struct effects *effects);

#endif
