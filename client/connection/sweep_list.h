/* SPDX-License-Identifier: Apache-2.0 */
/* sweep_list.h – resolves a name to the sweeps or runs that it stands for. */
#ifndef CLIENT_CONNECTION_SWEEP_LIST_H
#define CLIENT_CONNECTION_SWEEP_LIST_H

#include "base/warn.h"
#include "client/connection/where.h"

/* An owned array, never empty, in which each `id` is a reference for queries. A matrix
 * gives its current cells, with `name` and the rest of the query `cells`. Any other
 * reference gives only itself, without `name`; if it is wrong, the next query fails. */
json_t *sweep_list(struct look *look, const char *ref) MUST_USE;
/* The same, but MATRIX/best gives the best trial of each cell. Cells without one are
 * reported to `warn` and left out; it is an error if none remains. A best trial whose
 * first seed failed gives a finished repeat. Also warns of trials whose own seed was
 * removed. */
enum err_code sweep_list_runs(
    struct look *look, const char *ref, warn_fn *warn, json_t **out, struct err *err);
/* Warns if the sweep continues an Optuna study whose best trial may be an earlier one.
 */
void sweep_warn_of_study(struct look *look, const char *sweep, warn_fn *warn);
/* The same for SWEEP/best, and also if that is one of several trials on a Pareto front.
 * Does nothing for other references. */
void best_ref_warn(struct look *look, const char *ref, warn_fn *warn);
/* Appends the rows that were read from one item, with its name in `cell`. */
void sweep_list_add_rows(const json_t *item, const json_t *own, json_t *rows);

#endif
