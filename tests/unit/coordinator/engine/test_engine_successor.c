/* SPDX-License-Identifier: Apache-2.0 */
/* test_engine_successor.c – sweeps that the engine submits for another: to reproduce a
 * trial, or to replace one without results. */
#include <string.h>

#include "tests/lib/engine_rig.h"
#include "tests/lib/test.h"

#define FILE_FOR(metric)                                                               \
    "sweep: 1\nname: s\ncommand: 'true {n}'\nspace:\n  n: {int: [0, 100]}\n"           \
    "budget: {trials: 3}\nobjective: {metric: " metric "}\n"

static const struct run_id new_id = { "0123456789abcdef0123456789abcdef" };

static void steer(struct rig *rig, struct ev_steer request)
{
    request.sweep = "s";
    request.run_id = new_id;
    rig_step(rig, (struct event){ .kind = EV_STEER, .token = 1, .as.steer = request });
}

static const struct record *last_of(const struct rig *rig, enum record_kind kind)
{
    size_t end = rig->records.len;
    while (end > 0 && rig->records.ptr[end - 1]->kind != kind) {
        end--;
    }
    assert_true(end > 0);
    return rig->records.ptr[end - 1];
}

static void test_a_reproduction_has_the_trials_point(void **)
{
    CLEANUP(rig_fini) struct rig rig;
    rig_init(&rig);
    rig_submit(&rig, FILE_FOR("loss"));
    rig_hello(&rig, 1, "a", 1, 1);
    for (uint32_t trial = 0; trial < 3; trial++) {
        rig_whole(&rig, 1, (struct attempt_key){ 1, trial, 1 }, "loss", 1);
    }
    steer(&rig, (struct ev_steer){ .verb = STEER_REPRODUCE, .trial = 3 });
    assert_int_equal(rig.reply_code, ERR_NOTFOUND);
    steer(&rig, (struct ev_steer){ .verb = STEER_REPRODUCE, .trial = 2 });
    assert_int_equal(rig.reply_code, ERR_OK);
    const struct record *created = last_of(&rig, REC_TRIAL_CREATED);
    assert_int_equal(created->key.sweep, 2);
    assert_true(created->as.trial_created.x[0] == 2);
    rig_whole(&rig, 1, (struct attempt_key){ 2, 0, 1 }, "loss", 1);
    assert_int_equal(rig_summary(&rig, new_id.hex).state, SWEEP_FINISHED);
}

static void test_a_trial_that_has_not_run_is_not_reproduced(void **)
{
    CLEANUP(rig_fini) struct rig rig;
    rig_init(&rig);
    const char *points = "[{\"n\": 7}]";
    rig_submit(&rig, FILE_FOR("loss"));
    steer(&rig, (struct ev_steer){ .verb = STEER_ENQUEUE,
                                   .cause = "enqueued",
                                   .points = points,
                                   .points_len = strlen(points) });
    steer(&rig, (struct ev_steer){ .verb = STEER_REPRODUCE, .trial = 0 });
    assert_int_equal(rig.reply_code, ERR_STATE);
    assert_int_equal(rig_records(&rig, REC_SWEEP_CREATED), 1);
}

static void test_another_objective_replaces_a_sweep_without_results(void **)
{
    for (int has_result = 0; has_result <= 1; has_result++) {
        CLEANUP(rig_fini) struct rig rig;
        rig_init(&rig);
        rig_submit(&rig, FILE_FOR("loss"));
        if (has_result) {
            rig_hello(&rig, 1, "a", 1, 1);
            rig_whole(&rig, 1, (struct attempt_key){ 1, 0, 1 }, "loss", 1);
        }
        rig_steer(&rig, STEER_PAUSE, "s");
        steer(&rig,
              (struct ev_steer){ .verb = STEER_EDIT,
                                 .cause = "edited",
                                 .edit = { FILE_FOR("error"), .source = "s.yaml" } });
        assert_int_equal(rig.reply_code == ERR_OK, !has_result);
        assert_int_equal(rig_records(&rig, REC_SWEEP_CREATED), 2 - has_result);
        assert_int_equal(rig_summary(&rig, "s").state, SWEEP_PAUSED);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_a_reproduction_has_the_trials_point),
        TEST(test_a_trial_that_has_not_run_is_not_reproduced),
        TEST(test_another_objective_replaces_a_sweep_without_results),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
