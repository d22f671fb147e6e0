/* SPDX-License-Identifier: Apache-2.0 */
/* internal.h – declarations that only the files of cli/run/ use. */
#ifndef CLI_RUN_INTERNAL_H
#define CLI_RUN_INTERNAL_H

#include "base/base.h"
#include "cli/cli.h"
#include "cli/io/io.h"
#include "cli/local_run.h"
#include "cli/workflow/workflow.h"
#include "client/launch/launch.h"

/* ---- cmd_run.c */

/* Adds the --set that --trials stands for. The result owns its text; it may be NULL. */
char *run_expand_trials(struct opts *opts) MUST_USE;

/* ---- attach.c: starting a sweep that is running already. */

/* If another process runs the sweep of `config`, or its job is queued, follows the
 * sweep to its end; with --detach, only prints its status. False: the caller runs
 * it. */
bool attach(const struct opts *opts,
            const struct local_run_config *config,
            int *status_out);

/* The coordinator job of a launch, which may be empty. A second job would compete with
 * the first, so an unknown state is an error. */
enum err_code attach_find_job(const char *home,
                              const struct launch *launch,
                              struct coordinator_job_status *job,
                              struct err *err);

/* Prints how to watch and stop a detached sweep, or a command with several sweeps. */
void attach_print_help(const char *home, const char *name, bool is_command);
/* Waits for the sweep or selected cells of a submission, then as local_run_result. */
int attach_follow(const struct where *where,
                  const json_t *response,
                  uint64_t total,
                  bool to_stdout,
                  bool quiet);

/* As where_service, once a command that is leaving the sweep has exited. */
json_t *attach_find_service(const struct where *where, const char *sweep) MUST_USE;

/* ---- job_command.c: runs the command of a launch (client/launch/detached_command.c)
 * as a child of a coordinator job or standby. `home` is absolute. */

/* The command was killed, and should be started again. */
#define JOB_COMMAND_CRASHED 70

/* Takes the place of local_run, in launch->directory. hooks.tick counts no trials.
 * Returns 0 once the command has ended permanently and its jobs are cancelled;
 * otherwise LOCAL_RUN_HANDED_OVER, LOCAL_RUN_INTERRUPTED or JOB_COMMAND_CRASHED. */
int job_command_run(const char *home,
                    const struct launch *launch,
                    struct start_hooks hooks);

/* Cancels the jobs of a command that has ended, in launch->directory. The newest
 * coordinator job is left alone if it is running, because it exits by itself. */
int job_command_cancel_jobs(const char *home, const struct launch *launch);

/* In the command: prepares its workers, and gives its launch. Returns
 * config->workers.attachment.job_lines, owned. NULL: this process is not such a
 * command, and *out is empty. */
char *job_command_configure(struct local_run_config *config,
                            struct launch *out) MUST_USE;

/* ---- start.c: where a sweep, a workflow or an Optuna script runs: in the foreground,
 * in the background, in batch jobs, or nowhere because it is running already. */

/* Starts or continues the sweep that `config` names in config->request.place; returns
 * the exit status. */
int start_sweep(const struct opts *opts, struct local_run_config *config);

/* Continues a sweep with the pool that it was launched with, and with the options that
 * `config` leaves open. Borrows. */
void start_config_from(const struct launch *launch, struct local_run_config *config);

struct start {
    /* Set by the caller; borrowed. */
    const struct opts *opts;
    const struct local_run_config *config;
    char **script; /* the rest of `winnow optuna`; else NULL */
    /* Owned. */
    char *id, *name;
    char *first_pool, *job_pool, *directory; /* as in struct launch */
    json_t *command;
    bool is_running; /* the same command is detached already, as `id` */
    struct background background;
    struct launch place; /* stored with its sweeps; from start_describe */
};

/* Borrows from `start`. */
struct launch start_describe(const struct start *start);

/* For a workflow or a script, once `name` and `first_pool` are set. Both resume when
 * they are run again, so the coordinator's jobs do just that (job_command.c). Where a
 * job is only the default and is not possible, the command stays on this machine. */
enum err_code start_place_command(struct start *start, struct err *err);
/* Creates a home that jobs can use, or converts a local one, which must be closed. */
enum err_code start_share_home(const char *home, struct err *err);
/* With job_pool and `id`: submits the first job and waits for it; returns the exit
 * status. */
int start_submit_job(const struct start *start);
/* Without job_pool, in the child of `background`. */
enum err_code start_leave_terminal(struct start *start, struct err *err);
void start_fini(struct start *start);

typedef VEC(char *) start_words; /* owned */
/* Appends the given options of `winnow run` as "--name" or "--name=value". `except` is
 * made by OPTS. */
void start_add_options(const struct opts *opts,
                       const uint8_t *except,
                       start_words *words);

/* ---- workflow_run.c: the commands that run and control a workflow. They return an
 * exit status. */

/* `winnow run` passes the options of its workers; `winnow submit` passes NULL. */
int workflow_run(const struct opts *opts,
                 struct where *where,
                 const struct local_run_config *local);

/* ERR_USAGE if a sweep file is given with options that only apply to workflows. */
enum err_code workflow_refuse_options(const struct opts *opts, struct err *err);

#endif
