/* SPDX-License-Identifier: Apache-2.0 */
/* offload.c – uploads the pending files of a home now, with one thread for each shard.
 */
#include "store/s3/s3.h"

#include <pthread.h>

#include "base/sys/clock.h"
#include "store/offloaded.h"
#include "store/store.h"

#define POLL_MS     100
#define PROGRESS_MS 5000

struct offload {
    warn_fn *warn;
    atomic_ullong files, bytes;
    atomic_uint running;
    atomic_bool stall_reported;
};

struct shard {
    pthread_t thread;
    struct offload *owner;
    struct uploader uploader;
    enum err_code code;
    struct err err;
};

static void on_moved(void *ctx, uint64_t bytes)
{
    struct offload *offload = ctx;
    atomic_fetch_add(&offload->files, 1);
    atomic_fetch_add(&offload->bytes, bytes);
}

static void on_stalled(void *ctx, const char *message)
{
    struct offload *offload = ctx;
    if (!atomic_exchange(&offload->stall_reported, true)) {
        offload->warn("warning: %s", message);
    }
}

static void *upload_shard(void *arg)
{
    struct shard *shard = arg;
    shard->code = uploader_pass(&shard->uploader, &shard->err);
    uploader_fini(&shard->uploader);
    atomic_fetch_sub(&shard->owner->running, 1);
    return NULL;
}

static void report_progress(const struct offload *offload, struct uploader_pending all)
{
    char done[NUM_TEXT_SIZE];
    char size[NUM_TEXT_SIZE];
    (void)num_format_size_about(atomic_load(&offload->bytes), done);
    (void)num_format_size_about(all.bytes, size);
    offload->warn("%llu of %llu files moved, %s of %s", atomic_load(&offload->files),
                  (unsigned long long)all.files, done, size);
}

enum err_code offload_files(const char *home,
                            const char *home_id,
                            bool quiet,
                            warn_fn *warn,
                            struct offload_sums *out,
                            struct err *err)
{
    struct offload offload = { .warn = warn };
    struct shard shards[UPLOADER_SHARDS];
    struct uploader_pending all = uploader_pending(home, UPLOADER_SHARDS);
    struct mono next = mono_add_ms(clock_mono(), PROGRESS_MS);
    enum err_code code = ERR_OK;
    atomic_init(&offload.files, 0);
    atomic_init(&offload.bytes, 0);
    atomic_init(&offload.stall_reported, false);
    atomic_init(&offload.running, UPLOADER_SHARDS);
    for (unsigned i = 0; i < UPLOADER_SHARDS; i++) {
        shards[i] = (struct shard){ .owner = &offload,
                                    .uploader = { .home = home,
                                                  .folder = home_id,
                                                  .shard = i,
                                                  .moved = on_moved,
                                                  .stalled = on_stalled,
                                                  .ctx = &offload } };
        int rc = pthread_create(&shards[i].thread, NULL, upload_shard, &shards[i]);
        ASSERT(rc == 0);
    }
    while (atomic_load(&offload.running) > 0) {
        clock_sleep_ms(POLL_MS);
        if (!quiet && mono_before(next, clock_mono())) {
            next = mono_add_ms(next, PROGRESS_MS);
            report_progress(&offload, all);
        }
    }
    for (unsigned i = 0; i < UPLOADER_SHARDS; i++) {
        int rc = pthread_join(shards[i].thread, NULL);
        ASSERT(rc == 0);
        if (code == ERR_OK && shards[i].code != ERR_OK) {
            code = err_set(err, shards[i].code, "%s", shards[i].err.msg);
        }
    }
    *out = (struct offload_sums){ .files = atomic_load(&offload.files),
                                  .bytes = atomic_load(&offload.bytes) };
    return code;
}

void offload_rest(const char *home, bool quiet, warn_fn *warn)
{
    AUTO_FREE char *address = offloaded_address(home);
    struct uploader_pending all = { .files = 0 };
    struct offload_sums sums = { .files = 0 };
    struct store *store = NULL;
    struct err err = {};
    char size[NUM_TEXT_SIZE];
    if (address != NULL) {
        all = uploader_pending(home, UPLOADER_SHARDS);
    }
    if (all.files == 0 || store_open(home, &store, &err) == ERR_LOCKED) {
        return; /* a running coordinator uploads them */
    }
    (void)num_format_size_about(all.bytes, size);
    if (!quiet && store != NULL) {
        warn("moving %llu files (%s) to %s; Ctrl-C leaves the rest for later",
             (unsigned long long)all.files, size, address);
    }
    if (store == NULL
        || offload_files(home, store_home_id(store), quiet, warn, &sums, &err)
               != ERR_OK) {
        uint64_t waiting = uploader_pending(home, UPLOADER_SHARDS).files;
        if (waiting == 0) {
            warn("warning: %s", err.msg);
        } else {
            warn("%llu files are not yet uploaded: %s; run winnow offload to retry",
                 (unsigned long long)waiting, err.msg);
        }
    }
    store_close(store);
}
