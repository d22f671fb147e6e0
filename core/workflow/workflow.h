/* SPDX-License-Identifier: Apache-2.0 */
/* workflow.h – workflow files and the keys of their steps. Pure. */
#ifndef CORE_WORKFLOW_WORKFLOW_H
#define CORE_WORKFLOW_WORKFLOW_H

#include "base/json.h"
#include "base/vec.h"
#include "base/yaml.h"
#include "core/spec/sweep_spec.h"

struct spec_faults;

struct input_spec;

/* ---- step_key.c: everything that determines a step's result, and how it differs
 * between two runs of the step. */

struct step_facts {
    const struct sweep_spec *spec; /* with pinned inputs */
    const char *code;              /* hash of all its files */
    const char *environment;       /* hash of the recipe */
    const json_t *files;           /* {path: hash} of its code */
    const char *mlproject;         /* content of that file; NULL: none */
    const char *imports;           /* the imported results; NULL: none */
    const json_t *upstream;        /* of workflow_upstream_inputs; NULL: none */
};

struct step_key {
    char *text;  /* the key is the SHA-256 of this */
    char *parts; /* short hashes as JSON, for step_key_reason; fits in a tag */
};

void step_key_make(const struct step_facts *facts, struct step_key *out);
void step_key_fini(struct step_key *key);

/* Why a step runs, such as "lib/net.py changed"; owned. `old_parts` is NULL if the step
 * has no earlier result. Returns NULL if the parts are equal. */
char *step_key_reason(const char *old_parts, const char *new_parts);

/* ---- workflow.c: a file with `steps`: its steps, their references and their order.
 *
 * docs/reference/workflow-file.md describes the format. Only the graph is checked here.
 * The keys that a step shares with a sweep file are left to the sweep parser, which
 * gets them from step_text.c. */

#define WORKFLOW_STEPS_MAX 200
#define NO_STEP            SIZE_MAX

enum step_kind {
    STEP_COMMAND,
    STEP_SWEEP,
    STEP_REFIT,
    STEP_CHECK
};

/* A reference to an input of the workflow, or to an output of another step. */
struct step_input {
    char *name;         /* "raw" or "prepare/train.csv" */
    size_t step;        /* the producer; NO_STEP: an input of the workflow */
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
    size_t source;                 /* in `params`, `continue` or `check.model` */
    json_t *check;                 /* `check`, for workflow/check_step.c; else NULL */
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

/* Index of a step, or NO_STEP. */
size_t workflow_find(const struct workflow *workflow, const char *name);
/* The same for a name from the command line; ERR_USAGE suggests the nearest one. */
enum err_code workflow_need(const struct workflow *workflow,
                            const char *name,
                            size_t *step_out,
                            struct err *err);

/* The top-level value of `key` if it applies to this kind of step, else NULL. */
const struct yaml_node *workflow_shared(const struct workflow *workflow,
                                        const struct step *step,
                                        const char *key);

/* "command", "sweep", "refit" or "check". */
const char *step_kind_name(enum step_kind kind);

/* ---- step_graph.c: decisions that depend on other steps. */

/* {name: hash} of the in-place inputs that the step does not name, but that the outputs
 * it reads may point into; new. */
json_t *workflow_upstream_inputs(const struct workflow *workflow, size_t step);

/* Outcomes of a check's requirements, from best to worst. */
enum check_outcome {
    OUTCOME_PASSED,
    OUTCOME_PENDING,
    OUTCOME_FAILED
};

/* The check of the same model that keeps `check` from moving its alias, preferably a
 * failed one; NO_STEP: it may move. `outcomes` has an entry for each step. */
size_t workflow_promotion_blocker(const struct workflow *workflow,
                                  size_t check,
                                  const enum check_outcome *outcomes);

/* ---- step_text.c: a step as an ordinary sweep file.
 *
 * `results` has an entry for each step of the workflow: the response of where_outputs
 * (client/connection/outputs.c). Those of the step's `needs` must be present. */

/* The sweep file of a step that is not a check; owned. If `results` is NULL, it has
 * sample values in their place and serves only for validation. */
char *step_text(const struct workflow *workflow, size_t step, json_t *const *results);

/* One of a step's inputs, as its sweep would get it. Free it with input_spec_fini. */
enum err_code step_input_resolve(const struct workflow *workflow,
                                 const struct step_input *input,
                                 json_t *const *results,
                                 struct input_spec *out,
                                 struct err *err);

/* The part of the message after "SOURCE:LINE:COLUMN: ", or all of it. */
const char *step_error_text(const struct err *fault, const char *source);

/* Rewrites a message about the step's `text`, which was parsed under the name `source`,
 * so that it has a position in the workflow file. */
void step_locate(const struct workflow *workflow,
                 size_t step,
                 const char *text,
                 const char *source,
                 struct err *fault);

/* Whether the step's own value hides the top-level one at a dotted path. */
bool step_hides(const struct workflow *workflow, size_t step, const char *path);

#endif
