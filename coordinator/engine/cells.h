/* SPDX-License-Identifier: Apache-2.0 */
/* cells.h – the sweeps of a matrix. Membership follows from the tags in their records
 * (core/matrix_tags.h); the engine has no record of the parent run. */
#ifndef COORDINATOR_ENGINE_CELLS_H
#define COORDINATOR_ENGINE_CELLS_H

#include "coordinator/engine/engine_state.h"

struct cells {
    struct run_id id; /* of the parent run */
    char *name;
    VEC(struct sweep *) all; /* oldest first; never empty */
    struct map_str newest;   /* TAG_CELL → struct sweep */
    struct packing packing;
    /* not recorded: */
    struct slot_share share;
    struct mono complete_at;    /* until then, more cells may be on their way */
    struct heap_node rest_node; /* in engine.resting */
};

/* Adds a new sweep to the matrix that its tags name, if any. */
void cell_join(struct engine *engine,
               struct sweep *sweep,
               const struct rec_note *tags,
               size_t len);
/* For a cell that is deleted. The matrix goes with its last one. */
void cell_leave(struct engine *engine, const struct sweep *cell);
void cells_destroy(struct cells *cells);
void cell_read_tags(struct sweep *sweep, const struct rec_note *tags, size_t len);
bool origin_removes_cell(const struct origin *origin);
/* Records TAG_CELL_REMOVED if it changes. */
void cell_set_removed(struct engine *engine,
                      const struct sweep *cell,
                      bool is_removed,
                      struct effects *effects);
/* Makes it the current cell of the origin's TAG_CELL. */
void cell_make_current(struct engine *engine,
                       const struct sweep *cell,
                       const struct origin *origin,
                       struct effects *effects);
/* NULL unless the tags are those of a cell, and `id` is a sweep of the same matrix. */
struct sweep *cell_find_by_id(const struct engine *engine,
                              const struct origin *origin,
                              const char *id);
/* Whether the tags are those of a cell. *out is the newest with its values, or NULL. */
bool cell_find(const struct engine *engine,
               const struct origin *origin,
               struct sweep **out);

bool cell_is_current(const struct sweep *cell);
/* The oldest cell stands for its matrix. Any other sweep stands for itself. */
const struct sweep *sweep_representative(const struct sweep *sweep);
/* Whether `ref`, by which the sweep was found, means its whole matrix. */
bool ref_means_matrix(const struct sweep *sweep, const char *ref);
/* Whether no current cell is running or has anything left to wind down. */
bool cells_are_at_rest(const struct cells *cells);
/* The error for a request that needs a single sweep. */
enum err_code cells_refuse(const struct sweep *cell, struct err *err);

#endif
