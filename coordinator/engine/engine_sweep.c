/* SPDX-License-Identifier: Apache-2.0 */
/* engine_sweep.c – sweeps: submitting, steering, budgets, ends.
 * Owns the identity rule, the failure breaker and every change of a sweep's state.
 * Knows trials by their counts. Does not know agents beyond asking attempts to stop.
 *
 *             budget, target, time, patience, space used up
 *   running ──────────────────────────────────────► finished
 *     │  ▲ ╲                 no point can be found
 *     ▼  │  ╲───────────────────────────────────────► failed
 *   paused ──── stop (also from running) ───────────► stopped
 *
 * An ended sweep runs again only when trials of it are retried (engine_retry.c); these
 * run although a budget is used up, and nothing else does. The same holds for the
 * repeats of an Optuna sweep whose script is not running (engine_confirm.c). */
#include "coordinator/engine/engine_sweep.h"

#include <string.h>

#include "base/assert.h"
#include "base/compiler.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "base/num.h"
#include "base/strbuf.h"
#include "base/text.h"
#include "coordinator/engine/agents/agents.h"
#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/cells.h"
#include "coordinator/engine/commands/commands.h"
#include "coordinator/engine/commands/trial_filter.h"
#include "coordinator/engine/engine_model.h"
#include "coordinator/engine/engine_notify.h"
#include "coordinator/engine/engine_project.h"
#include "coordinator/engine/schedule/schedule.h"
#include "coordinator/engine/trials/in_place.h"
#include "coordinator/engine/trials/population.h"
#include "coordinator/engine/trials/trials.h"
#include "core/internal_sweep.h"

#define REPLY_BYTES_MAX 4096u

/* ---- replies ---- */

void engine_reply(
    struct effects *effects,
    uint64_t token,
    enum err_code code,
    /* NOLINTNEXTLINE(readability-non-const-parameter): the effect owns it */
    char *text_taken)
{
    if (token == 0) {
        mem_free(text_taken);
        return;
    }
    struct effect effect = { .kind = FX_REPLY,
                             .after_commit = true,
                             .as.reply = {
                                 .token = token, .code = code, .text = text_taken } };
    vec_push(&effects->list, effect);
}

/* Names of sweeps are plain ASCII without quotes, so they need no escaping. */
void engine_reply_sweep(struct engine *engine,
                        struct effects *effects,
                        const struct event *event,
                        struct sweep *sweep,
                        const char *status,
                        const char *more)
{
    if (event->kind == EV_SUBMIT) {
        sweep_hold_submitted(engine, sweep, &event->as.submit);
        cell_set_removed(engine, sweep, false, effects);
        engine_notify_submitted(engine, sweep);
    }
    bool other =
        event->kind == EV_SUBMIT && origin_differs(sweep, &event->as.submit.origin);
    engine_reply(
        effects, event->token, ERR_OK,
        mem_printf(
            "{\"id\":\"%s\",\"name\":\"%s\",\"status\":\"%s\",\"state\":\"%s\"%s%s}",
            sweep->run_id.hex, sweep->spec->name, status,
            sweep_state_name(sweep->state), other ? ",\"project_changed\":true" : "",
            more));
}

/* ---- states ---- */

static void set_state(struct engine *engine,
                      struct sweep *sweep,
                      struct rec_sweep_state to,
                      const char *cause,
                      struct effects *effects)
{
    to.ends_standby = sweep_state_is_final(to.state) && sweep->stopping.standby.len > 0
                      && sweep->spec->population == NULL;
    struct record record = { .kind = REC_SWEEP_STATE,
                             .key = { .sweep = sweep->key },
                             .run_key = sweep->run_key,
                             .cause = cause,
                             .as.sweep_state = to };
    engine_emit(engine, effects, &record);
}

void engine_set_sweep_state(struct engine *engine,
                            struct sweep *sweep,
                            enum sweep_state state,
                            const char *cause,
                            struct effects *effects)
{
    set_state(engine, sweep, (struct rec_sweep_state){ .state = state }, cause,
              effects);
}

int64_t sweep_elapsed_ms(const struct engine *engine, const struct sweep *sweep)
{
    int64_t running =
        sweep->running_since_ms > 0 ? engine->wall.ms - sweep->running_since_ms : 0;
    return sweep->elapsed_ms + (MAX_OF(running, 0));
}

static bool target_reached(const struct sweep *sweep, const struct budget *budget)
{
    return budget->has_target && sweep->best != NULL && trial_missed(sweep->best) == 0.0
           && !objective_better(&sweep->spec->objective, budget->target,
                                sweep->best->value);
}

static bool time_used_up(const struct engine *engine,
                         const struct sweep *sweep,
                         const struct budget *budget)
{
    return budget->time_ms > 0
           && MAX_OF(sweep_elapsed_ms(engine, sweep), sweep->told_clock_ms)
                  >= budget->time_ms;
}

bool sweep_has_used_up(const struct engine *engine,
                       const struct sweep *sweep,
                       const struct budget *budget,
                       enum sweep_end *end_out)
{
    uint32_t done = sweep_compared(sweep);
    *end_out = SWEEP_END_NONE;
    if (target_reached(sweep, budget)) {
        *end_out = SWEEP_END_TARGET;
    } else if (time_used_up(engine, sweep, budget)) {
        *end_out = SWEEP_END_TIME;
    } else if (budget->trials > 0 && sweep_spent(sweep, budget) >= budget->trials
               && !sweep_goes_on(sweep)) {
        *end_out = SWEEP_END_TRIALS;
    } else if (improve_has_ended(&sweep->improved, done, &budget->patience)
               && !sweep_goes_on(sweep)) {
        *end_out = SWEEP_END_PATIENCE;
    }
    return *end_out != SWEEP_END_NONE;
}

/* sweep_has_used_up for the budget that the sweep has. */
static bool sweep_is_used_up(const struct engine *engine,
                             const struct sweep *sweep,
                             enum sweep_end *end_out)
{
    return sweep_has_used_up(engine, sweep, &sweep->spec->budget, end_out);
}

bool sweep_is_over(const struct engine *engine,
                   const struct sweep *sweep,
                   enum sweep_end *end_out)
{
    enum sweep_end end = SWEEP_END_NONE;
    bool over =
        sweep_state_is_final(sweep->state) || sweep_is_used_up(engine, sweep, &end);
    if (end_out != NULL) {
        *end_out = end;
    }
    return over;
}

/* ---- bringing a sweep to rest ---- */

static char *cause_of(const struct sweep *sweep, enum sweep_end end)
{
    const struct patience *patience = &sweep->spec->budget.patience;
    char gain[NUM_TEXT_SIZE];
    if (sweep->spec->once) {
        return mem_strdup("its command succeeded");
    }
    if (end == SWEEP_END_TRIED && sweep->spec->population != NULL) {
        return mem_strdup("its population has finished");
    }
    if (end != SWEEP_END_PATIENCE) {
        return mem_strdup(sweep_end_text(end));
    }
    if (patience->gain <= 0.0) {
        return mem_printf("the last %u trials brought nothing better",
                          patience->trials);
    }
    (void)num_format_f64(patience->gain, gain);
    if (sweep->spec->more_len > 0) {
        return mem_printf("the last %u trials improved the front by less than %s%%",
                          patience->trials, gain);
    }
    return mem_printf("the last %u trials improved '%s' by less than %s%s",
                      patience->trials, sweep->spec->objective.metric, gain,
                      patience->relative ? "%" : "");
}

static void cancel_trial(struct engine *engine,
                         struct trial *trial,
                         const char *cause,
                         struct effects *effects)
{
    struct record record = { .key = { .sweep = trial->sweep->key,
                                      .trial = trial->number },
                             .run_key = trial->run_key,
                             .cause = cause };
    if (trial->live != NULL) { /* a suspect attempt: nobody waits for it any more */
        record.kind = REC_ENDED;
        record.key.attempt = trial->live->number;
        record.seq = trial->live->seq;
        record.as.ended = (struct rec_ended){ .end = END_LOST,
                                              .state = TRIAL_CANCELLED,
                                              .end_ms = engine->wall.ms };
    } else {
        record.kind = REC_TRIAL_STATE;
        record.as.trial_state.state = TRIAL_CANCELLED;
    }
    engine_emit(engine, effects, &record);
    keep_decide(engine, trial, effects);
    engine_run_over(engine, trial, false, effects);
}

/* What the user asked for again outlives a used-up budget. */
static bool is_spared(const struct trial *trial)
{
    return trial->retried && trial->sweep->state == SWEEP_RUNNING;
}

static void cancel_listed(struct engine *engine,
                          const struct list *list,
                          const char *cause,
                          struct effects *effects)
{
    LIST_FOREACH_SAFE (node, next, list) {
        struct trial *trial = container_of(node, struct trial, queue_node);
        if (!is_spared(trial)) {
            cancel_trial(engine, trial, cause, effects);
        }
    }
}

/* Stops each live attempt of the sweep that is neither suspect nor spared; a recall
 * stops only prefetched ones. This visits all agents and is requested in every step
 * until the attempts have ended, so it is skipped until apply.c clears stops_sent. */
static void stop_live(struct engine *engine,
                      struct sweep *sweep,
                      enum stop_reason reason,
                      const char *cause,
                      struct effects *effects)
{
    size_t pos = 0;
    void *item = NULL;
    if ((sweep->stops_sent & 1u << reason) != 0) {
        return;
    }
    sweep->stops_sent |= 1u << reason;
    while (map_u64_next(&engine->agents, &pos, NULL, &item)) {
        struct agent *agent = item;
        LIST_FOREACH (node, &agent->attempts) {
            struct attempt *attempt = container_of(node, struct attempt, agent_node);
            if (attempt->trial->sweep == sweep && !attempt->suspect
                && !is_spared(attempt->trial)
                && (attempt->prefetch || reason != STOP_RECALLED)) {
                engine_stop_attempt(engine, attempt, reason, cause, effects);
            }
        }
    }
}

void engine_recall_sweep(struct engine *engine,
                         struct sweep *sweep,
                         const char *cause,
                         struct effects *effects)
{
    stop_live(engine, sweep, STOP_RECALLED, cause, effects);
}

static void
tell_rest(struct engine *engine, struct sweep *sweep, struct effects *effects)
{
    if (sweep->rest_notified) {
        return;
    }
    sweep->rest_notified = true;
    engine_notify_rest(engine, sweep, effects);
    struct effect effect = { .kind = FX_SWEEP_ENDED,
                             .after_commit = true,
                             .as.sweep_ended = { .sweep = sweep->key,
                                                 .state = sweep->state } };
    vec_push(&effects->list, effect);
}

static void wind_down(struct engine *engine,
                      struct sweep *sweep,
                      const char *cause,
                      bool drain,
                      struct effects *effects)
{
    bool spares = sweep->state == SWEEP_RUNNING;
    uint32_t queued = spares ? sweep->retried_queued : 0;
    uint32_t running = spares ? sweep->retried_open - sweep->retried_queued : 0;
    if (sweep->queue.len + sweep->held.len > queued) {
        cancel_listed(engine, &sweep->queue, cause, effects);
        cancel_listed(engine, &sweep->held, cause, effects);
    }
    if (sweep->live > running) {
        stop_live(engine, sweep, drain ? STOP_RECALLED : STOP_CANCELLED, cause,
                  effects);
    }
}

static void
cancel_outside(struct engine *engine, struct list *list, struct effects *effects)
{
    LIST_FOREACH_SAFE (node, next, list) {
        struct trial *trial = container_of(node, struct trial, queue_node);
        if (trial->outside != 0) {
            AUTO_FREE char *cause =
                mem_printf("outside the space since revision %u", trial->outside);
            cancel_trial(engine, trial, cause, effects);
        }
    }
}

/* What waits at an agent takes over a place there, so the number would stay. */
static bool above_parallel(const struct engine *engine, const struct sweep *sweep)
{
    uint32_t parallel = sweep_parallel(sweep);
    return (parallel > 0 && sweep->occupying > parallel)
           || user_is_above(engine, sweep->user);
}

static void
reconcile_running(struct engine *engine, struct sweep *sweep, struct effects *effects)
{
    enum sweep_end end = SWEEP_END_NONE;
    if (sweep_is_used_up(engine, sweep, &end)) {
        /* More can run than the budget has only after it was lowered: they may end. One
         * that ran when patience ended may be better yet; then the sweep goes on. */
        bool drain = end == SWEEP_END_TRIALS || end == SWEEP_END_PATIENCE;
        wind_down(engine, sweep, sweep_end_text(end), drain, effects);
        /* Cancelling the queued trials may have made a promotion the last resort. */
        if (!sweep_is_used_up(engine, sweep, &end)) {
            return;
        }
    } else {
        population_reconcile(engine, sweep, effects);
        bool is_closed = sweep_is_exhausted(sweep) || sweep->spec->population != NULL;
        if (is_closed && sweep_wants(engine, sweep) == 0 && !sweep_goes_on(sweep)) {
            end = SWEEP_END_TRIED;
        }
    }
    if (end == SWEEP_END_NONE || sweep->live > 0 || sweep->moves_waiting > 0
        || sweep->queue.len + sweep->held.len > 0) {
        return;
    }
    AUTO_FREE char *failure =
        end == SWEEP_END_TRIED ? population_failure(sweep) : nullptr;
    if (sweep->spec->once && sweep->counts[TRIAL_FINISHED] == 0) {
        engine_set_sweep_state(engine, sweep, SWEEP_FAILED,
                               "its command did not finish", effects);
    } else if (failure != nullptr) {
        engine_set_sweep_state(engine, sweep, SWEEP_FAILED, failure, effects);
    } else {
        AUTO_FREE char *cause = cause_of(sweep, end);
        set_state(engine, sweep,
                  (struct rec_sweep_state){ .state = SWEEP_FINISHED, .end = end },
                  cause, effects);
    }
}

static void
reconcile_requested(struct engine *engine, struct sweep *sweep, struct effects *effects)
{
    if (sweep->retried_open == 0) {
        AUTO_FREE char *cause = mem_strdup(sweep->previous_cause);
        struct rec_sweep_state to = { .state = sweep->previous_state, .drain = true };
        set_state(engine, sweep, to, cause, effects);
    }
}

static void
reconcile_sweep(struct engine *engine, struct sweep *sweep, struct effects *effects)
{
    sweep_reconcile_hold(engine, sweep, effects);
    if (sweep->queue_outside > 0) { /* an edited space does not allow their points */
        cancel_outside(engine, &sweep->queue, effects);
        cancel_outside(engine, &sweep->held, effects);
    }
    engine_conclude_trials(engine, sweep, effects);
    if (sweep->pause != PAUSE_NOT_DUE) {
        engine_check_failures(engine, sweep, effects);
    }
    if (sweep->state == SWEEP_RUNNING && sweep->only_requested) {
        reconcile_requested(engine, sweep, effects);
    } else if (sweep->state == SWEEP_RUNNING) {
        reconcile_running(engine, sweep, effects);
    }
    if (sweep_state_is_final(sweep->state)) {
        wind_down(engine, sweep, sweep->cause, sweep->drain, effects);
    } else if (sweep->state == SWEEP_PAUSED && sweep->live > sweep->occupying) {
        stop_live(engine, sweep, STOP_RECALLED, "sweep paused", effects);
    } else if ((sweep->is_unheld || sweep->is_draining)
               && sweep->live > sweep->occupying) {
        stop_live(engine, sweep, STOP_RECALLED, "shutting down", effects);
    }
    if (above_parallel(engine, sweep) && sweep->live > sweep->occupying) {
        stop_live(engine, sweep, STOP_RECALLED, "more run than may", effects);
    }
    engine_let_go(engine, sweep, effects);
    bool rests = sweep_state_is_final(sweep->state)
                 || (sweep->state == SWEEP_PAUSED && !sweep->paused_by_user);
    if (sweep_registers(sweep)) {
        engine_register(engine, sweep, effects);
    }
    if (sweep_registers(sweep)) {
        return; /* who waits for the end finds the model then */
    }
    if (rests && sweep->live == 0) {
        tell_rest(engine, sweep, effects);
    } else {
        engine_notify_best(sweep, effects);
    }
}

void engine_reconcile_sweeps(struct engine *engine, struct effects *effects)
{
    bool ended = false;
    for (size_t i = 0; i < engine->dirty.len; i++) {
        struct sweep *sweep = engine_sweep(engine, engine->dirty.ptr[i]);
        reconcile_sweep(engine, sweep, effects);
        ended = ended || (sweep_state_is_final(sweep->state) && sweep->live == 0);
    }
    if (ended) {
        engine_drop_ended(engine);
    }
}

/* ---- the failure breaker ---- */

/* Bad points end first, so running trials count as not failed. Batches that do not fit
 * a GPU are usual in a healthy search and fail quickly, so each result offsets one. */
static bool fails_too_often(const struct sweep *sweep, uint32_t failed, uint32_t ended)
{
    const struct budget *budget = &sweep->spec->budget;
    bool from_the_start = budget->failures_first > 0 && failed == ended
                          && failed >= budget->failures_first;
    uint64_t offset = MIN_OF(sweep->too_large_since, ended - failed);
    return from_the_start
           || (ended >= FAILURES_SHARE_FROM
               && (double)failed - (double)offset
                      > budget->failures_share * (double)(ended + sweep->occupying));
}

/* " on n1, n2": the nodes of batch jobs on which the latest trials failed. */
static void
print_nodes(const struct engine *engine, const struct sweep *sweep, struct strbuf *out)
{
    const char *names[4];
    size_t len = 0;
    for (size_t i = sweep->trials.len; i-- > 0;) {
        const struct trial *trial = sweep->trials.ptr[i];
        const struct agent *agent = map_u64_get(&engine->agents, trial->agent);
        if (trial->state != TRIAL_FAILED || agent == NULL || !agent->in_job) {
            continue;
        }
        const struct place *nodes[] = {
            trial->failed_on.len > 0 ? trial->failed_on.ptr[0] : NULL, agent->node
        };
        for (size_t k = 0; k < ARRAY_LEN(nodes) && len < ARRAY_LEN(names); k++) {
            if (nodes[k] != NULL && !text_is_one_of(nodes[k]->name, names, len)) {
                strbuf_addf(out, "%s%s", len > 0 ? ", " : " on ", nodes[k]->name);
                names[len++] = nodes[k]->name;
            }
        }
    }
}

void engine_check_failures(struct engine *engine,
                           struct sweep *sweep,
                           struct effects *effects)
{
    uint32_t failed = sweep->failed_since;
    uint32_t ended = sweep->ended_since;
    uint32_t moving = MIN_OF(sweep->moves_waiting, failed);
    bool is_due =
        sweep->state == SWEEP_RUNNING && fails_too_often(sweep, failed, ended);
    sweep->pause = is_due ? PAUSE_DEFERRED : PAUSE_NOT_DUE;
    if (!is_due || sweep->is_unheld || sweep->is_draining
        || !fails_too_often(sweep, failed - moving, ended - moving)
        || (ended - moving < FAILURES_SHARE_FROM + sweep->occupying
            && sweep_runs_first_trials(engine, sweep))) {
        return;
    }
    /* A large batch or a broken GPU fails long before the first result. A pause would
     * let the running trials finish too, so waiting for them costs nothing. */
    if (sweep->live > 0 && sweep->spec->run.resources.gpus > 0
        && sweep_repeats_failures(sweep) && !engine_has_on_demand(engine, sweep)) {
        sweep->pause = PAUSE_AWAITS_RESULTS;
        return;
    }
    AUTO_STRBUF struct strbuf cause = STRBUF_INIT(CAUSE_BYTES_MAX);
    if (failed == ended) {
        strbuf_addf(&cause, "the %s %u trials all failed",
                    sweep->counts[TRIAL_FINISHED] > 0 ? "last" : "first", failed);
        print_nodes(engine, sweep, &cause);
    } else {
        strbuf_addf(&cause, "%u of %u trials failed", failed, ended);
    }
    engine_set_sweep_state(engine, sweep, SWEEP_PAUSED, strbuf_cstr(&cause), effects);
}

void engine_on_trial_failed(struct engine *engine,
                            struct sweep *sweep,
                            const char *cause,
                            struct effects *effects)
{
    if (!sweep->spec->once || sweep->counts[TRIAL_FAILED] == 0
        || sweep_state_is_final(sweep->state)) {
        engine_check_failures(engine, sweep, effects);
        return;
    }
    /* If the failure has just paused the sweep, that cause includes a remedy. */
    bool paused = sweep->state == SWEEP_PAUSED && !sweep->paused_by_user;
    AUTO_FREE char *why =
        mem_strdup(text_or(paused ? sweep->cause : cause, "its command failed"));
    engine_set_sweep_state(engine, sweep, SWEEP_FAILED, why, effects);
}

/* ---- steering ---- */

void engine_resume_submitted(struct engine *engine,
                             struct sweep *sweep,
                             struct effects *effects)
{
    if ((sweep->only_requested ? sweep->previous_state : sweep->state)
        == SWEEP_PAUSED) {
        set_state(engine, sweep,
                  (struct rec_sweep_state){ .state = SWEEP_RUNNING, .by_user = true },
                  "submitted again", effects);
    }
}

void engine_run_requested(struct engine *engine,
                          struct sweep *sweep,
                          const char *cause,
                          struct effects *effects)
{
    struct rec_sweep_state to = { .state = SWEEP_RUNNING,
                                  .by_user = true,
                                  .drain = true };
    set_state(engine, sweep, to, cause, effects);
}

static enum sweep_state steer_target(enum steer_verb verb)
{
    switch (verb) {
    case STEER_PAUSE:
        return SWEEP_PAUSED;
    case STEER_RESUME:
        return SWEEP_RUNNING;
    case STEER_STOP:
        return SWEEP_STOPPED;
    case STEER_RETRY:
    case STEER_ENQUEUE:
    case STEER_IMPORT:
    case STEER_EDIT:
    case STEER_PROJECT:
    case STEER_REPRODUCE:
    case STEER_CONFIRM:
    case STEER_EXCLUDE:
    case STEER_VERB_NR:
        break;
    }
    UNREACHABLE();
}

static void steer_state(struct engine *engine,
                        struct sweep *sweep,
                        const struct event *event,
                        struct effects *effects)
{
    const struct ev_steer *steer = &event->as.steer;
    enum sweep_state to = steer_target(steer->verb);
    if (to == SWEEP_STOPPED && sweep->matrix != NULL
        && origin_removes_cell(&steer->origin)) {
        cell_set_removed(engine, sweep, true, effects);
        to = sweep_state_is_final(sweep->state) ? sweep->state : to;
    }
    bool restarts = to == SWEEP_RUNNING
                    && engine_restart_stopped(engine, sweep, steer->cause, effects);
    if (!restarts && sweep_state_is_final(sweep->state) && sweep->state != to) {
        bool is_newest = engine_sweep_by_name(engine, NULL, sweep->spec->name) == sweep;
        AUTO_FREE char *ref = is_newest ? mem_strdup(sweep->spec->name)
                                        : mem_printf("%.8s", sweep->run_id.hex);
        AUTO_FREE char *next = engine_next_command(engine, sweep, ref);
        engine_reply(effects, event->token, ERR_STATE,
                     mem_printf("sweep '%s' is %s; continue it with %s",
                                sweep->spec->name, sweep_state_name(sweep->state),
                                next));
        return;
    }
    if (sweep->state != to) {
        struct rec_sweep_state state = { .state = to,
                                         .by_user = true,
                                         .drain = steer->drain };
        set_state(engine, sweep, state, steer->cause, effects);
    }
    engine_reply_sweep(engine, effects, event, sweep, "ok", "");
}

/* Returns whether it was running or queued. */
static bool stop_run(struct engine *engine,
                     struct trial *run,
                     const char *cause,
                     struct effects *effects)
{
    bool is_open = run->live != NULL || run->state == TRIAL_QUEUED;
    if (run->live != NULL && !run->live->suspect) {
        engine_cancel_attempt(engine, run->live, cause, effects);
    } else if (is_open) {
        cancel_trial(engine, run, cause, effects);
    }
    return is_open;
}

/* Trials that have ended meanwhile are left out of the response. */
static void stop_trials(struct engine *engine,
                        struct sweep *sweep,
                        const struct event *event,
                        struct effects *effects)
{
    const struct ev_steer *steer = &event->as.steer;
    AUTO_VEC struct trial_list trials = {};
    struct err err = {};
    size_t open = 0;
    if (trials_select(sweep, &steer->trials, &trials, &err) != ERR_OK) {
        engine_reply(effects, event->token, err.code, mem_strdup(err.msg));
        return;
    }
    for (size_t i = 0; i < trials.len; i++) {
        struct trial *trial = trials.ptr[i];
        bool was_open = stop_run(engine, trial, steer->cause, effects);
        for (size_t k = 0; trial->runs != NULL && k < trial->runs->more.len; k++) {
            was_open |=
                stop_run(engine, trial->runs->more.ptr[k], steer->cause, effects);
        }
        if (was_open) {
            trials.ptr[open++] = trial;
        }
    }
    trials.len = open;
    if (sweep->spec->once && open > 0) { /* it would only start its command again */
        engine_set_sweep_state(engine, sweep, SWEEP_STOPPED, steer->cause, effects);
    }
    AUTO_JSON json_t *response = trials_response(sweep, &trials, "stopped", false);
    engine_reply(effects, event->token, ERR_OK, json_dump_line(response));
}

void engine_on_steer(struct engine *engine,
                     const struct event *event,
                     struct effects *effects)
{
    const struct ev_steer *steer = &event->as.steer;
    struct err err = {};
    struct sweep *sweep = engine_sweep_by_ref(engine, NULL, steer->sweep, &err);
    if (sweep == NULL) {
        engine_reply(effects, event->token, err.code, mem_strdup(err.msg));
    } else if (ref_means_matrix(sweep, steer->sweep)) {
        engine_steer_matrix(engine, sweep->key, event, effects);
    } else {
        engine_steer_sweep(engine, sweep, event, effects);
    }
}

void engine_steer_sweep(struct engine *engine,
                        struct sweep *sweep,
                        const struct event *event,
                        struct effects *effects)
{
    const struct ev_steer *steer = &event->as.steer;
    sweep_hold_steered(engine, sweep, steer);
    if (steer->verb == STEER_RETRY) {
        engine_on_retry(engine, sweep, event, effects);
        return;
    }
    if (steer->verb == STEER_ENQUEUE || steer->verb == STEER_IMPORT) {
        engine_on_points(engine, sweep, event, effects);
        return;
    }
    if (steer->verb == STEER_EDIT) {
        engine_on_edit(engine, sweep, event, effects);
        return;
    }
    if (steer->verb == STEER_PROJECT) {
        engine_on_project(engine, sweep, event, effects);
        return;
    }
    if (steer->verb == STEER_REPRODUCE) {
        engine_on_reproduce(engine, sweep, event, effects);
        return;
    }
    if (steer->verb == STEER_CONFIRM) {
        engine_on_confirm(engine, sweep, event, effects);
        return;
    }
    if (steer->verb == STEER_EXCLUDE) {
        engine_on_exclude(engine, sweep, event, effects);
        return;
    }
    if (steer->verb == STEER_STOP && steer->trials.ranges_len > 0) {
        stop_trials(engine, sweep, event, effects);
        return;
    }
    steer_state(engine, sweep, event, effects);
}
