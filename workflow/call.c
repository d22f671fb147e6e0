/* SPDX-License-Identifier: Apache-2.0 */
/* call.c – the loop of a call.
 *
 *   waiting ──► running ──► finished, failed, refused
 *      └──────────────────► finished (reused), failed, skipped
 *
 * Each pass advances the steps in topological order, so a step starts in the pass in
 * which its last need finishes. A step that needs a coordinator and finds none returns
 * ERR_CLOSED and keeps its state; the loop then connects, and tries again. */
#include "workflow/workflow.h"

#include "base/json_reader.h"
#include "base/minmax.h"
#include "base/sys/clock.h"
#include "core/cause.h"
#include "workflow/internal.h"

/* A step is polled after a twentieth of its age, but within these limits. */
#define POLL_MS_MIN 5
#define POLL_MS_MAX 100
#define POLL_SHARE  20
#define RETRY_MS    50
/* The call ends when no coordinator has responded for this long. */
#define OUTAGE_MS 60000
/* A step fails when it has failed this often in a row although a coordinator responds.
 */
#define RETRIES_MAX 10
/* A step without a running trial is checked for a reason this often. */
#define PROBE_MS 2000
/* An agent has this long to offer outputs again that were refused in an earlier call.
 */
#define REDELIVER_MS 5000

static const char *const state_names[STEP_STATE_NR] = { "waiting",  "running",
                                                        "finished", "failed",
                                                        "refused",  "skipped" };

static bool has_state(const json_t *object, const char *state)
{
    return strcmp(json_text(object, "state"), state) == 0;
}

static void set_state(struct call *self, struct call_step *step, enum step_state state)
{
    step->state = state;
    json_put_str(step->record, "state", state_names[state]);
    call_run_set_step(&self->run, step->name, step->record);
    if (state != STEP_WAITING) {
        self->ops->changed(self->ctx, step);
    }
}

static void set_running(struct call *self, struct call_step *step)
{
    step->started = clock_mono();
    step->probe_at = mono_add_ms(step->started, PROBE_MS);
    set_state(self, step, STEP_RUNNING);
}

static void forget_resolved(struct call_step *step)
{
    resolved_step_fini(&step->resolved);
    step->resolved = (struct resolved_step){ .reason = NULL };
}

static void set_finished(struct call *self, size_t index)
{
    static const char *const keys[] = { "number", "run_id", "value", "params" };
    const json_t *result = resolver_results(self->run.resolver)[index];
    struct call_step *step = &self->steps[index];
    AUTO_FREE char *model = step_model_version(json_object_get(result, "model"));
    json_t *trial = json_object();
    for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
        json_copy_member(json_object_get(result, "trial"), keys[i], trial, keys[i]);
    }
    if (step->resolved.spec->no_objective) {
        json_object_del(trial, "value");
    }
    json_put_optional(step->record, "model", model);
    json_put(step->record, "trial", trial);
    json_copy_member(result, "outputs", step->record, "outputs");
    step_warn_of_result(self, index);
    forget_resolved(step);
    set_state(self, step, STEP_FINISHED);
}

static enum err_code no_coordinator(struct err *err)
{
    return err_set(err, ERR_CLOSED, "no coordinator is running");
}

static const struct step *definition_of(const struct call *self, size_t index)
{
    return &resolver_file(self->run.resolver)->workflow->steps[index];
}

/* A check that only awaits approval has passed. */
static enum check_outcome outcome_of(const struct call_step *step)
{
    if (step->state == STEP_FINISHED
        || (step->state != STEP_FAILED
            && json_flag(json_object_get(step->record, "check"), "passed"))) {
        return OUTCOME_PASSED;
    }
    return step->state > STEP_FINISHED ? OUTCOME_FAILED : OUTCOME_PENDING;
}

static size_t find_blocker(const struct call *self, size_t index)
{
    enum check_outcome outcomes[WORKFLOW_STEPS_MAX] = { OUTCOME_PENDING };
    for (size_t i = 0; i < self->len; i++) {
        outcomes[i] = outcome_of(&self->steps[i]);
    }
    return workflow_promotion_blocker(resolver_file(self->run.resolver)->workflow,
                                      index, outcomes);
}

/* ---- starting ---- */

static enum err_code start_sweep(struct call *self, size_t index, struct err *err)
{
    AUTO_JSON json_t *response = NULL;
    struct call_step *step = &self->steps[index];
    struct resolved_step *resolved = &step->resolved;
    forget_resolved(step);
    json_object_del(step->record, "warnings");
    if (resolver_step(self->run.resolver, index, resolved, err) != ERR_OK
        || (resolved->is_accepted
            && step_sweep_accept(&self->run, resolved, err) != ERR_OK)) {
        return err->code;
    }
    step_warn_of_code(self, step);
    if (resolved->reason != NULL) {
        json_put(step->record, "reason", json_utf8(resolved->reason));
    } else {
        json_object_del(step->record, "reason");
    }
    if (resolved->action == STEP_REUSE) {
        json_put_str(step->record, "run", resolved->sweep_id);
        json_put_bool(step->record, "reused", true);
        if (resolved->has_other_key) {
            json_put_bool(step->record, "forced", true);
        }
        set_finished(self, index);
        return ERR_OK;
    }
    if (!self->is_connected) {
        return no_coordinator(err);
    }
    if (!self->has_stored_inputs) {
        self->has_stored_inputs = true;
        step_store_inputs(&self->run);
    }
    if (step_sweep_submit(&self->run, index, resolved, &response, err) != ERR_OK) {
        return err->code;
    }
    step->is_continued = strcmp(json_text(response, "status"), "finished") == 0;
    if (!step->has_submitted) {
        step->has_submitted = true;
        step->must_repeat = resolved->is_forced && !definition_of(self, index)->cache
                            && strcmp(json_text(response, "status"), "created") != 0;
    }
    step->trials = sweep_spec_trials(resolved->spec);
    json_put_str(step->record, "run", json_text(response, "id"));
    json_put_bool(step->record, "reused", step->is_continued);
    set_running(self, step);
    return ERR_OK;
}

static enum err_code start_check(struct call *self, size_t index, struct err *err)
{
    struct call_step *step = &self->steps[index];
    const struct check_pass pass = { .defers_alias =
                                         find_blocker(self, index) != NO_STEP,
                                     .is_repeated = step->is_repeated };
    if (call_run_flush(&self->run, err) != ERR_OK
        || check_thread_start(&self->run, index, pass, &step->check, err) != ERR_OK) {
        return err->code;
    }
    if (step->state == STEP_WAITING) {
        set_running(self, step);
    }
    return ERR_OK;
}

static enum err_code start_if_ready(struct call *self, size_t index, struct err *err)
{
    const struct step *step = definition_of(self, index);
    bool is_ready = !self->is_draining;
    for (size_t i = 0; i < step->needs.len; i++) {
        const struct call_step *need = &self->steps[step->needs.ptr[i]];
        if (need->state > STEP_FINISHED) {
            AUTO_FREE char *reason = mem_printf(
                "step %s %s", need->name,
                need->state == STEP_SKIPPED ? "was skipped" : state_names[need->state]);
            json_put_str(self->steps[index].record, "reason", reason);
            set_state(self, &self->steps[index], STEP_SKIPPED);
            return ERR_OK;
        }
        is_ready = is_ready && need->state == STEP_FINISHED;
    }
    if (!is_ready) {
        return ERR_OK;
    }
    return step->kind == STEP_CHECK ? start_check(self, index, err)
                                    : start_sweep(self, index, err);
}

/* ---- following ---- */

/* Reports why a step's trials cannot start, if only the user can change that. */
static enum err_code
probe_stall(struct call *self, struct call_step *step, struct err *err)
{
    static const char *const stalls[] = { "resources",  "no_agent",  "excluded",
                                          "unprepared", "disk_full", "secrets",
                                          "other_user" };
    const struct where *where = self->run.where;
    const char *id = json_str(step->record, "run");
    AUTO_JSON json_t *explanation = NULL;
    if (id == NULL || step->has_warned || mono_before(clock_mono(), step->probe_at)
        || json_int(json_object_get(step->progress, "trials"), "running") > 0) {
        return ERR_OK;
    }
    step->probe_at = mono_add_ms(clock_mono(), PROBE_MS);
    IGNORE_ERR(where_explain(where, id, NULL, &explanation, err), "it is only a hint");
    const json_t *reason = json_array_get(json_object_get(explanation, "reasons"), 0);
    const char *code = json_text(reason, "code");
    const char *change = json_text(reason, "change");
    AUTO_FREE char *text = mem_printf("%s%s%s", json_text(reason, "text"),
                                      change[0] != '\0' ? "; " : "", change);
    if (self->has_fixed_agents
        && (strcmp(code, "resources") == 0 || strcmp(code, "secrets") == 0)) {
        AUTO_JSON json_t *response = NULL;
        const struct ev_steer stop = { .verb = STEER_STOP, .sweep = id, .cause = text };
        return where_steer(where, &stop, NULL, &response, err);
    }
    for (size_t i = 0; i < ARRAY_LEN(stalls); i++) {
        if (strcmp(code, stalls[i]) == 0) {
            step->has_warned = true;
            where->warn("%s: waiting: %s", step->name, text);
        }
    }
    return ERR_OK;
}

static enum err_code
join_check(struct call *self, struct call_step *step, struct err *err)
{
    AUTO_JSON json_t *result = NULL;
    if (check_thread_join(mem_take(&step->check), &result, err) != ERR_OK) {
        return err->code;
    }
    bool has_passed = json_flag(result, "passed");
    json_object_del(result, "passed");
    step->is_deferred = json_flag(result, "deferred");
    json_object_del(result, "deferred");
    if (step->is_repeated && !json_flag(step->record, "reused")) {
        json_put_bool(result, "reused", false);
    }
    json_object_update(step->record, result);
    if (!step->is_deferred) {
        set_state(self, step, has_passed ? STEP_FINISHED : STEP_REFUSED);
    }
    return ERR_OK;
}

/* The check is decided again before it promotes, as the alias may have moved since. */
static enum err_code poll_deferred(struct call *self, size_t index, struct err *err)
{
    struct call_step *step = &self->steps[index];
    size_t blocker = find_blocker(self, index);
    if (blocker == NO_STEP) {
        step->is_deferred = false;
        step->is_repeated = true;
        return start_check(self, index, err);
    }
    if (outcome_of(&self->steps[blocker]) == OUTCOME_FAILED) {
        AUTO_FREE char *reason =
            mem_printf("%s, because step %s did not pass",
                       json_text(step->record, "reason"), self->steps[blocker].name);
        json_put_str(step->record, "reason", reason);
        set_state(self, step, STEP_REFUSED);
    }
    return ERR_OK;
}

static enum err_code poll_check(struct call *self, size_t index, struct err *err)
{
    struct call_step *step = &self->steps[index];
    if (step->is_deferred) {
        return poll_deferred(self, index, err);
    }
    if (step->check == NULL) {
        return self->is_connected ? start_check(self, index, err) : no_coordinator(err);
    }
    if (!check_thread_is_done(step->check)) {
        AUTO_FREE char *sweep = check_thread_sweep(step->check);
        if (sweep != NULL && strcmp(sweep, json_text(step->record, "run")) != 0) {
            json_put_str(step->record, "run", sweep);
            call_run_set_step(&self->run, step->name, step->record);
        }
        return probe_stall(self, step, err);
    }
    return join_check(self, step, err);
}

static enum err_code poll_outputs(struct call *self, size_t index, struct err *err)
{
    struct call_step *step = &self->steps[index];
    const char *id = json_text(step->record, "run");
    AUTO_JSON json_t *result = NULL;
    json_t *args = json_object_with("sweep", id);
    if (resolver_query(self->run.resolver, "outputs", args, &result, err) != ERR_OK) {
        return err->code;
    }
    bool may_arrive = has_state(result, "pending")
                      || (has_state(result, "refused") && step->is_continued
                          && mono_diff_ms(clock_mono(), step->started) < REDELIVER_MS);
    if (has_state(result, "ready")) {
        resolver_set_result(self->run.resolver, index, id, mem_take(&result));
        set_finished(self, index);
    } else if (has_state(result, "removed") && step->is_continued) {
        set_state(self, step, STEP_WAITING);
    } else if (!may_arrive) {
        step_sweep_explain(self->run.resolver, step->progress,
                           json_text(result, "reason"), step->record);
        set_state(self, step, STEP_FAILED);
    } else if (mono_before(step->probe_at, clock_mono())) {
        /* A finished sweep does not show that its coordinator has exited. */
        step->probe_at = mono_add_ms(clock_mono(), PROBE_MS);
        return where_request(self->run.where, "ping", NULL, NULL, err);
    }
    return ERR_OK;
}

static enum err_code poll_sweep(struct call *self, size_t index, struct err *err)
{
    struct call_step *step = &self->steps[index];
    json_t *args = json_object_with("sweep", json_text(step->record, "run"));
    json_t *sweep = NULL;
    if (resolver_query(self->run.resolver, "progress", args, &sweep, err) != ERR_OK) {
        return err->code;
    }
    json_decref(step->progress);
    step->progress = sweep;
    if (has_state(sweep, "running")) {
        return json_flag(sweep, "interrupted") ? no_coordinator(err)
                                               : probe_stall(self, step, err);
    }
    if (cause_json_is(sweep, CAUSE_CALL_INTERRUPTED)) {
        set_state(self, step, STEP_WAITING); /* submitting it again resumes it */
        return ERR_OK;
    }
    /* Ending the call would stop its coordinator, and with it these trials. */
    if ((has_state(sweep, "finished") || has_state(sweep, "paused"))
        && json_int(json_object_get(sweep, "trials"), "running") > 0) {
        return where_request(self->run.where, "ping", NULL, NULL, err);
    }
    if (has_state(sweep, "finished") && step->must_repeat) {
        step->must_repeat = false;
        set_state(self, step, STEP_WAITING);
        return ERR_OK;
    }
    if (has_state(sweep, "finished")) {
        return poll_outputs(self, index, err);
    }
    AUTO_FREE char *reason =
        has_state(sweep, "failed")
            ? mem_strdup(json_text(sweep, "cause"))
            : mem_printf("its sweep is %s: %s", json_text(sweep, "state"),
                         json_text(sweep, "cause"));
    step_sweep_explain(self->run.resolver, sweep, reason, step->record);
    set_state(self, step, STEP_FAILED);
    return ERR_OK;
}

/* ---- the loop ---- */

static bool is_transient(enum err_code code)
{
    return code == ERR_CLOSED || code == ERR_TIMEOUT || code == ERR_LOCKED
           || code == ERR_AGAIN;
}

/* False: the step must be tried again, with a coordinator. */
static bool advance_step(struct call *self, size_t index)
{
    struct call_step *step = &self->steps[index];
    struct mono now = clock_mono();
    struct err err = {};
    enum err_code code = ERR_OK;
    if (step->state == STEP_WAITING) {
        code = start_if_ready(self, index, &err);
    } else if (step->state == STEP_RUNNING && !mono_before(now, step->poll_at)) {
        int64_t pause_ms = mono_diff_ms(now, step->started) / POLL_SHARE;
        step->poll_at = mono_add_ms(now, MIN_OF(pause_ms, POLL_MS_MAX));
        code = definition_of(self, index)->kind == STEP_CHECK
                   ? poll_check(self, index, &err)
                   : poll_sweep(self, index, &err);
    } else {
        return true;
    }
    if (is_transient(code) && (!self->is_connected || ++step->retries < RETRIES_MAX)) {
        return false;
    }
    if (step->check == NULL) { /* a check that has restarted may fail in the same way */
        step->retries = 0;
    }
    if (code != ERR_OK) {
        json_put(step->record, "reason", json_utf8(err.msg));
        set_state(self, step, STEP_FAILED);
    }
    return true;
}

/* The run must exist before a sweep can be nested under it. */
static enum err_code reconnect(struct call *self, struct err *err)
{
    resolver_disconnect(self->run.resolver);
    enum err_code code = self->ops->connect(self->ctx, err);
    resolver_disconnect(self->run.resolver);
    code = code == ERR_OK ? call_run_flush(&self->run, err) : code;
    self->is_connected = code == ERR_OK;
    return code;
}

size_t call_count(const struct call *self, enum step_state state)
{
    size_t count = 0;
    for (size_t i = 0; i < self->len; i++) {
        count += self->steps[i].state == state;
    }
    return count;
}

static enum err_code run_passes(struct call *self, struct err *err)
{
    struct mono give_up_at = {}; /* zero: the last request succeeded */
    for (;;) {
        bool is_served = true;
        for (size_t i = 0; i < self->len && is_served; i++) {
            is_served = advance_step(self, i);
        }
        if (call_count(self, STEP_WAITING) + call_count(self, STEP_RUNNING) == 0) {
            return ERR_OK;
        }
        if (self->ops->tick(self->ctx, err) != ERR_OK) {
            return err->code;
        }
        /* A pass in which no step was due does not show that an outage is over. */
        is_served = is_served && give_up_at.ns == 0;
        int64_t pause_ms = give_up_at.ns == 0 ? POLL_MS_MIN : RETRY_MS;
        enum err_code code = !is_served             ? reconnect(self, err)
                             : self->run.id != NULL ? call_run_flush(&self->run, err)
                                                    : ERR_OK;
        if (code == ERR_OK) {
            give_up_at.ns = 0;
        } else if (!is_transient(code)) {
            return code;
        } else if (give_up_at.ns == 0) {
            give_up_at = mono_add_ms(clock_mono(), OUTAGE_MS);
        } else if (mono_before(give_up_at, clock_mono())) {
            return err_wrap(err, "no coordinator for %d s", OUTAGE_MS / 1000);
        }
        clock_sleep_ms(pause_ms);
    }
}

enum err_code call_run_steps(struct call *self, struct err *err)
{
    enum err_code code = run_passes(self, err);
    for (size_t i = 0; i < self->len; i++) {
        /* Report what has ended meanwhile: a check may even have moved its alias. */
        struct call_step *step = &self->steps[i];
        struct err ignored = {};
        if (step->check != NULL) {
            IGNORE_ERR(join_check(self, step, &ignored),
                       "the next call repeats the check");
        } else if (step->state == STEP_RUNNING && step->progress != NULL
                   && self->is_draining && self->run.where->connect == NULL) {
            IGNORE_ERR(poll_sweep(self, i, &ignored), "then it is reported as running");
        }
    }
    return code;
}

void call_init(struct call *self)
{
    call_run_init(&self->run);
    self->code = json_object();
    self->len = resolver_file(self->run.resolver)->workflow->len;
    self->steps = mem_alloc_array(self->len, sizeof *self->steps);
    for (size_t i = 0; i < self->len; i++) {
        struct call_step *step = &self->steps[i];
        step->name = definition_of(self, i)->name;
        step->record =
            json_object_with("kind", step_kind_name(definition_of(self, i)->kind));
        json_put_bool(step->record, "reused", false);
        json_put_optional(step->record, "run",
                          resolver_started_sweep(self->run.resolver, i));
        set_state(self, step, STEP_WAITING);
    }
}

void call_fini(struct call *self)
{
    for (size_t i = 0; i < self->len; i++) {
        json_decref(self->steps[i].record);
        json_decref(self->steps[i].progress);
        resolved_step_fini(&self->steps[i].resolved);
    }
    json_decref(self->code);
    mem_free(self->steps);
    call_run_fini(&self->run);
}
