/* SPDX-License-Identifier: Apache-2.0 */
/* sweep_file.h – one revision of a sweep file, received from the coordinator and
 * parsed. */
#ifndef AGENT_PREPARE_SWEEP_FILE_H
#define AGENT_PREPARE_SWEEP_FILE_H

#include "agent/process/process.h"
#include "base/base.h"
#include "core/message.h"
#include "metrics/state/state.h"
#include "package/blob.h"

struct metric_rules;
struct prepared;
struct pruner_registry;
struct sampler_registry;
struct sweep_spec;

/* Shared by its attempts. */
struct sweep_file {
    size_t refs;
    uint32_t sweep;
    uint32_t revision;
    char *sweep_id;
    char *experiment; /* its name; NULL: Default */
    char *experiment_id;
    char *experiment_location;  /* of its runs' artifacts; NULL: the home */
    char *directory;            /* of the project: directory + project.path */
    struct blob_hash package;   /* of the project; empty: `directory` is used itself */
    uint64_t package_bytes;     /* 0: the coordinator does not have it */
    uint64_t kept_bytes;        /* of an attempt's working copy, at most; 0: none */
    char *checkpoint_path;      /* of run.checkpoint.path, absolute; NULL: not given */
    struct sweep_spec *spec;    /* NULL when `error` is set */
    struct metric_rules *rules; /* NULL when `error` is set */
    char *error;
    bool takes_turns;        /* the user was told that its trials do not run at once */
    bool suggest_warned;     /* the user has seen a warning of `winnow suggest` */
    unsigned wandb_warnings; /* bits of those shown, see agent/trial_wandb.c */
    uint64_t private_inputs; /* bit i % 64: attempts get a copy of input i */
    struct series_history series;
    struct secret_mask secrets;
};

/* Parses what the coordinator sent; never fails, see `error`. One reference. */
struct sweep_file *sweep_file_create(const struct msg_sweep *message,
                                     const struct sampler_registry *samplers,
                                     const struct pruner_registry *pruners) MUST_USE;
void sweep_file_unref(struct sweep_file *file);
/* The files that the command of a trial at x names are there; `folder`: the project. */
enum err_code sweep_file_check(const struct sweep_file *file,
                               const struct prepared *prepared,
                               const double *x,
                               struct err *err) MUST_USE;
/* Of one revision of a sweep's file. */
uint64_t sweep_file_key(uint32_t sweep, uint32_t revision);

#endif
