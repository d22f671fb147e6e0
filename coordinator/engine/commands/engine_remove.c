/* SPDX-License-Identifier: Apache-2.0 */
/* engine_remove.c – removes a sweep from the engine permanently, with all references to
 * it, once nothing is running in it.
 *
 * There is no record of a removal: the sweep's own records are deleted, so a restart
 * does not see the sweep. Its key is never reused, because agents may still refer to
 * it. */
#include "coordinator/engine/agents/agents.h"
#include "coordinator/engine/apply/apply.h"

#include "coordinator/engine/cells.h"

static enum err_code check_idle(const struct sweep *sweep, struct err *err)
{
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
    return ERR_OK;
}

enum err_code engine_remove_begin(struct engine *engine,
                                  const char *run_id,
                                  bool with_cells,
                                  struct err *err)
{
    void *item = NULL;
    for (size_t pos = 0; map_u64_next(&engine->sweeps, &pos, NULL, &item);) {
        struct sweep *sweep = item;
        sweep->leaving = strcmp(sweep->run_id.hex, run_id) == 0
                         || (with_cells && sweep->matrix != NULL
                             && strcmp(sweep->matrix->id.hex, run_id) == 0);
        enum err_code code = sweep->leaving ? check_idle(sweep, err) : ERR_OK;
        if (code != ERR_OK) {
            engine_remove_end(engine, false);
            return code;
        }
    }
    return ERR_OK;
}

void engine_remove_end(struct engine *engine, bool removed)
{
    VEC(void *) gone = {};
    void *item = NULL;
    for (size_t pos = 0; map_u64_next(&engine->sweeps, &pos, NULL, &item);) {
        struct sweep *sweep = item;
        sweep->leaving &= removed;
        if (sweep->leaving) {
            vec_push(&gone, item);
        }
    }
    for (size_t i = 0; i < gone.len; i++) {
        struct sweep *sweep = gone.ptr[i];
        places_forget_sweep(engine, sweep);
        if (sweep->matrix != NULL) {
            cell_leave(engine, sweep);
        }
        map_u64_del(&engine->sweeps, sweep->key);
        sweep_destroy(sweep);
    }
    vec_fini(&gone);
}
