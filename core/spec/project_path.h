/* SPDX-License-Identifier: Apache-2.0 */
/* project_path.h – paths in a sweep file start in `project.workdir`, and those in
 * packages and working copies at the project's top. `workdir` may be NULL. */
#ifndef CORE_SPEC_PROJECT_PATH_H
#define CORE_SPEC_PROJECT_PATH_H

#include "base/base.h"
#include "base/json.h"

/* Owned. A path that leaves the project starts with "/" or "..". */
char *project_path_from_top(const char *workdir, const char *path) MUST_USE;
/* The same, but NULL if it may leave the project. */
char *project_path_inside(const char *workdir, const char *path) MUST_USE;
/* The end of `path`; NULL if it is not below the working directory. */
const char *project_path_from_workdir(const char *workdir, const char *path);
/* The way from a directory to `path`; both start at the top. Owned. */
char *project_path_relative(const char *dir, const char *path) MUST_USE;
/* Whether `inner` is `outer` or below it. False if either is NULL. */
bool project_path_contains(const char *outer, const char *inner);

/* The keys of `names` as "'a.py', 'b.py' and 3 more"; owned. NULL: it has none. */
char *project_paths_list(json_t *names) MUST_USE;
/* Whether the project of that sweep file is a directory with `freeze`. */
bool project_is_frozen(const char *sweep_text);

#endif
