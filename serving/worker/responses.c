/* SPDX-License-Identifier: Apache-2.0 */
/* responses.c – stores the responses in one buffer and enforces the frame size. */
#include "serving/worker/internal.h"

/* Limit for a whole batch, which is less than a full frame per response. */
#define TEXT_BYTES_MAX ((size_t)64 * 1024 * 1024)

void responses_init(struct responses *responses)
{
    *responses = (struct responses){ .text = STRBUF_INIT(TEXT_BYTES_MAX) };
}

void responses_fini(struct responses *responses)
{
    strbuf_fini(&responses->text);
    vec_fini(&responses->list);
}

void responses_reset(struct responses *responses)
{
    strbuf_reset(&responses->text);
    vec_reset(&responses->list);
    responses->from = 0;
}

void responses_next(struct responses *responses, enum err_code code)
{
    struct strbuf *text = &responses->text;
    if (text->toobig || text->len - responses->from > LINK_BYTES_MAX) {
        strbuf_truncate(text, responses->from);
        text->toobig = false;
        code = ERR_TOOBIG;
    }
    struct link_response response = { .code = code,
                                      .text = { .len = text->len - responses->from } };
    vec_push(&responses->list, response);
    responses->from = text->len;
}

void responses_reject(struct responses *responses, enum err_code code, const char *why)
{
    strbuf_truncate(&responses->text, responses->from);
    responses->text.toobig = false;
    strbuf_adds(&responses->text, why);
    responses_next(responses, code);
}

const struct link_response *responses_list(struct responses *responses)
{
    const char *at = strbuf_cstr(&responses->text);
    for (size_t i = 0; i < responses->list.len; i++) {
        responses->list.ptr[i].text.ptr = at;
        at += responses->list.ptr[i].text.len;
    }
    return responses->list.ptr;
}
