/* SPDX-License-Identifier: Apache-2.0 */
/* test_engine_stop.c – early stopping in the engine: from a reported number to a stop,
 * what is recorded of it, and that a restart decides alike. */
#include "tests/lib/engine_rig.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "coordinator/engine/engine_state.h"
#include "pruners/registry.h"
#include "tests/lib/test.h"
#include "tests/unit/coordinator/engine/stop_rig.h"

static void a_poor_trial_is_stopped(void **)
{
    struct rig rig;
    begin(&rig, "{pruner: asha, min: 2, eta: 2}", 3);
    point(&rig, key(0, 1), 1, 0.1);
    assert_int_equal(rig_records(&rig, REC_RUNG), 0);
    point(&rig, key(0, 1), 2, 0.5);
    assert_int_equal(rig_records(&rig, REC_RUNG), 1);
    point(&rig, key(1, 1), 3, 0.6);
    point(&rig, key(2, 1), 2, 0.55);
    assert_int_equal(stops(&rig), 1);
    const struct msg_stop *stop = &rig_message(&rig, TO_AGENT_STOP, 0)->as.stop;
    assert_int_equal(stop->reason, STOP_PRUNED);
    assert_int_equal(stop->key.trial, 2);
    const struct record *record = last_record(&rig, REC_STOP_REQUESTED);
    const struct rec_verdict *verdict = &record->as.stop_requested.verdict;
    assert_string_equal(verdict->rule, "asha");
    assert_int_equal(verdict->rung, 0);
    assert_int_equal(verdict->step, 2);
    assert_int_equal(verdict->compared, 2);
    assert_true(verdict->value == 0.55 && verdict->threshold == 0.6);
    assert_string_equal(record->cause,
                        "asha at rung 0: acc 0.55 at step 2 is worse than 0.6 (2 "
                        "compared)");
    ended(&rig, key(2, 1), END_PRUNED);
    const struct trial *trial = engine_trial(rig.engine, key(2, 1));
    assert_int_equal(trial->state, TRIAL_PRUNED);
    assert_true(trial->has_value && trial->value == 0.55 && trial->step == 2);
    rig_fini(&rig);
}

/* Each step of a report is looked at with the curve as it was then. */
static void steps_of_one_report_are_judged_in_turn(void **)
{
    struct rig rig;
    begin(&rig, "{pruner: asha, min: 1, eta: 2}", 2);
    const double first[] = { 0.5, 0.6, 0.7, 0.8 };
    const double second[] = { 0.9, 0.1, 0.95, 0.95 };
    points(&rig, key(0, 1), "acc", 1, first, 4);
    assert_int_equal(rig_records(&rig, REC_RUNG), 3); /* at 1, 2 and 4 */
    points(&rig, key(1, 1), "acc", 1, second, 4);
    assert_int_equal(stops(&rig), 1);
    assert_int_equal(
        last_record(&rig, REC_STOP_REQUESTED)->as.stop_requested.verdict.step, 2);
    assert_int_equal(rig_records(&rig, REC_RUNG), 5); /* nothing behind the stop */
    rig_fini(&rig);
}

/* An agent that sends some of its entries again in another report. */
static void what_is_recorded_is_not_again(void **)
{
    struct rig rig;
    begin(&rig, "{pruner: asha, min: 1, eta: 2}", 1);
    const char *name = "acc";
    const uint32_t names[3] = {};
    const int64_t times[3] = {};
    points(&rig, key(0, 1), "acc", 1, (const double[]){ 0.5, 0.6 }, 2);
    rig_step(&rig, (struct event){
                       .kind = EV_REPORT,
                       .peer = 1,
                       .as.report = {
                           .key = key(0, 1),
                           .first_seq = 2,
                           .points = { .len = 2,
                                       .names = &name,
                                       .names_len = 1,
                                       .name = names,
                                       .step = (const int64_t[]){ 2, 3 },
                                       .time_ms = times,
                                       .value = (const double[]){ 0.6, 0.7 } } } });
    const struct rec_points *kept = &last_record(&rig, REC_POINTS)->as.points;
    assert_int_equal(kept->first_seq, 3);
    assert_int_equal(kept->len, 1);
    assert_int_equal(kept->step[0], 3);
    assert_int_equal(rig_records(&rig, REC_RUNG), 2); /* at 1 and 2 */
    rig_fini(&rig);
}

static void a_restart_decides_alike(void **)
{
    struct rig rig;
    begin(&rig, "{pruner: asha, min: 1, eta: 2}", 2);
    point(&rig, key(0, 1), 1, 0.5);
    rig_restart(&rig);
    const struct held_attempt held[] = {
        { .key = key(0, 1), .started = true, .next_seq = 2, .boot = 1 },
        { .key = key(1, 1), .started = true, .next_seq = 1, .boot = 1 },
    };
    rig_hello_held(&rig, 1, "a", 1, 2, held, 2);
    rig_clear(&rig);
    point(&rig, key(1, 1), 1, 0.4);
    assert_int_equal(stops(&rig), 1);
    rig_fini(&rig);
}

/* A trial at a rung that was worse than another there, and then says `last`. */
static void too_late_to_stop(struct rig *rig, double last, enum attempt_end end)
{
    begin(rig, "{pruner: asha, min: 1, eta: 2}", 2);
    point(rig, key(0, 1), 1, 0.5);
    point(rig, key(1, 1), 1, 0.4);
    assert_int_equal(stops(rig), 1);
    point(rig, key(1, 1), 2, last);
    ended(rig, key(1, 1), end);
}

/* The agent says whether a signal went to the program. */
static void who_had_ended_before_the_stop_is_finished(void **)
{
    struct rig rig;
    too_late_to_stop(&rig, 0.45, END_EXITED);
    const struct trial *trial = engine_trial(rig.engine, key(1, 1));
    assert_int_equal(trial->state, TRIAL_FINISHED);
    assert_true(trial->value == 0.45);
    assert_int_equal(last_record(&rig, REC_ENDED)->as.ended.end, END_EXITED);
    rig_fini(&rig);
    too_late_to_stop(&rig, 0.45, END_PRUNED);
    assert_int_equal(engine_trial(rig.engine, key(1, 1))->state, TRIAL_PRUNED);
    rig_fini(&rig);
    too_late_to_stop(&rig, (double)NAN, END_EXITED); /* diverged, not failed */
    assert_int_equal(engine_trial(rig.engine, key(1, 1))->state, TRIAL_PRUNED);
    assert_int_equal(last_record(&rig, REC_ENDED)->as.ended.end, END_PRUNED);
    rig_fini(&rig);
}

/* Trial 0 ends with 0.5, trial 1 says 0.9, then less, and is stopped. */
static void pruned_after_its_peak(struct rig *rig, const char *read, const char *more)
{
    char text[1024];
    snprintf(text, sizeof text,
             "sweep: 1\nname: s\ncommand: 'true {n}'\n"
             "objective: {metric: acc, goal: max, read: %s}\n"
             "space:\n  n: {int: [0, 100000]}\n%s\n"
             "stop: {pruner: threshold, lower: 0.3}\n"
             "artifacts: [{path: m, keep: best 1}]\n",
             read, more);
    rig_init_with(rig, &pruner_registry_all);
    rig_submit(rig, text);
    rig_hello(rig, 1, "a", 1, 2);
    point(rig, key(0, 1), 1, 0.5);
    ended(rig, key(0, 1), END_EXITED);
    point(rig, key(1, 1), 1, 0.9);
    point(rig, key(1, 1), 2, 0.2);
    assert_int_equal(stops(rig), 1);
    ended(rig, key(1, 1), END_PRUNED);
}

static void the_best_value_outlives_the_stop(void **)
{
    static const char nine[] = "budget: {trials: 9}";
    struct rig rig;
    for (int restarts = 0; restarts < 2; restarts++) {
        pruned_after_its_peak(&rig, restarts == 0 ? "best" : "max", nine);
        if (restarts == 1) {
            rig_restart_stored(&rig);
        }
        const struct sweep_summary summary = rig_summary(&rig, "s");
        assert_int_equal(summary.best_trial, 1);
        assert_true(summary.best_value == 0.9);
        assert_int_equal(last_record(&rig, REC_ARTIFACTS_DROPPED)->key.trial, 0);
        const struct history *history = engine_known(rig.engine, 1, 1).history;
        assert_int_equal(history->state[1], TRIAL_FINISHED);
        assert_true(history->loss[1] == -0.9);
        rig_fini(&rig);
    }
    /* Where the last value counts it has none that could be compared. */
    pruned_after_its_peak(&rig, "last", nine);
    assert_int_equal(rig_summary(&rig, "s").best_trial, 0);
    assert_int_equal(last_record(&rig, REC_ARTIFACTS_DROPPED)->key.trial, 1);
    assert_int_equal(engine_known(rig.engine, 1, 1).history->state[1], TRIAL_PRUNED);
    rig_fini(&rig);
    pruned_after_its_peak(&rig, "best", "budget: {target: 0.9, trials: 2}");
    assert_string_equal(rig_summary(&rig, "s").cause, "target reached");
    rig_fini(&rig);
}

static void exclude_first(struct rig *rig, bool undo)
{
    static const struct trial_range first = { 0, 0 };
    rig_step(rig, (struct event){
                      .kind = EV_STEER,
                      .token = 1,
                      .as.steer = { .verb = STEER_EXCLUDE,
                                    .sweep = "s",
                                    .trials = { .ranges = &first, .ranges_len = 1 },
                                    .exclude = { .undo = undo } } });
    assert_int_equal(rig->reply_code, ERR_OK);
}

static void an_excluded_trial_sets_no_bar(void **)
{
    static const char *const rules[] = { "{pruner: asha, min: 1, eta: 2}",
                                         "{pruner: median, startup_trials: 1}" };
    for (size_t i = 0; i < 2 * ARRAY_LEN(rules); i++) {
        struct rig rig;
        bool undone = i % 2 == 1;
        begin(&rig, rules[i / 2], 2);
        points(&rig, key(0, 1), "acc", 1, (const double[]){ 0.9, 0.9 }, 2);
        ended(&rig, key(0, 1), END_EXITED);
        exclude_first(&rig, false);
        rig_restart_stored(&rig);
        const struct held_attempt held = { .key = key(1, 1), .boot = 1 };
        rig_hello_held(&rig, 1, "a", 1, 2, &held, 1);
        if (undone) {
            exclude_first(&rig, true);
        }
        rig_clear(&rig);
        point(&rig, key(1, 1), 1, 0.5);
        assert_int_equal(stops(&rig), undone ? 1 : 0);
        rig_fini(&rig);
    }
}

static void a_diverged_trial_is_stopped_at_once(void **)
{
    struct rig rig;
    begin(&rig, "{pruner: median}", 1);
    point(&rig, key(0, 1), 1, (double)NAN);
    assert_int_equal(stops(&rig), 1);
    const struct record *record = last_record(&rig, REC_STOP_REQUESTED);
    assert_string_equal(record->cause, "diverged: acc NaN at step 1");
    ended(&rig, key(0, 1), END_PRUNED);
    assert_false(engine_trial(rig.engine, key(0, 1))->has_value);
    rig_fini(&rig);
}

static void another_metric_may_decide(void **)
{
    struct rig rig;
    begin(&rig, "{pruner: asha, eta: 2, metric: loss, goal: min}", 2);
    points(&rig, key(0, 1), "loss", 1, (const double[]){ 0.5 }, 1);
    points(&rig, key(1, 1), "acc", 1, (const double[]){ 0.1 }, 1);
    assert_int_equal(stops(&rig), 0);
    points(&rig, key(1, 1), "loss", 1, (const double[]){ 0.7 }, 1);
    assert_int_equal(stops(&rig), 1);
    assert_non_null(strstr(last_record(&rig, REC_STOP_REQUESTED)->cause,
                           "loss 0.7 at step 1 is worse than 0.5"));
    rig_fini(&rig);
}

/* What was said late or twice decides nothing. */
static void late_and_repeated_steps_decide_nothing(void **)
{
    struct rig rig;
    begin(&rig, "{pruner: asha, min: 2, eta: 2}", 2);
    point(&rig, key(0, 1), 2, 0.5);
    point(&rig, key(1, 1), 2, 0.6);
    point(&rig, key(1, 1), 2, 0.1);
    point(&rig, key(1, 1), 1, 0.1);
    point(&rig, key(1, 1), -3, 0.1);
    assert_int_equal(stops(&rig), 0);
    rig_fini(&rig);
}

/* Two epochs of three steps each: rung 1 of asha is at step 4, which is in the second.
 */
static void steps_that_begin_anew_go_on(void **)
{
    for (int restarts = 0; restarts < 2; restarts++) {
        struct rig rig;
        begin(&rig, "{pruner: asha, min: 1, eta: 4}", 2);
        for (uint32_t trial = 0; trial < 2; trial++) {
            const double values[3] = { 0.9, 0.9, 0.9 };
            points(&rig, key(trial, 1), "acc", 1, values, 3);
        }
        if (restarts == 1) {
            const struct held_attempt held[2] = {
                { .key = key(0, 1), .started = true, .boot = 1 },
                { .key = key(1, 1), .started = true, .boot = 1 }
            };
            rig_restart_stored(&rig);
            rig_hello_held(&rig, 1, "a", 1, 2, held, 2);
        }
        point(&rig, key(0, 1), 1, 0.8);
        point(&rig, key(1, 1), 1, 0.5);
        assert_int_equal(stops(&rig), 1);
        const struct record *stop = last_record(&rig, REC_STOP_REQUESTED);
        assert_string_equal(stop->cause, "asha at rung 1: acc 0.5 at step 4 is worse "
                                         "than 0.8 (1 compared)");
        rig_fini(&rig);
    }
}

static void a_new_attempt_begins_its_curve_anew(void **)
{
    struct rig rig;
    begin(&rig, "{pruner: patience, patience: 1}", 1);
    point(&rig, key(0, 1), 1, 0.9);
    point(&rig, key(0, 1), 2, 0.5);
    rig_hello(&rig, 1, "a", 2, 1); /* the agent was restarted: attempt 2 */
    point(&rig, key(0, 2), 3, 0.4);
    point(&rig, key(0, 2), 4, 0.3);
    assert_int_equal(stops(&rig), 0);
    point(&rig, key(0, 2), 5, 0.2);
    assert_int_equal(stops(&rig), 1);
    rig_fini(&rig);
}

static void patience_needs_an_improvement(void **)
{
    static const struct {
        const char *stop;
        double gain;
        size_t stops;
    } cases[] = {
        { "{pruner: patience, patience: 1}", 0, 1 },
        { "{pruner: patience, patience: 1}", 0.125, 0 },
        { "{pruner: patience, patience: 1, min_delta: 0.25}", 0.125, 1 },
        { "{pruner: patience, patience: 1, min_delta: 0.2}", 0.125, 0 },
        { "{pruner: patience, patience: 1} # " OPTUNA_RUNNER, 0, 0 },
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct rig rig;
        begin(&rig, cases[i].stop, 1);
        for (int step = 0; step < 3; step++) {
            point(&rig, key(0, 1), step, 0.5 + cases[i].gain * step);
        }
        assert_int_equal(stops(&rig), cases[i].stops);
        rig_fini(&rig);
    }
}

/* A trial that turns out to be longer is stopped at its next report. */
static void the_last_step_is_spared(void **)
{
    static const char *const pruners[] = {
        "{pruner: asha, min: 3}",
        "{pruner: asha, min: 3, advisory: true}",
        "{pruner: any, of: [{pruner: asha, min: 3}, {pruner: patience, patience: 1}]}",
        "{pruner: median, startup_trials: 1, warmup: 3}",
    };
    for (size_t i = 0; i < ARRAY_LEN(pruners); i++) {
        struct rig rig;
        begin(&rig, pruners[i], 2);
        points(&rig, key(0, 1), "acc", 1, (const double[]){ 0.7, 0.8, 0.9 }, 3);
        ended(&rig, key(0, 1), END_EXITED);
        points(&rig, key(1, 1), "acc", 1, (const double[]){ 0.1, 0.1, 0.1 }, 3);
        assert_int_equal(stops(&rig), 0);
        point(&rig, key(1, 1), 4, 0.1);
        assert_int_equal(stops(&rig), i < 3 ? 1 : 0); /* median has no value there */
        rig_fini(&rig);
    }
}

/* ---- advice ---- */

/* The last step sent one Stop with this reason. */
static void expect_stop(struct rig *rig, enum stop_reason reason)
{
    assert_int_equal(stops(rig), 1);
    assert_int_equal(rig_message(rig, TO_AGENT_STOP, 0)->as.stop.reason, reason);
    assert_int_equal(rig_count(rig, TO_AGENT_LIMITS), 0);
    rig_clear(rig);
}

static void advice_follows_the_newest_point(void **)
{
    struct rig rig;
    const struct held_attempt held = { .key = key(0, 1), .started = true, .boot = 1 };
    begin(&rig, "{pruner: threshold, lower: 0.5, advisory: true}", 1);
    point(&rig, key(0, 1), 1, 0.1);
    expect_stop(&rig, STOP_PRUNED);
    point(&rig, key(0, 1), 2, 0.2);
    assert_int_equal(stops(&rig), 0);
    rig_restart_stored(&rig);
    rig_hello_held(&rig, 1, "a", 1, 1, &held, 1);
    expect_stop(&rig, STOP_PRUNED);
    point(&rig, key(0, 1), 3, 0.6);
    expect_stop(&rig, STOP_NONE);
    rig_restart_stored(&rig);
    rig_hello_held(&rig, 1, "a", 1, 1, &held, 1);
    expect_stop(&rig, STOP_NONE);
    point(&rig, key(0, 1), 4, 0.3);
    expect_stop(&rig, STOP_PRUNED);
    ended(&rig, key(0, 1), END_EXITED);
    const struct trial *trial = engine_trial(rig.engine, key(0, 1));
    assert_int_equal(trial->state, TRIAL_FINISHED);
    assert_true(trial->value == 0.3);
    rig_fini(&rig);
}

static void ignored_advice_keeps_later_rungs(void **)
{
    struct rig rig;
    begin(&rig, "{pruner: asha, min: 1, eta: 3, advisory: true}", 3);
    points(&rig, key(0, 1), "acc", 1, (const double[]){ 0.5, 0.5, 0.5 }, 3);
    point(&rig, key(1, 1), 1, 0.1);
    expect_stop(&rig, STOP_PRUNED);
    point(&rig, key(1, 1), 2, 0.9); /* between rungs the advice stands */
    assert_int_equal(stops(&rig), 0);
    point(&rig, key(1, 1), 3, 0.9);
    expect_stop(&rig, STOP_NONE);
    points(&rig, key(2, 1), "acc", 1, (const double[]){ 0.7, 0.7, 0.7 }, 3);
    expect_stop(&rig, STOP_PRUNED);
    assert_non_null(strstr(last_record(&rig, REC_STOP_REQUESTED)->cause,
                           "acc 0.7 at step 3 is worse than 0.9"));
    rig_fini(&rig);
}

static void a_retry_is_advised_again(void **)
{
    struct rig rig;
    begin(&rig, "{pruner: asha, min: 1, eta: 3, advisory: true}", 2);
    point(&rig, key(0, 1), 1, 0.5);
    point(&rig, key(1, 1), 1, 0.1);
    expect_stop(&rig, STOP_PRUNED);
    ended(&rig, key(1, 1), END_PREEMPTED);
    rig_advance(&rig, 5000);
    point(&rig, key(1, 2), 1, 0.1);
    expect_stop(&rig, STOP_PRUNED);
    rig_fini(&rig);
}

static void an_advised_trial_can_be_cancelled(void **)
{
    struct rig rig;
    begin(&rig, "{pruner: threshold, lower: 0.5, advisory: true}", 1);
    point(&rig, key(0, 1), 1, 0.1);
    expect_stop(&rig, STOP_PRUNED);
    rig_step(&rig, (struct event){ .kind = EV_STEER,
                                   .as.steer = { .verb = STEER_STOP,
                                                 .sweep = "s",
                                                 .cause = "by user" } });
    expect_stop(&rig, STOP_CANCELLED);
    rig_fini(&rig);
}

static void shuffled_folds_get_advice(void **)
{
    struct rig rig;
    begin(&rig, "{pruner: wilcoxon, advisory: true}", 2);
    points(&rig, key(0, 1), "acc", 0, (const double[]){ 0.9, 0.9, 0.9, 0.9, 0.9 }, 5);
    ended(&rig, key(0, 1), END_EXITED);
    for (int64_t fold = 4; fold > 0; fold--) { /* p is 1/16 with four folds */
        assert_int_equal(stops(&rig), 0);
        point(&rig, key(1, 1), fold, 0.1 * (double)fold);
    }
    expect_stop(&rig, STOP_PRUNED);
    rig_fini(&rig);
}

static void a_program_prunes_itself_without_a_pruner(void **)
{
    struct rig rig;
    begin(&rig, "{pruner: none}", 2);
    ended(&rig, key(0, 1), END_PRUNED);
    point(&rig, key(1, 1), 3, 0.5);
    ended(&rig, key(1, 1), END_PRUNED);
    const struct history *history = engine_known(rig.engine, 1, 1).history;
    assert_int_equal(rig_summary(&rig, "s").state, SWEEP_RUNNING);
    assert_true(history->state[0] == TRIAL_PRUNED && isnan(history->loss[0]));
    assert_true(history->state[1] == TRIAL_PRUNED && history->loss[1] == -0.5);
    rig_fini(&rig);
}

/* ---- the file ---- */

static void rules_print_as_they_are_read(void **)
{
    static const char *const texts[] = {
        "{pruner: any, metric: loss, goal: min, of: [{pruner: patience, patience: 2, "
        "min_delta: 0, then: {pruner: median, startup_trials: 5, warmup: 0, interval: "
        "1, min_trials: 1}}, {pruner: threshold, upper: 7.5, warmup: 0, interval: 1}]}",
        "{pruner: asha, min: 3, max: 81, eta: 4, early: 0, bootstrap: 0, mode: stop, "
        "metric: "
        "acc, goal: max}",
        "{pruner: patience, patience: 2, min_delta: 0, metric: acc, goal: max, "
        "advisory: true}",
        "{pruner: none}",
    };
    for (size_t i = 0; i < ARRAY_LEN(texts); i++) {
        struct rig rig;
        AUTO_STRBUF struct strbuf text = STRBUF_INIT(65536);
        begin(&rig, texts[i], 1);
        sweep_spec_print(engine_spec(rig.engine, 1), &text);
        if (strstr(strbuf_cstr(&text), texts[i]) == NULL) {
            fail_msg("%s\nis printed in\n%s", texts[i], strbuf_cstr(&text));
        }
        rig_fini(&rig);
    }
}

static void wrong_rules_are_refused(void **)
{
    static const char *const cases[][2] = {
        { "{}", "'stop.pruner' is missing" },
        { "{pruner: ahsa}", "did you mean 'asha'" },
        { "{pruner: asha, eta: 1}", "'stop.eta' must be an integer from 2" },
        { "{pruner: asha, min: 9, max: 3}", "'min' must not be above 'max'" },
        { "{pruner: asha, mni: 9}", "did you mean 'min'" },
        { "{pruner: asha, of: []}", "unknown" },
        { "{pruner: any}", "needs a list of pruners" },
        { "{pruner: any, of: [asha]}", "a pruner must be a map" },
        { "{pruner: any, of: [{pruner: asha, metric: x}]}", "unknown" },
        { "{pruner: threshold, lower: 2, upper: 1}", "'lower' must not be above" },
        { "{pruner: asha, advisory: 2}", "'stop.advisory' must be true or false" },
        { "{pruner: asha, mode: promote, advisory: true}",
          "'advisory: true' prevents" },
        { "{pruner: asha, goal: best}", "unknown stop.goal" },
    };
    struct rig rig;
    rig_init_with(&rig, &pruner_registry_all);
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        char text[1024];
        snprintf(text, sizeof text, "%sstop: %s\n", HEAD, cases[i][0]);
        rig_submit(&rig, text);
        assert_int_not_equal(rig.reply_code, ERR_OK);
        if (strstr(rig.reply, cases[i][1]) == NULL) {
            fail_msg("%s: %s", cases[i][0], rig.reply);
        }
    }
    rig_fini(&rig);
}

/* ---- what agents may decide alone ---- */

static const struct limits *limits_of(const struct rig *rig, size_t n)
{
    const struct message *message = rig_message(rig, TO_AGENT_LIMITS, n);
    assert_non_null(message);
    return &message->as.limits;
}

/* At rungs: there is one more, for what is not a number. */
static size_t at_rungs(const struct limits *limits)
{
    assert_true(limits->len > 0);
    assert_string_equal(limits->items[limits->len - 1].rule, "diverged");
    return limits->len - 1;
}

static void limits_go_with_assignments_and_are_pushed_now_and_then(void **)
{
    struct rig rig;
    begin(&rig, "{pruner: asha, min: 2, eta: 2}", 2);
    rig_advance(&rig, 1000);
    rig_clear(&rig);
    point(&rig, key(0, 1), 2, 0.5);
    assert_int_equal(rig_count(&rig, TO_AGENT_LIMITS), 1); /* trial 0 has passed it */
    const struct limits *told = limits_of(&rig, 0);
    assert_int_equal(told->key.trial, 1);
    assert_string_equal(told->metric, "acc");
    assert_true(told->maximize);
    assert_int_equal(at_rungs(told), 1);
    assert_string_equal(told->items[0].rule, "asha");
    assert_int_equal(told->items[0].kind, LIMIT_BELOW);
    assert_int_equal(told->items[0].rung, 0);
    assert_int_equal(told->items[0].step, 2);
    assert_true(told->items[0].value == 0.5);
    rig_clear(&rig);
    point(&rig, key(0, 1), 4, 0.6);
    assert_int_equal(rig_count(&rig, TO_AGENT_LIMITS), 0); /* not so soon again */
    rig_advance(&rig, 1000);
    assert_int_equal(rig_count(&rig, TO_AGENT_LIMITS), 1);
    assert_int_equal(at_rungs(limits_of(&rig, 0)), 2);
    rig_clear(&rig);
    rig_advance(&rig, 1000);
    assert_int_equal(rig_count(&rig, TO_AGENT_LIMITS), 0); /* nothing new */
    rig_hello(&rig, 2, "b", 1, 1);
    const struct limits *first = limits_of(&rig, 0);
    assert_int_equal(first->key.trial, 2);
    assert_int_equal(at_rungs(first), 2);
    rig_fini(&rig);
}

/* Rules that compare with finished trials at each step say only what is never good. */
static void rules_without_limits_tell_of_divergence(void **)
{
    struct rig rig;
    begin(&rig, "{pruner: median}", 2);
    point(&rig, key(0, 1), 2, 0.5);
    rig_advance(&rig, 1000);
    rig_hello(&rig, 1, "a", 1, 2);
    assert_int_equal(at_rungs(limits_of(&rig, 0)), 0);
    rig_fini(&rig);
}

/* The sweep's rule was taken away: agents hear that nothing is demanded any more. */
static void an_edit_takes_limits_back(void **)
{
    struct rig rig;
    begin(&rig, "{pruner: threshold, lower: 0.2}", 1);
    rig_advance(&rig, 1000);
    rig_clear(&rig);
    rig_step(&rig, (struct event){
                       .kind = EV_STEER,
                       .as.steer = { .verb = STEER_EDIT,
                                     .sweep = "s",
                                     .cause = "by user",
                                     .edit = { .text = HEAD, .source = "t.yaml" } } });
    rig_advance(&rig, 1000);
    assert_int_equal(rig_count(&rig, TO_AGENT_LIMITS), 1);
    assert_int_equal(limits_of(&rig, 0)->len, 0);
    rig_fini(&rig);
}

/* A report of the agent's own judgement: a value at step 2 that the rule would stop,
 * and the end. */
static void judged(struct rig *rig, uint32_t trial, double value, const char *rule)
{
    const char *name = "acc";
    const uint32_t names[1] = {};
    const int64_t step = 2;
    rig_step(rig, (struct event){
                      .kind = EV_REPORT,
                      .peer = 1,
                      .as.report = {
                          .key = key(trial, 1),
                          .first_seq =
                              engine_trial(rig->engine, key(trial, 1))->live->seq + 1,
                          .points = { .len = 1,
                                      .names = &name,
                                      .names_len = 1,
                                      .name = names,
                                      .step = &step,
                                      .time_ms = &rig->now_ms,
                                      .value = &value },
                          .has_ended = true,
                          .ended = { .end = rule != NULL ? END_PRUNED : END_EXITED },
                          .cause = rule != NULL ? "by the agent" : NULL,
                          .judged = true,
                          .stopped_by = { .rule = rule,
                                          .rung = 0,
                                          .step = step,
                                          .value = value,
                                          .threshold = 0.45 } } });
}

static void what_agents_decided_is_recorded_as_it_was(void **)
{
    struct rig rig;
    begin(&rig, "{pruner: asha, min: 2, eta: 2}", 3);
    point(&rig, key(0, 1), 2, 0.5);
    judged(&rig, 1, 0.4, "asha");
    const struct record *stop = last_record(&rig, REC_STOP_REQUESTED);
    assert_true(stop->as.stop_requested.by_agent);
    assert_string_equal(stop->as.stop_requested.verdict.rule, "asha");
    assert_true(stop->as.stop_requested.verdict.threshold == 0.45);
    assert_string_equal(stop->cause, "by the agent");
    assert_true(last_record(&rig, REC_RUNG)->as.rung.by_agent);
    assert_int_equal(engine_trial(rig.engine, key(1, 1))->state, TRIAL_PRUNED);
    /* It let this one pass, and so do we, though it is the worst of three. */
    judged(&rig, 2, 0.3, NULL);
    assert_int_equal(engine_trial(rig.engine, key(2, 1))->state, TRIAL_FINISHED);
    assert_int_equal(rig_records(&rig, REC_STOP_REQUESTED), 1);
    assert_int_equal(rig_records(&rig, REC_RUNG), 3);
    assert_int_equal(stops(&rig), 0);
    rig_fini(&rig);
}

/* Six digits, unless two values that differ would then look the same. */
static void verdicts_are_short(void **)
{
    static const struct {
        double value, threshold;
        const char *expected;
    } cases[] = {
        { 0.61234567891, 0.5234567891,
          "asha at rung 0: loss 0.612346 at step 3 is worse than 0.523457" },
        { 0.61234567891, 0.61234567882,
          "asha at rung 0: loss 0.61234567891 at step 3 is worse than 0.61234567882" },
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        AUTO_STRBUF struct strbuf text = STRBUF_INIT(CAUSE_BYTES_MAX);
        const struct rec_verdict verdict = { .rule = "asha",
                                             .step = 3,
                                             .value = cases[i].value,
                                             .threshold = cases[i].threshold };
        verdict_print(&verdict, "loss", &text);
        assert_string_equal(strbuf_cstr(&text), cases[i].expected);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_poor_trial_is_stopped),
        TEST(steps_of_one_report_are_judged_in_turn),
        TEST(what_is_recorded_is_not_again),
        TEST(a_restart_decides_alike),
        TEST(who_had_ended_before_the_stop_is_finished),
        TEST(the_best_value_outlives_the_stop),
        TEST(a_diverged_trial_is_stopped_at_once),
        TEST(an_excluded_trial_sets_no_bar),
        TEST(another_metric_may_decide),
        TEST(late_and_repeated_steps_decide_nothing),
        TEST(steps_that_begin_anew_go_on),
        TEST(a_new_attempt_begins_its_curve_anew),
        TEST(advice_follows_the_newest_point),
        TEST(ignored_advice_keeps_later_rungs),
        TEST(a_retry_is_advised_again),
        TEST(an_advised_trial_can_be_cancelled),
        TEST(shuffled_folds_get_advice),
        TEST(a_program_prunes_itself_without_a_pruner),
        TEST(rules_print_as_they_are_read),
        TEST(wrong_rules_are_refused),
        TEST(patience_needs_an_improvement),
        TEST(the_last_step_is_spared),
        TEST(limits_go_with_assignments_and_are_pushed_now_and_then),
        TEST(rules_without_limits_tell_of_divergence),
        TEST(an_edit_takes_limits_back),
        TEST(verdicts_are_short),
        TEST(what_agents_decided_is_recorded_as_it_was),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
