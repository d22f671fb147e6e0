/* SPDX-License-Identifier: Apache-2.0 */
/* parallel_warning.h – warns when most trials would start before the first result. */
#ifndef CLIENT_PLAN_PARALLEL_WARNING_H
#define CLIENT_PLAN_PARALLEL_WARNING_H

#include <stdint.h>

#include "base/warn.h"

struct sweep_spec;

/* slots: the trials that the machines can run concurrently; 0: unknown, so only
 * `run.parallel` counts. */
void parallel_warn(const struct sweep_spec *spec, uint64_t slots, warn_fn *warn);

/* The slots of the sweep's pools and of one more, as pool_spec_parse reads it (NULL:
 * none). */
uint64_t parallel_pool_slots(const struct sweep_spec *spec, const char *pool_text);

#endif
