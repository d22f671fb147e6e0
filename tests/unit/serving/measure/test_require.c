/* SPDX-License-Identifier: Apache-2.0 */
/* test_require.c – requirements that hold and that do not, and what is wrong with
 * others. */
#include "tests/lib/test.h"

#include "serving/measure/measure.h"

#include <math.h>
#include <string.h>

static const struct metrics own = { .values = { 0.973, 0.97, 0.96, 0.1, NAN, NAN, NAN,
                                                0.9, 0.9, 0.9, 0.9, 360, 0 } };
static const struct metrics other = {
    .values = { 0.971, 0.98, 0.95, 0.2, NAN, NAN, NAN, 0.9, 0.9, NAN, 0.9, 360, 2 },
    .reasons = { [METRIC_ROC_AUC] = "it needs scores" }
};

static bool submit(const char *text)
{
    struct requirement *requirement = NULL;
    struct err err = {};
    bool found = false;
    assert_ok(requirement_parse(text, "champion", &requirement, &err), &err);
    assert_ok(requirement_holds(requirement, &own, &own, &other, &found, &err), &err);
    requirement_destroy(requirement);
    return found;
}

static void holds(void **)
{
    static const struct {
        const char *text;
        bool holds;
    } table[] = {
        { "accuracy > champion", true },
        { "accuracy > champion + 0.002", false }, /* equal, whatever doubles do */
        { "accuracy >= champion + 0.002", true },
        { "f1 > champion", true },
        { "f1 > champion.balanced_accuracy", false },
        { "log_loss <= champion / 2 and not champion.f1 > 1", true },
        { "rejected == 0 and champion.rejected > 0", true },
        { "champion.accuracy < champion.f1", false },
    };
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        if (submit(table[i].text) != table[i].holds) {
            fail_msg("%s", table[i].text);
        }
    }
}

static void waived(void **)
{
    static const struct {
        const char *text;
        bool holds;
    } table[] = {
        { "accuracy > champion + 1", true },
        { "not accuracy <= champion", true },
        { "f1 > champion.f1 and accuracy > 0.9", true },
        { "f1 > champion.f1 and accuracy > 0.99", false },
        { "not (f1 < champion.f1 or accuracy < 0.99)", false },
        { "f1 > champion.f1 or accuracy > 0.99", true },
    };
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        struct requirement *requirement = NULL;
        struct err err = {};
        bool found = false;
        assert_int_equal(
            requirement_parse(table[i].text, "champion", &requirement, &err), ERR_OK);
        assert_int_equal(requirement_holds(requirement, &own, &own, NULL, &found, &err),
                         ERR_OK);
        if (found != table[i].holds || !requirement_compares(requirement)) {
            fail_msg("%s", table[i].text);
        }
        requirement_destroy(requirement);
    }
}

static void check_refused(const char *text, const char *name, const char *says)
{
    struct requirement *requirement = NULL;
    struct err err = {};
    assert_code(requirement_parse(text, name, &requirement, &err), ERR_INVALID);
    if (strstr(err.msg, says) == NULL) {
        fail_msg("%s: %s", text, err.msg);
    }
}

static void wrong(void **)
{
    static const struct {
        const char *text, *other, *says;
    } table[] = {
        { "acuracy > 0.9", NULL, "did you mean 'accuracy'?" },
        { "accuracy > champion", NULL, "unknown" },
        { "accuracy", NULL, "true or false" },
        { "accuracy > champion and f1 > champion", "champion", "names several" },
        { "champion > 0.9", "champion", "names none" },
        { "accuracy >", NULL, "ends where" },
    };
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        check_refused(table[i].text, table[i].other, table[i].says);
    }
}

static void absent_metric(void **)
{
    struct requirement *requirement = NULL;
    struct err err = {};
    bool found = false;
    assert_ok(requirement_parse("rmse<3", NULL, &requirement, &err), &err);
    assert_true(requirement_names(requirement, METRIC_RMSE));
    assert_false(requirement_names(requirement, METRIC_MAE));
    assert_code(requirement_holds(requirement, &own, &own, NULL, &found, &err),
                ERR_INVALID);
    assert_string_equal(err.msg, "cannot evaluate 'rmse < 3': rmse was not measured");
    requirement_destroy(requirement);
    assert_ok(requirement_parse("roc_auc > best", "best", &requirement, &err), &err);
    assert_code(requirement_holds(requirement, &own, &own, &other, &found, &err),
                ERR_INVALID);
    assert_string_equal(err.msg,
                        "cannot evaluate 'roc_auc > best': best.roc_auc was not "
                        "measured: it needs scores");
    requirement_destroy(requirement);
}

int main(void)
{
    const struct CMUnitTest tests[] = { TEST(holds), TEST(waived), TEST(wrong),
                                        TEST(absent_metric) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
