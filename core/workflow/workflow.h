/* SPDX-License-Identifier: Apache-2.0 */
/* workflow.h – a file with `steps`: its steps, their references and their order.
 *
 * docs/reference/workflow-file.md describes the format. Only the graph is checked here.
 * The keys that a step shares with a sweep file are left to the sweep parser, which
 * gets them from step_text.h. */
#ifndef CORE_WORKFLOW_WORKFLOW_H
#define CORE_WORKFLOW_WORKFLOW_H

#include "base/json.h"
#include "base/vec.h"
#include "core/spec/spec_read.h"
#include "core/spec/sweep_spec.h"

#define WORKFLOW_STEPS_MAX 200
#define STEP_NONE          SIZE_MAX

enum step_kind {
    STEP_COMMAND,
    STEP_SWEEP,
    STEP_REFIT,
    STEP_CHECK
};

/* A reference to an input of the workflow, or to an output of another step. */
struct step_input {
    char *name;         /* "raw" or "prepare/train.csv" */
    size_t step;        /* the producer; STEP_NONE: an input of the workflow */
    size_t input;       /* without a producer: index in workflow.inputs */
    const char *output; /* with a producer: "train.csv"; points into `name` */
};

struct step {
    const char *name;
    char *sweep_name; /* WORKFLOW.STEP */
    enum step_kind kind;
    bool cache;
    VEC(size_t) needs;             /* distinct, and all before this step */
    VEC(struct step_input) inputs; /* a check has one: its data */
    size_t source;                 /* the step in `params` or `check.model`, if any */
    json_t *check;                 /* `check`, for workflow/check_step.h; else NULL */
    VEC(char *) outputs;
    const struct yaml_node *key, *node; /* its name and definition in the file */
};

struct workflow {
    const char *name;
    const char *experiment;   /* NULL: Default */
    struct input_list inputs; /* the caller pins them in place */
    struct step *steps;       /* in dependency order, and else in the file's order */
    size_t len;
    char *text, *source; /* of the file */
    struct yaml_node *root;
};

/* Whether the text is a YAML map with the key `steps`. */
bool workflow_text_is(struct str text);

/* NULL after errors, which are added to `faults`. `source` names the file in them. */
struct workflow *
workflow_parse(const char *text, const char *source, struct spec_faults *faults);
/* NULL allowed. */
void workflow_destroy(struct workflow *workflow);

/* Index of a step, or STEP_NONE. */
size_t workflow_find(const struct workflow *workflow, const char *name);
/* The same for a name from the command line; ERR_USAGE suggests the nearest one. */
enum err_code workflow_need(const struct workflow *workflow,
                            const char *name,
                            size_t *step_out,
                            struct err *err) MUST_USE;

/* The top-level value of `key` if it applies to this kind of step, else NULL. */
const struct yaml_node *workflow_shared(const struct workflow *workflow,
                                        const struct step *step,
                                        const char *key);

/* "command", "sweep", "refit" or "check". */
const char *step_kind_name(enum step_kind kind);

#endif
