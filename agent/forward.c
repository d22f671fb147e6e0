/* SPDX-License-Identifier: Apache-2.0 */
/* forward.c – see forward.h.
 *
 *   waiting ──the coordinator has what was reported before──▶ asked ──▶ answered
 *      │  ▲                                                     │
 *      │  └───────────── it went, and asking twice is fine ─────┘
 *      └── FORWARD_PATIENCE_MS without it: ERR_AGAIN
 *
 * Owns: open questions, how many and how large they may be together. Knows: the
 * numbering of requests on the connection. Does not know what is asked. */
#include "agent/forward.h"

#include <string.h>

#include "agent/agent_internal.h"
#include "base/mem.h"
#include "base/sys/clock.h"
#include "proto/wire/wire.h"

/* Questions out at once; the coordinator takes no more of one client. */
#define ASKED_MAX 60u
/* All that are open, and the bytes of their arguments together. */
#define OPEN_MAX       1000u
#define OPEN_BYTES_MAX ((size_t)64 * 1024 * 1024)
/* A list of many runs; larger than what one may ask. */
#define ANSWER_BYTES_MAX ((size_t)4 * JSON_BYTES_MAX)
/* How often patience is looked at. */
#define LOOK_MS 1000

struct open_question {
    struct forward_question what;
    uint64_t seq; /* of the last report made before it */
    struct mono since;
    bool asked;
    struct strbuf answer;
};

struct forwards {
    struct agent *agent;
    struct map_u64 open; /* number → struct open_question */
    uint64_t last_number;
    size_t asked;
    size_t bytes;
    uv_timer_t timer; /* runs while questions are open */
    void (*closed)(void *);
    void *closed_ctx;
};

/* ---- answers ---- */

static void end(struct forwards *forwards, uint64_t number, enum err_code code)
{
    struct open_question *question = map_u64_del(&forwards->open, number);
    forwards->asked -= question->asked;
    forwards->bytes -= strlen(question->what.args);
    question->what.done(question->what.ctx, code, &question->answer);
    strbuf_fini(&question->answer);
    mem_free(question->what.args);
    mem_free(question);
}

static void end_saying(struct forwards *forwards,
                       uint64_t number,
                       enum err_code code,
                       const char *words)
{
    struct open_question *question = map_u64_get(&forwards->open, number);
    strbuf_reset(&question->answer);
    strbuf_adds(&question->answer, words);
    end(forwards, number, code);
}

/* ---- asking ---- */

static enum err_code send_question(const struct forwards *forwards,
                                   uint64_t number,
                                   const struct forward_question *what)
{
    struct agent *agent = forwards->agent;
    Winnow__Envelope env;
    Winnow__Request request;
    Winnow__AttemptKey key;
    const struct trial *trial = map_u64_get(&agent->trials, what->serial);
    uint8_t *data = NULL;
    size_t len = 0;
    AUTO_FREE char *verb = mem_strdup(what->verb);
    codec_init_request(&env, &request);
    request.has_id = 1;
    request.id = number;
    request.verb = verb;
    request.args = what->args;
    request.attempt =
        wire_key_write(&key, trial != NULL ? trial->key : (struct attempt_key){});
    enum err_code code = codec_pack(&env, &data, &len, NULL);
    return code == ERR_OK ? transport_send(agent->transport, agent->peer, data, len)
                          : code;
}

static bool may_ask(const struct forwards *forwards,
                    const struct open_question *question)
{
    const struct agent *agent = forwards->agent;
    return !question->asked && agent->peer != 0 && forwards->asked < ASKED_MAX
           && agent_core_has_heard(agent->core, question->what.serial, question->seq);
}

static void
ask(struct forwards *forwards, uint64_t number, struct open_question *question)
{
    enum err_code code = send_question(forwards, number, &question->what);
    if (code == ERR_TOOBIG) {
        end_saying(forwards, number, code, "the request is too large");
    } else if (code == ERR_OK) { /* else the connection takes nothing now */
        question->asked = true;
        forwards->asked++;
    }
}

void forwards_go_on(struct forwards *forwards)
{
    size_t pos = 0;
    uint64_t number = 0;
    void *question = NULL;
    if (map_u64_len(&forwards->open) == forwards->asked) {
        return;
    }
    while (map_u64_next(&forwards->open, &pos, &number, &question)) {
        if (may_ask(forwards, question)) {
            ask(forwards, number, question);
        }
    }
}

static void on_timer(uv_timer_t *timer)
{
    struct forwards *forwards = timer->data;
    struct mono now = clock_mono();
    size_t pos = 0;
    uint64_t number = 0;
    void *value = NULL;
    forwards_go_on(forwards);
    while (map_u64_next(&forwards->open, &pos, &number, &value)) {
        const struct open_question *question = value;
        if (!question->asked
            && mono_diff_ms(now, question->since) >= FORWARD_PATIENCE_MS) {
            end_saying(forwards, number, ERR_AGAIN, "the coordinator is unreachable");
        }
    }
    if (map_u64_len(&forwards->open) == 0) {
        uv_timer_stop(timer);
    }
}

void forward_ask(struct forwards *forwards, const struct forward_question *what)
{
    struct open_question *question = mem_alloc(sizeof *question);
    uint64_t number = ++forwards->last_number;
    question->what = *what;
    question->seq = agent_core_reported(forwards->agent->core, what->serial);
    question->since = clock_mono();
    question->answer = STRBUF_INIT(what->is_own ? SIZE_MAX / 2 : ANSWER_BYTES_MAX);
    map_u64_set(&forwards->open, number, question);
    forwards->bytes += strlen(what->args);
    if (forwards->closed != NULL) {
        end_saying(forwards, number, ERR_CLOSED, "the agent is shutting down");
        return;
    }
    if (map_u64_len(&forwards->open) > OPEN_MAX || forwards->bytes > OPEN_BYTES_MAX) {
        end_saying(forwards, number, ERR_AGAIN, "too many requests are waiting");
        return;
    }
    if (!uv_is_active((uv_handle_t *)&forwards->timer)) {
        uv_timer_start(&forwards->timer, on_timer, LOOK_MS, LOOK_MS);
    }
    if (may_ask(forwards, question)) {
        ask(forwards, number, question);
    }
}

/* ---- the connection ---- */

void forwards_on_reply(struct forwards *forwards, const struct Winnow__Reply *reply)
{
    struct open_question *question = map_u64_get(&forwards->open, reply->id);
    if (question == NULL || !question->asked) {
        return;
    }
    strbuf_add(&question->answer, reply->data.data, reply->data.len);
    if (reply->more) {
        return;
    }
    enum err_code code =
        reply->code < ERR_NR ? (enum err_code)reply->code : ERR_INTERNAL;
    if (code == ERR_OK && question->answer.toobig) {
        end_saying(forwards, reply->id, ERR_TOOBIG, "the response is too large");
    } else {
        end(forwards, reply->id, code);
    }
    forwards_go_on(forwards);
}

void forwards_on_peer_down(struct forwards *forwards)
{
    size_t pos = 0;
    uint64_t number = 0;
    void *value = NULL;
    while (map_u64_next(&forwards->open, &pos, &number, &value)) {
        struct open_question *question = value;
        if (question->asked && question->what.repeatable) {
            question->asked = false;
            forwards->asked--;
            strbuf_reset(&question->answer);
        } else if (question->asked) {
            end_saying(forwards, number, ERR_AGAIN,
                       "the connection to the coordinator was lost");
        }
    }
}

/* ---- life ---- */

struct forwards *forwards_create(struct agent *agent)
{
    struct forwards *forwards = mem_alloc(sizeof *forwards);
    forwards->agent = agent;
    map_u64_init(&forwards->open);
    uv_timer_init(agent->loop, &forwards->timer);
    forwards->timer.data = forwards;
    return forwards;
}

static void on_closed(uv_handle_t *handle)
{
    struct forwards *forwards = handle->data;
    void (*closed)(void *) = forwards->closed;
    void *ctx = forwards->closed_ctx;
    map_u64_fini(&forwards->open);
    mem_free(forwards);
    closed(ctx);
}

void forwards_close(struct forwards *forwards, void (*closed)(void *), void *ctx)
{
    size_t pos = 0;
    uint64_t number = 0;
    forwards->closed = closed;
    forwards->closed_ctx = ctx;
    while (map_u64_next(&forwards->open, &pos, &number, NULL)) {
        end_saying(forwards, number, ERR_CLOSED, "the agent is shutting down");
    }
    uv_close((uv_handle_t *)&forwards->timer, on_closed);
}
