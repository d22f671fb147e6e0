/* SPDX-License-Identifier: Apache-2.0 */
/* workflow.h – prints workflows and their steps. */
#ifndef CLI_WORKFLOW_WORKFLOW_H
#define CLI_WORKFLOW_WORKFLOW_H

#include "cli/io/io.h"
#include "cli/io/output.h"
#include "cli/local_run.h"
#include "cli/term/progress.h"
#include "cli/term/term.h"
#include "workflow/workflow.h"

/* ---- options.c: opens the workflow file of a command line. */

#define WORKFLOW_OPTIONS OPT_AGAIN, OPT_REUSE

/* Reads FILE with --set, --again and --reuse. `where` is borrowed by the resolver. */
enum err_code workflow_options_open(const struct opts *opts,
                                    const struct where *where,
                                    bool is_local,
                                    const char *continued_run,
                                    struct resolver **out,
                                    struct err *err);

/* ---- plan.c: `winnow plan` for a workflow. */

/* Appends which steps of FILE would run, and why. Only reads the home. */
enum err_code workflow_plan(const struct opts *opts,
                            enum output_format format,
                            struct strbuf *out,
                            struct err *err);

/* ---- view.c: prints the progress and the result of a workflow's call. */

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
