/* SPDX-License-Identifier: Apache-2.0 */
/* git_top.h – finds the top of a repository without running git. */
#ifndef BASE_SYS_GIT_TOP_H
#define BASE_SYS_GIT_TOP_H

#include "base/compiler.h"

/* The nearest directory, from this one upwards, that has a `.git`; owned, or NULL. */
char *git_find_top(const char *folder) MUST_USE;

#endif
