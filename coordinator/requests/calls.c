/* SPDX-License-Identifier: Apache-2.0 */
/* calls.c – requests from inside the process.
 *
 * Owns: copies of what the caller gave. Knows: that a reply never comes from inside the
 * call that asked. Does not know: verbs. */
#include "coordinator/requests/calls.h"

#include <string.h>

#include "base/assert.h"
#include "base/bits.h"
#include "base/mem.h"
#include "coordinator/coordinator_internal.h"

struct call {
    bool is_submit;
    char *verb, *args;       /* of a request as clients make them; NULL: none */
    uint64_t peer, id;       /* … who asked, and their number for it */
    struct ev_submit submit; /* strings owned */
    struct ev_steer steer;   /* strings owned */
    struct pending pending;
};

static struct call *call_create(coordinator_reply_fn reply, void *reply_ctx)
{
    struct call *call = mem_alloc(sizeof *call);
    call->pending.reply = reply;
    call->pending.reply_ctx = reply_ctx;
    return call;
}

static struct origin origin_copy(const struct origin *origin)
{
    struct rec_note *tags = mem_alloc_array(origin->tags_len, sizeof *tags);
    for (size_t i = 0; i < origin->tags_len; i++) {
        tags[i].kind = NOTE_TAG;
        tags[i].name = mem_strdup(origin->tags[i].name);
        tags[i].value = mem_strdup(origin->tags[i].value);
    }
    return (struct origin){ .package = mem_strdup(origin->package),
                            .tags = tags,
                            .tags_len = origin->tags_len };
}

static void origin_free(const struct origin *origin)
{
    struct rec_note *tags = NULL;
    for (size_t i = 0; i < origin->tags_len; i++) {
        mem_free(unconst(origin->tags[i].name));
        mem_free(unconst(origin->tags[i].value));
    }
    memcpy(&tags, &origin->tags, sizeof tags);
    mem_free(tags);
    mem_free(unconst(origin->package));
}

static void call_post(struct coordinator *c, struct call *call)
{
    inbox_add(&c->inbox, (struct item){ .kind = ITEM_CALL, .as.call = call });
    coordinator_wake(c);
}

void coordinator_submit(struct coordinator *c,
                        const struct ev_submit *submit,
                        coordinator_reply_fn reply,
                        void *reply_ctx)
{
    struct call *call = call_create(reply, reply_ctx);
    call->is_submit = true;
    call->submit = *submit;
    ASSERT(submit->user == NULL); /* the coordinator's own */
    call->submit.text = mem_strndup(submit->text, submit->text_len);
    call->submit.source = mem_strdup(submit->source);
    call->submit.mlproject = mem_strdup(submit->mlproject);
    call->submit.directory = mem_strdup(submit->directory);
    call->submit.imports = mem_strdup(submit->imports);
    call->submit.imports_error = mem_strdup(submit->imports_error);
    call->submit.origin = origin_copy(&submit->origin);
    call_post(c, call);
}

void coordinator_steer(struct coordinator *c,
                       const struct ev_steer *steer,
                       coordinator_reply_fn reply,
                       void *reply_ctx)
{
    /* What others borrow is not copied. */
    ASSERT(steer->verb < STEER_RETRY || steer->verb == STEER_PROJECT);
    struct call *call = call_create(reply, reply_ctx);
    call->steer = *steer;
    call->steer.sweep = mem_strdup(steer->sweep);
    call->steer.cause = mem_strdup(steer->cause);
    call->steer.origin = origin_copy(&steer->origin);
    call_post(c, call);
}

void call_ask(struct coordinator *c,
              const struct principal *who,
              uint64_t peer,
              uint64_t id,
              char *verb,
              char *args)
{
    struct call *call = call_create(NULL, NULL);
    call->pending.who = *who;
    call->peer = peer;
    call->id = id;
    call->verb = verb;
    call->args = args;
    call_post(c, call);
}

static void call_answer(const struct call *call, enum err_code code, const char *text)
{
    if (call->pending.reply != NULL) {
        call->pending.reply(call->pending.reply_ctx, code, text);
    }
}

void call_run(struct coordinator *c, const struct call *call)
{
    struct err err = {};
    if (call->verb != NULL) {
        struct session *session = sessions_find(&c->sessions, call->peer);
        if (session != NULL) { /* else the coordinator closes: nobody waits any more */
            requests_handle(c, session, call->id,
                            (struct request_words){ .verb = call->verb,
                                                    .args = call->args,
                                                    .who = &call->pending.who });
        }
        return;
    }
    if (!call->is_submit) {
        requests_steer(c, &call->steer, &call->pending);
        return;
    }
    enum err_code code = requests_submit_check(c, &call->submit, &err);
    if (code != ERR_OK) {
        call_answer(call, code, err.msg);
        return;
    }
    requests_submit(c, &call->submit, &call->pending);
}

void call_refuse(const struct call *call)
{
    call_answer(call, ERR_CLOSED, "the coordinator is shutting down");
}

void call_destroy(struct call *call)
{
    mem_free(call->verb);
    mem_free(call->args);
    mem_free(unconst(call->submit.text));
    mem_free(unconst(call->submit.source));
    mem_free(unconst(call->submit.mlproject));
    mem_free(unconst(call->submit.imports));
    mem_free(unconst(call->submit.imports_error));
    mem_free(unconst(call->submit.directory));
    origin_free(&call->submit.origin);
    origin_free(&call->steer.origin);
    mem_free(unconst(call->steer.sweep));
    mem_free(unconst(call->steer.cause));
    mem_free(call);
}
