/* SPDX-License-Identifier: Apache-2.0 */
/* test_resumed_steps.c – the steps that the parser gives the reports of two attempts.
 */
#include "metrics/metric_line.h"
#include "tests/lib/test.h"

#include <string.h>

#include "base/strbuf.h"

/* An attempt under the newest rules, which crashes after a pause. Appends its steps of
 * val_loss, with "?" if counted and "!" if it started over. Returns its saved state. */
static char *crashed_attempt(const char *saved, const char *text, struct strbuf *out)
{
    struct metric_rules *rules = NULL;
    struct err err = {};
    assert_ok(metric_rules_create(NULL, 0, &rules, &err), &err);
    struct metric_names *names = metric_names_create();
    struct metric_points points = {};
    struct str rest = str_from(text);
    struct str line;
    metric_names_want(names, "val_loss");
    if (saved != NULL) {
        metric_names_resume(names, str_from(saved));
    }
    while (str_split_next(&rest, '\n', &line)) {
        (str_chr(line, '\r') < line.len ? metric_drawing
                                        : metric_line)(rules, names, line, 0, &points);
    }
    metric_line_tick(names, 1500, &points);
    for (size_t i = 0; i < points.items.len; i++) {
        if (strcmp(points.items.ptr[i].name, "val_loss") == 0) {
            strbuf_addf(out, "%lld ", (long long)points.items.ptr[i].step);
        }
    }
    strbuf_adds(out, metric_names_counted(names, "val_loss") ? "?" : "");
    strbuf_adds(out, metric_names_started_over(names, "val_loss") ? "!" : "");
    char *state = metric_names_save(names, false);
    vec_fini(&points.items);
    metric_names_destroy(names);
    metric_rules_destroy(rules);
    return state != NULL ? state : mem_strdup("");
}

#define EPOCH(n) "Epoch: [" #n "] [9/9] lr: 0.1\n * val_loss: 0." #n "\n"

static void test_steps_across_a_crash(void **)
{
    static const struct {
        const char *first, *resumed, *steps;
    } cases[] = {
        { EPOCH(1) EPOCH(2), EPOCH(2) EPOCH(3), "1 2 2 3 " },
        { EPOCH(1) EPOCH(2), EPOCH(1) EPOCH(2), "1 2 1 2 !" },
        { EPOCH(1) EPOCH(2), EPOCH(1), "1 2 1 " },
        { EPOCH(0) EPOCH(1), EPOCH(0) EPOCH(2), "0 1 0 2 " },
        { "val_loss=1\nval_loss=2", "val_loss=1\nval_loss=2", "0 1 ?0 1 ?" },
        { "Epoch 3/9\nval_loss=1\n== EPOCH 4 ==\nbest epoch 1\nval_loss=2", "",
          "3 4 " },
        { "Epoch 1\nval_loss=1\nval_loss=2\nEpoch 2\nval_loss=3", "", "1 2 3 ?" },
        { "epoch: 30\nnum_epoch 30\nval_loss=1", "", "0 ?" },
        { "epoch=4 val_loss=1\r", "", "4 " },
        { "Epoch 3: 100%|#| 9/9 [00:01<00:00, 9it/s, val_loss=0.3]\r"
          "Epoch 3:   0%| | 0/9 [00:00<?, ?it/s, val_loss=0.3]\r",
          "", "3 " },
        { "{'eval_runtime': 1, 'val_loss': 0.3, 'epoch': 2.0}", "", "2 " },
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        AUTO_STRBUF struct strbuf out = STRBUF_INIT(4096);
        AUTO_FREE char *saved = crashed_attempt(NULL, cases[i].first, &out);
        mem_free(crashed_attempt(saved, cases[i].resumed, &out));
        assert_string_equal(strbuf_cstr(&out), cases[i].steps);
    }
}

#define TRAINER(n) "{'eval_runtime': 1, 'val_loss': 0." #n ", 'epoch': " #n ".0}\n"
#define TABLE      "***** eval metrics *****\n  epoch    =   3.0\n  val_loss =  0.9\n"

static void test_a_closing_value_continues_the_curve(void **)
{
    static const struct {
        const char *first, *resumed, *steps;
        bool loses_state;
    } cases[] = {
        { TRAINER(1) TRAINER(2) TRAINER(3) TABLE, "", "1 2 3 3 ?", false },
        { TRAINER(1) TRAINER(2), TRAINER(3) TABLE, "1 2 3 3 ?", false },
        { TRAINER(1) TRAINER(2), TRAINER(3) TABLE, "1 2 3 3 ?", true },
        { TRAINER(1) TRAINER(2) TRAINER(3), TABLE, "1 2 3 3 ?", true },
        { TRAINER(1), TABLE, "1 3 ?", false },
        { "step=100 val_loss=1\nval_loss=2\nval_loss=3", "", "100 100 101 ?", false },
        { "step=100 val_loss=1", "step=200 val_loss=2\nval_loss=3", "100 200 200 ?",
          true },
        { "step=100 val_loss=1", "Resuming at epoch 2\nval_loss=3", "100 100 ?",
          false },
        { EPOCH(1) EPOCH(2), "val_loss: 0.5", "1 2 3 ?", false },
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        AUTO_STRBUF struct strbuf out = STRBUF_INIT(4096);
        AUTO_FREE char *saved = crashed_attempt(NULL, cases[i].first, &out);
        mem_free(
            crashed_attempt(cases[i].loses_state ? "" : saved, cases[i].resumed, &out));
        assert_string_equal(strbuf_cstr(&out), cases[i].steps);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_steps_across_a_crash), TEST(test_a_closing_value_continues_the_curve)
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
