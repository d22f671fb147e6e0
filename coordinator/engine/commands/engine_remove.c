/* SPDX-License-Identifier: Apache-2.0 */
/* engine_remove.c – removes a sweep from the engine permanently, with all references to
 * it, once nothing is running in it.
 *
 * There is no record of a removal: the sweep's own records are deleted, so a restart
 * does not see the sweep. Its key is never reused, because agents may still refer to
 * it. */
#include "coordinator/engine/agents/agents.h"
#include "coordinator/engine/apply/apply.h"

#include "base/assert.h"
#include "coordinator/engine/cells.h"

enum err_code engine_remove_begin(struct engine *engine,
                                  const char *run_id,
                                  bool *found_out,
                                  struct err *err)
{
    struct sweep *sweep = engine_sweep_by_run(engine, run_id);
    *found_out = sweep != NULL;
    if (sweep == NULL) {
        return ERR_OK;
    }
    const char *name = sweep->spec->name;
    if (!sweep_state_is_final(sweep->state)) {
        return err_set(err, ERR_STATE,
                       "sweep '%s' is %s: stop it first with winnow stop %s", name,
                       sweep_state_name(sweep->state), name);
    }
    if (sweep->live > 0) {
        return err_set(err, ERR_STATE,
                       "%u attempts of sweep '%s' are still running; try again when "
                       "they have exited",
                       sweep->live, name);
    }
    if (sweep->suggesting) {
        return err_set(err, ERR_AGAIN,
                       "the sampler of sweep '%s' is still running; try again shortly",
                       name);
    }
    sweep->leaving = true;
    return ERR_OK;
}

static struct sweep *find_leaving(const struct engine *engine, const char *run_id)
{
    size_t pos = 0;
    void *item = NULL;
    while (map_u64_next(&engine->sweeps, &pos, NULL, &item)) {
        struct sweep *sweep = item;
        if (sweep->leaving && strcmp(sweep->run_id.hex, run_id) == 0) {
            return sweep;
        }
    }
    return NULL;
}

void engine_remove_end(struct engine *engine, const char *run_id, bool removed)
{
    struct sweep *sweep = find_leaving(engine, run_id);
    ASSERT(sweep != NULL);
    if (!removed) {
        sweep->leaving = false;
        return;
    }
    places_forget_sweep(engine, sweep);
    if (sweep->matrix != NULL) {
        cell_leave(engine, sweep);
    }
    map_u64_del(&engine->sweeps, sweep->key);
    sweep_destroy(sweep);
}
