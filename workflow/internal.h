/* SPDX-License-Identifier: Apache-2.0 */
/* internal.h – declarations that only the files of workflow/ use. */
#ifndef WORKFLOW_INTERNAL_H
#define WORKFLOW_INTERNAL_H

#include "base/base.h"
#include "base/json.h"
#include "client/connection/where.h"
#include "workflow/workflow.h"

/* ---- check_step.c: the `check` step of a workflow. Blocking; any thread.
 *
 * The step is decided on every call. Only its evaluations are reused. */

struct input_spec;

struct check_pass {
    bool defers_alias; /* other checks of the version have not passed yet */
    bool is_repeated;  /* this call has evaluated the version already */
};

/* All borrowed. */
struct check_step_config {
    const struct where *where;
    const char *directory;         /* of the workflow's file; absolute */
    const char *experiment;        /* NULL: the default */
    const char *step;              /* its name */
    const char *parent_run;        /* of new evaluations; NULL: none */
    const json_t *keys;            /* the mapping `check`, with scalars as strings */
    const char *version;           /* "digits/7" */
    const struct input_spec *data; /* pinned */
    bool again;                    /* evaluate again */
    bool overrides_rollback;
    struct check_pass pass;
    /* Blocks until the sweep has stopped running. An error ends the check. */
    enum err_code (*wait)(void *ctx, const char *sweep, struct err *err);
    void *ctx;
};

/* Finds the mistakes in `check` that do not depend on the model or the data. */
enum err_code check_step_validate(const json_t *keys, struct err *err);

/* *result_out is {passed, deferred, reused, run, model, reason, warnings, check}: `run`
 * is the evaluation's sweep, and `check` is what `models check -o json` prints.
 * ERR_CLOSED: an evaluation must run, and there is no coordinator. */
enum err_code check_step_run(const struct check_step_config *config,
                             json_t **result_out,
                             struct err *err);

/* ---- check_thread.c: runs a check step on its own thread, so that other steps
 * continue.
 */

struct check_thread;

/* The steps that it needs have results, and the call's run exists. */
enum err_code check_thread_start(const struct call_run *call,
                                 size_t index,
                                 struct check_pass pass,
                                 struct check_thread **out,
                                 struct err *err);
bool check_thread_is_done(struct check_thread *self);
/* The id of the evaluation that it is waiting for (owned); NULL: none. */
char *check_thread_sweep(struct check_thread *self) MUST_USE;
/* Interrupts the check unless it is done, and frees it. Results as of check_step_run.
 */
enum err_code
check_thread_join(struct check_thread *self, json_t **out, struct err *err);

/* ---- step_warnings.c: adds to the `warnings` of a step's record. Blocking. */

/* Compares the step's code with that of the steps before it in this call. */
void step_warn_of_code(struct call *call, struct call_step *step);
/* For a step that has just got its result. */
void step_warn_of_result(struct call *call, size_t index);

#endif
