/* SPDX-License-Identifier: Apache-2.0 */
/* asked.c – see asked.h. */
#include "tests/lib/test.h"

#include "tests/unit/serving/worker/asked.h"

#include <string.h>

#include "base/mem.h"
#include "base/strbuf.h"

#define RESPONSES_MAX ((size_t)64 * 1024 * 1024)

static void on_ready(void *ctx)
{
    struct asked *asked = ctx;
    asked->is_ready = true;
    uv_stop(&asked->loop);
}

static void on_completed(void *ctx, const struct link_response *responses, size_t len)
{
    struct asked *asked = ctx;
    struct strbuf text = STRBUF_INIT(RESPONSES_MAX);
    for (size_t i = 0; i < len; i++) {
        strbuf_adds(&text, responses[i].code == ERR_OK ? "" : "! ");
        strbuf_add_str(&text, responses[i].text);
        strbuf_addc(&text, '\n');
    }
    assert_false(asked->has_responses);
    asked->has_responses = true;
    mem_free(asked->responses);
    asked->responses = strbuf_take(&text);
    uv_stop(&asked->loop);
}

static void on_ended(void *ctx, const char *why)
{
    struct asked *asked = ctx;
    assert_null(asked->why);
    asked->why = mem_strdup(why);
    asked->program = NULL;
    uv_stop(&asked->loop);
}

void asked_open(struct asked *asked, const char *folder, enum model_kind kind)
{
    struct program_config config = {
        .loop = &asked->loop,
        .model = &asked->model,
        .kind = kind,
        .folder = folder,
        .cb = { .ready = on_ready, .completed = on_completed, .ended = on_ended },
        .ctx = asked
    };
    struct err err = {};
    assert_int_equal(uv_loop_init(&asked->loop), 0);
    assert_ok(program_start(&config, &asked->program, &err), &err);
    while (!asked->is_ready && asked->why == NULL) {
        uv_run(&asked->loop, UV_RUN_DEFAULT);
    }
}

void asked_close(struct asked *asked)
{
    if (asked->program != NULL) {
        program_end(asked->program);
    }
    while (uv_run(&asked->loop, UV_RUN_DEFAULT) != 0) {
    }
    assert_non_null(asked->why);
    assert_int_equal(uv_loop_close(&asked->loop), 0);
    mem_free(asked->responses);
    mem_free(asked->why);
}

const char *asked_ask(struct asked *asked,
                      const char *head,
                      const char *rows,
                      const uint32_t *counts)
{
    size_t len = 0;
    while (counts[len] != 0) {
        len++;
    }
    asked->has_responses = false;
    program_predict(asked->program, head, str_from(rows), counts, len);
    while (!asked->has_responses && asked->why == NULL) {
        uv_run(&asked->loop, UV_RUN_DEFAULT);
    }
    return asked->has_responses ? asked->responses : "";
}

const char *asked_wait_end(struct asked *asked)
{
    while (asked->why == NULL) {
        uv_run(&asked->loop, UV_RUN_DEFAULT);
    }
    return asked->why;
}
