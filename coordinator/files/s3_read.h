/* SPDX-License-Identifier: Apache-2.0 */
/* s3_read.h – reads chunks of files that may be in the home's bucket, on dedicated
 * threads. All functions but s3_read run on the loop's thread. */
#ifndef COORDINATOR_FILES_S3_READ_H
#define COORDINATOR_FILES_S3_READ_H

#include <stdbool.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/strbuf.h"
#include "coordinator/requests/queries.h"

struct artifact_piece;
struct bucket_source;
struct s3_reads;
struct uv_loop_s;

/* Maximum number of queued reads; more are rejected. */
#define S3_READS_WAITING_MAX 4096

/* `done` is called as by queries.h, with the bytes. home is borrowed. */
struct s3_reads *s3_reads_create(struct uv_loop_s *loop,
                                 const char *home,
                                 queries_done_fn done,
                                 void *ctx) MUST_USE;

/* As artifact_read. False: too many wait, and done is not called. */
bool s3_reads_add(struct s3_reads *reads,
                  uint64_t peer,
                  uint64_t id,
                  const struct artifact_piece *piece) MUST_USE;

/* As artifact_read, also of a file in the bucket, which may take long. Any thread. */
enum err_code s3_read(struct bucket_source *source,
                      const struct artifact_piece *piece,
                      struct strbuf *out,
                      struct err *err) MUST_USE;

/* Drops what waits. Running ones end, without `done`; then it is freed, and closed (may
 * be NULL) is called from the loop. */
void s3_reads_close(struct s3_reads *reads, void (*closed)(void *ctx), void *ctx);

#endif
