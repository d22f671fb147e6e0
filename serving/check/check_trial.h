/* SPDX-License-Identifier: Apache-2.0 */
/* check_trial.h – runs the evaluation of a version as a trial, so that it uses an
 * agent and the model's environment and leaves a run with a log, metrics and
 * the predictions. Blocking. */
#ifndef SERVING_CHECK_CHECK_TRIAL_H
#define SERVING_CHECK_CHECK_TRIAL_H

#include <stdbool.h>

#include "base/compiler.h"
#include "base/err.h"
#include "client/connection/where.h"
#include "package/blob.h"
#include "serving/deploy/model_folder.h"
#include "serving/measure/measure.h"

/* Everything besides the model that decides the predictions. */
struct check_data {
    const char *path;
    struct blob_hash hash;
    const char *label;     /* the column; NULL in a step: the trial chooses it */
    const json_t *options; /* "--name=value", for `winnow evaluate` */
};

struct input_spec;

/* The evaluation of a workflow's step is a sweep with a key, which equal evaluations
 * share, and agents fetch its data as an input. All borrowed. */
struct check_trial_step {
    const char *name;
    const struct input_spec *input; /* pinned; replaces check_data's path and hash */
    const char *directory;          /* of a relative path in it */
    const char *experiment;         /* NULL: the default */
    const char *parent_run;         /* NULL: none */
    bool again;                     /* reuse nothing */
};

/* All owned. */
struct check_trial {
    char *scratch; /* the project */
    char *sweep;
    char *run;              /* once it has ended well */
    struct blob_hash key;   /* in a step */
    struct blob_hash files; /* in a step: the digest of the model's files in `key` */
    char *earlier;          /* a finished sweep with this key; NULL: none */
};
void check_trial_fini(struct check_trial *trial);

struct check_trial_config {
    const struct model_folder *folder;
    const struct check_data *data;
    const struct measure_options *measure; /* for the run's own metrics */
    const char *env; /* `project.env` of its sweep; NULL: the model's own */
    bool is_remote;  /* agents elsewhere need the files sent */
    const struct check_trial_step *step; /* NULL: none */
    const char *experiment; /* in a home with users; NULL: the caller's private one */
    bool has_only_metrics;  /* the command of outdated agents, without result files */
};

/* In a step, before check_trial_begin: sets `key` and `earlier`, and also `run` if the
 * earlier results can be reused. Does not read config->folder. */
enum err_code check_trial_find(const struct where *where,
                               const char *version,
                               const struct check_trial_config *config,
                               struct check_trial *out,
                               struct err *err) MUST_USE;

/* Submits the sweep. A coordinator must be running. ERR_VERSION: it or all its agents
 * are too old. */
enum err_code check_trial_begin(const struct where *where,
                                const struct check_trial_config *config,
                                struct check_trial *out,
                                struct err *err) MUST_USE;
/* Finds the run once the sweep has stopped. ERR_STATE with the last error line if
 * the trial failed, or ERR_INVALID if that was due to its input. */
enum err_code check_trial_end(const struct where *where,
                              struct check_trial *trial,
                              struct err *err) MUST_USE;

/* Whether an earlier evaluation still has its results, and used the same data and
 * class (as in model_folder). */
bool check_trial_cached(const struct where *where,
                        const char *run,
                        const struct check_data *data,
                        bool has_base_class);

#endif
