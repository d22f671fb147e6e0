/* SPDX-License-Identifier: Apache-2.0 */
/* call_run.c – writes the run of a call through the tracking interface.
 *
 * A killed process cannot end its run. So a call holds a claim in the home, and the
 * next call of the workflow ends the runs whose claims are stale. */
#include "workflow/workflow.h"

#include <inttypes.h>

#include "base/base.h"
#include "base/json_reader.h"
#include "base/sys/claim.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "client/connection/parent_run.h"
#include "core/entry.h"

#define TAG_CALL_STEPS "winnow.workflow.steps"
#define TAG_CALL_CLAIM "winnow.workflow.claim"
/* MLflow's limit for one runs/log-batch. */
#define BATCH_TAGS_MAX   100
#define KILLED_CALLS_MAX 100
#define END_TRIES        20
#define END_RETRY_MS     50

/* Takes `request`. `out` may be NULL. */
static enum err_code track(const struct call_run *self,
                           enum endpoint_id id,
                           json_t *request,
                           json_t **out,
                           struct err *err)
{
    AUTO_JSON json_t *response = NULL;
    enum err_code code =
        where_track(self->where, id, request, out != NULL ? out : &response, err);
    json_decref(request);
    return code;
}

static enum err_code end_run(const struct call_run *self,
                             const char *id,
                             const char *status,
                             struct err *err)
{
    json_t *request = json_object_with("run_id", id);
    json_put_str(request, "status", status);
    json_put_i64(request, "end_time", clock_wall().ms);
    return track(self, EP_RUN_UPDATE, request, NULL, err);
}

static char *claim_path(const struct call_run *self, const char *token)
{
    return mem_printf("%s/call-%s", self->where->home, token);
}

static void end_killed_calls(const struct call_run *self, const char *workflow)
{
    AUTO_JSON json_t *runs = NULL;
    struct err err = {};
    char *filter = mem_printf(
        "kind = 'run' and status = 'RUNNING' and tags.`" TAG_CALL "` = '%s'", workflow);
    IGNORE_ERR(resolver_search(self->resolver, filter, KILLED_CALLS_MAX, &runs, &err),
               "the next call tries again");
    for (size_t i = 0; i < json_array_size(runs); i++) {
        const json_t *run = json_array_get(runs, i);
        const char *token = json_text(json_object_get(run, "tags"), TAG_CALL_CLAIM);
        AUTO_FREE char *path = claim_path(self, token);
        if (strchr(token, '/') == NULL && fsx_exists(path)
            && claim_take(path, NULL) == ERR_OK) {
            IGNORE_ERR(end_run(self, json_text(run, "run_id"), "KILLED", &err),
                       "it is only a status");
            claim_release(path);
        }
    }
}

static void take_claim(struct call_run *self)
{
    uint64_t random = 0;
    clock_entropy(&random, sizeof random);
    AUTO_FREE char *token = mem_printf("%016" PRIx64, random);
    self->claim = claim_path(self, token);
    IGNORE_ERR(claim_take(self->claim, NULL), "then the run is never taken for killed");
    json_put_str(self->tags, TAG_CALL_CLAIM, token);
}

static enum err_code reopen_run(struct call_run *self, struct err *err)
{
    json_t *request = json_object_with("run_id", self->continued);
    json_put_str(request, "status", "RUNNING");
    enum err_code code = track(self, EP_RUN_UPDATE, request, NULL, err);
    self->id = code == ERR_OK ? mem_strdup(self->continued) : NULL;
    return code;
}

static enum err_code create_run(struct call_run *self, struct err *err)
{
    const struct workflow *workflow = resolver_file(self->resolver)->workflow;
    if (self->where->connect == NULL && self->claim == NULL) {
        end_killed_calls(self, workflow->name);
        take_claim(self);
    }
    if (self->continued != NULL) {
        return reopen_run(self, err);
    }
    const struct parent_run run = { .name = workflow->name,
                                    .experiment = workflow->experiment,
                                    .start_ms = self->start_ms,
                                    .tags = self->tags };
    if (parent_run_create(self->where, &run, &self->id, err) != ERR_OK) {
        return err->code;
    }
    json_object_clear(self->tags);
    return ERR_OK;
}

enum err_code call_run_flush(struct call_run *self, struct err *err)
{
    enum err_code code = self->id == NULL ? create_run(self, err) : ERR_OK;
    AUTO_JSON json_t *tags = json_pairs(self->tags, "key", "value");
    for (size_t i = 0; code == ERR_OK && i < json_array_size(tags);
         i += BATCH_TAGS_MAX) {
        json_t *request = json_object_with("run_id", self->id);
        json_t *batch = json_array();
        for (size_t k = i; k < i + BATCH_TAGS_MAX && k < json_array_size(tags); k++) {
            json_push(batch, json_incref(json_array_get(tags, k)));
        }
        json_put(request, "tags", batch);
        code = track(self, EP_RUN_LOG_BATCH, request, NULL, err);
    }
    if (code != ERR_OK) {
        return err_wrap(err, "cannot record the workflow's run");
    }
    json_object_clear(self->tags);
    if (self->claim != NULL
        && mono_diff_ms(clock_mono(), self->refreshed) >= CLAIM_REFRESH_MS) {
        claim_refresh(self->claim);
        self->refreshed = clock_mono();
    }
    return ERR_OK;
}

enum err_code call_run_end(struct call_run *self, const char *status, struct err *err)
{
    enum err_code code = ERR_OK;
    for (int tries = 1;; tries++) {
        code = call_run_flush(self, err);
        code = code == ERR_OK ? end_run(self, self->id, status, err) : code;
        /* A concurrent call that has the coordinator ends at about the same time. */
        if (code != ERR_CLOSED || self->where->connect != NULL || tries == END_TRIES) {
            break;
        }
        clock_sleep_ms(END_RETRY_MS);
    }
    if (self->claim != NULL && (code == ERR_OK || self->id == NULL)) {
        claim_release(self->claim);
    }
    return code;
}

void call_run_set_step(struct call_run *self, const char *name, const json_t *record)
{
    /* The resolver searches for tags that begin with the state. */
    static const char *const keys[] = { "state",  "kind",   "run",  "reused",
                                        "forced", "reason", "model" };
    AUTO_JSON json_t *tag = json_object();
    for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
        json_copy_member(record, keys[i], tag, keys[i]);
    }
    AUTO_FREE char *key = mem_printf(TAG_CALL_STEP "%s", name);
    AUTO_FREE char *text = json_dump_line(tag);
    AUTO_FREE char *value = entry_value_mend(ENTRY_TAG, str_from(text));
    json_put_str(self->tags, key, value);
}

void call_run_init(struct call_run *self)
{
    const struct workflow *workflow = resolver_file(self->resolver)->workflow;
    AUTO_JSON json_t *graph = json_array();
    AUTO_FREE char *real = NULL;
    for (size_t i = 0; i < workflow->len; i++) {
        const struct step *step = &workflow->steps[i];
        json_t *node = json_object_with("name", step->name);
        json_t *needs = json_array();
        for (size_t k = 0; k < step->needs.len; k++) {
            json_push(needs, json_utf8(workflow->steps[step->needs.ptr[k]].name));
        }
        json_put_str(node, "kind", step_kind_name(step->kind));
        json_put(node, "needs", needs);
        json_push(graph, node);
    }
    AUTO_FREE char *text = json_dump_line(graph);
    IGNORE_ERR(fsx_real_path(self->path, &real, NULL), "then the tag is left out");
    self->start_ms = clock_wall().ms;
    self->refreshed = clock_mono();
    self->tags = json_object_with(TAG_CALL, workflow->name);
    json_put_optional(self->tags, "mlflow.source.name", real);
    json_put_optional(self->tags, TAG_CALL_STEPS,
                      strlen(text) <= TAG_VALUE_CHARS_MAX ? text : NULL);
}

void call_run_fini(struct call_run *self)
{
    mem_free(self->id);
    mem_free(self->claim);
    json_decref(self->tags);
}

json_t *call_run_find(const struct where *where, const char *ref)
{
    AUTO_JSON json_t *run = NULL;
    struct err err = {};
    bool found = where_ask(where, "show", "ref", ref, &run, &err) == ERR_OK
                 && json_str(json_object_get(run, "tags"), TAG_CALL) != NULL;
    return found ? mem_take(&run) : NULL;
}

json_t *call_run_open_sweeps(const json_t *call)
{
    json_t *ids = json_array();
    const char *key = NULL;
    json_t *value = NULL;
    json_object_foreach(json_object_get(call, "tags"), key, value)
    {
        AUTO_JSON json_t *record = str_starts(str_from(key), STR_LIT(TAG_CALL_STEP))
                                       ? json_loads(json_string_value(value), 0, NULL)
                                       : NULL;
        if (strcmp(json_text(record, "state"), "running") == 0
            && json_str(record, "run") != NULL) {
            json_push(ids, json_incref(json_object_get(record, "run")));
        }
    }
    return ids;
}
