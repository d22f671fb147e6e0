/* SPDX-License-Identifier: Apache-2.0 */
/* test_search_range.c – ranges that are made up from names, types and defaults. */
#include "tests/lib/test.h"

#include <string.h>

#include "base/limits.h"
#include "base/mem.h"
#include "client/init/init.h"
#include "client/init/internal.h"
#include "core/metric_name.h"

/* What is guessed for `flag` with that type and default: a range, "? why" if it starts
 * unticked ("- why" if it is also unlikely), or "". */
static void expect(const char *flag,
                   enum setting_type type,
                   const char *default_value,
                   const char *want)
{
    struct strbuf AUTO_STRBUF value = STRBUF_INIT(YAML_BYTES_MAX);
    struct settings AUTO_SETTINGS settings;
    settings_init(&settings);
    struct setting setting = setting_named(&settings, str_from(flag));
    setting.type = type;
    setting.default_value = default_value;
    struct range_choice choice = search_range_choose(&setting, &value);
    if (choice.kind == RANGE_OFFER) {
        strbuf_reset(&value);
        strbuf_addf(&value, "%c %s", choice.is_unlikely ? '-' : '?',
                    text_or(choice.why, ""));
    }
    assert_string_equal(strbuf_cstr(&value), want);
}

static void rates_go_by_magnitudes(void **)
{
    expect("--lr", SETTING_ANY, "0.1", "{float: [0.001, 1], scale: log}");
    expect("--learning-rate", SETTING_FLOAT, "3e-4",
           "{float: [3e-06, 0.03], scale: log}");
    expect("optim.learningRate", SETTING_ANY, NULL, "{float: [0.0001, 1], scale: log}");
    expect("--lr", SETTING_FLOAT, "1.0", "{float: [0.01, 10], scale: log}");
    expect("--weight-decay", SETTING_FLOAT, "0", "[0, 1e-5, 1e-4, 1e-3, 1e-2]");
    expect("--reg_alpha", SETTING_FLOAT, "0", "[0, 0.01, 0.1, 1, 10]");
    expect("--lambda_l1", SETTING_FLOAT, "0.01", "{float: [0.001, 10], scale: log}");
    expect("adamw.weight_decay", SETTING_FLOAT, "0", "[0, 0.001, 0.01, 0.1, 1]");
    expect("-C", SETTING_FLOAT, "1", "{float: [0.01, 100], scale: log}");
    expect("--wd", SETTING_FLOAT, "0.05", "{float: [0.0005, 1], scale: log}");
}

static void shares_stay_between_0_and_1(void **)
{
    expect("--dropout", SETTING_FLOAT, "0.1", "{float: [0, 0.5]}");
    expect("--momentum", SETTING_FLOAT, "0.9", "{float: [0.5, 0.99]}");
    expect("--discount", SETTING_FLOAT, "0.999", "{float: [0.995, 0.9999]}");
    expect("--l1-ratio", SETTING_FLOAT, "0.5", "{float: [0, 1]}");
}

static void sizes_are_powers_of_two(void **)
{
    expect("--batch-size", SETTING_INT, "64", "[16, 32, 64, 128, 256]");
    expect("--batch_size", SETTING_INT, "2", "[1, 2, 4, 8]");
    expect("--hidden-dim", SETTING_INT, "100", "[25, 50, 100, 200, 400]");
    expect("--num-layers", SETTING_INT, "2", "{int: [1, 4]}");
    expect("--n-estimators", SETTING_INT, "100", "{int: [25, 400], scale: log}");
    expect("hidden", SETTING_ANY, "[64,32]", "[[32,16], [64,32], [128,64]]");
    expect("--hidden", SETTING_ANY, "64,32", "[\"32,16\", \"64,32\", \"128,64\"]");
}

static void what_is_no_hyperparameter_stays(void **)
{
    static const char files[] = "- a file or directory";
    static const char runs[] = "- hardware or runtime";
    static const char says[] = "- logging, output or mode";
    static const char long_[] = "- training length";
    expect("--data-dir", SETTING_ANY, NULL, files);
    expect("--vocabulary", SETTING_ANY, "data/words.txt", files);
    expect("--num-workers", SETTING_INT, "4", runs);
    expect("--no-cuda", SETTING_ANY, NULL, runs);
    expect("--log-interval", SETTING_INT, "10", says);
    expect("--epochs", SETTING_INT, "14", long_);
    expect("--max_steps", SETTING_INT, "1000", long_);
    expect("--seed", SETTING_INT, "1", "- a seed");
    expect("--activation", SETTING_ANY, "relu", "? ");
    expect("--solver", SETTING_INT, "2", "? ");
    expect("--help", SETTING_ANY, NULL, "");
}

static void the_evaluation_is_not_searched(void **)
{
    static const char why[] = "- changes the evaluation";
    expect("--test-size", SETTING_FLOAT, "0.2", why);
    expect("--val-fraction", SETTING_FLOAT, "0.1", why);
    expect("--cv", SETTING_INT, "5", why);
    expect("--train-on-val", SETTING_BOOL, NULL, why);
    expect("--num-classes", SETTING_INT, "10", "- determined by the data");
    expect("--min-samples-split", SETTING_INT, "2", "{int: [2, 8]}");
}

static void only_known_meanings_are_searched(void **)
{
    expect("--flip-prob", SETTING_FLOAT, "0.5", "? ");
    expect("--gamma", SETTING_FLOAT, "0.7", "? ");
    expect("--beta2", SETTING_FLOAT, "0.999", "? ");
    expect("--eps", SETTING_FLOAT, "1e-8", "? ");
    expect("--temperature", SETTING_FLOAT, "0.07", "? may change the loss itself");
    expect("--min-lr", SETTING_FLOAT, "1e-6", "? part of the schedule");
    expect("--lr_scheduler", SETTING_ANY, NULL, "? ");
    expect("--lr_scheduler.help", SETTING_ANY, NULL, "");
    expect("--num-heads", SETTING_INT, "8", "? must divide the layer width");
    expect("--dropout", SETTING_INT, "1", "? ");
    expect("--layers", SETTING_INT, "28", "? ");
    expect("--batch-size", SETTING_INT, "-1", "? ");
    expect("--net.input_size", SETTING_INT, "784", "- determined by the data");
    expect("--ngpu", SETTING_INT, "1", "- hardware or runtime");
    expect("test.batch_size", SETTING_INT, "64", "- logging, output or mode");
}

static void ranges_are_offered_and_typed(void **)
{
    static const struct {
        enum setting_type type;
        const char *default_value;
        const char *typed; /* NULL: the range that is offered */
        const char *want;  /* NULL: an error */
    } cases[] = {
        { SETTING_INT, "50", NULL, "{int: [12, 200], scale: log}" },
        { SETTING_INT, "0", NULL, "{int: [0, 4]}" },
        { SETTING_FLOAT, "0", NULL, "{float: [0, 1]}" },
        { SETTING_FLOAT, "-1.5", NULL, "{float: [-3, 3]}" },
        { SETTING_FLOAT, "30", NULL, "{float: [10, 90], scale: log}" },
        { SETTING_FLOAT, "1", "0.001..0.1", "{float: [0.001, 0.1], scale: log}" },
        { SETTING_FLOAT, "1", "1..500 linear", "{float: [1, 500]}" },
        { SETTING_FLOAT, "1", "1e-3, 0.5", "{choice: [1e-3, 0.5]}" },
        { SETTING_FLOAT, "1", "2..1", NULL },
        { SETTING_FLOAT, "1", "a,b", NULL },
        { SETTING_TEXT, "[8]", "[64,32],[128]", "{choice: [[64,32], [128]]}" },
        { SETTING_INT, "1", "2..8 log", "{int: [2, 8], scale: log}" },
        { SETTING_INT, "1", "0.5..8", NULL },
        { SETTING_ANY, "0.5", "0..1", "{float: [0, 1]}" },
        { SETTING_TEXT, "a", "a,true,025", "{choice: [a, \"true\", \"025\"]}" },
        { SETTING_BOOL, "true", "0..1", NULL },
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        AUTO_STRBUF struct strbuf value = STRBUF_INIT(YAML_BYTES_MAX);
        AUTO_SETTINGS struct settings settings;
        struct err err = {};
        settings_init(&settings);
        struct setting setting = setting_named(&settings, STR_LIT("--cities"));
        setting.type = cases[i].type;
        setting.default_value = cases[i].default_value;
        if (cases[i].typed == NULL) {
            assert_int_equal(search_range_choose(&setting, &value).kind, RANGE_OFFER);
        } else {
            assert_int_equal(
                search_range_parse(&setting, str_from(cases[i].typed), &value, &err),
                cases[i].want != NULL ? ERR_OK : ERR_USAGE);
        }
        assert_string_equal(strbuf_cstr(&value), text_or(cases[i].want, ""));
    }
}

static void goals_follow_the_metric(void **)
{
    static const char *const minimized[] = { "val_brier_score", "fid_score",
                                             "neg_log_likelihood" };
    static const char *const maximized[] = { "val_neg_log_loss", "f1_score",
                                             "piece_acc" };
    bool known = false;
    for (size_t i = 0; i < ARRAY_LEN(minimized); i++) {
        assert_false(metric_is_max(str_from(minimized[i]), &known));
        assert_true(metric_is_max(str_from(maximized[i]), &known));
    }
}

static void names_split_at_capitals(void **)
{
    static const char *const maximized[] = { "MulticlassAccuracy",
                                             "valF1Score",
                                             "AUROC",
                                             "BinaryAUROC",
                                             "mAP",
                                             "IoU",
                                             "meanIoU",
                                             "AUCMacro" };
    bool known = false;
    for (size_t i = 0; i < ARRAY_LEN(maximized); i++) {
        assert_true(metric_is_max(str_from(maximized[i]), &known) && known);
    }
    assert_true(!metric_is_max(STR_LIT("DiceLossVal"), &known) && known);
    assert_false(metric_goal_is_certain(STR_LIT("GradAccumulation")));
    assert_int_equal(metric_role_of(STR_LIT("valLoss")), METRIC_ROLE_VALIDATION);
    expect("--MLPDropout", SETTING_FLOAT, "0.1", "{float: [0, 0.5]}");
    expect("--numGPUs", SETTING_INT, "1", "- hardware or runtime");
}

static void ranges_include_the_present_value(void **)
{
    static const char *const names[] = {
        "lr",     "wd",     "reg_alpha",  "dropout",   "subsample", "momentum", "batch",
        "hidden", "layers", "num_leaves", "clip_coef", "l1_ratio",  "cities"
    };
    static const char *const values[] = { "-1",  "0",    "1e-12",  "0.123456789",
                                          "0.5", "0.95", "0.9999", "1",
                                          "3",   "100",  "1234567" };
    AUTO_SETTINGS struct settings settings;
    settings_init(&settings);
    for (size_t i = 0; i < ARRAY_LEN(names) * ARRAY_LEN(values); i++) {
        AUTO_STRBUF struct strbuf range = STRBUF_INIT(YAML_BYTES_MAX);
        AUTO_STRBUF struct strbuf param = STRBUF_INIT(YAML_BYTES_MAX);
        struct setting setting =
            setting_named(&settings, str_from(names[i / ARRAY_LEN(values)]));
        setting.default_value = values[i % ARRAY_LEN(values)];
        search_range_choose(&setting, &range);
        default_guess_add(strbuf_cstr(&range), str_from(setting.default_value), &param);
        if (!str_contains(strbuf_str(&param), "guess")) {
            fail_msg("%s=%s: %s", setting.flag, setting.default_value,
                     strbuf_cstr(&range));
        }
    }
}

static void defaults_are_read_from_sentences(void **)
{
    static const char *const sentences[] = { "rate, default is 0.5",
                                             "rate, defaults to 0.5",
                                             "rate; default value is 0.5",
                                             "rate (default 0.5)" };
    for (size_t i = 0; i < ARRAY_LEN(sentences); i++) {
        struct settings AUTO_SETTINGS settings;
        char *AUTO_FREE help = mem_printf("options:\n  --lr LR  %s\n", sentences[i]);
        settings_init(&settings);
        help_read(str_from(help), &settings);
        assert_string_equal(settings.list.ptr[0].default_value, "0.5");
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(rates_go_by_magnitudes),           TEST(shares_stay_between_0_and_1),
        TEST(sizes_are_powers_of_two),          TEST(what_is_no_hyperparameter_stays),
        TEST(the_evaluation_is_not_searched),   TEST(goals_follow_the_metric),
        TEST(defaults_are_read_from_sentences), TEST(only_known_meanings_are_searched),
        TEST(ranges_are_offered_and_typed),     TEST(names_split_at_capitals),
        TEST(ranges_include_the_present_value),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
