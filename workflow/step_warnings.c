/* SPDX-License-Identifier: Apache-2.0 */
/* step_warnings.c – finds where a step's result may not be the one the user expects. */
#include "workflow/internal.h"

#include "base/json_reader.h"

/* Takes `text`. */
static void add_warning(struct call_step *step, char *text)
{
    if (json_object_get(step->record, "warnings") == NULL) {
        json_put(step->record, "warnings", json_array());
    }
    json_push(json_object_get(step->record, "warnings"), json_utf8(text));
    mem_free(text);
}

void step_warn_of_code(struct call *call, struct call_step *step)
{
    const struct resolved_step *resolved = &step->resolved;
    const char *path = NULL;
    json_t *hash = NULL;
    bool has_changed = false;
    /* Without `code` the steps run in the project, and may write there. */
    if (resolved->spec->code_len == 0) {
        return;
    }
    json_object_foreach(resolved->code.files, path, hash)
    {
        AUTO_FREE char *key = mem_printf("%s/%s", resolved->file.project.root, path);
        const json_t *earlier = json_object_get(call->code, key);
        if (earlier == NULL) {
            json_object_set_nocheck(call->code, key, hash);
        } else if (!has_changed && !json_equal(earlier, hash)) {
            has_changed = true;
            add_warning(step,
                        mem_printf("'%s' has changed during this run, so earlier steps "
                                   "had another version of it: run the command again",
                                   path));
        }
    }
}

static json_t *show(struct call *call, const char *ref)
{
    json_t *sweep = NULL;
    struct err err = {};
    IGNORE_ERR(resolver_query(call->run.resolver, "show", json_object_with("ref", ref),
                              &sweep, &err),
               "the result stands without its warnings");
    return sweep;
}

void step_warn_of_result(struct call *call, size_t index)
{
    struct call_step *step = &call->steps[index];
    const struct sweep_spec *spec = step->resolved.spec;
    const char *id = json_text(step->record, "run");
    const char *model = json_str(
        json_object_get(resolver_results(call->run.resolver)[index], "model"), "name");
    AUTO_JSON json_t *sweep = show(call, spec->name);
    const char *kind = NULL;
    json_t *text = NULL;
    if (sweep != NULL && strcmp(json_text(sweep, "id"), id) != 0) {
        add_warning(
            step, mem_printf("its result is sweep %.8s; use that id in other commands, "
                             "because the name '%s' means the newer sweep %.8s",
                             id, spec->name, json_text(sweep, "id")));
        json_decref(sweep);
        sweep = show(call, id);
    }
    if (model != NULL && spec->model.name != NULL
        && strcmp(model, spec->model.name) != 0) {
        add_warning(step,
                    mem_printf("its version belongs to the model '%s', not to '%s' as "
                               "in the file; to register a new one, pass --again %s",
                               model, spec->model.name, step->name));
    }
    const char *pruned =
        json_str(resolver_results(call->run.resolver)[index], "warning");
    if (pruned != NULL) {
        add_warning(step, mem_strdup(pruned));
    }
    int64_t failed = json_int(json_object_get(sweep, "trials"), "failed");
    if (failed > 0) {
        add_warning(
            step,
            mem_printf("%lld of its trials failed: see winnow failures %.8s; repeat "
                       "them with winnow retry, or the step with --again %s",
                       (long long)failed, id, step->name));
    }
    if (sweep == NULL || step->progress == NULL || step->is_continued) {
        return;
    }
    json_object_foreach(json_object_get(sweep, "warnings"), kind, text)
    {
        add_warning(step, mem_strdup(json_string_value(text)));
    }
    if (resolved_step_wants_more(&step->resolved, sweep)) {
        add_warning(step, mem_strdup("it ran with the budget of another run or an "
                                     "edit; run the command again to apply this one"));
    }
}
