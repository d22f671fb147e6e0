/* SPDX-License-Identifier: Apache-2.0 */
/* test_engine_auto.c – the auto pruner in the engine: first round and forecasts. */
#include "tests/unit/coordinator/engine/stop_rig.h"

#include <string.h>

static double flat(int64_t step)
{
    return 0.1 + 0.002 * (double)(step % 2);
}

static double slow(int64_t step)
{
    return 0.1 + 0.002 * (double)step;
}

static double near(int64_t)
{
    return 0.7;
}

static void only_hopeless_trials_stop_in_the_first_round(void **)
{
    static double (*const curves[])(int64_t) = { flat, flat, slow, near };
    struct rig rig;
    begin(&rig, "{pruner: auto, explore: 0}", 9);
    for (int64_t step = 1; step <= 3; step++) {
        for (uint32_t trial = 0; trial < 9; trial++) {
            point(&rig, key(trial, 1), step,
                  trial < 4 ? curves[trial](step) : 0.8 + 0.01 * (double)step);
        }
    }
    assert_int_equal(stops(&rig), 0);
    for (uint32_t trial = 0; trial < 4; trial++) {
        rig_clear(&rig);
        point(&rig, key(trial, 1), 4, curves[trial](4));
        assert_int_equal(stops(&rig), trial < 2 ? 1 : 0);
    }
    rig_fini(&rig);
}

static void a_forecast_follows_the_trials_own_curve(void **)
{
    struct rig rig;
    rig_init_with(&rig, &pruner_registry_all);
    rig_submit(
        &rig,
        "sweep: 1\nname: s\ncommand: 'true {n}'\nobjective: {metric: acc, goal: max}\n"
        "space:\n  n: {int: [0, 100000]}\nbudget: {trials: 20}\n"
        "search: {sampler: learning}\nstop: {pruner: auto, explore: 0}\n");
    rig_hello(&rig, 1, "a", 1, 1);
    for (uint32_t trial = 0; trial < 10; trial++) {
        for (int64_t step = 1; step <= 8; step++) {
            point(&rig, key(trial, 1), step, 0.7 + 0.01 * (double)(trial + step));
        }
        ended(&rig, key(trial, 1), END_EXITED);
    }
    for (int64_t step = 1; stops(&rig) == 0; step++) {
        point(&rig, key(10, 1), step, 0.1);
    }
    const struct record *stop = last_record(&rig, REC_STOP_REQUESTED);
    assert_non_null(strstr(stop->cause, "is worse than all finished trials"));
    assert_null(strstr(stop->cause, "forecast"));
    ended(&rig, key(10, 1), END_PRUNED);
    assert_true(-engine_known(rig.engine, 1, 1).history->loss[10] < 0.2);
    rig_fini(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(only_hopeless_trials_stop_in_the_first_round),
        TEST(a_forecast_follows_the_trials_own_curve),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
