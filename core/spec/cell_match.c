/* SPDX-License-Identifier: Apache-2.0 */
/* cell_match.c – pairs cells within each identity. Pure. */
#include "core/spec/cell_match.h"

/* The cells of one identity. */
struct group {
    size_t wanted;                   /* by the file */
    struct map_str by_name;          /* the best stored cell of each name */
    VEC(struct cell_match *) ranked; /* the same cells, best first */
    size_t next;                     /* those before it have partners */
};

/* A cell that was run again under its name, as with --new, is never used again. */
static void add_candidate(const struct map_str *groups, struct cell_match *cell)
{
    struct group *group = map_str_get(groups, str_from(cell->identity));
    if (group != NULL && !map_str_has(&group->by_name, str_from(cell->name))) {
        map_str_set(&group->by_name, str_from(cell->name), cell);
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
        vec_push(&group->ranked, cell);
    }
}

static void pair_if_free(struct cell_match *cell, struct cell_match *stored)
{
    if (stored != NULL && stored->same == NULL) {
        cell->same = stored;
        stored->same = cell;
    }
}

static void
pair_cells(const struct map_str *groups, struct cell_match *file, size_t len)
{
    /* Only their names tell several cells of one identity apart. */
    for (size_t i = 0; i < len; i++) {
        const struct group *group = map_str_get(groups, str_from(file[i].identity));
        struct cell_match *own = map_str_get(&group->by_name, str_from(file[i].name));
        if (own != NULL && (own->is_current || group->wanted > 1)) {
            pair_if_free(&file[i], own);
        }
    }
    for (size_t i = 0; i < len; i++) {
        struct group *group = map_str_get(groups, str_from(file[i].identity));
        while (file[i].same == NULL && group->next < group->ranked.len) {
            pair_if_free(&file[i], group->ranked.ptr[group->next++]);
        }
    }
}

void cells_match(struct cell_match *file,
                 size_t file_len,
                 struct cell_match *stored,
                 size_t stored_len)
{
    AUTO_FREE struct group *all = mem_alloc_array(file_len, sizeof *all);
    CLEANUP(map_str_fini) struct map_str groups = {};
    CLEANUP(map_str_fini) struct map_str current = {};
    for (size_t i = 0; i < file_len; i++) {
        const struct group *before =
            map_str_set(&groups, str_from(file[i].identity), &all[i]);
        all[i].wanted = before != NULL ? before->wanted + 1 : 1;
    }
    /* The cells in the table come first, and keep their order when they are renamed. */
    for (size_t i = 0; i < stored_len; i++) {
        if (stored[i].is_current) {
            map_str_set(&current, str_from(stored[i].values), &stored[i]);
            add_candidate(&groups, &stored[i]);
        }
    }
    for (size_t i = stored_len; i-- > 0;) {
        add_candidate(&groups, &stored[i]);
    }
    pair_cells(&groups, file, file_len);
    for (size_t i = 0; i < file_len; i++) {
        struct cell_match *shown = map_str_get(&current, str_from(file[i].values));
        file[i].outdated = shown != NULL && shown->same == NULL ? shown : NULL;
        map_str_fini(&all[i].by_name);
        vec_fini(&all[i].ranked);
    }
}
