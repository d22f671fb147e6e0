/* SPDX-License-Identifier: Apache-2.0 */
/* import_related.h – maps the best points of a related task into this sweep's search
 * space. */
#ifndef CLIENT_POINTS_IMPORT_RELATED_H
#define CLIENT_POINTS_IMPORT_RELATED_H

#include "client/points/points_for.h"

/* points->spec has the space, sampler and seed of this sweep, and the objectives and
 * constraints of the related task. Appends {"params", "related": task} to `items` for
 * each point to try, the best first, and fills in the report (import_rows.h). */
MUST_USE
enum err_code import_related(const struct points_for *points,
                             const char *task,
                             json_t *items,
                             json_t *report,
                             struct err *err);

#endif
