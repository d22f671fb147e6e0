/* SPDX-License-Identifier: Apache-2.0 */
/* selection.h – what a reference means: one sweep, or the current cells of a matrix. */
#ifndef COORDINATOR_ENGINE_SELECTION_H
#define COORDINATOR_ENGINE_SELECTION_H

#include "base/json.h"
#include "coordinator/engine/engine.h"

struct sweep_selection {
    /* A matrix has its own id and name, summed counts and no best trial. The rest is
     * from the cell that best explains its state. */
    struct sweep_summary summary;
    VEC(uint32_t) keys;
    bool is_matrix;
    uint32_t states[SWEEP_STATE_NR]; /* cells in each */
};

/* `key` was found by `ref`. With NULL, a cell means its matrix. */
struct sweep_selection
engine_select(const struct engine *engine, uint32_t key, const char *ref) MUST_USE;
/* The same with only some cells of a matrix: `only` is {id: true}, or NULL for all. */
struct sweep_selection engine_select_among(const struct engine *engine,
                                           uint32_t key,
                                           const char *ref,
                                           const json_t *only) MUST_USE;
void sweep_selection_fini(struct sweep_selection *selection);
#define AUTO_SWEEP_SELECTION CLEANUP(sweep_selection_fini)
/* Adds "cells" and "cells_done" for a matrix. */
void sweep_selection_put_cells(const struct sweep_selection *selection, json_t *out);

/* The id of the matrix that the sweep is a cell of, or NULL. */
const char *engine_matrix_id(const struct engine *engine, uint32_t key);
/* Whether the sweep is a cell of a matrix that is still at work. */
bool engine_matrix_is_busy(const struct engine *engine, uint32_t key);
/* As ev_submit.user; borrowed. */
const char *engine_sweep_owner(const struct engine *engine, uint32_t key);

#endif
