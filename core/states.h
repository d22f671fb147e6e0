/* SPDX-License-Identifier: Apache-2.0 */
/* states.h – the states of sweeps, trials and attempts, and their names.
 *
 * The numbers are stored and sent: never reuse one. Names are what people and scripts
 * see.
 */
#ifndef CORE_STATES_H
#define CORE_STATES_H

#include "base/compiler.h"
#include "base/err.h"

/* X(SUFFIX, number, "name") */
#define SWEEP_STATES(X)                                                                \
    X(RUNNING, 0, "running")                                                           \
    X(PAUSED, 1, "paused")                                                             \
    X(FINISHED, 2, "finished")                                                         \
    X(STOPPED, 3, "stopped")                                                           \
    X(FAILED, 4, "failed")

#define TRIAL_STATES(X)                                                                \
    X(QUEUED, 0, "queued")                                                             \
    X(RUNNING, 1, "running")                                                           \
    X(FINISHED, 2, "finished")                                                         \
    X(PRUNED, 3, "pruned")                                                             \
    X(FAILED, 4, "failed")                                                             \
    X(CANCELLED, 5, "cancelled")

/* How a sweep came to finish, and its cause in words. */
#define SWEEP_ENDS(X)                                                                  \
    X(NONE, 0, "")                                                                     \
    X(TRIED, 1, "every point tried")                                                   \
    X(TARGET, 2, "target reached")                                                     \
    X(TIME, 3, "time budget used up")                                                  \
    X(TRIALS, 4, "trial budget used up")                                               \
    X(PATIENCE, 5, "no better trial came any more")

/* Phases of a running trial, of a pruned one that may go on, and of one whose result a
 * user has excluded. */
#define TRIAL_PHASES(X)                                                                \
    X(NONE, 0, "")                                                                     \
    X(PREPARING, 1, "preparing")                                                       \
    X(SUSPECT, 2, "suspect")                                                           \
    X(STANDBY, 3, "standby")                                                           \
    X(EXCLUDED, 4, "excluded")

/* How an attempt ended; NONE while it has not. */
#define ATTEMPT_ENDS(X)                                                                \
    X(NONE, 0, "")                                                                     \
    X(EXITED, 1, "exited")                                                             \
    X(FAILED, 2, "failed")                                                             \
    X(PRUNED, 3, "pruned")                                                             \
    X(CANCELLED, 4, "cancelled")                                                       \
    X(LOST, 5, "lost")                                                                 \
    X(PREEMPTED, 6, "preempted")                                                       \
    X(TIMEOUT, 7, "timeout")                                                           \
    X(OOM, 8, "oom")

/* Why an attempt is asked to stop. */
#define STOP_REASONS(X)                                                                \
    X(NONE, 0, "")                                                                     \
    X(PRUNED, 1, "pruned")                                                             \
    X(CANCELLED, 2, "cancelled")                                                       \
    X(FENCED, 3, "superseded")                                                         \
    X(RECALLED, 4, "recalled")

/* A job of a site's batch system, in which an agent is to run. */
#define JOB_STATES(X)                                                                  \
    X(ASKED, 0, "asked") /* nobody knows yet whether the site has it */                \
    X(WAITS, 1, "waits")                                                               \
    X(RUNS, 2, "runs")                                                                 \
    X(ENDED, 3, "ended")

#define STATE_ENUM_SWEEP(suffix, number, name)     SWEEP_##suffix = (number),
#define STATE_ENUM_SWEEP_END(suffix, number, text) SWEEP_END_##suffix = (number),
#define STATE_ENUM_TRIAL(suffix, number, name)     TRIAL_##suffix = (number),
#define STATE_ENUM_PHASE(suffix, number, name)     PHASE_##suffix = (number),
#define STATE_ENUM_END(suffix, number, name)       END_##suffix = (number),
#define STATE_ENUM_STOP(suffix, number, name)      STOP_##suffix = (number),

#define STATE_ENUM_JOB(suffix, number, name) JOB_##suffix = (number),

enum job_state {
    JOB_STATES(STATE_ENUM_JOB) JOB_STATE_NR
};
enum sweep_state {
    SWEEP_STATES(STATE_ENUM_SWEEP) SWEEP_STATE_NR
};
enum sweep_end {
    SWEEP_ENDS(STATE_ENUM_SWEEP_END) SWEEP_END_NR
};
enum trial_state {
    TRIAL_STATES(STATE_ENUM_TRIAL) TRIAL_STATE_NR
};
enum trial_phase {
    TRIAL_PHASES(STATE_ENUM_PHASE) TRIAL_PHASE_NR
};
enum attempt_end {
    ATTEMPT_ENDS(STATE_ENUM_END) ATTEMPT_END_NR
};
enum stop_reason {
    STOP_REASONS(STATE_ENUM_STOP) STOP_REASON_NR
};

const char *job_state_name(enum job_state state);
const char *sweep_state_name(enum sweep_state state);
const char *sweep_end_text(enum sweep_end end);
/* For stores of versions that kept the text only; SWEEP_END_NONE: it is no such. */
enum sweep_end sweep_end_of_text(const char *text);
const char *trial_state_name(enum trial_state state);
/* ERR_USAGE with the nearest name when there is no such state. */
enum err_code
trial_state_parse(const char *name, enum trial_state *state_out, struct err *err);
const char *trial_phase_name(enum trial_phase phase);
const char *attempt_end_name(enum attempt_end end);
const char *stop_reason_name(enum stop_reason reason);

/* True for states that a trial or sweep never leaves by itself. */
bool trial_state_is_final(enum trial_state state);
bool sweep_state_is_final(enum sweep_state state);

/* What a line of a trial's output sets off (`on_log`); bits, since several may match.
 * The last is done by notes; ends of attempts tell the others. */
enum log_action {
    LOG_NO_RETRY = 1u << 0,      /* if the attempt fails, so does its trial */
    LOG_EXCLUDE_AGENT = 1u << 1, /* the agent gets nothing more of the sweep */
    LOG_FAIL_SWEEP = 1u << 2,    /* the sweep fails */
    LOG_TAG = 1u << 3            /* named groups become tags of the run */
};
#define LOG_ACTIONS_OF_ENDS                                                            \
    ((unsigned)LOG_NO_RETRY | (unsigned)LOG_EXCLUDE_AGENT | (unsigned)LOG_FAIL_SWEEP)

#endif
