/* SPDX-License-Identifier: Apache-2.0 */
/* local_run.h – runs one sweep on the command's own workers until it ends: what `run
 * FILE` and `resume SWEEP` do. */
#ifndef CLI_LOCAL_RUN_H
#define CLI_LOCAL_RUN_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "cli/cli.h"
#include "cli/offer.h"
#include "cli/term/progress.h"
#include "client/project/spec_file.h"

/* The exit status when hooks.tick has ended the run. */
#define LOCAL_RUN_HANDED_OVER 75
/* The exit status after a signal. */
#define LOCAL_RUN_INTERRUPTED 130

struct launch;

/* Each may be NULL. */
struct local_run_hooks {
    /* The sweep is in the store and has work to do. An error ends the run. */
    enum err_code (*started)(void *ctx,
                             const char *sweep_id,
                             const char *name,
                             struct err *err);
    /* Several times a second from then on, with the status of struct local_workers.
     * True: exit now, and leave the jobs running. */
    bool (*tick)(void *ctx, const json_t *status, uint64_t trials_ended);
    /* Before the pool's jobs are cancelled. `failure` says why it cannot start any;
     * NULL: no sweep is running any more. */
    void (*ending)(void *ctx, const char *failure);
    void *ctx;
};

/* Borrowed for the call. */
struct local_run_config {
    const char *home;
    struct offer offer; /* of its agent */
    struct coordinator_options coordinator;
    const char *http; /* address of the web page; NULL: the usual one or, if that is
                       * taken, a free port; "none" */
    bool quiet;
    const struct spec_file *file;  /* to submit; NULL: resume `sweep` */
    const struct sweep_spec *spec; /* what stands in it */
    const struct origin *origin;   /* of its project; NULL: found out while it runs */
    const char *sweep;
    /* The id of the detached launch that this command is part of; NULL: none. Without
     * `file` and `sweep`, it does what is left of that sweep and leaves its state
     * alone, and the exit status is 0 in whichever state it ends. */
    const char *launch_id;
    bool runs_package; /* `sweep` is an id, and its trials run its stored files */
    bool
        was_running; /* `sweep` was interrupted, so results may arrive that finish it */
    bool has_overrides;    /* the text of `file` is not that on disk */
    bool offered_retry;    /* so the user knows that the code has changed */
    bool force_new;        /* submit as a new sweep */
    bool continues;        /* see struct ev_submit */
    bool once;             /* it is only looked at: an interrupt ends it at once */
    bool continues_others; /* the interrupted sweeps too, if it is alone in the home */
    bool is_detached; /* exits at a pause, but only after the sweeps it has adopted */
    struct local_run_hooks hooks;
    struct driver_pipe *driver;            /* may be NULL */
    const struct trial_observer *observer; /* of its agent; may be NULL */
    bool has_pool;    /* jobs run the trials, and not this process */
    const char *pool; /* added to those of the sweep file (core/spec/pool_spec.c); may
                         be NULL */
    bool keeps_pool;  /* its jobs outlive the run, and it survives outages of the batch
                         system */
    bool uses_shared_pools;     /* see struct local_workers_config */
    const struct launch *place; /* of its trials; needed with `continues_others` */
    const char *place_note;     /* printed once it has work to do; may be NULL */
    const char *job_lines;      /* start each of their scripts; may be NULL */
    const char *listen;         /* for their agents; NULL: all addresses */
    const char *cache_dir;      /* NULL: the usual one */
    uint64_t cache_bytes_max;   /* 0: the usual size */
    /* Gets the sweep's id (mem_free) and nothing is printed of how it ended; NULL: it
     * is told. */
    char **sweep_id_out;
};

/* Runs; prints progress to stderr and the best trial to stdout; gives the exit status
 * (docs/commands.md). */
int local_run(const struct local_run_config *config);
/* Prints what local_run does at the start of a sweep of local_sweep_record. Returns
 * whether that has work to do. */
bool local_run_announce(const struct local_run_config *config, const json_t *sweep);

/* ---- local_sweep.c: gives the sweep of a local_run_config to the coordinator. */

struct command_workers;

/* Starts the agent, submits or resumes the sweep, and holds it. *out: the response to
 * `submit` or `resume`, and the sweep as a poll describes it. */
enum err_code local_sweep_open(const struct local_run_config *config,
                               struct command_workers *command,
                               json_t **out,
                               struct err *err) MUST_USE;
/* Adopts the interrupted sweeps that the command also runs, and warns of them. */
void local_sweep_adopt_others(const struct local_run_config *config,
                              struct local_workers *workers,
                              const json_t *own);
/* Says what an edited file has done to the sweep of local_sweep_open. */
void local_sweep_say_changes(const struct local_run_config *config,
                             const json_t *sweep);
/* Records that the sweep's later trials run other files than its earlier ones. */
void local_sweep_tag_changed(const char *home, const char *id);
/* Records when the files that its trials run last changed, if that is news. */
void local_sweep_tag_change_time(const char *home, const char *id);
/* The same as local_sweep_open for a holder that starts later, with config->pool. */
enum err_code local_sweep_record(const struct local_run_config *config,
                                 json_t **out,
                                 struct err *err) MUST_USE;

/* ---- command_workers.c: the workers of a command that signals end. */

bool local_run_has_pool(const struct local_run_config *config);

struct command_workers {
    struct local_workers workers;
    const struct local_run_config *config;
    struct progress *progress;
    struct end_signals signals;
    char *home; /* absolute */
    atomic_bool is_interrupted;
};

/* `base` has the settings and the on_status callback that `config` does not give; that
 * callback gets `self`. Handles the process's signals from then on. Close them after an
 * error too. */
enum err_code command_workers_open(struct command_workers *self,
                                   const struct local_run_config *config,
                                   struct local_workers_config base,
                                   struct progress *progress,
                                   struct err *err) MUST_USE;
/* Checks config->spec against this machine, and starts the agent. */
enum err_code command_workers_start_agent(struct command_workers *self,
                                          const char *sweep_id,
                                          struct err *err) MUST_USE;
/* Returns whether the home is free now, and no coordinator is expected to want it. */
bool command_workers_close(struct command_workers *self);

/* Cancels the jobs of the holder with that name, unless it is running. They are
 * submitted from the working directory. Returns an exit status. */
int command_workers_cancel_jobs(const char *home, const char *holder);

/* ---- local_result.c ---- */

struct where;
/* Tells how the sweep ended and its best trials, the latter on stdout or, if stdout is
 * for something else, on stderr, and unless quiet what to do now; gives the exit status
 * (0 finished, 1 otherwise or if all trials failed). where: a home or a coordinator. */
int local_run_result(const struct where *where,
                     const char *sweep_id,
                     bool to_stdout,
                     bool quiet);
/* The same without the notes whose kinds are the keys of `printed`. */
int local_run_result_without(const struct where *where,
                             const char *sweep_id,
                             bool to_stdout,
                             bool quiet,
                             const json_t *printed);

#endif
