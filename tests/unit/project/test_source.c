/* SPDX-License-Identifier: Apache-2.0 */
/* test_source.c – options and metrics found in a program's source. */
#include "tests/lib/test.h"

#include <string.h>

#include "project/infer/source.h"

/* The only option of a source, as "flag default type". */
static void
expect_option(const char *source, const char *flag, const char *default_value, int type)
{
    struct settings AUTO_SETTINGS settings;
    settings_init(&settings);
    source_read(str_from(source), &settings);
    assert_int_equal(settings.list.len, 1);
    const struct setting *found = &settings.list.ptr[0];
    assert_string_equal(found->flag, flag);
    assert_string_equal(found->default_value != NULL ? found->default_value : "",
                        default_value);
    assert_int_equal(found->type, type);
}

static void options_are_declared_alike(void **state)
{
    UNUSED(state);
    expect_option("p.add_argument('-l', '--lr', type=float, default=0.1)", "--lr",
                  "0.1", SETTING_FLOAT);
    expect_option(
        "p.add_argument(\n    \"--n\", help=\"isn't (really) used\",  # a ) here\n"
        "    default=3, type=int,\n)\nq(default=9)",
        "--n", "3", SETTING_INT);
    expect_option("make_option(c(\"-t\", \"--trees\"), type=\"integer\", default=100)",
                  "--trees", "100", SETTING_INT);
    expect_option("@click.option('--depth', type=click.IntRange(1, 8), default=2)",
                  "--depth", "2", SETTING_ANY);
    expect_option("p.add_argument('--size', default=4 * 16)", "--size", "",
                  SETTING_ANY);
    expect_option("p.add_argument('--lr', default=None, type=float)", "--lr", "",
                  SETTING_FLOAT);
}

static void a_bool_that_is_always_true_is_known(void **state)
{
    UNUSED(state);
    struct settings AUTO_SETTINGS settings;
    settings_init(&settings);
    source_read(STR_LIT("p.add_argument('--bias', type=bool, default=True)"),
                &settings);
    assert_true(settings.list.ptr[0].always_true);
}

static void expect_metric(const char *source, const char *metric, bool max, bool sure)
{
    struct inferred_objective guess = source_objective(str_from(source));
    assert_string_equal(guess.metric, metric);
    assert_int_equal(guess.max, max);
    assert_int_equal(guess.sure, sure);
}

static void validation_comes_first(void **state)
{
    UNUSED(state);
    expect_metric("print(f\"Epoch {e}/{n}, Train Loss: {a:.4f}, Val Loss: {b:.4f}, Val "
                  "Acc: {c}\")",
                  "Val Loss", false, true);
    expect_metric("log.info(\"epoch=%d train_loss=%.4f val_acc=%.4f\", e, a, b)",
                  "val_acc", true, true);
    expect_metric("self.log(\"train_loss\", x)\nself.log(\"val_loss\", y)", "val_loss",
                  false, true);
    expect_metric("print(f\"\\nTest set: Accuracy: {x}\\tLoss: {y}\")", "Accuracy",
                  true, false);
    expect_metric("std::cout << \"epoch: \" << e << \" loss: \" << x * x;", "loss",
                  false, true);
    expect_metric("cat(\"Mean RMSE =\", mean(rmse), \"\\n\")", "Mean RMSE", false,
                  true);
    expect_metric("model.fit(x)  # keras", "loss", false, false);
    expect_metric("import keras\nmodel.fit(x, validation_split=0.1)", "val_loss", false,
                  true);
    expect_metric("import xgboost\np = {'eval_metric': ['logloss', 'auc']}\n"
                  "xgboost.train(p, d, evals=[(d, 'train'), (v, 'eval')])",
                  "eval-auc", true, true);
    expect_metric("print(\"done\")", "", false, false);
}

static void scripts_without_options_are_known(void **state)
{
    UNUSED(state);
    assert_false(source_takes_options(STR_LIT("for i in range(10):\n    print(i)\n")));
    assert_true(source_takes_options(STR_LIT("import sys\nlr = float(sys.argv[1])\n")));
    assert_true(source_takes_options(STR_LIT("x <- commandArgs()\n")));
    assert_true(source_takes_options(STR_LIT("")));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(options_are_declared_alike),
        TEST(a_bool_that_is_always_true_is_known),
        TEST(validation_comes_first),
        TEST(scripts_without_options_are_known),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
