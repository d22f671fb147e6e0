/* SPDX-License-Identifier: Apache-2.0 */
/* import_internal.h – what the files of `winnow import --mlflow` share. Each brings one
 * kind of thing, and only what is not here yet, so that doing it again goes on where it
 * ended.
 */
#ifndef CLIENT_MLFLOW_IMPORT_IMPORT_INTERNAL_H
#define CLIENT_MLFLOW_IMPORT_IMPORT_INTERNAL_H

#include <stdint.h>

#include "base/err.h"
#include "base/json.h"
#include "base/map.h"
#include "base/times.h"
#include "base/vec.h"
#include "client/mlflow/import/import_mlflow.h"
#include "client/mlflow/import/tracker.h"
#include "client/mlflow/source.h"
#include "package/blob.h"

/* What a write is about (struct tracker_note). */
enum import_note {
    IMPORT_PIECE, /* of a run: one that fails spoils the run */
    IMPORT_NEW,   /* the last of a run that was not here */
    IMPORT_MORE,  /* the last of one that was */
    IMPORT_FILE,
    IMPORT_ENTRY /* of the registry, or a logged model */
};

/* A file whose entry is being written. Owned. */
struct import_file {
    char *path;
    struct blob_hash hash;
};

struct import_counts {
    uint64_t experiments;
    uint64_t runs_new, runs_more, runs_same;
    uint64_t points;
    uint64_t files, file_bytes;
    uint64_t files_stay; /* runs and models whose files stay where they are … */
    uint64_t files_lost; /* … or should be within reach, but are not found */
    uint64_t models, versions, logged_models;
    uint64_t prompts; /* among the models */
    uint64_t skipped; /* reported one by one */
};

struct import {
    const struct mlflow_import_config *config;
    struct tracker *tracker;
    struct mlflow_source *source;
    const char *home;
    bool dry_run;
    struct import_counts counts;
    struct mlflow_survey survey;
    struct map_str failed; /* ids of runs, names of entries: told of already */
    struct map_str seen;   /* ids of runs and logged models that were read */
    /* import_registry.c */
    json_t *models; /* until their aliases are set */
    /* Model name → number → creation time: this home's versions, until they are read
     * from the source. */
    json_t *past_versions;
    json_t *tagged_highest; /* model name → highest version in tags of logged models */
    /* import_files.c */
    bool found_files;
    char *incoming; /* folder for files that are not in their place; NULL: none yet */
    uint64_t incoming_len;
    VEC(struct import_file) files; /* in the order of their entries … */
    size_t files_done;             /* … of which so many are settled */
    struct err file_err;           /* why one could not be put in its place */
    struct mono say_next;          /* when progress is shown again */
};

/* Tells that something was left out, and counts it. */
void import_left_out(struct import *import, const char *what, const char *why);
/* Shows how far it is, now and then. */
void import_progress(struct import *import);

/* 0 if it is not there. */
int64_t import_number(const json_t *object, const char *name);
/* The {"key", "value"} of `theirs` that `ours` has not so; a new array. */
json_t *import_pairs_new(const json_t *theirs, const json_t *ours);

/* ---- import_summary.c ---- */

/* A new object of counts. */
json_t *import_summary(const struct import *import);
/* Warns of what was not copied, except for the items of import_left_out. */
void import_warn(const struct import *import);

/* ---- import_runs.c ---- */

/* All runs of one experiment, which is `here_id` here. */
enum err_code import_runs(struct import *import,
                          const char *experiment_id,
                          const char *here_id,
                          struct err *err);

/* ---- import_files.c ---- */

/* The files of runs or logged models, as far as they can be reached. */
enum err_code import_files(struct import *import,
                           const struct mlflow_holder *holders,
                           size_t len,
                           struct err *err);
/* A file's entry is written, or was refused. */
void import_file_done(struct import *import, enum err_code code);
void import_files_end(struct import *import);

/* ---- import_registry.c ---- */

enum err_code import_registry(struct import *import, struct err *err);
enum err_code import_logged_models(struct import *import,
                                   const char *experiment_id,
                                   const char *here_id,
                                   struct err *err);

#endif
