/* SPDX-License-Identifier: Apache-2.0 */
/* sessions.h – who is connected, over all server transports of a coordinator. */
#ifndef COORDINATOR_PEERS_SESSIONS_H
#define COORDINATOR_PEERS_SESSIONS_H

#include <stddef.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/list.h"
#include "base/map.h"
#include "core/access/access.h"
#include "proto/transport.h"

struct key_watch;

/* Frames nobody should send; a peer that has sent so many is not listened to any more.
 */
#define SESSION_GARBAGE_MAX 16

/* An answer to request `id`; takes text: JSON when code is ERR_OK, else the error's
 * words. */
typedef void (*session_answer_fn)(
    void *ctx, uint64_t id, enum err_code code, char *text, size_t len);

/* One connection, or somebody inside the process who asks what clients may ask. */
struct session {
    uint64_t peer;               /* over all transports: what the engine knows */
    struct transport *transport; /* borrowed */
    uint64_t transport_peer;
    struct principal who; /* see peer_auth.c */
    struct transport_origin origin;
    char *key_user;        /* the user that its key belongs to, or NULL; owned */
    bool is_revoked;       /* it is about to be removed */
    bool is_agent_checked; /* for privileges that its trials would inherit */
    unsigned rejections;   /* sent while its account was not a user's */
    char *user;            /* name of its key, NULL without keys; owned */
    char *agent_id;        /* of its last hello, NULL: none; owned */
    char *program;         /* of the agent, with the task of a job that it is; owned */
    int64_t ahead_ms;      /* of our wall clock is the agent's; 0: about the same */
    bool is_client;        /* it has sent a request over its transport */
    bool ready;            /* its hello was accepted: an agent */
    bool hello_wanted;     /* asked for a hello that has not come */
    bool refused;          /* told once why it is not listened to */
    bool has_holder;       /* its hello named one */
    unsigned garbage;
    size_t requests_open;
    struct list replies;      /* answers that are not sent whole, see replies.h */
    session_answer_fn answer; /* inside the process; NULL: over the transport */
    void *answer_ctx;
    struct study_session *study; /* of an ask-and-tell client, or NULL; owned */
    uint32_t study_sweep;
};

struct sessions {
    struct map_u64 by_peer;
    uint64_t last_inside;
    struct key_watch *key_watch; /* NULL until a key connects; see peer_auth.c */
};

/* The number that names peer `transport_peer` of link `link` (0 to 253) in the engine.
 */
uint64_t sessions_peer(unsigned link, uint64_t transport_peer);

/* NULL when that connection is gone. */
struct session *sessions_find(const struct sessions *sessions, uint64_t peer);

/* Makes the session; the peer must be new. */
struct session *sessions_add(struct sessions *sessions,
                             uint64_t peer,
                             struct transport *transport,
                             uint64_t transport_peer);

/* For somebody inside the process. Requests are given to
 * requests_handle; answers never come from inside it but for errors. Gives the peer. */
uint64_t sessions_add_inside(struct sessions *sessions,
                             session_answer_fn answer,
                             void *answer_ctx);

/* Forgets and frees it, with its unsent answers. */
void sessions_remove(struct sessions *sessions, struct session *session);

/* Removes all. */
void sessions_fini(struct sessions *sessions);

/* Sends one frame, taking data; the results are those of transport_send. */
enum err_code session_send(struct session *session, uint8_t *data, size_t len);

#endif
