/* SPDX-License-Identifier: Apache-2.0 */
/* store_thread.h – the single writer: applies batches on a thread of its own, and keeps
 * the WAL short between them. All functions are for the loop's thread; callbacks come
 * from the loop. */
#ifndef COORDINATOR_STORE_THREAD_H
#define COORDINATOR_STORE_THREAD_H

#include "base/compiler.h"
#include "base/err.h"

struct store;
struct store_batch;
struct store_thread;
struct uv_loop_s;

/* Pause between checks for free space, and between the last commit and a
 * checkpoint that can wait. */
#define STORE_THREAD_RETRY_MS 1000
#define STORE_THREAD_IDLE_MS  100

enum disk_state {
    DISK_OK,
    DISK_FULL, /* or over quota; batches are written to the space of store/reserve.h */
    DISK_BLOCKED /* that is used up: the batch is kept, and tried again every second */
};

struct store_thread_callbacks {
    /* The batch is on disk; the next may be given at once. */
    void (*committed)(void *ctx);
    /* The state has changed; comes before `committed`. `err` is for DISK_BLOCKED. */
    void (*disk)(void *ctx, enum disk_state state, const struct err *err);
    /* The store failed: nothing more can be written. Comes once. */
    void (*failed)(void *ctx, const struct err *err);
    /* A checkpoint failed; it is tried again when more has been written. */
    void (*trouble)(void *ctx, const struct err *err);
};

struct store_thread_config {
    struct uv_loop_s *loop; /* borrowed; outlives the threads */
    struct store_thread_callbacks cb;
    void *ctx; /* for cb */
};

/* Starts the thread. Takes `store` (closed by store_thread_close) only on success. */
enum err_code store_thread_start(const struct store_thread_config *config,
                                 struct store *store,
                                 struct store_thread **out,
                                 struct err *err);

/* Gives a batch to the writer; what it names is lent until `committed`. Only one batch
 * may be out (asserted). */
void store_thread_commit(struct store_thread *st, const struct store_batch *batch);

/* Calls `failed` at once if store_check_held fails. That is also checked before each
 * batch, and every second. */
void store_thread_check_home(struct store_thread *st);

/* Ends the thread (waits for what it does now; a batch waiting for space is given up),
 * closes the store, then calls closed from the loop. No other callback comes. */
void store_thread_close(struct store_thread *st, void (*closed)(void *ctx), void *ctx);

#endif
