/* SPDX-License-Identifier: Apache-2.0 */
/* notifier.h – delivers notifications in the background, one at a time, on a thread
 * that starts with the first one. All functions run on the loop's thread. */
#ifndef COORDINATOR_NOTIFY_NOTIFIER_H
#define COORDINATOR_NOTIFY_NOTIFIER_H

#include <stdint.h>

#include "base/compiler.h"
#include "base/json.h"
#include "core/spec/sweep_spec.h"

struct notice;
struct notifier;
struct uv_loop_s;

struct notifier_config {
    struct uv_loop_s *loop; /* borrowed */
    const char *home;       /* borrowed */
    /* A delivery failed; called once per target, until it succeeds again. */
    void (*on_error)(void *ctx, const char *target, const char *words);
    void *ctx;
};
struct notifier *notifier_create(const struct notifier_config *config) MUST_USE;

/* Takes a notice and sends it. */
void notifier_add(struct notifier *notifier, struct notice *notice);
/* Sends it to the sweep's rules that subscribe to it; body: one JSON object on one
 * line. */
void notifier_tell(struct notifier *notifier,
                   uint32_t sweep,
                   const struct sweep_spec *spec,
                   enum notify_event event,
                   const char *body);

/* What could not be delivered of that sweep last: [{"to", "error"}]; NULL: nothing. */
json_t *notifier_troubles(const struct notifier *notifier, uint32_t sweep) MUST_USE;

/* Tries once more what still waits, for a few seconds, then ends the thread, frees the
 * notifier and calls closed from the loop, never from inside this call. */
void notifier_close(struct notifier *notifier, void (*closed)(void *ctx), void *ctx);

#endif
