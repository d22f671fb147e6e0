/* SPDX-License-Identifier: Apache-2.0 */
/* nesting.h – derives `runs.parent` of clients' runs from their parent tag.
 *
 * A run's parent is the run that its tag names, in any experiment and whether deleted
 * or not. It has none while that run is unknown, or while the link would close a cycle.
 * The tag is stored in every case. So the runs always form a forest. */
#ifndef STORE_TRACK_NESTING_H
#define STORE_TRACK_NESTING_H

#include <stdint.h>

#include "store/stmt.h"

#define PARENT_TAG "mlflow.parentRunId"

/* To be called after the parent tag of a client's run was set or deleted. */
void nesting_update(struct db *db, uint64_t run);

/* To be called for a new run before it gets its tags: runs that were stored earlier may
 * already name it as their parent. */
void nesting_adopt(struct db *db, uint64_t run, const char *run_id);

/* The key of the run with this id, if its children are exactly the runs whose tag names
 * it; else 0. */
uint64_t nesting_find_parent(struct db *db, const char *run_id);

#endif
