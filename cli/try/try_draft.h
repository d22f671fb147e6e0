/* SPDX-License-Identifier: Apache-2.0 */
/* try_draft.h – the trial of `init --try`. */
#ifndef CLI_TRY_TRY_DRAFT_H
#define CLI_TRY_TRY_DRAFT_H

#include "base/base.h"
#include "base/json.h"

/* Runs the first point of a sweep file in a copy of the current directory. `limit` may
 * be NULL. *report_out is owned, and stays NULL if the trial was cut short. */
enum err_code try_draft(const char *text,
                        const char *limit,
                        json_t **report_out,
                        struct err *err) MUST_USE;

#endif
