/* SPDX-License-Identifier: Apache-2.0 */
/* columns.h – the trials of a sweep as arrays, for analyses, plots and large tables. */
#ifndef STORE_QUERY_COLUMNS_H
#define STORE_QUERY_COLUMNS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "core/spec/space.h"
#include "store/query/reader.h"

/* Row i of each array is one trial; ascending by number. All owned. */
struct columns {
    struct space *space; /* of the newest revision; NULL: nothing could be read */
    bool edited;         /* there were others before */
    size_t rows;
    size_t room; /* of the arrays, in rows */
    uint32_t *numbers;
    uint8_t *states;  /* enum trial_state */
    double *values;   /* of the objective; NaN: none */
    int64_t *starts;  /* ms; 0: not begun */
    int64_t *ends;    /* ms; 0: not ended */
    uint64_t *runs;   /* keys */
    uint64_t *agents; /* keys, of the newest attempt; 0: none */
    uint32_t *attempts;
    uint32_t *by_run; /* the rows in the order of their keys; NULL: they are in it */
    /* Internal values (core/spec/space.h), a row of space->len for each trial: NaN
     * where the parameter was not active, or had a value that the newest space does not
     * know. */
    double *x;
};

/* The columns of a sweep's run; errors are the connection's. */
struct columns columns_read(struct store_reader *reader, uint64_t sweep_run);
/* Which trials need a point, by what else is known of them. */
typedef void (*columns_wanted_fn)(void *ctx,
                                  const struct columns *columns,
                                  bool *wanted_out);
/* The same, but of trials that are not wanted maybe only number, state, value and run
 * are set: few of many are read one by one. `wanted` sees no more than these. */
struct columns columns_read_some(struct store_reader *reader,
                                 uint64_t sweep_run,
                                 columns_wanted_fn wanted,
                                 void *ctx);
/* The same without points and space, which take most of the time. */
struct columns columns_read_runs(struct store_reader *reader, uint64_t sweep_run);
/* Updates columns from columns_read with the changes after that event. False: the sweep
 * was edited, so they must be read again. */
bool columns_follow(struct store_reader *reader,
                    uint64_t sweep_run,
                    int64_t event,
                    struct columns *columns) MUST_USE;
/* Resizes all arrays to so many rows. */
void columns_reserve(struct columns *columns, size_t room);
void columns_fini(struct columns *columns);
#define AUTO_COLUMNS CLEANUP(columns_fini)

/* The row of the trial with that number; `rows` if there is none. */
size_t columns_row(const struct columns *columns, uint32_t number);

/* The same by the key of its run. */
size_t columns_row_of_run(const struct columns *columns, uint64_t run);

/* Marks at most `count` rows, spread over all of them. */
void columns_want_evenly(const struct columns *columns, size_t count, bool *wanted_out);

/* The keys of the runs in `rows` (NULL: all) as a JSON array, for json_each. Owned. */
char *columns_runs_json(const struct columns *columns, const bool *rows) MUST_USE;

/* A value as JSON has it, lists too; null for NaN. New reference. */
json_t *columns_value(const struct space *space, size_t i, double x) MUST_USE;

#endif
