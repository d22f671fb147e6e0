/* SPDX-License-Identifier: Apache-2.0 */
/* test_computed.c – computed parameters, and the operators %, // and **. */
#include "core/spec/space_map.h"

#include "tests/lib/test.h"
#include "tests/unit/core/spec_rig.h"

#define OPERANDS "  n: {int: [-9, 9]}\n  f: {float: [0, 1]}\n"

static void assert_point(const struct space *space, const double *x, const char *json)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(ERR_MSG_SIZE);
    space_print_json(space, x, &text);
    assert_string_equal(strbuf_cstr(&text), json);
}

/* The results are Python's, with exact decimals; but // always gives an integer. */
static void values_have_their_types(void **)
{
    static const char *const cases[][2] = {
        { "2 * n", "14" },
        { "2.0 * n", "14.0" },
        { "n / 7", "1.0" },
        { "-n // 2", "-4" },
        { "-n % 3", "2" },
        { "n % -3", "-2" },
        { "2 ** n", "128" },
        { "2 ** -n", "0.0078125" },
        { "-2 ** 2", "-4" },
        { "2 ** 3 ** 2", "512" },
        { "2 * 3 ** 2 % 5", "3" },
        { "49 ** 0.5", "7.0" },
        { "0.1 ** 3", "0.001" },
        { "f * 3", "0.9" },
        { "f // 0.1", "3" },
        { "f % 0.1", "0.0" },
        { "f % 0.25", "0.05" },
        { "0 ** 0", "1" },
        { "3 ** 33", "5559060566555523" },
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        AUTO_FREE char *space = mem_printf("  c: {value: %s}\n" OPERANDS, cases[i][0]);
        AUTO_FREE char *json = mem_printf("{\"n\":7,\"f\":0.3,\"c\":%s}", cases[i][1]);
        AUTO_SWEEP_SPEC struct sweep_spec *spec = spec_rig_space(space, "");
        AUTO_STRBUF struct strbuf printed = STRBUF_INIT(YAML_BYTES_MAX);
        assert_int_equal(spec->space->len, 2);
        assert_point(spec->space, (double[]){ 7, 0.3 }, json);
        sweep_spec_print_space(spec, &printed);
        AUTO_SWEEP_SPEC struct sweep_spec *again =
            spec_rig_space(strbuf_cstr(&printed) + strlen("space:\n"), "");
        assert_point(again->space, (double[]){ 7, 0.3 }, json);
    }
}

static void expressions_name_computed_ones(void **)
{
    AUTO_SWEEP_SPEC struct sweep_spec *spec =
        spec_rig_space("  b: {value: a + 1}\n  a: {value: 2 * n, when: k == 'on'}\n  "
                       "n: {int: [0, 9]}\n"
                       "  k: ['on', 'off']\n  z: {int: [0, 9], when: b > 5}\n",
                       "forbid: [b % 3 == 0]\n");
    double active[] = { 3, 0, 1 };
    double inactive[] = { 4, 1, 1 };
    space_prune(spec->space, active);
    space_prune(spec->space, inactive);
    assert_point(spec->space, active, "{\"n\":3,\"k\":\"on\",\"z\":1,\"b\":7,\"a\":6}");
    assert_point(spec->space, inactive, "{\"n\":4,\"k\":\"off\"}");
    assert_non_null(
        space_condition(spec->space, (size_t)space_find_all(spec->space, "b")));
    assert_false(space_is_forbidden(spec->space, active));
    assert_false(space_is_forbidden(spec->space, inactive));
    assert_true(space_is_forbidden(spec->space, (double[]){ 4, 0, 1 }));
}

static void edits_keep_trials_with_the_same_value(void **)
{
    AUTO_SWEEP_SPEC struct sweep_spec *twice =
        spec_rig_space(OPERANDS "  c: {value: 2 * n}\n", "");
    AUTO_SWEEP_SPEC struct sweep_spec *square =
        spec_rig_space(OPERANDS "  c: {value: n ** 2}\n", "");
    AUTO_SWEEP_SPEC struct sweep_spec *searched =
        spec_rig_space(OPERANDS "  c: {int: [0, 9]}\n", "");
    assert_false(space_same_points(twice->space, square->space));
    assert_true(space_allows_point(twice->space, square->space, (double[]){ 2, 0 }));
    assert_false(space_allows_point(twice->space, square->space, (double[]){ 3, 0 }));
    assert_true(space_allows_point(twice->space, searched->space, (double[]){ 3, 0 }));
    assert_true(
        space_allows_point(searched->space, twice->space, (double[]){ 3, 0, 6 }));
    assert_false(
        space_allows_point(searched->space, twice->space, (double[]){ 3, 0, 7 }));
}

static void mistakes_are_named(void **)
{
    static const char *const cases[][2] = {
        { OPERANDS "  a: {value: b}\n  b: {value: a}\n", "circular" },
        { OPERANDS "  a: {value: n > 1}\n", "must be a number" },
        { OPERANDS "  a: {value: m}\n", "unknown parameter 'm'" },
        { OPERANDS "  a: {value: n ^ 2}\n", "use '**'" },
        { OPERANDS "  a: {value: n, guess: 1}\n", "guess" },
        { OPERANDS "  a: {value: n}\nopen: true\n", "open space" },
        { "  a: {value: 1}\n", "at least one parameter" },
        { OPERANDS "  a: {value: n+n+n+n+n+n+n+n+n}\n  b: {value: a+a+a+a+a+a+a+a+a}\n"
                   "  c: {value: b+b+b+b+b+b+b+b+b}\n  d: {value: c+c+c+c+c+c+c+c+c}\n",
          "too large" },
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct err err = {};
        assert_non_null(
            strstr(spec_rig_space_error(cases[i][0], "", &err), cases[i][1]));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = { TEST(values_have_their_types),
                                        TEST(expressions_name_computed_ones),
                                        TEST(edits_keep_trials_with_the_same_value),
                                        TEST(mistakes_are_named) };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
