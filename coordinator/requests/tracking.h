/* SPDX-License-Identifier: Apache-2.0 */
/* tracking.h – requests of the tracking interface that write, on their way to the
 * store: they join the next batch and are answered when it is on disk. On the loop's
 * thread. */
#ifndef COORDINATOR_REQUESTS_TRACKING_H
#define COORDINATOR_REQUESTS_TRACKING_H

#include <stddef.h>
#include <stdint.h>

#include "base/vec.h"
#include "core/tracking/endpoint.h"

struct coordinator;
struct track_op;

/* Requests in one batch: bounds the time that the first of them waits for the last. */
#define TRACKING_BATCH_MAX 4096

/* Gets the request back with its outcome; takes it. */
typedef void (*tracking_done_fn)(void *ctx, uint64_t id, struct track_op *op);

struct tracked {
    struct track_op *op;
    tracking_done_fn done;
    void *ctx;
    uint64_t id; /* the asker's */
};

/* Zeroed is empty. */
struct tracking {
    VEC(struct tracked) open;
    VEC(struct tracked) flight;
    VEC(struct track_op *) ops; /* of flight, lent to the writer */
};

/* Takes the request. `done` comes later, never from inside this call. */
void tracking_add(struct coordinator *c,
                  struct track_op *op,
                  tracking_done_fn done,
                  void *ctx,
                  uint64_t id);
/* The same without a look at which run it is about: the store alone carries it out. */
void tracking_write(struct coordinator *c, struct tracked tracked);

/* A write of the coordinator itself, which nobody waits for. Takes the request. */
void tracking_write_own(struct coordinator *c, enum endpoint_id id, json_t *request);

/* Closes the open batch and lends its requests until tracking_committed; 0: none. */
size_t tracking_seal(struct tracking *tracking, struct track_op *const **ops_out);
/* The sealed ones are on disk: tells who asked. */
void tracking_committed(struct tracking *tracking);
/* Nothing will be written any more: tells everybody so and frees the memory. */
void tracking_fini(struct tracking *tracking);

#endif
