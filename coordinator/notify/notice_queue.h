/* SPDX-License-Identifier: Apache-2.0 */
/* notice_queue.h – holds notifications until they are delivered or dropped. Pure: each
 * call passes in the time. */
#ifndef COORDINATOR_NOTIFY_NOTICE_QUEUE_H
#define COORDINATOR_NOTIFY_NOTICE_QUEUE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/list.h"
#include "base/map.h"
#include "base/times.h"
#include "core/spec/sweep_spec.h"

/* Minimum interval between notifications of a sweep's best trial; the newest is
 * sent. */
#define NOTICE_BEST_GAP_MS 60000
/* Delivery attempts per notification, and the delay after the first. The delay grows
 * fourfold, so the last attempt comes after eleven minutes. */
#define NOTICE_TRIES_MAX  6u
#define NOTICE_BACKOFF_MS 2000

/* One notification for one command or URL; free it with notice_destroy. */
struct notice {
    struct list_node node;
    uint32_t sweep;
    uint32_t rule; /* index in its file's `notify` */
    enum notify_event event;
    char *command, *url; /* one of them */
    bool is_detached;    /* the command is only started, and then has no timeout */
    char *body;          /* JSON, one object */
    unsigned tries;      /* that failed */
    struct mono due;
};
void notice_destroy(struct notice *notice);

struct notice_queue {
    struct list waiting;
    struct map_u64 best_told; /* sweep << 32 | rule → when a best trial was last sent */
};
void notice_queue_init(struct notice_queue *queue);
void notice_queue_fini(struct notice_queue *queue);

/* Takes it. False: there are NOTICES_MAX already, and it was dropped. */
bool notice_queue_add(struct notice_queue *queue,
                      struct notice *notice,
                      struct mono now) MUST_USE;
/* The next one that is due; NULL: none. at_once: whatever its time. */
struct notice *
notice_queue_take(struct notice_queue *queue, struct mono now, bool at_once) MUST_USE;
/* It could not be delivered: takes it back until its next try; false: that was the
 * last, and it stays the caller's. */
bool notice_queue_again(struct notice_queue *queue,
                        struct notice *notice,
                        struct mono now) MUST_USE;
/* When something is due; false: nothing waits. */
bool notice_queue_due(const struct notice_queue *queue, struct mono *at_out);

#endif
