/* SPDX-License-Identifier: Apache-2.0 */
/* test_connection.c – a worker finds who asks by either way, and hears when it is gone.
 */
#include "tests/lib/test.h"

#include <uv.h>

#include "base/mem.h"
#include "proto/invites.h"
#include "proto/keys.h"
#include "proto/transport_unix.h"
#include "serving/listener.h"
#include "serving/worker/internal.h"

struct pair {
    uv_loop_t loop;
    struct tmpdir dir;
    struct listener *listener;
    struct connection *line;
    uint64_t worker; /* that said something */
    unsigned ups, downs, gone, responses;
    bool closed;
};

static void say(struct pair *pair)
{
    uint8_t *data = mem_alloc(1);
    data[0] = 'q';
    assert_code(connection_send(pair->line, data, 1), ERR_OK);
}

static void on_up(void *ctx)
{
    struct pair *pair = ctx;
    pair->ups++;
    say(pair);
}

static void on_down(void *ctx)
{
    struct pair *pair = ctx;
    pair->downs++;
}

static void on_response(void *ctx, const uint8_t *data, size_t len)
{
    struct pair *pair = ctx;
    assert_int_equal(len, 1);
    assert_int_equal(data[0], 'a');
    pair->responses++;
}

static void on_error(void *, const struct err *) {}

static void on_request(void *ctx, uint64_t worker, const uint8_t *data, size_t len)
{
    struct pair *pair = ctx;
    assert_int_equal(len, 1);
    assert_int_equal(data[0], 'q');
    uint8_t *response = mem_alloc(1);
    response[0] = 'a';
    pair->worker = worker;
    listener_send(pair->listener, worker, response, 1);
}

static void on_gone(void *ctx, uint64_t worker)
{
    struct pair *pair = ctx;
    assert_int_equal(worker, pair->worker);
    pair->gone++;
}

static void on_closed(void *ctx)
{
    struct pair *pair = ctx;
    pair->closed = true;
}

static void open_listener(struct pair *pair)
{
    struct err err = {};
    const struct listener_config config = { .loop = &pair->loop,
                                            .listen = "tcp://127.0.0.1:*",
                                            .dir = pair->dir.path,
                                            .recv = on_request,
                                            .gone = on_gone,
                                            .ctx = pair };
    assert_ok(listener_open(&config, &pair->listener, &err), &err);
}

static void open_line(struct pair *pair)
{
    struct err err = {};
    struct join_token token;
    assert_ok(join_token_parse(str_from(listener_token(pair->listener)), &token, &err),
              &err);
    const struct connection_config config = { .loop = &pair->loop,
                                              .token = &token,
                                              .up = on_up,
                                              .down = on_down,
                                              .recv = on_response,
                                              .error = on_error,
                                              .ctx = pair };
    assert_ok(connection_open(&config, &pair->line, &err), &err);
}

static void pair_init(struct pair *pair)
{
    *pair = (struct pair){ .listener = NULL };
    assert_int_equal(uv_loop_init(&pair->loop), 0);
    tmpdir_init(&pair->dir);
}

static void pair_fini(struct pair *pair)
{
    assert_int_equal(uv_run(&pair->loop, UV_RUN_DEFAULT), 0);
    assert_int_equal(uv_loop_close(&pair->loop), 0);
    tmpdir_fini(&pair->dir);
}

#define until(pair, condition)                                                         \
    while (!(condition)) {                                                             \
        uv_run(&(pair)->loop, UV_RUN_ONCE);                                            \
    }

/* Question and answer, then the worker leaves. */
static void talk(struct pair *pair)
{
    open_line(pair);
    until(pair, pair->responses == 1);
    assert_int_equal(pair->ups, 1);
    connection_close(pair->line);
    until(pair, pair->gone == 1);
    assert_int_equal(pair->downs, 0);
}

static void on_this_machine(void **)
{
    struct pair pair;
    pair_init(&pair);
    open_listener(&pair);
    talk(&pair);
    assert_int_equal(pair.worker % 2, 1);
    listener_close(pair.listener, on_closed, &pair);
    pair_fini(&pair);
    assert_true(pair.closed);
}

/* Somebody has the socket's name, but nobody answers there. */
static void over_the_network(void **)
{
    struct pair pair;
    struct err err = {};
    struct keys_coordinator keys;
    struct transport *other = NULL;
    pair_init(&pair);
    assert_ok(keys_generate(pair.dir.path, NULL, &err), &err);
    assert_ok(keys_load_coordinator(pair.dir.path, &keys, &err), &err);
    const struct transport_unix_config taken = { .loop = &pair.loop,
                                                 .name = keys.public_key };
    assert_ok(transport_unix_listen(&taken, &other, &err), &err);
    open_listener(&pair);
    transport_close(other, NULL, NULL);
    uv_run(&pair.loop, UV_RUN_NOWAIT);
    talk(&pair);
    assert_int_equal(pair.worker % 2, 0);
    listener_close(pair.listener, NULL, NULL);
    pair_fini(&pair);
}

static void nobody_responses_any_more(void **)
{
    struct pair pair;
    pair_init(&pair);
    open_listener(&pair);
    open_line(&pair);
    until(&pair, pair.responses == 1);
    listener_close(pair.listener, NULL, NULL);
    until(&pair, pair.downs == 1);
    uint8_t *data = mem_alloc(1);
    assert_code(connection_send(pair.line, data, 1), ERR_NOTFOUND);
    connection_close(pair.line);
    pair_fini(&pair);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(on_this_machine),
        TEST(over_the_network),
        TEST(nobody_responses_any_more),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
