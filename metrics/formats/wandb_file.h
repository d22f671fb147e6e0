/* SPDX-License-Identifier: Apache-2.0 */
/* wandb_file.h – reads a file of W&B records while it grows. Pure. */
#ifndef METRICS_FORMATS_WANDB_FILE_H
#define METRICS_FORMATS_WANDB_FILE_H

#include "metrics/formats/wandb_curves.h"

/* A call of wandb.log with thousands of histograms stays far below this. */
#define WANDB_RECORD_BYTES_MAX ((size_t)16 * 1024 * 1024)

enum wandb_file_kind {
    WANDB_FILE_RUN,  /* run-ID.wandb, written by W&B's service process */
    WANDB_FILE_HOOK, /* written by agent/follow/wandb_hook.py */
    WANDB_FILE_KIND_NR
};

/* Receives an entry of wandb.config: its dotted name, and its value as JSON, or without
 * quotes if it is a string. Both are borrowed for the call. */
typedef void (*wandb_config_fn)(void *ctx, const char *name, const char *value);

struct wandb_file;

/* `curves` is borrowed, and shared by the files of an attempt. */
struct wandb_file *wandb_file_create(enum wandb_file_kind kind,
                                     struct wandb_curves *curves,
                                     wandb_config_fn on_config,
                                     void *ctx) MUST_USE;
/* NULL allowed. */
void wandb_file_destroy(struct wandb_file *file);

/* Reads the next bytes, which may be cut anywhere. False: the file is damaged or has
 * too large a record, and must not be fed again; earlier records still count. */
bool wandb_file_feed(struct wandb_file *file,
                     struct str bytes,
                     const struct metric_sink *sink) MUST_USE;

/* Whether a run has ended with an exit code other than 0. */
bool wandb_file_has_failed_run(const struct wandb_file *file);

#endif
