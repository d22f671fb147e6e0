/* SPDX-License-Identifier: Apache-2.0 */
/* follow.h – follows the files in which a program writes metrics. */
#ifndef AGENT_FOLLOW_FOLLOW_H
#define AGENT_FOLLOW_FOLLOW_H

#include <sys/types.h>
#include <uv.h>

#include "base/base.h"
#include "metrics/formats/formats.h"
#include "metrics/metric_line.h"

/* ---- follow.c: the metrics files of trials, read while they grow: `metrics: [{file:
 * …}]`,
 * `{csv: …}`, `{tensorboard: …}` and `wandb`. */

struct follower; /* looks after the files of an agent's trials */
struct follow;   /* the files of one attempt */
struct sweep_spec;
struct wandb_source;

struct follower *follower_create(uv_loop_t *loop) MUST_USE;
/* Calls closed(ctx) when its handle is gone; every follow was destroyed before. */
void follower_close(struct follower *follower, void (*closed)(void *), void *ctx);

/* What belongs to the attempt; all but `spec` and `env` is borrowed until the end. */
struct follow_config {
    const struct sweep_spec *spec;
    const char *work_dir;
    /* The value of one of the trial's variables, or NULL. */
    const char *(*variable)(void *ctx, struct str name);
    /* Points were found and wait in `points`, or remarks in `names`; with the source
     * `wandb`, also after each poll. */
    void (*found)(void *ctx);
    void *ctx;
    struct metric_names *names;
    struct metric_points *points;
};

/* Call right before the program starts; existing file content is not attributed to it.
 * *follow_out is NULL if the sweep names no files. ERR_AGAIN, with a message for the
 * user: another trial is writing the same files, so values could not be attributed. */
enum err_code follow_begin(struct follower *follower,
                           const struct follow_config *config,
                           struct follow **follow_out,
                           struct err *err);

/* The source `wandb`, borrowed; NULL if the sweep has none or `follow` is NULL. */
struct wandb_source *follow_wandb(const struct follow *follow);

/* Its program, to tell its event files from those of other trials. */
void follow_set_pid(struct follow *follow, pid_t pid);

/* Nothing of the program is left: reads the files to their ends, a piece at a time, and
 * calls done(ctx); the last points were told before. */
void follow_finish(struct follow *follow, void (*done)(void *ctx));

/* NULL allowed. */
void follow_destroy(struct follow *follow);

/* ---- wandb_source.c: the metric source `wandb` of one attempt. */

/* Below WINNOW_TMP. It is the trial's WANDB_DIR, and the first entry of PYTHONPATH. */
#define WANDB_SOURCE_DIR "winnow-wandb"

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
                                  struct err *err);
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
