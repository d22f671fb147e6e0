/* SPDX-License-Identifier: Apache-2.0 */
/* s3_download.h – a file of the home's bucket as an answer: its pieces are read as fast
 * as the client takes them, and never more than three of them are in memory. */
#ifndef COORDINATOR_HTTP_S3_DOWNLOAD_H
#define COORDINATOR_HTTP_S3_DOWNLOAD_H

#include <stdint.h>

#include "base/err.h"
#include "project/package/blob.h"

struct http_thread;

/* Answers with the file, which the client knows as `name`. */
void s3_download_answer(struct http_thread *http,
                        uint64_t id,
                        const char *name,
                        const struct blob_hash *hash,
                        uint64_t size);

/* Forgets those whose pieces will never come. */
void s3_downloads_fini(struct http_thread *http);

/* A piece was read, or could not be: `done` of the front's reads. Takes text. */
void s3_download_on_chunk(
    void *ctx, uint64_t peer, uint64_t id, enum err_code code, char *text, size_t len);

#endif
