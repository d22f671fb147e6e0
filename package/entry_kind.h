/* SPDX-License-Identifier: Apache-2.0 */
/* entry_kind.h – recognises the entries of a project that are not its code. Blocking.
 */
#ifndef PACKAGE_ENTRY_KIND_H
#define PACKAGE_ENTRY_KIND_H

#include <stdbool.h>

/* A virtual environment or a conda environment. */
bool entry_is_environment(const char *dir);
/* A home or an agent's work directory, under any name. */
bool entry_is_home(const char *dir);
/* Hidden files, caches, environments and homes, which are never a trial's results. */
bool entry_is_incidental(const char *path, bool is_dir);
/* Judged by the path alone, which is relative to the project. */
bool entry_is_saved_model(const char *path);

#endif
