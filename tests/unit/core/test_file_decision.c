/* SPDX-License-Identifier: Apache-2.0 */
/* test_file_decision.c – every key against every state of a sweep. The manual's table
 * says which row a key belongs to. */
#include "tests/lib/test.h"

#include "base/sys/fsx.h"
#include "core/spec/file_decision.h"
#include "core/spec/spec_config.h"
#include "tests/unit/core/spec_rig.h"

#define KEY(name, ...) name,
static const char *const keys[] = {
#include "core/spec/spec_keys.def"
};

/* One letter per state: New, Resume, Edit, rePlace, - for nothing, Ask, X for refuse.
 */
static void expect(const char *what, struct file_facts facts, const char *expected)
{
    static const enum sweep_state states[] = { SWEEP_RUNNING, SWEEP_PAUSED,
                                               SWEEP_FINISHED, SWEEP_STOPPED,
                                               SWEEP_FAILED };
    char got[ARRAY_LEN(states) + 1] = "";
    for (size_t i = 0; i < ARRAY_LEN(states); i++) {
        facts.state = states[i];
        got[i] = "NREP-AX"[file_decide(&facts)];
    }
    if (strcmp(got, expected) != 0) {
        fail_msg("%s: %s, not %s", what, got, expected);
    }
}

/* In the order of the manual. */
static const struct row {
    enum key_change change;
    const char *run, *continued, *empty, *submit, *edit;
} rows[] = {
    { CHANGE_BUDGET, "EE-AA", "EE-EE", "EE-AN", "XX-NN", "EEEEE" },
    { CHANGE_REPEATS, "EEAAA", "EEEEE", "EENAN", "XXNNN", "EEEEE" },
    { CHANGE_OPERATION, "EEAAA", "EEEEE", "EENAN", "XXNNN", "EEEEE" },
    { CHANGE_SEARCH, "EEAAA", "EEEEE", "EENAN", "XXNNN", "EEEEE" },
    { CHANGE_PROGRAM, "AAAAA", "EEEEE", "PPNNN", "XXNNN", "EEEEE" },
    { CHANGE_FIXED, "XXNNN", "XXXXX", "PPNNN", "XXNNN", "XXXXX" },
};
#define OTHER_KEYS 3

static const struct row *row_of(const char *manual, const char *key)
{
    AUTO_FREE char *dotted =
        mem_printf("%s.", strcmp(key, CONFIG_HASH_KEY) == 0 ? "config" : key);
    struct str rest = str_from(strstr(manual, "| `budget`"));
    struct str line;
    for (size_t i = 0; i < ARRAY_LEN(rows) && str_split_next(&rest, '\n', &line); i++) {
        struct str word;
        while (str_split_next(&line, '`', &word)) {
            if (str_starts(str_from(dotted), word) && dotted[word.len] == '.') {
                return &rows[i];
            }
        }
    }
    return &rows[OTHER_KEYS];
}

static void every_key_in_every_state(void **)
{
    AUTO_STRBUF struct strbuf manual = STRBUF_INIT(1 << 20);
    struct err err = {};
    assert_ok(fsx_read_file(MANUAL, &manual, &err), &err);
    for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
        const struct row *row = row_of(strbuf_cstr(&manual), keys[i]);
        enum key_change change = spec_key_change(str_from(keys[i])).kind;
        if (change != row->change) {
            fail_msg("the manual has %s in another row", keys[i]);
        }
#define FACTS(...)                                                                     \
    (struct file_facts){ .change = change,                                             \
                         .is_refused = change == CHANGE_FIXED,                         \
                         __VA_ARGS__ }
        expect(keys[i], FACTS(.route = ROUTE_RUN), row->run);
        expect(keys[i], FACTS(.wish = WISH_CONTINUE), row->continued);
        expect(keys[i], FACTS(.wish = WISH_NEW), "NNNNN");
        expect(keys[i], FACTS(.is_empty = true), row->empty);
        expect(keys[i], FACTS(.route = ROUTE_SUBMIT), row->submit);
        expect(keys[i], FACTS(.route = ROUTE_EDIT), row->edit);
    }
}

static void other_facts(void **)
{
#define EXPECT(letters, ...)                                                           \
    expect(#__VA_ARGS__, (struct file_facts){ __VA_ARGS__ }, letters)
    EXPECT("RR-AA", .change = CHANGE_NONE);
    EXPECT("RR-RR", .wish = WISH_CONTINUE);
    EXPECT("EEEAA", .change = CHANGE_REPEATS, .extends = true);
    EXPECT("XXENN", .change = CHANGE_BUDGET, .extends = true, .route = ROUTE_SUBMIT);
    EXPECT("XXAAA", .change = CHANGE_SEARCH, .is_held = true);
    EXPECT("EEEAA", .change = CHANGE_SEARCH, .changed_back = true);
    EXPECT("AAAAA", .change = CHANGE_PROGRAM, .changed_back = true);
    EXPECT("PPNNN", .change = CHANGE_SEARCH, .is_empty = true, .may_find_metric = true);
    EXPECT("PPPPP", .route = ROUTE_EDIT, .is_empty = true, .is_refused = true);
    EXPECT("RR-RR", .route = ROUTE_STEP);
    EXPECT("EEEEE", .route = ROUTE_STEP, .change = CHANGE_BUDGET, .has_work = true);
    EXPECT("RE-EE", .route = ROUTE_STEP, .change = CHANGE_BUDGET,
           .lowers_budget = true);
}

#define BASE                                                                           \
    "sweep: 1\nname: s\ncommand: ./t {x} {d}\nobjective: {metric: m}\n"                \
    "budget: {trials: 2}\n"

static void fixed_parameters_are_part_of_the_program(void **)
{
    static const struct {
        const char *text;
        enum key_change change;
    } cases[] = {
        { BASE "space: {x: [p, q]}\nparams: {d: b}", CHANGE_PROGRAM },
        { BASE "space: {x: [p, q], d: [b]}", CHANGE_PROGRAM },
        { BASE "space: {x: [p, q], d: [a]}", CHANGE_NONE },
        { BASE "space: {x: [p, q], d: [a, b]}", CHANGE_SEARCH },
        { BASE "space: {x: [p]}\nparams: {d: a}", CHANGE_SEARCH },
    };
    AUTO_SWEEP_SPEC struct sweep_spec *was =
        spec_rig_must(BASE "space: {x: [p, q]}\nparams: {d: a}", NULL);
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        AUTO_SWEEP_SPEC struct sweep_spec *is = spec_rig_must(cases[i].text, NULL);
        assert_int_equal(sweep_spec_change(was, is).kind, cases[i].change);
        assert_int_equal(sweep_spec_change(is, was).kind, cases[i].change);
    }
}

static void checkpoints_can_only_be_turned_on(void **)
{
    static const char *const kinds[] = { "none",      "auto",
                                         "local",     "{path: a}",
                                         "{path: b}", "{path: b, keep: true}" };
    struct sweep_spec *specs[ARRAY_LEN(kinds)];
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
        AUTO_FREE char *text = mem_printf(
            BASE "space: {x: [p, q], d: [a]}\nrun: {checkpoint: %s}", kinds[i]);
        specs[i] = spec_rig_must(text, NULL);
        for (size_t k = 0; k < i; k++) {
            assert_int_equal(sweep_spec_change(specs[k], specs[i]).kind,
                             k == 0 ? CHANGE_OPERATION : CHANGE_FIXED);
            assert_int_equal(sweep_spec_change(specs[i], specs[k]).kind, CHANGE_FIXED);
        }
    }
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
        sweep_spec_destroy(specs[i]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(every_key_in_every_state),
        TEST(checkpoints_can_only_be_turned_on),
        TEST(other_facts),
        TEST(fixed_parameters_are_part_of_the_program),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
