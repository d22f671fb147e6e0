/* SPDX-License-Identifier: Apache-2.0 */
/* test_checks.c – evidence that parameters arrived, suggested patterns, and identical
 * results.
 */
#include <string.h>

#include "analysis/checks/checks.h"
#include "base/json_reader.h"
#include "base/mem.h"
#include "base/rng.h"
#include "base/text.h"
#include "tests/lib/test.h"

static json_t *parse(const char *text)
{
    json_t *value = NULL;
    assert_int_equal(json_parse(text, strlen(text), &value, NULL), ERR_OK);
    return value;
}

/* ---- delivery ---- */

struct echo_case {
    const char *name, *given, *status, *output;
    const char *fallback, *command, *argv;
};

#define YES      "confirmed"
#define NO       "contradicted"
#define UNKNOWN  "unverified"
#define CONFLICT "conflicting"

/* clang-format off */
static const struct echo_case echo_cases[] = {
    /* formats */
    { "lr", "0.037", YES, "Namespace(epoch=3, lr=0.037, min_lr=1e-06)", NULL, NULL, NULL },
    { "lr", "0.037", NO, "args: Namespace(epoch=3, lr=0.001)", NULL, NULL, NULL },
    { "lr", "0.037", NO, "{'bs': 3, 'lr': 0.001}", NULL, NULL, NULL },
    { "lr", "0.037", YES, "lr = 0.001\nOverriding: lr = 0.037", NULL, NULL, NULL },
    { "lr", "0.037", NO, "INFO:root:lr: 0.001", NULL, NULL, NULL },
    { "lr", "0.037", NO, "Training with lr=0.001.", NULL, NULL, NULL },
    { "lr", "0.037", NO, "\x1b[1mlr\x1b[0m ......... 0.001\r\n", NULL, NULL, NULL },
    { "lr", "0.037", NO, "| name | value |\n|---|---|\n| lr | 0.001 |", NULL, NULL, NULL },
    { "lr", "0.037", NO, "│ bs │ lr    │ wd │\n├────┤\n│ 32 │ 0.001 │ 0 │", NULL, NULL, NULL },
    { "lr", "0.037", NO, "lr 0.001", NULL, NULL, NULL },
    { "lr", "0.037", NO, "lr=None", NULL, NULL, NULL },
    { "lr", "0.037", YES, "lr=tensor(0.0370)", NULL, NULL, NULL },
    { "batch_size", "8", NO, "Config: Batch size = 32", NULL, NULL, NULL },
    { "lr", "0.037", NO, "learning_rate=0.1", NULL, "t --learning_rate {lr}", NULL },
    { "lr", "0.0372", YES, "step_size=0.0372", NULL, NULL, NULL },
    { "dims", "[64,32]", YES, "dims: !!python/tuple\n- 64\n- 32\nx: 1", NULL, NULL, NULL },
    { "dims", "[64,32]", NO, "{\n \"dims\": [\n  64,\n  16\n ]\n}", NULL, NULL, NULL },
    { "dims", "[64,32]", YES, "Namespace(dims=(64, 32))", NULL, NULL, NULL },
    { "aug", "false", NO, "Namespace(aug=True)", NULL, NULL, NULL },
    { "opt", "\"adam\"", NO, "Namespace(opt='sgd')", NULL, NULL, NULL },
    { "opt", "\"adam\"", UNKNOWN, "opt: loading", NULL, NULL, NULL },
    { "decay", "\"cosine\"", YES, "decay=SchedulerType.COSINE,", NULL, NULL, NULL },
    /* the command line is no evidence */
    { "lr", "0.0372", UNKNOWN, "t.py --lr=0.0372\nt.py --lr 0.0372", NULL, NULL, NULL },
    { "lr", "0.0372", UNKNOWN, "['t.py', 'lr=0.0372']\nruns/lr=0.0372", NULL, NULL, NULL },
    { "lr", "0.0372", UNKNOWN, "#0 : lr=0.0372\n- lr=0.0372", NULL, NULL, "t.py lr=0.0372" },
    { "lr", "0.0372", NO, "lr=0.0372\nlr: 0.1", NULL, NULL, "t.py lr=0.0372" },
    /* rounding */
    { "lr", "0.0371234", YES, "lr: 3.71e-02", NULL, NULL, NULL },
    { "lr", "0.037", YES, "lr: 0.03700000047683716", NULL, NULL, NULL },
    { "lr", "3.7e-5", UNKNOWN, "lr: 0.0000", NULL, NULL, NULL },
    { "wd", "3.7e-5", NO, "wd: 0.0", NULL, NULL, NULL },
    { "lr", "0.0012", UNKNOWN, "lr: 0.001", NULL, NULL, NULL },
    { "n", "1000", UNKNOWN, "n: 1,000", NULL, NULL, NULL },
    { "bs", "32", UNKNOWN, "bs=32", "32", NULL, NULL },
    { "lr", "3", UNKNOWN, "lr=0.003", NULL, "t --lr {lr}e-3", NULL },
    /* schedules */
    { "lr", "0.037", UNKNOWN, "epoch 1 lr=0.01\nepoch 2 lr=0.02", NULL, NULL, NULL },
    { "lr", "0.037", UNKNOWN, "lr: 0.01\nlr: 0.02", NULL, NULL, NULL },
    { "lr", "0.037", UNKNOWN, "{'loss': 1, 'lr': 0.02, 'epoch': 1.0}", NULL, NULL, NULL },
    { "lr", "0.037", YES, "lr: 0.037\nlr: 0.02\nlr: 0.01", NULL, NULL, NULL },
    { "lr", "0.037", YES, "lr: 0.037\nstep 1 lr 0.02\nstep 2 lr 0.02", NULL, NULL, NULL },
    { "lr", "0.037", NO, "Epoch [1/2] lr 0.0010\nEpoch [2/2] lr 0.0010", NULL, NULL, NULL },
    /* other things of a similar name */
    { "lr", "0.037", UNKNOWN, "min_lr=0.1 lr_decay=0.5\nactual lr: 0.2", NULL, NULL, NULL },
    { "momentum", "0.9", UNKNOWN, "  (bn): BatchNorm2d(64, momentum=0.1)", NULL, NULL, NULL },
    { "a.lr", "0.037", YES, "[INFO] - a:\n  lr: 0.037\nb:\n  lr: 0.1\nlr: 3", NULL, NULL, NULL },
    { "a.lr", "0.037", NO, "{'a': {'lr': 0.1},\n 'b': {'lr': 0.037}}", NULL, NULL, NULL },
    { "a.lr", "0.037", UNKNOWN, "b:\n  lr: 0.1", NULL, NULL, NULL },
    { "a.lr", "0.037", NO, "├── b\n│   └── lr: 0.037\n└── a\n    └── lr: 1", NULL, NULL, NULL },
    { "a.lr", "0.037", NO, "a:\n  init_args:\n    lr: 0.1", NULL, NULL, NULL },
    { "a.lr", "0.037", NO, "lr=0.1", NULL, NULL, NULL },
    { "lr", "0.037", YES, "a:\n  lr: 0.037\nb:\n  lr: 0.1", NULL, NULL, NULL },
    { "batch_size", "4", YES, "train_batch_size=4,\n  Batch size = 8", "8",
      "t --train_batch_size {batch_size}", NULL },
    { "batch_size", "4", UNKNOWN, "Batch size = 8", "8", "t --train_batch_size {batch_size}", NULL },
    { "batch_size", "4", CONFLICT, "batch_size=4,\n  Batch size = 8", "8", NULL, NULL },
    { "lr", "0.037", NO, "lr=0.1", NULL, "t --learning_rate {lr}", NULL },
    { "lr", "0.037", YES, "optim:\n  lr: 0.037\nlr: 0.1", "0.1", "t optim.lr={lr}", NULL },
    { "dropout", "0.2", YES, "dropout=0.2\nBertConfig {\n  \"dropout\": 0.1\n}", "0.1", NULL, NULL },
    /* order */
    { "lr", "0.037", YES, "lr: 0.1\nlr: 0.037", "0.1", NULL, NULL },
    { "lr", "0.037", NO, "Namespace(lr=0.037)\nlr: 0.1", "0.1", NULL, NULL },
    { "lr", "0.037", CONFLICT, "Namespace(lr=0.037)\nlr: 0.148", "0.1", NULL, NULL },
};
/* clang-format on */

static void judges_echoes(void **)
{
    size_t wrong = 0;
    for (size_t i = 0; i < ARRAY_LEN(echo_cases); i++) {
        const struct echo_case *c = &echo_cases[i];
        AUTO_JSON json_t *given = parse(c->given);
        AUTO_JSON json_t *fallback = c->fallback != NULL ? parse(c->fallback) : NULL;
        AUTO_DELIVERY struct delivery *delivery =
            delivery_create(str_from(c->command), str_from(c->argv));
        delivery_expect(delivery,
                        &(struct delivery_param){ c->name, given, fallback, NULL });
        delivery_read_output(delivery, str_from(c->output), true);
        AUTO_JSON json_t *rows = delivery_report(delivery);
        const char *status = json_text(json_array_get(rows, 0), "status");
        if (strcmp(status, c->status) != 0) {
            print_error("%s, expected %s: %s\n", status, c->status, c->output);
            wrong++;
        }
    }
    assert_int_equal(wrong, 0);
}

/* ---- patterns ---- */

/* `advice` is a part of the text: the values that a pattern reads, or why there is
 * none. */
static const struct {
    const char *metric, *advice, *output;
} pattern_cases[] = {
    /* clang-format off */
    { "valid_loss", "reads 4.6 (step 1), 4.8 (step 2)",
      "| epoch 001 | train | loss 5.5\n"
      "| epoch 001 | valid on 'valid' subset | loss 4.6 | nll_loss 3.9 | best_loss 4.6\n"
      "| epoch 002 | valid on 'valid' subset | loss 4.8 | nll_loss 4.1 | best_loss 4.6\n" },
    { "val_loss", "reads 0.25 (step 3)", "Epoch 3/3   val_loss: 0.25\n  train_loss: 0.01\n" },
    { "score", "reads -7.5 (step 3)", "Score none\nepoch 3, the  SCORE (5) is -7.5 now\n" },
    { "score", "reads 1, 2", "score is 1\nbest score is 5\nteam score is 7\nscore is 2\n" },
    { "score", "reads 1, NaN", "\x1b[1mscore\x1b[0m ('a'`\\) -> 1\r\nscore ('a'`\\) ->  nan\r\n" },
    { "score", "reads 0.5 (step 1), 0.25 (step 3)",
      "score after 1 epochs is 0.5.\nscore after 3 epochs is 0.25.\n" },
    { "loss", "reads 3 (step 10), 2 (step 20)", "loss is 3 (step 10)\nloss is 2 (step 20)\n" },
    { "loss", "reads 3 (step 1), 2 (step 2)",
      "epoch 1 iter 1 loss is 3\nepoch 1 iter 2 loss is 2\n" },
    { "test_acc", "reads 75", "Accuracy of the network on 10000 test images: 75 %\n" },
    { "P@1", "objective.metric to P_1", "P@1 is 0.5\nP@5 is 0.7\n" },
    { "mAP50-95", "reads 0.41, 0.48",
      " Class Images mAP50  mAP50-95): 100%|###| 4/4 [00:01<00:00,  2.50it/s]\n"
      "   all    300  0.69  0.41\n   cat    100  0.5  0.3\n\n"
      " Epoch  GPU_mem  loss  Size\n   2/2  3.1G  1.2  640: 100%|###| 9/9\n"
      " Class Images mAP50  mAP50-95): 100%|###| 4/4 [00:01<00:00,  2.50it/s]\n"
      "   all    300  0.76  0.48\n" },
    { "val_acc", "reads 0.5 (step 1), 0.6 (step 2)",
      "┃ epoch ┃ train acc ┃ val acc ┃\n┡━━━┩\n│ 1 │ 0.9 │ 0.5 │\n│ 2 │ 1 │ 0.6 │\n" },
    { "auc", "reads 0.5 (step 1), 0.6 (step 2)", "epoch,auc,t\n1,0.5,3\n2,0.6,4\n" },
    { "auc", "reads 0.5, 0.6", "n  auc\n---  ---\n1  0.5\n2  0.6\n" },
    { "loss", "reads 1", "Namespace(loss=5)\nloss is 1\n" },
    { "loss", "several series", "Training\nloss is 1\nValidation\nloss is 2\n" },
    { "loss", "several series", "loss is 1 on the train set\nloss is 2 on the dev set\n" },
    { "loss", "part of the number", "loss = 0.81f0\nloss = 2.5f-5\n" },
    { "loss", "part of the number", "loss is 0,75\n" },
    { "loss", "part of the number", "loss is −0.75\n" },
    { "loss", "part of the number", "loss is 2.5 × 10^-5\n" },
    { "acc", "part of the number", "acc is 75/100\n" },
    { "time", "part of the number", "time is 900ms\ntime is 1.2s\n" },
    { "loss", "several series", "train loss is 1\nval loss is 2\n" },
    { "acc", "several series", "acc (top-1) is 1\nacc (top-5) is 2\n" },
    { "acc", "several series", "class 1 acc is 1\nclass 2 acc is 2\n" },
    { "acc", "several series", "name  acc\ncat  0.5\ndog  0.7\n" },
    { "val_loss", "other metrics", "train_loss is 1\nbest_val_loss is 1\n" },
    { "val_loss", "part of the name", "loss is 1\n" },
    { "loss", "no number", "loss improved, lr: 0.1\n" },
    { "auc", "no others", "a  auc\n1  0.5\nb  time\n2  30\n" },
    { "score", NULL, "winnow: score 7\nunderscore 8\n" },
    /* clang-format on */
};

static void suggests_tested_patterns(void **)
{
    size_t wrong = 0;
    for (size_t i = 0; i < ARRAY_LEN(pattern_cases); i++) {
        AUTO_JSON json_t *result = metric_advice(
            pattern_cases[i].metric, str_from(pattern_cases[i].output), "sweep: 1");
        const char *advice = json_text(result, "advice");
        const char *expected = pattern_cases[i].advice;
        bool right = expected == NULL ? result == NULL
                     : str_starts(str_from(expected), STR_LIT("reads "))
                         ? str_ends(str_from(advice), str_from(expected))
                         : strstr(advice, expected) != NULL;
        if (!right) {
            print_error("%s\n  expected %s, got %s\n", pattern_cases[i].output,
                        text_or(expected, "nothing"), advice);
            wrong++;
        }
    }
    assert_int_equal(wrong, 0);
}

/* Splices of the cases above, with random bytes, must not crash either reader. */
static void survives_any_output(void **)
{
    struct rng rng = rng_stream(1, 0, STR_LIT("checks"), RNG_STARTUP);
    AUTO_JSON json_t *given = json_real(0.037);
    for (int round = 0; round < 2000; round++) {
        AUTO_STRBUF struct strbuf text = STRBUF_INIT(4096);
        size_t base = rng_below(&rng, ARRAY_LEN(pattern_cases));
        for (int part = 0; part < 6; part++) {
            struct str from = str_from(
                part % 2 == 0
                    ? pattern_cases[base].output
                    : echo_cases[rng_below(&rng, ARRAY_LEN(echo_cases))].output);
            strbuf_add_str(&text, str_sub(from, rng_below(&rng, from.len), 60));
            strbuf_addc(&text, (char)rng_below(&rng, 256));
        }
        AUTO_DELIVERY struct delivery *delivery =
            delivery_create(STR_LIT(""), STR_LIT(""));
        delivery_expect(delivery, &(struct delivery_param){ "lr", given, NULL, NULL });
        delivery_read_output(delivery, strbuf_str(&text), true);
        delivery_read_file(delivery, "training_args.bin", strbuf_str(&text));
        AUTO_JSON json_t *advice =
            metric_advice(pattern_cases[base].metric, strbuf_str(&text), "sweep: 1");
        assert_true(str_is_utf8(str_from(json_text(advice, "advice"))));
    }
}

/* ---- identical results ---- */

/* Trials of a grid of x, which changes fastest, and y. */
struct grid {
    size_t len;
    double value, per_x, per_y; /* of the objective */
    const char *other;          /* a metric that differs in each trial; may be NULL */
    bool final;
};

static char *warning_for(struct grid grid)
{
    AUTO_JSON json_t *trials = json_array();
    for (size_t i = 0; i < grid.len; i++) {
        size_t x = i % 3;
        size_t y = i / 3;
        AUTO_FREE char *text = mem_printf(
            "{\"state\": \"finished\", \"params\": {\"x\": %zu, \"y\": %zu}, "
            "\"value\": %.17g,"
            " \"metrics\": {\"%s\": %zu}}",
            x, y, grid.value + grid.per_x * (double)x + grid.per_y * (double)y,
            text_or(grid.other, "x"), i);
        json_push(trials, parse(text));
    }
    return identical_warning(trials, "m", grid.final);
}

static void warns_of_identical_results(void **)
{
    static const struct {
        struct grid grid;
        const char *warning;
    } cases[] = {
        { { .len = 2, .value = 0.4173219 }, "" },
        { { .len = 3, .value = 0.4173219 }, "may not receive the parameters" },
        { { .len = 3, .value = 0.4173219, .other = "train_time" }, "may not receive" },
        { { .len = 7, .value = 0.1 }, "" },
        { { .len = 7, .value = 29.0 / 30 }, "" },
        { { .len = 8, .value = 0.1 }, "may not receive" },
        { { .len = 4, .value = 0.1, .final = true }, "may not receive" },
        { { .len = 11, .value = 0.1, .other = "loss", .final = true }, "" },
        { { .len = 12, .value = 0.1, .other = "loss" }, "too coarse" },
        { { .len = 9, .value = 0.4173219, .per_y = 0.01 }, "differ only in 'x' gave" },
        { { .len = 9, .value = 0.5, .per_y = 0.01 }, "" },
        { { .len = 9, .value = 0.4173219, .per_x = 0.25, .per_y = 0.25 }, "" },
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        AUTO_FREE char *warning = warning_for(cases[i].grid);
        if (cases[i].warning[0] == '\0') {
            assert_string_equal(text_or(warning, ""), "");
        } else {
            assert_non_null(strstr(text_or(warning, ""), cases[i].warning));
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = { TEST(judges_echoes),
                                        TEST(suggests_tested_patterns),
                                        TEST(survives_any_output),
                                        TEST(warns_of_identical_results) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
