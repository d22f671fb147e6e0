/* SPDX-License-Identifier: Apache-2.0 */
/* lease.h – the right to write a shared home, and the commit point of its journal.
 *
 * JOURNAL/lease/ contains one empty file. Its name is the whole state: the holder, the
 * time of the last renewal, and the end of the committed journal. Every change is a
 * rename of that file. The file server executes renames one at a time and fails those
 * whose source name is gone, so a rename is a compare-and-swap:
 *
 * - A holder commits by renaming. Once another process has taken over, the rename
 * fails, however long the holder was frozen and whatever its machine has cached.
 * - A takeover is a rename too, so the new holder knows exactly how much of the journal
 *   was committed. Bytes that the old holder appends later are never read.
 *
 * Clocks and caches only decide when a takeover is attempted, never whether it is safe.
 * docs/internals/journal.md has the reasons for each file system. */
#ifndef STORE_JOURNAL_LEASE_H
#define STORE_JOURNAL_LEASE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "store/journal/position.h"

struct lease_state {
    uint64_t epoch;       /* number of takeovers so far */
    uint64_t token;       /* random; tells contenders for one epoch apart */
    uint64_t serial;      /* renames within the epoch */
    uint64_t renewed_ms;  /* by the holder's wall clock */
    uint64_t duration_ms; /* 0: the lease was released */
    struct journal_position end;
};

/* Creates the released lease of an empty journal, in a directory not yet published. */
enum err_code lease_create(const char *journal, struct err *err) MUST_USE;
enum err_code
lease_read(const char *journal, struct lease_state *out, struct err *err) MUST_USE;
/* Held and renewed recently, as far as this machine's clock tells. */
bool lease_is_current(const struct lease_state *state);

/* Watches a held lease. ERR_OK: it expired without a renewal. ERR_AGAIN: it changed,
 * and *state is its new state. */
enum err_code lease_await_expiry(const char *journal,
                                 struct lease_state *state,
                                 struct err *err) MUST_USE;

struct lease;

/* Takes the lease for epoch `seen->epoch + 1` and renews it from a thread until
 * lease_release. ERR_AGAIN: its state is not `seen` any more. */
enum err_code lease_take(const char *journal,
                         const struct lease_state *seen,
                         uint64_t token,
                         uint64_t duration_ms,
                         struct lease **out,
                         struct err *err) MUST_USE;

/* Makes `end` the end of the journal, durably; the bytes before it must be synced.
 * ERR_FULL: nothing changed, try again. Any other error is permanent. */
enum err_code lease_commit(struct lease *lease,
                           struct journal_position end,
                           struct err *err) MUST_USE;

/* The permanent error, if a commit or a renewal met one. No I/O; any thread. */
enum err_code lease_check(struct lease *lease, struct err *err) MUST_USE;

/* Lets the next process take over without waiting, and frees it. NULL is allowed. */
void lease_release(struct lease *lease);

#endif
