/* SPDX-License-Identifier: Apache-2.0 */
/* repeat_metrics.h – the metrics of a trial that ran several times: the mean or median
 * of its finished runs. Objectives and constraints are left out, because the engine
 * combines those. */
#ifndef STORE_REPEAT_METRICS_H
#define STORE_REPEAT_METRICS_H

#include "store/stmt.h"

/* Stores them as the trial's latest values, for filters and MLflow. Idempotent. */
void repeat_metrics_write(struct db *db, uint64_t run);
/* Does so once for all trials, since earlier releases stored the first run's values. */
void repeat_metrics_repair(struct db *db);

#endif
