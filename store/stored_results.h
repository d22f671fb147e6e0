/* SPDX-License-Identifier: Apache-2.0 */
/* stored_results.h – stores results for the readers that cannot compute them: SQL,
 * MLflow and the indexes of searches. All functions are idempotent. */
#ifndef STORE_STORED_RESULTS_H
#define STORE_STORED_RESULTS_H

#include "store/stmt.h"

/* The mean or median of a repeated trial's finished runs, as its latest values.
 * Objectives and constraints are left out, because the engine combines those. */
void repeat_metrics_write(struct db *db, uint64_t run);
/* After that, the table `selected_values` for a trial or repeat that has finished. */
void selected_values_write(struct db *db, uint64_t run);
/* Both for all runs of an earlier schema. */
void results_fill(struct db *db);

#endif
