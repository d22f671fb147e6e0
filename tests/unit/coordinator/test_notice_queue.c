/* SPDX-License-Identifier: Apache-2.0 */
/* test_notice_queue.c – order, pace and patience of notifications. */
#include "coordinator/notify/notify.h"

#include "base/limits.h"
#include "base/mem.h"
#include "tests/lib/test.h"

static struct notice *make(uint32_t sweep, enum notify_event event)
{
    struct notice *notice = mem_alloc(sizeof *notice);
    notice->sweep = sweep;
    notice->event = event;
    return notice;
}

static struct mono at_ms(int64_t ms)
{
    return mono_from_ms(ms);
}

/* The event of the next notice that is due; NOTIFY_EVENT_NR: none. */
static enum notify_event next(struct notice_queue *queue, int64_t ms)
{
    struct notice *notice = notice_queue_take(queue, at_ms(ms));
    enum notify_event event = notice != NULL ? notice->event : NOTIFY_EVENT_NR;
    notice_destroy(notice);
    return event;
}

static void test_bests_are_told_now_and_then(void **)
{
    struct notice_queue queue;
    struct mono due;
    notice_queue_init(&queue);
    assert_true(notice_queue_add(&queue, make(1, NOTIFY_BEST), at_ms(1000)));
    assert_int_equal(next(&queue, 1000), NOTIFY_BEST);
    assert_true(notice_queue_add(&queue, make(1, NOTIFY_BEST), at_ms(2000)));
    assert_true(notice_queue_add(&queue, make(1, NOTIFY_BEST), at_ms(3000)));
    assert_int_equal(queue.waiting.len, 1);
    assert_int_equal(next(&queue, 3000), NOTIFY_EVENT_NR);
    assert_true(notice_queue_due(&queue, at_ms(0), &due));
    assert_int_equal(due.ns, at_ms(1000 + NOTICE_BEST_GAP_MS).ns);
    assert_true(notice_queue_add(&queue, make(2, NOTIFY_BEST), at_ms(3000)));
    assert_int_equal(next(&queue, 3000), NOTIFY_BEST); /* another sweep's */
    assert_true(notice_queue_add(&queue, make(1, NOTIFY_FINISHED), at_ms(4000)));
    assert_int_equal(next(&queue, 4000), NOTIFY_FINISHED); /* which says the best too */
    assert_false(notice_queue_due(&queue, at_ms(0), &due));
    notice_queue_fini(&queue);
}

static void test_failures_wait_longer_each_time(void **)
{
    struct notice_queue queue;
    struct mono due;
    int64_t now_ms = 0;
    notice_queue_init(&queue);
    assert_true(notice_queue_add(&queue, make(1, NOTIFY_FAILED), at_ms(0)));
    for (int64_t wait_ms = NOTICE_BACKOFF_MS;
         wait_ms <= INT64_C(256) * NOTICE_BACKOFF_MS; wait_ms *= 4) {
        struct notice *notice = notice_queue_take(&queue, at_ms(now_ms));
        assert_non_null(notice);
        assert_true(notice_queue_again(&queue, notice, 0, at_ms(now_ms)));
        assert_true(notice_queue_due(&queue, at_ms(0), &due));
        assert_int_equal(due.ns, at_ms(now_ms + wait_ms).ns);
        now_ms += wait_ms;
    }
    struct notice *last = notice_queue_take(&queue, at_ms(now_ms));
    assert_non_null(last);
    assert_false(notice_queue_again(&queue, last, 0, at_ms(now_ms)));
    notice_destroy(last);
    notice_queue_fini(&queue);
}

/* Adds a notice whose first attempt fails at `ms`. */
static void fail_once(struct notice_queue *queue, int64_t ms, int64_t retry_after_ms)
{
    assert_true(notice_queue_add(queue, make(1, NOTIFY_FAILED), at_ms(ms)));
    struct notice *notice = notice_queue_take(queue, at_ms(ms));
    if (!notice_queue_again(queue, notice, retry_after_ms, at_ms(ms))) {
        notice_destroy(notice);
    }
}

static void test_retry_after(void **)
{
    enum {
        NEVER = -1,
        FAILS_AT_MS = 1000
    };
    static const struct {
        int64_t closed_at_ms, retry_after_ms, retry_at_ms;
    } rows[] = {
        { NEVER, 500, FAILS_AT_MS + NOTICE_BACKOFF_MS },
        { NEVER, 90000, 91000 },
        /* Closed before the attempt … */
        { 900, 0, NEVER },
        { 900, 20000, 21000 },
        { 900, NOTICE_CLOSING_RETRY_MS, NEVER },
        /* … and after it. */
        { 1100, 0, 1100 },
        { 1100, NOTICE_CLOSING_RETRY_MS, 31000 },
        { 1100, 90000, NEVER },
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct notice_queue queue;
        struct mono due;
        int64_t closed_at_ms = rows[i].closed_at_ms;
        int64_t retry_at_ms = rows[i].retry_at_ms;
        notice_queue_init(&queue);
        if (closed_at_ms != NEVER && closed_at_ms < FAILS_AT_MS) {
            notice_queue_close(&queue, at_ms(closed_at_ms));
        }
        fail_once(&queue, FAILS_AT_MS, rows[i].retry_after_ms);
        if (closed_at_ms > FAILS_AT_MS) {
            notice_queue_close(&queue, at_ms(closed_at_ms));
        }
        assert_int_equal(notice_queue_due(&queue, at_ms(1100), &due),
                         retry_at_ms != NEVER);
        if (retry_at_ms > 1100) {
            assert_int_equal(due.ns, at_ms(retry_at_ms).ns);
            assert_int_equal(next(&queue, retry_at_ms - 1), NOTIFY_EVENT_NR);
        }
        if (retry_at_ms != NEVER) {
            assert_int_equal(next(&queue, retry_at_ms), NOTIFY_FAILED);
        }
        notice_queue_fini(&queue);
    }
}

static void test_only_requested_retries_prolong_closing(void **)
{
    struct notice_queue queue;
    struct mono due;
    notice_queue_init(&queue);
    fail_once(&queue, 0, 20000);
    fail_once(&queue, 0, 20000);
    fail_once(&queue, 0, 0);
    fail_once(&queue, 0, 0);
    notice_queue_close(&queue, at_ms(0));
    struct notice *notice = notice_queue_take(&queue, at_ms(1000));
    assert_int_equal(notice_queue_timeout_ms(&queue, notice, at_ms(1000)),
                     NOTICE_CLOSING_MS - 1000);
    notice_destroy(notice);
    assert_int_equal(next(&queue, NOTICE_CLOSING_MS), NOTIFY_EVENT_NR);
    assert_int_equal(next(&queue, 20000), NOTIFY_FAILED);
    assert_false(notice_queue_due(
        &queue, at_ms(NOTICE_CLOSING_RETRY_MS + NOTICE_CLOSING_MS), &due));
    notice_queue_fini(&queue);
}

static void test_it_is_bounded(void **)
{
    struct notice_queue queue;
    notice_queue_init(&queue);
    for (unsigned i = 0; i < NOTICES_MAX; i++) {
        assert_true(notice_queue_add(&queue, make(i, NOTIFY_FAILED), at_ms(0)));
    }
    assert_false(notice_queue_add(&queue, make(0, NOTIFY_FAILED), at_ms(0)));
    notice_queue_fini(&queue);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_bests_are_told_now_and_then),
        cmocka_unit_test(test_failures_wait_longer_each_time),
        cmocka_unit_test(test_retry_after),
        cmocka_unit_test(test_only_requested_retries_prolong_closing),
        cmocka_unit_test(test_it_is_bounded),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
