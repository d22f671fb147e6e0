/* SPDX-License-Identifier: Apache-2.0 */
/* wandb_source.h – the metric source `wandb` of one attempt. */
#ifndef AGENT_FOLLOW_WANDB_SOURCE_H
#define AGENT_FOLLOW_WANDB_SOURCE_H

#include "metrics/formats/formats.h"

/* Below WINNOW_TMP. It is the trial's WANDB_DIR, and the first entry of PYTHONPATH. */
#define WANDB_SOURCE_DIR "winnow-wandb"

struct sweep_spec;
struct wandb_source;

/* An entry of wandb.config that has the name of a parameter. Both strings are owned. */
struct wandb_param {
    char *name;
    char *value;
};

/* How an attempt's values were read. */
struct wandb_outcome {
    bool has_run;  /* the program started a W&B run */
    bool buffered; /* the hook was not loaded, so W&B's own files were read */
    bool damaged;  /* a file was not read to its end */
    bool failed;   /* a run ended with an exit code other than 0 */
    /* A metric that decides results or pruning and that …, or NULL; borrowed from the
     * sweep file. */
    const char *of_several_runs; /* more than one W&B run logged */
    const char *went_back;       /* was logged with a lower `step=` than before */
    const char *only_printed;    /* the pruner would have needed earlier */
};

/* Whether the sweep's `metrics` include `wandb`. */
bool wandb_source_is_used(const struct sweep_spec *spec);

/* Installs the hook in the attempt's scratch directory. `spec` is borrowed. */
enum err_code wandb_source_create(const struct sweep_spec *spec,
                                  const char *tmp_dir,
                                  struct wandb_source **source_out,
                                  struct err *err) MUST_USE;
/* NULL allowed. */
void wandb_source_destroy(struct wandb_source *source);

/* Reads a bounded part of what is new; true: there may be more. */
bool wandb_source_poll(struct wandb_source *source, const struct metric_sink *sink);
/* The program has exited and everything was polled. */
void wandb_source_end(struct wandb_source *source, const struct metric_sink *sink);

/* Whether the program has started a W&B run by now. */
bool wandb_source_has_run(struct wandb_source *source);
/* Takes points that were parsed from the program's output. During a W&B run they are
 * held back, and appended at the end only if W&B never received their metric. */
void wandb_source_hold_printed(struct wandb_source *source,
                               struct metric_points *points);

/* Whether printed points are being held back now. */
bool wandb_source_is_holding(struct wandb_source *source);
/* Whether W&B has received every metric that decides results or pruning. */
bool wandb_source_has_results(const struct wandb_source *source);

/* Takes the oldest one; false: there is none. */
bool wandb_source_take_param(struct wandb_source *source,
                             struct wandb_param *param_out);
/* True once, after wandb_source_end. */
bool wandb_source_take_outcome(struct wandb_source *source,
                               struct wandb_outcome *outcome_out);

#endif
