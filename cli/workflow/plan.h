/* SPDX-License-Identifier: Apache-2.0 */
/* plan.h – `winnow plan` for a workflow. */
#ifndef CLI_WORKFLOW_PLAN_H
#define CLI_WORKFLOW_PLAN_H

#include "cli/io/output.h"

/* Appends which steps of FILE would run, and why. Only reads the home. */
enum err_code workflow_plan(const struct opts *opts,
                            enum output_format format,
                            struct strbuf *out,
                            struct err *err) MUST_USE;

#endif
