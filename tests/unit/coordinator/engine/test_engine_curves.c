/* SPDX-License-Identifier: Apache-2.0 */
/* test_engine_curves.c – what rules of early stopping see of a trial that went on from
 * a checkpoint: its attempts' points as one curve, the same after a restart. */
#include "tests/lib/engine_rig.h"

#include <stdio.h>
#include <string.h>

#include "coordinator/engine/engine_state.h"
#include "pruners/registry.h"
#include "tests/lib/test.h"

#define WITHOUT_CHECKPOINTS                                                            \
    "sweep: 1\nname: s\ncommand: 'true {n}'\nobjective: {metric: acc, goal: max}\n"    \
    "space:\n  n: {int: [0, 100000]}\nbudget: {trials: 9}\n"
#define HEAD WITHOUT_CHECKPOINTS "run: {checkpoint: {path: /shared}, parallel: 1}\n"

static struct attempt_key key(uint32_t trial, uint32_t attempt)
{
    return (struct attempt_key){ .sweep = 1, .trial = trial, .attempt = attempt };
}

static void begin(struct rig *rig, const char *stop)
{
    char text[1024];
    snprintf(text, sizeof text, "%sstop: %s\n", HEAD, stop);
    rig_init_with(rig, &pruner_registry_all);
    rig_submit(rig, text);
    rig_hello(rig, 1, "a", 1, 1);
}

static void starts(struct rig *rig, uint64_t peer, struct attempt_key at, bool resumed)
{
    struct report report = { .key = at,
                             .first_seq = 1,
                             .has_started = true,
                             .started = { .time_ms = 1, .resumed = resumed } };
    rig_step(rig,
             (struct event){ .kind = EV_REPORT, .peer = peer, .as.report = report });
}

/* The attempt's entry number `seq`, behind its start. */
static void point(struct rig *rig,
                  uint64_t peer,
                  struct attempt_key at,
                  uint64_t seq,
                  int64_t step,
                  double value)
{
    const char *name = "acc";
    const uint32_t names[1] = {};
    struct report report = { .key = at,
                             .first_seq = seq,
                             .points = { .len = 1,
                                         .names = &name,
                                         .names_len = 1,
                                         .name = names,
                                         .step = &step,
                                         .time_ms = &rig->now_ms,
                                         .value = &value } };
    rig_step(rig,
             (struct event){ .kind = EV_REPORT, .peer = peer, .as.report = report });
}

static int64_t stopped_at(const struct rig *rig)
{
    for (size_t i = 0; i < rig->records.len; i++) {
        if (rig->records.ptr[i]->kind == REC_STOP_REQUESTED) {
            return rig->records.ptr[i]->as.stop_requested.verdict.step;
        }
    }
    return -1;
}

/* After a restart the agent is back at once, with what it runs. */
static void restart(struct rig *rig, uint64_t peer, const char *agent, uint32_t attempt)
{
    struct held_attempt held = { .key = key(0, attempt), .started = true, .boot = 1 };
    rig_restart_stored(rig);
    rig_hello_held(rig, peer, agent, 1, 1, &held, 1);
}

/* Two reports, the agent goes, another one goes on from the checkpoint at step 3. */
static void patience_counts_earlier_attempts(void **)
{
    for (int restarts = 0; restarts < 3; restarts++) {
        struct rig rig;
        begin(&rig, "{pruner: patience, patience: 2}");
        starts(&rig, 1, key(0, 1), false);
        point(&rig, 1, key(0, 1), 2, 1, 0.9);
        point(&rig, 1, key(0, 1), 3, 2, 0.5);
        rig_step(&rig, (struct event){ .kind = EV_BYE, .peer = 1 });
        if (restarts == 1) { /* while it waits */
            rig_restart_stored(&rig);
        }
        rig_hello(&rig, 2, "b", 1, 1);
        starts(&rig, 2, key(0, 2), true);
        point(&rig, 2, key(0, 2), 2, 3, 0.4);
        if (restarts == 2) { /* while it runs */
            restart(&rig, 2, "b", 2);
        }
        assert_int_equal(stopped_at(&rig), -1);
        point(&rig, 2, key(0, 2), 3, 4, 0.3);
        assert_int_equal(stopped_at(&rig), 4);
        rig_fini(&rig);
    }
}

/* The first agent is silent; when it is back its trial has gone on elsewhere for long.
 */
static void what_comes_late_counts_for_no_rule(void **)
{
    for (int restarts = 0; restarts < 2; restarts++) {
        struct rig rig;
        begin(&rig, "{pruner: patience, patience: 2}");
        starts(&rig, 1, key(0, 1), false);
        point(&rig, 1, key(0, 1), 2, 1, 0.9);
        rig_advance(&rig, RIG_LEASE_MS);
        rig_hello(&rig, 2, "b", 1, 1);
        starts(&rig, 2, key(0, 2), true);
        point(&rig, 2, key(0, 2), 2, 5, 0.4);
        struct held_attempt old = { .key = key(0, 1), .started = true, .boot = 1 };
        rig_hello_held(&rig, 3, "a", 1, 1, &old, 1);
        point(&rig, 3, key(0, 1), 3, 2, 0.5);
        point(&rig, 3, key(0, 1), 4, 3, 0.5);
        if (restarts == 1) {
            restart(&rig, 2, "b", 2);
        }
        point(&rig, 2, key(0, 2), 3, 6, 0.3);
        assert_int_equal(stopped_at(&rig), -1); /* three reports in time */
        point(&rig, 2, key(0, 2), 4, 7, 0.3);
        assert_int_equal(stopped_at(&rig), 7);
        rig_fini(&rig);
    }
}

/* A finished trial is compared with at the steps of all its attempts, also of those
 * before one that never began. */
static void finished_trials_keep_their_whole_curve(void **)
{
    for (int restarts = 0; restarts < 2; restarts++) {
        struct rig rig;
        begin(&rig, "{pruner: median, startup_trials: 1}");
        starts(&rig, 1, key(0, 1), false);
        point(&rig, 1, key(0, 1), 2, 1, 0.9);
        rig_hello(&rig, 1, "a", 2, 1); /* restarted twice */
        rig_hello(&rig, 1, "a", 3, 1);
        starts(&rig, 1, key(0, 3), true);
        point(&rig, 1, key(0, 3), 2, 2, 0.95);
        rig_ended(&rig, 1, key(0, 3), 3, END_EXITED);
        if (restarts == 1) {
            struct held_attempt held = { .key = key(1, 1), .boot = 3 };
            rig_restart_stored(&rig);
            rig_hello_held(&rig, 1, "a", 3, 1, &held, 1);
        }
        starts(&rig, 1, key(1, 1), false);
        point(&rig, 1, key(1, 1), 2, 1, 0.5);
        assert_int_equal(stopped_at(&rig), 1);
        rig_fini(&rig);
    }
}

static void steps_out_of_order_survive_a_restart(void **)
{
    struct rig rig;
    begin(&rig, "{pruner: median}");
    starts(&rig, 1, key(0, 1), false);
    point(&rig, 1, key(0, 1), 2, 20, 0.9);
    point(&rig, 1, key(0, 1), 3, 1, 0.5);
    rig_hello(&rig, 1, "a", 2, 1);
    starts(&rig, 1, key(0, 2), true);
    point(&rig, 1, key(0, 2), 2, 21, 0.9);
    point(&rig, 1, key(0, 2), 3, 1, 0.25);
    assert_true(engine_trial(rig.engine, key(0, 2))->curve->losses[0] < -0.4);
    rig_restart_stored(&rig);
    assert_true(engine_trial(rig.engine, key(0, 2))->curve->losses[0] < -0.4);
    rig_fini(&rig);
}

static void nothing_resumes_without_a_checkpoint_directory(void **)
{
    struct rig rig;
    rig_init_with(&rig, &pruner_registry_all);
    rig_submit(&rig, WITHOUT_CHECKPOINTS "stop: {pruner: median}\n");
    rig_hello(&rig, 1, "a", 1, 1);
    starts(&rig, 1, key(0, 1), true);
    point(&rig, 1, key(0, 1), 2, 1, 0.9);
    rig_ended(&rig, 1, key(0, 1), 3, END_EXITED);
    struct sweep_summary summary;
    engine_summary(rig.engine, 1, &summary);
    assert_int_equal(summary.counts[TRIAL_FINISHED], 1);
    rig_fini(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(patience_counts_earlier_attempts),
        TEST(what_comes_late_counts_for_no_rule),
        TEST(finished_trials_keep_their_whole_curve),
        TEST(steps_out_of_order_survive_a_restart),
        TEST(nothing_resumes_without_a_checkpoint_directory),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
