/* SPDX-License-Identifier: Apache-2.0 */
/* test_metric_name.c – goals and roles that the names of metrics suggest. */
#include "core/metric_name.h"

#include "tests/lib/test.h"

static void expect_goal(const char *name, const char *goal)
{
    bool known = false;
    bool max = metric_is_max(str_from(name), &known);
    assert_string_equal(!known ? "unknown" : max ? "max" : "min", goal);
}

static void goals_need_a_conclusive_name(void **)
{
    expect_goal("val/Acc1", "max");
    expect_goal("mean_test_neg_log_loss", "max");
    expect_goal("validation-mlogloss", "min");
    expect_goal("val_loss_epoch", "min");
    expect_goal("davies_bouldin_score", "min");
    expect_goal("accuracy_drop", "unknown");
    expect_goal("val_negative_mse", "unknown");
    expect_goal("1-auc", "unknown");
    expect_goal("power", "unknown");
    expect_goal("accumulated", "unknown");
    expect_goal("rank_test_score", "unknown");
    expect_goal("Mean reciprocal rank", "max");
    expect_goal("reciprocal_rank_std", "unknown");
    expect_goal("loss_scale", "unknown");
    expect_goal("value", "unknown");
    expect_goal("", "unknown");
}

static void validation_metrics_are_preferred(void **)
{
    static const char *const ascending[] = {
        "split0_test_score", "train_acc", "mcc",  "loss", "auc",
        "mean_test_score",   "val_mcc",   "value"
    };
    for (size_t i = 1; i < ARRAY_LEN(ascending); i++) {
        assert_true(metric_role_of(str_from(ascending[i - 1]))
                    < metric_role_of(str_from(ascending[i])));
    }
    assert_int_equal(metric_role_of(STR_LIT("evaluation/acc")), METRIC_ROLE_VALIDATION);
    assert_int_equal(metric_role_of(STR_LIT("oob_score")), METRIC_ROLE_VALIDATION);
    assert_int_equal(metric_role_of(STR_LIT("trn_acc")), METRIC_ROLE_TRAINING);
    assert_int_equal(metric_role_of(STR_LIT("val_steps")), METRIC_ROLE_AUXILIARY);
    assert_int_equal(metric_role_of(STR_LIT("ep_rew_mean")), METRIC_ROLE_UNKNOWN);
    assert_int_equal(metric_role_of(STR_LIT("eval_runtime")), METRIC_ROLE_AUXILIARY);
    assert_int_equal(metric_role_of(STR_LIT("mean_score_time")), METRIC_ROLE_AUXILIARY);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(goals_need_a_conclusive_name),
        TEST(validation_metrics_are_preferred),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
