/* SPDX-License-Identifier: Apache-2.0 */
/* check_step.h – the `check` step of a workflow. Blocking; any thread.
 *
 * The step is decided on every call. Only its evaluations are reused. */
#ifndef WORKFLOW_CHECK_STEP_H
#define WORKFLOW_CHECK_STEP_H

#include <stdbool.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/json.h"
#include "client/connection/where.h"

struct input_spec;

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
    bool again;                    /* evaluate again, and override a rollback */
    /* Blocks until the sweep has stopped running. An error ends the check. */
    enum err_code (*wait)(void *ctx, const char *sweep, struct err *err);
    void *ctx;
};

/* Finds the mistakes in `check` that do not depend on the model or the data. */
enum err_code check_step_validate(const json_t *keys, struct err *err) MUST_USE;

/* *result_out is {passed, reused, run, model, reason, warnings, check}: `run` is the
 * evaluation's sweep, and `check` is what `models check -o json` prints. ERR_CLOSED: an
 * evaluation must run, and there is no coordinator. */
enum err_code check_step_run(const struct check_step_config *config,
                             json_t **result_out,
                             struct err *err) MUST_USE;

#endif
