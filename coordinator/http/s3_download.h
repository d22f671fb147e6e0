/* SPDX-License-Identifier: Apache-2.0 */
/* s3_download.h – serves a file from the home's bucket over HTTP. Chunks are read as
 * fast as the client accepts them, and at most three are in memory. */
#ifndef COORDINATOR_HTTP_S3_DOWNLOAD_H
#define COORDINATOR_HTTP_S3_DOWNLOAD_H

#include <stdint.h>

#include "base/err.h"
#include "package/blob.h"

struct http_thread;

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
