/* SPDX-License-Identifier: Apache-2.0 */
/* user.h – the name of a local user. Thread-safe. */
#ifndef BASE_SYS_USER_H
#define BASE_SYS_USER_H

#include "base/compiler.h"

#include <sys/types.h>

/* "ada", or "uid 1007" for one without a name. For the caller to free. */
char *user_name(uid_t uid) MUST_USE;

#endif
