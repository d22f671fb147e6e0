/* SPDX-License-Identifier: Apache-2.0 */
/* reserve.h – HOME/reserve, a few MiB that are released when the disk is full or over
 * quota, so that the store can still be written. The file's size is its only state. */
#ifndef STORE_RESERVE_H
#define STORE_RESERVE_H

#include "base/err.h"

/* The cause and the remedy, for messages. */
#define FULL_CAUSE  "the disk is full or over quota"
#define FULL_REMEDY "free some space, for example with winnow rm"

struct store;

enum reserve_use {
    RESERVE_FOR_WRITES, /* the first part */
    RESERVE_FOR_REMOVAL /* both parts */
};

/* Releases one more step of it. False: nothing is left for that use. */
bool reserve_release(const char *home, enum reserve_use use);
/* Allocates all of it, and checks that some space remains. False: the disk is full, and
 * the reserve is in use. */
bool reserve_restore(const char *home);
/* Allocates as much as there is space for, so that other programs do not take it. */
void reserve_refill(const char *home);
/* Whether some of it is released. For any process. */
bool reserve_is_in_use(const char *home);

/* ---- apply.c: for the writer's thread ---- */

/* True from a write or check that found no space, until a check restores the reserve.
 */
bool store_is_full(const struct store *store);
void store_check_space(struct store *store);
/* Returns `code`. An error gets the message of `why`, and ERR_FULL also the remedy. */
enum err_code
store_conclude(enum err_code code, const struct err *why, struct err *err);

#endif
