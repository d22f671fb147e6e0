/* SPDX-License-Identifier: Apache-2.0 */
/* test_engine_quarantine.c – a node is at fault only if a trial that failed there
 * succeeds elsewhere. */
#include "tests/lib/engine_rig.h"

#include <string.h>

#include "base/minmax.h"
#include "coordinator/engine/engine_state.h"
#include "core/repeat.h"
#include "tests/lib/test.h"

#define BAD  1u /* connections */
#define GOOD 2u

#define SWEEP                                                                          \
    "sweep: 1\nname: s\ncommand: 'true {n}'\nobjective: {metric: acc, goal: max}\n"    \
    "space:\n  n: {int: [0, 100000]}\nbudget: {trials: 40}\n"

static struct agent *agent(const struct rig *rig, uint64_t peer)
{
    return map_u64_get(&rig->engine->peers, peer);
}

static bool is_idle(const struct rig *rig, uint64_t peer)
{
    return list_is_empty(&agent(rig, peer)->attempts);
}

static struct attempt *oldest(const struct rig *rig, uint64_t peer)
{
    assert_false(is_idle(rig, peer));
    return container_of(list_first(&agent(rig, peer)->attempts), struct attempt,
                        agent_node);
}

static void end(struct rig *rig, uint64_t peer, enum attempt_end how)
{
    struct attempt_key key = attempt_key_of(oldest(rig, peer));
    if (how == END_EXITED) {
        rig_whole(rig, peer, key, "acc", 1);
    } else {
        rig_ended(rig, peer, key, 1, how);
    }
}

static unsigned end_all(struct rig *rig, uint64_t peer, enum attempt_end how)
{
    unsigned count = 0;
    for (; !is_idle(rig, peer); count++) {
        end(rig, peer, how);
    }
    return count;
}

static void begin(struct rig *rig, const char *text)
{
    rig_init(rig);
    rig_hello(rig, BAD, "bad", 1, 1);
    rig_hello(rig, GOOD, "good", 1, 1);
    rig_submit(rig, text);
    assert_int_equal(rig->reply_code, ERR_OK);
}

static void start_job(struct rig *rig, uint64_t peer, const char *node, uint32_t slots)
{
    const char id[] = { (char)('a' + peer), '\0' };
    struct msg_hello hello = { .agent_id = id,
                               .host = node,
                               .job_id = id,
                               .boot = 1,
                               .slots = slots,
                               .cpus = slots };
    rig_step(rig, (struct event){ .kind = EV_HELLO, .peer = peer, .as.hello = hello });
}

/* Time passes, and both are heard every now and then. */
static void pass(struct rig *rig, int64_t ms)
{
    for (int64_t left_ms = ms; left_ms > 0; left_ms -= 10 * MS_PER_S) {
        rig_advance(rig, MIN_OF(left_ms, 10 * MS_PER_S));
        rig_step(rig, (struct event){ .kind = EV_HEARTBEAT, .peer = BAD });
        rig_step(rig, (struct event){ .kind = EV_HEARTBEAT, .peer = GOOD });
    }
}

static void quarantine(struct rig *rig)
{
    begin(rig, SWEEP);
    assert_int_equal(end_all(rig, BAD, END_FAILED), SUSPECT_FIRST_FAILURES);
    end(rig, GOOD, END_EXITED); /* another trial's success shows nothing */
    assert_false(agent(rig, BAD)->quarantined);
    end(rig, GOOD, END_EXITED);
    assert_true(agent(rig, BAD)->quarantined);
}

static void finish_without_failures(struct rig *rig)
{
    end_all(rig, GOOD, END_EXITED);
    struct sweep_summary summary = rig_summary(rig, "s");
    assert_int_equal(summary.state, SWEEP_FINISHED);
    assert_int_equal(summary.counts[TRIAL_FINISHED], 40);
    assert_int_equal(summary.counts[TRIAL_FAILED], 0);
}

static void test_a_faulty_node_loses_no_trial(void **)
{
    struct rig rig;
    quarantine(&rig);
    assert_string_equal(
        agent(&rig, BAD)->quarantine_cause,
        "trials keep failing on bad, and one of them succeeded on good");
    finish_without_failures(&rig);
    rig_fini(&rig);
}

static void test_three_faulty_nodes_lose_no_trial(void **)
{
    const uint64_t other = 3;
    struct rig rig;
    rig_init(&rig);
    rig_hello(&rig, BAD, "bad", 1, 1);
    rig_hello(&rig, other, "other", 1, 4);
    rig_hello(&rig, GOOD, "good", 1, 1);
    rig_submit(&rig, SWEEP "run: {parallel: 6}\n");
    rig_hello(&rig, other + 1, "idle", 1, 1); /* takes the first trial that moves */
    while (!is_idle(&rig, GOOD)) {
        if (end_all(&rig, BAD, END_FAILED) + end_all(&rig, other, END_FAILED)
                + end_all(&rig, other + 1, END_FAILED)
            == 0) {
            end(&rig, GOOD, END_EXITED);
        }
    }
    finish_without_failures(&rig);
    rig_fini(&rig);
}

/* Its prefetched attempt starts before the recall arrives, too. */
static void test_a_node_that_breaks_later(void **)
{
    struct rig rig;
    begin(&rig, SWEEP);
    end(&rig, BAD, END_EXITED);
    assert_in_range(end_all(&rig, BAD, END_FAILED), SUSPECT_FAILURES,
                    SUSPECT_FAILURES + 2);
    finish_without_failures(&rig);
    assert_true(agent(&rig, BAD)->quarantined);
    rig_fini(&rig);
}

static void test_a_faulty_node_loses_no_repeat(void **)
{
    struct rig rig;
    begin(&rig, SWEEP "repeats: 3\n");
    end(&rig, BAD, END_EXITED);
    end_all(&rig, BAD, END_FAILED);
    finish_without_failures(&rig);
    const struct runs *runs = engine_sweep(rig.engine, 1)->trials.ptr[0]->runs;
    assert_int_equal(runs->more.len, 2);
    for (size_t i = 0; i < runs->more.len; i++) {
        assert_int_equal(runs->more.ptr[i]->state, TRIAL_FINISHED);
    }
    rig_fini(&rig);
}

static void test_occasional_failures_do_not_move(void **)
{
    struct rig rig;
    begin(&rig, SWEEP);
    for (unsigned i = 0; i < 3 * SUSPECT_FAILURES; i++) {
        end(&rig, BAD, i % SUSPECT_FAILURES == 0 ? END_EXITED : END_FAILED);
        end(&rig, GOOD, END_EXITED);
    }
    assert_int_equal(rig_records(&rig, REC_TRIAL_STATE), 0);
    assert_int_equal(rig_records(&rig, REC_AGENT_STATE), 0);
    rig_fini(&rig);
}

static void test_a_pending_verdict_spares_the_queue(void **)
{
    struct rig rig;
    begin(&rig, SWEEP);
    end_all(&rig, BAD, END_FAILED);
    for (unsigned i = 0; i < 6; i++) {
        pass(&rig, PROBE_INTERVAL_MS);
        assert_int_equal(end_all(&rig, BAD, END_FAILED), 1);
    }
    assert_false(agent(&rig, BAD)->quarantined);
    finish_without_failures(&rig);
    rig_fini(&rig);
}

static void test_a_bug_pauses_and_names_the_nodes(void **)
{
    struct rig rig;
    rig_init(&rig);
    start_job(&rig, BAD, "n1", 1);
    start_job(&rig, GOOD, "n2", 1);
    rig_submit(&rig, SWEEP);
    unsigned runs = end_all(&rig, BAD, END_FAILED) + end_all(&rig, GOOD, END_FAILED);
    assert_in_range(runs, 6, 8);
    const struct sweep *sweep = engine_sweep(rig.engine, 1);
    assert_int_equal(sweep->state, SWEEP_PAUSED);
    assert_non_null(strstr(sweep->cause, "trials all failed on n1, n2"));
    assert_int_equal(rig_records(&rig, REC_AGENT_STATE), 0);
    rig_fini(&rig);
}

static void test_a_job_on_the_same_node_is_no_second_node(void **)
{
    struct rig rig;
    rig_init(&rig);
    start_job(&rig, BAD, "n1", 1);
    start_job(&rig, GOOD, "n1", 1);
    rig_submit(&rig, SWEEP);
    for (unsigned i = 0; i < 3; i++) {
        end(&rig, i % 2 == 0 ? BAD : GOOD, END_FAILED);
    }
    assert_int_equal(rig_summary(&rig, "s").state, SWEEP_PAUSED);
    assert_int_equal(rig_records(&rig, REC_TRIAL_STATE), 0);
    rig_fini(&rig);
}

static void test_limits_and_interruptions_say_nothing(void **)
{
    static const enum attempt_end ends[] = { END_OOM, END_PREEMPTED, END_TIMEOUT,
                                             END_CANCELLED };
    struct rig rig;
    begin(&rig, SWEEP);
    for (size_t i = 0; i < 4 * ARRAY_LEN(ends); i++) {
        end(&rig, BAD, ends[i % ARRAY_LEN(ends)]);
        end(&rig, GOOD, END_EXITED);
        assert_int_equal(agent(&rig, BAD)->node->failures.len, 0);
    }
    rig_fini(&rig);
}

/* Every third point fails on any node. Failures end before successes do. */
static bool end_next(struct rig *rig, uint64_t jobs, uint64_t turn)
{
    for (uint64_t peer = 1; peer <= jobs; peer++) {
        LIST_FOREACH (link, &agent(rig, peer)->attempts) {
            const struct attempt *attempt =
                container_of(link, struct attempt, agent_node);
            if (!attempt->prefetch
                && (peer % 4 == 1 || attempt->trial->number % 3 == 0)) {
                rig_ended(rig, peer, attempt_key_of(attempt), 1, END_FAILED);
                return true;
            }
        }
    }
    for (uint64_t i = 0; i < jobs; i++) {
        if (!is_idle(rig, 1 + (turn + i) % jobs)) {
            end(rig, 1 + (turn + i) % jobs, END_EXITED);
            return true;
        }
    }
    return false;
}

static void check_cluster(uint64_t jobs, uint32_t slots)
{
    static const char *const nodes[] = { "n4", "n1", "n2", "n3" };
    struct rig rig;
    rig_init(&rig);
    rig.points = 54;
    for (uint64_t peer = 1; peer <= jobs; peer++) {
        start_job(&rig, peer, nodes[peer % 4], slots);
    }
    rig_submit(&rig, SWEEP);
    uint64_t turn = 0;
    while (end_next(&rig, jobs, turn)) {
        turn++;
    }
    const struct sweep *sweep = engine_sweep(rig.engine, 1);
    assert_int_equal(sweep->state, SWEEP_FINISHED);
    assert_int_equal(sweep->counts[TRIAL_FINISHED], 36);
    for (size_t i = 0; i < sweep->trials.len; i++) {
        /* A bad point may meet a second node that has not worked yet. */
        assert_in_range(sweep->trials.ptr[i]->attempts, 1, i % 3 == 0 ? 3 : 2);
    }
    for (uint64_t peer = 1; peer <= jobs; peer++) {
        assert_int_equal(agent(&rig, peer)->quarantined, peer % 4 == 1);
    }
    rig_fini(&rig);
}

static void test_bad_points_and_a_faulty_node(void **)
{
    check_cluster(4, 1);
    check_cluster(4, 4);
    check_cluster(12, 1);
}

static void test_a_probe_after_its_rest(void **)
{
    struct rig rig;
    quarantine(&rig);
    pass(&rig, PROBE_INTERVAL_MS - 1);
    assert_true(is_idle(&rig, BAD));
    pass(&rig, 1);
    const struct trial *probe = oldest(&rig, BAD)->trial;
    assert_int_equal(end_all(&rig, BAD, END_FAILED), 1);
    assert_int_equal(probe->state, TRIAL_QUEUED);
    pass(&rig, PROBE_INTERVAL_MS);
    end(&rig, BAD, END_EXITED);
    assert_false(agent(&rig, BAD)->quarantined);
    assert_false(is_idle(&rig, BAD));
    rig_fini(&rig);
}

static void test_a_new_process_is_in_use_at_once(void **)
{
    struct rig rig;
    quarantine(&rig);
    rig_hello(&rig, BAD, "bad", 2, 1);
    assert_false(agent(&rig, BAD)->quarantined);
    assert_false(is_idle(&rig, BAD));
    rig_fini(&rig);
}

static void test_a_restart_keeps_it(void **)
{
    struct rig rig;
    quarantine(&rig);
    rig.now_ms += PROBE_INTERVAL_MS / 2;
    rig_restart(&rig);
    rig_hello(&rig, GOOD, "good", 1, 1);
    rig_hello(&rig, BAD, "bad", 1, 1);
    assert_true(agent(&rig, BAD)->quarantined);
    pass(&rig, PROBE_INTERVAL_MS / 2 - 1);
    assert_true(is_idle(&rig, BAD));
    pass(&rig, 1);
    assert_false(is_idle(&rig, BAD));
    rig_fini(&rig);
}

static void test_it_works_when_nobody_else_can(void **)
{
    struct rig rig;
    quarantine(&rig);
    rig_step(&rig, (struct event){ .kind = EV_BYE, .peer = GOOD });
    assert_true(agent(&rig, BAD)->quarantined);
    assert_false(is_idle(&rig, BAD));
    rig_fini(&rig);
}

static void test_a_repeat_moves_past_a_trial_beyond_the_budget(void **)
{
    struct rig rig;
    rig_init(&rig);
    rig_hello(&rig, GOOD, "good", 1, 1);
    rig_submit(
        &rig,
        "sweep: 1\nname: s\ncommand: 'true {n}'\nobjective: {metric: acc, goal: min}\n"
        "space: {n: {int: [0, 9]}}\nbudget: {trials: 2}\nrepeats: 3\n");
    rig_hello(&rig, BAD, "bad", 1, 2);
    const struct trial *replaced = oldest(&rig, BAD)->trial;
    end(&rig, BAD, END_FAILED);  /* a new trial takes its share of the budget */
    end(&rig, GOOD, END_EXITED); /* each agent gets a repeat */
    assert_int_equal(replaced->state, TRIAL_FAILED);
    bool is_second = oldest(&rig, GOOD)->trial->number == run_number(0, 2);
    struct attempt_key repeat = { 1, run_number(0, is_second ? 3 : 2), 1 };
    rig_ended(&rig, BAD, repeat, 1, END_FAILED);
    end(&rig, GOOD, END_EXITED);
    assert_int_equal(oldest(&rig, GOOD)->trial->number, repeat.trial);
    assert_int_equal(replaced->state, TRIAL_FAILED);
    rig_fini(&rig);
}

static void test_a_faulty_node_idles_while_others_are_excluded(void **)
{
    struct rig rig;
    const uint64_t other = 3;
    quarantine(&rig);
    rig_hello(&rig, other, "other", 1, 1); /* or the exclusion would pause the sweep */
    struct report report = { .key = attempt_key_of(oldest(&rig, GOOD)),
                             .first_seq = 1,
                             .has_ended = true,
                             .ended = { .end = END_FAILED,
                                        .log_actions = LOG_EXCLUDE_AGENT } };
    rig_step(&rig,
             (struct event){ .kind = EV_REPORT, .peer = GOOD, .as.report = report });
    rig_step(&rig, (struct event){ .kind = EV_BYE, .peer = other });
    pass(&rig, RIG_LEASE_MS);
    assert_int_equal(rig_summary(&rig, "s").state, SWEEP_RUNNING);
    assert_true(is_idle(&rig, BAD));
    rig_fini(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_faulty_node_loses_no_trial),
        cmocka_unit_test(test_three_faulty_nodes_lose_no_trial),
        cmocka_unit_test(test_a_node_that_breaks_later),
        cmocka_unit_test(test_a_faulty_node_loses_no_repeat),
        cmocka_unit_test(test_occasional_failures_do_not_move),
        cmocka_unit_test(test_a_pending_verdict_spares_the_queue),
        cmocka_unit_test(test_a_bug_pauses_and_names_the_nodes),
        cmocka_unit_test(test_a_job_on_the_same_node_is_no_second_node),
        cmocka_unit_test(test_limits_and_interruptions_say_nothing),
        cmocka_unit_test(test_bad_points_and_a_faulty_node),
        cmocka_unit_test(test_a_probe_after_its_rest),
        cmocka_unit_test(test_a_new_process_is_in_use_at_once),
        cmocka_unit_test(test_a_restart_keeps_it),
        cmocka_unit_test(test_it_works_when_nobody_else_can),
        TEST(test_a_repeat_moves_past_a_trial_beyond_the_budget),
        TEST(test_a_faulty_node_idles_while_others_are_excluded),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
