/* SPDX-License-Identifier: Apache-2.0 */
/* offloader.h – while a coordinator runs, files of runs go from HOME/artifacts to the
 * home's bucket. What cannot go waits and is tried again. All functions are for the
 * loop's thread. */
#ifndef COORDINATOR_FILES_OFFLOADER_H
#define COORDINATOR_FILES_OFFLOADER_H

#include <stdbool.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"

struct movers;
struct uv_loop_s;

struct movers_config {
    struct uv_loop_s *loop; /* borrowed */
    const char *home;       /* borrowed */
    const char *home_id;    /* borrowed */
    /* The bucket does not take files (why: so many wait), once until it does again
     * (NULL). */
    void (*trouble)(void *ctx, const char *why, uint64_t files, uint64_t bytes);
    void *ctx;
};

struct movers *movers_create(const struct movers_config *config) MUST_USE;
/* Perhaps there is something new. */
void movers_kick(struct movers *movers);

struct movers_sums {
    uint64_t files, bytes;                 /* moved so far */
    uint64_t waiting_files, waiting_bytes; /* for the bucket to take them again */
    bool failing;
};
struct movers_sums movers_sums(const struct movers *movers);

/* Ends what is under way, which goes on with the next coordinator. */
void movers_close(struct movers *movers, void (*closed)(void *ctx), void *ctx);

#endif
