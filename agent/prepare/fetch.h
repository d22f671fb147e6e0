/* SPDX-License-Identifier: Apache-2.0 */
/* fetch.h – gets one file from the coordinator into a folder of blobs.
 *
 * It goes on with the part that an earlier one left there, and after the connection was
 * cut. Files are written, hashed and synced on the thread pool. */
#ifndef AGENT_PREPARE_FETCH_H
#define AGENT_PREPARE_FETCH_H

#include "base/compiler.h"
#include "base/err.h"
#include "base/list.h"
#include "base/str.h"
#include "package/blob.h"

#include <stddef.h>
#include <stdint.h>

struct fetch;
struct uv_loop_s;

/* Whoever has the connection. */
struct fetch_ops {
    /* Questions reach the coordinator now. */
    bool (*is_ready)(void *ctx);
    void (*ask)(void *ctx, const char *hash, uint64_t offset, uint32_t bytes);
};

/* All that are under way; member of the agent. */
struct fetcher {
    struct uv_loop_s *loop;
    const struct fetch_ops *ops;
    void *ctx;        /* for ops */
    struct list list; /* private; list_init */
};

/* Bytes that have come and are not written yet; more are not asked for. */
#define FETCH_UNWRITTEN_MAX ((size_t)4 * 1024 * 1024)
/* Times that a file may arrive damaged. */
#define FETCH_DAMAGED_MAX 3u

/* Comes once, from the loop; the fetch is gone afterwards. ERR_CLOSED: fetch_stop was
 * called. */
typedef void (*fetch_done_fn)(void *ctx, enum err_code code, const struct err *err);

struct fetch_config {
    struct fetcher *fetcher;
    struct blob_hash hash;
    uint64_t size;
    const char *dir; /* copied; made if absent */
    /* Where earlier packages are, as for package_reuse_create; copied. NULL: nowhere.
     */
    const char *earlier_dir, *earlier_tree;
    fetch_done_fn done;
    void *ctx;
};
struct fetch *fetch_start(const struct fetch_config *config) MUST_USE;

/* To be called every second or so: notices that nothing comes any more. */
void fetch_look(struct fetch *fetch);
/* Ends it soon; what has come stays. */
void fetch_stop(struct fetch *fetch);

/* For the agent: an answer came, for whichever fetch it is. */
void fetches_take(struct fetcher *fetcher,
                  const char *hash,
                  uint64_t offset,
                  struct str data,
                  const char *error);
/* The coordinator said welcome: what was asked of an earlier connection is asked again.
 */
void fetches_resume(struct fetcher *fetcher);

/* Bytes that are there. */
uint64_t fetch_have(const struct fetch *fetch);
/* Bytes that came over the connection. */
uint64_t fetch_received(const struct fetch *fetch);

#endif
