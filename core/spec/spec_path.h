/* SPDX-License-Identifier: Apache-2.0 */
/* spec_path.h – paths that are relative to `project.workdir`. */
#ifndef CORE_SPEC_SPEC_PATH_H
#define CORE_SPEC_SPEC_PATH_H

#include "base/compiler.h"

/* The same path from the project's top. Owned; NULL if it may lead outside. `workdir`
 * may be NULL. */
char *spec_path_from_top(const char *workdir, const char *path) MUST_USE;

#endif
