/* SPDX-License-Identifier: Apache-2.0 */
/* step_text.h – a step as an ordinary sweep file.
 *
 * `results` has an entry for each step of the workflow: the response of where_outputs
 * (client/connection/outputs.h). Those of the step's `needs` must be present. */
#ifndef CORE_WORKFLOW_STEP_TEXT_H
#define CORE_WORKFLOW_STEP_TEXT_H

#include "core/workflow/workflow.h"

/* The sweep file of a step that is not a check; owned. If `results` is NULL, it has
 * sample values in their place and serves only for validation. */
char *step_text(const struct workflow *workflow, size_t step, json_t *const *results);

/* One of a step's inputs, as its sweep would get it. Free it with input_spec_fini. */
enum err_code step_input_resolve(const struct workflow *workflow,
                                 const struct step_input *input,
                                 json_t *const *results,
                                 struct input_spec *out,
                                 struct err *err) MUST_USE;

/* The part of the message after "SOURCE:LINE:COLUMN: ", or all of it. */
const char *step_error_text(const struct err *fault, const char *source);

/* Rewrites a message about the step's `text`, which was parsed under the name `source`,
 * so that it has a position in the workflow file. */
void step_locate(const struct workflow *workflow,
                 size_t step,
                 const char *text,
                 const char *source,
                 struct err *fault);

/* Whether the step's own value hides the top-level one at a dotted path. */
bool step_hides(const struct workflow *workflow, size_t step, const char *path);

#endif
