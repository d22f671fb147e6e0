/* SPDX-License-Identifier: Apache-2.0 */
/* downloads.h – gives agents the files of HOME/blobs: a piece for each time they ask.
 *
 * Whoever knows a file's hash was told of it, so every connected agent may have any of
 * them. Files are read on the thread pool. The agents take turns, and each hears its
 * answers in the order in which it asked. Nothing is kept of what was sent: an agent
 * asks again for what it misses. */
#ifndef COORDINATOR_FILES_DOWNLOADS_H
#define COORDINATOR_FILES_DOWNLOADS_H

#include "base/compiler.h"
#include "package/blob.h"

#include <stddef.h>
#include <stdint.h>

struct downloads;
struct uv_loop_s;

/* Largest piece in one answer. */
#define DOWNLOAD_PIECE_MAX ((size_t)128 * 1024)
/* Questions of one agent that may wait; more are not listened to. */
#define DOWNLOAD_ASKED_MAX 64u
/* Files read at once: the pool has look-ups and suggestions to do too. */
#define DOWNLOAD_READERS 2u

/* An answer's frame, given away (transport_send). */
typedef void (*downloads_answer_fn)(void *ctx,
                                    uint64_t peer,
                                    uint8_t *data,
                                    size_t len);

/* dir: HOME/blobs, copied. */
struct downloads *downloads_create(struct uv_loop_s *loop,
                                   const char *dir,
                                   downloads_answer_fn answer,
                                   void *ctx) MUST_USE;
void downloads_ask(struct downloads *downloads,
                   uint64_t peer,
                   const struct blob_hash *hash,
                   uint64_t offset,
                   size_t bytes_max);
/* Nobody waits for its answers any more. */
void downloads_peer_lost(struct downloads *downloads, uint64_t peer);
/* Drops what waits; what is being read is still answered. */
void downloads_cancel(struct downloads *downloads);
size_t downloads_running(const struct downloads *downloads);
/* Of files, so far. */
uint64_t downloads_sent_bytes(const struct downloads *downloads);
/* None may be running. NULL allowed. */
void downloads_destroy(struct downloads *downloads);

#endif
