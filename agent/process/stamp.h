/* SPDX-License-Identifier: Apache-2.0 */
/* stamp.h – detects whether a file or directory has changed since it was stamped.
 *
 * Any change to a file updates its ctime, and adding or removing an entry updates the
 * times of its directory. But file system clocks tick every 10 ms or even every 2 s,
 * and a program may write within the tick of the stamp. So a file is backdated before
 * it is stamped, and any later write gives it another time.
 *
 * Blocking; any thread. */
#ifndef AGENT_PROCESS_STAMP_H
#define AGENT_PROCESS_STAMP_H

#include "base/compiler.h"

#include <stdbool.h>
#include <sys/stat.h>

struct stamp {
    struct stat was;
};

/* Paths are taken as openat(2) does, links are not followed. False: it cannot be
 * stamped. */
bool stamp_take(int at, const char *path, struct stamp *stamp_out) MUST_USE;
/* Nothing was done to it. A stamp that was never taken does not hold. */
bool stamp_holds(int at, const char *path, const struct stamp *stamp) MUST_USE;

#endif
