/* SPDX-License-Identifier: Apache-2.0 */
/* coordinator_internal.h – the coordinator's state, shared by its files.
 *
 * One round (coordinator.c): everything in the inbox is decoded and stepped through the
 * engine, the effects go to the outbox, an idle writer gets the records, released
 * effects are carried out. Transports, timers, workers and callers only ever append to
 * the inbox.
 */
#ifndef COORDINATOR_COORDINATOR_INTERNAL_H
#define COORDINATOR_COORDINATOR_INTERNAL_H

#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#include "base/list.h"
#include "base/map.h"
#include "base/times.h"
#include "base/vec.h"
#include "coordinator/access/current.h"
#include "coordinator/coordinator.h"
#include "coordinator/engine/effect.h"
#include "coordinator/engine/event.h"
#include "coordinator/engine/outbox.h"
#include "coordinator/files/downloads.h"
#include "coordinator/files/uploads.h"
#include "coordinator/holds.h"
#include "coordinator/http_ops.h"
#include "coordinator/inbox.h"
#include "coordinator/peers/sessions.h"
#include "coordinator/peers/wire.h"
#include "coordinator/requests/queries.h"
#include "coordinator/requests/requests.h"
#include "coordinator/requests/tracking.h"
#include "coordinator/store_thread.h"
#include "proto/codec.h"
#include "store/sweep_experiments.h"

struct collector;
struct s3_reads;
struct offloader;
struct notifier;
struct registry_webhooks;
struct batch_system;
struct zmq_hub;

/* Server transports: winnow.sock, TCP, in-process. */
enum link_kind {
    LINK_IPC,
    LINK_TCP,
    LINK_LOOP,
    LINK_CONTROL, /* see coordinator/peers/control.c */
    LINK_USERS,   /* for other accounts of this machine; see there too */
    LINK_LOCAL,   /* for the owner's commands, to which it is cheaper than LINK_IPC */
    LINK_ADDED,   /* the first of the addresses that commands add for their pools */
    LINK_NR = LINK_ADDED + 64
};

/* Addresses of the web page; commands can add some. */
#define COORDINATOR_PAGES_MAX 16

/* Most records in one commit: bounds its latency and the WAL. */
#define COORDINATOR_BATCH_MAX 50000
/* Rounds before other handles of the loop get their turn. */
#define COORDINATOR_ROUNDS_MAX 16
/* Bytes of frames that may wait; when reached a round runs at once. */
#define COORDINATOR_INBOX_BYTES_MAX ((size_t)32 * 1024 * 1024)
/* A sweep file with its MLproject: they must fit the message Sweep, with their frame.
 */
#define COORDINATOR_SWEEP_BYTES_MAX ((size_t)8128 * 1024)

/* See removals.c. */
struct removals {
    struct removal *removal; /* NULL: none */
    bool written;            /* it is with the writer */
    uint64_t peer, id;       /* who waits for the answer */
};

struct link {
    struct coordinator *owner;
    enum link_kind kind;
    struct transport *transport; /* NULL: not in use */
    char *address;               /* of a TCP link, as it was requested */
    bool has_keys;               /* it asks for them */
    struct mono refusals_since;  /* start of the minute in which … */
    uint64_t refusals;           /* … so many connections were refused */
};

/* A request that the engine answers with FX_REPLY. */
struct pending {
    uint64_t peer; /* client; 0: in this process */
    uint64_t id;   /* the client's */
    coordinator_reply_fn reply;
    void *reply_ctx;
    bool is_submit;
    struct principal who; /* of a client */
};

enum coordinator_phase {
    PHASE_RUN,
    PHASE_FLUSH,   /* close was called: what was decided goes to disk */
    PHASE_WORKERS, /* workers end, sockets close */
    PHASE_HANDLES  /* the rest closes */
};

struct coordinator {
    uv_loop_t *loop;
    char *home;
    char *blobs_dir;
    char *ipc_endpoint;
    char *keys_dir;
    char *home_id;
    enum log_level log_level_max;
    struct coordinator_callbacks cb;
    void *ctx;

    struct engine *engine;
    struct outbox *outbox;
    struct effects effects; /* of the current round */
    struct current_policy policy;
    struct principal owner; /* never changes, so any thread may read it */
    struct tracking tracking;
    struct removals removals;
    struct sweep_experiments experiments;     /* of committed sweeps */
    struct sweep_experiments new_experiments; /* lent to the writer with each batch */
    struct notifier *notifier;
    struct registry_webhooks *webhooks;
    struct batch_system *batch_system;
    const struct http_ops *http_ops;
    VEC(struct http_thread *) pages;
    uint64_t artifact_quota_bytes;
    struct holds holds;
    bool committing;    /* a batch is with the writer … */
    bool outbox_sealed; /* … and holds records of the outbox */
    struct store_thread *store;
    enum disk_state disk;
    bool failed;               /* the store failed: nothing moves any more */
    bool join_request_running; /* some of `guests` are being admitted */

    struct zmq_hub *hub; /* of LINK_IPC and LINK_TCP */
    struct link links[LINK_NR];
    struct sessions sessions;
    struct list join_requests;    /* who want to join, see join_requests.c */
    struct map_u64 rejected_uids; /* users whom the log has heard of; values unused */
    struct codec_decoder *decoder;
    struct wire wire;
    uint64_t garbage;          /* frames refused so far */
    uint64_t commits, records; /* batches and records given to the store */
    uint64_t uploaded_bytes;   /* of files, once `uploads` is gone */

    struct inbox inbox;   /* being filled */
    struct inbox current; /* being worked off */
    bool in_round;
    struct mono now; /* of the current round */
    struct wall wall;

    uv_idle_t idle;          /* active while the inbox is not empty: no blocking */
    uv_check_t check;        /* runs rounds */
    uv_timer_t deadline;     /* engine_deadline */
    struct mono deadline_at; /* what it is set to while active */
    unsigned handles_open;

    struct map_u64 pending; /* token → struct pending */
    uint64_t last_token;
    struct queries queries;
    struct queries packages; /* that clients send */
    struct downloads *downloads;
    struct uploads *uploads;
    struct staging *staging;
    struct hasher *hasher;
    struct collector *collector; /* NULL: no directory was ever shared */
    struct offloader *offloader; /* NULL: the home has no bucket, … */
    struct s3_reads *s3_reads;   /* … as here */
    unsigned works;              /* suggestions and the collector on the pool */
    bool drained;                /* on_drained was called */

    enum coordinator_phase phase;
    unsigned links_open;
    void (*closed)(void *ctx);
    void *closed_ctx;
};

/* ---- coordinator.c ---- */

/* Makes the loop come round to work off the inbox. Call after appending to it. */
void coordinator_wake(struct coordinator *c);

/* Works off the inbox now unless a round is running. */
void coordinator_round(struct coordinator *c);

/* An event with kind, time, peer and token set. */
struct event
coordinator_event(const struct coordinator *c, enum event_kind kind, uint64_t peer);

/* Steps the engine; its effects join those of the round. */
void coordinator_step(struct coordinator *c, const struct event *event);

/* ---- pages.c ---- */

/* Listens at config->http; the caller starts that page. */
enum err_code coordinator_open_page(struct coordinator *c,
                                    const struct coordinator_config *config,
                                    struct err *err);
/* Stops serving HTTP. False while open web pages load the final state. */
bool coordinator_stop_pages(struct coordinator *c);
/* Serves the web page at this address too. NULL: anywhere, if it is not served yet.
 * *address_out is borrowed, and NULL if there is no page. */
enum err_code coordinator_add_page(struct coordinator *c,
                                   const char *address,
                                   uint64_t quota_bytes,
                                   const char **address_out,
                                   struct err *err);

/* ---- holds.c ---- */

/* Writes a line of the log, if its level is wanted, and passes warnings on to the
 * commands. */
void coordinator_log(const struct coordinator *c,
                     enum log_level level,
                     const char *event,
                     const char *fmt,
                     ...) PRINTF_LIKE(4, 5);
#define COORDINATOR_LOG(c, level, event, ...)                                          \
    coordinator_log((c), (level), (event), __VA_ARGS__)
/* The same for a sentence that is meant for the commands of one holder. */
void coordinator_warn(const struct coordinator *c, uint64_t holder, const char *text);
/* The same for progress, which `--quiet` hides. */
void coordinator_notice(const struct coordinator *c, uint64_t holder, const char *text);

/* ---- dispatch.c ---- */

/* One frame of a peer, whatever it holds. */
void dispatch_frame(struct coordinator *c,
                    struct session *session,
                    const uint8_t *data,
                    size_t len);
/* Notifies clients that requests without a response were not carried out. */
void dispatch_farewell(struct coordinator *c);

/* ---- effects.c ---- */

/* Carries out every effect that may be. */
void effects_run(struct coordinator *c);

/* Calls on_drained, once. */
void effects_drained(struct coordinator *c);

/* Answers every open request of this process with ERR_CLOSED and forgets the others. */
void effects_drop_pending(struct coordinator *c);

/* ---- control_verbs.c ---- */

/* The checks that the engine does not make. ERR_TOOBIG, ERR_INVALID; ERR_STATE for a
 * deleted experiment. */
enum err_code requests_submit_check(const struct coordinator *c,
                                    const struct ev_submit *submit,
                                    struct err *err);

/* Notes who waits for the engine's reply and gives its token. */
uint64_t requests_token(struct coordinator *c, const struct pending *pending);

/* Whoever reads the store next must find there what the response says; but not while
 * writes wait for space, which is what people may be asking about. */
void requests_reply_when_written(struct coordinator *c,
                                 const struct pending *pending,
                                 const json_t *value);

/* Hands a submit or steer to the engine with the next token; takes nothing. */
void requests_submit(struct coordinator *c,
                     const struct ev_submit *submit,
                     const struct pending *pending);
void requests_steer(struct coordinator *c,
                    const struct ev_steer *steer,
                    const struct pending *pending);

/* ---- suggest.c ---- */

/* Runs the sampler for one FX_SUGGEST: here when it is immediate, else on the pool. The
 * answer is appended to the inbox. */
void suggest_start(struct coordinator *c, struct fx_suggest *fx);

#endif
