/* SPDX-License-Identifier: Apache-2.0 */
/* source_pattern.h – the path of a metric source as a pattern for glob(3). */
#ifndef AGENT_FOLLOW_SOURCE_PATTERN_H
#define AGENT_FOLLOW_SOURCE_PATTERN_H

#include "agent/follow/follow.h"

/* The absolute pattern (owned) for `text`, a path in the sweep file. NULL if a variable
 * is not set or leads out of the directory. */
char *source_pattern(const struct follow_config *config, const char *text) MUST_USE;

#endif
