/* SPDX-License-Identifier: Apache-2.0 */
/* workflow_file.c – reads a workflow file, and checks each step as a sweep file with
 * sample values, so that a mistake in the last step is found before the first runs. */
#include "workflow/workflow.h"

#include <sys/stat.h>

#include "base/json_reader.h"
#include "base/minmax.h"
#include "base/sys/fsx.h"
#include "client/project/sources.h"
#include "core/spec/input_spec.h"
#include "core/spec/next_command.h"
#include "core/spec/spec_warnings.h"
#include "pruners/registry.h"
#include "samplers/registry.h"
#include "workflow/internal.h"

bool workflow_file_is(const char *path)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(YAML_BYTES_MAX);
    struct stat status;
    /* A pipe can be read only once. */
    return stat(path, &status) == 0 && S_ISREG(status.st_mode)
           && fsx_read_text(path, &text, NULL) == ERR_OK
           && workflow_text_is(strbuf_str(&text));
}

static char *step_source(const struct workflow *workflow, size_t step)
{
    return mem_printf("%s (step %s)", workflow->source, workflow->steps[step].name);
}

static enum err_code open_step(const struct workflow_file *file,
                               size_t step,
                               const char *text,
                               struct spec_file *file_out,
                               struct err *err)
{
    AUTO_FREE char *source = step_source(file->workflow, step);
    if (spec_file_from_text(text, source, file->directory, file_out, err) != ERR_OK) {
        return err->code;
    }
    file_out->left_out = (const char *const *)file->left_out;
    file_out->is_local = file->is_local;
    file_out->left_out_len = file->left_out_len;
    return ERR_OK;
}

enum err_code workflow_file_step(const struct workflow_file *file,
                                 size_t step,
                                 json_t *const *results,
                                 struct spec_file *file_out,
                                 struct sweep_spec **spec_out,
                                 struct err *err)
{
    AUTO_FREE char *text = step_text(file->workflow, step, results);
    AUTO_FREE char *source = step_source(file->workflow, step);
    *file_out = (struct spec_file){ .text = NULL };
    if (open_step(file, step, text, file_out, err) == ERR_OK
        && (results == NULL || sources_pin(file_out, file->where, false, err) == ERR_OK)
        && spec_file_parse(file_out, NULL, spec_out, err) == ERR_OK) {
        return ERR_OK;
    }
    step_locate(file->workflow, step, text, source, err);
    return err->code;
}

/* ---- validation ---- */

/* Adds messages about a step's text, except where an earlier step had one too: an error
 * in a shared value is reported once. */
static void add_faults(const struct workflow *workflow,
                       size_t step,
                       const char *text,
                       const struct spec_faults *found,
                       struct spec_faults *all)
{
    AUTO_FREE char *source = step_source(workflow, step);
    size_t earlier = all->len;
    for (size_t i = 0;
         i < found->len && i < SPEC_FAULTS_MAX && all->len < SPEC_FAULTS_MAX; i++) {
        struct err fault = found->list[i];
        size_t at = 0;
        step_locate(workflow, step, text, source, &fault);
        size_t len = (size_t)(step_error_text(&fault, workflow->source) - fault.msg);
        while (at < earlier && strncmp(all->list[at].msg, fault.msg, len) != 0) {
            at++;
        }
        if (at == earlier) {
            all->list[all->len++] = fault;
        }
    }
}

/* spec_file_parse returns only one of several errors. */
static void find_all_faults(const struct spec_file *file, struct spec_faults *found)
{
    AUTO_SWEEP_SPEC struct sweep_spec *spec = NULL;
    const struct sweep_spec_input input = { .text = file->text,
                                            .text_len = file->text_len,
                                            .source = file->source,
                                            .mlproject = file->mlproject,
                                            .mlproject_len = file->mlproject_len,
                                            .mlproject_source = file->mlproject_source,
                                            .samplers = &sampler_registry_all,
                                            .pruners = &pruner_registry_all,
                                            .faults = found };
    IGNORE_ERR(sweep_spec_parse(&input, &spec, NULL), "they are in `found`");
}

static void
validate_step(const struct workflow_file *file, size_t step, struct spec_faults *all)
{
    const struct workflow *workflow = file->workflow;
    const struct step *self = &workflow->steps[step];
    AUTO_SPEC_FILE struct spec_file sweep = { .text = NULL };
    AUTO_SWEEP_SPEC struct sweep_spec *spec = NULL;
    AUTO_FREE char *text =
        self->kind != STEP_CHECK ? step_text(workflow, step, NULL) : mem_strdup("");
    struct spec_faults found = { .len = 0 };
    struct err fault = {};
    enum err_code code = self->kind == STEP_CHECK
                             ? check_step_validate(self->check, &fault)
                             : open_step(file, step, text, &sweep, &fault);
    if (code == ERR_OK && self->kind != STEP_CHECK) {
        code = spec_file_parse(&sweep, NULL, &spec, &fault);
    }
    if (code != ERR_OK && sweep.text != NULL) {
        find_all_faults(&sweep, &found);
    }
    if (spec != NULL && spec->code_len > 0) {
        struct code_version version;
        sweep.is_local = true; /* links are checked when the step is resolved */
        code = code_version_read(&sweep, spec, &version, &fault);
        if (code == ERR_OK) {
            code_version_fini(&version);
        }
    }
    if (code != ERR_OK && found.len == 0) {
        found.list[found.len++] = fault;
    }
    add_faults(workflow, step, text, &found, all);
}

static void check_inputs(const struct workflow_file *file, struct spec_faults *faults)
{
    const struct workflow *workflow = file->workflow;
    const struct spec_reader r = { .source = workflow->source, .faults = faults };
    const struct yaml_node *map = yaml_get(workflow->root, "inputs");
    for (size_t i = 0; i < workflow->inputs.len; i++) {
        const struct input_spec *input = &workflow->inputs.ptr[i];
        if (input->hash != NULL || input->path == NULL || input->path[0] == '~') {
            continue; /* resolved, and reported, when it is pinned */
        }
        AUTO_FREE char *path = fsx_path_join(file->directory, input->path);
        if (!fsx_exists(path)) {
            spec_fail(spec_item(&r, yaml_get(map, input->name), NULL),
                      "input '%s': '%s' does not exist (paths are relative to the "
                      "workflow file)",
                      input->name, input->path);
        }
    }
}

static void load(const char *text,
                 const char *source,
                 const char *real,
                 struct workflow_file *file,
                 struct spec_faults *faults)
{
    size_t directory_len = (size_t)(strrchr(real, '/') - real);
    file->directory = mem_strndup(real, directory_len > 0 ? directory_len : 1);
    file->workflow = workflow_parse(text, source, faults);
    if (file->workflow == NULL) {
        return;
    }
    const struct input_list *inputs = &file->workflow->inputs;
    file->left_out = mem_alloc_array(inputs->len + 1, sizeof *file->left_out);
    file->left_out[file->left_out_len++] = mem_strdup(real);
    for (size_t i = 0; i < inputs->len; i++) {
        if (inputs->ptr[i].path != NULL) {
            file->left_out[file->left_out_len++] = mem_strdup(inputs->ptr[i].path);
        }
    }
    check_inputs(file, faults);
    for (size_t i = 0; i < file->workflow->len; i++) {
        size_t source_step = file->workflow->steps[i].source;
        /* A refit would repeat the errors in its source's space. */
        if (faults->len == 0 || source_step == NO_STEP) {
            validate_step(file, i, faults);
        }
    }
}

/* ---- warnings ---- */

/* The refit would train with the program's default, and log the search's value. */
static void warn_of_lost_params(const struct workflow_file *file,
                                size_t step,
                                const struct spec_file *refit,
                                const struct sweep_spec *spec,
                                warn_fn *warn)
{
    const struct step *self = &file->workflow->steps[step];
    const struct step *source = &file->workflow->steps[self->source];
    const struct yaml_node *space = yaml_get(source->node, "space");
    AUTO_SPEC_FILE struct spec_file sweep = { .text = NULL };
    AUTO_SWEEP_SPEC struct sweep_spec *search = NULL;
    struct err ignored = {};
    if (workflow_file_step(file, self->source, NULL, &sweep, &search, &ignored)
            != ERR_OK
        || search == NULL) {
        return;
    }
    for (size_t i = 0; i < space->len; i++) {
        const char *name = space->keys[i]->text;
        if (spec_file_passes_param(&sweep, search, name)
            && !spec_file_passes_param(refit, spec, name)) {
            warn("%s: step '%s' does not pass '%s' to its program, so the best value "
                 "from step '%s' has no effect; add {%s} to its command, or give it "
                 "'config'",
                 file->workflow->source, self->name, name, source->name, name);
        }
    }
}

static void warn_of_step(const struct workflow_file *file, size_t step, warn_fn *warn)
{
    const struct workflow *workflow = file->workflow;
    AUTO_SPEC_FILE struct spec_file sweep = { .text = NULL };
    AUTO_SWEEP_SPEC struct sweep_spec *spec = NULL;
    struct spec_faults all = { .len = 0 };
    struct spec_warnings found;
    struct err ignored = {};
    if (workflow_file_step(file, step, NULL, &sweep, &spec, &ignored) != ERR_OK
        || spec == NULL) {
        return;
    }
    spec_find_warnings(sweep.text, sweep.text_len, sweep.source, &found);
    add_faults(workflow, step, sweep.text, &found.slips, &all);
    add_faults(workflow, step, sweep.text, &found.hints, &all);
    for (size_t i = 0; i < all.len; i++) {
        warn("%s", all.list[i].msg);
    }
    /* The remaining warnings read the user's comments and line numbers. */
    const struct yaml_node *space = yaml_get(workflow->steps[step].node, "space");
    for (size_t i = 0; i < spec->space->len; i++) {
        const struct yaml_node *param = yaml_get(space, spec->space->params[i].name);
        spec->space->params[i].line = param != NULL ? param->line : 0;
    }
    struct spec_file view = sweep;
    view.text = workflow->text;
    view.text_len = strlen(workflow->text);
    IGNORE_ERR(spec_file_warn(&view, spec, false, warn, &ignored), "it is not strict");
    /* No error, because stored steps must still be reused. */
    if (spec_file_check_params(&view, spec, &ignored) != ERR_OK) {
        warn("%s", ignored.msg);
    }
    if (workflow->steps[step].kind == STEP_REFIT) {
        warn_of_lost_params(file, step, &view, spec, warn);
    }
    IGNORE_ERR(spec_config_check(&sweep, spec, warn, &ignored), "it has passed before");
}

/* "MODEL@ALIAS" that a step may move, or NULL; owned. */
static char *moved_alias(const struct workflow *workflow, const struct step *step)
{
    if (step->kind != STEP_CHECK || json_object_get(step->check, "require") == NULL) {
        return NULL;
    }
    const struct step *source = &workflow->steps[step->source];
    const struct yaml_node *model =
        yaml_get(yaml_get(source->node, "model"), "register");
    const char *alias = json_text(
        step->check, json_str(step->check, "alias") != NULL ? "alias" : "against");
    bool is_alias =
        strpbrk(alias, "/@") == NULL && alias[strspn(alias, "0123456789")] != '\0';
    return is_alias ? mem_printf(
               "%s@%s",
               model != NULL && model->text != NULL ? model->text : source->sweep_name,
               alias)
                    : NULL;
}

static void warn_of_shared_aliases(const struct workflow *workflow, warn_fn *warn)
{
    AUTO_JSON json_t *movers = json_object();
    for (size_t i = 0; i < workflow->len; i++) {
        const struct step *step = &workflow->steps[i];
        AUTO_FREE char *alias = moved_alias(workflow, step);
        const struct step *first =
            alias != NULL && json_object_get(movers, alias) != NULL
                ? &workflow->steps[json_int(movers, alias)]
                : NULL;
        /* Checks of one version wait for each other. */
        if (first != NULL && first->source != step->source) {
            warn(
                "steps '%s' and '%s' both move %s, so it depends on their timing if "
                "both pass; give each its own 'alias', or require a strict improvement",
                first->name, step->name, alias);
        } else if (alias != NULL) {
            json_put_i64(movers, alias, (int64_t)i);
        }
    }
}

static void warn_of_mistakes(const struct workflow_file *file,
                             const struct spec_overrides *overrides)
{
    const struct workflow *workflow = file->workflow;
    AUTO_FREE bool *used = mem_alloc_array(workflow->inputs.len, sizeof *used);
    for (size_t i = 0; i < workflow->len; i++) {
        const struct step *step = &workflow->steps[i];
        for (size_t k = 0; k < step->inputs.len; k++) {
            if (step->inputs.ptr[k].step == NO_STEP) {
                used[step->inputs.ptr[k].input] = true;
            }
        }
        for (size_t k = 0; k < overrides->len; k++) {
            const char *item = overrides->items[k];
            AUTO_FREE char *key = mem_strndup(item, strcspn(item, "="));
            if (step_hides(workflow, i, key)) {
                overrides->warn(
                    "--set %s has no effect on step '%s', which has its own "
                    "value; set steps.%s.%s",
                    key, step->name, step->name, key);
            }
        }
        if (step->kind != STEP_CHECK) {
            warn_of_step(file, i, overrides->warn);
        }
    }
    for (size_t i = 0; i < workflow->inputs.len; i++) {
        const char *name = workflow->inputs.ptr[i].name;
        if (!used[i]) {
            overrides->warn(
                "%s: no step uses the input '%s'; write {%s} in a command, or "
                "list it in a step's 'inputs'",
                workflow->source, name, name);
        }
    }
}

/* ---- reading ---- */

/* Positions in the changed text mean nothing to the user. Reports the errors of the
 * file itself if it has any, and else blames the overrides. */
static void blame_overrides(const char *original,
                            const char *source,
                            const char *path,
                            const char *real,
                            struct spec_faults *faults)
{
    struct workflow_file file = { .workflow = NULL };
    struct spec_faults own = { .len = 0 };
    load(original, path, real, &file, &own);
    workflow_file_fini(&file);
    for (size_t i = 0; i < faults->len && i < SPEC_FAULTS_MAX; i++) {
        struct err *fault = &faults->list[i];
        const char *rest = step_error_text(fault, source);
        size_t at = 0;
        size_t len = MIN_OF(own.len, SPEC_FAULTS_MAX);
        while (at < len && strstr(own.list[at].msg, rest) == NULL) {
            at++;
        }
        if (at < len) {
            *fault = own.list[at];
        } else {
            (void)err_set(fault, fault->code, "--set: %s", rest);
        }
    }
}

enum err_code workflow_file_read(const char *path,
                                 const struct spec_overrides *overrides,
                                 struct workflow_file *out,
                                 struct err *err)
{
    AUTO_STRBUF struct strbuf original = STRBUF_INIT(YAML_BYTES_MAX);
    AUTO_FREE char *real = NULL;
    if (fsx_real_path(path, &real, err) != ERR_OK
        || fsx_read_text(real, &original, err) != ERR_OK) {
        return err->code;
    }
    AUTO_FREE char *text = mem_strdup(strbuf_cstr(&original));
    for (size_t i = 0; i < overrides->len; i++) {
        if (spec_override_apply(&text, overrides->items[i], err) != ERR_OK) {
            return err->code;
        }
    }
    AUTO_FREE char *source =
        mem_printf("%s%s", path, overrides->len > 0 ? SOURCE_AFTER_SET : "");
    struct workflow_file file = { .workflow = NULL };
    struct spec_faults faults = { .len = 0 };
    load(text, source, real, &file, &faults);
    if (faults.len == 0) {
        if (overrides->warn != NULL) {
            warn_of_mistakes(&file, overrides);
            warn_of_shared_aliases(file.workflow, overrides->warn);
        }
        *out = file;
        return ERR_OK;
    }
    workflow_file_fini(&file);
    if (overrides->len > 0) {
        blame_overrides(strbuf_cstr(&original), source, path, real, &faults);
    }
    size_t last = (MIN_OF(faults.len, SPEC_FAULTS_MAX)) - 1;
    for (size_t i = 0; i < last && overrides->warn != NULL; i++) {
        overrides->warn("%s", faults.list[i].msg);
    }
    *err = faults.list[last];
    return err->code;
}

void workflow_file_fini(struct workflow_file *file)
{
    for (size_t i = 0; i < file->left_out_len; i++) {
        mem_free(file->left_out[i]);
    }
    mem_free(file->left_out);
    mem_free(file->directory);
    workflow_destroy(file->workflow);
    *file = (struct workflow_file){ .workflow = NULL };
}
