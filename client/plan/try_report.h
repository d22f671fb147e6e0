/* SPDX-License-Identifier: Apache-2.0 */
/* try_report.h – the one-trial sweep of `winnow plan --try`, and the report on its
 * output. */
#ifndef CLIENT_PLAN_TRY_REPORT_H
#define CLIENT_PLAN_TRY_REPORT_H

#include "base/err.h"
#include "base/json.h"
#include "base/str.h"
#include "core/spec/sweep_spec.h"

struct saved_files;

/* Time limit of the trial: enough for one epoch of most programs. */
#define TRY_LIMIT "60s"

/* Rewrites a sweep file to run the point x with a time limit, without pruning, retries,
 * repeats or shared checkpoints. *out is owned. */
enum err_code try_sweep_text(struct str original,
                             const struct sweep_spec *spec,
                             const double *x,
                             char **out,
                             struct err *err) MUST_USE;

/* The one-trial sweep after it ran. Borrowed. */
struct try_source {
    const struct sweep_spec *original; /* as the user wrote it */
    const struct sweep_spec *spec;     /* as it ran */
    const char *home;
    const char *sweep_id;
    const json_t *defaults; /* of try_defaults */
    const struct saved_files *files;
};

/* Fills `report` with the fields that docs/reference/json.md lists for `plan --try`. */
enum err_code
try_report(const struct try_source *run, json_t *report, struct err *err) MUST_USE;

#endif
