/* SPDX-License-Identifier: Apache-2.0 */
/* engine_stop.c – early stopping: the way of one number from a report to a stop.
 * Owns the curves of a sweep's trials and its rungs, and builds what a rule may look
 * at. Knows when a rule is asked. Sends the stops of attempts, whatever their
 * reason. Does not know any rule.
 *
 *   REC_POINTS ─► curve ─► rule ─► REC_RUNG …, and REC_STOP_REQUESTED if it says stop
 *
 * A report may bring several steps; the rule is asked for each in turn, with the curve
 * as it was then. Only steps behind all earlier ones count: what comes late is kept in
 * the curve but decides nothing. Where a program's steps begin anew the curve goes on,
 * and rungs and stops are told in its steps. See advice.c for `stop.advisory`. */
#include "coordinator/engine/trials/trials.h"

#include <math.h>
#include <string.h>

#include "base/mem.h"
#include "base/sort.h"
#include "base/strbuf.h"
#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/schedule/schedule.h"
#include "coordinator/engine/trials/population.h"
#include "core/spec/fidelity.h"

/* ---- what rules look at ---- */

static bool same_metric(const struct sweep_spec *a, const struct sweep_spec *b)
{
    return a->stop_goal == b->stop_goal && strcmp(a->stop_metric, b->stop_metric) == 0
           && spec_same_fidelity(a, b);
}

/* It is no further run of a trial, nor below the full fidelity: those run to their end.
 * The trial was made under a file whose rule looks at what today's looks at, and so did
 * all between: else its curve would have holes. */
static bool has_curve(const struct trial *trial)
{
    const struct sweep *sweep = trial->sweep;
    return sweep_spec_stops(sweep->spec) && trial->of == NULL
           && trial->revision->number >= sweep->stopping.since
           && trial_shortfall(trial) == 0;
}

static double loss_of(const struct sweep_spec *spec, double value)
{
    return spec->stop_goal == GOAL_MAX ? -value : value;
}

void stopping_fini(struct stopping *stopping)
{
    rung_table_fini(&stopping->rungs);
    rung_table_fini(&stopping->excluded_rungs);
    vec_fini(&stopping->all_finished);
    vec_fini(&stopping->finished);
    vec_fini(&stopping->finished_trials);
    vec_fini(&stopping->finished_losses);
    vec_fini(&stopping->finished_parts);
    standby_fini(&stopping->standby);
    vec_fini(&stopping->let_go);
    if (stopping->promotions != NULL) {
        promotions_fini(&stopping->promotions->found);
        mem_free(stopping->promotions);
    }
}

void trial_drop_curve(struct trial *trial)
{
    if (trial->curve != NULL) {
        curve_fini(trial->curve);
        mem_free(trial->curve);
        trial->curve = NULL;
    }
}

static void add_finished(struct sweep *sweep, struct finished_trial finished)
{
    struct stopping *stopping = &sweep->stopping;
    const struct trial *trial = sweep->trials.ptr[finished.number];
    if (!trial->excluded) {
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
        vec_push(&stopping->finished, trial->curve);
        vec_push(&stopping->finished_trials, finished.number);
        vec_push(&stopping->finished_losses, finished.loss);
    }
}

static void list_finished_again(struct sweep *sweep)
{
    struct stopping *stopping = &sweep->stopping;
    vec_reset(&stopping->finished);
    vec_reset(&stopping->finished_trials);
    vec_reset(&stopping->finished_losses);
    for (size_t i = 0; i < stopping->all_finished.len; i++) {
        add_finished(sweep, stopping->all_finished.ptr[i]);
    }
}

/* Moves each entry to the sweep's table for trials like its own. */
static void sort_out_rungs(struct sweep *sweep, struct rung_table *from)
{
    struct stopping *stopping = &sweep->stopping;
    for (size_t i = 0; i < from->rungs.len; i++) {
        const struct rung *rung = &from->rungs.ptr[i];
        for (size_t k = 0; k < rung->entries.len; k++) {
            struct rung_entry entry = rung->entries.ptr[k];
            bool excluded = sweep->trials.ptr[entry.trial]->excluded;
            rung_table_add(excluded ? &stopping->excluded_rungs : &stopping->rungs,
                           rung->key, entry);
        }
    }
    rung_table_fini(from);
}

void stopping_exclusions_changed(struct sweep *sweep)
{
    struct stopping *stopping = &sweep->stopping;
    struct rung_table counted = stopping->rungs;
    struct rung_table excluded = stopping->excluded_rungs;
    stopping->rungs = stopping->excluded_rungs = (struct rung_table){};
    sort_out_rungs(sweep, &counted);
    sort_out_rungs(sweep, &excluded);
    list_finished_again(sweep);
    stopping->limits_changed = true;
}

void stopping_rules_changed(struct sweep *sweep, const struct sweep_spec *before)
{
    struct stopping *stopping = &sweep->stopping;
    rung_table_fini(&stopping->rungs);
    rung_table_fini(&stopping->excluded_rungs);
    stopping->rungs = stopping->excluded_rungs = (struct rung_table){};
    stopping->limits_changed = true;
    sweep_end_standby(sweep);
    if (sweep_spec_stops(before) && sweep_spec_stops(sweep->spec)
        && same_metric(before, sweep->spec)) {
        return;
    }
    stopping->since = sweep_newest(sweep)->number;
    vec_reset(&stopping->all_finished);
    list_finished_again(sweep);
    vec_reset(&stopping->finished_parts);
    for (size_t i = 0; i < sweep->trials.len; i++) {
        trial_drop_curve(sweep->trials.ptr[i]);
    }
}

/* A step said twice counts once. */
static void add_to_curve(struct trial *trial, int64_t step, double loss)
{
    if (trial->curve == NULL) {
        trial->curve = mem_alloc(sizeof *trial->curve);
    }
    step = step_line_next(&trial->curve->line, step);
    IGNORE_ERR(!curve_add(trial->curve, step, loss), "see above");
}

/* The newest attempt begins to report: what earlier ones said counts below its first
 * step if it went on from a checkpoint; else apply.c has dropped it. */
static void renew_curve(struct trial *trial, int64_t first_step)
{
    trial->curve_old = false;
    if (trial->curve != NULL) {
        trial->curve->line = (struct step_line){ .known = 0 };
    }
    bool continues =
        trial->resumed || (trial->live != NULL && trial->live->may_continue);
    trial->curve_from = continues ? first_step : 0;
    if (continues && trial->curve != NULL) {
        curve_cut(trial->curve, first_step);
    }
}

void trial_add_points(struct trial *trial, const struct rec_points *points)
{
    const struct sweep_spec *spec = trial->sweep->spec;
    if (!has_curve(trial)) {
        return;
    }
    for (size_t i = 0; i < points->len; i++) {
        if (strcmp(points->names[points->name[i]], spec->stop_metric) != 0) {
            continue;
        }
        if (trial->curve_old) {
            renew_curve(trial, points->step[i]);
        }
        add_to_curve(trial, points->step[i], loss_of(spec, points->value[i]));
    }
}

void trial_reached_rung(struct trial *trial, const struct rec_rung *rung)
{
    struct rung_entry entry = { .trial = trial->number,
                                .loss = loss_of(trial->sweep->spec, rung->value),
                                .step = rung->step };
    rung_table_add(&trial->sweep->stopping.rungs, rung->key, entry);
    trial->sweep->stopping.limits_changed = true;
}

void attempt_undo_stop(const struct attempt *attempt)
{
    struct sweep *sweep = attempt->trial->sweep;
    rung_table_remove(&sweep->stopping.rungs, attempt->trial->number,
                      attempt->stop_step);
    sweep->stopping.limits_changed = true;
    sweep_promotions_changed(sweep);
}

/* Which attempts a restart must read to have its curve again. */
static void keep_parts(struct stopping *stopping, const struct trial *trial)
{
    for (size_t i = 0; trial->resumed && i < trial->joined->parts.len; i++) {
        const struct joined_part *part = &trial->joined->parts.ptr[i];
        vec_push(&stopping->finished_parts,
                 ((struct curve_part){ .trial = trial->number,
                                       .attempt = part->attempt,
                                       .upto = part->upto }));
    }
}

bool trial_may_resume(const struct trial *trial)
{
    bool over =
        trial->state == TRIAL_FINISHED || trial_awaits_runs(trial)
        || (trial->state == TRIAL_PRUNED
            && standby_rung(&trial->sweep->stopping.standby, trial->number) < 0);
    return trial->joined != NULL && !over;
}

/* A trial that ran to its end is what others are measured by. */
static void keep_finished(struct trial *trial)
{
    struct stopping *stopping = &trial->sweep->stopping;
    bool maximize = trial->sweep->spec->objective.goal == GOAL_MAX;
    if (!has_curve(trial)) {
        return;
    }
    if (trial->curve
        == NULL) { /* it reported nothing, or a restart fills it in later */
        trial->curve = mem_alloc(sizeof *trial->curve);
    }
    struct finished_trial finished = { trial->number,
                                       maximize ? -trial->value : trial->value };
    vec_push(&stopping->all_finished, finished);
    add_finished(trial->sweep, finished);
    keep_parts(stopping, trial);
    stopping->limits_changed = true;
}

void trial_end_curve(struct trial *trial)
{
    if (trial->state == TRIAL_FINISHED || trial_awaits_runs(trial)) {
        keep_finished(trial);
    } else if (!trial_may_resume(trial)) {
        trial_drop_curve(trial); /* no attempt goes on from it */
    }
}

/* ---- asking ---- */

struct prune_view sweep_view(const struct sweep *sweep)
{
    const struct stopping *stopping = &sweep->stopping;
    return (struct prune_view){ .rules = sweep->spec->stop.rules,
                                .rule = sweep->spec->stop.rules,
                                .sweep = sweep->spec->name,
                                .maximize = sweep->spec->stop_goal == GOAL_MAX,
                                .finished = stopping->finished.ptr,
                                .finished_trials = stopping->finished_trials.ptr,
                                .finished_losses = stopping->finished_losses.ptr,
                                .finished_len = stopping->finished.len,
                                .rungs = &stopping->rungs,
                                .like_optuna = sweep->spec->of_optuna,
                                .space = sweep->spec->space,
                                .sampler_learns = sweep->spec->sampler->learns,
                                .point_of = sweep_point_of,
                                .points = sweep };
}

static struct prune_view view_of(const struct trial *trial)
{
    struct prune_view view = sweep_view(trial->sweep);
    view.trial = trial->number;
    view.pause_step = trial->live != NULL ? trial->live->pause_step : 0;
    return view;
}

static size_t steps_up_to(const struct curve *curve, int64_t step)
{
    return step == INT64_MAX ? curve->len
                             : lower_bound_i64(curve->steps, curve->len, step + 1);
}

/* ---- what may reach the front ---- */

/* So many trials must have been as good in all before one is stopped: near the front is
 * not far enough. */
#define SPARED_BELOW 2u

/* What the trial's attempt has reported so far; NaN: nothing. */
static void results_told(const struct trial *trial, double *out)
{
    const struct revision *newest = sweep_newest(trial->sweep);
    for (size_t i = 0; i < results_len(newest->spec); i++) {
        int64_t step = 0;
        if (!attempt_told(trial->live, newest->from[i], &out[i], &step)) {
            out[i] = (double)NAN;
        }
    }
}

/* The other trial has ended, holds all constraints, and is as good in each further
 * objective that this one has told. */
static bool is_as_good(const struct trial *other, const double *told)
{
    const struct sweep_spec *spec = other->sweep->spec;
    double results[RESULTS_MAX];
    if (!trial_state_is_final(other->state) || !other->has_value || other->excluded) {
        return false;
    }
    trial_results(other, results);
    bool good = results_missed(spec, results) == 0.0;
    for (size_t i = 1; i < objectives_len(spec) && good; i++) {
        bool is_stopped_by = strcmp(spec->more[i - 1].metric, spec->stop_metric) == 0;
        good = isnan(told[i]) || is_stopped_by
               || (!isnan(results[i])
                   && !objective_better(&spec->more[i - 1], told[i], results[i]));
    }
    return good;
}

/* The rung that the verdict is about, when the trial has just reached it. */
static const struct rung *rung_of(const struct trial *trial,
                                  const struct prune_verdict *verdict)
{
    for (size_t i = 0; i < verdict->reached_len; i++) {
        if (verdict->reached[i].key.number == verdict->rung) {
            return rung_table_find(&trial->sweep->stopping.rungs,
                                   verdict->reached[i].key);
        }
    }
    return NULL;
}

/* Trials that were as good at that step and are as good in all else: those at the rung,
 * or those that ran to their end. With a forecast they must also have ended as well as
 * that: a slow starter may still reach the front. */
static uint32_t count_as_good(const struct trial *trial,
                              const struct prune_verdict *verdict,
                              const double *told)
{
    const struct sweep *sweep = trial->sweep;
    const struct stopping *stopping = &sweep->stopping;
    const struct rung *rung = rung_of(trial, verdict);
    uint32_t found = 0;
    for (size_t i = 0; rung != NULL && i < rung->entries.len; i++) {
        const struct rung_entry *entry = &rung->entries.ptr[i];
        found += entry->loss <= verdict->value && entry->trial != trial->number
                 && is_as_good(sweep->trials.ptr[entry->trial], told);
    }
    for (size_t i = 0; rung == NULL && i < stopping->finished.len; i++) {
        const struct curve *curve = stopping->finished.ptr[i];
        size_t len = steps_up_to(curve, verdict->step);
        bool ends_worse = verdict->has_forecast
                          && stopping->finished_losses.ptr[i] > verdict->forecast;
        found +=
            curve_least(curve, 0, len) <= verdict->value && !ends_worse
            && is_as_good(sweep->trials.ptr[stopping->finished_trials.ptr[i]], told);
    }
    return found;
}

/* With several objectives, or constraints, a rule that looks at one metric would stop
 * what is best in the others. It may only where the trial, by what it has told, is
 * neither on the front nor near it. */
static bool is_spared(const struct trial *trial, const struct prune_verdict *verdict)
{
    const struct sweep_spec *spec = trial->sweep->spec;
    double told[RESULTS_MAX] = {}; /* clang-tidy does not see it filled */
    if (results_len(spec) == 1 || verdict->compared == 0 || isnan(verdict->value)) {
        return false;
    }
    results_told(trial, told);
    for (size_t i = 0; i < spec->constraints_len; i++) {
        if (constraint_missed(&spec->constraints[i], told[objectives_len(spec) + i])
            > 0.0) {
            return false;
        }
    }
    for (size_t i = 1; i < objectives_len(spec) && verdict->has_forecast; i++) {
        if (isnan(told[i])) {
            return true; /* it may be the best in that one */
        }
    }
    return count_as_good(trial, verdict, told) < SPARED_BELOW;
}

void trial_verdict(const struct trial *trial,
                   size_t at,
                   bool judged,
                   struct prune_verdict *out)
{
    struct curve own = *trial->curve;
    own.len = at + 1;
    struct prune_view view = view_of(trial);
    view.judged = judged;
    view.own = &own;
    view.newest = own.steps[at];
    pruner_judge(&view, out);
    out->stop = out->stop && !is_spared(trial, out);
}

size_t trial_limits(const struct trial *trial,
                    struct prune_memo *memo,
                    struct limit *out,
                    size_t max)
{
    const struct sweep_spec *spec = trial->sweep->spec;
    if (!has_curve(trial) || (results_len(spec) > 1 && spec->population == NULL)) {
        return 0; /* whom the others spare, an agent cannot tell */
    }
    int64_t step = 0;
    double loss = (double)NAN;
    const struct curve nothing = { .len = 1, .steps = &step, .losses = &loss };
    bool is_undecided = trial->curve_old && trial->live != NULL
                        && (trial->live->may_continue || !trial_has_checkpoint(trial));
    bool reported = trial->curve != NULL && trial->curve->len > 0 && !is_undecided;
    struct prune_view view = view_of(trial);
    view.own = reported ? trial->curve : &nothing;
    view.newest = view.own->steps[view.own->len - 1];
    view.memo = memo;
    return pruner_limits(&view, out, max);
}

/* ---- stopping an attempt ---- */

static struct record stop_record(const struct attempt *attempt)
{
    return (struct record){ .kind = REC_STOP_REQUESTED,
                            .key = attempt_key_of(attempt),
                            .run_key = attempt->trial->run_key };
}

/* A prefetched attempt that was called back may still be told a better reason. */
static bool may_stop(const struct attempt *attempt, enum stop_reason reason)
{
    return attempt->stop == STOP_NONE
           || (attempt->stop == STOP_RECALLED && reason != STOP_RECALLED);
}

static void send_stop(struct engine *engine,
                      struct attempt *attempt,
                      struct rec_stop_requested stop,
                      const char *cause,
                      struct effects *effects)
{
    struct record record = stop_record(attempt);
    /* What a rule knew of the trial. */
    bool by_pruner = stop.reason == STOP_PRUNED || stop.reason == STOP_NONE;
    record.seq = by_pruner ? attempt->seq : 0;
    AUTO_FREE char *advice = stop.reason == STOP_PRUNED && attempt_gets_advice(attempt)
                                 ? mem_printf("%s; as advice only", cause)
                                 : NULL;
    record.cause = advice != NULL ? advice : cause;
    record.as.stop_requested = stop;
    engine_emit(engine, effects, &record);
    if (attempt->agent->peer == 0) {
        return; /* said when the agent is back: send_pending_stops */
    }
    struct message message = { .kind = TO_AGENT_STOP,
                               .as.stop = { .key = attempt_key_of(attempt),
                                            .reason = stop.reason,
                                            .only_unstarted =
                                                stop.reason == STOP_RECALLED,
                                            .cause = mem_strdup(cause) } };
    message.as.stop.discards_files = attempt_discards_files(attempt);
    engine_send(effects, attempt->agent->peer, message);
}

void engine_stop_attempt(struct engine *engine,
                         struct attempt *attempt,
                         enum stop_reason reason,
                         const char *cause,
                         struct effects *effects)
{
    if (may_stop(attempt, reason)) {
        send_stop(engine, attempt, (struct rec_stop_requested){ .reason = reason },
                  cause, effects);
    }
}

void engine_cancel_attempt(struct engine *engine,
                           struct attempt *attempt,
                           const char *cause,
                           struct effects *effects)
{
    if (may_stop(attempt, STOP_CANCELLED)) {
        send_stop(
            engine, attempt,
            (struct rec_stop_requested){ .reason = STOP_CANCELLED, .is_alone = true },
            cause, effects);
    }
}

/* Requests that a live attempt stop because of a pruner's verdict. */
static void engine_stop_pruned(struct engine *engine,
                               struct attempt *attempt,
                               const struct rec_stop_requested *stop,
                               const char *cause,
                               struct effects *effects)
{
    if (may_stop(attempt, stop->reason)) {
        send_stop(engine, attempt, *stop, cause, effects);
    }
}

void engine_stopped_by_agent(struct engine *engine,
                             const struct attempt *attempt,
                             const struct rec_verdict *verdict,
                             const char *cause,
                             struct effects *effects)
{
    struct record record = stop_record(attempt);
    if (attempt->stop != STOP_PRUNED) { /* a fact, whatever else it was told since */
        record.seq = attempt->seq;
        record.cause = cause;
        record.as.stop_requested = (struct rec_stop_requested){ .reason = STOP_PRUNED,
                                                                .by_agent = true,
                                                                .verdict = *verdict };
        engine_emit(engine, effects, &record);
    }
}

/* ---- the decision ---- */

static void emit_rungs(struct engine *engine,
                       const struct attempt *attempt,
                       const struct prune_verdict *verdict,
                       bool by_agent,
                       struct effects *effects)
{
    struct trial *trial = attempt->trial;
    for (size_t i = 0; i < verdict->reached_len; i++) {
        double loss = verdict->reached[i].loss;
        struct record record = { .kind = REC_RUNG,
                                 .key = attempt_key_of(attempt),
                                 .run_key = trial->run_key,
                                 .seq = attempt->seq,
                                 .as.rung = { .key = verdict->reached[i].key,
                                              .step = verdict->step,
                                              .value =
                                                  loss_of(trial->sweep->spec, loss),
                                              .by_agent = by_agent } };
        engine_emit(engine, effects, &record);
    }
}

struct rec_verdict verdict_recorded(const struct sweep_spec *spec,
                                    const struct prune_verdict *verdict)
{
    /* In the first round, which has rungs, a forecast is the level of the curve. */
    bool has_forecast = verdict->has_forecast
                        && (verdict->rung < 0
                            || strcmp(spec->stop_metric, spec->objective.metric) == 0);
    double forecast = has_forecast ? verdict->forecast : 0;
    return (struct rec_verdict){ .rule = verdict->rule,
                                 .rung = verdict->rung,
                                 .step = verdict->step,
                                 .value = loss_of(spec, verdict->value),
                                 .threshold = loss_of(spec, verdict->threshold),
                                 .compared = verdict->compared,
                                 .has_forecast = has_forecast,
                                 .forecast =
                                     objective_loss(&spec->objective, forecast) };
}

static void stop_by(struct engine *engine,
                    struct attempt *attempt,
                    const struct prune_verdict *verdict,
                    bool judged,
                    struct effects *effects)
{
    const struct sweep *sweep = attempt->trial->sweep;
    AUTO_STRBUF struct strbuf why = STRBUF_INIT(CAUSE_BYTES_MAX);
    struct rec_verdict said = verdict_recorded(sweep->spec, verdict);
    struct rec_stop_requested stop = { .reason = STOP_PRUNED,
                                       .judged = judged,
                                       .verdict = said };
    verdict_print(&said, sweep->spec->stop_metric, &why);
    engine_stop_pruned(engine, attempt, &stop, strbuf_cstr(&why), effects);
}

/* Evaluates the trial as if its curve ended at index `at`. */
static void judge_step(struct engine *engine,
                       struct attempt *attempt,
                       size_t at,
                       bool judged,
                       struct effects *effects)
{
    const struct trial *trial = attempt->trial;
    struct prune_verdict verdict;
    trial_verdict(trial, at, judged, &verdict);
    emit_rungs(engine, attempt, &verdict, judged, effects);
    if (verdict_requests_stop(attempt, &verdict)) {
        stop_by(engine, attempt, &verdict, judged, effects);
    } else if (verdict_withdraws_advice(attempt, &verdict)) {
        struct rec_stop_requested withdrawal = {
            .reason = STOP_NONE,
            .verdict = { .rule = verdict.rule,
                         .rung = -1,
                         .step = verdict.step,
                         .value = loss_of(trial->sweep->spec, trial->curve->losses[at]),
                         .threshold = (double)NAN }
        };
        send_stop(engine, attempt, withdrawal, NULL, effects);
    }
}

void engine_judge(struct engine *engine,
                  struct attempt *attempt,
                  int64_t behind,
                  bool judged,
                  struct effects *effects)
{
    const struct trial *trial = attempt->trial;
    if (!has_curve(trial) && attempt->advice.stop) { /* an edit removed its pruner */
        send_stop(engine, attempt, (struct rec_stop_requested){ .reason = STOP_NONE },
                  NULL, effects);
    }
    /* curve_old: this attempt has reported nothing */
    if (!has_curve(trial) || trial->curve_old || trial->curve == NULL) {
        return;
    }
    size_t len = trial->curve->len;
    /* A program that asks after each point also gets advice if its steps, such as
     * shuffled folds, arrive out of order. */
    bool late_counts = attempt_gets_advice(attempt) && len > attempt->advice.points;
    attempt->advice.points = len;
    size_t first = steps_up_to(trial->curve, behind);
    first -= late_counts && first == len;
    for (size_t at = first; at < len && attempt->stop == STOP_NONE; at++) {
        if (trial->curve->steps[at] >= trial->curve_from) {
            judge_step(engine, attempt, at, judged, effects);
        }
    }
}

int64_t trial_last_step(const struct trial *trial)
{
    return !trial->curve_old && trial->curve != NULL && trial->curve->len > 0
               ? trial->curve->steps[trial->curve->len - 1]
               : -1;
}

/* ---- after a restart ---- */

/* What is asked for, and whom. */
struct asking {
    engine_curve_fn fn;
    void *ctx;
};

static void
ask_for(const struct asking *asking, const struct trial *trial, struct curve_part part)
{
    const struct engine_curve curve = {
        .key = { trial->sweep->key, trial->number, part.attempt },
        .run_key = trial->run_key,
        .metric = trial->sweep->spec->stop_metric,
        .upto = part.upto,
    };
    asking->fn(asking->ctx, &curve);
}

static void ask_finished(const struct asking *asking, const struct sweep *sweep)
{
    const struct stopping *stopping = &sweep->stopping;
    size_t next = 0;
    for (size_t k = 0; k < stopping->all_finished.len; k++) {
        const struct trial *trial =
            sweep->trials.ptr[stopping->all_finished.ptr[k].number];
        struct curve_part only = { .attempt = trial->newest, .upto = INT64_MAX };
        size_t first = next;
        while (next < stopping->finished_parts.len
               && stopping->finished_parts.ptr[next].trial == trial->number) {
            ask_for(asking, trial, stopping->finished_parts.ptr[next++]);
        }
        if (next == first) {
            ask_for(asking, trial, only);
        }
    }
}

/* Trials that may resume from a checkpoint. Their live attempt's points came with its
 * records, but before those of the attempts that it goes on from. */
static void ask_joined(const struct asking *asking, const struct sweep *sweep)
{
    for (size_t i = 0; i < sweep->trials.len; i++) {
        const struct trial *trial = sweep->trials.ptr[i];
        size_t parts =
            trial->joined != NULL && has_curve(trial) ? trial->joined->parts.len : 0;
        if (parts == 1 && trial->live != NULL && !trial_has_checkpoint(trial)) {
            continue;
        }
        for (size_t k = 0; k < parts; k++) {
            const struct joined_part *part = &trial->joined->parts.ptr[k];
            ask_for(
                asking, trial,
                (struct curve_part){ .attempt = part->attempt, .upto = part->upto });
        }
    }
}

void engine_each_curve(struct engine *engine, engine_curve_fn fn, void *ctx)
{
    const struct asking asking = { .fn = fn, .ctx = ctx };
    size_t pos = 0;
    void *item = NULL;
    while ((!engine->started || engine->needs_curves)
           && map_u64_next(&engine->sweeps, &pos, NULL, &item)) {
        struct sweep *sweep = item;
        struct stopping *stopping = &sweep->stopping;
        stopping->lacks_curves |= !engine->started;
        if (stopping->lacks_curves
            && (!sweep_state_is_final(sweep->state) || sweep->live > 0)) {
            stopping->lacks_curves = false;
            stopping->limits_changed |= engine->started;
            ask_finished(&asking, sweep);
            ask_joined(&asking, sweep);
        }
    }
    engine->needs_curves = false;
}

void engine_replay_curve(struct engine *engine,
                         const struct engine_curve *of,
                         const int64_t *steps,
                         const double *values,
                         size_t len)
{
    struct trial *trial = engine_trial(engine, of->key);
    if (trial == NULL || !has_curve(trial)) {
        return;
    }
    /* The live attempt's points are already there, and are read again in their turn. */
    const struct joined *joined = trial->joined;
    bool is_first = joined != NULL && joined->parts.len > 0
                    && joined->parts.ptr[0].attempt == of->key.attempt;
    if (is_first && trial->curve != NULL) {
        curve_cut(trial->curve, 0);
    }
    if (len > 0 && trial->curve != NULL) { /* as it was when this attempt began */
        curve_cut(trial->curve, steps[0]);
        trial->curve->line = (struct step_line){ .known = 0 };
    }
    for (size_t i = 0; i < len; i++) {
        add_to_curve(trial, steps[i], loss_of(trial->sweep->spec, values[i]));
    }
}
