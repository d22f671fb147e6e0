/* SPDX-License-Identifier: Apache-2.0 */
/* workflow.c – parses the outline of a workflow file: its top-level keys, and the name
 * and kind of each step. References are in step_links.c. */
#include "core/workflow/workflow.h"

#include "base/ascii.h"
#include "base/text.h"
#include "core/spec/input_spec.h"
#include "core/spec/spec_keys.h"
#include "core/workflow/step_links.h"

static void add_keys(struct spec_key_names *keys, enum spec_key_flag flag)
{
    const struct spec_key_names more = spec_keys_with(flag);
    for (size_t i = 0; i < more.len; i++) {
        keys->ptr[keys->len++] = more.ptr[i];
    }
}

/* `check`, like `cache` below, exists only in workflows. */
static struct spec_key_names step_only_keys(void)
{
    struct spec_key_names keys = spec_keys_with(KEY_ONE_STEP);
    keys.ptr[keys.len++] = "check";
    return keys;
}

/* Top-level keys that apply to steps of this kind. A sweep takes all of them. */
static struct spec_key_names shared_keys(enum step_kind kind)
{
    struct spec_key_names keys = spec_keys_with(KEY_ALL_STEPS);
    keys.ptr[keys.len++] = "cache";
    if (kind == STEP_SWEEP) {
        add_keys(&keys, KEY_SWEEP_STEPS);
    }
    if (kind != STEP_COMMAND) {
        add_keys(&keys, KEY_PARAM_STEPS);
    }
    return keys;
}

static struct spec_key_names step_keys(void)
{
    struct spec_key_names keys = step_only_keys();
    keys.ptr[keys.len++] = "inputs";
    add_keys(&keys, KEY_SWEEP_STEPS);
    add_keys(&keys, KEY_PARAM_STEPS);
    add_keys(&keys, KEY_ALL_STEPS);
    keys.ptr[keys.len++] = "cache";
    return keys;
}

const char *step_kind_name(enum step_kind kind)
{
    static const char *const names[] = { "command", "sweep", "refit", "check" };
    return names[kind];
}

const struct yaml_node *workflow_shared(const struct workflow *workflow,
                                        const struct step *step,
                                        const char *key)
{
    const struct spec_key_names shared = shared_keys(step->kind);
    /* A step's `objective` also replaces the shared `objectives`, and vice versa. */
    bool replaced = str_starts(str_from(key), STR_LIT("objective"))
                    && (yaml_get(step->node, "objective") != NULL
                        || yaml_get(step->node, "objectives") != NULL);
    static const char *const of_search[] = { "search", "stop", "budget", "repeats" };
    bool applies = text_is_one_of(key, shared.ptr, shared.len)
                   && (yaml_get(step->node, "continue") == NULL
                       || !text_is_one_of(key, of_search, ARRAY_LEN(of_search)));
    return applies && !replaced ? yaml_get(workflow->root, key) : NULL;
}

/* ---- one step ---- */

/* No dots, which separate the workflow's name and the segments of --set. */
static void check_step_name(struct spec_item key)
{
    const char *name = key.node->text;
    bool valid = ascii_is_alnum(name[0]);
    for (size_t i = 0; valid && name[i] != '\0'; i++) {
        valid = ascii_is_alnum(name[i]) || name[i] == '_' || name[i] == '-';
    }
    if (!valid) {
        spec_fail(
            key,
            "invalid step name '%.40s': expected a letter or digit, then letters, "
            "digits, '_' and '-'",
            name);
    }
}

/* Scalars become strings as typed, unless `typed` is set.
 * NOLINTNEXTLINE(misc-no-recursion): the depth is at most YAML_DEPTH_MAX */
static json_t *check_value(struct spec_item item, bool typed)
{
    const struct yaml_node *node = item.node;
    if (node->kind == YAML_SCALAR) {
        struct value value = { .kind = VALUE_STR, .as.str = "" };
        if (typed ? !spec_value(item, &value) : !spec_text(item, &value.as.str)) {
            return json_null();
        }
        return value.kind == VALUE_BOOL    ? json_boolean(value.as.boolean)
               : value.kind == VALUE_INT   ? json_integer(value.as.integer)
               : value.kind == VALUE_FLOAT ? json_f64(value.as.real)
                                           : json_utf8(node->text);
    }
    json_t *all = node->kind == YAML_MAP ? json_object() : json_array();
    for (size_t i = 0; i < node->len; i++) {
        json_t *value = check_value(spec_at(item, node->items[i]), typed);
        if (node->kind == YAML_MAP) {
            json_put(all, node->keys[i]->text, value);
        } else {
            json_push(all, value);
        }
    }
    return all;
}

static void read_check(struct spec_item item, struct step *step)
{
    static const char *const optional[] = { "against",   "require", "alias",
                                            "label",     "task",    "pos_label",
                                            "classes",   "params",  "batch",
                                            "delimiter", "decimal", "column_type",
                                            "na",        "env" };
    struct spec_map map = spec_map(item);
    spec_need(&map, "model", ": the step that registers the model");
    spec_need(&map, "data", ": an input, or an output as STEP/OUTPUT");
    for (size_t i = 0; i < ARRAY_LEN(optional); i++) {
        spec_key(&map, optional[i]);
    }
    step->check = json_object();
    size_t len = spec_map_end(&map) ? item.node->len : 0;
    for (size_t i = 0; i < len; i++) {
        const char *key = item.node->keys[i]->text;
        json_put(step->check, key,
                 check_value(spec_get(item, key), strcmp(key, "params") == 0));
    }
}

/* Only the names; the sweep parser reports what is wrong with the list. */
static void read_outputs(const struct yaml_node *list, struct step *step)
{
    for (size_t i = 0; list != NULL && i < list->len; i++) {
        const struct yaml_node *path = yaml_get(list->items[i], "path");
        struct str name = str_from((path != NULL ? path : list->items[i])->text);
        while (str_starts(name, STR_LIT("./"))) {
            name = str_sub(name, 2, name.len);
        }
        while (str_ends(name, STR_LIT("/"))) {
            name.len--;
        }
        vec_push(&step->outputs, mem_strndup(name.ptr, name.len));
    }
}

static void read_step(const struct workflow *workflow,
                      const struct spec_reader *r,
                      struct step *step)
{
    const struct spec_key_names keys = step_keys();
    const struct spec_item item = { r, step->node, "steps", step->name };
    const struct spec_item check = spec_get(item, "check");
    const struct spec_item params = spec_get(item, "params");
    const struct spec_item key = spec_at(item, step->key);
    check_step_name(key);
    if (!spec_known_keys(item, keys.ptr, keys.len)) {
        return;
    }
    bool has_space = yaml_get(step->node, "space") != NULL;
    bool continues = yaml_get(step->node, "continue") != NULL;
    bool refits = params.node != NULL && params.node->kind == YAML_SCALAR;
    step->kind = check.node != NULL       ? STEP_CHECK
                 : refits                 ? STEP_REFIT
                 : has_space || continues ? STEP_SWEEP
                                          : STEP_COMMAND;
    step->cache = true;
    spec_bool(spec_item(r, yaml_get(workflow->root, "cache"), "cache"), &step->cache);
    spec_bool(spec_get(item, "cache"), &step->cache);
    if (check.node != NULL && step->node->len > 1) {
        spec_fail(key, "step '%s' is a check, which takes no key other than 'check'",
                  step->name);
    } else if (check.node != NULL) {
        read_check(check, step);
    } else if (refits && (has_space || continues)) {
        spec_fail(params, "step '%s' has both 'params: STEP' and '%s'; remove one",
                  step->name, has_space ? "space" : "continue");
    } else if (yaml_get(step->node, "command") == NULL
               && yaml_get(step->node, "project") == NULL
               && yaml_get(workflow->root, "project") == NULL) {
        spec_fail(key, "step '%s' needs 'command', 'project.entry' or 'check'",
                  step->name);
    }
    if (spec_list(spec_get(item, "outputs"), SIZE_MAX)) {
        read_outputs(yaml_get(step->node, "outputs"), step);
    }
}

/* ---- the file ---- */

static void read_steps(struct spec_item item, struct workflow *workflow)
{
    const struct yaml_node *node = item.node;
    if (node->kind != YAML_MAP || node->len == 0) {
        spec_fail(item, "'steps' must be a map from names to steps, such as "
                        "'steps: {prepare: {command: python prepare.py}}'");
        return;
    }
    if (node->len > WORKFLOW_STEPS_MAX) {
        spec_fail(
            item,
            "the workflow has %zu steps, at most %d are allowed; use a grid sweep "
            "for steps that differ only in a value",
            node->len, WORKFLOW_STEPS_MAX);
        return;
    }
    workflow->steps = mem_alloc_array(node->len, sizeof *workflow->steps);
    workflow->len = node->len;
    for (size_t i = 0; i < node->len; i++) {
        const char *name = node->keys[i]->text;
        workflow->steps[i] = (struct step){
            .name = name,
            .sweep_name = mem_printf("%s.%s", workflow->name, name),
            .source = NO_STEP,
            .key = node->keys[i],
            .node = node->items[i],
        };
        read_step(workflow, item.r, &workflow->steps[i]);
    }
}

static void read_file(struct spec_item root, struct workflow *workflow)
{
    const struct spec_key_names step_only = step_only_keys();
    const struct spec_key_names shared = shared_keys(STEP_SWEEP);
    if (yaml_get(root.node, "matrix") != NULL) {
        spec_fail(spec_get(root, "matrix"), "'matrix' cannot be combined with 'steps'; "
                                            "move it to a sweep file of its own");
        return;
    }
    for (size_t i = 0; i < step_only.len; i++) {
        size_t at = yaml_find(root.node, step_only.ptr[i]);
        if (at < root.node->len) {
            spec_fail(
                spec_at(root, root.node->keys[at]),
                "'%s' cannot be shared by the steps of a workflow; move it into a "
                "step",
                step_only.ptr[i]);
            return;
        }
    }
    struct spec_map file = spec_map(root);
    spec_need(&file, "sweep", ", such as 'sweep: 1' (the format version)");
    spec_text(spec_need(&file, "name", ", such as 'name: digits'"), &workflow->name);
    struct spec_item steps = spec_need(&file, "steps", "");
    spec_read_inputs(spec_key(&file, "inputs"), &workflow->inputs);
    for (size_t i = 0; i < shared.len; i++) {
        spec_key(&file, shared.ptr[i]);
    }
    spec_text(spec_get(root, "experiment"), &workflow->experiment);
    if (spec_map_end(&file)) {
        read_steps(steps, workflow);
    }
}

struct workflow *
workflow_parse(const char *text, const char *source, struct spec_faults *faults)
{
    struct workflow *workflow = mem_alloc(sizeof *workflow);
    const struct spec_reader r = { .source = source,
                                   .text = str_from(text),
                                   .faults = faults };
    size_t before = faults->len;
    struct err err = {};
    workflow->text = mem_strdup(text);
    workflow->source = mem_strdup(source);
    if (yaml_parse(text, r.text.len, source, &workflow->root, &err) == ERR_OK) {
        read_file(spec_item(&r, workflow->root, NULL), workflow);
    } else {
        spec_fail_as(&r, &err);
    }
    if (faults->len == before) {
        workflow_link(workflow, &r);
    }
    if (faults->len > before) {
        workflow_destroy(mem_take(&workflow));
    }
    return workflow;
}

bool workflow_text_is(struct str text)
{
    AUTO_YAML struct yaml_node *root = NULL;
    return str_contains(text, "steps")
           && yaml_parse(text.ptr, text.len, "", &root, NULL) == ERR_OK
           && yaml_get(root, "steps") != NULL;
}

void workflow_destroy(struct workflow *workflow)
{
    if (workflow == NULL) {
        return;
    }
    for (size_t i = 0; i < workflow->len; i++) {
        struct step *step = &workflow->steps[i];
        for (size_t k = 0; k < step->inputs.len; k++) {
            mem_free(step->inputs.ptr[k].name);
        }
        for (size_t k = 0; k < step->outputs.len; k++) {
            mem_free(step->outputs.ptr[k]);
        }
        vec_fini(&step->inputs);
        vec_fini(&step->outputs);
        vec_fini(&step->needs);
        json_decref(step->check);
        mem_free(step->sweep_name);
    }
    input_list_fini(&workflow->inputs);
    yaml_free(workflow->root);
    mem_free(workflow->steps);
    mem_free(workflow->text);
    mem_free(workflow->source);
    mem_free(workflow);
}
