/* SPDX-License-Identifier: Apache-2.0 */
/* answers.c – stores the responses in one buffer and enforces the frame size. */
#include "serving/worker/answers.h"

/* Limit for a whole batch, which is less than a full frame per response. */
#define TEXT_BYTES_MAX ((size_t)64 * 1024 * 1024)

void answers_init(struct answers *answers)
{
    *answers = (struct answers){ .text = STRBUF_INIT(TEXT_BYTES_MAX) };
}

void answers_fini(struct answers *answers)
{
    strbuf_fini(&answers->text);
    vec_fini(&answers->list);
}

void answers_reset(struct answers *answers)
{
    strbuf_reset(&answers->text);
    vec_reset(&answers->list);
    answers->from = 0;
}

void answers_next(struct answers *answers, enum err_code code)
{
    struct strbuf *text = &answers->text;
    if (text->toobig || text->len - answers->from > LINK_BYTES_MAX) {
        strbuf_truncate(text, answers->from);
        text->toobig = false;
        code = ERR_TOOBIG;
    }
    struct link_answer answer = { .code = code,
                                  .text = { .len = text->len - answers->from } };
    vec_push(&answers->list, answer);
    answers->from = text->len;
}

void answers_refuse(struct answers *answers, enum err_code code, const char *why)
{
    strbuf_truncate(&answers->text, answers->from);
    answers->text.toobig = false;
    strbuf_adds(&answers->text, why);
    answers_next(answers, code);
}

const struct link_answer *answers_list(struct answers *answers)
{
    const char *at = strbuf_cstr(&answers->text);
    for (size_t i = 0; i < answers->list.len; i++) {
        answers->list.ptr[i].text.ptr = at;
        at += answers->list.ptr[i].text.len;
    }
    return answers->list.ptr;
}
