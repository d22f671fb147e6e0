/* SPDX-License-Identifier: Apache-2.0 */
/* step_text.c – writes a step's sweep file from its own keys, the shared ones and the
 * results of earlier steps, and maps positions in that file back to the workflow's. */
#include "core/workflow/workflow.h"

#include "base/base.h"
#include "base/json_reader.h"
#include "core/record.h"
#include "core/spec/input_spec.h"
#include "core/spec/spec_continue.h"
#include "core/spec/spec_locate.h"
#include "core/spec/spec_set.h"
#include "core/spec/spec_space.h"

/* Maps that a step extends key by key. It replaces all other shared values whole. */
static bool is_merged(const char *key)
{
    static const char *const keys[] = { "project", "budget",    "tags",
                                        "run",     "resources", "retry" };
    return text_is_one_of(key, keys, ARRAY_LEN(keys));
}

/* NOLINTNEXTLINE(misc-no-recursion): the depth is at most YAML_DEPTH_MAX */
static void put_merged(const char *key,
                       const struct yaml_node *own,
                       const struct yaml_node *shared,
                       struct strbuf *out)
{
    if (own == NULL || shared == NULL || own->kind != YAML_MAP
        || shared->kind != YAML_MAP || !is_merged(key)) {
        spec_print_flow(own != NULL ? own : shared, out);
        return;
    }
    strbuf_addc(out, '{');
    for (size_t i = 0; i < shared->len + own->len; i++) {
        bool is_own = i >= shared->len;
        const char *name =
            (is_own ? own->keys[i - shared->len] : shared->keys[i])->text;
        if (is_own || yaml_get(own, name) == NULL) {
            spec_print_key(name, out);
            put_merged(name, yaml_get(own, name), yaml_get(shared, name), out);
        }
    }
    strbuf_addc(out, '}');
}

bool step_hides(const struct workflow *workflow, size_t step, const char *path)
{
    const struct step *self = &workflow->steps[step];
    const struct yaml_node *own = self->node;
    struct str rest = str_from(path);
    struct str part;
    while (own != NULL && str_split_next(&rest, '.', &part)) {
        AUTO_FREE char *key = mem_strndup(part.ptr, part.len);
        own = yaml_get(own, key);
        if (!is_merged(key)) {
            return own != NULL && strcmp(key, "inputs") != 0;
        }
    }
    return false;
}

/* ---- results of other steps ---- */

static void put_input(const struct workflow *workflow,
                      const struct step_input *input,
                      json_t *const *results,
                      struct strbuf *out)
{
    spec_print_key(input->name, out);
    if (input->step == NO_STEP) {
        input_spec_print(&workflow->inputs.ptr[input->input], out);
    } else if (results == NULL) {
        strbuf_adds(out, "{hash: \"00000000\"}");
    } else {
        const json_t *outputs = json_object_get(results[input->step], "outputs");
        const json_t *pin = json_object_get(outputs, input->output);
        json_emit(pin != NULL ? pin : json_null(), out, false);
    }
}

enum err_code step_input_resolve(const struct workflow *workflow,
                                 const struct step_input *input,
                                 json_t *const *results,
                                 struct input_spec *out,
                                 struct err *err)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(YAML_BYTES_MAX);
    struct input_list list = {};
    strbuf_adds(&text, "inputs: {");
    put_input(workflow, input, results, &text);
    strbuf_adds(&text, "}\n");
    enum err_code code = input_list_of_text(strbuf_cstr(&text), &list, err);
    if (code == ERR_OK) {
        *out = list.ptr[0];
        mem_free(list.ptr);
    }
    return code;
}

/* Any value of the right type for a parameter's definition. */
static void put_sample(const struct yaml_node *definition, struct strbuf *out)
{
    const struct yaml_node *choices =
        definition->kind == YAML_SEQ ? definition : yaml_get(definition, "choice");
    if (choices != NULL && choices->len > 0) {
        spec_print_flow(choices->items[0], out);
    } else {
        strbuf_adds(out, yaml_get(definition, "int") != NULL ? "1" : "0.5");
    }
}

/* As the only choice, the float 1e3 would be passed as the integer 1000. */
static void put_spelled(const char *spelled, const json_t *value, struct strbuf *out)
{
    AUTO_FREE char *text = mem_printf("[%s]", spelled);
    AUTO_YAML struct yaml_node *list = NULL;
    bool is_count = yaml_parse(text, strlen(text), "", &list, NULL) == ERR_OK
                    && list->len == 1 && list->items[0]->kind == YAML_SCALAR
                    && yaml_scalar_kind(list->items[0]) == YAML_FLOAT
                    && spec_lists_counts(list);
    if (is_count) {
        strbuf_addf(out, "%.1f", json_number_value(value));
    } else {
        strbuf_adds(out, spelled);
    }
}

/* An inactive parameter stays declared, since the command may name it in a group. For
 * validation, all conditional ones are inactive. */
static void put_searched(const char *name,
                         const struct yaml_node *definition,
                         const json_t *trial,
                         struct strbuf *out)
{
    const json_t *value = json_object_get(json_object_get(trial, "params"), name);
    const char *spelled =
        json_string_value(json_object_get(json_object_get(trial, "spelled"), name));
    if (trial != NULL ? value == NULL : yaml_get(definition, "when") != NULL) {
        strbuf_adds(out, "{choice: [");
        put_sample(definition, out);
        strbuf_adds(out, "], when: false}");
    } else if (trial == NULL) {
        put_sample(definition, out);
    } else if (spelled == NULL || json_is_string(value) || json_is_null(value)) {
        json_emit(value, out, false);
    } else {
        put_spelled(spelled, value, out);
    }
}

static void
put_params(const struct step *source, const json_t *trial, struct strbuf *out)
{
    const struct yaml_node *space = yaml_get(source->node, "space");
    const struct yaml_node *fixed = yaml_get(source->node, "params");
    strbuf_adds(out, "params: {");
    for (size_t i = 0; space->kind == YAML_MAP && i < space->len; i++) {
        spec_print_key(space->keys[i]->text, out);
        put_searched(space->keys[i]->text, space->items[i], trial, out);
    }
    for (size_t i = 0; fixed != NULL && fixed->kind == YAML_MAP && i < fixed->len;
         i++) {
        if (yaml_get(space, fixed->keys[i]->text) == NULL) {
            spec_print_key(fixed->keys[i]->text, out);
            spec_print_flow(fixed->items[i], out);
        }
    }
    strbuf_adds(out, "}\n");
}

/* ---- the sweep file ---- */

static void put_section(const struct workflow *workflow,
                        const struct step *step,
                        const char *key,
                        struct strbuf *out)
{
    const struct yaml_node *own = yaml_get(step->node, key);
    const struct yaml_node *shared = workflow_shared(workflow, step, key);
    bool is_resolved = strcmp(key, "inputs") == 0 || strcmp(key, "cache") == 0
                       || (step->kind == STEP_REFIT && strcmp(key, "params") == 0);
    if (!is_resolved && (own != NULL || shared != NULL)) {
        strbuf_addf(out, "%s: ", key);
        put_merged(key, own, shared, out);
        strbuf_addc(out, '\n');
    }
}

/* With `code`, agents run a step in the package that its key describes, and not in the
 * user's directory, where the files that it writes would change the next key. */
static bool needs_default_code(const struct yaml_node *own,
                               const struct yaml_node *root)
{
    const struct yaml_node *package = yaml_get(yaml_get(own, "project"), "package");
    bool is_packaged = true;
    if (package == NULL) {
        package = yaml_get(yaml_get(root, "project"), "package");
    }
    return yaml_get(own, "code") == NULL && yaml_get(root, "code") == NULL
           && (package == NULL || yaml_as_bool(package, &is_packaged) != ERR_OK
               || is_packaged);
}

/* NOLINTBEGIN(misc-no-recursion): steps form no cycle */

/* Names the source's sweep, or for validation adds its parameters. */
static void link_to_source(const struct workflow *workflow,
                           size_t source,
                           json_t *const *results,
                           char **text)
{
    AUTO_FREE char *given =
        results != NULL ? mem_printf("'%s'", json_text(results[source], "sweep_id"))
                        : step_text(workflow, source, NULL);
    struct err err = {};
    IGNORE_ERR(results != NULL ? spec_text_replace(text, "continue.sweep", given, &err)
                               : continue_text_inherit(text, given, &err),
               "parsing the text reports it");
}

char *step_text(const struct workflow *workflow, size_t step, json_t *const *results)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(SIZE_MAX / 2);
    const struct step *self = &workflow->steps[step];
    const struct yaml_node *root = workflow->root;
    strbuf_adds(&out, "sweep: ");
    spec_print_flow(yaml_get(root, "sweep"), &out);
    strbuf_adds(&out, "\nname: ");
    json_emit_str(str_from(self->sweep_name), &out);
    strbuf_addc(&out, '\n');
    for (size_t i = 0; i < self->node->len; i++) {
        put_section(workflow, self, self->node->keys[i]->text, &out);
    }
    for (size_t i = 0; i < root->len; i++) {
        if (yaml_get(self->node, root->keys[i]->text) == NULL) {
            put_section(workflow, self, root->keys[i]->text, &out);
        }
    }
    strbuf_adds(&out, needs_default_code(self->node, root) ? "code: [.]\n" : "");
    if (self->kind == STEP_REFIT) {
        put_params(&workflow->steps[self->source],
                   results != NULL ? json_object_get(results[self->source], "trial")
                                   : NULL,
                   &out);
    }
    for (size_t i = 0; i < self->inputs.len; i++) {
        strbuf_adds(&out, i == 0 ? "inputs: {" : "");
        put_input(workflow, &self->inputs.ptr[i], results, &out);
        strbuf_adds(&out, i + 1 == self->inputs.len ? "}\n" : "");
    }
    char *text = strbuf_take(&out);
    if (self->kind == STEP_SWEEP && self->source != NO_STEP) {
        link_to_source(workflow, self->source, results, &text);
    }
    return text;
}

/* NOLINTEND(misc-no-recursion) */

/* ---- positions ---- */

const char *step_error_text(const struct err *fault, const char *source)
{
    struct yaml_node place = { .line = 0 };
    return spec_take_position(fault->msg, source, &place);
}

void step_locate(const struct workflow *workflow,
                 size_t step,
                 const char *text,
                 const char *source,
                 struct err *fault)
{
    const struct step *self = &workflow->steps[step];
    AUTO_FREE char *prefix = mem_printf("step '%s': ", self->name);
    const struct spec_origin origin = { .text = workflow->text,
                                        .source = workflow->source,
                                        .own = self->node,
                                        .shared = workflow->root,
                                        .whole = self->key,
                                        .prefix = prefix };
    spec_locate(&origin, text, source, fault);
}
