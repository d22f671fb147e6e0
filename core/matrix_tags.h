/* SPDX-License-Identifier: Apache-2.0 */
/* matrix_tags.h – how a matrix is stored: as a plain run, with a sweep below it for
 * each cell. Its current cells are the newest sweep of each TAG_CELL, unless that is
 * marked as removed.
 *
 * The client decides which stored sweep a cell of the file continues
 * (core/spec/cell_match.h), and names it in ev_submit.cell. In one step, the engine
 * makes that sweep the current one of the submitted TAG_CELL and gives it the file's
 * name. Sweeps that would hide it, or reappear in its former place, are marked as
 * removed and get CELL_UNLABELLED. They keep running until the client relabels or stops
 * them. */
#ifndef CORE_MATRIX_TAGS_H
#define CORE_MATRIX_TAGS_H

#include "core/states.h"

/* Of the parent: a JSON array of the keys, in the file's order. */
#define TAG_MATRIX "winnow.matrix"
/* Of the parent: a JSON object with an array of labels for each key, in the file's
 * order. Without it, cells are in the order in which their labels first appeared. */
#define TAG_MATRIX_ORDER "winnow.matrix.order"
/* Of the parent: the keys in which cells that were not selected differ from the file as
 * it was last run, separated by ", ". Missing or empty if there are none. */
#define TAG_MATRIX_MIXED "winnow.matrix.mixed"
/* Of the parent: the file's `table` (core/spec/table_options.h). Missing or empty
 * without one. */
#define TAG_MATRIX_TABLE "winnow.matrix.table"
/* Of a cell: a JSON object of its values as strings, with sorted keys. */
#define TAG_CELL        "winnow.cell"
#define CELL_UNLABELLED "{}"
/* The name of its matrix. */
#define TAG_CELL_OF "winnow.cell.of"
/* Only from earlier releases: a hash of the scripts with which it started. */
#define TAG_CELL_CODE "winnow.cell.code"
/* "true" while the file lacks the cell. STEER_STOP sets it if its `origin` has this
 * tag, also on a cell that has ended. Submitting the cell clears it. */
#define TAG_CELL_REMOVED "winnow.cell.removed"

/* The state of a matrix with one more cell. Without cells, it is finished. */
static inline enum sweep_state matrix_state_add(enum sweep_state matrix,
                                                enum sweep_state cell)
{
    static const int weights[SWEEP_STATE_NR] = {
        [SWEEP_FAILED] = 1, [SWEEP_STOPPED] = 2, [SWEEP_PAUSED] = 3, [SWEEP_RUNNING] = 4
    };
    return weights[cell] > weights[matrix] ? cell : matrix;
}

#endif
