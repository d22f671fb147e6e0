/* SPDX-License-Identifier: Apache-2.0 */
/* test_engine_promote.c – trials that are stopped at a rung and go on from their
 * checkpoints when they rank high enough later: who, where, and until when. */
#include "tests/lib/engine_rig.h"

#include <stdio.h>
#include <string.h>

#include "coordinator/engine/engine_state.h"
#include "coordinator/engine/explain/explain.h"
#include "pruners/registry.h"
#include "tests/lib/test.h"

#define HEAD                                                                           \
    "sweep: 1\nname: s\ncommand: 'true {n}'\nobjective: {metric: acc, goal: max}\n"    \
    "space:\n  n: {int: [0, 100000]}\n"
#define PROMOTE "stop: {pruner: asha, min: 1, eta: 2, mode: promote}\n"
#define RETRIES "run: {checkpoint: local, retry: {failed: 1, backoff: 1h}}\n"

static struct attempt_key key(uint32_t trial, uint32_t attempt)
{
    return (struct attempt_key){ .sweep = 1, .trial = trial, .attempt = attempt };
}

static void begin(struct rig *rig, const char *checkpoint, int trials)
{
    char text[1024];
    snprintf(text, sizeof text, "%s%srun: {checkpoint: %s}\nbudget: {trials: %d}\n",
             HEAD, PROMOTE, checkpoint, trials);
    rig_init_with(rig, &pruner_registry_all);
    rig_submit(rig, text);
    rig_hello(rig, 1, "a", 1, 1);
}

/* The attempt's program starts and reports one value at that step. */
static void run_metric_to(struct rig *rig,
                          uint64_t peer,
                          struct attempt_key at,
                          const char *name,
                          int64_t step,
                          double value)
{
    const uint32_t names[1] = {};
    struct report report = { .key = at,
                             .first_seq = 1,
                             .has_started = true,
                             .started = { .time_ms = 1, .resumed = at.attempt > 1 },
                             .points = { .len = 1,
                                         .names = &name,
                                         .names_len = 1,
                                         .name = names,
                                         .step = &step,
                                         .time_ms = &rig->now_ms,
                                         .value = &value } };
    rig_step(rig,
             (struct event){ .kind = EV_REPORT, .peer = peer, .as.report = report });
}

static void run_to(
    struct rig *rig, uint64_t peer, struct attempt_key at, int64_t step, double value)
{
    run_metric_to(rig, peer, at, "acc", step, value);
}

/* … and is stopped by the rule. */
static void stopped_at(
    struct rig *rig, uint64_t peer, struct attempt_key at, int64_t step, double value)
{
    run_to(rig, peer, at, step, value);
    assert_int_equal(engine_trial(rig->engine, at)->live->stop, STOP_PRUNED);
    rig_ended(rig, peer, at, 3, END_PRUNED);
    assert_int_equal(engine_trial(rig->engine, at)->state, TRIAL_PRUNED);
}

static const struct record *last_assigned(const struct rig *rig)
{
    size_t end = rig->records.len;
    while (end > 0 && rig->records.ptr[end - 1]->kind != REC_ASSIGNED) {
        end--;
    }
    assert_true(end > 0);
    return rig->records.ptr[end - 1];
}

static void the_best_of_a_rung_goes_on(void **)
{
    struct rig rig;
    begin(&rig, "local", 3);
    stopped_at(&rig, 1, key(0, 1), 1, 0.9); /* alone nobody is among the best half */
    assert_int_equal(last_assigned(&rig)->key.trial, 1);
    stopped_at(&rig, 1, key(1, 1), 1, 0.5);
    const struct record *assigned = last_assigned(&rig);
    assert_int_equal(assigned->key.trial, 0);
    assert_int_equal(assigned->key.attempt, 2);
    assert_false(assigned->as.assigned.fresh);
    assert_string_equal(assigned->cause,
                        "asha at rung 0: acc 0.9 is among the best 1 of 2");
    const struct rec_verdict *why = &assigned->as.assigned.promotion;
    assert_int_equal(why->rung, 0);
    assert_true(why->value == 0.9 && why->threshold == 0.9 && why->compared == 2);
    assert_int_equal(rig_summary(&rig, "s").counts[TRIAL_PRUNED], 1);
    rig_fini(&rig);
}

/* What an attempt before had reached is not held against its successor, which goes on
 * from there, before that says something itself. */
static void another_metric_decides_nothing(void **)
{
    struct rig rig;
    rig_init_with(&rig, &pruner_registry_all);
    rig_submit(&rig, HEAD "stop: {pruner: median, startup_trials: 1}\n"
                          "run: {checkpoint: local}\nbudget: {trials: 3}\n");
    rig_hello(&rig, 1, "a", 1, 2);
    run_to(&rig, 1, key(0, 1), 1, 0.5);
    run_to(&rig, 1, key(1, 1), 1, 0.9);
    rig_ended(&rig, 1, key(1, 1), 3, END_EXITED);
    rig_ended(&rig, 1, key(0, 1), 3, END_PREEMPTED);
    run_metric_to(&rig, 1, key(0, 2), "system/cpu", 0, 0.5);
    assert_int_equal(engine_trial(rig.engine, key(0, 2))->live->stop, STOP_NONE);
    rig_fini(&rig);
}

/* One that ranks high enough at once is not stopped at all. */
static void who_is_good_enough_is_not_stopped(void **)
{
    struct rig rig;
    begin(&rig, "local", 3);
    stopped_at(&rig, 1, key(0, 1), 1, 0.5);
    run_to(&rig, 1, key(1, 1), 1, 0.9);
    assert_int_equal(engine_trial(rig.engine, key(1, 1))->live->stop, STOP_NONE);
    rig_fini(&rig);
}

/* A sweep whose budget is used up ends when nobody may go on any more, and then the
 * agent hears that it may remove their files. */
static void a_sweep_ends_when_nobody_may_go_on(void **)
{
    struct rig rig;
    begin(&rig, "local", 2);
    stopped_at(&rig, 1, key(0, 1), 1, 0.9);
    rig_clear(&rig);
    stopped_at(&rig, 1, key(1, 1), 1, 0.5);
    assert_int_equal(rig_summary(&rig, "s").state, SWEEP_RUNNING);
    run_to(&rig, 1, key(0, 2), 2, 0.95); /* rung 1, where it is alone: stopped again */
    rig_ended(&rig, 1, key(0, 2), 3, END_PRUNED);
    assert_string_equal(
        last_assigned(&rig)->cause,
        "asha at rung 1: acc 0.95 is the best left, and no trial has finished");
    run_to(&rig, 1, key(0, 3), 3, 0.96);
    rig_ended(&rig, 1, key(0, 3), 3, END_EXITED);
    struct sweep_summary summary = rig_summary(&rig, "s");
    assert_int_equal(summary.state, SWEEP_FINISHED);
    assert_int_equal(summary.counts[TRIAL_FINISHED], 1);
    assert_int_equal(summary.counts[TRIAL_PRUNED], 1);
    assert_true(rig_count(&rig, TO_AGENT_DROP) > 0);
    assert_int_equal(engine_trial(rig.engine, key(0, 1))->joined != NULL, false);
    rig_fini(&rig);
}

static void a_restart_lets_the_same_go_on(void **)
{
    struct rig rig;
    begin(&rig, "local", 3);
    stopped_at(&rig, 1, key(0, 1), 1, 0.9);
    rig_restart_stored(&rig);
    struct held_attempt held = { .key = key(1, 1), .boot = 1 };
    rig_hello_held(&rig, 1, "a", 1, 1, &held, 1);
    stopped_at(&rig, 1, key(1, 1), 1, 0.5);
    assert_int_equal(last_assigned(&rig)->key.trial, 0);
    rig_fini(&rig);
}

/* Its files are at a: it waits for a, and others get the place. When a is gone for a
 * lease it begins anew. */
static void it_goes_on_where_its_files_are(void **)
{
    struct rig rig;
    begin(&rig, "local", 4);
    stopped_at(&rig, 1, key(0, 1), 1, 0.9);
    rig_step(&rig, (struct event){ .kind = EV_BYE, .peer = 1 });
    rig_hello(&rig, 2, "b", 1, 1);
    stopped_at(&rig, 2, key(1, 2), 1, 0.5);
    assert_int_not_equal(last_assigned(&rig)->key.trial, 0);
    uint32_t other = last_assigned(&rig)->key.trial;
    rig_advance(&rig, RIG_LEASE_MS - 1);
    rig_step(&rig, (struct event){ .kind = EV_HEARTBEAT, .peer = 2 });
    rig_advance(&rig, 1);
    stopped_at(&rig, 2, key(other, 1), 1, 0.4);
    const struct record *assigned = last_assigned(&rig);
    assert_int_equal(assigned->key.trial, 0);
    assert_true(assigned->as.assigned.fresh);
    assert_non_null(strstr(assigned->cause, "among the best"));
    assert_non_null(strstr(assigned->cause, "empty checkpoint folder"));
    rig_fini(&rig);
}

/* … and what it had reached before counts no more. */
static void who_begins_anew_loses_its_best(void **)
{
    struct rig rig;
    rig_init_with(&rig, &pruner_registry_all);
    rig_submit(&rig, "sweep: 1\nname: s\ncommand: 'true {n}'\n"
                     "objective: {metric: acc, goal: max, read: best}\n"
                     "space:\n  n: {int: [0, 100000]}\nbudget: {trials: 4}\n"
                     "stop: {pruner: asha, eta: 2, mode: promote}\n"
                     "run: {checkpoint: local}\n");
    rig_hello(&rig, 1, "a", 1, 1);
    stopped_at(&rig, 1, key(0, 1), 1, 0.9);
    assert_int_equal(rig_summary(&rig, "s").best_trial, 0);
    stopped_at(&rig, 1, key(1, 1), 1, 0.5);
    assert_int_equal(last_assigned(&rig)->key.trial, 0);
    assert_int_equal(rig_summary(&rig, "s").best_trial, 1);
    run_to(&rig, 1, key(0, 2), 1, 0.4); /* its folder was empty */
    rig_ended(&rig, 1, key(0, 2), 3, END_EXITED);
    assert_int_equal(rig_summary(&rig, "s").best_trial, 1);
    rig_fini(&rig);
}

static void other_rules_end_it(void **)
{
    struct rig rig;
    begin(&rig, "local", 5);
    stopped_at(&rig, 1, key(0, 1), 1, 0.9);
    rig_clear(&rig);
    rig_step(&rig,
             (struct event){
                 .kind = EV_STEER,
                 .as.steer = { .verb = STEER_EDIT,
                               .sweep = "s",
                               .cause = "by user",
                               .edit = { .text = HEAD "stop: {pruner: asha, eta: 2}\n"
                                                      "run: {checkpoint: local}\n"
                                                      "budget: {trials: 5}\n",
                                         .source = "t.yaml" } } });
    assert_string_equal(rig.reply_code == ERR_OK ? "" : rig.reply, "");
    const struct message *drop = rig_message(&rig, TO_AGENT_DROP, 0);
    assert_non_null(drop);
    assert_int_equal(drop->as.drop.len, 1);
    run_to(&rig, 1, key(1, 1), 1, 0.5);
    rig_ended(&rig, 1, key(1, 1), 3, END_EXITED);
    assert_int_not_equal(last_assigned(&rig)->key.trial, 0); /* as it would have */
    rig_fini(&rig);
}

static void checkpoints_of_trials_that_are_over_are_dropped(void **)
{
    struct rig rig;
    begin(&rig, "local", 4);
    stopped_at(&rig, 1, key(0, 1), 1, 0.5);
    run_to(&rig, 1, key(1, 1), 1, 0.9);
    rig_ended(&rig, 1, key(1, 1), 3, END_EXITED);
    rig_clear(&rig);
    const uint32_t trials[] = { 0, 1, 77 };
    const struct sweep *sweep = engine_sweep(rig.engine, 1);
    struct event kept = { .kind = EV_KEPT,
                          .peer = 1,
                          .as.kept = { .sweep_id = sweep->run_id.hex,
                                       .trials = trials,
                                       .len = ARRAY_LEN(trials) } };
    rig_step(&rig, kept);
    assert_int_equal(rig_count(&rig, TO_AGENT_DROP), 1);
    assert_int_equal(rig_message(&rig, TO_AGENT_DROP, 0)->as.drop.len, 1);
    kept.as.kept.sweep_id = "00000000000000000000000000000000"; /* another home's */
    rig_step(&rig, kept);
    kept.as.kept.sweep_id = "../..";
    rig_step(&rig, kept);
    assert_int_equal(rig_count(&rig, TO_AGENT_DROP), 1);
    rig_fini(&rig);
}

static void explain_says_what_it_takes(void **)
{
    struct rig rig;
    begin(&rig, "local", 9);
    stopped_at(&rig, 1, key(0, 1), 1, 0.5);
    struct explanation found;
    uint32_t trial = 0;
    assert_int_equal(engine_explain(rig.engine, NULL, "s", &trial, &found, NULL),
                     ERR_OK);
    assert_int_equal(found.reasons.len, 1);
    assert_int_equal(found.reasons.ptr[0].code, EXPLAIN_STANDBY);
    assert_string_equal(found.reasons.ptr[0].text,
                        "it resumes from its checkpoint if it becomes one of the best "
                        "at rung 0: currently 0 of 1 qualify");
    assert_string_equal(found.trial.holder, "a");
    explanation_fini(&found);
    rig_fini(&rig);
}

static void what_it_needs_is_said(void **)
{
    static const char *const cases[][2] = {
        { HEAD PROMOTE "budget: {trials: 3}\n", "add 'run: {checkpoint: auto}'" },
        { HEAD
          "stop: {pruner: any, of: [{pruner: asha, mode: promote}, {pruner: asha}]}\n"
          "run: {checkpoint: local}\nbudget: {trials: 3}\n",
          "only one 'asha' pruner" },
        { HEAD "stop: {pruner: asha, mode: promot}\nbudget: {trials: 3}\n", "promote" },
        { HEAD "stop: {pruner: hyperband, mode: promote}\nbudget: {trials: 3}\n",
          "mode" },
    };
    struct rig rig;
    rig_init_with(&rig, &pruner_registry_all);
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        rig_submit(&rig, cases[i][0]);
        assert_int_not_equal(rig.reply_code, ERR_OK);
        if (strstr(rig.reply, cases[i][1]) == NULL) {
            fail_msg("%s", rig.reply);
        }
    }
    rig_fini(&rig);
}

static void the_last_resort_keeps_its_checkpoint(void **)
{
    struct rig rig;
    begin(&rig, "local", 1);
    run_to(&rig, 1, key(0, 1), 1, 0.9);
    rig_ended(&rig, 1, key(0, 1), 3, END_PRUNED);
    rig_started(&rig, 1, key(0, 2), 1);
    rig_ended(&rig, 1, key(0, 2), 2, END_FAILED);
    rig_clear(&rig);
    run_to(&rig, 1, key(1, 1), 1, 0.5); /* it can never be among the best */
    rig_ended(&rig, 1, key(1, 1), 3, END_PRUNED);
    assert_true(attempt_key_eq(last_assigned(&rig)->key, key(1, 2)));
    assert_int_equal(rig_count(&rig, TO_AGENT_DROP), 0);
    rig_fini(&rig);
}

static void the_last_resort_follows_a_cancelled_retry(void **)
{
    struct rig rig;
    rig_init_with(&rig, &pruner_registry_all);
    rig_submit(&rig, HEAD PROMOTE RETRIES "budget: {trials: 2}\n");
    rig_hello(&rig, 1, "a", 1, 1);
    rig_started(&rig, 1, key(0, 1), 1);
    rig_ended(&rig, 1, key(0, 1), 2, END_FAILED);
    const struct ev_steer edit = { .verb = STEER_EDIT,
                                   .sweep = "s",
                                   .cause = "by user",
                                   .edit = { .text = HEAD PROMOTE RETRIES
                                             "budget: {trials: 1}\n",
                                             .source = "sweep.yaml" } };
    rig_step(&rig, (struct event){ .kind = EV_STEER, .token = 1, .as.steer = edit });
    run_to(&rig, 1, key(1, 1), 1, 0.9);
    rig_ended(&rig, 1, key(1, 1), 3, END_PRUNED);
    assert_int_equal(rig_summary(&rig, "s").counts[TRIAL_CANCELLED], 1);
    assert_int_equal(rig_summary(&rig, "s").state, SWEEP_RUNNING);
    assert_true(attempt_key_eq(last_assigned(&rig)->key, key(1, 2)));
    rig_fini(&rig);
}

static void promoting_the_best_trial_keeps_the_patience(void **)
{
    struct rig rig;
    static const double values[] = { 0.3, 0.2, 0.1, 0.9, 0.5 };
    rig_init_with(&rig, &pruner_registry_all);
    rig_submit(&rig,
               "sweep: 1\nname: s\ncommand: 'true {n}'\nspace: {n: {int: [0, 99]}}\n"
               "objective: {metric: acc, goal: max, read: best}\n"
               "stop: {pruner: asha, min: 1, eta: 5, mode: promote}\n"
               "run: {checkpoint: local}\nbudget: {trials: 20, patience: 3}\n");
    rig_hello(&rig, 1, "a", 1, 1);
    for (uint32_t i = 0; i < ARRAY_LEN(values); i++) {
        stopped_at(&rig, 1, key(i, 1), 1, values[i]);
    }
    assert_int_equal(last_assigned(&rig)->key.trial, 3);
    rig_hello(&rig, 2, "b", 1, 1);
    assert_int_equal(last_assigned(&rig)->key.trial, 5);
    assert_int_equal(engine_trial(rig.engine, key(3, 2))->live->stop, STOP_NONE);
    rig_fini(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_best_of_a_rung_goes_on),
        TEST(another_metric_decides_nothing),
        TEST(who_is_good_enough_is_not_stopped),
        TEST(a_sweep_ends_when_nobody_may_go_on),
        TEST(a_restart_lets_the_same_go_on),
        TEST(it_goes_on_where_its_files_are),
        TEST(who_begins_anew_loses_its_best),
        TEST(other_rules_end_it),
        TEST(checkpoints_of_trials_that_are_over_are_dropped),
        TEST(explain_says_what_it_takes),
        TEST(what_it_needs_is_said),
        TEST(the_last_resort_keeps_its_checkpoint),
        TEST(the_last_resort_follows_a_cancelled_retry),
        TEST(promoting_the_best_trial_keeps_the_patience),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
