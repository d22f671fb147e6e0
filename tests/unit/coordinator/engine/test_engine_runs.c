/* SPDX-License-Identifier: Apache-2.0 */
/* test_engine_runs.c – trials whose point runs several times, and what they come to. */
#include "tests/lib/engine_rig.h"

#include <math.h>
#include <string.h>

#include "coordinator/engine/engine_state.h"
#include "core/repeat.h"
#include "core/spec/sweep_spec.h"
#include "tests/lib/test.h"

#define HEAD                                                                           \
    "sweep: 1\nname: e\ncommand: 'true {n}'\nobjective: {metric: acc, goal: max}\n"    \
    "space:\n  n: {int: [0, 1000]}\n"                                                  \
    "run: {parallel: 8}\n"

static struct attempt_key key(uint32_t trial, uint32_t run)
{
    return (struct attempt_key){ 1, run_number(trial, run), 1 };
}

static void begin(struct rig *rig, const char *text)
{
    rig_init(rig);
    rig_hello(rig, 1, "a", 1, 8);
    rig_submit(rig, text);
    assert_int_equal(rig->reply_code, ERR_OK);
}

static void expect_best(const struct rig *rig, uint32_t trial, double value)
{
    struct sweep_summary summary = rig_summary(rig, "last");
    assert_true(summary.has_best);
    assert_int_equal(summary.best_trial, trial);
    assert_true(fabs(summary.best_value - (value)) <= 1e-12);
}

static void luck_does_not_win(void **)
{
    struct rig rig;
    begin(&rig, HEAD "repeats: 3\nbudget: {trials: 1}\n");
    rig_whole(&rig, 1, key(0, 1), "acc", 9); /* lucky */
    assert_false(rig_summary(&rig, "last").has_best);
    rig_whole(&rig, 1, key(0, 2), "acc", 1);
    rig_whole(&rig, 1, key(0, 3), "acc", 2);
    expect_best(&rig, 0, 4);
    rig_restart(&rig);
    expect_best(&rig, 0, 4);
    assert_int_equal(rig_summary(&rig, "last").counts[TRIAL_FINISHED], 1);
    rig_fini(&rig);
}

static void poor_points_run_less(void **)
{
    struct rig rig;
    begin(&rig, HEAD "repeats: {max: 4, stop: clear}\nbudget: {trials: 2}\n");
    for (uint32_t run = 1; run <= 4; run++) {
        rig_whole(&rig, 1, key(0, run), "acc", 9 + 0.1 * run);
    }
    rig_whole(&rig, 1, key(1, 1), "acc", 1);
    assert_int_equal(rig_summary(&rig, "last").state, SWEEP_FINISHED);
    assert_int_equal(rig_records(&rig, REC_TRIAL_CREATED), 2 + 3);
    expect_best(&rig, 0, 9.25);
    rig_fini(&rig);
}

static void fails_when_most_runs_fail(void **)
{
    struct rig rig;
    begin(&rig, HEAD "repeats: 4\nbudget: {trials: 2, failures: {first: 0}}\n");
    rig_whole(&rig, 1, key(0, 1), "acc", 9);
    for (uint32_t run = 2; run <= 4; run++) {
        rig_started(&rig, 1, key(0, run), 1);
        rig_ended(&rig, 1, key(0, run), 2, run < 4 ? END_FAILED : END_EXITED);
    }
    assert_int_equal(rig_summary(&rig, "last").counts[TRIAL_FAILED], 1);
    assert_false(rig_summary(&rig, "last").has_best);
    rig_fini(&rig);
}

/* What ran stands; only what is missing runs when the user says so. */
static void cut_short_is_cancelled(void **)
{
    struct rig rig;
    begin(&rig, HEAD "repeats: 2\nbudget: {trials: 5}\n");
    rig_whole(&rig, 1, key(0, 1), "acc", 3);
    rig_steer(&rig, STEER_STOP, "last");
    rig_ended(&rig, 1, key(0, 2), 1, END_CANCELLED);
    assert_int_equal(rig_summary(&rig, "last").counts[TRIAL_FINISHED], 0);
    assert_int_equal(rig_summary(&rig, "last").counts[TRIAL_CANCELLED], 1);
    rig_fini(&rig);
}

static void the_best_are_confirmed(void **)
{
    struct rig rig;
    begin(&rig, HEAD "budget: {trials: 3}\n");
    for (uint32_t trial = 0; trial < 3; trial++) {
        rig_whole(&rig, 1, key(trial, 1), "acc", trial);
    }
    assert_int_equal(rig_summary(&rig, "last").state, SWEEP_FINISHED);
    struct event confirm = { .kind = EV_STEER,
                             .token = 1,
                             .as.steer = { .verb = STEER_CONFIRM,
                                           .sweep = "last",
                                           .cause = "confirmed",
                                           .confirm = { .best = 2, .runs = 1 } } };
    rig_step(&rig, confirm);
    assert_non_null(strstr(rig.reply, "\"trials\":[2,1]"));
    rig_whole(&rig, 1, key(2, 2), "acc", -4);
    expect_best(&rig, 1, 1);
    rig_whole(&rig, 1, key(1, 2), "acc", 3);
    expect_best(&rig, 1, 2);
    assert_int_equal(rig_summary(&rig, "last").state, SWEEP_FINISHED);
    confirm.as.steer.confirm.best = 1;
    rig_step(&rig, confirm); /* it has run */
    assert_int_equal(rig_summary(&rig, "last").state, SWEEP_FINISHED);
    const uint32_t named[] = { 0, 3 };
    confirm.as.steer.confirm.trials = named;
    confirm.as.steer.confirm.trials_len = 2;
    rig_step(&rig, confirm);
    assert_string_equal(rig.reply, "sweep 'e' has no finished trial 3");
    assert_int_equal(rig_summary(&rig, "last").state, SWEEP_FINISHED);
    confirm.as.steer.confirm.trials_len = 1;
    rig_step(&rig, confirm);
    assert_non_null(strstr(rig.reply, "\"trials\":[0]"));
    rig_whole(&rig, 1, key(0, 2), "acc", 9);
    expect_best(&rig, 0, 4.5);
    rig_fini(&rig);
}

static void edit(struct rig *rig, const char *text, enum err_code expected)
{
    rig_step(rig, (struct event){
                      .kind = EV_STEER,
                      .token = 1,
                      .as.steer = { .verb = STEER_EDIT,
                                    .sweep = "last",
                                    .edit = { .source = "e.yaml", .text = text } } });
    assert_int_equal(rig->reply_code, expected);
}

#define SEEDS(list) HEAD "budget: {trials: 2}\nrepeats: {seeds: [" list "]}\n"

static void more_seeds_add_runs(void **)
{
    struct rig rig;
    begin(&rig, SEEDS("7"));
    rig_whole(&rig, 1, key(0, 1), "acc", 9);
    edit(&rig, SEEDS("7, 3"), ERR_OK); /* while trial 1 runs */
    rig_whole(&rig, 1, key(0, 2), "acc", 3);
    rig_whole(&rig, 1, key(1, 1), "acc", 5);
    rig_whole(&rig, 1, key(1, 2), "acc", 5);
    assert_int_equal(rig_summary(&rig, "last").state, SWEEP_FINISHED);
    expect_best(&rig, 0, 6);
    edit(&rig, SEEDS("3, 7"), ERR_OK);
    edit(&rig, SEEDS("7, 3, 7"), ERR_INVALID);
    edit(&rig, SEEDS("7, 3, 1"), ERR_OK);
    rig_whole(&rig, 1, key(0, 3), "acc", 0);
    rig_whole(&rig, 1, key(1, 3), "acc", 5);
    rig_restart(&rig);
    assert_int_equal(rig_summary(&rig, "last").state, SWEEP_FINISHED);
    expect_best(&rig, 1, 5);
    rig_fini(&rig);
}

static void removed_seeds_do_not_count(void **)
{
    struct rig rig;
    begin(&rig, SEEDS("7"));
    rig_whole(&rig, 1, key(0, 1), "acc", 9);
    edit(&rig, SEEDS("7, 3"), ERR_OK); /* while trial 1 runs */
    edit(&rig, SEEDS("7"), ERR_OK);
    edit(&rig, SEEDS("3"), ERR_OK);
    rig_whole(&rig, 1, key(0, 2), "acc", 3);
    rig_whole(&rig, 1, key(1, 1), "acc", 1);
    rig_whole(&rig, 1, key(1, 2), "acc", 5);
    expect_best(&rig, 1, 5);
    rig_restart(&rig);
    expect_best(&rig, 1, 5);
    edit(&rig, SEEDS("3, 7"), ERR_OK);
    assert_int_equal(rig_summary(&rig, "last").state, SWEEP_FINISHED);
    expect_best(&rig, 0, 6);
    rig_fini(&rig);
}

static void an_optuna_search_waits_for_its_script(void **)
{
    static const char text[] = HEAD "budget: {trials: 50}\n# " OPTUNA_RUNNER "\n";
    struct rig rig;
    begin(&rig, text);
    rig_whole(&rig, 1, key(0, 1), "acc", 1);
    struct event event = { .kind = EV_STEER,
                           .token = 1,
                           .as.steer = { .verb = STEER_CONFIRM,
                                         .sweep = "last",
                                         .cause = "confirmed",
                                         .reserve = true,
                                         .confirm = { .best = 1, .runs = 1 } } };
    rig_step(&rig, event);
    rig_restart(&rig);
    assert_true(engine_sweep(rig.engine, 1)->only_requested);
    assert_int_equal(engine_sweep(rig.engine, 1)->previous_state, SWEEP_PAUSED);
    rig_submit(&rig, text);
    rig_restart(&rig);
    assert_false(engine_sweep(rig.engine, 1)->only_requested);
    assert_int_equal(rig_summary(&rig, "last").state, SWEEP_RUNNING);
    rig_fini(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(luck_does_not_win),          TEST(poor_points_run_less),
        TEST(fails_when_most_runs_fail),  TEST(cut_short_is_cancelled),
        TEST(the_best_are_confirmed),     TEST(more_seeds_add_runs),
        TEST(removed_seeds_do_not_count), TEST(an_optuna_search_waits_for_its_script),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
