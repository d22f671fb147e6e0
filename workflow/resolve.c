/* SPDX-License-Identifier: Apache-2.0 */
/* resolve.c – computes the key of a step and looks for a sweep that has it.
 *
 * The coordinator repeats the decision atomically when a step is submitted. Making it
 * here first lets `plan` explain it, and a call with nothing to do start no process. */
#include "workflow/workflow.h"

#include "base/base.h"
#include "base/json_reader.h"
#include "client/project/inputs.h"
#include "core/cause.h"
#include "core/spec/input_spec.h"
#include "core/step_tags.h"

struct resolver {
    const struct where *where;
    struct workflow_file file;
    struct look *look; /* NULL: not connected */
    json_t *results[WORKFLOW_STEPS_MAX];
    char *started[WORKFLOW_STEPS_MAX]; /* ids of sweeps in the continued run */
    bool again[WORKFLOW_STEPS_MAX];
    bool reuse[WORKFLOW_STEPS_MAX];
};

/* ---- queries ---- */

void resolver_disconnect(struct resolver *self)
{
    look_close(mem_take(&self->look));
}

enum err_code resolver_query(struct resolver *self,
                             const char *verb,
                             json_t *args,
                             json_t **out,
                             struct err *err)
{
    enum err_code code =
        self->look == NULL ? look_open(self->where, &self->look, err) : ERR_OK;
    code = code == ERR_OK ? look_query(self->look, verb, args, out, err) : code;
    if (code != ERR_OK) {
        resolver_disconnect(self);
    }
    json_decref(args);
    return code;
}

enum err_code resolver_search(
    struct resolver *self, char *filter, int64_t max, json_t **out, struct err *err)
{
    AUTO_JSON json_t *page = NULL;
    json_t *args = json_object_with("filter", filter);
    mem_free(filter);
    json_put_i64(args, "max_results", max);
    json_put_bool(args, "own", true); /* as the coordinator matches step keys */
    enum err_code code = resolver_query(self, "search", args, &page, err);
    *out = json_incref(json_object_get(page, "runs"));
    return code == ERR_NOTFOUND ? ERR_OK : code;
}

static const char *tag_of(const json_t *run, const char *key)
{
    return json_str(json_object_get(run, "tags"), key);
}

/* *out is the `show` object of the newest sweep that matches, or stays NULL. */
static enum err_code
find_sweep(struct resolver *self, char *filter, json_t **out, struct err *err)
{
    AUTO_JSON json_t *runs = NULL;
    AUTO_FREE char *condition = filter;
    enum err_code code = resolver_search(
        self, mem_printf("kind = 'sweep' and %s", condition), 1, &runs, err);
    const char *id = json_str(json_array_get(runs, 0), "run_id");
    return id != NULL
               ? resolver_query(self, "show", json_object_with("ref", id), out, err)
               : code;
}

/* The step's result in the last call that had one, which need not be its newest sweep.
 */
static enum err_code
find_last(struct resolver *self, size_t index, json_t **out, struct err *err)
{
    const struct workflow *workflow = self->file.workflow;
    const struct step *step = &workflow->steps[index];
    AUTO_FREE char *tag = mem_printf(TAG_CALL_STEP "%s", step->name);
    AUTO_JSON json_t *calls = NULL;
    char *filter = mem_printf("kind = 'run' and tags.`" TAG_CALL "` = '%s' and "
                              "tags.`%s` LIKE '{\"state\":\"finished\"%%'",
                              workflow->name, tag);
    enum err_code code = resolver_search(self, filter, 1, &calls, err);
    const char *text = tag_of(json_array_get(calls, 0), tag);
    AUTO_JSON json_t *record = text != NULL ? json_loads(text, 0, NULL) : NULL;
    if (json_str(record, "run") != NULL) {
        filter = mem_printf("run_id = '%s'", json_text(record, "run"));
        code = find_sweep(self, filter, out, err);
    }
    if (code == ERR_OK && *out == NULL) {
        filter = mem_printf("run_name = '%s' and state = 'finished'", step->sweep_name);
        code = find_sweep(self, filter, out, err);
    }
    return code;
}

/* ---- the decision ---- */

static bool has_state(const json_t *object, const char *state)
{
    return strcmp(json_text(object, "state"), state) == 0;
}

/* Takes `reason`. */
static void decide(struct resolved_step *step,
                   enum step_action action,
                   const json_t *sweep,
                   char *reason)
{
    mem_free(step->reason);
    mem_free(step->sweep_id);
    step->action = action;
    step->reason = reason;
    step->sweep_id = mem_strdup(json_str(sweep, "id"));
    step->must_stop = action == STEP_RUN && has_state(sweep, "paused");
}

/* 0 is no limit. */
static bool exceeds(int64_t limit, int64_t earlier)
{
    return earlier != 0 && (limit == 0 || limit > earlier);
}

/* Changes the decision to reuse a finished sweep if the file has another budget. */
static void compare_budgets(struct resolved_step *step, const json_t *sweep)
{
    AUTO_SWEEP_SPEC struct sweep_spec *stored = NULL;
    AUTO_STRBUF struct strbuf keys = STRBUF_INIT(YAML_BYTES_MAX);
    AUTO_FREE char *text = mem_strdup(json_text(sweep, "text"));
    struct spec_file view = step->file;
    view.text = text;
    view.text_len = strlen(text);
    if (strcmp(text, step->spec->text) == 0
        || spec_file_parse(&view, NULL, &stored, NULL) != ERR_OK
        || sweep_spec_diff(step->spec, stored, &keys) == 0) {
        return;
    }
    const struct budget *now = &step->spec->budget;
    const struct budget *then = &stored->budget;
    if (exceeds(now->trials, then->trials) || exceeds(now->time_ms, then->time_ms)) {
        decide(step, STEP_CONTINUE, sweep, mem_strdup("budget raised"));
    } else if (strstr(strbuf_cstr(&keys), "budget.target") != NULL
               || strstr(strbuf_cstr(&keys), "budget.patience") != NULL
               || strstr(strbuf_cstr(&keys), "budget.count") != NULL) {
        decide(step, STEP_CONTINUE, sweep, mem_strdup("budget changed"));
    } else if (exceeds(then->trials, now->trials)
               || exceeds(then->time_ms, now->time_ms)) {
        decide(step, STEP_REUSE, sweep,
               mem_strdup("it ran with a larger budget than the file has"));
    }
}

bool resolved_step_wants_more(struct resolved_step *step, const json_t *sweep)
{
    step->action = STEP_REUSE;
    compare_budgets(step, sweep);
    return step->action == STEP_CONTINUE;
}

/* A decision to reuse a sweep holds only if its outputs exist. */
static enum err_code load_result(struct resolver *self,
                                 size_t index,
                                 struct resolved_step *step,
                                 struct err *err)
{
    AUTO_JSON json_t *result = NULL;
    json_t *args = json_object_with("sweep", step->sweep_id);
    if (resolver_query(self, "outputs", args, &result, err) != ERR_OK) {
        return err->code;
    }
    if (has_state(result, "ready")) {
        resolver_set_result(self, index, step->sweep_id, mem_take(&result));
        return ERR_OK;
    }
    bool is_lost = has_state(result, "removed") || has_state(result, "missing");
    if (step->is_accepted) {
        return err_set(err, ERR_STATE, "--reuse cannot use the last result: %s",
                       json_text(result, "reason"));
    }
    step->action = is_lost ? STEP_RUN : STEP_CONTINUE;
    mem_free(step->reason);
    step->reason = mem_strdup(json_text(result, "reason"));
    return ERR_OK;
}

static const char *unfinished_reason(const json_t *sweep)
{
    if (has_state(sweep, "running")) {
        return json_flag(sweep, "interrupted") ? "it was interrupted" : "it is running";
    }
    if (cause_json_is(sweep, CAUSE_CALL_INTERRUPTED)) {
        return "it was interrupted";
    }
    return has_state(sweep, "paused") ? "it was paused" : "it was stopped";
}

/* Resuming such a sweep would keep its failures, whose cause may have been fixed. */
static bool has_only_failures(const json_t *sweep)
{
    const json_t *trials = json_object_get(sweep, "trials");
    bool is_given_up = has_state(sweep, "paused") && !json_flag(sweep, "by_user");
    return has_state(sweep, "failed")
           || (is_given_up && json_int(trials, "finished") == 0);
}

/* `match` is the newest sweep with the key, which has not finished, or NULL. */
static enum err_code decide_without_result(struct resolver *self,
                                           size_t index,
                                           const json_t *match,
                                           struct resolved_step *step,
                                           struct err *err)
{
    AUTO_JSON json_t *accepted = NULL;
    AUTO_JSON json_t *last = NULL;
    char *filter = mem_printf("tags.`" TAG_STEP_ACCEPTED "%s` = 'true'", step->key.hex);
    if (find_sweep(self, filter, &accepted, err) != ERR_OK
        || find_last(self, index, &last, err) != ERR_OK) {
        return err->code;
    }
    AUTO_FREE char *change = step_key_reason(tag_of(last, TAG_STEP_PARTS), step->parts);
    if (self->reuse[index] && !has_state(last, "finished")) {
        return err_set(err, ERR_STATE,
                       "--reuse found no finished result: run the step without it");
    }
    if (self->reuse[index]) {
        step->is_accepted = true;
        decide(step, STEP_REUSE, last,
               mem_printf("accepted by --reuse%s%s", change != NULL ? " although " : "",
                          change != NULL ? change : ""));
    } else if (has_state(accepted, "finished")) {
        decide(step, STEP_REUSE, accepted, mem_strdup("accepted earlier by --reuse"));
        compare_budgets(step, accepted);
        if (step->action != STEP_REUSE) { /* new trials would run other code */
            decide(step, STEP_RUN, NULL, mem_strdup("budget changed after --reuse"));
        }
    } else if (has_only_failures(match)) {
        decide(step, STEP_RUN, match, mem_strdup("its last run failed"));
    } else if (match != NULL) {
        decide(step, STEP_CONTINUE, match, mem_strdup(unfinished_reason(match)));
    } else {
        decide(step, STEP_RUN, NULL,
               mem_strdup(change != NULL ? change : "its sweep was edited"));
    }
    step->has_other_key = step->action == STEP_REUSE;
    return ERR_OK;
}

/* The name of another step means its result in this call, not its newest sweep. The
 * key keeps the name, so that it depends on the results alone. */
static enum err_code read_imports(struct resolver *self,
                                  size_t index,
                                  struct resolved_step *step,
                                  struct err *err)
{
    const struct workflow *workflow = self->file.workflow;
    const struct step *own = &workflow->steps[index];
    struct sweep_spec view = *step->spec;
    AUTO_FREE struct import_source *sources =
        mem_alloc_array(view.imports_len + 1, sizeof *sources);
    char *ids[WORKFLOW_STEPS_MAX] = { NULL };
    for (size_t k = 0; k < own->needs.len; k++) {
        ids[k] = mem_strdup(json_text(self->results[own->needs.ptr[k]], "sweep_id"));
    }
    for (size_t i = 0; i < view.imports_len; i++) {
        const char *name = view.imports[i].sweep;
        sources[i] = view.imports[i];
        for (size_t k = 0; name != NULL && k < own->needs.len; k++) {
            if (strcmp(name, workflow->steps[own->needs.ptr[k]].sweep_name) == 0) {
                sources[i].sweep = ids[k];
            }
        }
    }
    view.imports = sources;
    enum err_code code =
        spec_file_read_imports(&step->file, &view, self->where, true, err);
    for (size_t k = 0; k < own->needs.len; k++) {
        mem_free(ids[k]);
    }
    return code;
}

static enum err_code make_key(struct resolver *self,
                              size_t index,
                              struct resolved_step *step,
                              struct err *err)
{
    struct step_key key;
    if (workflow_file_step(&self->file, index, self->results, &step->file, &step->spec,
                           err)
            != ERR_OK
        || read_imports(self, index, step, err) != ERR_OK
        || code_version_read(&step->file, step->spec, &step->code, err) != ERR_OK) {
        return err->code;
    }
    AUTO_JSON json_t *upstream = workflow_upstream_inputs(self->file.workflow, index);
    const struct step_facts facts = { .spec = step->spec,
                                      .code = step->code.hash.hex,
                                      .environment = step->code.environment.hex,
                                      .files = step->code.files,
                                      .mlproject = step->file.mlproject,
                                      .imports = step->file.imports,
                                      .upstream = upstream };
    step_key_make(&facts, &key);
    blob_of_bytes(key.text, strlen(key.text), &step->key);
    step->parts = mem_take(&key.parts);
    step->file.code_hash = step->code.hash.hex;
    step_key_fini(&key);
    return ERR_OK;
}

/* The key omits the experiment, which decides who can read a reused result. */
static void note_experiment(struct resolved_step *step, const json_t *match)
{
    const char *actual = json_text(match, "experiment");
    if (step->action != STEP_RUN && step->reason == NULL && match != NULL
        && step->spec->experiment != NULL
        && strcmp(actual, step->spec->experiment) != 0) {
        step->reason =
            mem_printf("it stays in experiment '%s'; --again runs it in '%s'", actual,
                       step->spec->experiment);
    }
}

/* Whether the sweep is the one with that id, and has made its step fail. */
static bool has_given_up(const json_t *sweep, const char *id)
{
    return id != NULL && strcmp(json_text(sweep, "id"), id) == 0
           && !has_state(sweep, "running") && !has_state(sweep, "finished")
           && !cause_json_is(sweep, CAUSE_CALL_INTERRUPTED);
}

enum err_code resolver_step(struct resolver *self,
                            size_t step,
                            struct resolved_step *out,
                            struct err *err)
{
    AUTO_JSON json_t *match = NULL;
    if (make_key(self, step, out, err) != ERR_OK) {
        return err->code;
    }
    out->is_forced = self->again[step]
                     || (!self->file.workflow->steps[step].cache && !self->reuse[step]
                         && self->started[step] == NULL);
    char *filter = mem_printf("tags.`" TAG_STEP_KEY "` = '%s'", out->key.hex);
    if (find_sweep(self, filter, &match, err) != ERR_OK) {
        return err->code;
    }
    if (has_given_up(match, self->started[step])) {
        return err_set(err, ERR_STATE, "its sweep is %s: %s", json_text(match, "state"),
                       json_text(match, "cause"));
    }
    if (out->is_forced) {
        /* A sweep that is running, or was when its call ended, is joined all the same.
         */
        bool is_stuck = has_state(match, "paused") && !json_flag(match, "by_user");
        decide(out, STEP_RUN, is_stuck ? match : NULL,
               mem_strdup(self->again[step] ? "--again" : "cache: false"));
    } else if (has_state(match, "finished")) {
        decide(out, STEP_REUSE, match, NULL);
        if (!self->reuse[step]) {
            compare_budgets(out, match);
        }
    } else if (decide_without_result(self, step, match, out, err) != ERR_OK) {
        return err->code;
    }
    note_experiment(out, match);
    return out->action == STEP_REUSE ? load_result(self, step, out, err) : ERR_OK;
}

void resolved_step_fini(struct resolved_step *step)
{
    mem_free(step->reason);
    mem_free(step->sweep_id);
    mem_free(step->parts);
    code_version_fini(&step->code);
    sweep_spec_destroy(step->spec);
    spec_file_fini(&step->file);
}

/* ---- the resolver ---- */

static enum err_code
read_steps(struct resolver *self, const struct resolver_config *config, struct err *err)
{
    const struct workflow *workflow = self->file.workflow;
    size_t step = 0;
    for (size_t i = 0; i < config->again_len; i++) {
        if (workflow_need(workflow, config->again[i], &step, err) != ERR_OK) {
            return err_wrap(err, "--again");
        }
        self->again[step] = true;
    }
    for (size_t i = 0; i < config->reuse_len; i++) {
        if (workflow_need(workflow, config->reuse[i], &step, err) != ERR_OK) {
            return err_wrap(err, "--reuse");
        }
        if (self->again[step] || workflow->steps[step].kind == STEP_CHECK) {
            return err_set(err, ERR_USAGE, "--reuse cannot apply to step '%s': %s",
                           config->reuse[i],
                           self->again[step] ? "--again names it too"
                                             : "a check step runs every time");
        }
        self->reuse[step] = true;
    }
    return ERR_OK;
}

static enum err_code
read_continued_run(struct resolver *self, const char *id, struct err *err)
{
    const struct workflow *workflow = self->file.workflow;
    AUTO_JSON json_t *run = NULL;
    if (resolver_query(self, "show", json_object_with("ref", id), &run, err)
        != ERR_OK) {
        return err->code;
    }
    for (size_t i = 0; i < workflow->len; i++) {
        AUTO_FREE char *tag = mem_printf(TAG_CALL_STEP "%s", workflow->steps[i].name);
        const char *text = tag_of(run, tag);
        AUTO_JSON json_t *record = text != NULL ? json_loads(text, 0, NULL) : NULL;
        self->started[i] = mem_strdup(json_str(record, "run"));
        self->again[i] = self->again[i] && self->started[i] == NULL;
    }
    return ERR_OK;
}

enum err_code resolver_open(const struct resolver_config *config,
                            struct resolver **out,
                            struct err *err)
{
    AUTO_RESOLVER struct resolver *self = mem_alloc(sizeof *self);
    self->where = config->where;
    if (workflow_file_read(config->path, &config->overrides, &self->file, err)
        != ERR_OK) {
        return err->code;
    }
    self->file.is_local = config->is_local;
    self->file.where = config->where;
    if (read_steps(self, config, err) != ERR_OK
        || (config->continued_run != NULL
            && read_continued_run(self, config->continued_run, err) != ERR_OK)) {
        return err->code;
    }
    const struct input_list *inputs = &self->file.workflow->inputs;
    for (size_t i = 0; i < inputs->len; i++) {
        if (input_pin(&inputs->ptr[i], self->file.directory, self->where, err)
            != ERR_OK) {
            return err->code;
        }
    }
    *out = mem_take(&self);
    return ERR_OK;
}

void resolver_close(struct resolver *self)
{
    if (self == NULL) {
        return;
    }
    for (size_t i = 0; i < WORKFLOW_STEPS_MAX; i++) {
        json_decref(self->results[i]);
        mem_free(self->started[i]);
    }
    look_close(self->look);
    workflow_file_fini(&self->file);
    mem_free(self);
}

void resolver_cleanup(struct resolver **self)
{
    resolver_close(*self);
}

const struct workflow_file *resolver_file(const struct resolver *self)
{
    return &self->file;
}

const char *resolver_started_sweep(const struct resolver *self, size_t step)
{
    return self->started[step];
}

bool resolver_is_again(const struct resolver *self, size_t step)
{
    return self->again[step];
}

json_t *const *resolver_results(const struct resolver *self)
{
    return self->results;
}

void resolver_set_result(struct resolver *self,
                         size_t step,
                         const char *sweep_id,
                         json_t *result)
{
    json_put_str(result, "sweep_id", sweep_id);
    json_decref(self->results[step]);
    self->results[step] = result;
}
