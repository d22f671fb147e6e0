/* SPDX-License-Identifier: Apache-2.0 */
/* line_flush.h – makes the output of a trial's programs line-buffered on a pipe. */
#ifndef AGENT_PROCESS_LINE_FLUSH_H
#define AGENT_PROCESS_LINE_FLUSH_H

#include <stddef.h>

#include "base/compiler.h"

/* Puts the library agent/helper/flush.c into a folder below the first of the places
 * that can be named in LD_PRELOAD, and gives what to say there (mem_free). NULL: this
 * machine has no use for it, which is no fault. Blocks; once at an agent's start. */
char *line_flush_open(const char *const *places, size_t len) MUST_USE;

#endif
