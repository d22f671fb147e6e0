/* SPDX-License-Identifier: Apache-2.0 */
/* many_agents.c – simulated agents (tests/lib/fake_agent.h) that connect with one
 * shared key.
 *
 * Prints a line when ready, and connects after reading a line from stdin. Each agent
 * receives one trial and holds it; when all have one, the elapsed milliseconds are
 * printed. After a second line, the agents finish that trial and each later one
 * immediately. They disconnect at the end of the input.
 *
 * A ZeroMQ context is limited to 1,023 sockets, and a connection uses three.
 *
 * usage: bench_many_agents ENDPOINT KEY FIRST COUNT */
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <uv.h>

#include "base/mem.h"
#include "base/num.h"
#include "base/sys/clock.h"
#include "core/record.h"
#include "proto/transport_zmq.h"
#include "tests/lib/fake_agent.h"

#define PER_HUB 300u
/* Agents that wait for their first trial concurrently. Without a limit, handshakes time
 * out and are repeated on a machine that also plays the agents. */
#define CONNECTING_MAX 10u
/* Within a lease, 30 s. */
#define BEAT_MS 10000

struct one {
    struct crowd *crowd;
    struct fake_agent *agent;
    struct transport *transport;
    bool works;
};

struct crowd {
    uv_loop_t loop;
    struct one *all;
    size_t count, connected, working;
    struct transport_zmq_config config; /* its hub is the newest one */
    bool finishing;                     /* attempts end as soon as they are assigned */
    struct mono began;
    uv_timer_t beat;
    uv_pipe_t input;
    char byte[16];
};

static void fail(const char *what, const struct err *err)
{
    IGNORE_ERR(fprintf(stderr, "many_agents: %s: %s\n", what, err->msg), "no help");
    exit(1); /* NOLINT(concurrency-mt-unsafe): nothing else runs that ends it */
}

/* One line for whoever has started this. */
static void say(int64_t ms)
{
    if (printf("%lld\n", (long long)ms) < 0 || fflush(stdout) != 0) {
        fail("cannot write", &(struct err){ .msg = "" });
    }
}

static void connect_more(struct crowd *crowd)
{
    struct transport_zmq_config *config = &crowd->config;
    struct err err = {};
    while (crowd->connected < crowd->count
           && crowd->connected - crowd->working < CONNECTING_MAX) {
        struct one *one = &crowd->all[crowd->connected];
        if (crowd->connected++ % PER_HUB == 0) {
            zmq_hub_unref(config->hub);
            if (zmq_hub_create(&crowd->loop, &config->hub, &err) != ERR_OK) {
                fail("cannot begin", &err);
            }
        }
        config->ctx = one->agent;
        if (transport_zmq_connect(config, &one->transport, &err) != ERR_OK) {
            fail("cannot connect", &err);
        }
        fake_agent_attach(one->agent, one->transport);
    }
}

static void on_assigned(void *ctx, const struct fake_attempt *attempt)
{
    struct one *one = ctx;
    struct crowd *crowd = one->crowd;
    if (crowd->finishing) {
        fake_agent_end(one->agent, attempt, END_EXITED, 1.0);
    }
    if (one->works) {
        return;
    }
    one->works = true;
    crowd->working++;
    connect_more(crowd);
    if (crowd->working == crowd->count) {
        say(mono_diff_ms(clock_mono(), crowd->began));
    }
}

static void on_beat(uv_timer_t *timer)
{
    struct crowd *crowd = timer->data;
    for (size_t i = 0; i < crowd->connected; i++) {
        fake_agent_heartbeat(crowd->all[i].agent);
    }
}

static void on_room(uv_handle_t *handle, size_t, uv_buf_t *buf)
{
    struct crowd *crowd = handle->data;
    *buf = uv_buf_init(crowd->byte, sizeof crowd->byte);
}

static void finish_held(struct crowd *crowd)
{
    crowd->finishing = true;
    for (size_t i = 0; i < crowd->count; i++) {
        struct fake_agent *agent = crowd->all[i].agent;
        for (size_t k = 0; k < fake_agent_stats(agent)->held; k++) {
            struct fake_attempt attempt = fake_agent_held(agent, k);
            fake_agent_end(agent, &attempt, END_EXITED, 1.0);
        }
    }
}

static void on_input(uv_stream_t *stream, ssize_t n, const uv_buf_t *)
{
    struct crowd *crowd = stream->data;
    if (n > 0) {
        finish_held(crowd);
    }
    if (n >= 0) {
        return;
    }
    uv_close((uv_handle_t *)stream, NULL);
    uv_close((uv_handle_t *)&crowd->beat, NULL);
    zmq_hub_unref(crowd->config.hub);
    for (size_t i = 0; i < crowd->connected; i++) {
        fake_agent_bye(crowd->all[i].agent);
        transport_close(crowd->all[i].transport, NULL, NULL);
    }
}

static void make_all(struct crowd *crowd, const char *key_name, uint64_t first)
{
    crowd->all = mem_alloc_array(crowd->count, sizeof *crowd->all);
    for (size_t i = 0; i < crowd->count; i++) {
        struct one *one = &crowd->all[i];
        AUTO_FREE char *id =
            mem_printf("%s-%08llx", key_name, (unsigned long long)first + i);
        struct fake_agent_config config = { .id = id,
                                            .boot = 1,
                                            .slots = 1,
                                            .metric = "acc",
                                            .assigned = on_assigned,
                                            .ctx = one,
                                            .hold = true };
        one->crowd = crowd;
        one->agent = fake_agent_create(&config);
    }
}

/* Each connection takes some descriptors. */
static void raise_open_files(void)
{
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) == 0) {
        limit.rlim_cur = limit.rlim_max;
        IGNORE_ERR(setrlimit(RLIMIT_NOFILE, &limit), "then connecting fails");
    }
}

int main(int argc, char **argv)
{
    struct crowd crowd = { .count = 0 };
    struct keys_agent keys;
    struct err err = {};
    uint64_t first = 0;
    uint64_t count = 0;
    if (argc != 5 || num_parse_u64(str_from(argv[3]), &first) != ERR_OK
        || num_parse_u64(str_from(argv[4]), &count) != ERR_OK || count == 0) {
        fail("usage", &(struct err){ .msg = "ENDPOINT KEY FIRST COUNT" });
    }
    if (keys_load_agent(argv[2], &keys, &err) != ERR_OK) {
        fail("no key", &err);
    }
    raise_open_files();
    crowd.count = (size_t)count;
    uv_loop_init(&crowd.loop);
    make_all(&crowd, keys.name, first);
    uv_timer_init(&crowd.loop, &crowd.beat);
    crowd.beat.data = &crowd;
    uv_timer_start(&crowd.beat, on_beat, BEAT_MS, BEAT_MS);
    uv_pipe_init(&crowd.loop, &crowd.input, 0);
    crowd.input.data = &crowd;
    say(0);
    if (getchar() == EOF) {
        return 1;
    }
    crowd.began = clock_mono();
    crowd.config = (struct transport_zmq_config){ .endpoint = argv[1],
                                                  .cb = *fake_agent_callbacks(),
                                                  .client_keys = &keys,
                                                  .linger_ms = 1000 };
    connect_more(&crowd);
    uv_pipe_open(&crowd.input, 0);
    uv_read_start((uv_stream_t *)&crowd.input, on_room, on_input);
    uv_run(&crowd.loop, UV_RUN_DEFAULT);
    for (size_t i = 0; i < crowd.count; i++) {
        fake_agent_destroy(crowd.all[i].agent);
    }
    mem_free(crowd.all);
    return 0;
}
