/* SPDX-License-Identifier: Apache-2.0 */
/* checkpoint_dirs.h – the directories of a home in which trials keep checkpoints and
 * snapshots, each in a subdirectory SWEEP_ID. Blocking; any thread. */
#ifndef STORE_CHECKPOINT_DIRS_H
#define STORE_CHECKPOINT_DIRS_H

#include "base/base.h"

/* HOME/agent for 1, then HOME/agent-2, …; owned. */
char *home_agent_dir(const char *home, unsigned number) MUST_USE;
bool home_agent_dir_is_past_last(const char *home, unsigned number);

struct checkpoint_dirs {
    VEC(char *) paths;
};

/* HOME/checkpoints and those of the home's agent directories, as far as they exist. */
struct checkpoint_dirs checkpoint_dirs_find(const char *home) MUST_USE;
void checkpoint_dirs_fini(struct checkpoint_dirs *dirs);
#define AUTO_CHECKPOINT_DIRS CLEANUP(checkpoint_dirs_fini)

/* The disk space that removing the sweep's subdirectory would free: in one of them, and
 * in all. */
uint64_t checkpoint_dir_size(const char *dir, const char *sweep_id);
uint64_t checkpoint_dirs_size(const struct checkpoint_dirs *dirs, const char *sweep_id);

#endif
