/* SPDX-License-Identifier: Apache-2.0 */
/* local_run.h – runs one sweep on the command's own workers until it ends: what `run
 * FILE` and `resume SWEEP` do. */
#ifndef CLI_LOCAL_RUN_H
#define CLI_LOCAL_RUN_H

#include <stdatomic.h>
#include <stdint.h>

#include "cli/cli.h"
#include "cli/offer.h"
#include "cli/term/progress.h"
#include "client/start/follow.h"
#include "client/start/reach.h"

/* The exit status when hooks.tick has ended the run. */
#define LOCAL_RUN_HANDED_OVER 75
/* The exit status after a signal. */
#define LOCAL_RUN_INTERRUPTED 130

/* Borrowed for the call. */
struct local_run_config {
    const char *home;
    struct start_request request;
    struct local_workers_config workers; /* command_workers_open adds the rest */
    struct start_hooks hooks;
    struct driver_pipe *driver; /* may be NULL */
    bool quiet;
    bool once;              /* it is only looked at: an interrupt ends it at once */
    bool offered_retry;     /* so the user knows that the code has changed */
    bool takes_changes;     /* the user chose to continue with changed code or data */
    const char *place_note; /* printed once it has work to do; may be NULL */
    progress_describe_fn *describe_progress; /* may be NULL */
    /* Gets the sweep's id (mem_free) and nothing is printed of how it ended; NULL: it
     * is told. */
    char **sweep_id_out;
};

/* Runs; prints progress to stderr and the best trial to stdout; gives the exit status
 * (docs/commands.md). */
int local_run(const struct local_run_config *config);
/* Prints what local_run does at the start of a sweep of start_record. Returns
 * whether that has work to do. */
bool local_run_announce(const struct local_run_config *config, const json_t *sweep);

/* ---- local_sweep.c: gives the sweep of a local_run_config to the coordinator. */

struct command_workers;

/* Starts the agent, unless it has a pool, and calls start_reach. */
enum err_code local_sweep_open(const struct local_run_config *config,
                               struct command_workers *command,
                               json_t **out,
                               struct err *err);
/* Adopts the interrupted sweeps that the command also runs, and warns of them. */
void local_sweep_adopt_others(const struct local_run_config *config,
                              struct local_workers *workers,
                              const json_t *own);
/* Says what an edited file has done to the sweep of local_sweep_open. */
void local_sweep_say_changes(const char *home, const json_t *sweep);

/* ---- command_workers.c: the workers of a command that signals end. */

struct command_workers {
    struct local_workers workers;
    const struct local_run_config *config;
    struct progress *progress;
    struct end_signals signals;
    char *home; /* absolute */
    atomic_bool is_interrupted;
};

/* `on_status` gets `self`, and may be NULL. Handles the process's signals from then on.
 * Close them after an error too. */
enum err_code command_workers_open(struct command_workers *self,
                                   const struct local_run_config *config,
                                   void (*on_status)(void *self),
                                   struct progress *progress,
                                   struct err *err);
/* Checks the sweep against this machine, and calls local_workers_start_agent. */
enum err_code command_workers_start_agent(struct command_workers *self,
                                          const char *sweep_id,
                                          bool adopts,
                                          struct err *err);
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
/* The same without the notes whose kinds are the keys of `printed`. Of a matrix, only
 * `cells` ({id: true}; NULL: all) decide the exit status. */
int local_run_result_without(const struct where *where,
                             const char *sweep_id,
                             bool to_stdout,
                             bool quiet,
                             const json_t *printed,
                             const json_t *cells);

#endif
