/* SPDX-License-Identifier: Apache-2.0 */
/* row_state.h – whether a row of another tool's table is a trial that finished, was
 * pruned, failed or is still running. */
#ifndef CLIENT_POINTS_ROW_STATE_H
#define CLIENT_POINTS_ROW_STATE_H

#include "base/json.h"
#include "base/vec.h"

/* In the order in which one column overrules another. */
enum row_end {
    ROW_FINISHED, /* also when no column says anything */
    ROW_PRUNED,
    ROW_UNKNOWN, /* a state column has a word that is not known */
    ROW_RUNNING, /* or waiting */
    ROW_FAILED,
    ROW_END_NR
};

/* What else the caller uses a column for. */
enum column_use {
    COLUMN_UNUSED,
    COLUMN_PARAMETER, /* or an object of parameters: never a state */
    COLUMN_RESULT     /* a metric, whatever its name suggests */
};
typedef enum column_use (*column_use_fn)(const void *ctx, const char *name);

struct state_column;
struct row_states {
    VEC(struct state_column *) columns;
};

/* Finds the columns that describe states, by their names and by their cells; also the
 * keys of objects in the rows, as in {"result": {"status": "fail"}}. */
void row_states_find(const json_t *rows,
                     column_use_fn use,
                     const void *ctx,
                     struct row_states *out);
void row_states_fini(struct row_states *states);

struct row_state {
    enum row_end end;
    const char *column; /* that decided it, and its cell; borrowed; NULL: none */
    const json_t *cell;
};

struct row_state row_states_read(const struct row_states *states, const json_t *row);

#endif
