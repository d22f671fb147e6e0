/* SPDX-License-Identifier: Apache-2.0 */
/* request.h – one signed request to a server that speaks S3. Blocking; a connection is
 * for one thread at a time and stays open between requests. */
#ifndef STORE_S3_REQUEST_H
#define STORE_S3_REQUEST_H

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/str.h"
#include "base/strbuf.h"

struct bucket_link;

/* The hash of nothing. */
#define BUCKET_HASH_EMPTY                                                              \
    "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"
#define BUCKET_ETAG_SIZE 128

struct bucket_call {
    const char *method; /* GET, PUT, POST, DELETE */
    const char *key;    /* as it stands in a URL; "": the bucket itself */
    const char *query;  /* sorted, each name with a `=`; NULL: none */
    /* The body: bytes of a file, or text; with the SHA-256 of it. */
    const char *hash; /* NULL: no body */
    int fd;           /* with `len` bytes from `offset` on … */
    uint64_t offset, len;
    struct str text; /* … unless this is there */
    /* GET: so many bytes from `from` on; 0: all. */
    uint64_t from;
    size_t limit;
    bool slow;             /* the server may work for minutes before it responds */
    struct strbuf *answer; /* gets the body; NULL: nobody */
    /* of the answer: */
    char etag[BUCKET_ETAG_SIZE]; /* with its quotes; "": it has none */
};

/* A connection to the bucket at `server`: "REGION", "REGION ENDPOINT", or "": as the
 * variables say. Nothing is asked yet. While *stop (may be NULL) is true
 * every request ends with ERR_CLOSED. ERR_INVALID: no libcurl, or one that cannot. */
enum err_code bucket_link_open(const char *bucket,
                               const char *server,
                               const atomic_bool *stop,
                               struct bucket_link **out,
                               struct err *err) MUST_USE;
/* NULL is fine. */
void bucket_link_close(struct bucket_link *link);

/* Called on the requesting thread when a request has made no progress for some seconds,
 * before it is retried or given up. */
typedef void (*bucket_stall_fn)(void *ctx, const char *message);
void bucket_link_on_stall(struct bucket_link *link, bucket_stall_fn fn, void *ctx);

/* Sends the request, and again after a transient error or with renewed credentials. The
 * message is for people and has the server's own code:
 *   ERR_CLOSED    nobody answers there, or not to the end
 *   ERR_TIMEOUT   the server has stalled
 *   ERR_AGAIN     it is too busy, or broken
 *   ERR_DENIED    it refuses this key, signature or clock
 *   ERR_NOTFOUND  no such object
 *   ERR_CORRUPT   the bytes are not what their hash says
 *   ERR_INVALID   anything else: no such bucket, another region, … */
enum err_code bucket_ask(struct bucket_link *link,
                         struct bucket_call *call,
                         struct err *err) MUST_USE;

/* The text of the first element of that name in an answer; empty: none. */
struct str bucket_element(struct str xml, const char *name);

#endif
