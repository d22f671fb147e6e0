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
    struct notice *notice = notice_queue_take(queue, at_ms(ms), false);
    enum notify_event event = notice != NULL ? notice->event : NOTIFY_EVENT_NR;
    notice_destroy(notice);
    return event;
}

static void test_bests_are_told_now_and_then(void **state)
{
    UNUSED(state);
    struct notice_queue queue;
    struct mono due;
    notice_queue_init(&queue);
    assert_true(notice_queue_add(&queue, make(1, NOTIFY_BEST), at_ms(1000)));
    assert_int_equal(next(&queue, 1000), NOTIFY_BEST);
    assert_true(notice_queue_add(&queue, make(1, NOTIFY_BEST), at_ms(2000)));
    assert_true(notice_queue_add(&queue, make(1, NOTIFY_BEST), at_ms(3000)));
    assert_int_equal(queue.waiting.len, 1);
    assert_int_equal(next(&queue, 3000), NOTIFY_EVENT_NR);
    assert_true(notice_queue_due(&queue, &due));
    assert_int_equal(due.ns, at_ms(1000 + NOTICE_BEST_GAP_MS).ns);
    assert_true(notice_queue_add(&queue, make(2, NOTIFY_BEST), at_ms(3000)));
    assert_int_equal(next(&queue, 3000), NOTIFY_BEST); /* another sweep's */
    assert_true(notice_queue_add(&queue, make(1, NOTIFY_FINISHED), at_ms(4000)));
    assert_int_equal(next(&queue, 4000), NOTIFY_FINISHED); /* which says the best too */
    assert_false(notice_queue_due(&queue, &due));
    notice_queue_fini(&queue);
}

static void test_failures_wait_longer_each_time(void **state)
{
    UNUSED(state);
    struct notice_queue queue;
    struct mono due;
    int64_t now_ms = 0;
    notice_queue_init(&queue);
    assert_true(notice_queue_add(&queue, make(1, NOTIFY_FAILED), at_ms(0)));
    for (int64_t wait_ms = NOTICE_BACKOFF_MS;
         wait_ms <= INT64_C(256) * NOTICE_BACKOFF_MS; wait_ms *= 4) {
        struct notice *notice = notice_queue_take(&queue, at_ms(now_ms), false);
        assert_non_null(notice);
        assert_true(notice_queue_again(&queue, notice, at_ms(now_ms)));
        assert_true(notice_queue_due(&queue, &due));
        assert_int_equal(due.ns, at_ms(now_ms + wait_ms).ns);
        now_ms += wait_ms;
    }
    struct notice *last = notice_queue_take(&queue, at_ms(0), true);
    assert_non_null(last);
    assert_false(notice_queue_again(&queue, last, at_ms(now_ms)));
    notice_destroy(last);
    notice_queue_fini(&queue);
}

static void test_it_is_bounded(void **state)
{
    UNUSED(state);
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
        cmocka_unit_test(test_it_is_bounded),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
