/* SPDX-License-Identifier: Apache-2.0 */
/* step_links.c – finds the references in each step, and orders the steps by them. */
#include "core/workflow/step_links.h"

#include "base/text.h"
#include "core/spec/input_spec.h"
#include "core/spec/spec_read.h"

/* A name in the file: `text` starts at byte `offset` of the item's scalar. */
struct reference {
    struct spec_item item;
    size_t offset;
    const char *text;
};

static void fail_reference(const struct reference *ref, const struct err *problem)
{
    spec_fail_at(ref->item, ref->offset, problem->msg);
}

static enum err_code unknown_name(const char *kind,
                                  const char *name,
                                  const char *const *known,
                                  size_t len,
                                  struct err *err)
{
    AUTO_STRBUF struct strbuf list = STRBUF_INIT(ERR_MSG_SIZE);
    const char *nearest = str_nearest(str_from(name), known, len);
    if (nearest != NULL) {
        return err_set(err, ERR_USAGE, "unknown %s '%s', did you mean '%s'?", kind,
                       name, nearest);
    }
    for (size_t i = 0; i < len; i++) {
        strbuf_addf(&list, "%s%s", i > 0 ? ", " : "", known[i]);
    }
    return err_set(err, ERR_USAGE, "unknown %s '%s' (known: %s)", kind, name,
                   len > 0 ? strbuf_cstr(&list) : "none");
}

size_t workflow_find(const struct workflow *workflow, const char *name)
{
    for (size_t i = 0; i < workflow->len; i++) {
        if (strcmp(workflow->steps[i].name, name) == 0) {
            return i;
        }
    }
    return NO_STEP;
}

enum err_code workflow_need(const struct workflow *workflow,
                            const char *name,
                            size_t *step_out,
                            struct err *err)
{
    const char *names[WORKFLOW_STEPS_MAX] = { NULL };
    size_t found = workflow_find(workflow, name);
    if (found != NO_STEP) {
        *step_out = found;
        return ERR_OK;
    }
    for (size_t i = 0; i < workflow->len; i++) {
        names[i] = workflow->steps[i].name;
    }
    return unknown_name("step", name, names, workflow->len, err);
}

/* ---- references ---- */

static void add_need(struct step *step, size_t other)
{
    for (size_t i = 0; i < step->needs.len; i++) {
        if (step->needs.ptr[i] == other) {
            return;
        }
    }
    vec_push(&step->needs, other);
}

static enum err_code
find_output(const struct workflow *workflow, struct step_input *input, struct err *err)
{
    size_t len = strcspn(input->name, "/");
    AUTO_FREE char *name = mem_strndup(input->name, len);
    if (workflow_need(workflow, name, &input->step, err) != ERR_OK) {
        return err->code;
    }
    const struct step *producer = &workflow->steps[input->step];
    AUTO_VEC VEC(const char *) known = {};
    input->output = input->name + len + 1;
    for (size_t i = 0; i < producer->outputs.len; i++) {
        const char *output = producer->outputs.ptr[i];
        if (strcmp(output, input->output) == 0) {
            return ERR_OK;
        }
        if (text_has_head(input->output, output, '/')) {
            return err_set(err, ERR_INVALID,
                           "only a whole output can be referenced; write {%s/%s}%s",
                           name, output, input->output + strlen(output));
        }
        vec_push(&known, output);
    }
    (void)unknown_name("output", input->output, known.ptr, known.len, err);
    return err_wrap(err, "reference to step '%s'", name);
}

/* In a command, a name that resembles no input is left to the sweep parser. */
static enum err_code find_input(const struct workflow *workflow,
                                struct step_input *input,
                                bool in_command,
                                struct err *err)
{
    AUTO_VEC VEC(const char *) known = {};
    for (input->input = 0; input->input < workflow->inputs.len; input->input++) {
        vec_push(&known, workflow->inputs.ptr[input->input].name);
        if (strcmp(known.ptr[input->input], input->name) == 0) {
            return ERR_OK;
        }
    }
    bool is_placeholder = placeholder_find(str_from(input->name)) != PLACEHOLDER_NONE;
    if (!is_placeholder && workflow_find(workflow, input->name) != NO_STEP) {
        return err_set(err, ERR_INVALID,
                       "'%s' is a step; name one of its outputs, as in %s/OUTPUT",
                       input->name, input->name);
    }
    if (in_command
        && (is_placeholder
            || str_nearest(str_from(input->name), known.ptr, known.len) == NULL)) {
        return ERR_NOTFOUND;
    }
    return unknown_name("input", input->name, known.ptr, known.len, err);
}

static void add_input(const struct workflow *workflow,
                      struct step *step,
                      const struct reference *ref,
                      bool in_command)
{
    for (size_t i = 0; i < step->inputs.len; i++) {
        if (strcmp(step->inputs.ptr[i].name, ref->text) == 0) {
            return;
        }
    }
    struct step_input input = { .name = mem_strdup(ref->text), .step = NO_STEP };
    struct err problem = {};
    enum err_code code = find_input(workflow, &input, in_command, &problem);
    if (code != ERR_OK && strchr(ref->text, '/') != NULL) {
        code = find_output(workflow, &input, &problem);
    }
    if (code != ERR_OK) {
        mem_free(input.name);
        if (code != ERR_NOTFOUND) {
            fail_reference(ref, &problem);
        }
        return;
    }
    vec_push(&step->inputs, input);
    if (input.step != NO_STEP) {
        add_need(step, input.step);
    }
}

static bool
is_parameter(const struct workflow *workflow, const struct step *step, const char *name)
{
    const struct step *owner =
        step->source != NO_STEP ? &workflow->steps[step->source] : step;
    return yaml_get(yaml_get(owner->node, "space"), name) != NULL
           || yaml_get(yaml_get(owner->node, "params"), name) != NULL;
}

/* Finds each {name}. The sweep parser reports unbalanced braces. */
static void
scan_text(const struct workflow *workflow, struct step *step, struct spec_item item)
{
    const char *text = item.node->text;
    for (const char *at = strchr(text, '{'); at != NULL; at = strchr(at + 1, '{')) {
        if (at[1] == '{') {
            at++;
            continue;
        }
        size_t len = strcspn(at + 1, ":{}");
        AUTO_FREE char *name = mem_strndup(at + 1, len);
        const struct reference ref = { item, (size_t)(at - text), name };
        if (at[1 + len] == '}' && name[0] != '-' && (at == text || at[-1] != '$')
            && !is_parameter(workflow, step, name)) {
            add_input(workflow, step, &ref, true);
        }
    }
}

static void
scan_values(const struct workflow *workflow, struct step *step, struct spec_item item)
{
    static const char *const places[][2] = { { "config", "set" },
                                             { "wandb", "config" } };
    AUTO_VEC VEC(const void *) nodes = {};
    vec_push(&nodes, yaml_get(step->node, "command"));
    for (size_t i = 0; i < ARRAY_LEN(places); i++) {
        const struct yaml_node *own = yaml_get(step->node, places[i][0]);
        vec_push(
            &nodes,
            yaml_get(own != NULL ? own : workflow_shared(workflow, step, places[i][0]),
                     places[i][1]));
    }
    for (size_t i = 0; i < nodes.len; i++) {
        const struct yaml_node *node = nodes.ptr[i];
        if (node != NULL && node->kind == YAML_SCALAR) {
            scan_text(workflow, step, spec_at(item, node));
        }
        for (size_t k = 0; node != NULL && k < node->len; k++) {
            vec_push(&nodes, node->items[k]);
        }
    }
}

/* A fixed parameter can be exactly one reference. A refit has those of its source. */
static void
scan_params(const struct workflow *workflow, struct step *step, struct spec_item item)
{
    const struct step *owner =
        step->kind == STEP_REFIT ? &workflow->steps[step->source] : step;
    const struct yaml_node *params = yaml_get(owner->node, "params");
    for (size_t i = 0; params != NULL && i < params->len; i++) {
        const struct yaml_node *value = params->items[i];
        if (value->kind == YAML_SCALAR && value->text[0] == '{'
            && strcspn(value->text + 1, "{}") + 2 == strlen(value->text)) {
            scan_text(workflow, step, spec_at(item, value));
        }
    }
}

static void
add_named(const struct workflow *workflow, struct step *step, struct spec_item item)
{
    struct reference ref = { .item = item };
    if (spec_text(item, &ref.text)) {
        add_input(workflow, step, &ref, false);
    }
}

/* `params` or `check.model`, which name a step that must have the key `wanted`. */
static bool read_source(const struct workflow *workflow,
                        struct step *step,
                        struct spec_item item,
                        const char *wanted)
{
    struct err problem = {};
    const char *name = NULL;
    if (!spec_text(item, &name)) {
        return false;
    }
    if (workflow_need(workflow, name, &step->source, &problem) != ERR_OK) {
        return spec_fail(item, "%s", problem.msg);
    }
    const struct yaml_node *source = workflow->steps[step->source].node;
    const struct yaml_node *value = yaml_get(source, wanted);
    bool open = false;
    if (value == NULL) {
        return spec_fail(item,
                         "'%s' must name a step with '%s', and step '%s' has none",
                         item.name, wanted, name);
    }
    spec_bool(spec_item(item.r, yaml_get(source, "open"), "open"), &open);
    if (step->kind == STEP_REFIT && (open || spec_is(spec_at(item, value), "open"))) {
        return spec_fail(
            item,
            "step '%s' has an open space, whose parameters are not known in "
            "advance; list them in its 'space'",
            name);
    }
    add_need(step, step->source);
    return true;
}

/* `continue.sweep`, with or without the workflow's name. */
static void link_continued(const struct workflow *workflow,
                           struct step *step,
                           struct spec_item item)
{
    struct err problem = {};
    const char *name = NULL;
    if (!spec_text(item, &name)) {
        return;
    }
    if (workflow->name != NULL && text_has_head(name, workflow->name, '.')) {
        name += strlen(workflow->name) + 1;
    }
    if (workflow_need(workflow, name, &step->source, &problem) != ERR_OK) {
        spec_fail(item, "%s", problem.msg);
    } else if (workflow->steps[step->source].kind == STEP_CHECK) {
        spec_fail(item, "step '%s' is a check, which has no trials to continue", name);
    } else {
        add_need(step, step->source);
    }
}

/* `import: {sweep: WORKFLOW.STEP}` needs the result of that step. */
static void link_imports(const struct workflow *workflow, struct step *step)
{
    const struct yaml_node *list = yaml_get(step->node, "import");
    size_t len = list == NULL ? 0 : list->kind == YAML_SEQ ? list->len : 1;
    for (size_t i = 0; i < len; i++) {
        const struct yaml_node *name =
            yaml_get(list->kind == YAML_SEQ ? list->items[i] : list, "sweep");
        if (name != NULL && name->kind == YAML_SCALAR
            && text_has_head(name->text, workflow->name, '.')) {
            size_t other =
                workflow_find(workflow, name->text + strlen(workflow->name) + 1);
            if (other != NO_STEP && &workflow->steps[other] != step
                && workflow->steps[other].kind != STEP_CHECK) {
                add_need(step, other);
            }
        }
    }
}

static void link_step(const struct workflow *workflow,
                      struct step *step,
                      const struct spec_reader *r)
{
    const struct spec_item item = spec_item(r, step->node, step->name);
    const struct spec_item listed = spec_get(item, "inputs");
    if (step->kind == STEP_CHECK) {
        const struct spec_item check = spec_get(item, "check");
        read_source(workflow, step, spec_get(check, "model"), "model");
        add_named(workflow, step, spec_get(check, "data"));
        return;
    }
    if (step->kind != STEP_REFIT
        || read_source(workflow, step, spec_get(item, "params"), "space")) {
        scan_values(workflow, step, item);
        scan_params(workflow, step, item);
    }
    link_continued(workflow, step, spec_get(spec_get(item, "continue"), "sweep"));
    if (workflow->name != NULL) {
        link_imports(workflow, step);
    }
    if (listed.node != NULL && listed.node->kind != YAML_SEQ) {
        spec_fail(listed, "a step's 'inputs' must be a list of names, such as [raw, "
                          "prepare/train.csv]; paths belong in the top-level 'inputs'");
        return;
    }
    for (size_t i = 0; listed.node != NULL && i < listed.node->len; i++) {
        add_named(workflow, step, spec_at(listed, listed.node->items[i]));
    }
}

/* ---- order ---- */

/* The first need that has no position yet, or NO_STEP. */
static size_t first_unplaced(const struct step *step, const size_t *position)
{
    for (size_t i = 0; i < step->needs.len; i++) {
        if (position[step->needs.ptr[i]] == NO_STEP) {
            return step->needs.ptr[i];
        }
    }
    return NO_STEP;
}

/* Each unplaced step needs another one, so following them for long enough ends in a
 * cycle. */
static void fail_cycle(const struct workflow *workflow,
                       const size_t *position,
                       const struct spec_reader *r)
{
    AUTO_STRBUF struct strbuf path = STRBUF_INIT(ERR_MSG_SIZE);
    const struct step *steps = workflow->steps;
    size_t at = 0;
    while (at + 1 < workflow->len && position[at] != NO_STEP) {
        at++;
    }
    size_t first = workflow->len; /* of the cycle's steps, in the file */
    for (size_t i = 0; i < 2 * workflow->len; i++) {
        at = first_unplaced(&steps[at], position);
        first = i >= workflow->len && at < first ? at : first;
    }
    at = first;
    do {
        at = first_unplaced(&steps[at], position);
        strbuf_addf(&path, " -> %s", steps[at].name);
    } while (at != first);
    spec_fail(spec_item(r, steps[first].key, NULL),
              "the steps form a cycle, in which each needs the next: %s%s",
              steps[first].name, strbuf_cstr(&path));
}

static void renumber(struct step *step, const size_t *position)
{
    for (size_t i = 0; i < step->needs.len; i++) {
        step->needs.ptr[i] = position[step->needs.ptr[i]];
    }
    for (size_t i = 0; i < step->inputs.len; i++) {
        size_t *producer = &step->inputs.ptr[i].step;
        *producer = *producer != NO_STEP ? position[*producer] : NO_STEP;
    }
    step->source = step->source != NO_STEP ? position[step->source] : NO_STEP;
}

void workflow_link(struct workflow *workflow, const struct spec_reader *r)
{
    size_t len = workflow->len;
    AUTO_FREE size_t *position = mem_alloc_array(len, sizeof *position);
    for (size_t i = 0; i < len; i++) {
        link_step(workflow, &workflow->steps[i], r);
        position[i] = NO_STEP;
    }
    for (size_t placed = 0; placed < len; placed++) {
        size_t next = 0;
        while (next < len
               && (position[next] != NO_STEP
                   || first_unplaced(&workflow->steps[next], position) != NO_STEP)) {
            next++;
        }
        if (next == len) {
            fail_cycle(workflow, position, r);
            return;
        }
        position[next] = placed;
    }
    AUTO_FREE struct step *unsorted = workflow->steps;
    workflow->steps = mem_alloc_array(len, sizeof *unsorted);
    for (size_t i = 0; i < len; i++) {
        renumber(&unsorted[i], position);
        workflow->steps[position[i]] = unsorted[i];
    }
}
