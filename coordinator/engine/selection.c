/* SPDX-License-Identifier: Apache-2.0 */
/* selection.c – summarizes a matrix as if it were one sweep. */
#include "coordinator/engine/selection.h"

#include "base/json_reader.h"
#include "coordinator/engine/cells.h"
#include "core/matrix_tags.h"

/* Among cells in the same state. */
static int relevance(const struct sweep_summary *cell)
{
    return (cell->paused_by_user ? 4 : 0) + (cell->is_unheld ? 0 : 2)
           + (cell->live > 0 ? 1 : 0);
}

static bool explains_better(const struct sweep_summary *a,
                            const struct sweep_summary *b)
{
    return a->state == b->state ? relevance(a) > relevance(b)
                                : matrix_state_add(a->state, b->state) == a->state;
}

static void select_cells(const struct engine *engine,
                         const struct cells *cells,
                         const json_t *only,
                         struct sweep_selection *out)
{
    struct sweep_summary sum = { .live = 0 };
    bool is_bounded = true;
    for (size_t i = 0; i < cells->all.len; i++) {
        struct sweep_summary cell;
        if (!cell_is_current(cells->all.ptr[i])
            || (only != NULL && !json_flag(only, cells->all.ptr[i]->run_id.hex))) {
            continue;
        }
        engine_summary(engine, cells->all.ptr[i]->key, &cell);
        if (out->keys.len == 0 || explains_better(&cell, &out->summary)) {
            out->summary = cell;
        }
        vec_push(&out->keys, cell.sweep);
        out->states[cell.state]++;
        for (size_t k = 0; k < TRIAL_STATE_NR; k++) {
            sum.counts[k] += cell.counts[k];
        }
        sum.trials_total = num_add_sat_u64(sum.trials_total, cell.trials_total);
        sum.live += cell.live;
        sum.registers = sum.registers || cell.registers;
        is_bounded = is_bounded && cell.trials_total > 0;
    }
    memcpy(out->summary.counts, sum.counts, sizeof sum.counts);
    out->summary.trials_total = is_bounded ? sum.trials_total : 0;
    out->summary.live = sum.live;
    out->summary.registers = sum.registers;
    out->summary.run_id = cells->id;
    out->summary.name = cells->name;
    out->summary.has_best = out->summary.infeasible = false;
}

struct sweep_selection
engine_select(const struct engine *engine, uint32_t key, const char *ref)
{
    return engine_select_among(engine, key, ref, NULL);
}

struct sweep_selection engine_select_among(const struct engine *engine,
                                           uint32_t key,
                                           const char *ref,
                                           const json_t *only)
{
    const struct sweep *sweep = engine_sweep(engine, key);
    struct sweep_selection selection = { .is_matrix = ref_means_matrix(sweep, ref) };
    engine_summary(engine, key, &selection.summary);
    if (selection.is_matrix) {
        select_cells(engine, sweep->matrix, only, &selection);
    } else {
        vec_push(&selection.keys, key);
    }
    return selection;
}

void sweep_selection_fini(struct sweep_selection *selection)
{
    vec_fini(&selection->keys);
}

void sweep_selection_put_cells(const struct sweep_selection *selection, json_t *out)
{
    if (selection->is_matrix) {
        json_put_i64(out, "cells", (int64_t)selection->keys.len);
        json_put_i64(out, "cells_done", selection->states[SWEEP_FINISHED]);
    }
}

const char *engine_matrix_id(const struct engine *engine, uint32_t key)
{
    const struct cells *cells = engine_sweep(engine, key)->matrix;
    return cells != NULL ? cells->id.hex : NULL;
}

bool engine_matrix_is_busy(const struct engine *engine, uint32_t key)
{
    const struct cells *cells = engine_sweep(engine, key)->matrix;
    return cells != NULL && !cells_are_at_rest(cells);
}

const char *engine_sweep_owner(const struct engine *engine, uint32_t key)
{
    const char *name = engine_sweep(engine, key)->user->name;
    return name[0] != '\0' ? name : NULL;
}
