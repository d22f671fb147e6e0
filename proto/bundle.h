/* SPDX-License-Identifier: Apache-2.0 */
/* bundle.h – results that travel through a shared directory instead of a
 * connection.
 *
 * An agent that cannot reach its coordinator writes them beside its access file:
 *
 *     undelivered/HOME_ID/AGENT.BOOT.N.bundle   the Report and Log frames it would send
 *     undelivered/HOME_ID/AGENT.BOOT.N.HASH     a file that one of those reports names
 *
 * Each is written under a name that ends in BUNDLE_TEMP_SUFFIX, synced, renamed, and
 * never changed afterwards, so neither side needs a lock. Names sort in the order in
 * which an agent wrote them. Blocking; any thread. */
#ifndef PROTO_BUNDLE_H
#define PROTO_BUNDLE_H

#include <stdio.h>

#include "base/base.h"

#define BUNDLE_SUFFIX      "bundle"
#define BUNDLE_TEMP_SUFFIX "tmp"

/* The directory for a home, below the directory of an access file. Owned. */
char *bundle_dir(const char *access_dir, const char *home_id) MUST_USE;
/* DIR/AGENT.BOOT.N, to which a dot and a suffix or hash are added. Owned. */
char *bundle_stem(const char *dir,
                  const char *agent_id,
                  uint64_t boot,
                  uint64_t number) MUST_USE;

/* A bundle is a header, frames, and an end. Errors show in ferror(file). */
void bundle_write_header(FILE *file, const char *home_id);
void bundle_write_frame(FILE *file, const uint8_t *data, size_t len);
void bundle_write_end(FILE *file);

/* ERR_CORRUPT: not a bundle, or one of another home. ERR_IO: it cannot be read now. */
enum err_code bundle_read_header(FILE *file, const char *home_id, struct err *err);
/* The next frame, owned; NULL at the end. ERR_CORRUPT: truncated or changed. */
enum err_code
bundle_read_frame(FILE *file, uint8_t **data_out, size_t *len_out, struct err *err);

#endif
