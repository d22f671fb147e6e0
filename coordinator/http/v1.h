/* SPDX-License-Identifier: Apache-2.0 */
/* v1.h – winnow's own interface, below /api/winnow/v1/: sweeps, trials and agents, and
 * what can be done to them. core/requests.def has the routes. */
#ifndef COORDINATOR_HTTP_V1_H
#define COORDINATOR_HTTP_V1_H

#include "base/json.h"
#include "base/str.h"
#include "coordinator/requests/requests.h"

#define V1_PREFIX "/api/winnow/v1/"

/* The row for a path below the prefix, with the path's arguments put into `args`; NULL:
 * none. `args` may be NULL. */
const struct request_row *v1_find(const char *method, struct str path, json_t *args);

#endif
