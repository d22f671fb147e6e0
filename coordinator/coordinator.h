/* SPDX-License-Identifier: Apache-2.0 */
/* coordinator.h – a coordinator as a library: engine, store, sessions and sockets of
 * one home on the caller's libuv loop.
 *
 *     coordinator_create → coordinator_submit, … → uv_run
 *         → coordinator_shutdown → on_drained → coordinator_close → closed
 *
 * Everything here is called on the loop's thread, and callbacks come from there, never
 * from inside the call that caused them. Callbacks may call any function of this
 * header. Nothing is global but the log sink (base/sys/log.h). */
#ifndef COORDINATOR_COORDINATOR_H
#define COORDINATOR_COORDINATOR_H

#include <stddef.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/json.h"
#include "base/sys/log.h"
#include "coordinator/batch_system.h"
#include "coordinator/engine/engine.h"
#include "coordinator/engine/event.h"
#include "core/sampler.h"
#include "core/states.h"

struct coordinator;
struct http_tls_config;
struct transport;
struct uv_loop_s;

/* Lease of an agent when the configuration does not say. */
#define COORDINATOR_LEASE_MS_DEFAULT 30000

/* What the owner hears. Each may be NULL. */
struct coordinator_callbacks {
    /* A sweep came to rest: finished, stopped, failed or paused; it is on disk. */
    void (*on_sweep_ended)(void *ctx, uint32_t sweep, enum sweep_state state);
    /* Of a coordinator on demand: nothing is held any more, or another coordinator
     * wants the home. The owner closes it. */
    void (*on_unneeded)(void *ctx);
    /* After coordinator_shutdown: nothing runs any more and all of it is on disk. */
    void (*on_drained)(void *ctx);
    /* The store failed (not for lack of space). Nothing further is written or told to
     * anybody; the owner closes the coordinator and exits with 1. Comes once. */
    void (*on_fatal)(void *ctx, const struct err *err);
};

struct http_ops;
struct http_proxy;

struct coordinator_config {
    struct uv_loop_s *loop; /* borrowed; must outlive the coordinator */
    const char *home;       /* folder of the store; made if absent; copied */
    const char
        *listen; /* "tcp://HOST:PORT", PORT may be *; NULL: HOME/winnow.sock only */
    const char *listen_else; /* where else, when that port is taken; NULL: nowhere */
    /* The control port of a shared home (control.c) listens on the same host as this
     * endpoint; NULL: on all addresses. */
    const char *control_like;
    /* A command started it. It holds no sweeps itself, and is unneeded once no command
     * holds any. */
    bool is_on_demand;
    const char *keys_dir;            /* NULL: HOME/keys */
    const struct http_ops *http_ops; /* answers HTTP; NULL: nothing does */
    const char *http;        /* "HOST:PORT" for the tracking interface; NULL: none */
    const char *http_token;  /* asked of its clients; NULL: none */
    const char *http_prefix; /* of paths, "/lab"; see http/server.h; NULL: none */
    const struct http_proxy *http_proxy;    /* NULL: none */
    const struct http_tls_config *http_tls; /* NULL: unencrypted */
    bool http_optional;  /* go on without HTTP when its port is taken */
    int64_t lease_ms;    /* 0: COORDINATOR_LEASE_MS_DEFAULT */
    uint32_t user_slots; /* that the sweeps of one user have at once; 0: any number */
    uint64_t artifact_quota_bytes; /* all artifacts together; 0: as the disk allows */
    int64_t log_age_ms;            /* older logs are cleaned; 0: never */
    uint64_t log_limit_bytes;      /* the output of one attempt; 0: LOG_BYTES_MAX */
    struct pool_setting pools;     /* of those that no command has brought; copied */
    const char
        *artifacts; /* bucket that keeps them, s3://…, from now on; NULL: as before */
    const struct sampler_registry *samplers; /* NULL: all that the program knows */
    enum log_level
        log_level_max; /* less important lines are not written; `run`: WARN */
    struct coordinator_callbacks cb;
    void *ctx; /* for cb */
};

/* Opens and locks the home, replays it, starts the store thread, and listens on
 * HOME/winnow.sock (0600) and, if asked, on `listen`: with CURVE where the keys folder
 * holds a coordinator's key, else on loopback only.
 * Blocks for the replay. *out is for coordinator_close.
 *   ERR_LOCKED   another process holds the home (its pid is in the message)
 *   ERR_DENIED   `listen` leaves this machine and there are no keys
 *   ERR_VERSION, ERR_CORRUPT, ERR_FULL, ERR_IO, ERR_INVALID (malformed endpoint)
 *   as bucket_choose of store/s3/home.c, with `artifacts` */
enum err_code coordinator_create(const struct coordinator_config *config,
                                 struct coordinator **out,
                                 struct err *err);

/* The server end for an agent in the same process and loop, as `run` and tests have it:
 * give it to transport_loop_connect. Made with the first call, borrowed, closed with
 * the coordinator (the agent then hears peer_down). */
struct transport *coordinator_loop_transport(struct coordinator *c);

/* Where TCP clients connect, with the real port; NULL without `listen`. Borrowed. */
const char *coordinator_endpoint(const struct coordinator *c);

/* "HOST:PORT" of the tracking interface; NULL without. Borrowed. */
const char *coordinator_http_address(const struct coordinator *c);

/* 32 hexadecimal digits. Borrowed. */
const char *coordinator_home_id(const struct coordinator *c);

/* Answer to a request: code and the error's text, or JSON when ERR_OK; after the
 * commit. text is borrowed for the call. ERR_CLOSED when the coordinator closes before.
 */
typedef void (*coordinator_reply_fn)(void *ctx, enum err_code code, const char *text);

/* Submits a sweep. submit->run_id is ignored; everything is
 * copied. reply may be NULL. The JSON is documented with `submit` in requests.h. */
void coordinator_submit(struct coordinator *c,
                        const struct ev_submit *submit,
                        coordinator_reply_fn reply,
                        void *reply_ctx);

/* Pauses, resumes or stops a sweep, or gives it the package it has not (STEER_PROJECT);
 * copies everything. reply may be NULL. */
void coordinator_steer(struct coordinator *c,
                       const struct ev_steer *steer,
                       coordinator_reply_fn reply,
                       void *reply_ctx);

/* As engine_find_sweep and engine_summary: what the engine decided, which may be a few
 * milliseconds ahead of the disk. What the summary borrows is valid until the loop
 * runs. */
enum err_code coordinator_find_sweep(const struct coordinator *c,
                                     const char *ref,
                                     uint32_t *sweep_out,
                                     struct err *err);
void coordinator_summary(const struct coordinator *c,
                         uint32_t sweep,
                         struct sweep_summary *summary_out);
size_t coordinator_agents_connected(const struct coordinator *c);
size_t coordinator_attempts_live(const struct coordinator *c);

/* Nothing new starts. drain: running attempts go on, and on_drained comes when the last
 * has ended; otherwise it comes at once, and what runs stays with its agents. Sweeps
 * keep their state and go on with the next coordinator. May be called again with drain
 * false. */
void coordinator_shutdown(struct coordinator *c, bool drain);
/* Ends it: writes what was decided (unless the store failed or is full), closes
 * sockets, threads and store, removes winnow.sock; `closed` (may be NULL) once when the
 * memory is gone. Needs the loop to run. Nothing but `closed` and open replies is
 * called from now. */
void coordinator_close(struct coordinator *c,
                       void (*closed)(void *ctx),
                       void *closed_ctx);

/* Steers a home that no coordinator holds: opens it, replays, changes, commits, closes.
 * *json_out (may be NULL) gets the answer, owned. ERR_NOTFOUND: no store there (none is
 * made) or no such sweep. ERR_LOCKED: somebody holds it after all (ask them); otherwise
 * the errors of store_open and of the verb. Blocks; no loop. */
enum err_code coordinator_offline_steer(const char *home,
                                        const struct ev_steer *steer,
                                        char **json_out,
                                        struct err *err);

/* The definition of the home's pools_first_shared; owned, or NULL. It only reads, but
 * replays the home's events. */
char *coordinator_first_pool(const char *home) MUST_USE;

/* Whether the request has an offline handler in core/requests.def. */
bool coordinator_has_offline(const char *verb);
/* Runs that handler on a home without a coordinator. Errors are as above. */
enum err_code coordinator_offline(const char *home,
                                  const char *verb,
                                  const json_t *args,
                                  json_t **out,
                                  struct err *err);

#endif
