/* SPDX-License-Identifier: Apache-2.0 */
/* test_serving.c – who is asked what, and what becomes of it, step by step. */
#include "base/mem.h"
#include "tests/unit/serving/engine/rig.h"

#include <inttypes.h>
#include <string.h>

#define assert_said(expr, text) assert_string_equal((expr), (text))

static int setup(void **state)
{
    struct rig *rig = mem_alloc(sizeof *rig);
    rig_init(rig, BATCHING_AUTO, false);
    *state = rig;
    return 0;
}

static int teardown(void **state)
{
    rig_fini(*state);
    mem_free(*state);
    return 0;
}

/* A version in use with workers 1 … n, whose answers do not depend on what is beside.
 */
static void serve(struct rig *rig, uint64_t n)
{
    struct serving_request example = rig_request(0, "", "0\n");
    serving_add(rig->serving, 1, &example);
    serving_use(rig->serving, 1);
    for (uint64_t worker = 1; worker <= n; worker++) {
        rig_hello(rig, worker, 1);
        const char *said = rig_event(rig, worker, SERVING_EV_READY);
        uint64_t batch = worker == 1 ? 1 : worker + 1;
        assert_non_null(strstr(said, " 0"));
        said = rig_done(rig, worker, batch, "[0]");
        if (worker == 1) {
            assert_said(said, "");
            assert_said(rig_event(rig, 1, SERVING_EV_READY), "work 1 #2 0");
            assert_said(rig_done(rig, 1, 2, "[0]"), "");
        }
    }
    assert_non_null(strstr(rig_time(rig, 0), "ready 1 with "));
}

static void test_together(void **state)
{
    struct rig *rig = *state;
    serve(rig, 1);
    rig_submit(rig, 10, "1\n");
    rig_submit(rig, 11, "2\n3\n");
    assert_said(rig_time(rig, 0), "work 1 #3 1|2,3");
    rig_submit(rig, 12, "4\n");
    assert_said(rig_time(rig, 0), "work 1 #4 4"); /* it has always something to do */
    rig_submit(rig, 13, "5\n");
    rig_submit(rig, 14, "6\n");
    assert_said(rig_time(rig, 0), "");
    assert_said(rig_done(rig, 1, 3, "[1]"), "answer 10 [1]");
    assert_said(rig_time(rig, 0), "");
    assert_said(rig_done(rig, 1, 3, "[2, 3]"), "answer 11 [2, 3]");
    assert_said(rig_time(rig, 0), "work 1 #5 5|6");
    assert_said(rig_done(rig, 1, 4, "[4]"), "answer 12 [4]");
    assert_said(rig_done(rig, 1, 5, "[5]|[6]"), "answer 13 [5]; answer 14 [6]");
}

static void submit_with(struct rig *rig, uint64_t id, const char *head, bool alone)
{
    struct err err = {};
    AUTO_FREE char *rows = mem_printf("%" PRIu64 "\n", id);
    struct serving_request request = rig_request(id, head, rows);
    request.alone = alone;
    assert_ok(serving_submit(rig->serving, rig->now, &request, &err), &err);
}

static void test_heads(void **state)
{
    struct rig *rig = *state;
    serve(rig, 1);
    for (uint64_t id = 0; id < 6; id++) {
        submit_with(rig, id, id % 2 == 1 ? "odd" : "even", id == 4);
    }
    assert_said(rig_time(rig, 0), "work 1 #3 0|2; work 1 #4 1|3|5");
    assert_said(rig_done(rig, 1, 3, "[0]|[2]"), "answer 0 [0]; answer 2 [2]");
    assert_said(rig_time(rig, 0), "work 1 #5 4");
}

static void test_shares(void **state)
{
    struct rig *rig = *state;
    serve(rig, 3);
    rig_submit(rig, 10, "1\n");
    rig_submit(rig, 11, "2\n");
    rig_submit(rig, 12, "3\n");
    rig_submit(rig, 13, "4\n");
    assert_said(rig_time(rig, 0), "work 1 #5 1|2; work 2 #6 3; work 3 #7 4");
    rig_submit(rig, 14, "5\n");
    assert_said(rig_time(rig, 0), "work 2 #8 5"); /* least rows */
}

/* No response of a batch is delivered once any worker has found a dependence. */
static void test_dependent(void **state)
{
    struct rig *rig = *state;
    struct err err = {};
    serve(rig, 1);
    rig_submit(rig, 10, "1\n");
    rig_submit(rig, 11, "2\n");
    assert_said(rig_time(rig, 0), "work 1 #3 1|2");
    rig->verdict = BATCH_DEPENDENT;
    assert_said(rig_done(rig, 1, 3, "[-1]|[1]"), "notice: batching is now off");
    rig_submit(rig, 12, "3\n");
    rig_submit(rig, 13, "4\n");
    assert_said(rig_time(rig, 0), "work 1 #4 2; work 1 #5 1");
    assert_said(rig_done(rig, 1, 4, "[0]"), "answer 11 [0]");
    assert_said(rig_time(rig, 0), "work 1 #6 3");
    struct serving_request large =
        rig_request(14, "", "12345678901234567890\n12345678901234567890\n");
    assert_code(serving_submit(rig->serving, rig->now, &large, &err), ERR_TOOBIG);
}

static void test_batching_off(void **state)
{
    struct rig *rig = *state;
    rig_fini(rig);
    rig_init(rig, BATCHING_OFF, false);
    serve(rig, 1);
    rig_submit(rig, 10, "1\n2\n");
    rig_submit(rig, 11, "3\n");
    assert_said(rig_time(rig, 0), "work 1 #3 1,2; work 1 #4 3");
    assert_non_null(strstr(rig_done(rig, 1, 3, "+"), "refuse 10 ERR_TOOBIG"));
}

static void test_stray_line(void **state)
{
    struct rig *rig = *state;
    serve(rig, 1);
    rig_submit(rig, 10, "1\n");
    rig_submit(rig, 11, "2\n");
    rig_time(rig, 0);
    rig->is_stray = true;
    assert_said(rig_failed(rig, 1, 3, "'secret'"),
                "trouble 1: here: invalid output: 'secret'");
    rig_event(rig, 1, SERVING_EV_READY);
    rig_done(rig, 1, 4, "[0]");
    assert_said(rig_time(rig, 0), "work 1 #5 1; work 1 #6 2");
    assert_said(rig_done(rig, 1, 5, "[1]"), "answer 10 [1]");
    const char *said =
        strstr(rig_failed(rig, 1, 6, "'secret'"), "refuse 11 ERR_INTERNAL");
    assert_non_null(said);
    assert_null(strstr(said, "secret"));
}

static void test_finish(void **state)
{
    struct rig *rig = *state;
    rig_fini(rig);
    rig_init(rig, BATCHING_AUTO, true);
    serve(rig, 2);
    serving_finish(rig->serving);
    const char *said = rig_time(rig, 0);
    assert_true(strstr(said, "finish 1") != NULL && strstr(said, "finish 2") != NULL);
    rig_event(rig, 1, SERVING_EV_FINISH);
    assert_said(rig_time(rig, 0), "");
    rig->is_stray = true;
    assert_said(rig_failed(rig, 2, 0, "'bye'"), "untrusted: 'bye'");
    assert_said(rig_time(rig, 0), "finished");
    assert_said(rig_time(rig, 0), "");
}

/* Each call takes 10 ms: a full one is waited for, though not for long. */
static void test_crowd(void **state)
{
    struct rig *rig = *state;
    struct serving_request example = rig_request(0, "", "0\n");
    serving_add(rig->serving, 1, &example);
    serving_use(rig->serving, 1);
    rig_hello(rig, 1, 1);
    rig_event(rig, 1, SERVING_EV_READY);
    rig_time(rig, 10);
    rig_done(rig, 1, 1, "[0]");
    rig_event(rig, 1, SERVING_EV_READY);
    rig_time(rig, 10);
    rig_done(rig, 1, 2, "[0]");
    rig_time(rig, 0);
    rig_submit(rig, 10, "1\n");
    assert_said(rig_time(rig, 0), "work 1 #3 1"); /* nobody else is there */
    rig_submit(rig, 11, "2\n");
    rig_submit(rig, 12, "3\n");
    assert_said(rig_time(rig, 10), "");
    rig_done(rig, 1, 3, "[1]");
    assert_said(rig_time(rig, 1), ""); /* who asked 10 may come back */
    rig_submit(rig, 13, "1\n");
    assert_said(rig_time(rig, 0), "work 1 #4 2|3|1");
    rig_time(rig, 10);
    rig_done(rig, 1, 4, "[2]|[3]|[1]");
    rig_submit(rig, 14, "1\n");
    assert_said(rig_time(rig, 1), "");
    assert_true(serving_deadline(rig->serving).ns == mono_add_ms(rig->now, 4).ns);
    assert_said(rig_time(rig, 4), "work 1 #5 1");
}

static void test_bad_neighbour(void **state)
{
    struct rig *rig = *state;
    struct model_stats stats;
    serve(rig, 1);
    rig_submit(rig, 10, "1\n");
    rig_submit(rig, 11, "x\n");
    rig_time(rig, 0);
    assert_said(rig_done(rig, 1, 3, "!no number|!no number"), "");
    assert_said(rig_time(rig, 0), "work 1 #4 x; work 1 #5 1");
    assert_said(rig_done(rig, 1, 4, "!no number"), "refuse 11 ERR_USAGE: no number");
    assert_said(rig_done(rig, 1, 5, "[1]"), "answer 10 [1]");
    assert_true(serving_stats(rig->serving, 1, &stats));
    assert_int_equal(stats.completed, 1);
    assert_int_equal(stats.rows, 1);
    assert_int_equal(stats.errors[STATS_REJECTED], 1);
    assert_int_equal(stats.reasons_len, 1);
    assert_string_equal(stats.reasons[0].text, "no number");
    assert_int_equal(stats.workers, 1);
}

static void test_fatal_request(void **state)
{
    struct rig *rig = *state;
    serve(rig, 1);
    rig_submit(rig, 10, "1\n");
    rig_submit(rig, 11, "x\n");
    rig_time(rig, 0);
    rig_submit(rig, 12, "2\n");
    rig_time(rig, 0);
    assert_said(rig_failed(rig, 1, 3, "signal 11"),
                "trouble 1: here: the model process exited: signal 11");
    assert_said(rig_time(rig, 0), "");
    rig_event(rig, 1, SERVING_EV_READY);
    rig_done(rig, 1, 5, "[0]");
    assert_said(rig_time(rig, 0), "work 1 #6 1"); /* nothing behind such */
    assert_said(rig_done(rig, 1, 6, "[1]"), "answer 10 [1]");
    assert_said(rig_time(rig, 0), "work 1 #7 x");
    assert_said(
        rig_failed(rig, 1, 7, "signal 11"),
        "trouble 1: here: the model process exited: signal 11; refuse 11 ERR_USAGE: "
        "the model process exited on every attempt with these rows: signal 11");
    rig_event(rig, 1, SERVING_EV_READY);
    rig_done(rig, 1, 8, "[0]");
    assert_said(rig_time(rig, 0), "work 1 #9 2"); /* it was not at work */
}

static void test_gone(void **state)
{
    struct rig *rig = *state;
    serve(rig, 2);
    rig_submit(rig, 10, "1\n");
    assert_said(rig_time(rig, 0), "work 1 #4 1");
    assert_said(rig_event(rig, 1, SERVING_EV_GONE), "");
    assert_said(rig_time(rig, 0), "work 2 #5 1");
    assert_said(rig_done(rig, 1, 4, "[1]"), "");
    assert_said(rig_done(rig, 2, 5, "[1]"), "answer 10 [1]");
}

static void test_silent(void **state)
{
    struct rig *rig = *state;
    serve(rig, 2);
    rig_submit(rig, 10, "1\n");
    assert_said(rig_time(rig, 0), "work 1 #4 1");
    for (int second = 1; second < 5; second++) {
        rig_event(rig, 2, SERVING_EV_BEAT);
        assert_said(rig_time(rig, 1000), "");
    }
    rig_event(rig, 2, SERVING_EV_BEAT);
    assert_said(
        rig_time(rig, 1000),
        "trouble 1: here: the worker stopped responding; restart 1; work 2 #5 1");
    /* It was only stopped, and says now what it found out before. */
    assert_said(rig_done(rig, 1, 4, "[1]"), "");
    assert_said(rig_done(rig, 2, 5, "[1]"), "answer 10 [1]");
    assert_said(rig_event(rig, 1, SERVING_EV_READY), "work 1 #6 0");
}

/* The front itself did not run: nobody is blamed. */
static void test_away(void **state)
{
    struct rig *rig = *state;
    serve(rig, 1);
    rig_submit(rig, 10, "1\n");
    rig_time(rig, 0);
    assert_said(rig_time(rig, 20000), "");
}

static void test_hung(void **state)
{
    struct rig *rig = *state;
    serve(rig, 2);
    rig_submit(rig, 30, "1\n");
    rig_submit(rig, 31, "2\n");
    rig_submit(rig, 32, "3\n");
    assert_said(rig_time(rig, 0), "work 1 #4 1|2; work 2 #5 3");
    rig_done(rig, 2, 5, "[3]");
    for (int second = 1; second < RIG_LIMIT_MS / 6000; second++) {
        rig_event(rig, 1, SERVING_EV_BEAT);
        rig_event(rig, 2, SERVING_EV_BEAT);
        assert_said(rig_time(rig, 1000), "");
    }
    rig_event(rig, 1, SERVING_EV_BEAT);
    assert_said(rig_time(rig, 1000),
                "trouble 1: here: no response in 10000 ms; a model command must print "
                "and flush one line per row; restart 1; work 2 #6 1");
}

static void test_time_limit(void **state)
{
    struct rig *rig = *state;
    serving_add(rig->serving, 1, NULL);
    serving_use(rig->serving, 1);
    rig_submit(rig, 10, "1\n");
    assert_true(serving_deadline(rig->serving).ns
                == mono_add_ms(rig->now, RIG_LIMIT_MS).ns);
    assert_said(rig_time(rig, RIG_LIMIT_MS - 1), "");
    assert_said(rig_time(rig, 1),
                "refuse 10 ERR_TIMEOUT: the request timed out after 1m00s, including "
                "time in the queue: no worker of the model is ready");
}

static void test_forgotten(void **state)
{
    struct rig *rig = *state;
    serve(rig, 1);
    rig_submit(rig, 10, "1\n");
    rig_submit(rig, 11, "2\n");
    rig_time(rig, 0);
    rig_submit(rig, 12, "3\n");
    serving_forget(rig->serving, 10);
    serving_forget(rig->serving, 12);
    serving_forget(rig->serving, 12);
    assert_said(rig_done(rig, 1, 3, "[1]|[2]"), "answer 11 [2]");
    assert_said(rig_time(rig, 0), "");
}

static void test_full(void **state)
{
    struct rig *rig = *state;
    struct err err = {};
    for (uint64_t id = 0; id < 100; id++) {
        rig_submit(rig, id, "1\n");
    }
    struct serving_request request = rig_request(100, "", "1\n");
    assert_code(serving_submit(rig->serving, rig->now, &request, &err), ERR_AGAIN);
    assert_string_equal(err.msg, "the queue is full (100 requests): try again later");
}

/* More than a message holds: 40 bytes here. */
static void test_cut(void **state)
{
    struct rig *rig = *state;
    struct err err = {};
    serve(rig, 2);
    rig_submit(rig, 10, "1234567890\n1234567891\n1234567892\n1234567893\n5\n");
    assert_said(rig_time(rig, 0), "work 1 #4 1234567890,1234567891,1234567892; "
                                  "work 2 #5 1234567893,5");
    assert_said(rig_done(rig, 2, 5, "[3, 5]"), "");
    assert_said(rig_done(rig, 1, 4, "[0, 1, 2]"), "answer 10 [0, 1, 2,3, 5]");

    rig_submit(rig, 11, "1234567890\n1234567891\n1234567892\n1234567893\n5\n");
    rig_time(rig, 0);
    rig_done(rig, 1, 6, "{\"all\": 1}");
    assert_non_null(strstr(rig_done(rig, 2, 7, "[1]"), "refuse 11 ERR_TOOBIG"));

    struct serving_request line =
        rig_request(12, "", "1234567890123456789012345678901234567890\n1\n");
    assert_code(serving_submit(rig->serving, rig->now, &line, &err), ERR_TOOBIG);
    struct serving_request alone =
        rig_request(13, "", "12345678901234567890\n12345678901234567890\n");
    alone.alone = true;
    assert_code(serving_submit(rig->serving, rig->now, &alone, &err), ERR_TOOBIG);
}

static void test_large_response(void **state)
{
    struct rig *rig = *state;
    serve(rig, 1);
    rig_submit(rig, 10, "1\n2\n3\n");
    rig_time(rig, 0);
    assert_said(rig_done(rig, 1, 3, "+"), "");
    assert_said(rig_time(rig, 0), "work 1 #4 1|2,3");
    assert_said(rig_done(rig, 1, 4, "[1]|+"), "");
    assert_said(rig_time(rig, 0), "work 1 #5 2|3");
    assert_said(
        rig_done(rig, 1, 5, "[2]|+"),
        "refuse 10 ERR_TOOBIG: the model's response exceeds the maximum message size");
}

static void test_take_over(void **state)
{
    struct rig *rig = *state;
    serve(rig, 2);
    rig_submit(rig, 10, "1\n");
    rig_time(rig, 0);
    serving_add(rig->serving, 2, NULL);
    rig_hello(rig, 3, 2);
    rig_event(rig, 3, SERVING_EV_READY);
    assert_said(rig_time(rig, 0), ""); /* one of two */
    rig_hello(rig, 4, 2);
    rig_event(rig, 4, SERVING_EV_READY);
    assert_said(rig_time(rig, 0), "ready 2 with 2");
    serving_use(rig->serving, 2);
    serving_leave(rig->serving, 1);
    rig_submit(rig, 11, "2\n");
    assert_said(rig_time(rig, 0), "bye 2; work 3 #5 2");
    assert_said(rig_done(rig, 1, 4, "[1]"), "answer 10 [1]");
    assert_said(rig_time(rig, 0), "bye 1; idle 1");
    assert_said(rig_hello(rig, 5, 1), "bye 5"); /* it was still on its way */
    assert_said(rig_time(rig, 0), "");
}

static void test_fewer_take_over(void **state)
{
    struct rig *rig = *state;
    serve(rig, 2);
    serving_add(rig->serving, 2, NULL);
    rig_hello(rig, 3, 2);
    rig_event(rig, 3, SERVING_EV_READY);
    assert_said(rig_time(rig, SERVING_GATHER_MS - 1), "");
    assert_said(rig_time(rig, 1), "ready 2 with 1");
}

static void test_cannot_start(void **state)
{
    struct rig *rig = *state;
    serve(rig, 1);
    struct serving_request example = rig_request(0, "", "0\n");
    serving_add(rig->serving, 2, &example);
    rig_hello(rig, 3, 2);
    assert_said(rig_failed(rig, 3, 0, "no module named 'pandas'"),
                "trouble 2: here: the model process exited: no module named 'pandas'");
    rig_event(rig, 3, SERVING_EV_READY);
    assert_said(
        rig_done(rig, 3, 3, "!no such column"),
        "trouble 2: here: the model failed on its own input example: no such column");
    rig_submit(rig, 10, "1\n");
    assert_said(rig_time(rig, 0), "work 1 #4 1");
}

int main(void)
{
#define ONE(fn) cmocka_unit_test_setup_teardown(fn, setup, teardown)
    const struct CMUnitTest tests[] = {
        ONE(test_together),       ONE(test_heads),     ONE(test_shares),
        ONE(test_dependent),      ONE(test_crowd),     ONE(test_batching_off),
        ONE(test_stray_line),     ONE(test_finish),    ONE(test_bad_neighbour),
        ONE(test_fatal_request),  ONE(test_gone),      ONE(test_silent),
        ONE(test_away),           ONE(test_hung),      ONE(test_time_limit),
        ONE(test_forgotten),      ONE(test_full),      ONE(test_cut),
        ONE(test_large_response), ONE(test_take_over), ONE(test_fewer_take_over),
        ONE(test_cannot_start),
    };
#undef ONE
    return cmocka_run_group_tests(tests, NULL, NULL);
}
