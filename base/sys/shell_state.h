/* SPDX-License-Identifier: Apache-2.0 */
/* shell_state.h – the working directory and environment of a command, for programs that
 * the coordinator runs on its behalf if it takes no tasks (coordinator/hold_tasks.h).
 * They may contain secrets, so they are never stored. The form is the directory and
 * then each NAME=VALUE, each ended by a NUL. */
#ifndef BASE_SYS_SHELL_STATE_H
#define BASE_SYS_SHELL_STATE_H

#include "base/base.h"

/* Appends those of this process. */
void shell_state_capture(struct strbuf *out);

/* The directory, the variables, and NULL. The array is owned, and borrows from `state`,
 * which must be empty or end with a NUL. NULL if it is empty. */
const char **shell_state_words(struct str state) MUST_USE;

#endif
