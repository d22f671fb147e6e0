/* SPDX-License-Identifier: Apache-2.0 */
/* code_files.h – finds the files that make up a version of a project's code. Blocking.
 */
#ifndef AGENT_PREPARE_CODE_FILES_H
#define AGENT_PREPARE_CODE_FILES_H

#include "base/base.h"

typedef VEC(char *) code_paths;

/* Its code, config and small text files, relative to `root`; owned. Of a very large
 * project, those nearest to the top. */
code_paths code_files_find(const char *root) MUST_USE;
bool file_is_sweep_file(const char *path);

#endif
