/* SPDX-License-Identifier: Apache-2.0 */
/* sweep_check.h – whether `winnow plan` would take a text that this program made. */
#ifndef PROJECT_INFER_SWEEP_CHECK_H
#define PROJECT_INFER_SWEEP_CHECK_H

#include "base/compiler.h"
#include "base/err.h"
#include "base/str.h"

/* mlproject: the project's, or empty. *err names the place and the fault. */
enum err_code
sweep_check(struct str text, struct str mlproject, struct err *err) MUST_USE;

#endif
