/* SPDX-License-Identifier: Apache-2.0 */
/* run_origins.h – finds the sweeps that the runs in a table belong to, for those runs
 * that exist in the home. */
#ifndef CLIENT_CONNECTION_RUN_ORIGINS_H
#define CLIENT_CONNECTION_RUN_ORIGINS_H

#include "base/err.h"
#include "base/json.h"
#include "client/connection/where.h"

/* The metric that the sweep seeks, borrowed from `known`, where it is kept by the
 * sweep's id. */
enum err_code run_origins_metric(struct look *look,
                                 const char *sweep,
                                 json_t *known,
                                 const char **out,
                                 struct err *err) MUST_USE;

/* Looks for the runs that the rows name in this member. *out has the ids of those that
 * are trials here, each with {"sweep": id, "metric": what it seeks}. */
enum err_code run_origins_find(struct look *look,
                               const json_t *rows,
                               const char *member,
                               json_t **out,
                               struct err *err) MUST_USE;

#endif
