/* SPDX-License-Identifier: Apache-2.0 */
/* poller.h – many short-lived descriptors behind one libuv handle.
 *
 * An attempt has three descriptors that live for milliseconds. A uv_poll_t each would
 * cost a handle with an asynchronous close and three more system calls; here a source
 * is a plain member of its owner and gone when poller_remove returns. Level-triggered.
 */
#ifndef AGENT_PROCESS_POLLER_H
#define AGENT_PROCESS_POLLER_H

#include "base/compiler.h"
#include "base/err.h"
#include "base/list.h"

struct poller;
struct uv_loop_s;

struct poll_source;
/* The descriptor is readable, hung up or in error; may remove any source. */
typedef void (*poll_source_fn)(struct poll_source *source);

/* Member of its owner. */
struct poll_source {
    int fd; /* -1 while not added; owned by the owner */
    poll_source_fn fn;
    struct list_node rest_node; /* private */
};

enum err_code
poller_create(struct uv_loop_s *loop, struct poller **poller_out, struct err *err);
/* All sources must be removed. `closed` comes from the loop. */
void poller_close(struct poller *poller, void (*closed)(void *), void *closed_ctx);

/* fd and fn must be set. */
enum err_code
poller_add(struct poller *poller, struct poll_source *source, struct err *err);
/* For a source that has something all the time: it is not watched until all that rest
 * are looked at together, POLLER_REST_MS from now at most, whether they have something
 * or not. Each wake-up costs more than what comes in between. */
#define POLLER_REST_MS 10
void poller_rest(struct poller *poller, struct poll_source *source);
/* Stops watching and closes the descriptor; nothing happens if it is -1. */
void poller_remove(struct poller *poller, struct poll_source *source);

#endif
