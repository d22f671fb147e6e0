/* SPDX-License-Identifier: Apache-2.0 */
/* holder.h – the process that holds the lease of a shared home.
 *
 *   JOURNAL/holder-EPOCH-TOKEN/process   JSON: host, process, local work directory
 *   JOURNAL/holder-EPOCH-TOKEN/trash/    see home_remove_file
 *
 * A coordinator adds its address and keys. The next holder removes the directory. */
#ifndef STORE_JOURNAL_HOLDER_H
#define STORE_JOURNAL_HOLDER_H

#include <stdbool.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "store/journal/lease.h"

/* JOURNAL, in the home. */
#define HOME_JOURNAL "journal"

enum holder_state {
    HOLDER_NONE,    /* the lease was released, or its process is known to be dead */
    HOLDER_EXPIRED, /* dead or frozen, unless the clocks differ */
    HOLDER_CURRENT
};

struct holder {
    enum holder_state state;
    struct lease_state lease;
    /* Owned; NULL with HOLDER_NONE. */
    char *dir;
    char *name;     /* "process 812 on node7", for messages */
    char *work_dir; /* NULL unless it runs on this machine */
    bool is_this_process;
};

/* Describes the holder of that state of the lease; holder_fini. */
void holder_read(const char *journal,
                 const struct lease_state *lease,
                 struct holder *out);
void holder_fini(struct holder *holder);
#define AUTO_HOLDER CLEANUP(holder_fini)

/* Owned. */
char *holder_dir(const char *journal, uint64_t epoch, uint64_t token) MUST_USE;
/* Describes this process in `dir`, before it tries to take the lease. */
enum err_code
holder_write(const char *dir, const char *work_dir, struct err *err) MUST_USE;
/* After a takeover from `previous`: removes the directories of all earlier holders,
 * which keeps them from deleting files. */
enum err_code holder_remove_earlier(const char *journal,
                                    const struct lease_state *previous,
                                    struct err *err) MUST_USE;

#endif
