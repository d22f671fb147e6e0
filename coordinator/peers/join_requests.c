/* SPDX-License-Identifier: Apache-2.0 */
/* join_requests.c – queues and answers requests to join. Admitting an agent syncs
 * files, so it runs on the thread pool, one request at a time because it counts the
 * uses of a token. Messages from these peers never reach sessions, the engine or other
 * request handlers. */
#include "coordinator/peers/peers.h"

#include "base/json.h"
#include "base/json_reader.h"
#include "base/list.h"
#include "base/sys/clock.h"
#include "base/sys/log.h"
#include "coordinator/coordinator_internal.h"
#include "coordinator/peers/wire.h"
#include "proto/codec.h"
#include "proto/invites.h"
#include "proto/transport.h"

/* A request to join, and its outcome. */
struct join {
    struct list_node node;
    struct transport *transport;
    uint64_t peer, id;
    char invite[INVITE_ID_SIZE];
    const char *keys_dir;          /* the coordinator's, which waits for the work */
    char name[NAME_BYTES_MAX + 1]; /* that it would like */
    char public_key[KEYS_TEXT_SIZE];
    int64_t time_ms;
    char given[NAME_BYTES_MAX + 1];
    bool has_joined; /* before, and only presents a new token */
    enum err_code code;
    struct err err;
};

/* All that wait when the work begins. */
struct joins {
    uv_work_t work;
    struct coordinator *owner;
    struct list list;
};

static void answer(struct coordinator *c,
                   const struct join *to,
                   enum err_code code,
                   const char *text)
{
    uint8_t *frame = NULL;
    size_t len = 0;
    struct wire_reply reply = {
        .id = to->id, .code = code, .data = text, .len = strlen(text)
    };
    if (c->phase == PHASE_RUN && wire_pack_reply(&reply, &frame, &len) == ERR_OK) {
        IGNORE_ERR(transport_send(to->transport, to->peer, frame, len),
                   "it may be gone, and asks again");
    }
}

static void tell(struct coordinator *c, const struct join *join)
{
    char quoted[ERR_MSG_SIZE];
    char reason[ERR_MSG_SIZE + 16];
    if (join->code != ERR_OK) {
        COORDINATOR_LOG(
            c, LOG_LEVEL_WARN, "join_refused", "agent=%s invite=%s reason=%s",
            log_quote(str_from(join->name), quoted, sizeof quoted), join->invite,
            log_quote(str_from(join->err.msg), reason, sizeof reason));
        answer(c, join, join->code, join->err.msg);
        return;
    }
    if (!join->has_joined) {
        COORDINATOR_LOG(c, LOG_LEVEL_INFO, "agent_joined", "key=%s invite=%s",
                        join->given, join->invite);
    }
    AUTO_JSON json_t *result = json_object_with("name", join->given);
    AUTO_FREE char *text = json_dump_line(result);
    answer(c, join, ERR_OK, text);
}

static void on_work(uv_work_t *work)
{
    struct joins *joins = container_of(work, struct joins, work);
    LIST_FOREACH (node, &joins->list) {
        struct join *join = container_of(node, struct join, node);
        struct invite_applicant applicant = { .name = join->name,
                                              .public_key = join->public_key,
                                              .time_ms = join->time_ms };
        join->has_joined =
            keys_name_check(join->name, NULL) == ERR_OK
            && !keys_is_revoked(join->keys_dir, join->name, join->public_key);
        join->code = invites_admit(join->keys_dir, join->invite, &applicant,
                                   clock_wall().ms, join->given, &join->err);
    }
}

static void admit_next(struct coordinator *c);

static void on_admitted(uv_work_t *work, int)
{
    struct joins *joins = container_of(work, struct joins, work);
    struct coordinator *c = joins->owner;
    c->works--;
    c->join_request_running = false;
    for (struct list_node *node = list_first(&joins->list); node != NULL;
         node = list_first(&joins->list)) {
        struct join *join = container_of(node, struct join, node);
        list_remove(&joins->list, node);
        tell(c, join);
        mem_free(join);
    }
    mem_free(joins);
    admit_next(c);
    coordinator_wake(c);
}

/* One at a time counts uses; files are synced, which may take long. */
static void admit_next(struct coordinator *c)
{
    if (c->join_request_running || list_is_empty(&c->join_requests)
        || c->phase != PHASE_RUN) {
        return;
    }
    struct joins *joins = mem_alloc(sizeof *joins);
    joins->owner = c;
    list_init(&joins->list);
    for (struct list_node *node = list_first(&c->join_requests); node != NULL;
         node = list_first(&c->join_requests)) {
        list_remove(&c->join_requests, node);
        list_add_tail(&joins->list, node);
    }
    int rc = uv_queue_work(c->loop, &joins->work, on_work, on_admitted);
    ASSERT(rc == 0);
    c->join_request_running = true;
    c->works++;
}

/* What is longer is cut. */
static void copy_text(const char *from, char *to, size_t size)
{
    size_t len = strlen(from);
    len = len < size ? len : size - 1;
    memcpy(to, from, len);
    to[len] = '\0';
}

/* Parses the arguments of the request. */
static enum err_code
read_join(const char *args_text, struct join *join, struct err *err)
{
    AUTO_JSON json_t *args = NULL;
    const char *name = "agent";
    enum err_code code = json_parse(args_text, strlen(args_text), &args, err);
    if (code != ERR_OK) {
        return code;
    }
    struct json_reader r = json_reader(args, err);
    const char *public_key = json_read_str(&r, "public");
    json_read_opt_str(&r, "name", &name);
    json_read_opt_i64(&r, "time_ms", &join->time_ms);
    if (r.code == ERR_OK) { /* a later version may send more */
        copy_text(public_key, join->public_key, sizeof join->public_key);
        copy_text(name, join->name, sizeof join->name);
    }
    return r.code;
}

static void
hear(struct coordinator *c, const Winnow__Request *request, struct join *from)
{
    const char *verb = request->verb != NULL ? request->verb : "";
    struct err err = {};
    if (strcmp(verb, "ping") == 0) {
        answer(c, from, ERR_OK, "{}");
    } else if (strcmp(verb, "join") != 0) {
        answer(c, from, ERR_DENIED,
               "a join token can only be used to join as an agent; other requests "
               "require a key");
    } else if (read_join(request->args != NULL ? request->args : "", from, &err)
               != ERR_OK) {
        answer(c, from, err.code, err.msg);
    } else {
        struct join *join = mem_dup(from, sizeof *from);
        join->keys_dir = c->keys_dir;
        list_add_tail(&c->join_requests, &join->node);
        admit_next(c);
    }
}

void join_requests_handle(struct coordinator *c,
                          struct transport *transport,
                          uint64_t peer,
                          const uint8_t *data,
                          size_t len,
                          const char *invite)
{
    struct codec_message msg;
    struct join from = { .transport = transport, .peer = peer };
    if (codec_decode(c->decoder, data, len, &msg, NULL) != ERR_OK
        || msg.type != MSG_REQUEST || strlen(invite) >= sizeof from.invite) {
        c->garbage++;
        return;
    }
    from.id = msg.env->request->id;
    memcpy(from.invite, invite, strlen(invite) + 1);
    hear(c, msg.env->request, &from);
}

void join_requests_drop(struct coordinator *c)
{
    for (struct list_node *node = list_first(&c->join_requests); node != NULL;
         node = list_first(&c->join_requests)) {
        list_remove(&c->join_requests, node);
        mem_free(container_of(node, struct join, node));
    }
}
