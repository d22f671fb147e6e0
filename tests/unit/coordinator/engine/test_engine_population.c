/* SPDX-License-Identifier: Apache-2.0 */
/* test_engine_population.c – members have the step and value of their newest save. */
#include <string.h>

#include "coordinator/engine/trials/population.h"
#include "tests/unit/coordinator/engine/stop_rig.h"

#define FILE_WITH(read, steps)                                                         \
    "sweep: 1\nname: s\ncommand: 'true {n}'\nspace:\n  n: {int: [0, 100]}\n"           \
    "objective: {metric: acc, goal: max, read: " read "}\nbudget: {time: 1h}\n"        \
    "stop: {pruner: pbt, population: 2, mutate: [n], " steps "}\n"                     \
    "run: {checkpoint: {path: /shared}}\n"
#define USUAL FILE_WITH("last", "every: 4, max: 12")

static void begin_with(struct rig *rig, const char *file)
{
    rig_init_with(rig, &pruner_registry_all);
    rig_submit(rig, file);
    assert_string_equal(rig->reply_code == ERR_OK ? "" : rig->reply, "");
    rig_hello(rig, 1, "a", 1, 2);
}

static const struct trial *trial_at(const struct rig *rig, uint32_t number)
{
    const struct trial *trial = engine_trial(rig->engine, key(number, 0));
    assert_non_null(trial);
    return trial;
}

static void report(struct rig *rig, uint32_t number, struct report entry)
{
    const struct attempt *live = trial_at(rig, number)->live;
    assert_non_null(live);
    entry.key = key(number, live->number);
    entry.first_seq = live->seq + 1;
    rig_step(rig, (struct event){ .kind = EV_REPORT, .peer = 1, .as.report = entry });
}

struct training {
    int64_t from, to;
    double offset; /* a value is this plus the step */
};

static void train(struct rig *rig, uint32_t number, struct training training)
{
    uint32_t attempt = trial_at(rig, number)->newest;
    report(rig, number,
           (struct report){ .has_started = true,
                            .started = { .time_ms = 1, .resumed = attempt > 1 } });
    for (int64_t step = training.from; step <= training.to; step++) {
        point(rig, key(number, attempt), step, training.offset + (double)step);
    }
}

static void end(struct rig *rig, uint32_t number, enum attempt_end how, int64_t unsaved)
{
    report(rig, number,
           (struct report){ .has_ended = true,
                            .ended = { .end = how,
                                       .checkpoint_changed = true,
                                       .unsaved_step = unsaved } });
}

/* Trial 2 replaces trial 1, which has reached 54. It copies trial 0, which has 104. */
static void pass_first_rung(struct rig *rig)
{
    train(rig, 0, (struct training){ 1, 4, 100 });
    train(rig, 1, (struct training){ 1, 4, 50 });
    end(rig, 0, END_PRUNED, 0);
    end(rig, 1, END_PRUNED, 0);
}

static void assert_best(const struct rig *rig, uint32_t number, double value)
{
    struct sweep_summary summary = rig_summary(rig, "s");
    assert_true(summary.has_best);
    assert_int_equal(summary.best_trial, number);
    assert_true(summary.best_value == value);
}

static void finish(struct rig *rig)
{
    rig_restart(rig);
    rig_fini(rig);
}

static void test_the_save_is_ranked_and_copied(void **)
{
    struct rig rig;
    begin_with(&rig, USUAL);
    train(&rig, 0, (struct training){ 1, 4, 101 });
    train(&rig, 1, (struct training){ 1, 4, 100 });
    end(&rig, 0, END_PRUNED, 2);
    end(&rig, 1, END_PRUNED, 4);
    assert_true(trial_at(&rig, 0)->value == 102);
    assert_ptr_equal(trial_source_of(trial_at(&rig, 2)), trial_at(&rig, 1));
    assert_int_equal(member_start_of(trial_at(&rig, 2)->live).source_step, 3);

    /* Neither saves again, and the source reaches the next rung first. */
    train(&rig, 2, (struct training){ 4, 8, 0 });
    train(&rig, 1, (struct training){ 4, 8, 0 });
    for (uint32_t number = 1; number <= 2; number++) {
        end(&rig, number, END_PRUNED, 4);
        assert_int_equal(trial_at(&rig, number)->member->last.step, 3);
        assert_true(trial_at(&rig, number)->value == 103);
    }
    assert_int_equal(trial_at(&rig, 0)->sweep->stopping.ranked_step, 8);
    finish(&rig);
}

static void test_a_step_beyond_max_counts_only_if_saved(void **)
{
    struct rig rig;
    begin_with(&rig, FILE_WITH("last", "every: 4, max: 6"));
    pass_first_rung(&rig);
    train(&rig, 2, (struct training){ 5, 7, 200 });
    train(&rig, 0, (struct training){ 5, 7, 100 });
    end(&rig, 2, END_PRUNED, 7);
    end(&rig, 0, END_PRUNED, 0);
    assert_int_equal(trial_at(&rig, 2)->step, 6);
    assert_int_equal(trial_at(&rig, 0)->step, 7);
    assert_int_equal(rig_summary(&rig, "s").state, SWEEP_FINISHED);
    assert_best(&rig, 2, 206);
    finish(&rig);
}

static void test_the_best_member_wins_at_an_early_end(void **)
{
    for (int is_stopped = 0; is_stopped <= 1; is_stopped++) {
        struct rig rig;
        begin_with(&rig, USUAL);
        pass_first_rung(&rig);
        train(&rig, 2, (struct training){ 5, 7, 100 });
        train(&rig, 0, (struct training){ 5, 4, 0 });
        assert_false(rig_summary(&rig, "s").has_best);
        if (is_stopped) {
            rig_steer(&rig, STEER_STOP, "s");
        } else {
            rig_advance_heard(&rig, 1, 3600 * MS_PER_S);
        }
        end(&rig, 0, END_CANCELLED, 0);
        end(&rig, 2, END_CANCELLED, 7);
        assert_true(trial_at(&rig, 0)->value == 104);
        assert_best(&rig, 2, 106);
        assert_true(member_needs_files(trial_at(&rig, 2)));
        rig_restart_stored(&rig);
        assert_best(&rig, 2, 106);
        finish(&rig);
    }
}

static void test_a_replaced_member_never_wins(void **)
{
    struct rig rig;
    begin_with(&rig, FILE_WITH("best", "every: 4, max: 12"));
    train(&rig, 0, (struct training){ 1, 4, 100 });
    train(&rig, 1, (struct training){ 1, 3, 500 });
    point(&rig, key(1, 1), 4, 0);
    end(&rig, 1, END_PRUNED, 0);
    assert_best(&rig, 1, 503);
    end(&rig, 0, END_PRUNED, 0);
    assert_best(&rig, 0, 104);
    finish(&rig);
}

static void test_a_population_without_a_ranking_fails(void **)
{
    struct rig rig;
    begin_with(&rig, FILE_WITH("last", "every: 20, max: 60"));
    for (uint32_t number = 0; number < 2; number++) {
        train(&rig, number, (struct training){ 1, 6, 0 });
        end(&rig, number, END_EXITED, 0);
    }
    const struct record *state = last_record(&rig, REC_SWEEP_STATE);
    assert_int_equal(state->as.sweep_state.state, SWEEP_FAILED);
    assert_non_null(
        strstr(state->cause, "'acc' at steps 1 to 6, but stop.every is 20"));
    finish(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_the_save_is_ranked_and_copied),
        TEST(test_a_step_beyond_max_counts_only_if_saved),
        TEST(test_the_best_member_wins_at_an_early_end),
        TEST(test_a_replaced_member_never_wins),
        TEST(test_a_population_without_a_ranking_fails),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
