/* SPDX-License-Identifier: Apache-2.0 */
/* v1.h – winnow's own interface, below /api/winnow/v1/: sweeps, trials and agents, and
 * what can be done to them. One table from path to verb of
 * coordinator/requests/requests.h. */
#ifndef COORDINATOR_HTTP_V1_H
#define COORDINATOR_HTTP_V1_H

#include <stdbool.h>
#include <stddef.h>

#include "base/err.h"
#include "base/json.h"
#include "base/str.h"
#include "coordinator/requests/verbs.h"

#define V1_PREFIX "/api/winnow/v1/"

/* One row: "sweeps/{sweep}/trials" with GET is the verb `trials`. Words in braces
 * become arguments of that name. */
struct v1_route {
    const char *method;
    const char *path;
    const char *verb;
    enum verb_id verb_id;
    const char *summary; /* for the OpenAPI description */
};
const struct v1_route *v1_routes(size_t *len_out);

/* The row for a path below the prefix, with the path's arguments put into `args`; NULL:
 * none. `args` may be NULL. */
const struct v1_route *v1_find(const char *method, struct str path, json_t *args);

/* The fields of its query string or body, separated by spaces; NULL: not described. */
const char *v1_fields(const struct v1_route *route);

/* Its answer may be a list of any length. */
bool v1_gives_list(const struct v1_route *route);

#endif
