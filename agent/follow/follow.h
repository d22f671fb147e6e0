/* SPDX-License-Identifier: Apache-2.0 */
/* follow.h – the metrics files of trials, read while they grow: `metrics: [{file: …}]`,
 * `{csv: …}`, `{tensorboard: …}` and `wandb`. */
#ifndef AGENT_FOLLOW_FOLLOW_H
#define AGENT_FOLLOW_FOLLOW_H

#include <sys/types.h>
#include <uv.h>

#include "base/compiler.h"
#include "base/err.h"
#include "metrics/metric_line.h"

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

/* Right before the program starts: what is in its files by now is not its own. Gives
 * NULL when the sweep names no files. ERR_AGAIN: another trial writes to the same files
 * now, so nobody could tell whose numbers they have; the cause is for the user. */
enum err_code follow_begin(struct follower *follower,
                           const struct follow_config *config,
                           struct follow **follow_out,
                           struct err *err) MUST_USE;

/* The source `wandb`, borrowed; NULL if the sweep has none or `follow` is NULL. */
struct wandb_source *follow_wandb(const struct follow *follow);

/* Its program, to tell its event files from those of other trials. */
void follow_set_pid(struct follow *follow, pid_t pid);

/* Nothing of the program is left: reads the files to their ends, a piece at a time, and
 * calls done(ctx); the last points were told before. */
void follow_finish(struct follow *follow, void (*done)(void *ctx));

/* NULL allowed. */
void follow_destroy(struct follow *follow);

#endif
