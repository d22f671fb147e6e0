/* SPDX-License-Identifier: Apache-2.0 */
/* step_sweep.h – requests about the sweep of a step. Blocking. */
#ifndef WORKFLOW_STEP_SWEEP_H
#define WORKFLOW_STEP_SWEEP_H

#include "workflow/call_run.h"

/* "NAME/VERSION" for the `model` of a step's result; owned. NULL for NULL. */
char *step_model_version(const json_t *model) MUST_USE;
/* Makes the outputs that the step refers to available to agents. */
enum err_code
step_stage_inputs(const struct call_run *call, size_t index, struct err *err) MUST_USE;
/* Stores the inputs of all steps, so that a later step gets the version that was hashed
 * even if the file changes meanwhile. */
void step_store_inputs(const struct call_run *call);
/* Sends the step's code and inputs, and submits it. *out is the response. */
enum err_code step_sweep_submit(const struct call_run *call,
                                size_t index,
                                const struct resolved_step *step,
                                json_t **out,
                                struct err *err) MUST_USE;
/* Records that --reuse accepted the sweep for the step's key. */
enum err_code step_sweep_accept(const struct call_run *call,
                                const struct resolved_step *step,
                                struct err *err) MUST_USE;
/* Sets `reason` and `log` of the record of a step whose sweep has no result. */
void step_sweep_explain(struct resolver *resolver,
                        const json_t *sweep,
                        const char *reason,
                        json_t *record);
/* Call it before starting a coordinator, which would otherwise continue all interrupted
 * steps, also those that the workflow no longer needs. Submitting a step resumes it. */
void step_sweeps_pause(struct resolver *resolver, const char *home);

#endif
