/* SPDX-License-Identifier: Apache-2.0 */
/* matrix.h – expands a file with `matrix` into one ordinary sweep file per cell. */
#ifndef CORE_SPEC_MATRIX_H
#define CORE_SPEC_MATRIX_H

#include "base/json.h"
#include "core/spec/spec_read.h"
#include "core/spec/sweep_spec.h"

#define MATRIX_CELLS_MAX 10000
/* The key in which `--set` lists its selections, each as [KEY, [VALUE, …]]. */
#define MATRIX_SELECTION_KEY "matrix_selection"

struct matrix_cell {
    char *name;
    char *values;                 /* TAG_CELL */
    char *text;                   /* a complete sweep file with that name */
    const struct yaml_node *tree; /* of `text`, with positions in the user's file */
    struct yaml_node *own_tree;   /* `tree`, if `text` was rewritten; else NULL */
    size_t variant;               /* equal for cells with the same overrides */
    bool is_selected;
};

struct sweep_matrix {
    char *name;
    json_t *keys;              /* array, in file order */
    json_t *order;             /* TAG_MATRIX_ORDER */
    json_t *table;             /* TAG_MATRIX_TABLE; NULL: none */
    struct matrix_cell *cells; /* the last key changes fastest */
    size_t len;                /* 0: the file has no matrix */
    size_t selected;           /* cells; at least one */
    bool has_selection;        /* otherwise all cells are selected */
    json_t *must_pass; /* object of the keys that have no effect unless the program gets
                          them */
    struct yaml_node *root;
    VEC(struct yaml_node *)
    nodes; /* of the cells' trees, which share the rest with `root` */
};

struct matrix_input {
    const char *text, *source;
    /* These decide whether the program uses a label. Both may be empty. */
    struct str mlproject;
    struct str config_names; /* as config_file_names writes them */
};

/* Does not validate the cells as sweeps. Call matrix_fini also after an error. */
enum err_code matrix_expand(const struct matrix_input *input,
                            struct sweep_matrix *out,
                            struct err *err);
/* The cell's file with the command and fixed values written as in `stored`, which has
 * its identity; owned. As an edit, it keeps the program and the points of the trials.
 */
char *matrix_cell_rebase(const struct matrix_cell *cell,
                         const struct sweep_spec *stored) MUST_USE;
void matrix_cell_fini(struct matrix_cell *cell);
void matrix_fini(struct sweep_matrix *matrix);
#define AUTO_MATRIX CLEANUP(matrix_fini)

#endif
