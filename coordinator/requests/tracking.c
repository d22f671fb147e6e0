/* SPDX-License-Identifier: Apache-2.0 */
/* tracking.c – tracking requests between those who ask and the writer.
 *
 * Owns: requests until they are answered. Knows: that nothing is answered before it is
 * on disk, and that the engine gives out the keys of runs. Does not know what a request
 * means, nor how it came here. */
#include "coordinator/requests/tracking.h"

#include <string.h>

#include "base/mem.h"
#include "base/minmax.h"
#include "base/owned.h"
#include "base/sys/clock.h"
#include "coordinator/coordinator_internal.h"
#include "coordinator/engine/engine.h"
#include "coordinator/requests/posted.h"
#include "store/store.h"

void tracking_write(struct coordinator *c, struct tracked tracked)
{
    struct track_op *op = tracked.op;
    if (endpoint_takes_run_key(op->endpoint)) {
        uint8_t random[16];
        clock_entropy(random, sizeof random);
        op->run_id = run_id_from_bytes(random);
        op->run_key = engine_take_run_key(c->engine);
    }
    op->time_ms = clock_wall().ms;
    vec_push(&c->tracking.open, tracked);
    coordinator_wake(c);
}

static void on_own_written(void *, uint64_t, struct track_op *op)
{
    track_op_destroy(op);
}

void tracking_write_own(struct coordinator *c, enum endpoint_id id, json_t *request)
{
    struct track_op *op = mem_alloc(sizeof *op);
    *op = (struct track_op){ .endpoint = id, .request = request, .who = c->owner };
    tracking_write(c, (struct tracked){ .op = op, .done = on_own_written });
}

void tracking_add(struct coordinator *c,
                  struct track_op *op,
                  tracking_done_fn done,
                  void *ctx,
                  uint64_t id)
{
    struct tracked tracked = { .op = op, .done = done, .ctx = ctx, .id = id };
    if (!posted_take(c, tracked)) {
        tracking_write(c, tracked);
    }
}

size_t tracking_seal(struct tracking *tracking, struct track_op *const **ops_out)
{
    size_t len = MIN_OF(tracking->open.len, TRACKING_BATCH_MAX);
    vec_reset(&tracking->ops);
    for (size_t i = 0; i < len; i++) {
        vec_push(&tracking->flight, tracking->open.ptr[i]);
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
        vec_push(&tracking->ops, tracking->open.ptr[i].op);
    }
    if (len > 0) {
        tracking->open.len -= len;
        memmove(tracking->open.ptr, tracking->open.ptr + len,
                tracking->open.len * sizeof *tracking->open.ptr);
    }
    *ops_out = tracking->ops.ptr;
    return len;
}

void tracking_committed(struct tracking *tracking)
{
    for (size_t i = 0; i < tracking->flight.len; i++) {
        const struct tracked *tracked = &tracking->flight.ptr[i];
        tracked->done(tracked->ctx, tracked->id, tracked->op);
    }
    vec_reset(&tracking->flight);
}

static void refuse(const struct tracked *tracked)
{
    tracked->op->code = ERR_CLOSED;
    mem_free(tracked->op->text);
    tracked->op->text = mem_strdup("the coordinator is shutting down");
    tracked->done(tracked->ctx, tracked->id, tracked->op);
}

void tracking_fini(struct tracking *tracking)
{
    for (size_t i = 0; i < tracking->flight.len; i++) {
        refuse(&tracking->flight.ptr[i]);
    }
    vec_fini_all(&tracking->open, refuse);
    vec_fini(&tracking->flight);
    vec_fini(&tracking->ops);
    *tracking = (struct tracking){};
}
