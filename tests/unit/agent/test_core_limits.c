/* SPDX-License-Identifier: Apache-2.0 */
/* test_core_limits.c – attempts that are stopped while the coordinator is away, by what
 * it said before. */
#include "tests/unit/agent/rig.h"

#include <math.h>
#include <string.h>

/* loss: 0.5 at step 2, 0.3 at step 6. */
static const struct limit usual[] = {
    { .rule = "asha", .kind = LIMIT_ABOVE, .rung = 0, .step = 2, .value = 0.5 },
    { .rule = "asha", .kind = LIMIT_ABOVE, .rung = 1, .step = 6, .value = 0.3 }
};

static void tell(struct rig *rig, bool maximize, const struct limit *limits, size_t len)
{
    rig_step(rig,
             (struct agent_event){ .kind = AGENT_EV_LIMITS,
                                   .as.limits = { .key = rig_key(1, 0),
                                                  .metric = maximize ? "acc" : "loss",
                                                  .maximize = maximize,
                                                  .items = limits,
                                                  .len = len } });
}

static void
point_at(struct rig *rig, uint64_t serial, const char *name, int64_t step, double value)
{
    struct agent_point point = {
        .name = name, .step = step, .time_ms = 5, .value = value
    };
    rig_step(rig, (struct agent_event){ .kind = AGENT_EV_POINTS,
                                        .serial = serial,
                                        .as.points = { .points = &point, .len = 1 } });
}

static void loss_at(struct rig *rig, uint64_t serial, int64_t step, double value)
{
    point_at(rig, serial, "loss", step, value);
}

/* Attempt 1 of trial 0 runs and knows the usual limits; all before is acknowledged. */
static uint64_t running(struct rig *rig)
{
    rig_init(rig, 1);
    rig_ready(rig);
    uint64_t serial = rig_assign(rig, 1, 0);
    tell(rig, false, usual, ARRAY_LEN(usual));
    rig_started(rig, serial);
    rig_sleep(rig, AGENT_STARTED_LINGER_MS);
    rig_ack(rig, 1, 0, 1);
    return serial;
}

static void peer_down(struct rig *rig)
{
    rig_step(rig, (struct agent_event){ .kind = AGENT_EV_PEER_DOWN });
}

static bool is_stopped(const struct rig *rig)
{
    return rig_count(rig, AGENT_FX_TERM) == 1;
}

static void a_poor_attempt_is_stopped_and_its_end_says_why(void **)
{
    struct rig rig;
    uint64_t serial = running(&rig);
    peer_down(&rig);
    loss_at(&rig, serial, 1, 9); /* not at a rung yet */
    assert_false(is_stopped(&rig));
    loss_at(&rig, serial, 3, 0.6);
    assert_true(is_stopped(&rig));
    assert_int_equal(rig_get(&rig, AGENT_FX_TERM)->as.term.grace_ms, 10000);
    rig_exit_termed(&rig, serial);
    const struct report *report = rig_report(&rig);
    assert_true(report->judged);
    assert_int_equal(report->points.len, 2);
    assert_int_equal(report->ended.end, END_PRUNED);
    assert_string_equal(report->stopped_by.rule, "asha");
    assert_int_equal(report->stopped_by.rung, 0);
    assert_int_equal(report->stopped_by.step, 3);
    assert_true(report->stopped_by.value == 0.6 && report->stopped_by.threshold == 0.5);
    assert_string_equal(report->cause,
                        "asha at rung 0: loss 0.6 at step 3 is worse than 0.5 (by the "
                        "agent, while the coordinator was away)");
    rig_fini(&rig);
}

static void it_decides_nothing_while_somebody_is_there(void **)
{
    struct rig rig;
    uint64_t serial = running(&rig);
    loss_at(&rig, serial, 2, 9);
    assert_false(is_stopped(&rig));
    assert_false(rig_report(&rig)->judged);
    peer_down(&rig);
    /* Told, and so not for us to judge, nor is what comes before the next rung. */
    loss_at(&rig, serial, 5, 9);
    assert_false(is_stopped(&rig));
    loss_at(&rig, serial, 6, 0.31);
    assert_true(is_stopped(&rig));
    rig_fini(&rig);
}

static void silence_is_absence_too(void **)
{
    struct rig rig;
    uint64_t serial = running(&rig);
    loss_at(&rig, serial, 1, 9);
    rig_sleep(&rig, AGENT_ALONE_MS - 1);
    loss_at(&rig, serial, 2, 0.4);
    assert_false(is_stopped(&rig));
    rig_sleep(&rig, 1);
    loss_at(&rig, serial, 7, 0.4);
    assert_true(is_stopped(&rig));
    rig_fini(&rig);
}

static void steps_that_come_late_or_again_decide_nothing(void **)
{
    struct rig rig;
    uint64_t serial = running(&rig);
    peer_down(&rig);
    loss_at(&rig, serial, 2, 0.5); /* as good as it must be */
    loss_at(&rig, serial, 2, 9);
    loss_at(&rig, serial, 1, 9);
    loss_at(&rig, serial, -3, 9);
    point_at(&rig, serial, "other", 9, 9);
    assert_false(is_stopped(&rig));
    loss_at(&rig, serial, 6, (double)NAN); /* is worse than any number */
    assert_true(is_stopped(&rig));
    rig_fini(&rig);
}

static void greater_may_be_better(void **)
{
    struct rig rig;
    rig_init(&rig, 1);
    rig_ready(&rig);
    uint64_t serial = rig_assign(&rig, 1, 0);
    const struct limit least = {
        .rule = "asha", .kind = LIMIT_BELOW, .step = 2, .value = 0.5
    };
    tell(&rig, true, &least, 1);
    rig_started(&rig, serial);
    peer_down(&rig);
    point_at(&rig, serial, "acc", 1, 0.1);
    assert_false(is_stopped(&rig));
    point_at(&rig, serial, "acc", 2, 0.49);
    assert_true(is_stopped(&rig));
    rig_fini(&rig);
}

static void newer_limits_take_the_place_of_older(void **)
{
    struct rig rig;
    uint64_t serial = running(&rig);
    const struct limit tight = {
        .rule = "hyperband", .kind = LIMIT_ABOVE, .step = 2, .value = 0.1
    };
    tell(&rig, false, &tight, 1);
    peer_down(&rig);
    loss_at(&rig, serial, 2, 0.4);
    assert_true(is_stopped(&rig));
    rig_exit_termed(&rig, serial);
    assert_string_equal(rig_report(&rig)->stopped_by.rule, "hyperband");
    rig_fini(&rig);
}

/* The sweep was edited. */
static void limits_of_another_metric_say_nothing(void **)
{
    struct rig rig;
    uint64_t serial = running(&rig);
    tell(&rig, true, usual, ARRAY_LEN(usual));
    peer_down(&rig);
    loss_at(&rig, serial, 7, 9);
    assert_false(is_stopped(&rig));
    rig_exit(&rig, serial, 0);
    assert_false(rig_report(&rig)->judged);
    rig_fini(&rig);
}

/* From step 3 on, every second step: 0.2 to 0.8. */
static void fixed_limits_hold_at_each_report(void **)
{
    struct limit sides[] = {
        { .rule = "threshold", .kind = LIMIT_BELOW, .value = 0.2 },
        { .rule = "threshold", .kind = LIMIT_ABOVE, .value = 0.8 }
    };
    struct rig rig;
    uint64_t serial = running(&rig);
    for (size_t i = 0; i < ARRAY_LEN(sides); i++) {
        sides[i].rung = -1;
        sides[i].step = 3;
        sides[i].every = 2;
    }
    tell(&rig, false, sides, ARRAY_LEN(sides));
    peer_down(&rig);
    loss_at(&rig, serial, 2, 9);
    loss_at(&rig, serial, 3, 0.8);
    loss_at(&rig, serial, 4, 9);
    loss_at(&rig, serial, 6, 0.2); /* looked at in place of step 5 */
    assert_false(is_stopped(&rig));
    loss_at(&rig, serial, 7, 0.1);
    assert_true(is_stopped(&rig));
    rig_exit_termed(&rig, serial);
    const struct report *report = rig_report(&rig);
    assert_int_equal(report->stopped_by.rung, -1);
    assert_true(report->stopped_by.value == 0.1 && report->stopped_by.threshold == 0.2);
    assert_non_null(strstr(report->cause, "threshold: loss 0.1 at step 7"));
    rig_fini(&rig);
}

static void a_limit_may_tolerate_spikes(void **)
{
    const struct limit limit = {
        .rule = "auto", .kind = LIMIT_ABOVE, .reports = 2, .every = 1, .value = 0.5
    };
    struct rig rig;
    rig_init(&rig, 1);
    rig_ready(&rig);
    uint64_t serial = rig_assign(&rig, 1, 0);
    tell(&rig, false, &limit, 1);
    rig_started(&rig, serial);
    loss_at(&rig, serial, 1, 0.3);
    peer_down(&rig);
    loss_at(&rig, serial, 2, 0.9);
    loss_at(&rig, serial, 3, 0.9);
    assert_false(is_stopped(&rig));
    loss_at(&rig, serial, 4, 0.9);
    assert_true(is_stopped(&rig));
    rig_fini(&rig);
}

/* It counts what was reported while somebody was there, too. */
static void patience_ends(void **)
{
    const struct limit idle = {
        .rule = "patience", .kind = LIMIT_IDLE, .rung = -1, .reports = 2, .value = 0.05
    };
    struct rig rig;
    rig_init(&rig, 1);
    rig_ready(&rig);
    uint64_t serial = rig_assign(&rig, 1, 0);
    tell(&rig, false, &idle, 1);
    rig_started(&rig, serial);
    loss_at(&rig, serial, 1, 0.3);
    loss_at(&rig, serial, 2, 0.5);
    peer_down(&rig);
    loss_at(&rig, serial, 3, 0.4);
    assert_false(is_stopped(&rig));
    loss_at(&rig, serial, 4, 0.6); /* the best of the last three is 0.4 */
    assert_true(is_stopped(&rig));
    rig_exit_termed(&rig, serial);
    const struct report *report = rig_report(&rig);
    assert_string_equal(report->stopped_by.rule, "patience");
    assert_true(report->stopped_by.value == 0.4
                && report->stopped_by.threshold == 0.35);
    rig_fini(&rig);
}

/* What is said after a stop here is marked too, whoever is back. */
static void a_stop_stays_ours(void **)
{
    struct rig rig;
    uint64_t serial = running(&rig);
    peer_down(&rig);
    loss_at(&rig, serial, 2, 9);
    assert_true(is_stopped(&rig));
    struct verdict keep = { .key = rig_key(1, 0),
                            .verdict = VERDICT_KEEP,
                            .acked_seq = 1 };
    rig_step(&rig, (struct agent_event){ .kind = AGENT_EV_PEER_UP });
    rig_welcome(&rig, "home-1", &keep, 1);
    rig_ack(&rig, 1, 0, 2);
    loss_at(&rig, serial, 6, 9);
    assert_true(rig_report(&rig)->judged);
    rig_stop(&rig, 1, 0, STOP_PRUNED);
    assert_int_equal(rig_count(&rig, AGENT_FX_TERM), 0);
    rig_ack(&rig, 1, 0, 3);
    rig_exit_termed(&rig, serial);
    assert_string_equal(rig_report(&rig)->stopped_by.rule, "asha");
    rig_fini(&rig);
}

/* It ended by itself before TERM came: a whole trial. */
static void an_end_that_was_first_is_not_pruned(void **)
{
    struct rig rig;
    uint64_t serial = running(&rig);
    peer_down(&rig);
    loss_at(&rig, serial, 2, 9);
    assert_true(is_stopped(&rig));
    rig_exit(&rig, serial, 0);
    assert_int_equal(rig_report(&rig)->ended.end, END_EXITED);
    assert_null(rig_report(&rig)->stopped_by.rule);
    rig_fini(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_poor_attempt_is_stopped_and_its_end_says_why),
        TEST(it_decides_nothing_while_somebody_is_there),
        TEST(silence_is_absence_too),
        TEST(steps_that_come_late_or_again_decide_nothing),
        TEST(greater_may_be_better),
        TEST(newer_limits_take_the_place_of_older),
        TEST(limits_of_another_metric_say_nothing),
        TEST(fixed_limits_hold_at_each_report),
        TEST(a_limit_may_tolerate_spikes),
        TEST(patience_ends),

        TEST(a_stop_stays_ours),
        TEST(an_end_that_was_first_is_not_pruned),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
