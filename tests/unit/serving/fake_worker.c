/* SPDX-License-Identifier: Apache-2.0 */
/* fake_worker.c – see fake_worker.h. */
#include "tests/unit/serving/fake_worker.h"

#include <string.h>
#include <uv.h>

#include "base/assert.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "base/strbuf.h"
#include "proto/invites.h"
#include "proto/transport_zmq.h"
#include "serving/serving.h"

#define TEXT_BYTES_MAX ((size_t)64 * 1024 * 1024)
#define BEAT_MS        100

struct fake_worker {
    struct zmq_hub *hub;
    struct transport *transport;
    uv_timer_t beat; /* the dispatcher drops a silent worker */
    uint32_t model;
    uint64_t dispatcher;
    bool fails, done;
    size_t completed, most;
};

static void say(struct fake_worker *worker, const struct link_frame *frame)
{
    uint8_t *data = NULL;
    size_t len = 0;
    enum err_code code = link_pack(frame, &data, &len, NULL);
    ASSERT(code == ERR_OK);
    IGNORE_ERR(transport_send(worker->transport, worker->dispatcher, data, len),
               "the front may be gone");
}

static void on_beat(uv_timer_t *timer)
{
    say(timer->data, &(struct link_frame){ .kind = LINK_BEAT });
}

static void on_up(void *ctx, uint64_t peer)
{
    struct fake_worker *worker = ctx;
    worker->dispatcher = peer;
    say(worker, &(struct link_frame){
                    .kind = LINK_HELLO, .model = worker->model, .text = "fake" });
    say(worker, &(struct link_frame){ .kind = LINK_READY, .text = "fake" });
    uv_timer_start(&worker->beat, on_beat, BEAT_MS, BEAT_MS);
}

static void on_down(void *, uint64_t) {}

/* Appends the list of the next `count` lines, and takes them. */
static void add_response(struct strbuf *out, struct str *rows, uint32_t count)
{
    strbuf_addc(out, '[');
    for (uint32_t i = 0; i < count; i++) {
        size_t len = str_chr(*rows, '\n');
        strbuf_adds(out, i > 0 ? "," : "");
        strbuf_add_str(out, str_sub(*rows, 0, len));
        *rows = str_sub(*rows, len + 1, rows->len);
    }
    strbuf_addc(out, ']');
}

static void response(struct fake_worker *worker, const struct link_frame *work)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(TEXT_BYTES_MAX);
    AUTO_FREE struct link_response *responses =
        mem_alloc_array(work->counts_len, sizeof *responses);
    AUTO_FREE size_t *ends = mem_alloc_array(work->counts_len, sizeof *ends);
    struct str rows = work->rows;
    size_t begin = 0;
    for (size_t i = 0; i < work->counts_len; i++) {
        add_response(&text, &rows, work->counts[i]);
        ends[i] = text.len;
    }
    for (size_t i = 0; i < work->counts_len; i++) {
        responses[i].text = str_sub(strbuf_str(&text), begin, ends[i] - begin);
        begin = ends[i];
    }
    worker->completed += work->counts_len;
    worker->most = MAX_OF(work->counts_len, worker->most);
    say(worker, &(struct link_frame){ .kind = LINK_DONE,
                                      .batch = work->batch,
                                      .responses = responses,
                                      .responses_len = work->counts_len });
}

static void on_recv(void *ctx, uint64_t, const uint8_t *data, size_t len, const char *)
{
    struct fake_worker *worker = ctx;
    struct link_frame frame;
    struct link_read *hold = NULL;
    enum err_code code = link_read(data, len, &frame, &hold, NULL);
    ASSERT(code == ERR_OK);
    if (frame.kind == LINK_WORK && worker->fails) {
        worker->fails = false;
        say(worker, &(struct link_frame){
                        .kind = LINK_FAILED, .batch = frame.batch, .text = "told to" });
        say(worker, &(struct link_frame){ .kind = LINK_READY, .text = "fake" });
    } else if (frame.kind == LINK_WORK) {
        response(worker, &frame);
    } else if (frame.kind == LINK_BYE) {
        worker->done = true;
        uv_timer_stop(&worker->beat);
    }
    link_release(hold);
}

struct fake_worker *
fake_worker_start(struct uv_loop_s *loop, const char *token, uint32_t model)
{
    struct fake_worker *worker = mem_alloc(sizeof *worker);
    struct join_token read;
    struct keys_agent keys;
    enum err_code code = join_token_parse(str_from(token), &read, NULL);
    ASSERT(code == ERR_OK);
    AUTO_FREE char *endpoint = join_token_endpoint(&read, 0);
    join_token_keys(&read, &keys);
    worker->model = model;
    uv_timer_init(loop, &worker->beat);
    worker->beat.data = worker;
    code = zmq_hub_create(loop, &worker->hub, NULL);
    ASSERT(code == ERR_OK);
    const struct transport_zmq_config config = {
        .hub = worker->hub,
        .endpoint = endpoint,
        .cb = { .recv = on_recv, .peer_up = on_up, .peer_down = on_down },
        .ctx = worker,
        .client_keys = &keys,
    };
    code = transport_zmq_connect(&config, &worker->transport, NULL);
    ASSERT(code == ERR_OK);
    return worker;
}

void fake_worker_fail_next(struct fake_worker *worker)
{
    worker->fails = true;
}

size_t fake_worker_completed(const struct fake_worker *worker)
{
    return worker->completed;
}

size_t fake_worker_most(const struct fake_worker *worker)
{
    return worker->most;
}

bool fake_worker_is_done(const struct fake_worker *worker)
{
    return worker->done;
}

static void on_closed(void *ctx)
{
    struct fake_worker *worker = ctx;
    zmq_hub_unref(worker->hub);
    mem_free(worker);
}

static void on_beat_closed(uv_handle_t *handle)
{
    struct fake_worker *worker = handle->data;
    transport_close(worker->transport, on_closed, worker);
}

void fake_worker_end(struct fake_worker *worker)
{
    uv_close((uv_handle_t *)&worker->beat, on_beat_closed);
}
