/* SPDX-License-Identifier: Apache-2.0 */
/* cells.c – groups sweeps into matrices. */
#include "coordinator/engine/cells.h"

#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/engine_model.h"
#include "core/matrix_tags.h"
#include "core/step_tags.h"

static const char *tag_value(const struct rec_note *tags, size_t len, const char *name)
{
    for (size_t i = 0; i < len; i++) {
        if (strcmp(tags[i].name, name) == 0) {
            return tags[i].value;
        }
    }
    return NULL;
}

/* NULL unless the tags are those of a cell. */
static const char *parent_of(const struct rec_note *tags, size_t len)
{
    const char *parent = tag_value(tags, len, TAG_STEP_PARENT);
    bool is_cell = tag_value(tags, len, TAG_CELL) != NULL
                   && tag_value(tags, len, TAG_CELL_OF) != NULL;
    return is_cell && parent != NULL && run_id_is_valid(parent) ? parent : NULL;
}

void cell_join(struct engine *engine,
               struct sweep *sweep,
               const struct rec_note *tags,
               size_t len)
{
    const char *parent = parent_of(tags, len);
    if (parent == NULL) {
        return;
    }
    struct cells *cells = map_str_get(&engine->matrices, str_from(parent));
    if (cells == NULL) {
        cells = mem_alloc(sizeof *cells);
        memcpy(cells->id.hex, parent, sizeof cells->id.hex);
        cells->name = mem_strdup(tag_value(tags, len, TAG_CELL_OF));
        cells->rest_node.tie = sweep->key;
        map_str_init(&cells->newest);
        map_str_set(&engine->matrices, str_from(cells->id.hex), cells);
    }
    sweep->matrix = cells;
    sweep->share = &cells->share;
    sweep->cell = mem_strdup(tag_value(tags, len, TAG_CELL));
    struct sweep *older = map_str_set(&cells->newest, str_from(sweep->cell), sweep);
    if (older != NULL) {
        older->is_superseded = true;
    }
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    vec_push(&cells->all, sweep);
}

void cells_destroy(struct cells *cells)
{
    map_str_fini(&cells->newest);
    vec_fini(&cells->all);
    vec_fini(&cells->packing.levels);
    mem_free(cells->name);
    mem_free(cells);
}

/* After a cell has gained or lost these values. */
static void find_newest(struct cells *cells, const char *values)
{
    struct sweep *newest = NULL;
    for (size_t i = cells->all.len; i-- > 0;) {
        struct sweep *cell = cells->all.ptr[i];
        if (strcmp(cell->cell, values) == 0) {
            cell->is_superseded = newest != NULL;
            newest = newest != NULL ? newest : cell;
        }
    }
    map_str_set(&cells->newest, str_from(values), newest);
}

void cell_leave(struct engine *engine, const struct sweep *cell)
{
    struct cells *cells = cell->matrix;
    for (size_t i = cells->all.len; i-- > 0;) {
        if (cells->all.ptr[i] == cell) {
            /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
            vec_remove_at(&cells->all, i);
        }
    }
    find_newest(cells, cell->cell);
    if (cells->all.len == 0) {
        if (heap_node_is_queued(&cells->rest_node)) {
            heap_remove(&engine->resting, &cells->rest_node);
        }
        cells_destroy(map_str_del(&engine->matrices, str_from(cells->id.hex)));
    }
}

void cell_read_tags(struct sweep *sweep, const struct rec_note *tags, size_t len)
{
    const char *value = tag_value(tags, len, TAG_CELL_REMOVED);
    if (value != NULL) {
        sweep->is_removed = strcmp(value, "true") == 0;
    }
    const char *values = tag_value(tags, len, TAG_CELL);
    if (values != NULL && sweep->matrix != NULL) {
        AUTO_FREE char *former = sweep->cell;
        sweep->cell = mem_strdup(values);
        find_newest(sweep->matrix, former);
        find_newest(sweep->matrix, values);
    }
}

bool origin_removes_cell(const struct origin *origin)
{
    const char *value = tag_value(origin->tags, origin->tags_len, TAG_CELL_REMOVED);
    return value != NULL && strcmp(value, "true") == 0;
}

static void record_tags(struct engine *engine,
                        const struct sweep *cell,
                        const char *values,
                        bool is_removed,
                        struct effects *effects)
{
    struct rec_note tags[2];
    size_t len = 0;
    if (values != NULL) {
        tags[len++] =
            (struct rec_note){ .kind = NOTE_TAG, .name = TAG_CELL, .value = values };
    }
    tags[len++] = (struct rec_note){ .kind = NOTE_TAG,
                                     .name = TAG_CELL_REMOVED,
                                     .value = is_removed ? "true" : "false" };
    struct record record = { .kind = REC_PROJECT,
                             .key.sweep = cell->key,
                             .run_key = cell->run_key,
                             .as.project = { .tags = tags, .tags_len = len } };
    engine_emit(engine, effects, &record);
}

void cell_set_removed(struct engine *engine,
                      const struct sweep *cell,
                      bool is_removed,
                      struct effects *effects)
{
    if (cell->is_removed != is_removed) {
        record_tags(engine, cell, NULL, is_removed, effects);
    }
}

void cell_make_current(struct engine *engine,
                       const struct sweep *cell,
                       const struct origin *origin,
                       struct effects *effects)
{
    const char *values = tag_value(origin->tags, origin->tags_len, TAG_CELL);
    if (cell_is_current(cell) && strcmp(cell->cell, values) == 0) {
        return;
    }
    for (size_t i = 0; i < cell->matrix->all.len; i++) {
        const struct sweep *other = cell->matrix->all.ptr[i];
        bool would_reappear = other->key < cell->key && !other->is_removed
                              && strcmp(other->cell, cell->cell) == 0;
        if (other != cell && !other->leaving
            && (would_reappear || strcmp(other->cell, values) == 0)) {
            record_tags(engine, other, CELL_UNLABELLED, true, effects);
        }
    }
    record_tags(engine, cell, values, false, effects);
}

struct sweep *cell_find_by_id(const struct engine *engine,
                              const struct origin *origin,
                              const char *id)
{
    const char *parent = text_or(parent_of(origin->tags, origin->tags_len), "");
    struct sweep *cell = engine_sweep_by_run(engine, id);
    return cell != NULL && cell->matrix != NULL
                   && strcmp(cell->matrix->id.hex, parent) == 0
               ? cell
               : NULL;
}

bool cell_find(const struct engine *engine,
               const struct origin *origin,
               struct sweep **out)
{
    const char *parent = parent_of(origin->tags, origin->tags_len);
    const char *values = tag_value(origin->tags, origin->tags_len, TAG_CELL);
    const struct cells *cells =
        map_str_get(&engine->matrices, str_from(text_or(parent, "")));
    struct sweep *cell =
        cells != NULL ? map_str_get(&cells->newest, str_from(values)) : NULL;
    *out = cell != NULL && !cell->leaving ? cell : NULL;
    return parent != NULL;
}

bool cell_is_current(const struct sweep *cell)
{
    return !cell->is_superseded && !cell->is_removed && !cell->leaving;
}

const struct sweep *sweep_representative(const struct sweep *sweep)
{
    return sweep->matrix != NULL ? sweep->matrix->all.ptr[0] : sweep;
}

bool ref_means_matrix(const struct sweep *sweep, const char *ref)
{
    const struct cells *cells = sweep->matrix;
    return cells != NULL
           && (ref == NULL || strcmp(ref, "last") == 0 || strcmp(ref, cells->name) == 0
               || str_starts(str_from(cells->id.hex), str_from(ref)));
}

bool cells_are_at_rest(const struct cells *cells)
{
    for (size_t i = cells->all.len; i-- > 0;) { /* the newest tend to end last */
        const struct sweep *cell = cells->all.ptr[i];
        if (cell_is_current(cell)
            && (cell->state == SWEEP_RUNNING || cell->live > 0
                || sweep_registers(cell))) {
            return false;
        }
    }
    return true;
}

enum err_code cells_refuse(const struct sweep *cell, struct err *err)
{
    return err_set(err, ERR_USAGE,
                   "'%s' is a matrix: name one of its cells, such as %s",
                   cell->matrix->name, cell->spec->name);
}
