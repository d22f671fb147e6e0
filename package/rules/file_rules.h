/* SPDX-License-Identifier: Apache-2.0 */
/* file_rules.h – decides which of a project's files are code, and which are frozen,
 * copied or linked for a trial. Callers look at the disk and pass the facts. */
#ifndef PACKAGE_RULES_FILE_RULES_H
#define PACKAGE_RULES_FILE_RULES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* ---- file_role.c: what a name says about a file. Paths are relative to the project.
 */

enum file_role {
    ROLE_CODE,
    ROLE_CONFIG,
    ROLE_DATABASE, /* it has locks and a journal beside it */
    ROLE_LOG,      /* it may be growing */
    ROLE_MODEL,
    ROLE_OTHER
};

enum file_role file_role_of(const char *path, bool is_executable);
/* Whether a directory of that name holds a tool's records or caches, and so no code. */
bool directory_is_tool_output(const char *name);

#endif
