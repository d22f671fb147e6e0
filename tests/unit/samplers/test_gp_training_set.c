/* SPDX-License-Identifier: Apache-2.0 */
/* test_gp_training_set.c – what the Gaussian process takes for the result of a trial.
 */
#include "tests/lib/test.h"

#include "samplers/gp/gp.h"

#include <math.h>

static const struct history_row rows[] = {
    { .trial = 0, .state = TRIAL_FINISHED, .loss = 3, .step = 4 },
    { .trial = 1, .state = TRIAL_PRUNED, .loss = 2, .step = 1 },
    { .trial = 2,
      .state = TRIAL_PRUNED,
      .loss = 1,
      .step = 4 }, /* went on to its end */
    { .trial = 3, .state = TRIAL_FAILED, .loss = NAN, .step = 0 },
    { .trial = 4, .state = TRIAL_FINISHED, .loss = NAN, .step = 0 },
    { .trial = 5, .state = TRIAL_PRUNED, .loss = 2, .step = 1 }, /* and again: */
    { .trial = 5, .state = TRIAL_FINISHED, .loss = 0, .step = 3 },
};

static void fill(struct history *history)
{
    history_init(history, 1);
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        const double x = (double)i;
        history_add(history, rows[i], &x);
    }
}

static void only_whole_trials_have_results(void **)
{
    static const enum row_outcome expected[] = { ROW_RESULT, ROW_STOPPED, ROW_RESULT,
                                                 ROW_NONE,   ROW_NONE,    ROW_NONE,
                                                 ROW_RESULT };
    struct history history;
    fill(&history);
    int64_t last_step = training_last_step(&history, history.len);
    assert_int_equal(last_step, 4);
    for (size_t i = 0; i < history.len; i++) {
        assert_int_equal(row_outcome(&history, i, history.len, last_step), expected[i]);
    }
    history_fini(&history);
}

static void the_best_of_them_is_worth_most(void **)
{
    struct history history;
    struct training_set training;
    fill(&history);
    training_set_init(&training, &history, 5); /* before trial 5 */
    assert_int_equal(training.len, 2);
    assert_int_equal(training.rows[1], 2);
    assert_true(training.targets[1] > training.targets[0]);
    training_set_fini(&training);
    history_fini(&history);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(only_whole_trials_have_results),
        TEST(the_best_of_them_is_worth_most),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
