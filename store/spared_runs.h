/* SPDX-License-Identifier: Apache-2.0 */
/* spared_runs.h – keeps other users' runs out of the deletion of their parent. */
#ifndef STORE_SPARED_RUNS_H
#define STORE_SPARED_RUNS_H

#include "base/base.h"
#include "core/access/access.h"

struct db;
struct store;

/* Runs that were taken out of their tree. Zeroed, it is empty. */
struct spared_runs {
    struct db *db;
    VEC(uint64_t) links; /* pairs of a run and its parent */
};

/* Detaches the runs below `root` that the caller may not delete, so that a statement on
 * the whole tree leaves them and their descendants alone. A refusal instead would
 * reveal hidden runs. If it `removes` the tree, nested sweeps stay attached because
 * they prevent that, and active runs below a deleted root are detached for any caller.
 */
void spare_runs(struct store *store,
                const struct principal *who,
                uint64_t root,
                bool removes,
                struct spared_runs *out);
/* Attaches them again to the parents that still exist, and frees the list. */
void spared_runs_fini(struct spared_runs *spared);
#define AUTO_SPARED_RUNS CLEANUP(spared_runs_fini)

#endif
