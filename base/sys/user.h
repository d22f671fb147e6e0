/* SPDX-License-Identifier: Apache-2.0 */
/* user.h – the name of a local user. Thread-safe. */
#ifndef BASE_SYS_USER_H
#define BASE_SYS_USER_H

#include "base/compiler.h"

#include <sys/types.h>

/* "ada", or "uid 1007" for one without a name. For the caller to free. */
char *user_name(uid_t uid) MUST_USE;

/* The uid of an account, given by name or as a number. False if there is none. */
bool user_find(const char *account, uid_t *uid_out) MUST_USE;

#endif
