/* SPDX-License-Identifier: Apache-2.0 */
/* test_engine_second_node.c – sweeps in a pool whose first node is broken. Like Slurm,
 * the batch system here fills one node before it uses the next. */
#include <string.h>

#include "coordinator/engine/engine_state.h"
#include "tests/lib/engine_rig.h"
#include "tests/lib/test.h"

enum {
    JOBS_MAX = 100,
    MINUTE = 60000 / POOL_TICK_MS,
    TICKS_MAX = 180 * MINUTE,
    JOBS_PER_NODE = 4
};

struct scenario {
    uint32_t jobs, slots, points;
    uint32_t ticks;                  /* that a job takes to end one trial */
    bool reports;                    /* a step before it fails */
    bool has_bug;                    /* it fails on every node */
    uint32_t slow_trial, slow_ticks; /* that trial takes so long, and succeeds */
    uint32_t busy_ticks;             /* until then, only the first job starts */
    uint32_t good_first,
        bad_points; /* the first node fails only so many, after those */
};

struct cluster {
    struct rig rig;
    struct scenario is;
    size_t answered;
    const char *node_of[JOBS_MAX]; /* by the job's number; NULL: it does not run */
    const struct pool_call *pending[JOBS_MAX];
    uint32_t failures, successes, now;
};

static const char *const nodes[] = { "n1", "n2", "n3", "n4" };

static bool
may_use(const struct cluster *c, const struct pool_call *call, const char *node)
{
    size_t jobs = 0;
    for (size_t i = 0; i < call->env.len; i++) {
        if (strstr(call->env.ptr[i], node) != NULL) {
            return false; /* excluded */
        }
    }
    for (size_t job = 0; job < JOBS_MAX; job++) {
        jobs += c->node_of[job] == node;
    }
    return jobs < JOBS_PER_NODE;
}

static void start_job(struct cluster *c, const struct pool_call *call)
{
    uint32_t job = call->jobs.ptr[0];
    AUTO_FREE char *name = mem_printf("winnow-00000000-%u", job);
    c->pending[job] = NULL;
    for (size_t i = 0; i < ARRAY_LEN(nodes) && c->node_of[job] == NULL; i++) {
        c->node_of[job] = may_use(c, call, nodes[i]) ? nodes[i] : NULL;
    }
    assert_non_null(c->node_of[job]);
    struct msg_hello hello = { .agent_id = name,
                               .host = c->node_of[job],
                               .job = name,
                               .boot = 1,
                               .slots = c->is.slots,
                               .cpus = c->is.slots };
    rig_step(&c->rig,
             (struct event){ .kind = EV_HELLO, .peer = job, .as.hello = hello });
}

static void answer(struct cluster *c, const struct pool_call *call)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(4096);
    for (size_t i = 0; i < call->jobs.len; i++) {
        uint32_t job = call->jobs.ptr[i];
        if (call->call == POOL_BACK) {
            c->node_of[job] = NULL;
            c->pending[job] = NULL;
            rig_step(&c->rig, (struct event){ .kind = EV_BYE, .peer = job });
        } else if (call->call == POOL_LOOK) {
            strbuf_addf(&text, "winnow-00000000-%u\t%s\t17\t\n", job,
                        c->node_of[job] != NULL   ? "runs"
                        : c->pending[job] != NULL ? "waits"
                                                  : "ended");
        }
    }
    struct pool_answer said = { .pool = call->pool,
                                .call = call->call,
                                .jobs = call->jobs.ptr,
                                .jobs_len = call->jobs.len,
                                .ok = true,
                                .text = call->call == POOL_ASK ? "17\n"
                                                               : strbuf_cstr(&text) };
    rig_step(&c->rig, (struct event){ .kind = EV_POOL_SAID, .as.pool_said = said });
    if (call->call == POOL_ASK) {
        assert_true(call->jobs.ptr[0] < JOBS_MAX);
        c->pending[call->jobs.ptr[0]] = call;
    }
}

static void end_trial(struct cluster *c, uint32_t job)
{
    const struct agent *agent = map_u64_get(&c->rig.engine->peers, job);
    if (list_is_empty(&agent->attempts)) {
        return;
    }
    struct attempt_key key = attempt_key_of(
        container_of(list_first(&agent->attempts), struct attempt, agent_node));
    if (key.trial == c->is.slow_trial && c->is.slow_ticks > 0) {
        rig_started(&c->rig, job, key, 1);
        if (c->now >= c->is.slow_ticks) {
            rig_whole(&c->rig, job, key, "acc", 1);
        }
        return;
    }
    if ((c->node_of[job] != nodes[0] && !c->is.has_bug)
        || c->successes < c->is.good_first
        || (c->is.bad_points > 0 && c->failures == c->is.bad_points)) {
        c->successes++;
        rig_whole(&c->rig, job, key, "acc", 1);
        return;
    }
    rig_started(&c->rig, job, key, 1);
    if (c->is.reports) {
        rig_point(&c->rig, job, key, 2, "acc", 0);
    }
    rig_ended(&c->rig, job, key, c->is.reports ? 3 : 2, END_FAILED);
    c->failures++;
}

static void tick(struct cluster *c)
{
    rig_advance(&c->rig, POOL_TICK_MS);
    while (c->answered < c->rig.calls.len) {
        answer(c, c->rig.calls.ptr[c->answered++]);
    }
    for (uint32_t job = 1; job < JOBS_MAX; job++) {
        if (c->pending[job] != NULL && (job == 1 || c->now >= c->is.busy_ticks)) {
            start_job(c, c->pending[job]);
        }
        if (c->node_of[job] != NULL) {
            rig_step(&c->rig, (struct event){ .kind = EV_HEARTBEAT, .peer = job });
        }
        if (c->node_of[job] != NULL && (c->now + job) % c->is.ticks == 0) {
            end_trial(c, job);
        }
    }
}

static const struct sweep *run(struct cluster *c)
{
    AUTO_FREE char *text = mem_printf(
        "sweep: 1\nname: s\ncommand: 'true {n}'\nobjective: {metric: acc, goal: max}\n"
        "space: {n: {int: [0, 100000]}}\nbudget: {trials: 40}\n"
        "pools: [{kind: slurm, max_jobs: %u, slots: %u}]\n",
        c->is.jobs, c->is.slots);
    rig_init(&c->rig);
    c->rig.points = c->is.points;
    rig_submit(&c->rig, text);
    assert_int_equal(c->rig.reply_code, ERR_OK);
    const struct sweep *sweep = engine_sweep(c->rig.engine, 1);
    for (; c->now < TICKS_MAX && sweep->state == SWEEP_RUNNING; c->now++) {
        tick(c);
    }
    return sweep;
}

static bool goes_well(struct scenario is)
{
    struct cluster c = { .is = is };
    const struct sweep *sweep = run(&c);
    /* Each slot may fail a first trial, its replacement and a moved one. */
    bool is_good = sweep->state != SWEEP_RUNNING
                   && c.failures <= 3 * (is.jobs * is.slots + SUSPECT_FIRST_FAILURES)
                   && sweep->counts[TRIAL_FINISHED] == (is.has_bug ? 0 : is.points);
    if (!is_good) {
        print_error(
            "%u jobs, %u slots, %u ticks, reports %d: %s after %u failures, with "
            "%u of %u results\n",
            is.jobs, is.slots, is.ticks, is.reports, sweep_state_name(sweep->state),
            c.failures, sweep->counts[TRIAL_FINISHED], is.points);
    }
    rig_fini(&c.rig);
    return is_good;
}

static void check_all(bool has_bug)
{
    static const uint32_t jobs[] = { 1, 2, 4, 6 };
    static const uint32_t points[] = { 1, 2, 5, 30 };
    bool are_good = true;
    for (size_t i = 0; i < ARRAY_LEN(jobs) * ARRAY_LEN(points); i++) {
        for (unsigned bits = 0; bits < 8; bits++) {
            are_good &=
                goes_well((struct scenario){ .jobs = jobs[i % ARRAY_LEN(jobs)],
                                             .points = points[i / ARRAY_LEN(jobs)],
                                             .slots = (bits & 1) != 0 ? 4 : 1,
                                             .ticks = (bits & 2) != 0 ? 20 : 1,
                                             .reports = (bits & 4) != 0,
                                             .has_bug = has_bug });
        }
    }
    assert_true(are_good);
}

static void test_every_point_gets_its_result(void **)
{
    check_all(false);
}

static void test_a_bug_stops_the_sweep_soon(void **)
{
    check_all(true);
}

static void test_on_a_busy_cluster(void **)
{
    static const struct {
        struct scenario is;
        uint32_t results, failures_max, minutes_max;
    } rows[] = {
        /* A broken node, from the start or later. */
        { { .points = 30, .busy_ticks = 50 * MINUTE }, 30, 10, 55 },
        { { .points = 40, .busy_ticks = 30 * MINUTE, .good_first = 5 }, 40, 20, 35 },
        /* A bug. */
        { { .points = 30, .busy_ticks = TICKS_MAX, .has_bug = true }, 0, 10, 61 },
        { { .points = 1, .busy_ticks = TICKS_MAX, .has_bug = true }, 0, 1, 61 },
        /* Bad points, in the middle or at the end. */
        { { .points = 30, .busy_ticks = TICKS_MAX, .good_first = 3, .bad_points = 9 },
          21,
          9,
          2 },
        { { .points = 30, .busy_ticks = TICKS_MAX, .good_first = 21 }, 21, 9, 12 },
    };
    for (size_t i = 0; i < 2 * ARRAY_LEN(rows); i++) {
        struct cluster c = { .is = rows[i / 2].is };
        c.is.jobs = i % 2 == 0 ? 1 : 4;
        c.is.slots = c.is.ticks = 1;
        const struct sweep *sweep = run(&c);
        assert_int_equal(sweep->counts[TRIAL_FINISHED], rows[i / 2].results);
        assert_in_range(c.failures, 1, rows[i / 2].failures_max);
        assert_in_range(c.now, 0, rows[i / 2].minutes_max * MINUTE);
        rig_fini(&c.rig);
    }
}

static void test_an_older_trial_does_not_clear_a_node(void **)
{
    for (uint32_t i = 0; i < 3 * 40; i++) {
        struct cluster c = { .is = { .jobs = 2 + i % 3,
                                     .slots = 1,
                                     .ticks = 1,
                                     .points = 40,
                                     .good_first = 5,
                                     .slow_ticks = 1 + i / 3 } };
        assert_int_equal(run(&c)->counts[TRIAL_FINISHED], 40);
        assert_in_range(c.now, 0, MINUTE);
        rig_fini(&c.rig);
    }
}

static void test_the_first_trials_are_awaited_before_a_pause(void **)
{
    struct cluster c = { .is = { .jobs = 2,
                                 .slots = 1,
                                 .ticks = 1,
                                 .points = 8,
                                 .has_bug = true,
                                 .slow_trial = 2,
                                 .slow_ticks = MINUTE } };
    assert_int_equal(run(&c)->counts[TRIAL_FINISHED], 1);
    rig_fini(&c.rig);
}

static void test_a_small_sweep_names_the_node(void **)
{
    for (uint32_t points = 1; points <= 2; points++) {
        struct cluster c = {
            .is = { .jobs = 1, .slots = 1, .ticks = 1, .points = points }
        };
        run(&c);
        assert_string_equal(
            text_or(c.rig.warning, ""),
            "n1 may be faulty: a trial that failed there succeeded on n2");
        rig_fini(&c.rig);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_every_point_gets_its_result),
        TEST(test_a_bug_stops_the_sweep_soon),
        TEST(test_on_a_busy_cluster),
        TEST(test_an_older_trial_does_not_clear_a_node),
        TEST(test_the_first_trials_are_awaited_before_a_pause),
        TEST(test_a_small_sweep_names_the_node),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
