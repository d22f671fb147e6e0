/* SPDX-License-Identifier: Apache-2.0 */
/* step_warnings.h – adds to the `warnings` of a step's record. Blocking. */
#ifndef WORKFLOW_STEP_WARNINGS_H
#define WORKFLOW_STEP_WARNINGS_H

#include "workflow/call.h"

/* Compares the step's code with that of the steps before it in this call. */
void step_warn_of_code(struct call *call, struct call_step *step);
/* For a step that has just got its result. */
void step_warn_of_result(struct call *call, size_t index);

#endif
