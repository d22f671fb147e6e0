/* SPDX-License-Identifier: Apache-2.0 */
/* check_trial.h – a version's evaluation as a trial, so that it runs on an agent, in
 * the model's environment, and leaves a run with log and metrics. Blocking. */
#ifndef SERVING_CHECK_CHECK_TRIAL_H
#define SERVING_CHECK_CHECK_TRIAL_H

#include <stdbool.h>

#include "base/compiler.h"
#include "base/err.h"
#include "coordinator/client/where.h"
#include "project/package/blob.h"
#include "serving/deploy/model_folder.h"
#include "serving/measure/measure.h"

/* The rows and their right answers. */
struct check_data {
    const char *path;
    struct blob_hash hash;
    const char *label; /* the column */
};

/* All owned. */
struct check_trial {
    char *scratch; /* the project */
    char *sweep;
    char *run; /* once it has ended well */
};
void check_trial_fini(struct check_trial *trial);
#define AUTO_CHECK_TRIAL CLEANUP(check_trial_fini)

struct check_wish {
    const struct model_folder *folder;
    const struct check_data *data;
    const char *env; /* `project.env` of its sweep; NULL: as the model says */
    bool is_remote;  /* agents elsewhere need the files sent */
};

/* Submits the sweep. A coordinator must be running. */
enum err_code check_trial_begin(const struct where *where,
                                const struct check_wish *wish,
                                struct check_trial *out,
                                struct err *err) MUST_USE;
/* Reads the metrics once the sweep has stopped. ERR_STATE with the last error line if
 * the trial failed. */
enum err_code check_trial_end(const struct where *where,
                              struct check_trial *trial,
                              struct metrics *out,
                              struct err *err) MUST_USE;

/* What an earlier run found; false: it is gone, or was about other data. */
bool check_trial_kept(const struct where *where,
                      const char *run,
                      const struct check_data *data,
                      struct metrics *out);

#endif
