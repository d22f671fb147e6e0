/* SPDX-License-Identifier: Apache-2.0 */
/* start.h – where a sweep, a workflow or an Optuna script runs: in the foreground, in
 * the background, in batch jobs, or nowhere because it is running already. */
#ifndef CLI_RUN_START_H
#define CLI_RUN_START_H

#include "base/err.h"
#include "base/vec.h"
#include "cli/background.h"
#include "cli/io/opt.h"
#include "cli/local_run.h"
#include "client/launch/launch.h"

/* Starts or continues the sweep that `config` names; gives the exit status. earlier:
 * the launch that is being resumed; NULL: none. */
int start_sweep(const struct opts *opts,
                const struct launch *earlier,
                struct local_run_config *config);

/* Continues a sweep with the pool that it was launched with, and with the options that
 * `config` leaves open. Borrows. */
void start_config_from(const struct launch *launch, struct local_run_config *config);

struct start {
    /* Set by the caller; borrowed. */
    const struct opts *opts;
    const struct local_run_config *config;
    const struct launch *earlier; /* that a sweep continues; NULL: none */
    char **script;                /* the rest of `winnow optuna`; else NULL */
    /* Owned. */
    char *id, *name;
    char *first_pool, *job_pool, *directory; /* as in struct launch */
    json_t *command;
    bool is_running; /* the same command is detached already, as `id` */
    struct background background;
};

/* For a workflow or a script, once `name` and `first_pool` are set. Both resume when
 * they are run again, so the coordinator's jobs do just that (job_command.h). Where a
 * job is only the default and is not possible, the command stays on this machine. */
enum err_code start_place_command(struct start *start, struct err *err) MUST_USE;
/* Creates a home that jobs can use, or converts a local one, which must be closed. */
enum err_code start_share_home(const char *home, struct err *err) MUST_USE;
/* With job_pool and `id`: submits the first job and waits for it; gives the exit
 * status. */
int start_submit_job(const struct start *start);
/* Without job_pool, in the child of `background`. */
enum err_code start_leave_terminal(struct start *start, struct err *err) MUST_USE;
void start_fini(struct start *start);

typedef VEC(char *) start_words; /* owned */
/* Appends the given options of `winnow run` as "--name" or "--name=value". `except` is
 * made by OPTS. */
void start_add_options(const struct opts *opts,
                       const uint8_t *except,
                       start_words *words);

#endif
