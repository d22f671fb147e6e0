/* SPDX-License-Identifier: Apache-2.0 */
/* test_population.c – the keys of the pruner `pbt`, its rungs and its mutations. */
#include "core/spec/population.h"

#include <math.h>

#include "pruners/registry.h"
#include "samplers/registry.h"
#include "tests/lib/test.h"

#define PBT     "stop: {pruner: pbt, every: 5, max: 100, "
#define SAVES   "run: {checkpoint: auto}\n"
#define SPACE_X "space: {x: {float: [0, 1]}}\n"
#define COPIES  2000

static enum err_code parse(const char *keys, struct sweep_spec **out, struct err *err)
{
    AUTO_FREE char *text = mem_printf(
        "sweep: 1\nname: s\ncommand: 'true'\nobjective: {metric: m}\n%s", keys);
    const struct sweep_spec_input input = { text, strlen(text), "s.yaml",
                                            .samplers = &sampler_registry_all,
                                            .pruners = &pruner_registry_all };
    return sweep_spec_parse(&input, out, err);
}

static struct sweep_spec *spec_of(const char *keys)
{
    struct sweep_spec *spec = NULL;
    struct err err = {};
    assert_ok(parse(keys, &spec, &err), &err);
    return spec;
}

static void mistakes_are_named(void **)
{
    static const char *const cases[][2] = {
        { SPACE_X SAVES "stop: {pruner: pbt, mutate: [x]}", "'every: 5, max: 100'" },
        { SPACE_X SAVES "stop: {pruner: pbt, every: 9, max: 10}", "at least 2 below" },
        { SPACE_X SAVES "stop: {pruner: pbt, every: 1, max: 999, mutate: [x]}",
          "raise 'every'" },
        { SPACE_X SAVES PBT "population: 4}", "'mutate: [lr]'" },
        { SPACE_X SAVES PBT "mutate: [y]}", "unknown parameter 'y'" },
        { SPACE_X PBT "mutate: [x]}", "{checkpoint: auto}" },
        { SPACE_X SAVES PBT "mutate: [x], advisory: true}", "'advisory: true'" },
        { SPACE_X SAVES PBT "mutate: [x], metric: other}", "the objective's" },
        { SPACE_X SAVES PBT "mutate: [x]}\nrepeats: 3", "'repeats'" },
        { SPACE_X SAVES "stop: {pruner: any, of: [{pruner: pbt, every: 5, max: 100, "
                        "mutate: [x]}, {pruner: median}]}",
          "other pruners" },
        { SPACE_X SAVES PBT "schedule: [{step: 5, params: {x: 1}}]}",
          "'population: 1'" },
        { SPACE_X SAVES PBT "population: 1, schedule: [{step: 5, params: {x: 2}}]}",
          "'x'" },
        { SPACE_X SAVES PBT "population: 1, schedule: [{step: 5, params: {x: 1}}, "
                            "{step: 5, params: {x: 0}}]}",
          "step" },
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct sweep_spec *spec = NULL;
        struct err err = {};
        assert_int_equal(parse(cases[i][0], &spec, &err), ERR_INVALID);
        assert_string_equal(strstr(err.msg, cases[i][1]) != NULL ? "" : err.msg, "");
    }
}

static void a_schedule_adds_rungs_and_is_printed(void **)
{
    AUTO_SWEEP_SPEC struct sweep_spec *spec =
        spec_of(SPACE_X SAVES PBT "population: 1, schedule: [{step: 7, params: {x: "
                                  "0.5}}, {step: 99, params: {x: 1}}]}");
    static const int64_t rungs[][2] = {
        { 0, 5 }, { 5, 7 }, { 7, 10 }, { 90, 95 }, { 95, 0 }
    };
    for (size_t i = 0; i < ARRAY_LEN(rungs); i++) {
        assert_int_equal(population_next_rung(spec->population, rungs[i][0]),
                         rungs[i][1]);
    }
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(YAML_BYTES_MAX);
    sweep_spec_print(spec, &text);
    assert_non_null(strstr(strbuf_cstr(&text),
                           "schedule: [{step: 7, params: {x: 0.5}}, {step: 99,"));
}

/* The share of copies of `from` that get `to`. All must be legal, and differ. */
static double share_of(const char *param, const char *options, double from, double to)
{
    AUTO_FREE char *keys =
        mem_printf("space: {x: %s}\n" SAVES PBT "mutate: [x], %s}", param, options);
    AUTO_SWEEP_SPEC struct sweep_spec *spec = spec_of(keys);
    double count = 0;
    for (uint32_t trial = 0; trial < COPIES; trial++) {
        double x = from;
        population_mutate(spec, trial, &x);
        assert_true(x != from && x == space_snap(spec->space, 0, x));
        count += fabs(x - to) < 1e-12;
    }
    return count / COPIES;
}

static void values_move_within_their_ranges(void **)
{
    static const struct {
        const char *param, *options;
        double from, to, share;
    } cases[] = {
        { "{float: [1e-4, 1], scale: log}", "perturb: 0.2", 0.1, 0.12, 0.375 },
        { "{float: [1e-4, 1], scale: log}", "perturb: 0.5, resample: 0", 0.1, 0.05,
          0.5 },
        { "{float: [0, 1]}", "resample: 0", 0.9, 1, 0.5 },
        { "{float: [0, 1]}", "resample: 0", 1, 0.8, 1 },
        { "{float: [0, 1]}", "resample: 0", 0, 0, 0 },
        { "{float: [-2, 0]}", "resample: 0", -1, -1.2, 0.5 },
        { "{float: [0, 1], step: 0.25}", "resample: 0", 0.25, 0.5, 0.5 },
        { "{int: [0, 9]}", "resample: 0", 1, 0, 0.5 },
        { "{int: [0, 9]}", "resample: 0", 0, 1, 1 },
        { "[64, 16, 32]", "resample: 0", 0, 2, 1 },
        { "[sgd, adam, lion]", "resample: 0", 1, 2, 0.5 },
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        double share =
            share_of(cases[i].param, cases[i].options, cases[i].from, cases[i].to);
        assert_true(fabs(share - cases[i].share) < 0.04);
    }
}

static void copies_obey_conditions(void **)
{
    AUTO_SWEEP_SPEC struct sweep_spec *spec = spec_of(
        "space: {a: {int: [1, 4]}, b: {float: [0, 1], when: a > 2}, c: {int: [1, 9]}}\n"
        "forbid: [a == 1]\n" SAVES PBT "mutate: [a]}");
    for (uint32_t trial = 0; trial < COPIES; trial++) {
        double x[] = { 2, (double)NAN, 7 };
        population_mutate(spec, trial, x);
        assert_true(x[0] > 1 && x[2] == 7
                    && (x[0] > 2 ? x[1] >= 0 && x[1] <= 1 : isnan(x[1])));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(mistakes_are_named),
        TEST(a_schedule_adds_rungs_and_is_printed),
        TEST(values_move_within_their_ranges),
        TEST(copies_obey_conditions),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
