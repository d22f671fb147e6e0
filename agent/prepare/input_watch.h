/* SPDX-License-Identifier: Apache-2.0 */
/* input_watch.h – detects changes to an input while trials use it, without reading it.
 *
 * A check compares the names, sizes and modification times of all entries with those at
 * the start. If only inodes or ctimes differ, as after `ln`, the content's hash
 * decides. A large directory is scanned only after an inotify event, when its root has
 * changed, and periodically, for writers that inotify does not see (other hosts).
 *
 * Blocking; any thread, also concurrently, except input_watch_poll. */
#ifndef AGENT_PREPARE_INPUT_WATCH_H
#define AGENT_PREPARE_INPUT_WATCH_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"

/* With more entries, a directory is not scanned for every check. */
#define INPUT_SCAN_ENTRIES_MAX 256

struct input_watch;

struct input_watch_config {
    const char *path;
    const char *hash;          /* that the content must have */
    const char *cache_dir;     /* for remembered hashes; NULL: none */
    const atomic_bool *cancel; /* stops hashing; outlives the watch; NULL: none */
    bool always_scan;          /* every check scans it, whatever its size */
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

/* Collects inotify's events. Call it on the loop's thread before each check. */
void input_watch_poll(struct input_watch *watch);
/* False if the input has changed; it then stays false. *entry_out (owned) is the name
 * of the entry that changed last, or NULL if that is the input itself or unknown.
 * `must_scan` forces the scan of a large directory. */
bool input_watch_check(struct input_watch *watch,
                       bool must_scan,
                       char **entry_out) MUST_USE;
/* True once a check has failed. Does not block. */
bool input_watch_has_changed(const struct input_watch *watch);

#endif
