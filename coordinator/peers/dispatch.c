/* SPDX-License-Identifier: Apache-2.0 */
/* dispatch.c – routes frames to their handlers.
 *
 * The table generated from messages.def defines which messages are legal in each
 * session state. Violations are handled as follows:
 *
 *   state   hello          report, log, …       request   anything else
 *   NEW     to the engine  "hello wanted" once  handled   counted, refused once
 *   READY   to the engine  to the engine        handled   counted, refused once
 *
 * NEW becomes READY when the engine's Welcome is sent (effects.c). */
#include <string.h>

#include "base/mem.h"
#include "base/sys/clock.h"
#include "base/text.h"
#include "base/times.h"
#include "coordinator/coordinator_internal.h"
#include "coordinator/peers/peers.h"
#include "coordinator/peers/replies.h"
#include "coordinator/requests/requests.h"
#include "proto/invites.h"
#include "proto/wire/wire.h"

/* Clocks that differ by less are taken for equal. */
#define CLOCKS_APART_MS ((int64_t)10000)

typedef void (*dispatch_fn)(struct coordinator *c,
                            struct session *session,
                            const struct codec_message *msg);

static void tell(struct coordinator *c, struct session *session, struct message message)
{
    uint8_t *data = NULL;
    size_t len = 0;
    if (wire_pack(&c->wire, &message, &data, &len, NULL) == ERR_OK) {
        IGNORE_ERR(session_send(session, data, len), "who sends garbage may miss it");
    }
}

/* Counts a protocol violation. Only the first one is reported to the peer. */
static void refuse(struct coordinator *c,
                   struct session *session,
                   enum err_code code,
                   const char *text)
{
    c->garbage++;
    session->garbage++;
    if (!session->refused) {
        char quoted[ERR_MSG_SIZE + 16];
        session->refused = true;
        COORDINATOR_LOG(
            c, LOG_LEVEL_WARN, "message_refused", "agent=%s code=%s reason=%s",
            session->agent_id != NULL ? session->agent_id : "-", err_name(code),
            log_quote(str_from(text), quoted, sizeof quoted));
        tell(c, session,
             (struct message){ .kind = TO_AGENT_REFUSE,
                               .as.refuse = { .code = code, .text = text } });
    }
}

static void remember_agent(struct session *session, const struct msg_hello *hello)
{
    session->hello_wanted = false;
    mem_free(session->agent_id);
    mem_free(session->program);
    session->agent_id = mem_strdup(hello->agent_id);
    session->program = mem_strdup(hello->program);
}

static void refuse_message(struct coordinator *c,
                           struct session *session,
                           enum msg_type type,
                           struct err *err)
{
    enum err_code code = err->code;
    (void)err_wrap(err, "message '%s'", msg_name(type));
    refuse(c, session, code, err->msg);
}

static struct blob_hash hash_of(const char *text)
{
    struct blob_hash hash;
    bool valid = blob_hash_parse(str_from(text), &hash);
    ASSERT(valid); /* as was read */
    return hash;
}

/* The same response whether or not the file exists. */
static void deny_blob(struct session *session, const struct msg_blob_get *get)
{
    uint8_t *data = NULL;
    size_t len = 0;
    struct msg_blob_data denial = { .hash = get->hash,
                                    .offset = get->offset,
                                    .error = "no sweep of this agent needs it" };
    if (wire_pack_blob_data(&denial, &data, &len, NULL) == ERR_OK) {
        IGNORE_ERR(session_send(session, data, len), "the agent asks again");
    }
}

static void on_blob_get(struct coordinator *c,
                        struct session *session,
                        const struct codec_message *msg)
{
    struct msg_blob_get get;
    struct err err = {};
    if (wire_read_blob_get(msg->env->blob_get, &get, &err) != ERR_OK) {
        refuse_message(c, session, msg->type, &err);
        return;
    }
    if (!agent_rights_may_fetch(c, session, get.hash)) {
        deny_blob(session, &get);
        return;
    }
    struct blob_hash hash = hash_of(get.hash);
    downloads_ask(c->downloads, session->peer, &hash, get.offset, get.window);
}

static void want_hello(struct coordinator *c, struct session *session)
{
    if (!session->hello_wanted) {
        session->hello_wanted = true;
        tell(c, session, (struct message){ .kind = TO_AGENT_HELLO_WANTED });
    }
}

/* The response to an offer waits until all earlier reports are on disk, so that the
 * store can check whether a run references the file. Chunks follow the response. */
static void on_blob_put(struct coordinator *c,
                        struct session *session,
                        const struct codec_message *msg)
{
    struct msg_blob_put put;
    struct err err = {};
    if (wire_read_blob_put(msg->env->blob_put, &put, &err) != ERR_OK) {
        refuse_message(c, session, msg->type, &err);
        return;
    }
    struct blob_hash hash = hash_of(put.hash);
    if (put.len > 0) {
        struct str data = str_from_n((const char *)put.data, put.len);
        uploads_piece(c->uploads, session->peer, &hash, put.offset, data, c->now);
        return;
    }
    if (!engine_knows_peer(c->engine, session->peer)) {
        /* Its reports were not taken, and it would delete a file that no run has. */
        session->ready = false;
        want_hello(c, session);
        return;
    }
    struct effect effect = { .kind = FX_OFFER,
                             .after_commit = true,
                             .peer = session->peer,
                             .as.offer.size = put.size };
    memcpy(effect.as.offer.hash, hash.hex, sizeof hash.hex);
    vec_push(&c->effects.list, effect);
}

/* Runs have the times of our clock, wherever they were: clocks of nodes without NTP are
 * off by hours. What a message needed to come here is no reason to change them. */
static void
compare_clocks(struct coordinator *c, struct session *session, int64_t time_ms)
{
    int64_t ahead_ms = time_ms > 0 ? time_ms - clock_wall().ms : 0;
    int64_t change_ms = ahead_ms - session->ahead_ms;
    if (change_ms > -CLOCKS_APART_MS && change_ms < CLOCKS_APART_MS) {
        return;
    }
    bool apart = ahead_ms <= -CLOCKS_APART_MS || ahead_ms >= CLOCKS_APART_MS;
    session->ahead_ms = apart ? ahead_ms : 0;
    COORDINATOR_LOG(c, LOG_LEVEL_WARN, "agent_clock", "agent=%s ahead_s=%lld",
                    session->agent_id != NULL ? session->agent_id : "-",
                    (long long)(session->ahead_ms / MS_PER_S));
}

static void to_engine(struct coordinator *c,
                      struct session *session,
                      const struct codec_message *msg)
{
    struct event event = coordinator_event(c, EV_HELLO, session->peer);
    struct err err = {};
    struct key_role role;
    if (wire_event(&c->wire, msg, session->user, &event, &err) != ERR_OK
        || (msg->type == MSG_HELLO
            && agent_rights_admit(c, session, &event.as.hello, &role, &err)
                   != ERR_OK)) {
        refuse_message(c, session, msg->type, &err);
        return;
    }
    if (msg->type == MSG_HELLO) {
        remember_agent(session, &event.as.hello);
        compare_clocks(c, session, event.as.hello.time_ms);
    } else if (msg->type == MSG_HEARTBEAT) {
        compare_clocks(c, session, wire_read_heartbeat(msg->env->heartbeat).time_ms);
    } else if (msg->type == MSG_REPORT && session->ahead_ms != 0) {
        wire_mend_times(&c->wire, &event, session->ahead_ms);
    }
    if (msg->type == MSG_REPORT) {
        agent_claims_report(c, &event);
    } else {
        coordinator_step(c, &event);
    }
}

static void on_request(struct coordinator *c,
                       struct session *session,
                       const struct codec_message *msg)
{
    const Winnow__Request *request = msg->env->request;
    const Winnow__AttemptKey *named = request->attempt;
    struct str data = { (const char *)request->data.data, request->data.len };
    struct principal who = session->who;
    struct err err = {};
    if (named != NULL
        && agent_rights_trial(
               c, session,
               (struct attempt_key){ named->sweep, named->trial, named->attempt }, &who,
               &err)
               != ERR_OK) {
        replies_add_text(session, request->id, err.code, err.msg);
        return;
    }
    session->is_client = true;
    requests_handle(c, session, request->id,
                    (struct request_words){ request->verb, request->args, data, &who });
}

#define on_hello     to_engine
#define on_report    to_engine
#define on_log       to_engine
#define on_heartbeat to_engine
#define on_bye       to_engine
#define on_kept      to_engine

/* A message without a handler does not compile, nor does a new kind of sender. */
#define HANDLER_AGENT(name)       on_##name
#define HANDLER_CLIENT(name)      on_##name
#define HANDLER_COORDINATOR(name) NULL
#define MESSAGE(name, NAME, Type, from, session, bytes_max)                            \
    [MSG_##NAME] = HANDLER_##from(name),
static const dispatch_fn HANDLERS[MSG_TYPE_NR] = {
#include "proto/messages.def"
};
#undef MESSAGE

static bool session_allows(const struct session *session, enum msg_type type)
{
    switch (msg_info(type)->session) {
    case MSG_SESSION_ANY:
        return true;
    case MSG_SESSION_NEW:
        return !session->ready;
    case MSG_SESSION_READY:
        return session->ready;
    }
    UNREACHABLE();
}

void dispatch_frame(struct coordinator *c,
                    struct session *session,
                    const uint8_t *data,
                    size_t len)
{
    if (session->garbage >= SESSION_GARBAGE_MAX) {
        c->garbage++;
        return;
    }
    struct codec_message msg;
    struct err err = {};
    enum err_code code = codec_decode(c->decoder, data, len, &msg, &err);
    if (code != ERR_OK) {
        refuse(c, session, code, err.msg);
    } else if (!session_allows(session, msg.type)) {
        want_hello(c, session);
    } else {
        HANDLERS[msg.type](c, session, &msg);
    }
}

void dispatch_farewell(struct coordinator *c)
{
    const struct err *why = &c->holds.farewell;
    size_t pos = 0;
    void *item = NULL;
    while (map_u64_next(&c->sessions.by_peer, &pos, NULL, &item)) {
        struct session *session = item;
        if (session->is_client && session->agent_id == NULL) {
            tell(c, session,
                 (struct message){
                     .kind = TO_AGENT_REFUSE,
                     .as.refuse = { .code = why->code, .text = why->msg } });
        }
    }
}
