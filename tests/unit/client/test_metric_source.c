/* SPDX-License-Identifier: Apache-2.0 */
/* test_metric_source.c – metrics are traced to their lines, and an objective that was
 * missed to the name that may be meant. */
#include "client/plan/plan.h"

#include "base/json_reader.h"
#include "tests/lib/test.h"

static void test_excerpt(void **)
{
    static const struct {
        const char *name, *line, *part;
    } cases[] = {
        { "val_loss", "8/8 ━━━ 0s - loss: 2 - val_loss: 1", "val_loss: 1" },
        { "valid_0-l2", "[10] valid_0's l2: 0.2", "l2: 0.2" },
        { "loss", "closs 1", "closs 1" },
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct str part = metric_source_excerpt(cases[i].name, str_from(cases[i].line));
        assert_true(str_eq_c(part, cases[i].part));
    }
}

static void test_alike(void **)
{
    AUTO_JSON json_t *names = json_object();
    json_put_bool(names, "loss", true);
    json_put_bool(names, "eval_loss", true);
    json_put_bool(names, "train_loss", true);
    json_put_bool(names, "Accuracy", true);
    assert_string_equal(metric_similar_name("val_loss", names), "eval_loss");
    assert_string_equal(metric_similar_name("acc", names), "Accuracy");
    assert_null(metric_similar_name("f1", names));
}

int main(void)
{
    const struct CMUnitTest tests[] = { TEST(test_excerpt), TEST(test_alike) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
