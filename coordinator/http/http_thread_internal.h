/* SPDX-License-Identifier: Apache-2.0 */
/* http_thread_internal.h – what the files of coordinator/http/ share. All of it belongs
 * to the HTTP thread, but for what http_thread.c says. */
#ifndef COORDINATOR_HTTP_HTTP_THREAD_INTERNAL_H
#define COORDINATOR_HTTP_HTTP_THREAD_INTERNAL_H

#include <uv.h>

#include "base/json.h"
#include "base/list.h"
#include "base/map.h"
#include "base/strbuf.h"
#include "base/times.h"
#include "coordinator/files/files.h"
#include "coordinator/http/changes.h"
#include "coordinator/http/events.h"
#include "coordinator/http/http.h"
#include "coordinator/requests/queries.h"
#include "http/server.h"
#include "store/store.h"

/* Requests between the two threads, each way: more than connections there can be. */
#define HTTP_QUEUE_MAX 8192

struct auth;
struct s3_reads;

struct http_thread {
    struct coordinator *coordinator; /* NULL with a backend */
    const struct http_backend *backend;
    struct policy *owner_only; /* the policy with a backend */
    char *home;
    struct auth *auth;
    char *prefix;   /* of paths; NULL: none */
    char *incoming; /* directory for request bodies stored as files */
    struct {
        uint64_t quota_bytes; /* 0: none */
        struct quota quota;
        struct mono counted_at;
    } room;
    uv_thread_t thread;
    bool runs;
    bool stopping;
    uv_loop_t loop;
    struct http_server *server;
    uv_async_t answered; /* from the coordinator's loop: `answers` has something */
    uv_async_t stop;
    struct mpsc *answers;
    struct mpsc *errands; /* to the coordinator's loop */
    uv_async_t asked;     /* on the coordinator's loop, as: */
    uint64_t peer;        /* its session at the coordinator */
    struct events *events;
    struct changes *changes;
    void (*closed)(void *ctx);
    void *closed_ctx;
    struct map_str views;        /* run of a trial → see trial_view.h */
    struct map_u64 thens;        /* request → its callback, see http_thread_then */
    struct queries reads;        /* on its own loop, as … */
    struct s3_reads *s3_reads;   /* … these of files in the home's bucket … */
    struct map_u64 s3_downloads; /* … for answers under way: see s3_download.c */
};

/* ---- http_thread.c ---- */

/* The current policy; borrowed. */
struct policy *http_thread_policy(const struct http_thread *http);
/* Delivers the outcome of a request, unless the server is stopping. Takes text. */
void http_thread_finish(
    struct http_thread *http, uint64_t id, enum err_code code, char *text, size_t len);
/* Passes the request to the coordinator and responds when that is done. Takes op. */
void http_thread_write(struct http_thread *http, uint64_t id, struct track_op *op);
/* Sends a command of requests.h to the coordinator and responds with its result. */
void http_thread_ask(struct http_thread *http,
                     struct http_request *request,
                     const char *verb,
                     const json_t *args);
/* Answers with the gauges as Prometheus reads them. */
void http_thread_ask_gauges(struct http_thread *http, struct http_request *request);
/* Runs the read on the thread pool and responds with its result. Takes op. */
void http_thread_read(struct http_thread *http, uint64_t id, struct track_op *op);
/* The same for a look-up of store_query that may give a long list. */
void http_thread_list(struct http_thread *http,
                      struct http_request *request,
                      const char *verb,
                      const json_t *args);
/* Passes the outcome of the request's next http_thread_write or http_thread_read to fn,
 * which must respond. During shutdown fn is called with `http` NULL, and must only
 * release ctx. */
typedef void (*http_thread_then_fn)(void *ctx,
                                    struct http_thread *http,
                                    uint64_t id,
                                    enum err_code code,
                                    const char *text);
void http_thread_then(struct http_thread *http,
                      uint64_t id,
                      http_thread_then_fn fn,
                      void *ctx);
/* Answers now. */
void http_thread_answer_text(struct http_thread *http,
                             uint64_t id,
                             unsigned status,
                             const char *type,
                             const char *text);
void http_thread_answer_err(struct http_thread *http,
                            uint64_t id,
                            enum err_code code,
                            const char *text);

/* ---- routes.c ---- */

extern const struct http_callbacks http_thread_callbacks;

#endif
