/* SPDX-License-Identifier: Apache-2.0 */
/* test_model_choice.c – which save is a trial's model, for the ways programs save. */
#include "tests/lib/test.h"

#include "package/rules/model_choice.h"

#define MB ((uint64_t)1 << 20)

/* Ten seconds apart; the second is the best. */
static const struct timed_report reports[] = {
    { 1, 10000, 0.5 }, { 2, 20000, 0.2 }, { 3, 30000, 0.3 }, { 4, 40000, 0.4 }
};

static struct model_search search_of(const struct saved_file *files, bool reads_best)
{
    struct model_search search = { reports, ARRAY_LEN(reports), files,
                                   .reads_best = reads_best };
    while (files[search.files_len].path != nullptr) {
        search.files_len++;
    }
    return search;
}

/* As "PATH STEP", with "!" if that is the result's. */
static void assert_choice(struct model_search search, const char *expected)
{
    struct model_choice choice = model_choose(&search);
    AUTO_FREE char *text =
        choice.file == nullptr
            ? mem_strdup("none")
            : mem_printf("%.*s %d%s", STR_ARG(choice.path),
                         choice.report != nullptr ? (int)choice.report->step : 0,
                         choice.is_result ? "!" : "");
    assert_string_equal(text, expected);
}

static const struct {
    struct saved_file files[7];
    const char *best, *last;
} cases[] = {
    /* After each report, under names that say nothing. */
    { { { "a.pt", MB, 10100, 0 }, { "b.pt", MB, 20100, 0 }, { "d.pt", MB, 40100, 0 } },
      "b.pt 2!",
      "d.pt 4!" },
    /* Before each evaluation. */
    { { { "e2.pt", MB, 18000, 0 },
        { "e3.pt", MB, 28000, 0 },
        { "e4.pt", MB, 38000, 0 } },
      "e2.pt 2!",
      "e4.pt 4!" },
    /* Before each evaluation, which takes most of a step. */
    { { { "e1.pt", MB, 2500, 0 },
        { "e2.pt", MB, 12500, 0 },
        { "e3.pt", MB, 22500, 0 },
        { "e4.pt", MB, 32500, 0 } },
      "e2.pt 2!",
      "e4.pt 4!" },
    /* The same, if the first report is from before the training. */
    { { { "last.pt", MB, 32500, 0 }, { "winnow-model/last.pt", MB, 22500, 0 } },
      "winnow-model/last.pt 0",
      "last.pt 0" },
    /* A final model that is a copy, and one that may come from memory. */
    { { { "e2.pt", MB, 20100, 7 }, { "final.pt", MB, 41000, 7 } },
      "e2.pt 2!",
      "e2.pt 2" },
    { { { "model.pt", MB, 41000, 0 } }, "model.pt 0", "model.pt 4!" },
    /* A save takes most of a step. */
    { { { "e1.pt", MB, 18000, 0 },
        { "e2.pt", MB, 28000, 0 },
        { "e4.pt", MB, 48000, 0 } },
      "e2.pt 2!",
      "e4.pt 4!" },
    { { { "best.pt", MB, 25000, 0 }, { "last.pt", 3 * MB, 40100, 0 } },
      "best.pt 2!",
      "last.pt 4!" },
    { { { "last.pt", MB, 40100, 0 } }, "last.pt 4", "last.pt 4!" },
    { { { "epoch=1.ckpt", MB, 20010, 0 } }, "epoch=1.ckpt 2!", "epoch=1.ckpt 2" },
    { { { "last.pt", MB, 40100, 0 }, { "c/winnow-model/last.pt", MB, 20100, 0 } },
      "c/winnow-model/last.pt 2!",
      "last.pt 4!" },
    /* Saves that have nothing to do with the reports. */
    { { { "s1.pt", MB, 15000, 0 }, { "s2.pt", MB, 25000, 0 } }, "s2.pt 0", "s2.pt 0" },
    { { { "best.pt", MB, 41000, 0 }, { "last.pt", MB, 40100, 0 } },
      "best.pt 0",
      "last.pt 4!" },
    /* The Trainer, which ends by saving its best model again. */
    { { { "o/checkpoint-20/model.safetensors", MB, 20100, 0 },
        { "o/checkpoint-20/optimizer.pt", 2 * MB, 20200, 0 },
        { "o/checkpoint-20/config.json", 10, 20050, 0 },
        { "o/checkpoint-40/model.safetensors", MB, 40100, 0 },
        { "o/checkpoint-40/config.json", 10, 40050, 0 },
        { "o/model.safetensors", MB, 41000, 0 } },
      "o/checkpoint-20 2!",
      "o/checkpoint-40 4!" },
    { { { "predictions.npy", 9 * MB, 40100, 0 }, { "model.pkl", 100, 40200, 0 } },
      "model.pkl 0",
      "model.pkl 4!" },
    { { { "train.log", 9 * MB, 40100, 0 },
        { "model.pt.cut", MB, 40200, 0 },
        { "config.json", 10, 100, 0 } },
      "none",
      "none" },
};

static void each_habit_gives_the_model_of_the_result(void **)
{
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        assert_choice(search_of(cases[i].files, true), cases[i].best);
        assert_choice(search_of(cases[i].files, false), cases[i].last);
    }
}

static void quick_steps_are_not_guessed(void **)
{
    static const struct timed_report quick[] = { { 1, 1000, 0.5 },
                                                 { 2, 1004, 0.2 },
                                                 { 3, 1008, 0.3 } };
    static const struct saved_file files[] = { { "best.pt", MB, 1003, 0 },
                                               { "last.pt", MB, 1007, 0 } };
    struct model_search search = { quick, ARRAY_LEN(quick), files,
                                   .files_len = ARRAY_LEN(files) };
    assert_choice(search, "last.pt 0");
    search.reads_best = true;
    assert_choice(search, "best.pt 0");
}

static void a_save_waits_for_a_report_that_may_come(void **)
{
    static const struct saved_file files[] = { { "last.pt", MB, 42000, 0 }, {} };
    struct model_search search = search_of(files, false);
    search.now_ms = 42500;
    assert_choice(search, "last.pt 0");
    search.now_ms = 47000;
    assert_choice(search, "last.pt 4!");
}

static void a_given_file_is_not_the_trials_model(void **)
{
    static const struct saved_file files[] = { { "best.pt", MB, 500, 0 }, {} };
    struct model_search search = search_of(files, true);
    search.since_ms = 9000;
    assert_choice(search, "none");
}

static void a_directory_leaves_out_its_checkpoints(void **)
{
    assert_true(model_includes(STR_LIT("out"), "out/config.json"));
    assert_true(model_includes(STR_LIT("a.pt"), "a.pt"));
    assert_false(model_includes(STR_LIT("a.pt"), "a.pth"));
    assert_false(model_includes(STR_LIT("out"), "out/checkpoint-9/config.json"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(each_habit_gives_the_model_of_the_result),
        TEST(quick_steps_are_not_guessed),
        TEST(a_save_waits_for_a_report_that_may_come),
        TEST(a_given_file_is_not_the_trials_model),
        TEST(a_directory_leaves_out_its_checkpoints),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
