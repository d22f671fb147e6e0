/* SPDX-License-Identifier: Apache-2.0 */
/* test_engine_validation.c – training values do not compete with validation values. */
#include "base/mem.h"
#include "coordinator/engine/engine_sweep.h"
#include "tests/unit/coordinator/engine/stop_rig.h"

static void start(struct rig *rig, const char *more)
{
    AUTO_FREE char *text = mem_printf(HEAD "%s", more);
    rig_init_with(rig, &pruner_registry_all);
    rig_submit(rig, text);
    assert_int_equal(rig->reply_code, ERR_OK);
    rig_hello(rig, 1, "a", 1, 1);
}

static struct attempt_key oldest_attempt(const struct rig *rig)
{
    const struct record *const *record = (const struct record *const *)rig->records.ptr;
    while ((*record)->kind != REC_ASSIGNED
           || engine_trial(rig->engine, (*record)->key)->live == NULL) {
        record++;
    }
    return (*record)->key;
}

static void finish(struct rig *rig, double value, bool validated)
{
    struct attempt_key at = oldest_attempt(rig);
    point(rig, at, 1, value);
    struct report report = {
        .key = at,
        .first_seq = engine_trial(rig->engine, at)->live->seq + 1,
        .has_ended = true,
        .ended = { .end = END_EXITED,
                   .validated = validated,
                   .unvalidated = !validated },
    };
    rig_step(rig, (struct event){ .kind = EV_REPORT, .peer = 1, .as.report = report });
}

static void check_order(uint32_t early, bool restarts)
{
    struct rig rig;
    start(&rig, "search: {sampler: learning}\n");
    for (uint32_t n = 0; n < 2; n++) {
        finish(&rig, n == early ? 0.9 : 0.5, n != early);
        if (restarts) {
            rig_restart(&rig);
            struct held_attempt held = { .key = oldest_attempt(&rig) };
            rig_hello_held(&rig, 1, "a", 1, 1, &held, 1);
        }
    }
    const struct history *history = engine_known(rig.engine, 1, 1).history;
    assert_int_equal(rig_summary(&rig, "last").best_trial, 1 - early);
    assert_int_equal(history->state[early], TRIAL_CANCELLED);
    assert_int_equal(rig_records(&rig, REC_EXCLUDED), 1);
    rig_fini(&rig);
}

static void a_training_value_loses_in_any_order(void **)
{
    for (uint32_t early = 0; early < 2; early++) {
        check_order(early, false);
        check_order(early, true);
    }
}

static void without_validation_they_are_ranked(void **)
{
    struct rig rig;
    start(&rig, "");
    finish(&rig, 0.5, false);
    finish(&rig, 0.9, false);
    assert_int_equal(rig_summary(&rig, "last").best_trial, 1);
    assert_int_equal(rig_records(&rig, REC_EXCLUDED), 0);
    rig_fini(&rig);
}

static void a_training_value_does_not_renew_the_patience(void **)
{
    struct rig rig;
    rig_init(&rig);
    rig_submit(&rig,
               "sweep: 1\nname: s\ncommand: 'true {n}'\n"
               "objective: {metric: acc, goal: max}\nspace: {n: {int: [0, 999]}}\n"
               "budget: {trials: 9, patience: 2, target: 0.8}\n");
    rig_hello(&rig, 1, "a", 1, 1);
    finish(&rig, 0.5, true);
    finish(&rig, 0.9, false);
    assert_false(sweep_is_over(rig.engine, engine_sweep(rig.engine, 1), NULL));
    finish(&rig, 0.4, true);
    assert_true(sweep_is_over(rig.engine, engine_sweep(rig.engine, 1), NULL));
    rig_fini(&rig);
}

static void one_seed_spoils_the_mean(void **)
{
    struct rig rig;
    start(&rig, "repeats: 2\n");
    finish(&rig, 0.9, false);
    while (engine_sweep(rig.engine, 1)->counts[TRIAL_FINISHED] < 2) {
        finish(&rig, 0.5, true);
    }
    assert_int_equal(rig_summary(&rig, "last").best_trial, 1);
    assert_int_equal(last_record(&rig, REC_EXCLUDED)->key.trial, 0);
    rig_fini(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_training_value_loses_in_any_order),
        TEST(without_validation_they_are_ranked),
        TEST(a_training_value_does_not_renew_the_patience),
        TEST(one_seed_spoils_the_mean),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
