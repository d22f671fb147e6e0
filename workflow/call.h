/* SPDX-License-Identifier: Apache-2.0 */
/* call.h – one call of a workflow: starts each step when the steps that it needs have
 * finished, and follows it to its end. It keeps no state that a crash could lose, since
 * the next call finds each step by its key. Blocking. */
#ifndef WORKFLOW_CALL_H
#define WORKFLOW_CALL_H

#include "workflow/call_run.h"

enum step_state {
    STEP_WAITING,
    STEP_RUNNING,
    STEP_FINISHED,
    STEP_FAILED,
    STEP_REFUSED, /* by a check */
    STEP_SKIPPED, /* a step that it needs has not finished */
    STEP_STATE_NR
};

struct call_step {
    enum step_state state;
    const char *name;
    json_t *record;   /* its element of `steps` in docs/reference/json.md */
    json_t *progress; /* the last response to `progress`; NULL: none */
    uint64_t trials;  /* its budget; 0: unknown */
    /* private */
    struct resolved_step resolved; /* until it has finished */
    struct check_thread *check;
    struct mono started, poll_at, probe_at;
    unsigned retries;
    bool is_continued; /* its sweep had finished before this call */
    bool has_warned;
    bool has_submitted;
    bool
        must_repeat; /* `cache: false`, and it has joined a run from before this call */
};

struct call_ops {
    /* Returns once a coordinator responds, which it may have to start. After ERR_CLOSED
     * it is called again; any other error ends the call. */
    enum err_code (*connect)(void *ctx, struct err *err);
    /* The step has a new state. */
    void (*changed)(void *ctx, const struct call_step *step);
    /* Called many times a second. An error ends the call. */
    enum err_code (*tick)(void *ctx, struct err *err);
};

/* The caller sets `ops`, `ctx` and the first fields of `run`, and zeroes the rest. */
struct call {
    const struct call_ops *ops;
    void *ctx;
    struct call_run run;
    struct call_step *steps; /* as in the workflow */
    size_t len;
    /* The callbacks may set these two. */
    bool is_draining;      /* no further step starts */
    bool has_fixed_agents; /* no agent will join, so a step that does not fit fails */
    /* private */
    bool is_connected;
    bool has_stored_inputs;
    json_t *code; /* for step_warn_of_code */
};

void call_init(struct call *self);
void call_fini(struct call *self);
/* Returns when all steps have ended, in whichever state, or the call cannot continue.
 * The caller then ends the run with call_run_end. */
enum err_code call_run_steps(struct call *self, struct err *err) MUST_USE;
size_t call_count(const struct call *self, enum step_state state);

#endif
