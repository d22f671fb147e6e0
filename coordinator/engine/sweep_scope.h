/* SPDX-License-Identifier: Apache-2.0 */
/* sweep_scope.h – the engine's sweeps as one caller sees them. A NULL scope is that of
 * the home's owner, from whom nothing is hidden. */
#ifndef COORDINATOR_ENGINE_SWEEP_SCOPE_H
#define COORDINATOR_ENGINE_SWEEP_SCOPE_H

#include "base/base.h"
#include "base/map.h"

struct engine;

struct sweep_scope {
    const char *user;      /* as in ev_submit; borrowed */
    struct map_u64 hidden; /* keys of sweeps that count as absent */
};

void sweep_scope_fini(struct sweep_scope *scope);
#define AUTO_SWEEP_SCOPE CLEANUP(sweep_scope_fini)

bool sweep_scope_hides(const struct sweep_scope *scope, uint32_t sweep);

/* Hides each sweep for which the function is false. */
typedef bool (*sweep_visible_fn)(void *ctx, uint32_t sweep, bool is_own);
void sweep_scope_fill(struct sweep_scope *scope,
                      const struct engine *engine,
                      sweep_visible_fn is_visible,
                      void *ctx);

/* In a home with users, names and `last` mean the caller's own sweeps first, and a
 * submission continues only an own sweep. Otherwise all sweeps count as everybody's. */
void engine_set_has_users(struct engine *engine, bool has_users);

/* As engine_find_sweep. *owner_out is the sweep's ev_submit.user; borrowed. */
enum err_code engine_find_sweep_in(const struct engine *engine,
                                   const struct sweep_scope *scope,
                                   const char *ref,
                                   uint32_t *sweep_out,
                                   const char **owner_out,
                                   struct err *err);

#endif
