/* SPDX-License-Identifier: Apache-2.0 */
/* rig.c – see rig.h. */
#include "tests/unit/serving/engine/rig.h"

#include "base/mem.h"

#include <inttypes.h>
#include <string.h>

#define RESPONSES_MAX 64

void rig_init(struct rig *rig, enum batching batching, bool is_table)
{
    const struct serving_config config = {
        .open_max = 100,
        .open_bytes_max = 10000,
        .time_limit_ms = RIG_LIMIT_MS,
        .chunk_bytes_max = 40,
        .head_bytes_max = 100,
        .chunks_max = 16,
        .batching = batching,
        .is_table = is_table,
    };
    *rig = (struct rig){ .serving = serving_create(&config),
                         .now = mono_from_ms(1000000),
                         .said = STRBUF_INIT(100000) };
}

void rig_fini(struct rig *rig)
{
    serving_destroy(rig->serving);
    strbuf_fini(&rig->said);
}

struct serving_request rig_request(uint64_t id, const char *head, const char *rows)
{
    uint32_t count = 0;
    for (const char *c = rows; *c != '\0'; c++) {
        count += *c == '\n' ? 1 : 0;
    }
    return (struct serving_request){ .id = id,
                                     .head = mem_strdup(head),
                                     .rows = mem_strdup(rows),
                                     .rows_len = strlen(rows),
                                     .count = count };
}

void rig_submit(struct rig *rig, uint64_t id, const char *rows)
{
    struct serving_request request = rig_request(id, "", rows);
    struct err err = {};
    assert_ok(serving_submit(rig->serving, rig->now, &request, &err), &err);
}

/* ---- effects ---- */

static void send_batch(struct strbuf *said, const struct serving_effect *effect)
{
    strbuf_addf(said, "work %" PRIu64 " #%" PRIu64 " ", effect->worker,
                batch_id(effect->batch));
    for (size_t i = 0; i < batch_len(effect->batch); i++) {
        uint32_t count = 0;
        struct str rows = batch_rows(effect->batch, i, &count);
        strbuf_adds(said, i > 0 ? "|" : "");
        for (size_t k = 0; k + 1 < rows.len; k++) {
            strbuf_addc(said, (char)(rows.ptr[k] == '\n' ? ',' : rows.ptr[k]));
        }
    }
}

static void say(struct strbuf *said, const struct serving_effect *effect)
{
    strbuf_adds(said, said->len > 0 ? "; " : "");
    switch (effect->kind) {
    case SERVING_FX_WORK:
        send_batch(said, effect);
        break;
    case SERVING_FX_RESTART:
        strbuf_addf(said, "restart %" PRIu64, effect->worker);
        break;
    case SERVING_FX_BYE:
        strbuf_addf(said, "bye %" PRIu64, effect->worker);
        break;
    case SERVING_FX_RESPONSE:
        if (effect->code == ERR_OK) {
            strbuf_addf(said, "answer %" PRIu64 " %.*s", effect->request,
                        STR_ARG(effect->text));
        } else {
            strbuf_addf(said, "refuse %" PRIu64 " %s: %.*s", effect->request,
                        err_name(effect->code), STR_ARG(effect->text));
        }
        break;
    case SERVING_FX_READY:
        strbuf_addf(said, "ready %u with %zu", effect->model, effect->workers);
        break;
    case SERVING_FX_ERROR:
        strbuf_addf(said, "trouble %u: %.*s", effect->model, STR_ARG(effect->text));
        break;
    case SERVING_FX_IDLE:
        strbuf_addf(said, "idle %u", effect->model);
        break;
    case SERVING_FX_FINISH:
        strbuf_addf(said, "finish %" PRIu64, effect->worker);
        break;
    case SERVING_FX_NOTICE:
        strbuf_addf(said, "notice: %.*s", STR_ARG(str_head(effect->text, 19)));
        break;
    case SERVING_FX_UNTRUSTED:
        strbuf_addf(said, "untrusted: %.*s", STR_ARG(effect->text));
        break;
    case SERVING_FX_FINISHED:
        strbuf_adds(said, "finished");
        break;
    case SERVING_FX_NR:
        UNREACHABLE();
    }
}

static const char *step(struct rig *rig, struct serving_event *event)
{
    struct serving_effect effect;
    event->now = rig->now;
    event->verdict = rig->verdict;
    event->is_stray = rig->is_stray;
    serving_step(rig->serving, event);
    strbuf_reset(&rig->said);
    while (serving_next(rig->serving, &effect)) {
        say(&rig->said, &effect);
    }
    return strbuf_cstr(&rig->said);
}

/* ---- events ---- */

const char *rig_time(struct rig *rig, int64_t later_ms)
{
    rig->now = mono_add_ms(rig->now, later_ms);
    return rig_event(rig, 0, SERVING_EV_TIME);
}

const char *rig_hello(struct rig *rig, uint64_t worker, uint32_t model)
{
    return step(rig, &(struct serving_event){ .kind = SERVING_EV_HELLO,
                                              .worker = worker,
                                              .model = model,
                                              .text = "here" });
}

const char *rig_event(struct rig *rig, uint64_t worker, enum serving_event_kind kind)
{
    return step(rig, &(struct serving_event){ .kind = kind, .worker = worker });
}

const char *
rig_failed(struct rig *rig, uint64_t worker, uint64_t batch, const char *why)
{
    return step(rig, &(struct serving_event){ .kind = SERVING_EV_FAILED,
                                              .worker = worker,
                                              .batch = batch,
                                              .text = why });
}

const char *
rig_done(struct rig *rig, uint64_t worker, uint64_t batch, const char *responses)
{
    struct serving_response list[RESPONSES_MAX];
    struct str rest = str_from(responses);
    struct str one;
    size_t len = 0;
    while (str_split_next(&rest, '|', &one)) {
        bool wrong = str_starts(one, STR_LIT("!"));
        bool big = str_eq_c(one, "+");
        assert_true(len < RESPONSES_MAX);
        list[len++] = (struct serving_response){
            .code = wrong ? ERR_USAGE
                    : big ? ERR_TOOBIG
                          : ERR_OK,
            .text = wrong ? str_sub(one, 1, one.len) : one,
        };
    }
    return step(rig, &(struct serving_event){ .kind = SERVING_EV_DONE,
                                              .worker = worker,
                                              .batch = batch,
                                              .responses = list,
                                              .responses_len = len });
}
