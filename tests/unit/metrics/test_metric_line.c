/* SPDX-License-Identifier: Apache-2.0 */
/* test_metric_line.c – the grammar of metric lines, as a table. */
#include "core/spec/sweep_spec.h"
#include "metrics/metric_line.h"
#include "tests/lib/test.h"

#include "base/limits.h"
#include "base/strbuf.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

static struct metric_rules *rules_of(const struct metric_source *sources, size_t len)
{
    struct metric_rules *rules = NULL;
    struct err err = {};
    assert_ok(metric_rules_create(sources, len, &rules, &err), &err);
    return rules;
}

/* "name@step=value …" of the points of a text whose lines are given one by one;
 * `wanted` is named by the sweep file, or NULL. */
static void points_wanted(const struct metric_rules *rules,
                          const char *wanted,
                          const char *text,
                          struct strbuf *out)
{
    struct metric_names *names = metric_names_create();
    metric_names_want(names, wanted);
    struct metric_points points = {};
    struct str rest = str_from(text);
    struct str line;
    while (str_split_next(&rest, '\n', &line)) {
        metric_line(rules, names, line, 77, &points);
    }
    metric_line_end(rules, names, 77, &points);
    for (size_t i = 0; i < points.items.len; i++) {
        const struct agent_point *point = &points.items.ptr[i];
        char number[NUM_TEXT_SIZE];
        num_format_f64(point->value, number);
        assert_int_equal(point->time_ms, 77);
        strbuf_addf(out, "%s%s#%lld=%s", i > 0 ? " " : "", point->name,
                    (long long)point->step, number);
    }
    vec_fini(&points.items);
    metric_names_destroy(names);
}

static void
points_text(const struct metric_rules *rules, const char *text, struct strbuf *out)
{
    points_wanted(rules, NULL, text, out);
}

struct line_case {
    const char *text;
    const char *points;
};

static void
check_cases(const struct metric_rules *rules, const struct line_case *cases, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        AUTO_STRBUF struct strbuf out = STRBUF_INIT(4096);
        points_text(rules, cases[i].text, &out);
        if (strcmp(strbuf_cstr(&out), cases[i].points) != 0) {
            fail_msg("'%s': got '%s', expected '%s'", cases[i].text, strbuf_cstr(&out),
                     cases[i].points);
        }
    }
}

static void test_tokens(void **)
{
    static const struct line_case cases[] = {
        { "", "" },
        { "nothing to see here", "" },
        { "loss=0.5", "loss#0=0.5" },
        { "loss: 0.5", "loss#0=0.5" },
        { "loss:\t0.5", "loss#0=0.5" },
        { "loss:0.5", "loss#0=0.5" },
        { "loss =0.5", "loss#0=0.5" },
        { "loss= 0.5", "loss#0=0.5" },
        { "  val/acc=95% done", "val/acc#0=95" },
        { "a=1,b=2 c: 3", "a#0=1 b#0=2 c#0=3" },
        { "a=1 b: 2, c=3", "a#0=1 b#0=2 c#0=3" },
        { "a=1\na=2\na=3", "a#0=1 a#1=2 a#2=3" },
        { "\xe5\x87\x86=1 f\xc3\xbcr: 2", "\xe5\x87\x86#0=1 f\xc3\xbcr#0=2" },
        { "\xe2\x94\x82loss=1 \xef\xbc\x8c=2 \xff=3",
          "loss#0=1" }, /* marks, no UTF-8 */
        { "step=7 loss=0.5", "loss#7=0.5" },
        { "loss=0.5 step=7", "loss#7=0.5" },
        { "Epoch: 3 loss: 0.25 acc: 0.5", "loss#3=0.25 acc#3=0.5" },
        { "epoch=2 step=40 loss=1", "loss#40=1" },
        { "iter: 4 x=1\niteration: 5 x=1\nround=6 x=1", "x#4=1 x#5=1 x#6=1" },
        { "step=2 x=1\nx=5", "x#2=1 x#2=5" },
        { "step=7", "" },
        { "global_step=40 x=1\nglobal_step=80 x=2",
          "global_step#40=40 x#40=1 global_step#80=80 x#80=2" },
        { "epoch=2 global_step=40", "global_step#2=40" },
        { "epoch=0.5 loss=1", "epoch#0=0.5 loss#0=1" },
        { "loss=nan", "loss#0=NaN" },
        { "loss=-inf gain=Infinity", "loss#0=-Infinity gain#0=Infinity" },
        { "x=1e-3 y=-2.5E+4 z=.5 w=5.", "x#0=0.001 y#0=-25000 z#0=0.5 w#0=5" },
        { "x=1e999", "" },
        { "x=0x10", "" },
        { "x=1abc", "" },
        { "x=1)", "x#0=1" },
        { "(x=1", "x#0=1" },
        { "at 12:30:05: 7 files", "" },
        { "time: 12:30:05", "" },
        { "1x=5", "" },
        { "a.b-c/d_e=5", "a.b-c/d_e#0=5" },
        { "=5 : 5 = :", "" },
        { "a==5", "" },
        { "P @10: 1\nP @20: 2\nP @10: 3", "P @10#0=1 P @20#0=2 P @10#1=3" },
        { "ask @bob: 1\n @10: 2", "" },
        { "Mean rank: 4\nMean reciprocal rank: 0.5",
          "Mean rank#0=4 Mean reciprocal rank#0=0.5" },
        { "a=b=5", "" },
        { "x=1\rx=2\rx=3", "x#0=1 x#1=2 x#2=3" },
        { "x=1 epoch=0.5\nx=2 epoch=1\nx=3 epoch=1.5",
          "x#0=1 epoch#0=0.5 x#1=2 epoch#1=1 x#2=3 epoch#2=1.5" },
        { "epoch=1 step=1 x=1\nepoch=1 step=2 x=2\nepoch=2 step=1 x=3\nepoch=3 step=1 "
          "x=4",
          "x#1=1 x#2=2 x#3=3 x#4=4" },
        { "epoch=1 step=0 x=1\nEpoch 1 Step 1: x=2\nEpoch 2 Step 0: x=3",
          "x#0=1 x#1=2 x#2=3" },
        { "epoch=1 step=9 x=1\nepoch=2 step=10 x=2", "x#9=1 x#10=2" },
        { "x=1\r", "x#0=1" },
        { "x=1 1s\rx=1 2s\rx=2 3s", "x#0=1 x#1=2" },
        { "step=1 x=1 y=1\rstep=1 x=2 y=2\rstep=2 x=3\nx=4",
          "x#1=2 y#1=2 x#2=3 x#2=4" },
        { "http://host:8080/x=1", "" },
        { "loss: ", "" },
        { "loss:", "" },
        { "loss=", "" },
    };
    struct metric_rules *rules = rules_of(NULL, 0);
    check_cases(rules, cases, ARRAY_LEN(cases));
    metric_rules_destroy(rules);
}

/* As people and frameworks print them. */
static void test_names(void **)
{
    static const struct line_case cases[] = {
        { "accuracy = 0.95 | loss : 0.5", "accuracy#0=0.95 loss#0=0.5" },
        { "INFO:root:loss=0.2", "loss#0=0.2" },
        { "INFO:root:val_loss:0.2 [rank0]: acc: 1", "val_loss#0=0.2 acc#0=1" },
        { "For debugging consider passing CUDA_LAUNCH_BLOCKING=1", "" },
        { "12:30:01 epoch:2 val_loss:0.25", "val_loss#2=0.25" },
        { "train.py:42 localhost:8080 cuda:0 main:main:7 http://host:80 v='cuda:1'",
          "" },
        { "{'epoch': 3, 'phase': 'val', 'val_loss': 0.25}", "val_loss#3=0.25" },
        { "done {'eval loss': '0.652', 'n': [1, 2], 'x': [3]}",
          "eval loss#0=0.652 x#0=3" },
        { "  \"mAP50-95(B)\": 0.5,", "mAP50-95(B)#0=0.5" },
        { "metrics/mAP50-95(B)=0.5 Accuracy (%): 93 P@1: 0.6",
          "metrics/mAP50-95(B)#0=0.5 Accuracy#0=93 P@1#0=0.6" },
        { "loss: tensor(0.25, device='cuda:0', grad_fn=<F>) acc: np.float64(0.5)",
          "loss#0=0.25 acc#0=0.5" },
        { "| epoch   3 | 200/ 298 batches | loss  0.31 | ppl  1.36 |",
          "loss#3=0.31 ppl#3=1.36" },
        { "| layer 1 | of many |", "" },
        { "[Epoch 5] loss: 0.31", "loss#5=0.31" },
        { "Epoch 10/30: loss=0.4\nEpoch [2/9], Step [1,100/1,600], Loss: 1",
          "loss#10=0.4 Loss#1100=1" },
        { "Epoch 1/2:  25%|##  | 1/4 [00:00<00:00, 9.17it/s, loss=0.714]",
          "loss#1=0.714" },
        { "Train Loss: 0.41, Val Loss: 0.52", "Train Loss#0=0.41 Val Loss#0=0.52" },
        { "Epoch 1, mean  train loss: 1, mean val loss: 2, loss: 3",
          "train loss#1=1 val loss#1=2 loss#1=3" },
        { "x: 1 x: 2", "x#0=1 x#1=2" },
        { "sizes: 240, 240, 240\nloss: 1, 2, acc: 3", "loss#0=1 acc#0=3" },
        { "Test set: Average loss: 0.05, Accuracy: 98/100 (98%)",
          "Average loss#0=0.05 Accuracy#0=98" },
        { "loss: 1\nMean loss: 2\nBest val acc: 3",
          "loss#0=1 Mean loss#0=2 Best val acc#0=3" },
        { "Accuracy of the net on 100 test images: 55 %, loss: 1",
          "Accuracy#0=55 loss#0=1" },
        { "Epoch 3 train loss 0.5 val loss 0.75\nretry 3\nlayer 3 of 7",
          "train loss#3=0.5 val loss#3=0.75" },
        { "epoch  train_loss  f1\n0  0.5  0.25\n1  0.25  0.5\ndone",
          "train_loss#0=0.5 f1#0=0.25 train_loss#1=0.25 f1#1=0.5" },
        { "Min  Max\n0.5  0.75", "" },
        { "step 250: train loss 1.5, val loss 1.25\niter 9: loss 3, time 12.5ms, mfu "
          "5%",
          "train loss#250=1.5 val loss#250=1.25 loss#9=3 time#9=12.5 mfu#9=5" },
        { "Epoch: [3][ 10/391]\tLoss 1.5e+00 (1.25e+00)\tAcc@1  56.25 ( 50.12)",
          "Loss#3=1.25 Acc@1#3=50.12" },
        { "the score is: 0.5", "score#0=0.5" },
        { "{\"epoch\": \"2\", \"loss\": \"0.5\", \"at\": \"12:30\"}", "loss#2=0.5" },
        { "Train: loss=1 acc=2 | Val: loss=3 acc=4",
          "Train loss#0=1 Train acc#0=2 Val loss#0=3 Val acc#0=4" },
        { "loss\xef\xbc\x9a"
          "0.5 acc \xef\xbc\x9a 1",
          "loss#0=0.5 acc#0=1" }, /* wide colons */
        { "\xe5\x87\x86\xe7\xa1\xae: 0.93", "\xe5\x87\x86\xe7\xa1\xae#0=0.93" },
    };
    struct metric_rules *rules = rules_of(NULL, 0);
    check_cases(rules, cases, ARRAY_LEN(cases));
    metric_rules_destroy(rules);
}

static void test_a_step_between_name_and_value(void **)
{
    static const struct line_case cases[] = {
        { "Valid MRR at step 75: 0.31\nValid MRR at step 150: 0.4",
          "Valid MRR#75=0.31 Valid MRR#150=0.4" },
        { "2026-01-02 10:11:12,345 INFO     Valid HITS@1 at step 5: 2",
          "Valid HITS@1#5=2" },
        { "loss at epoch 3: 0.5, acc: 0.9", "loss#3=0.5 acc#3=0.9" },
        { "loss after epoch 3/10 = 0.5", "loss#3=0.5" },
        { "Average loss at step 1,000: 4.5", "Average loss#1000=4.5" },
        { "loss at the end of Epoch [12]:0.5", "loss#12=0.5" },
        { "Accuracy of the network at step 75: 31 %", "Accuracy#75=31" },
        { "Epoch 7: best acc at epoch 3: 0.9", "best acc#7=0.9" },
        { "RMSE for fold 2: 0.5", "RMSE#0=0.5" },
        { "best epoch at step 75: 3", "" },
        { "step 75: 0.31\nAt step 75: 0.31\nEnd of epoch 3: 0.5", "" },
        { "Saving at step 75: model.pt", "" },
        { "Results at epoch 3: loss=0.5", "loss#3=0.5" },
    };
    struct metric_rules *rules = rules_of(NULL, 0);
    check_cases(rules, cases, ARRAY_LEN(cases));
    metric_rules_destroy(rules);
}

/* What the sweep file calls a metric is found whatever joins its words. */
static void test_wanted_names(void **)
{
    static const struct {
        const char *wanted, *text, *points;
    } cases[] = {
        { "val_loss", "Train Loss: 1, Val. Loss: 2", "Train Loss#0=1 val_loss#0=2" },
        { "Val Loss", "val_loss=2 loss=1", "Val Loss#0=2 loss#0=1" },
        { "val_acc", "train loss=1 acc=2 val loss=3 acc=4",
          "train loss#0=1 train acc#0=2 val loss#0=3 val_acc#0=4" },
        { "val_loss", "Val: loss=3", "val_loss#0=3" },
        { "val loss", "Val Loss: 2", "val loss#0=2" },
        { "Mean RMSE", "Fold 1 RMSE: 3\nMean RMSE: 2", "RMSE#0=3 Mean RMSE#0=2" },
        { "val_loss", "{\"val/loss\": 1, \"val_loss\": 2}",
          "val/loss#0=1 val_loss#0=2" },
        { "loss", "Loss: 1\nloss: 2", "Loss#0=1 loss#0=2" },
        { "loss", "Epoch 3 Loss: 1\nLoss: 2", "Loss#3=1 Loss#3=2 loss#3=1 loss#3=2" },
        { "loss", "Train loss: 1\nVal loss: 2\nTrain loss: 3\nVal loss: 4",
          "loss#0=1 loss#1=2 Train loss#0=3 loss#2=4" },
        { "rmse", "Fold 1 rmse: 3\nFold 2 rmse: 5\nMean rmse: 4",
          "rmse#0=3 rmse#1=5 rmse#2=4" },
        { "loss", "Mean loss: 1\nloss: 2\nMean loss: 3",
          "loss#0=1 loss#1=2 Mean loss#0=3" },
        { "accuracy", "Test Accuracy: 1", "accuracy#0=1" },
        { "score", "the score 7 of all\nscore 0.96\nfinal score is 5%",
          "score#0=0.96 final score#0=5" },
        { "RMSE", "      RMSE         sd \n0.30385166 0.02404382 ",
          "RMSE#0=0.30385166 sd#0=0.02404382" },
        { "RMSE", "  fold RMSE\n1 1 0.5\n2 2 0.25\n\n3 3 9",
          "fold#0=1 RMSE#0=0.5 fold#1=2 RMSE#1=0.25" },
        { "loss", "loss=0.5 n=2,345\nloss=1,234", "loss#0=0.5 n#0=2345 loss#1=1234" },
        { "loss", "loss=5 n=2,345\nloss=1,234", "loss#0=5 loss#1=NaN" },
        { "loss", "interval_loss=1 Train Loss: 2, Val Loss: 3",
          "interval_loss#0=1 Train Loss#0=2 Val Loss#0=3" },
    };
    struct metric_rules *rules = rules_of(NULL, 0);
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        AUTO_STRBUF struct strbuf out = STRBUF_INIT(4096);
        points_wanted(rules, cases[i].wanted, cases[i].text, &out);
        assert_string_equal(strbuf_cstr(&out), cases[i].points);
    }
    metric_rules_destroy(rules);
}

/* A number is read in whole or not at all. */
static void test_numbers(void **)
{
    static const struct line_case cases[] = {
        { "loss=0,75", "loss#0=0.75" },
        { "loss=-1,5e-3 x=12,3456", "loss#0=-0.0015 x#0=12.3456" },
        { "a=1,234.5 b=1.234,5 c=1,234,567 d=1.234.567 e=12,345.67",
          "a#0=1234.5 b#0=1234.5 c#0=1234567 d#0=1234567 e#0=12345.67" },
        { "loss=1,234", "" },
        { "a=0,5 b=1.234 c=0.25", "a#0=0.5 b#0=1234 c#0=0.25" },
        { "loss=1,234\nloss=0,987\nloss=1,234", "loss#0=0.987 loss#1=1.234" },
        { "x=0.5 n=1,234", "x#0=0.5 n#0=1234" },
        { "step: 1,500 loss: 0.5", "loss#1500=0.5" },
        { "betas=0.9,0.999 x=1,y=2", "betas#0=0.9 x#0=1 y#0=2" },
        { "v=1.2.3 d=2026-12-23 d=23/12/2026 t=12:30 x=1_00 y=1'0000", "" },
        { "a=1 234 567,5 b=5 100,000 c=0.5 123,4 d=1234 123,4",
          "a#0=1234567.5 b#0=5 c#0=0.5 d#0=1234" },
        { "a=12 345,67 b=1'234.5 c=1_000_000 d=3 123.4",
          "a#0=12345.67 b#0=1234.5 c#0=1000000 d#0=3" },
        { "x=1\xc2\xa0"
          "234,5 y=1\xe2\x80\xaf"
          "234",
          "x#0=1234.5 y#0=1234" },
        { "shape=3,4,5 x=12,34.5 commit=5e3a1b9 id=12ab", "" },
        { "acc=93% t=0.5s u=35.2ms/step m=1.5GiB r=25.3it/s",
          "acc#0=93 t#0=0.5 u#0=35.2 m#0=1.5 r#0=25.3" },
        { "n=1.5k p=2M", "" }, /* not 1.5 */
        { "right: 97/128 (76%), x=1+0.5 y=2+/-0.1 z=0.5.",
          "right#0=97 x#0=1 y#0=2 z#0=0.5" },
        { "artifacts:  40%|####      | 2/5", "" },
        { "acc: 93%| loss: 0.5]", "acc#0=93 loss#0=0.5" },
    };
    struct metric_rules *rules = rules_of(NULL, 0);
    check_cases(rules, cases, ARRAY_LEN(cases));
    metric_rules_destroy(rules);
}

static void test_an_unclear_number_is_told_once(void **)
{
    struct metric_rules *rules = rules_of(NULL, 0);
    struct metric_names *names = metric_names_create();
    struct metric_points points = {};
    metric_line(rules, names, STR_LIT("loss=1,234 x=5,678"), 0, &points);
    assert_int_equal(points.items.len, 0);
    AUTO_FREE char *remark = metric_names_take_remark(names);
    assert_non_null(strstr(remark, "'1,234' is not read"));
    metric_line(rules, names, STR_LIT("loss=1,234"), 0, &points);
    assert_null(metric_names_take_remark(names));
    metric_names_destroy(names);
    metric_rules_destroy(rules);
}

static void test_json_lines(void **)
{
    static const struct line_case cases[] = {
        { "{\"loss\": 0.5}", "loss#0=0.5" },
        { "  {\"loss\":0.5,\"acc\":1}  ", "loss#0=0.5 acc#0=1" },
        { "{\"step\": 3, \"loss\": 1}", "loss#3=1" },
        { "{\"loss\": 1, \"epoch\": 4}", "loss#4=1" },
        { "{\"loss\": NaN, \"x\": Infinity}", "loss#0=NaN x#0=Infinity" },
        { "{\"s\": \"a\\\"=1\", \"t\": true, \"n\": null, \"x\": 2}", "x#0=2" },
        { "{\"o\": {\"y\": [1, \"}\"]}, \"x\": 2}", "x#0=2" },
        { "{}", "" },
        { "{\"x\": 2", "x#0=2" },
        { "{\"x\": 2,}", "x#0=2" },
        { "{\"x\"}", "" },
        { "{\"x\": word}", "" },
        { "{\"x\\u0041\": 1}", "xA#0=1" }, /* as Python writes other scripts */
        { "{\"\\u51c6\": 1, \"mAP50(B)\": 2}", "\xe5\x87\x86#0=1 mAP50(B)#0=2" },
        { "{\"a\\nb\": 1, \"\\x\": 2}", "" },
        { "{\"x", "" },
        { "{\"x\\", "" },
        { "{loss=3}", "loss#0=3" },
    };
    struct metric_rules *rules = rules_of(NULL, 0);
    check_cases(rules, cases, ARRAY_LEN(cases));
    metric_rules_destroy(rules);
}

/* Drawings of one line, each ended by a carriage return; then its end. */
static void test_a_bar_is_read_as_it_is_drawn(void **)
{
    struct metric_rules *rules = rules_of(NULL, 0);
    struct metric_names *names = metric_names_create();
    struct metric_points points = {};
    metric_drawing(rules, names, STR_LIT("epoch=1 loss=9"), 0, &points);
    metric_drawing(rules, names, STR_LIT("epoch=1 loss=8\repoch=1 loss=7"), 5, &points);
    assert_int_equal(points.items.len, 0); /* a better one may follow */
    metric_drawing(rules, names, STR_LIT("epoch=2 loss=6"), 10, &points);
    assert_int_equal(points.items.len, 1);
    assert_true(points.items.ptr[0].value == 7 && points.items.ptr[0].step == 1);
    metric_drawing(rules, names, STR_LIT("epoch=2 loss=5"), 5000, &points);
    assert_int_equal(points.items.len, 2); /* a long epoch is seen now and then */
    metric_line(rules, names, STR_LIT(""), 5001, &points);
    assert_int_equal(points.items.len, 3);
    assert_true(points.items.ptr[2].value == 5 && points.items.ptr[2].step == 2);
    vec_fini(&points.items);
    metric_names_destroy(names);
    metric_rules_destroy(rules);
}

static void test_patterns(void **)
{
    struct metric_source sources[] = {
        { METRIC_PATTERN,
          (char[]){ "Accuracy = (?<accuracy>[0-9.]+)%(?: at (?<step>\\d+))?" }, 0.01 }
    };
    static const struct line_case cases[] = {
        { "Cross Validation Accuracy = 50%", "accuracy#0=0.5" },
        { "Accuracy = 25% at 9", "accuracy#9=0.25" },
        { "Accuracy = 25% at 9 Accuracy = 75%", "accuracy#9=0.25 accuracy#9=0.75" },
        { "loss=3", "" },
        { "Accuracy = 1.2.3%", "" },
    };
    struct metric_rules *rules = rules_of(sources, 1);
    check_cases(rules, cases, ARRAY_LEN(cases));
    metric_rules_destroy(rules);
}

static void test_preset(void **)
{
    struct metric_source sources[] = { { METRIC_PRESET, (char[]){ "xgboost" }, 1 } };
    static const struct line_case cases[] = {
        { "[04:40:01] [17]\tval-merror:0.5\tval-mlogloss:1.25",
          "val-merror#17=0.5 val-mlogloss#17=1.25" },
        { "[04:40:01] INFO: nothing", "" },
    };
    struct metric_rules *rules = rules_of(sources, 1);
    check_cases(rules, cases, ARRAY_LEN(cases));
    metric_rules_destroy(rules);
}

static void test_first_source_wins_a_name(void **)
{
    struct metric_source sources[] = {
        { METRIC_OUTPUT, NULL, 1 },
        { METRIC_PATTERN, (char[]){ "loss=(?<loss>\\d+) (?<rest>\\d+)" }, 10 }
    };
    static const struct line_case cases[] = {
        { "loss=3 4", "loss#0=3 rest#0=40" },
    };
    struct metric_rules *rules = rules_of(sources, 2);
    check_cases(rules, cases, ARRAY_LEN(cases));
    metric_rules_destroy(rules);
}

static void test_bad_rules_are_errors(void **)
{
    struct metric_source bad[] = { { METRIC_PATTERN, (char[]){ "(?<x>[0-9]+" }, 1 },
                                   { METRIC_PRESET, (char[]){ "nope" }, 1 } };
    struct metric_rules *rules = NULL;
    struct err err = {};
    assert_code(metric_rules_create(&bad[0], 1, &rules, &err), ERR_INVALID);
    assert_code(metric_rules_create(&bad[1], 1, &rules, &err), ERR_NOTFOUND);
    assert_string_equal(err.msg, "no metric preset 'nope'");
    assert_null(rules);
}

static void test_names_are_limited_and_the_rest_counted(void **)
{
    struct metric_rules *rules = rules_of(NULL, 0);
    struct metric_names *names = metric_names_create();
    struct metric_points points = {};
    for (int round = 0; round < 2; round++) {
        for (int i = 0; i < METRIC_NAMES_PER_ATTEMPT_MAX + 5; i++) {
            char line[32];
            int n = snprintf(line, sizeof line, "m%d=1", i);
            metric_line(rules, names, str_from_n(line, (size_t)n), 0, &points);
        }
    }
    assert_int_equal(points.items.len, 2 * METRIC_NAMES_PER_ATTEMPT_MAX);
    assert_int_equal(metric_names_refused(names), 5);
    struct agent_point point = {};
    /* What the program names itself has room of its own. */
    assert_true(metric_names_point(names, STR_LIT("new"), NULL, &point));
    assert_true(metric_names_point(names, STR_LIT("m3"), NULL, &point));
    assert_int_equal(point.step, 2);
    int64_t step = -4;
    assert_true(metric_names_point(names, STR_LIT("m3"), &step, &point));
    assert_int_equal(point.step, -4);
    size_t given = 1;
    for (char name[32]; given < (size_t)2 * METRIC_NAMES_LOGGED_MAX; given++) {
        int n = snprintf(name, sizeof name, "given%zu", given);
        if (!metric_names_has_room(names, str_from_n(name, (size_t)n))) {
            break;
        }
    }
    assert_int_equal(given, METRIC_NAMES_LOGGED_MAX);
    vec_fini(&points.items);
    metric_names_destroy(names);
    metric_rules_destroy(rules);
}

static void test_names_of_the_sweep_file_have_room(void **)
{
    struct metric_source sources[] = { { METRIC_OUTPUT, NULL, 1 },
                                       { METRIC_PATTERN,
                                         (char[]){ "best (?<best>\\d+)" }, 1 } };
    struct metric_rules *rules = rules_of(sources, 2);
    struct metric_names *names = metric_names_create();
    metric_names_want(names, "loss");
    metric_names_want_groups(names, rules);
    struct metric_points points = {};
    for (int i = 0; i < METRIC_NAMES_PER_ATTEMPT_MAX; i++) {
        char line[32];
        int n = snprintf(line, sizeof line, "m%d=1", i);
        metric_line(rules, names, str_from_n(line, (size_t)n), 0, &points);
    }
    vec_reset(&points.items);
    metric_line(rules, names, STR_LIT("one=0.5"), 0, &points);
    assert_int_equal(points.items.len, 0);
    metric_line(rules, names, STR_LIT("loss=0.5 best 3"), 5000, &points);
    assert_int_equal(points.items.len, 2);
    vec_fini(&points.items);
    metric_names_destroy(names);
    metric_rules_destroy(rules);
}

static void test_valid_names(void **)
{
    assert_true(metric_name_is_valid(STR_LIT("val/ndcg@5 x")));
    assert_false(metric_name_is_valid(STR_LIT("")));
    assert_false(metric_name_is_valid(STR_LIT("a\nb")));
    assert_false(metric_name_is_valid(STR_LIT("\xff")));
    assert_true(metric_name_is_valid(STR_LIT("\xe5\x87\x86")));
    char longest[METRIC_NAME_CHARS_MAX + 1];
    memset(longest, 'a', sizeof longest);
    assert_true(metric_name_is_valid(str_from_n(longest, METRIC_NAME_CHARS_MAX)));
    assert_false(metric_name_is_valid(str_from_n(longest, sizeof longest)));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_tokens),
        TEST(test_names),
        TEST(test_a_step_between_name_and_value),
        TEST(test_wanted_names),
        TEST(test_numbers),
        TEST(test_an_unclear_number_is_told_once),
        TEST(test_json_lines),
        TEST(test_a_bar_is_read_as_it_is_drawn),
        TEST(test_patterns),
        TEST(test_preset),
        TEST(test_first_source_wins_a_name),
        TEST(test_bad_rules_are_errors),
        TEST(test_names_are_limited_and_the_rest_counted),
        TEST(test_names_of_the_sweep_file_have_room),
        TEST(test_valid_names),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
