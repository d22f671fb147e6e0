/* SPDX-License-Identifier: Apache-2.0 */
/* step_sweep.c – submits a step with its tags, and finds out why one has failed. */
#include "workflow/workflow.h"

#include "base/base.h"
#include "base/json_reader.h"
#include "client/connection/results.h"
#include "client/project/inputs.h"
#include "client/project/project_send.h"
#include "coordinator/coordinator.h"
#include "core/spec/input_spec.h"
#include "core/step_tags.h"

/* The run of the trial whose parameters a step takes. */
#define TAG_STEP_PARAMS "winnow.step.params"

static const json_t *trial_of(const struct call_run *call, size_t index)
{
    return index != NO_STEP
               ? json_object_get(resolver_results(call->resolver)[index], "trial")
               : NULL;
}

char *step_model_version(const json_t *model)
{
    int64_t version = 0;
    return model != NULL && json_get_i64(model, "version", "", &version, NULL) == ERR_OK
               ? mem_printf("%s/%lld", json_text(model, "name"), (long long)version)
               : NULL;
}

enum err_code
step_stage_inputs(const struct call_run *call, size_t index, struct err *err)
{
    const struct workflow *workflow = resolver_file(call->resolver)->workflow;
    const struct step *step = &workflow->steps[index];
    for (size_t i = 0; i < step->inputs.len; i++) {
        size_t from = step->inputs.ptr[i].step;
        json_t *result =
            from != NO_STEP ? resolver_results(call->resolver)[from] : NULL;
        AUTO_JSON json_t *staged = NULL;
        if (result == NULL || json_flag(result, "staged")) {
            continue;
        }
        if (where_outputs(call->where, json_text(result, "sweep_id"), true, &staged,
                          err)
            != ERR_OK) {
            return err_wrap(err, "outputs of step '%s'", workflow->steps[from].name);
        }
        if (!json_equal(json_object_get(staged, "outputs"),
                        json_object_get(result, "outputs"))
            || strcmp(json_text(staged, "state"), "ready") != 0) {
            return err_set(err, ERR_STATE,
                           "the outputs of step '%s' have changed during this run: run "
                           "the command again",
                           workflow->steps[from].name);
        }
        json_put_bool(result, "staged", true);
    }
    return ERR_OK;
}

void step_store_inputs(const struct call_run *call)
{
    const struct workflow_file *file = resolver_file(call->resolver);
    const struct workflow *workflow = file->workflow;
    struct err err = {};
    for (size_t i = 0; i < workflow->len; i++) {
        const struct step *step = &workflow->steps[i];
        for (size_t k = 0; k < step->inputs.len; k++) {
            if (step->inputs.ptr[k].step == NO_STEP
                && resolver_results(call->resolver)[i] == NULL) {
                IGNORE_ERR(input_send(&workflow->inputs.ptr[step->inputs.ptr[k].input],
                                      file->directory, call->where, &err),
                           "the step that needs it reports the error");
            }
        }
    }
}

enum err_code step_sweep_submit(const struct call_run *call,
                                size_t index,
                                const struct resolved_step *step,
                                json_t **out,
                                struct err *err)
{
    const struct step *definition =
        &resolver_file(call->resolver)->workflow->steps[index];
    const char *const own[][2] = {
        { TAG_STEP, definition->name },
        { TAG_STEP_KEY, step->key.hex },
        { TAG_STEP_UNCACHED, definition->cache ? NULL : "true" },
        { TAG_STEP_PARTS, step->parts },
        { TAG_STEP_PARENT, call->id },
        { TAG_STEP_REPLACES, step->action == STEP_RUN ? step->sweep_id : NULL },
        { TAG_STEP_PARAMS, definition->kind == STEP_REFIT
                               ? json_str(trial_of(call, definition->source), "run_id")
                               : NULL },
    };
    AUTO_SENT_PROJECT struct sent_project sent = { .diff = { "" } };
    struct rec_note tags[SENT_TAGS_MAX + ARRAY_LEN(own)];
    if (step_stage_inputs(call, index, err) != ERR_OK
        || project_send(call->where, &step->file, step->spec, &sent, err) != ERR_OK) {
        return err->code;
    }
    if (step->must_stop) {
        AUTO_JSON json_t *stopped = NULL;
        const struct ev_steer stop = { .verb = STEER_STOP,
                                       .sweep = step->sweep_id,
                                       .cause = "its step runs again" };
        IGNORE_ERR(where_steer(call->where, &stop, NULL, &stopped, err),
                   "then it is resumed");
    }
    struct ev_submit submit = spec_file_submit(&step->file, step->is_forced);
    submit.text = step->spec->text; /* without the password of its project */
    submit.origin = sent.origin;
    submit.origin.tags = memcpy(tags, sent.tags, sizeof sent.tags);
    for (size_t i = 0; i < ARRAY_LEN(own); i++) {
        if (own[i][1] != NULL) {
            tags[submit.origin.tags_len++] = (struct rec_note){ .kind = NOTE_TAG,
                                                                .name = own[i][0],
                                                                .value = own[i][1] };
        }
    }
    enum err_code code = where_submit(call->where, &submit, out, err);
    if (code == ERR_OK) {
        spec_file_report_imports(&step->file, json_str(*out, "status"),
                                 call->where->warn);
    }
    return code;
}

enum err_code step_sweep_accept(const struct call_run *call,
                                const struct resolved_step *step,
                                struct err *err)
{
    AUTO_FREE char *key = mem_printf(TAG_STEP_ACCEPTED "%s", step->key.hex);
    AUTO_JSON json_t *request = json_object_with("run_id", step->sweep_id);
    AUTO_JSON json_t *response = NULL;
    json_put_str(request, "key", key);
    json_put_str(request, "value", "true");
    return where_track(call->where, EP_RUN_SET_TAG, request, &response, err);
}

void step_sweep_explain(struct resolver *resolver,
                        const json_t *sweep,
                        const char *reason,
                        json_t *record)
{
    AUTO_JSON json_t *page = NULL;
    AUTO_JSON json_t *trial = NULL;
    AUTO_STRBUF struct strbuf text = STRBUF_INIT((size_t)4 * ERR_MSG_SIZE);
    struct err err = {};
    json_t *args = json_object_with("sweep", json_text(sweep, "id"));
    /* A sweep that paused itself names its first failure since it was last resumed. */
    AUTO_FREE char *filter =
        mem_printf("state = 'failed' and number >= %lld",
                   (long long)json_int(json_object_get(sweep, "failure"), "trial"));
    json_put_str(args, "filter", filter);
    json_put_i64(args, "max_results", 1);
    IGNORE_ERR(resolver_query(resolver, "search_trials", args, &page, &err),
               "the reason is enough");
    const char *id =
        json_str(json_array_get(json_object_get(page, "trials"), 0), "run_id");
    strbuf_adds(&text, reason);
    if (id != NULL
        && resolver_query(resolver, "history", json_object_with("ref", id), &trial,
                          &err)
               == ERR_OK) {
        const char *advice = json_str(json_object_get(sweep, "failure"), "advice");
        if (strstr(reason, json_text(trial, "cause")) == NULL) {
            strbuf_addf(&text, "; trial %lld: %s", (long long)json_int(trial, "number"),
                        json_text(trial, "cause"));
        }
        if (advice != NULL) {
            strbuf_addf(&text, "; %s", advice);
        }
        json_copy_member(json_object_get(trial, "log_tail"), "text", record, "log");
    }
    json_put(record, "reason", json_utf8(strbuf_cstr(&text)));
}
