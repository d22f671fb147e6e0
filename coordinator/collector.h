/* SPDX-License-Identifier: Apache-2.0 */
/* collector.h – collects the results that agents left in a shared directory
 * (proto/bundle.c), at the start, every second, and once more before closing. */
#ifndef COORDINATOR_COLLECTOR_H
#define COORDINATOR_COLLECTOR_H

#include "base/base.h"

struct collector;
struct coordinator;
struct item;

/* Call after ITEM_START is in the inbox. `access` is the absolute path of this
 * coordinator's access file, whose directory is remembered in the home; NULL: it has
 * none. Returns NULL if no coordinator of this home has ever had one. */
struct collector *collector_open(struct coordinator *c, const char *access) MUST_USE;

/* Collects in the directory of this access file too. */
void collector_add(struct coordinator *c, const char *access);

/* Passes ITEM_COLLECTING or ITEM_COLLECTED to the engine. */
void collector_step(struct collector *collector, const struct item *item);

/* Whether it has found results that are not stored yet. NULL allowed. */
bool collector_is_collecting(const struct collector *collector);

/* Starts the last collection; true once it is over. NULL allowed. */
bool collector_finish(struct collector *collector);

/* Call when no work is left on the thread pool; `closed` comes from the loop. */
void collector_close(struct collector *collector, void (*closed)(void *), void *ctx);

/* For commands: describes the results that wait to be collected into `home`, and the
 * remedy. Owned; NULL: there are none. Blocking. */
char *collector_describe_waiting(const char *home) MUST_USE;

#endif
