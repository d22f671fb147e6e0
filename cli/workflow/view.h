/* SPDX-License-Identifier: Apache-2.0 */
/* view.h – prints the progress and the result of a workflow's call. */
#ifndef CLI_WORKFLOW_VIEW_H
#define CLI_WORKFLOW_VIEW_H

#include "cli/term/print.h"
#include "cli/term/progress.h"
#include "workflow/call.h"

/* On stderr: the step's new state. Failures and warnings are printed even if quiet. */
void view_step(struct progress *progress,
               const struct call *call,
               const struct call_step *step);
/* On a terminal: one line for all running steps. */
void view_status(struct progress *progress, const struct call *call);
/* On stdout. `state` is that of the call. Returns the exit status of the write. */
int view_result(const struct call *call,
                const char *state,
                const char *error,
                enum output_format format);

#endif
