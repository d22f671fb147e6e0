/* SPDX-License-Identifier: Apache-2.0 */
/* notifier_thread.h – a notifier with a loop of its own, for callers that block. */
#ifndef COORDINATOR_NOTIFY_NOTIFIER_THREAD_H
#define COORDINATOR_NOTIFY_NOTIFIER_THREAD_H

#include "base/warn.h"

struct notice;
struct notifier_thread;

/* `home` is borrowed. `warn` gets failed deliveries, on another thread. */
struct notifier_thread *notifier_thread_create(const char *home, warn_fn *warn);
/* Takes the notice. A detached command starts before this returns. Any thread. */
void notifier_thread_add(struct notifier_thread *self, struct notice *notice);
/* Waits for notifier_close. */
void notifier_thread_destroy(struct notifier_thread *self);

#endif
