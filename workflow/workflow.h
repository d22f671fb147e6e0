/* SPDX-License-Identifier: Apache-2.0 */
/* workflow.h – runs the steps of a workflow. */
#ifndef WORKFLOW_WORKFLOW_H
#define WORKFLOW_WORKFLOW_H

#include "base/times.h"
#include "client/connection/where.h"
#include "client/project/project.h"
#include "client/project/spec_load.h"
#include "core/workflow/workflow.h"

/* ---- workflow_file.c: reads a workflow file and validates each step with its project.
 */

/* All owned. */
struct workflow_file {
    struct workflow *workflow;
    char *directory; /* absolute */
    char **left_out; /* of each step's code: the file itself and all inputs */
    size_t left_out_len;
    bool is_local;             /* as in struct spec_file; set by the caller */
    const struct where *where; /* likewise, for steps with results */
};

/* Whether the file can be read and has `steps`. */
bool workflow_file_is(const char *path);

/* Applies the overrides and checks all steps; inputs are not hashed. Warnings, and all
 * errors but the last, go to overrides->warn. Positions are those in the file. */
enum err_code workflow_file_read(const char *path,
                                 const struct spec_overrides *overrides,
                                 struct workflow_file *out,
                                 struct err *err);

/* A step's sweep; `results` is as for step_text. Pin the workflow's inputs first. The
 * caller frees *file_out, also after an error; it borrows from `file`. */
enum err_code workflow_file_step(const struct workflow_file *file,
                                 size_t step,
                                 json_t *const *results,
                                 struct spec_file *file_out,
                                 struct sweep_spec **spec_out,
                                 struct err *err);

/* A zeroed one is allowed. */
void workflow_file_fini(struct workflow_file *file);

/* ---- resolve.c: decides for each step of a workflow whether it must run, from its key
 * and the sweeps of the home. Only reads the home. Blocking; one thread. */

/* On a step's sweep, followed by a key for which --reuse accepted its result. */
#define TAG_STEP_ACCEPTED "winnow.step.accepted."
/* On the run of a call; the second is followed by the name of a step. */
#define TAG_CALL      "winnow.workflow"
#define TAG_CALL_STEP "winnow.workflow.step."

/* A workflow file, its hashed inputs, and the results of its steps so far. */
struct resolver;

struct resolver_config {
    const struct where *where; /* borrowed until resolver_close */
    const char *path;
    bool is_local; /* as in struct spec_file */
    struct spec_overrides overrides;
    const char *const *again; /* names of steps */
    size_t again_len;
    const char *const *reuse;
    size_t reuse_len;
    /* The run of a call that this one continues; NULL: none. Steps that it has started
     * are not started again, even if they are forced or have failed. */
    const char *continued_run;
};

enum step_action {
    STEP_REUSE,
    STEP_CONTINUE, /* join or resume its sweep, raise the budget, or await outputs */
    STEP_RUN
};

/* All owned. */
struct resolved_step {
    enum step_action action;
    char *reason;   /* may be NULL for STEP_REUSE */
    char *sweep_id; /* for STEP_RUN, a sweep with the key that it replaces, or NULL */
    bool must_stop; /* … which is paused */
    bool is_forced; /* by --again or `cache: false` */
    bool has_other_key; /* the reused sweep was accepted by --reuse */
    bool is_accepted;   /* … in this call */
    struct blob_hash key;
    char *parts;
    struct code_version code;
    struct spec_file file;
    struct sweep_spec *spec;
};
void resolved_step_fini(struct resolved_step *step);
#define AUTO_RESOLVED_STEP CLEANUP(resolved_step_fini)

/* Reads and checks the file, and hashes its inputs. */
enum err_code resolver_open(const struct resolver_config *config,
                            struct resolver **out,
                            struct err *err);
/* NULL allowed. */
void resolver_close(struct resolver *self);
void resolver_cleanup(struct resolver **self);
#define AUTO_RESOLVER CLEANUP(resolver_cleanup)

const struct workflow_file *resolver_file(const struct resolver *self);
/* The step's sweep in the continued run; NULL: it has none. */
const char *resolver_started_sweep(const struct resolver *self, size_t step);
bool resolver_is_again(const struct resolver *self, size_t step);
/* For each step, the response of where_outputs, or NULL if it has no result yet. */
json_t *const *resolver_results(const struct resolver *self);
/* Takes `result`, and adds `sweep_id` to it. */
void resolver_set_result(struct resolver *self,
                         size_t step,
                         const char *sweep_id,
                         json_t *result);

/* For a step that is not a check, and whose needs all have a result. With STEP_REUSE it
 * has one too afterwards. *out must be zeroed, and finalized also after an error. */
enum err_code resolver_step(struct resolver *self,
                            size_t step,
                            struct resolved_step *out,
                            struct err *err);

/* Whether the finished sweep, a `show` object, ended on a smaller budget than the step
 * has. Replaces the step's decision. */
bool resolved_step_wants_more(struct resolved_step *step, const json_t *sweep);

/* look_query on a connection that is reopened after errors. Takes `args`. */
enum err_code resolver_query(struct resolver *self,
                             const char *verb,
                             json_t *args,
                             json_t **out,
                             struct err *err);
/* The newest `max` runs that match a filter, which it takes; none if there is no home.
 */
enum err_code resolver_search(
    struct resolver *self, char *filter, int64_t max, json_t **out, struct err *err);
/* Closes that connection, because the coordinator may have changed. */
void resolver_disconnect(struct resolver *self);

/* ---- call_run.c: the run that records one call of a workflow. It is the parent of the
 * sweeps that the call creates, and has a tag with the state of each step. Blocking. */

/* The caller sets the first four fields, which are borrowed. */
struct call_run {
    const struct where *where;
    struct resolver *resolver;
    const char *path;      /* of the workflow file */
    const char *continued; /* as continued_run in struct resolver_config */
    int64_t start_ms;
    char *id;     /* NULL: not created yet */
    json_t *tags; /* that are still to be written */
    char *claim;  /* file in the home that shows that this process is alive */
    struct mono refreshed;
};

void call_run_init(struct call_run *self);
void call_run_fini(struct call_run *self);
/* Notes a step's record, an element of `steps` in docs/reference/json.md. */
void call_run_set_step(struct call_run *self, const char *name, const json_t *record);
/* Creates the run if necessary, and writes the noted steps. Call it every few seconds.
 * The home must exist. */
enum err_code call_run_flush(struct call_run *self, struct err *err);
/* The same, and ends the run with one of MLflow's statuses. */
enum err_code call_run_end(struct call_run *self, const char *status, struct err *err);

/* If `ref` names the run of a call, its `show` object; else NULL. */
json_t *call_run_find(const struct where *where, const char *ref) MUST_USE;
/* The ids of the sweeps that this call was last waiting for, as an array. */
json_t *call_run_open_sweeps(const json_t *call) MUST_USE;

/* ---- call.c: one call of a workflow: starts each step when the steps that it needs
 * have finished, and follows it to its end. It keeps no state that a crash could lose,
 * since the next call finds each step by its key. Blocking. */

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
    struct resolved_step resolved; /* until it has finished */
    /* private */
    struct check_thread *check;
    struct mono started, poll_at, probe_at;
    unsigned retries;
    bool is_continued; /* its sweep had finished before this call */
    bool is_deferred;  /* a check that has passed, and whose alias waits for others */
    bool is_repeated;  /* … and that runs again to move it */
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
enum err_code call_run_steps(struct call *self, struct err *err);
size_t call_count(const struct call *self, enum step_state state);

/* ---- step_sweep.c: requests about the sweep of a step. Blocking. */

/* "NAME/VERSION" for the `model` of a step's result; owned. NULL for NULL. */
char *step_model_version(const json_t *model) MUST_USE;
/* Makes the outputs that the step refers to available to agents. */
enum err_code
step_stage_inputs(const struct call_run *call, size_t index, struct err *err);
/* Stores the inputs of all steps, so that a later step gets the version that was hashed
 * even if the file changes meanwhile. */
void step_store_inputs(const struct call_run *call);
/* Sends the step's code and inputs, and submits it. *out is the response. */
enum err_code step_sweep_submit(const struct call_run *call,
                                size_t index,
                                const struct resolved_step *step,
                                json_t **out,
                                struct err *err);
/* Records that --reuse accepted the sweep for the step's key. */
enum err_code step_sweep_accept(const struct call_run *call,
                                const struct resolved_step *step,
                                struct err *err);
/* Sets `reason` and `log` of the record of a step whose sweep has no result. */
void step_sweep_explain(struct resolver *resolver,
                        const json_t *sweep,
                        const char *reason,
                        json_t *record);

#endif
