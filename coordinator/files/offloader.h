/* SPDX-License-Identifier: Apache-2.0 */
/* offloader.h – moves artifacts from HOME/artifacts to the home's bucket while a
 * coordinator runs. Failed uploads are retried. All functions run on the loop's thread.
 */
#ifndef COORDINATOR_FILES_OFFLOADER_H
#define COORDINATOR_FILES_OFFLOADER_H

#include <stdbool.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"

struct offloader;
struct uv_loop_s;

struct offloader_config {
    struct uv_loop_s *loop; /* borrowed */
    const char *home;       /* borrowed */
    const char *home_id;    /* borrowed */
    /* The bucket does not take files (why: so many wait), once until it does again
     * (NULL). */
    void (*on_error)(void *ctx, const char *why, uint64_t files, uint64_t bytes);
    void *ctx;
};

struct offloader *offloader_create(const struct offloader_config *config) MUST_USE;
/* Perhaps there is something new. */
void offloader_kick(struct offloader *offloader);

struct offloader_stats {
    uint64_t files, bytes;                 /* moved so far */
    uint64_t waiting_files, waiting_bytes; /* for the bucket to take them again */
    bool failing;
};
struct offloader_stats offloader_stats(const struct offloader *offloader);

/* Aborts running uploads; the next coordinator resumes them. */
void offloader_close(struct offloader *offloader, void (*closed)(void *ctx), void *ctx);

#endif
