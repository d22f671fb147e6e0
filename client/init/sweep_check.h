/* SPDX-License-Identifier: Apache-2.0 */
/* sweep_check.h – validates a drafted sweep file as `winnow plan` does. */
#ifndef CLIENT_INIT_SWEEP_CHECK_H
#define CLIENT_INIT_SWEEP_CHECK_H

#include "base/compiler.h"
#include "base/err.h"
#include "base/str.h"

/* `mlproject` is the project's MLproject file, or empty. *err includes the position. */
enum err_code
sweep_check(struct str text, struct str mlproject, struct err *err) MUST_USE;

#endif
