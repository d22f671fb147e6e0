/* SPDX-License-Identifier: Apache-2.0 */
/* listed.h – the lists of a run's datasets and models. Clients log the same one
 * repeatedly, and MLflow's server lists it once. Pure. */
#ifndef CORE_TRACKING_LISTED_H
#define CORE_TRACKING_LISTED_H

#include "base/json.h"

/* Adds {"dataset": {"name", "digest", …}, …} unless it is there, or {"model_id", …},
 * which takes the place of an earlier one: its step may be another. */
void listed_put(json_t *list, json_t *item);

#endif
