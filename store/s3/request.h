/* SPDX-License-Identifier: Apache-2.0 */
/* request.h – signed requests to an S3 server. Blocking; a connection is for one
 * thread at a time and stays open between requests. */
#ifndef STORE_S3_REQUEST_H
#define STORE_S3_REQUEST_H

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/str.h"
#include "base/strbuf.h"

struct bucket_connection;

/* SHA-256 of the empty string. */
#define BUCKET_HASH_EMPTY                                                              \
    "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"
#define BUCKET_ETAG_SIZE 128

struct bucket_request {
    const char *method; /* GET, PUT, POST, DELETE */
    const char *key;    /* URL-encoded; "": the bucket itself */
    const char *query;  /* sorted, each name with a `=`; NULL: none */
    /* The body: bytes of a file, or text; with the SHA-256 of it. */
    const char *hash; /* NULL: no body */
    int fd;           /* with `len` bytes from `offset` on … */
    uint64_t offset, len;
    struct str text; /* … unless this is there */
    /* GET: so many bytes from `from` on; 0: all. */
    uint64_t from;
    size_t limit;
    bool slow;               /* the server may work for minutes before it responds */
    struct strbuf *response; /* gets the body; may be NULL */
    /* From the response: */
    char etag[BUCKET_ETAG_SIZE]; /* with its quotes; "": it has none */
};

/* A connection to the bucket at `server`: "REGION", "REGION ENDPOINT", or "" for the
 * configured one. Sends no request. While *stop (may be NULL) is true, every request
 * fails with ERR_CLOSED. ERR_INVALID: libcurl is missing or too old. */
enum err_code bucket_connection_open(const char *bucket,
                                     const char *server,
                                     const atomic_bool *stop,
                                     struct bucket_connection **out,
                                     struct err *err) MUST_USE;
/* NULL is fine. */
void bucket_connection_close(struct bucket_connection *connection);

/* Called on the requesting thread when a request has made no progress for some seconds,
 * before it is retried or given up. */
typedef void (*bucket_stall_fn)(void *ctx, const char *message);
void bucket_connection_on_stall(struct bucket_connection *connection,
                                bucket_stall_fn fn,
                                void *ctx);

/* Sends the request, and again after a transient error or with renewed credentials. The
 * message is for people and has the server's own code:
 *   ERR_CLOSED    no response, or an incomplete one
 *   ERR_TIMEOUT   the server has stalled
 *   ERR_AGAIN     the server is overloaded or has failed
 *   ERR_DENIED    the key, signature or clock was rejected
 *   ERR_NOTFOUND  no such object
 *   ERR_CORRUPT   the bytes are not what their hash says
 *   ERR_INVALID   anything else: no such bucket, another region, … */
enum err_code bucket_send(struct bucket_connection *connection,
                          struct bucket_request *request,
                          struct err *err) MUST_USE;

/* The text of the first XML element of that name; empty if there is none. */
struct str bucket_element(struct str xml, const char *name);

#endif
