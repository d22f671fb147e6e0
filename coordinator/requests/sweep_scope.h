/* SPDX-License-Identifier: Apache-2.0 */
/* sweep_scope.h – applies the policy to the engine's sweeps. On the main loop. */
#ifndef COORDINATOR_REQUESTS_SWEEP_SCOPE_H
#define COORDINATOR_REQUESTS_SWEEP_SCOPE_H

#include "coordinator/engine/sweep_scope.h"
#include "core/access/access.h"
#include "core/ids.h"

struct coordinator;

/* Borrows from `who`. */
struct sweep_scope sweep_scope_of(const struct coordinator *c,
                                  const struct principal *who) MUST_USE;

struct found_sweep {
    uint32_t key;
    struct run_id id;
    const char *owner; /* NULL: the home's; borrowed from the engine */
    int64_t experiment;
};

/* Resolves an id, a prefix, a name or `last` among the sweeps that `who` may read, own
 * ones first. ERR_NOTFOUND: there is none. */
enum err_code sweep_scope_find(const struct coordinator *c,
                               const struct principal *who,
                               const char *ref,
                               struct found_sweep *out,
                               struct err *err) MUST_USE;

#endif
