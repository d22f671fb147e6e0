/* SPDX-License-Identifier: Apache-2.0 */
/* sweep_scope.c – a sweep is visible if its experiment is. */
#include "coordinator/requests/requests.h"

#include "coordinator/access/current.h"
#include "coordinator/coordinator_internal.h"
#include "coordinator/engine/selection.h"
#include "coordinator/requests/internal.h"

struct viewer {
    const struct coordinator *c;
    const struct principal *who;
    bool reads_all;
};

static int64_t experiment_of(const struct coordinator *c, uint32_t sweep)
{
    const struct sweep_experiment *found = map_u64_get(&c->experiments.by_sweep, sweep);
    return found != NULL ? found->id : 0;
}

struct policy_target sweep_policy_target(const struct coordinator *c, uint32_t sweep)
{
    return (struct policy_target){ .scope = SCOPE_EXPERIMENT,
                                   .id = experiment_of(c, sweep),
                                   .owner = engine_sweep_owner(c->engine, sweep) };
}

static bool is_visible(void *ctx, uint32_t sweep, bool is_own)
{
    const struct viewer *viewer = ctx;
    const struct policy_target target = { .scope = SCOPE_EXPERIMENT,
                                          .id = experiment_of(viewer->c, sweep) };
    if (sweep > viewer->c->experiments.last_sweep) {
        return is_own; /* its experiment is unknown until the commit */
    }
    return viewer->reads_all
           || policy_may(coordinator_policy(viewer->c), viewer->who, MAY_READ, target);
}

struct sweep_scope sweep_scope_of(const struct coordinator *c,
                                  const struct principal *who)
{
    struct sweep_scope scope = { .user = principal_sweep_owner(who) };
    struct viewer viewer = { c, who, policy_reads_all(coordinator_policy(c), who) };
    if (!viewer.reads_all || policy_has_users(coordinator_policy(c))) {
        sweep_scope_fill(&scope, c->engine, is_visible, &viewer);
    }
    return scope;
}

enum err_code sweep_scope_find(const struct coordinator *c,
                               const struct principal *who,
                               const char *ref,
                               struct found_sweep *out,
                               struct err *err)
{
    AUTO_SWEEP_SCOPE struct sweep_scope scope = sweep_scope_of(c, who);
    struct sweep_summary summary;
    enum err_code code =
        engine_find_sweep_in(c->engine, &scope, ref, &out->key, &out->owner, err);
    if (code == ERR_OK) {
        engine_summary(c->engine, out->key, &summary);
        out->id = summary.run_id;
        out->experiment = experiment_of(c, out->key);
    }
    return code;
}
