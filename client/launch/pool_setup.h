/* SPDX-License-Identifier: Apache-2.0 */
/* pool_setup.h – finds the pool programs, and warns about pools that would waste GPUs.
 */
#ifndef CLIENT_LAUNCH_POOL_SETUP_H
#define CLIENT_LAUNCH_POOL_SETUP_H

#include "base/warn.h"

struct sweep_spec;

/* Warns if jobs will request GPUs that trials do not get. sweep: with its pools; NULL:
 * not known yet. text: one more pool, as pool_spec_parse reads it; NULL: none. */
void pool_warn_idle_gpus(const struct sweep_spec *sweep,
                         const char *text,
                         warn_fn *warn);

/* The directory of the pool programs (owned); NULL: they are not installed. */
char *pool_programs(void);

#endif
