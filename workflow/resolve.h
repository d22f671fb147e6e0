/* SPDX-License-Identifier: Apache-2.0 */
/* resolve.h – decides for each step of a workflow whether it must run, from its key and
 * the sweeps of the home. Only reads the home. Blocking; one thread. */
#ifndef WORKFLOW_RESOLVE_H
#define WORKFLOW_RESOLVE_H

#include "client/connection/where.h"
#include "client/project/code.h"
#include "client/project/spec_overrides.h"
#include "workflow/workflow_file.h"

/* On a step's sweep, followed by a key for which --reuse accepted its result. */
#define TAG_STEP_ACCEPTED "winnow.step.accepted."
/* On the run of a call; the second is followed by the name of a step. */
#define TAG_CALL      "winnow.workflow"
#define TAG_CALL_STEP "winnow.workflow.step."

/* Of sweeps that step_sweeps_pause has paused. */
#define STEP_CAUSE_INTERRUPTED "the call of its workflow was interrupted"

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
                            struct err *err) MUST_USE;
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
                            struct err *err) MUST_USE;

/* Whether the finished sweep, a `show` object, ended on a smaller budget than the step
 * has. Replaces the step's decision. */
bool resolved_step_wants_more(struct resolved_step *step, const json_t *sweep);

/* look_query on a connection that is reopened after errors. Takes `args`. */
enum err_code resolver_query(struct resolver *self,
                             const char *verb,
                             json_t *args,
                             json_t **out,
                             struct err *err) MUST_USE;
/* The newest `max` runs that match a filter, which it takes; none if there is no home.
 */
enum err_code resolver_search(struct resolver *self,
                              char *filter,
                              int64_t max,
                              json_t **out,
                              struct err *err) MUST_USE;
/* Closes that connection, because the coordinator may have changed. */
void resolver_disconnect(struct resolver *self);

#endif
