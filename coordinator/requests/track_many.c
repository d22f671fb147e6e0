/* SPDX-License-Identifier: Apache-2.0 */
/* track_many.c – tracking requests that came in one message, until all are answered.
 * Owns their answers. Knows that each has an outcome of its own, and that they join the
 * same batches as all others. */
#include "coordinator/requests/internal.h"

#include <string.h>

#include "base/assert.h"
#include "base/bits.h"
#include "base/mem.h"
#include "coordinator/coordinator_internal.h"
#include "coordinator/peers/replies.h"
#include "store/store.h"

struct track_many {
    struct coordinator *c;
    uint64_t peer, id;
    size_t open;     /* not yet answered */
    json_t *answers; /* one a request: [code, answer or words] */
    track_many_summary_fn summary;
    json_t *requests; /* only with a summary */
};

/* The words of an error; a name that was cut within a character is no text. */
static json_t *words_of(enum err_code code, const char *words)
{
    json_t *text = json_string(words);
    return text != NULL ? text : json_string(err_text(code));
}

static void
take_answer(struct track_many *many, size_t at, enum err_code code, json_t *said)
{
    json_t *answer = json_array();
    json_push(answer, json_integer(code));
    json_push(answer, said);
    int rc = json_array_set_new(many->answers, at, answer);
    ASSERT(rc == 0);
    many->open--;
}

static void finish(struct track_many *many)
{
    struct session *session = sessions_find(&many->c->sessions, many->peer);
    if (many->open > 0) {
        return;
    }
    if (session != NULL) {
        AUTO_JSON json_t *response = many->summary != NULL
                                         ? many->summary(many->requests, many->answers)
                                         : json_incref(many->answers);
        AUTO_FREE char *text = json_dump_line(response);
        session->requests_open--;
        replies_add_text(session, many->id, ERR_OK, text);
    }
    json_decref(many->answers);
    json_decref(many->requests);
    mem_free(many);
}

static void on_tracked(void *ctx, uint64_t at, struct track_op *op)
{
    json_t *said = NULL;
    if (op->code != ERR_OK
        || json_parse(op->text, strlen(op->text), &said, NULL) != ERR_OK) {
        said = words_of(op->code, op->text);
    }
    take_answer(ctx, (size_t)at, op->code, said);
    track_op_destroy(op);
    finish(ctx);
}

/* Asks all that are in order; the rest is answered at once. */
static void
ask_all(struct track_many *many, const struct request *request, const json_t *requests)
{
    size_t at = 0;
    json_t *asked = NULL;
    json_array_foreach(requests, at, asked)
    {
        struct err err = {};
        struct track_op *op = NULL;
        enum err_code code = track_op_parse(asked, &op, &err);
        if (code == ERR_OK && !endpoint_get(op->endpoint)->writes) {
            code = err_set(&err, ERR_UNSUPPORTED,
                           "a batch may only contain write requests");
        }
        code = code == ERR_OK ? request_authorize_op(request, op, &err) : code;
        if (code == ERR_OK) {
            tracking_add(many->c, op, on_tracked, many, at);
        } else {
            track_op_destroy(op);
            take_answer(many, at, code, words_of(code, err.msg));
        }
    }
}

enum err_code track_many_start(const struct request *request,
                               const json_t *requests,
                               track_many_summary_fn summary,
                               struct err *err)
{
    struct session *session = request->session;
    if (session->agent_id != NULL) {
        return err_set(err, ERR_DENIED,
                       "agents are not authorized to send this request");
    }
    struct track_many *many = mem_alloc(sizeof *many);
    *many = (struct track_many){ .c = request->c,
                                 .peer = session->peer,
                                 .id = request->id,
                                 .open = json_array_size(requests) + 1,
                                 .answers = json_array(),
                                 .summary = summary };
    many->requests = summary != NULL ? json_incref(unconst(requests)) : NULL;
    for (size_t i = 0; i < json_array_size(requests); i++) {
        json_push(many->answers, json_null());
    }
    session->requests_open++;
    ask_all(many, request, requests);
    many->open--; /* ours, so that nothing was finished before all were asked */
    finish(many);
    return ERR_OK;
}
