/* SPDX-License-Identifier: Apache-2.0 */
/* input_watch.h – detects changes to an input while trials use it, without reading it.
 *
 * A check compares the names, inodes, sizes, modification times and ctimes of all
 * entries with those at the start. Only the ctime shows that a file was changed and put
 * back. But `ln` changes it too, so once a file's link count has changed, a new ctime
 * only means that its hash is checked.
 *
 * Blocking; any thread, also concurrently. */
#ifndef AGENT_PREPARE_INPUT_WATCH_H
#define AGENT_PREPARE_INPUT_WATCH_H

#include <stdatomic.h>

#include "base/base.h"

#define INPUT_SMALL_ENTRIES_MAX 256

enum input_place {
    INPUT_IN_PLACE,
    INPUT_CACHED,  /* alone in its parent directory, which must not change either */
    INPUT_PRIVATE, /* one attempt's copy, whose modes and links it may change */
};

struct input_watch;

struct input_watch_config {
    const char *path;
    const char *hash;          /* that the content must have */
    const char *cache_dir;     /* for remembered hashes; NULL: none */
    const atomic_bool *cancel; /* stops hashing; outlives the watch; NULL: none */
    enum input_place place;
};

/* Records the current state; the strings are copied. If the input cannot be scanned,
 * input_watch_verify gives the reason. */
struct input_watch *
input_watch_create(const struct input_watch_config *config) MUST_USE;
/* NULL allowed. */
void input_watch_destroy(struct input_watch *watch);

/* Hashes the input. ERR_CORRUPT: it has another hash, which the message gives. */
enum err_code input_watch_verify(const struct input_watch *watch,
                                 struct err *err) MUST_USE;
/* Equal for two watches of an input that was not touched in between. */
uint64_t input_watch_seal(const struct input_watch *watch);
/* Disk space that the input took at the start. */
uint64_t input_watch_bytes(const struct input_watch *watch);

/* It has more than INPUT_SMALL_ENTRIES_MAX entries, so a check takes a while. */
bool input_watch_is_large(const struct input_watch *watch);

/* False if the input has changed; it then stays false. *entry_out (owned) is the name
 * of the entry that changed last, or NULL if that is the input itself or unknown. */
bool input_watch_check(struct input_watch *watch, char **entry_out) MUST_USE;
/* True once a check has failed. Does not block. */
bool input_watch_has_changed(const struct input_watch *watch);

#endif
