/* SPDX-License-Identifier: Apache-2.0 */
/* test_engine_patience.c – sweeps that end because nothing gets better. */
#include "tests/lib/engine_rig.h"

#include <string.h>

#include "tests/lib/test.h"

#define HEAD                                                                           \
    "sweep: 1\nname: e\ncommand: 'true {n}'\nobjective: {metric: acc, goal: max}\n"    \
    "space:\n  n: {int: [0, 1000]}\n"                                                  \
    "run: {resources: {gpus: 1}}\n" /* nothing waits at the agent */

static struct attempt_key key(uint32_t trial)
{
    return (struct attempt_key){ 1, trial, 1 };
}

static void begin(struct rig *rig, uint32_t slots, const char *text)
{
    rig_init(rig);
    rig_hello(rig, 1, "a", 1, slots);
    rig_submit(rig, text);
    assert_int_equal(rig->reply_code, ERR_OK);
}

static void expect(const struct rig *rig, enum sweep_state state, const char *cause)
{
    struct sweep_summary summary = rig_summary(rig, "last");
    assert_int_equal(summary.state, state);
    assert_string_equal(summary.cause != NULL ? summary.cause : "", cause);
}

static void edit(struct rig *rig, const char *text)
{
    rig_step(rig, (struct event){
                      .kind = EV_STEER,
                      .token = 1,
                      .as.steer = { .verb = STEER_EDIT,
                                    .sweep = "last",
                                    .cause = "edited",
                                    .edit = { .text = text, .source = "new.yaml" } } });
    assert_int_equal(rig->reply_code, ERR_OK);
}

static void ends_and_goes_on_with_more(void **)
{
    static const double values[] = { 1, 3, 2, 3, 0, 5, 1, 2 };
    struct rig rig;
    begin(&rig, 1, HEAD "budget: {patience: 3}\n");
    for (uint32_t i = 0; i < 5; i++) {
        expect(&rig, SWEEP_RUNNING, "");
        rig_whole(&rig, 1, key(i), "acc", values[i]);
    }
    expect(&rig, SWEEP_FINISHED, "the last 3 trials brought nothing better");
    rig_restart(&rig);
    expect(&rig, SWEEP_FINISHED, "the last 3 trials brought nothing better");
    rig_hello(&rig, 1, "a", 1, 1);
    edit(&rig, HEAD "budget: {patience: 2}\n");
    expect(&rig, SWEEP_FINISHED, "the last 3 trials brought nothing better");
    edit(&rig, HEAD "budget: {patience: 4, gain: 50%}\n");
    expect(&rig, SWEEP_RUNNING, "edited, revision 3");
    rig_fini(&rig);
}

/* What ran when patience ended may be better yet. */
static void a_late_best_goes_on(void **)
{
    struct rig rig;
    begin(&rig, 2, HEAD "budget: {patience: 2}\n");
    rig_whole(&rig, 1, key(0), "acc", 5);
    rig_whole(&rig, 1, key(2), "acc", 4);
    rig_started(&rig, 1, key(1), 1);
    rig_whole(&rig, 1, key(3), "acc", 4);
    expect(&rig, SWEEP_RUNNING, "");
    rig_point(&rig, 1, key(1), 2, "acc", 6);
    rig_ended(&rig, 1, key(1), 3, END_EXITED);
    expect(&rig, SWEEP_RUNNING, "");
    assert_int_equal(rig_summary(&rig, "last").best_trial, 1);
    rig_restart(&rig);
    expect(&rig, SWEEP_RUNNING, "");
    rig_fini(&rig);
}

static void overtaking_a_trial_with_a_failed_seed_is_an_improvement(void **)
{
    struct rig rig;
    begin(&rig, 1, HEAD "repeats: 3\nbudget: {patience: 2}\n");
    for (size_t i = 0; i < rig_count(&rig, TO_AGENT_ASSIGN); i++) {
        const struct attempt_key run =
            rig_message(&rig, TO_AGENT_ASSIGN, i)->as.assign.key;
        if (run.trial == run_number(0, 3)) {
            rig_ended(&rig, 1, run, 1, END_FAILED);
        } else {
            rig_whole(&rig, 1, run, "acc", 9.0 - run_of_number(run.trial).trial);
        }
    }
    assert_int_equal(rig_summary(&rig, "last").counts[TRIAL_FINISHED], 4);
    assert_int_equal(rig_summary(&rig, "last").best_trial, 1);
    expect(&rig, SWEEP_FINISHED, "the last 2 trials brought nothing better");
    rig_fini(&rig);
}

static void small_gains_do_not_count(void **)
{
    struct rig rig;
    begin(&rig, 1, HEAD "budget: {patience: 3, gain: 1%, trials: 100}\n");
    rig_whole(&rig, 1, key(0), "acc", 0.9);
    for (uint32_t i = 1; i < 4; i++) {
        expect(&rig, SWEEP_RUNNING, "");
        rig_whole(&rig, 1, key(i), "acc", 0.9 + 0.001 * i);
    }
    expect(&rig, SWEEP_FINISHED, "the last 3 trials improved 'acc' by less than 1%");
    rig_fini(&rig);
}

static void report(struct rig *rig, uint32_t trial, double acc, double size)
{
    rig_started(rig, 1, key(trial), 1);
    rig_point(rig, 1, key(trial), 2, "acc", acc);
    rig_point(rig, 1, key(trial), 3, "size", size);
    rig_ended(rig, 1, key(trial), 4, END_EXITED);
}

/* Several objectives: the front has to gain volume. */
static void fronts_have_patience_too(void **)
{
    struct rig rig;
    begin(&rig, 1,
          "sweep: 1\nname: e\ncommand: 'true {n}'\nspace: {n: {int: [0, 1000]}}\n"
          "objectives: [{metric: acc, goal: max}, {metric: size}]\n"
          "run: {resources: {gpus: 1}}\nbudget: {patience: 2, gain: 10%}\n");
    report(&rig, 0, 0.9, 9);
    report(&rig, 1, 0.5, 1);
    report(&rig, 2, 0.8, 3);
    report(&rig, 3, 0.8, 4);
    expect(&rig, SWEEP_RUNNING, "");
    report(&rig, 4, 0.801, 3);
    expect(&rig, SWEEP_FINISHED,
           "the last 2 trials improved the front by less than 10%");
    rig_restart(&rig);
    expect(&rig, SWEEP_FINISHED,
           "the last 2 trials improved the front by less than 10%");
    rig_fini(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(ends_and_goes_on_with_more),
        TEST(a_late_best_goes_on),
        TEST(small_gains_do_not_count),
        TEST(fronts_have_patience_too),

        TEST(overtaking_a_trial_with_a_failed_seed_is_an_improvement),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
