/* SPDX-License-Identifier: Apache-2.0 */
/* test_poller.c – sources that rest are looked at again, however many there are. */
#include "agent/process/poller.h"
#include "tests/lib/test.h"

#include <unistd.h>
#include <uv.h>

#define SOURCES 3
#define LOOKS   5

/* The reading end of a pipe that always has a byte. */
struct chatty {
    struct poll_source source;
    struct bench *bench;
    int writer;
    int looks;
    struct chatty *removes; /* with its own second look; or NULL */
};

struct bench {
    uv_loop_t loop;
    struct poller *poller;
    struct chatty chatty[SOURCES];
};

static void on_readable(struct poll_source *source)
{
    struct chatty *chatty = container_of(source, struct chatty, source);
    chatty->looks++;
    if (chatty->removes != NULL && chatty->looks == 2) {
        poller_remove(chatty->bench->poller, &chatty->removes->source);
    }
    poller_rest(chatty->bench->poller, source);
}

static void chatty_open(struct bench *bench, struct chatty *chatty)
{
    struct err err = {};
    int ends[2];
    assert_int_equal(pipe(ends), 0);
    assert_int_equal(write(ends[1], "x", 1), 1);
    *chatty = (struct chatty){ .source = { .fd = ends[0], .fn = on_readable },
                               .bench = bench,
                               .writer = ends[1] };
    assert_ok(poller_add(bench->poller, &chatty->source, &err), &err);
}

static void bench_init(struct bench *bench)
{
    struct err err = {};
    assert_int_equal(uv_loop_init(&bench->loop), 0);
    assert_ok(poller_create(&bench->loop, &bench->poller, &err), &err);
    for (size_t i = 0; i < SOURCES; i++) {
        chatty_open(bench, &bench->chatty[i]);
    }
}

static void on_closed(void *ctx)
{
    *(bool *)ctx = true;
}

static void bench_fini(struct bench *bench)
{
    bool closed = false;
    for (size_t i = 0; i < SOURCES; i++) {
        poller_remove(bench->poller, &bench->chatty[i].source);
        close(bench->chatty[i].writer);
    }
    poller_close(bench->poller, on_closed, &closed);
    uv_run(&bench->loop, UV_RUN_DEFAULT);
    assert_true(closed);
    assert_int_equal(uv_loop_close(&bench->loop), 0);
}

/* Nothing else would ever wake the loop, as those that rest are not watched. */
static void run_until_looked(struct bench *bench, const struct chatty *chatty)
{
    while (chatty->looks < LOOKS) {
        assert_int_not_equal(uv_backend_timeout(&bench->loop), -1);
        uv_run(&bench->loop, UV_RUN_ONCE);
    }
}

static void test_all_that_rest_are_looked_at_again(void **)
{
    struct bench bench;
    bench_init(&bench);
    uv_run(&bench.loop, UV_RUN_ONCE); /* all have something, and rest from now on */
    for (size_t i = 0; i < SOURCES; i++) {
        assert_int_equal(bench.chatty[i].looks, 1);
    }
    for (size_t i = 0; i < SOURCES; i++) {
        run_until_looked(&bench, &bench.chatty[i]);
    }
    bench_fini(&bench);
}

static void test_one_may_remove_others_that_rest(void **)
{
    struct bench bench;
    bench_init(&bench);
    bench.chatty[0].removes = &bench.chatty[1];
    uv_run(&bench.loop, UV_RUN_ONCE);
    run_until_looked(&bench, &bench.chatty[0]);
    run_until_looked(&bench, &bench.chatty[2]);
    assert_int_equal(bench.chatty[1].looks, 1);
    bench_fini(&bench);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_all_that_rest_are_looked_at_again),
        TEST(test_one_may_remove_others_that_rest),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
