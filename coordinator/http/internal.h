/* SPDX-License-Identifier: Apache-2.0 */
/* internal.h – declarations that only the files of coordinator/http/ use. */
#ifndef COORDINATOR_HTTP_INTERNAL_H
#define COORDINATOR_HTTP_INTERNAL_H

#include "base/base.h"
#include "core/access/access.h"
#include "package/blob.h"

/* ---- auth.c: authentication of HTTP requests, for as long as they are open.
 * Everything runs on the HTTP thread, unless noted. */

struct auth;
struct http_request;
struct http_thread;
struct http_thread_config;

/* Before the thread starts. */
struct auth *auth_create(struct http_thread *http,
                         const struct http_thread_config *config) MUST_USE;
void auth_start(struct auth *auth);
/* Whether clients on other machines can authenticate. Before the thread starts. */
bool auth_has_credentials(const struct auth *auth);
void auth_stop(struct auth *auth);
/* After the thread has ended. */
void auth_destroy(struct auth *auth);

/* Checks a request's head. False: it is refused, and auth sends the response.
 * `takes_file`: its body is a file of any type. */
bool auth_check(struct http_thread *http,
                struct http_request *request,
                bool takes_file);

/* The sender of a request that auth_check has accepted. PRINCIPAL_NONE on routes that
 * need no credentials, and if they were revoked meanwhile. */
struct principal auth_principal(struct http_thread *http, struct http_request *request);

/* Disconnects clients whose credentials were revoked. Any thread, until auth_stop. */
void auth_policy_changed(struct auth *auth);

/* ---- backend.c: each of these responds to the request `id` later. */

struct track_op;

/* `args` is JSON, and is copied. */
void backend_call(struct http_thread *http,
                  uint64_t id,
                  const char *verb,
                  const char *args);
void backend_track(struct http_thread *http, uint64_t id, const struct track_op *op);
void backend_download(struct http_thread *http,
                      uint64_t id,
                      const char *name,
                      const struct blob_hash *hash);

/* ---- credentials.c: identifies the sender of an HTTP request by a token, a trusted
 * proxy's headers, or the Unix account of a local connection, in that order. */

/* What the coordinator accepts besides the policy's tokens. NULL: not configured. */
struct credentials_config {
    char *token; /* of --http-token-file */
    char *user_header, *groups_header, *proxy_secret;
    struct principal owner;
};

/* Static. */
struct refusal {
    const char *name; /* for the log */
    unsigned status;
    const char *message;
    bool is_guess; /* the client sent a wrong secret */
};

/* Whether clients other than the home's owner can authenticate. */
bool credentials_exist(const struct credentials_config *config,
                       const struct policy *policy);

/* PRINCIPAL_NONE: *refusal_out is the reason. `takes_file`: the body may have any type.
 */
struct principal credentials_verify(const struct credentials_config *config,
                                    const struct policy *policy,
                                    struct http_request *request,
                                    bool takes_file,
                                    struct refusal *refusal_out);

/* ---- s3_download.c: serves a file from the home's bucket over HTTP. Chunks are read
 * as fast as the client accepts them, and at most three are in memory. */

/* Answers with the file, which the client knows as `name`. */
void s3_download_answer(struct http_thread *http,
                        uint64_t id,
                        const char *name,
                        const struct blob_hash *hash,
                        uint64_t size);

/* Frees the downloads that are still waiting for chunks. */
void s3_downloads_fini(struct http_thread *http);

/* The `done` callback of the HTTP thread's reads: a chunk was read, or the read failed.
 * Takes text. */
void s3_download_on_chunk(
    void *ctx, uint64_t peer, uint64_t id, enum err_code code, char *text, size_t len);

#endif
