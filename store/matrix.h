/* SPDX-License-Identifier: Apache-2.0 */
/* matrix.h – the stored cells of a matrix, for the writer and for readers. */
#ifndef STORE_MATRIX_H
#define STORE_MATRIX_H

#include "core/matrix_tags.h"
#include "store/stmt.h"

/* Columns of SQL_CELL_COLUMNS. */
enum cell_column {
    CELL_RUN,
    CELL_UUID,
    CELL_SWEEP,
    CELL_NAME,
    CELL_STATE,
    CELL_DIRECTORY,
    CELL_VALUES,
    CELL_REMOVED
};

/* The run of the matrix that has this sweep as a cell; 0: none. */
static inline uint64_t matrix_of_cell(struct db *db, uint64_t sweep)
{
    return stmt_u64(stmt_of(db, SQL_MATRIX_OF_CELL, sweep));
}

/* Gives the matrix's run the status and end time of its cells. Ignores 0. */
void matrix_update_status(struct db *db, uint64_t matrix);

#endif
