/* SPDX-License-Identifier: Apache-2.0 */
/* listing.h – the rows and the order of columns in listings. */
#ifndef CLI_IO_LISTING_H
#define CLI_IO_LISTING_H

#include "base/base.h"
#include "base/json.h"

/* ---- last_columns.c: CSV columns follow the keys of the rows, except those that are
 * declared to come last. */

/* Whether a run that is no trial of a model check has this column. */
typedef bool users_column_fn(void *ctx, const char *name);

/* Reorders the names. `row` is the first one, or NULL for an export. */
void last_columns_move(
    char **names, size_t len, const json_t *row, users_column_fn *is_users, void *ctx);

/* Marks the trials of model checks. */
#define CHECK_PARAM "params.sha256"

/* ---- internal_rows.c: hides the sweeps of serve, score and check, and their runs. */

/* Removes the rows that are marked `internal`, except the sweep with the id `shown`,
 * which may be NULL. Returns the number removed. */
size_t internal_rows_hide(json_t *rows, const char *shown);

/* Prints on stderr how to see the rows, unless `hidden` is 0. */
void internal_rows_hint(size_t hidden);

#endif
