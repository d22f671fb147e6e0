/* SPDX-License-Identifier: Apache-2.0 */
/* workflow_file.h – reads a workflow file and validates each step with its project. */
#ifndef WORKFLOW_WORKFLOW_FILE_H
#define WORKFLOW_WORKFLOW_FILE_H

#include "client/project/spec_overrides.h"
#include "core/workflow/workflow.h"

/* All owned. */
struct workflow_file {
    struct workflow *workflow;
    char *directory; /* absolute */
    char **left_out; /* of each step's code: the file itself and all inputs */
    size_t left_out_len;
    bool is_local; /* as in struct spec_file; set by the caller */
};

/* Whether the file can be read and has `steps`. */
bool workflow_file_is(const char *path);

/* Applies the overrides and checks all steps; inputs are not hashed. Warnings, and all
 * errors but the last, go to overrides->warn. Positions are those in the file. */
enum err_code workflow_file_read(const char *path,
                                 const struct spec_overrides *overrides,
                                 struct workflow_file *out,
                                 struct err *err) MUST_USE;

/* A step's sweep; `results` is as for step_text. Pin the workflow's inputs first. The
 * caller frees *file_out, also after an error; it borrows from `file`. */
enum err_code workflow_file_step(const struct workflow_file *file,
                                 size_t step,
                                 json_t *const *results,
                                 struct spec_file *file_out,
                                 struct sweep_spec **spec_out,
                                 struct err *err) MUST_USE;

/* A zeroed one is allowed. */
void workflow_file_fini(struct workflow_file *file);

#endif
