/* SPDX-License-Identifier: Apache-2.0 */
/* parallel.c – resolves `run.parallel: auto`. */
#include "core/parallel.h"

#include "base/minmax.h"

enum {
    ROUNDS = 4,
    /* Samplers choose about so many points without results anyway. */
    STARTUP_TRIALS = 8
};

uint32_t parallel_auto_limit(bool sampler_learns, uint32_t trials)
{
    if (!sampler_learns || trials == 0) {
        return 0;
    }
    uint32_t per_round = (trials + ROUNDS - 1) / ROUNDS;
    return MAX_OF(per_round, STARTUP_TRIALS);
}
