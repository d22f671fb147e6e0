/* SPDX-License-Identifier: Apache-2.0 */
/* test_alert_rule.c – which windows of a sequence raise an alert. */
#include "tests/lib/test.h"

#include "serving/monitor/internal.h"

#include "base/mem.h"

static json_t *reference_of(const char *id)
{
    return json_pack("{s:s, s:[{s:s}, {s:s}]}", "id", id, "columns", "name", "a",
                     "name", "b");
}

/* '.': no drift; 'd': drift; 'D': above twice the limit; '?': too few rows;
 * 'p': partly compared. */
static json_t *column_of(const char *name, char kind)
{
    const char *verdict = kind == '.' ? "no_drift" : "drift";
    verdict = kind == 'p' ? "partly_compared" : verdict;
    double gap = kind == 'D' ? 0.21 : 0.2;
    return json_pack("{s:s, s:s, s:f, s:f}", "name", name, "verdict",
                     kind == '?' ? "too_few_rows" : verdict, "gap",
                     kind == '.' ? 0.05 : gap, "limit", 0.1);
}

/* Advances the state, and returns how many columns raised an alert. */
static size_t step(char **state, const char *id, char a, char b)
{
    AUTO_JSON json_t *reference = reference_of(id);
    AUTO_JSON json_t *report = json_pack("{s:s, s:[o, o]}", "reference", id, "columns",
                                         column_of("b", b), column_of("a", a));
    AUTO_FREE char *before = mem_take(state);
    *state = alert_rule_step(before, reference, report);
    AUTO_JSON json_t *raised = alert_rule_raised(*state, reference, report);
    return json_array_size(raised);
}

static void expect(const char *a, const char *b, const char *alerts)
{
    AUTO_FREE char *state = mem_strdup("");
    AUTO_FREE char *found = mem_strdup(a);
    for (size_t i = 0; a[i] != '\0'; i++) {
        found[i] = (char)('0' + step(&state, "id", a[i], b[i]));
    }
    assert_string_equal(found, alerts);
}

static void one_alert_per_episode(void **)
{
    expect("d.d.d.", "......", "000000");
    expect("dddDDd", "......", "010000");
    expect("DDd.dd", "......", "100001");
    expect("DpD", "ppp", "101");
    expect("d.d.d.", ".d.d.d", "000000");
}

static void small_windows_change_nothing(void **)
{
    expect("d??d", "....", "0001");
    expect("D??D", "....", "1000");
    expect("?d?.", "????", "0000");
}

static void columns_of_one_change_share_an_alert(void **)
{
    expect("DDDD", "dddd", "2000");
    expect("DDDD", ".DDD", "1000");
    /* A column that always drifts must not hide the others. */
    expect("DDDDDDD", "..dd.DD", "1001010");
}

static void a_new_reference_starts_again(void **)
{
    AUTO_JSON json_t *first = reference_of("first");
    AUTO_JSON json_t *second = reference_of("second");
    AUTO_FREE char *state = mem_strdup("");
    assert_int_equal(step(&state, "first", 'D', 'd'), 2);
    assert_int_equal(alert_rule_count(state, first), 2);
    assert_int_equal(alert_rule_count(state, second), 0);
    assert_int_equal(step(&state, "second", 'd', '.'), 0);
    assert_int_equal(step(&state, "second", 'd', '.'), 1);
}

static void a_late_window_joins_the_episode_after_it(void **)
{
    AUTO_JSON json_t *reference = reference_of("id");
    char state[] = "id RR";
    alert_rule_withdraw(state, "other AA", reference);
    alert_rule_withdraw(state, "id pA", reference);
    assert_string_equal(state, "id RA");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(one_alert_per_episode), TEST(small_windows_change_nothing),
        TEST(columns_of_one_change_share_an_alert), TEST(a_new_reference_starts_again),
        TEST(a_late_window_joins_the_episode_after_it)
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
