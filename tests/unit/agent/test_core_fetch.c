/* SPDX-License-Identifier: Apache-2.0 */
/* test_core_fetch.c – how much of a file is asked for at once, over links of all sorts.
 */
#include "agent/engine/core_fetch.h"
#include "base/minmax.h"
#include "tests/lib/test.h"

#define MB ((uint64_t)1000000)

/* A connection that carries so much, with answers that queue up in front of it. */
struct link {
    int64_t bytes_per_ms;
    int64_t way_ms;  /* there and back */
    int64_t free_ns; /* when all that queues up is through */
    struct fetch_flow flow;
    int64_t now_ns;
    int64_t queue_max_ms; /* a stop said now waits so long, at the worst */
    struct {
        uint64_t offset;
        uint32_t bytes;
        int64_t at_ns;
    } answers[FETCH_ASKED_MAX];
    size_t first, len;
};

static void ask_all(struct link *link)
{
    uint64_t offset = 0;
    uint32_t bytes = 0;
    while (
        fetch_flow_ask(&link->flow, (struct mono){ link->now_ns }, &offset, &bytes)) {
        int64_t there = link->now_ns + link->way_ms * NS_PER_MS / 2;
        int64_t begins = MAX_OF(there, link->free_ns);
        link->free_ns = begins + (int64_t)bytes * NS_PER_MS / link->bytes_per_ms;
        size_t at = (link->first + link->len++) % FETCH_ASKED_MAX;
        link->answers[at].offset = offset;
        link->answers[at].bytes = bytes;
        link->answers[at].at_ns = link->free_ns + link->way_ms * NS_PER_MS / 2;
        int64_t queue_ms = (link->free_ns - there) / NS_PER_MS;
        link->queue_max_ms = MAX_OF(queue_ms, link->queue_max_ms);
    }
}

/* Fetches a file; how long it takes. */
static int64_t fetch_ms(struct link *link, uint64_t size)
{
    fetch_flow_init(&link->flow, size, 0);
    while (link->flow.have < size) {
        ask_all(link);
        assert_true(link->len > 0); /* else it would stand still */
        link->now_ns = link->answers[link->first].at_ns;
        assert_true(fetch_flow_take(&link->flow, (struct mono){ link->now_ns },
                                    link->answers[link->first].offset,
                                    link->answers[link->first].bytes));
        link->first = (link->first + 1) % FETCH_ASKED_MAX;
        link->len--;
    }
    return link->now_ns / NS_PER_MS;
}

/* Whatever the link, it is kept busy, and little queues up. */
static void test_links_are_used_and_not_flooded(void **)
{
    static const struct {
        int64_t bytes_per_ms, way_ms;
        uint64_t size;
    } cases[] = {
        { 100000, 1, 500 * MB }, /* a data centre */
        { 12500, 1, 100 * MB },  /* 100 Mbit/s */
        { 12500, 40, 100 * MB }, /* … over the internet */
        { 1250, 20, 10 * MB },   /* 10 Mbit/s */
        { 125, 100, 2 * MB },    /* 1 Mbit/s */
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct link link = { .bytes_per_ms = cases[i].bytes_per_ms,
                             .way_ms = cases[i].way_ms };
        int64_t took_ms = fetch_ms(&link, cases[i].size);
        int64_t best_ms = (int64_t)cases[i].size / cases[i].bytes_per_ms;
        int64_t piece_ms = FETCH_PIECE_BYTES / cases[i].bytes_per_ms;
        assert_true(took_ms <= best_ms * 14 / 10 + 1000);
        assert_true(link.queue_max_ms <= 3 * piece_ms + 4 * FETCH_QUEUE_MS);
    }
}

static void test_it_goes_on_where_it_was_cut(void **)
{
    struct fetch_flow flow;
    struct mono now = {};
    uint64_t offset = 0;
    uint32_t bytes = 0;
    fetch_flow_init(&flow, 10 * FETCH_PIECE_BYTES, FETCH_PIECE_BYTES + 7);
    assert_true(fetch_flow_ask(&flow, now, &offset, &bytes));
    assert_int_equal(offset, FETCH_PIECE_BYTES + 7);
    fetch_flow_rewind(&flow);
    assert_true(fetch_flow_ask(&flow, now, &offset, &bytes));
    assert_int_equal(offset, FETCH_PIECE_BYTES + 7);
    assert_false(fetch_flow_take(&flow, now, 0, bytes)); /* of an older question */
    assert_true(fetch_flow_take(&flow, now, offset, bytes));
    assert_false(fetch_flow_take(&flow, now, offset, bytes));
}

static void test_silence_is_noticed(void **)
{
    struct fetch_flow flow;
    struct mono now = {};
    uint64_t offset = 0;
    uint32_t bytes = 0;
    fetch_flow_init(&flow, 10 * FETCH_PIECE_BYTES, 0);
    now = mono_add_ms(now, 5 * FETCH_SILENCE_MS);
    assert_false(fetch_flow_is_silent(&flow, now)); /* nothing was asked */
    assert_true(fetch_flow_ask(&flow, now, &offset, &bytes));
    now = mono_add_ms(now, FETCH_SILENCE_MS - 1);
    assert_false(fetch_flow_is_silent(&flow, now));
    now = mono_add_ms(now, 1);
    assert_true(fetch_flow_is_silent(&flow, now));
}

/* A coordinator that gives less than it was asked for. */
static void test_short_answers(void **)
{
    struct fetch_flow flow;
    struct mono now = {};
    uint64_t offset = 0;
    uint32_t bytes = 0;
    fetch_flow_init(&flow, 2 * FETCH_PIECE_BYTES, 0);
    for (unsigned i = 0; i < 200 && flow.have < flow.size; i++) {
        assert_true(fetch_flow_ask(&flow, now, &offset, &bytes));
        assert_int_equal(offset, flow.have);
        assert_true(fetch_flow_take(&flow, now, offset, MIN_OF(bytes, 1000)));
    }
    assert_int_equal(flow.have, flow.size);
    assert_false(fetch_flow_ask(&flow, now, &offset, &bytes));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_links_are_used_and_not_flooded),
        TEST(test_it_goes_on_where_it_was_cut),
        TEST(test_silence_is_noticed),
        TEST(test_short_answers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
