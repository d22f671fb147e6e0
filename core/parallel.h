/* SPDX-License-Identifier: Apache-2.0 */
/* parallel.h – how many concurrent trials still let a sampler learn from results. */
#ifndef CORE_PARALLEL_H
#define CORE_PARALLEL_H

#include <stdint.h>

/* The limit that `run.parallel: auto` stands for with a budget of `trials`; 0: none. */
uint32_t parallel_auto_limit(bool sampler_learns, uint32_t trials);

#endif
