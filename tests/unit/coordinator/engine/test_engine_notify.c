/* SPDX-License-Identifier: Apache-2.0 */
/* test_engine_notify.c – what is news, and that it is news once. */
#include "tests/lib/engine_rig.h"

#include <string.h>

#include "coordinator/engine/engine_state.h"
#include "tests/lib/test.h"

#define SWEEP(notify)                                                                  \
    "sweep: 1\nname: s\ncommand: 'true {n}'\nobjective: {metric: acc, goal: max}\n"    \
    "space:\n  n: {int: [0, 100000]}\nbudget: {trials: 4}\n" notify

static void begin(struct rig *rig, const char *text)
{
    rig_init(rig);
    rig_hello(rig, 1, "a", 1, 1);
    rig_submit(rig, text);
    assert_int_equal(rig->reply_code, ERR_OK);
}

static void finish(struct rig *rig, uint32_t trial, double value)
{
    rig_whole(rig, 1, (struct attempt_key){ 1, trial, 1 }, "acc", value);
}

static void test_better_ones_and_the_end(void **)
{
    struct rig rig;
    begin(&rig, SWEEP("notify: {on: [best, finished], url: 'http://h/'}\n"));
    finish(&rig, 0, 0.5);
    finish(&rig, 1, 0.4);
    assert_int_equal(rig.notices.len, 1);
    assert_int_equal(rig.notices.ptr[0].event, NOTIFY_BEST);
    assert_true(rig.notices.ptr[0].value == 0.5);
    finish(&rig, 2, 0.6);
    assert_int_equal(rig.notices.len, 2);
    finish(&rig, 3, 0.7); /* its end says the best */
    assert_int_equal(rig.notices.len, 3);
    assert_int_equal(rig.notices.ptr[2].event, NOTIFY_FINISHED);
    rig_clear(&rig);
    rig_restart(&rig);
    rig_advance(&rig, 1000);
    assert_int_equal(rig.notices.len, 0);
    rig_fini(&rig);
}

static void test_the_last_trial_is_the_best(void **)
{
    struct rig rig;
    begin(&rig,
          SWEEP("notify: [{on: best, command: x}, {on: finished, command: y}]\n"));
    for (uint32_t trial = 0; trial < 4; trial++) {
        finish(&rig, trial, trial == 3 ? 0.7 : 0.5);
    }
    assert_int_equal(rig.notices.len, 3);
    assert_int_equal(rig.notices.ptr[1].event, NOTIFY_BEST);
    assert_int_equal(rig.notices.ptr[1].trial, 3);
    rig_fini(&rig);
}

static void test_a_restart_tells_nothing_again(void **)
{
    struct rig rig;
    begin(&rig, SWEEP("notify: {on: [best, paused], command: x}\n"));
    finish(&rig, 0, 0.5);
    rig_clear(&rig);
    rig_restart(&rig);
    rig_hello(&rig, 1, "a", 2, 1);
    assert_int_equal(rig.notices.len, 0);
    rig_steer(&rig, STEER_PAUSE, "s"); /* whoever does that knows it */
    assert_int_equal(rig.notices.len, 0);
    rig_fini(&rig);
}

/* Those of earlier releases refuse keys that they do not know. */
static void test_agents_do_not_hear_of_it(void **)
{
    struct rig rig;
    begin(&rig, SWEEP("notify: {url: 'http://h/'}\ntags: {a: b}\n"));
    const struct message *sweep = rig_message(&rig, TO_AGENT_SWEEP, 0);
    assert_non_null(sweep);
    assert_null(strstr(sweep->as.sweep.spec, "notify"));
    assert_non_null(strstr(sweep->as.sweep.spec, "tags: {a: b}"));
    rig_fini(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_better_ones_and_the_end),
        cmocka_unit_test(test_the_last_trial_is_the_best),
        cmocka_unit_test(test_a_restart_tells_nothing_again),
        cmocka_unit_test(test_agents_do_not_hear_of_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
