/* SPDX-License-Identifier: Apache-2.0 */
/* test_engine_model.c – the best trial's model goes into the registry, once. */
#include "tests/lib/engine_rig.h"

#include <string.h>

#include "base/mem.h"
#include "coordinator/engine/engine_state.h"
#include "tests/lib/test.h"

#define A 1u /* connection */

#define SWEEP                                                                          \
    "sweep: 1\nname: s\ncommand: 'true {n}'\nspace:\n  n: {int: [0, 100000]}\n"        \
    "run: {parallel: 1}\nmodel: {path: out/m, register: net}\nbudget: {trials: 2}\n"
#define ACC "objective: {metric: acc, goal: max}\n"

static void begin(struct rig *rig, const char *text)
{
    rig_init(rig);
    rig_hello(rig, A, "a", 1, 1);
    rig_submit(rig, text);
}

static void finish(struct rig *rig, uint32_t trial, double value)
{
    rig_whole(rig, A, (struct attempt_key){ 1, trial, 1 }, "acc", value);
}

static void answer(struct rig *rig, uint32_t trial, int64_t version, const char *why)
{
    struct event event = { .kind = EV_REGISTERED };
    event.as.registered = (struct ev_registered){ 1, trial, version, why };
    rig_step(rig, event);
}

static void assert_told(const struct rig *rig, const char *cause)
{
    const char *last = "";
    for (size_t i = 0; i < rig->records.len; i++) {
        const struct record *record = rig->records.ptr[i];
        last = record->kind == REC_MODEL ? record->cause : last;
    }
    assert_string_equal(last, cause);
}

static void the_end_waits_for_the_model(void **)
{
    struct rig rig;
    begin(&rig, SWEEP ACC);
    finish(&rig, 0, 0.9);
    assert_int_equal(rig.registers.len, 0);
    finish(&rig, 1, 0.5);
    assert_int_equal(rig_summary(&rig, "s").state, SWEEP_FINISHED);
    assert_int_equal(rig.registers.len, 1);
    assert_int_equal(rig.registers.ptr[0].trial, 0);
    rig_advance(&rig, 1000);
    assert_int_equal(rig.registers.len, 1); /* asked once */
    assert_int_equal(rig.ended.len, 0);
    assert_true(rig_summary(&rig, "s").registers);
    answer(&rig, 0, 3, "");
    assert_int_equal(rig.ended.len, 1);
    assert_false(rig_summary(&rig, "s").registers);
    assert_told(&rig, "the model of its best trial 0 is net/3");
    rig_fini(&rig);
}

static void a_restart_asks_again_until_it_is_known(void **)
{
    struct rig rig;
    begin(&rig, SWEEP ACC);
    finish(&rig, 0, 0.4);
    finish(&rig, 1, 0.5);
    rig_restart(&rig);
    assert_int_equal(rig.registers.len, 1);
    assert_int_equal(rig.registers.ptr[0].trial, 1);
    answer(&rig, 1, 1, "");
    rig_restart(&rig);
    assert_int_equal(rig.registers.len, 0);
    assert_int_equal(rig_records(&rig, REC_MODEL), 1);
    rig_fini(&rig);
}

/* A trial that is tried again may be the best then. */
static void only_another_best_makes_another_version(void **)
{
    struct rig rig;
    begin(&rig, SWEEP ACC "enqueue: [{n: 1}]\n");
    finish(&rig, 0, 0.4);
    finish(&rig, 1, 0.5);
    answer(&rig, 1, 1, "");
    rig_submit(&rig, SWEEP ACC "enqueue: [{n: 1}]\n"); /* has nothing to do */
    rig_clear(&rig);
    static const char more[] =
        "sweep: 1\nname: s\ncommand: 'true {n}'\nspace:\n  n: {int: [0, 100000]}\n"
        "run: {parallel: 1}\nmodel: {path: out/m, register: net}\nbudget: {trials: "
        "%d}\n"
        "enqueue: [{n: 1}]\n" ACC;
    for (int i = 3; i <= 4; i++) {
        AUTO_FREE char *text = mem_printf(more, i);
        rig_submit(&rig, text);
        finish(&rig, (uint32_t)i - 1, i == 3 ? 0.3 : 0.8);
        assert_int_equal(rig_summary(&rig, "s").state, SWEEP_FINISHED);
        assert_int_equal(rig.registers.len, i == 3 ? 0 : 1);
    }
    assert_int_equal(rig.registers.ptr[0].trial, 3);
    rig_fini(&rig);
}

/* Though nobody looks at a sweep that is over. */
static void an_edit_may_make_another_the_best(void **)
{
    struct rig rig;
    begin(&rig, SWEEP ACC);
    finish(&rig, 0, 0.9);
    finish(&rig, 1, 0.5);
    answer(&rig, 0, 1, "");
    rig_clear(&rig);
    struct event event = { .kind = EV_STEER };
    event.as.steer =
        (struct ev_steer){ .verb = STEER_EDIT,
                           .sweep = "s",
                           .edit = { .text = SWEEP ACC "constraints: [acc < 0.7]\n",
                                     .source = "s.yaml" } };
    rig_step(&rig, event);
    assert_int_equal(rig.registers.len, 1);
    assert_int_equal(rig.registers.ptr[0].trial, 1);
    answer(&rig, 1, 2, "");
    assert_told(&rig, "the model of its best trial 1 is net/2");
    assert_int_equal(rig.ended.len, 0);
    rig_fini(&rig);
}

static void without_a_good_trial_there_is_none(void **)
{
    struct rig rig;
    begin(&rig, SWEEP ACC "constraints: [acc > 0.9]\n");
    finish(&rig, 0, 0.4);
    finish(&rig, 1, 0.5);
    assert_int_equal(rig.registers.len, 0);
    assert_int_equal(rig.ended.len, 1);
    assert_told(&rig, "'net' got no version: no trial keeps to the constraints");
    rig_fini(&rig);
}

static void a_trial_without_the_file_is_named(void **)
{
    struct rig rig;
    begin(&rig, SWEEP ACC);
    finish(&rig, 0, 0.6);
    rig_steer(&rig, STEER_STOP, "s");
    rig_ended(&rig, A, (struct attempt_key){ 1, 1, 1 }, 1, END_CANCELLED);
    assert_int_equal(rig.registers.len, 1);
    answer(&rig, 0, 0, "it left no file at 'out/m'");
    assert_int_equal(rig.ended.len, 1);
    assert_told(
        &rig, "'net' got no version of trial 0, the best: it left no file at 'out/m'");
    rig_fini(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_end_waits_for_the_model),
        cmocka_unit_test(a_restart_asks_again_until_it_is_known),
        cmocka_unit_test(only_another_best_makes_another_version),
        cmocka_unit_test(an_edit_may_make_another_the_best),
        cmocka_unit_test(without_a_good_trial_there_is_none),
        cmocka_unit_test(a_trial_without_the_file_is_named),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
