/* SPDX-License-Identifier: Apache-2.0 */
/* follow.h – what the commands that show a sweep's progress share. */
#ifndef CLI_FOLLOW_H
#define CLI_FOLLOW_H

#include "client/connection/where.h"

/* The time that a running sweep has left; 0: unknown. */
int64_t follow_left_ms(const struct where *where, const char *id);

#endif
