/* SPDX-License-Identifier: Apache-2.0 */
/* cli.h – what the commands of several directories share. */
#ifndef CLI_CLI_H
#define CLI_CLI_H

#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#include "base/base.h"
#include "base/sys/clock.h"
#include "cli/io/io.h"
#include "client/project/spec_file.h"

/* ---- background.c: a child process that outlives the terminal. Until it reports that
 * it has started, it prints to the terminal and its parent waits, so errors are seen as
 * usual. */

struct background {
    int started_fd; /* in the child: a pipe to the parent */
};

/* Call while the process has one thread. True in the child. False in the parent, with
 * its exit status: 0 once the child has left the terminal, else the child's own. */
bool background_fork(struct background *background, int *status_out);

/* In the child: sends its output to the end of the file, and lets the parent exit. */
enum err_code background_leave_terminal(struct background *background,
                                        const char *log_path,
                                        struct err *err);

/* ---- commands.c: the table of commands, from which dispatch, help, manual pages and
 * completion are derived. */

enum command_group {
    COMMANDS_START,
    COMMANDS_RESULTS,
    COMMANDS_DEBUG,
    COMMANDS_CONTROL,
    COMMANDS_CLUSTER,
    COMMANDS_MODELS,
    COMMANDS_TEAM,
    COMMANDS_PROGRAM,
    COMMANDS_HOME,
    COMMANDS_HIDDEN /* winnow runs them itself */
};

struct command_row {
    const struct verb *verb;
    enum command_group group;
};

/* The commands that are not hidden. */
const struct command_row *commands_list(size_t *len);

/* NULL if there is no such command. */
const struct verb *commands_find(const char *name);

/* ---- driver_pipe.c: reports the progress of `winnow run` to the program that started
 * it (python/winnow/_sweep_driver.py), which then needs neither to guess which sweep is
 * running nor to poll it. */

struct driver_pipe {
    int fd; /* -1: there is no driver */
    bool reported;
    uint64_t trials_ended; /* in the last report */
};

/* Takes the pipe that WINNOW_DRIVER names, if any. From then on, this process gets
 * SIGTERM when the driver dies. */
struct driver_pipe driver_pipe_open(void);

/* Writes the line "SWEEP_ID TRIALS_ENDED" unless it equals the last one. Never blocks.
 * `self` may be NULL. */
void driver_pipe_report(struct driver_pipe *self,
                        const char *sweep_id,
                        uint64_t trials_ended);

/* ---- end_signals.c: signals that ask a command to end in order.
 *
 * A terminal sends INT for Ctrl-C and HUP when it closes. Batch systems warn of a limit
 * with USR1, USR2 or XCPU, and end a job with TERM, often twice: to each process and
 * through their own starter. So only INT and a later TERM insist. */

enum end_level {
    END_LEVEL_NONE,
    END_LEVEL_DRAIN, /* start no new work */
    END_LEVEL_STOP,  /* stop running work gracefully */
    END_LEVEL_NOW    /* exit immediately */
};

/* From the loop; each level comes once at most, and lower ones not after it. */
typedef void (*end_signals_fn)(void *ctx, enum end_level level);

#define END_SIGNALS_NR 6u

/* Embedded in its owner. */
struct end_signals {
    uv_signal_t handles[END_SIGNALS_NR];
    bool drains; /* the first Ctrl-C only drains */
    end_signals_fn fn;
    void *ctx;
    enum end_level level;
    int signum; /* the last signal that raised the level */
    bool asked; /* INT or TERM was received, most recently at `asked_at` */
    struct mono asked_at;
};

/* Signals that were ignored at start-up, as HUP is under nohup, stay ignored. INT and
 * TERM are always handled. */
void end_signals_init(struct end_signals *self,
                      uv_loop_t *loop,
                      bool drains,
                      end_signals_fn fn,
                      void *ctx);

/* The loop must run afterwards to finish closing the handles. */
void end_signals_close(struct end_signals *self);

/* The same for a process that only cleans up and exits from here on. Further signals,
 * except INT, are discarded, so that a duplicate TERM cannot kill it. */
void end_signals_close_for_exit(struct end_signals *self);

/* ---- follow.c: shows the progress of a sweep that another process runs, until it is
 * done.
 */

struct where;

/* Prints to stderr unless `quiet`. `total` is the trial budget, or 0 if there is none.
 * Waits for a coordinator that restarts. */
enum err_code follow_sweep(const struct where *where,
                           const char *id,
                           uint64_t total,
                           bool quiet,
                           struct err *err);

/* When to stop waiting for a sweep that is not done. */
struct follow_limits {
    int64_t outage_ms; /* ERR_CLOSED once no coordinator has responded for this long */
    /* Called between polls; an error ends the wait. May be NULL. */
    enum err_code (*check)(void *ctx, const char *id, struct err *err);
    void *ctx;
    bool hides_best; /* the objective means nothing to the user */
};

enum err_code follow_sweep_within(const struct where *where,
                                  const char *id,
                                  uint64_t total,
                                  bool quiet,
                                  const struct follow_limits *limits,
                                  struct err *err);

/* ---- sweep_option.c: the FILE argument of run, submit and plan, with --set applied.
 */

/* As spec_file_read for the first argument. Each --set overrides a key of the file,
 * except those that belong to --pool. */
enum err_code
sweep_option_read(const struct opts *opts, struct spec_file *out, struct err *err);

#endif
