/* SPDX-License-Identifier: Apache-2.0 */
/* bulk.h – tags, untags, deletes or restores many runs with one request. On the loop's
 * thread. */
#ifndef COORDINATOR_REQUESTS_BULK_H
#define COORDINATOR_REQUESTS_BULK_H

#include <stdint.h>

#include "base/err.h"
#include "base/json.h"

struct coordinator;
struct session;

/* Starts {"action", "run_ids", "key", "value", "dry_run"}. Request `id` of the session
 * gets its response when all changes are on disk. On an error, nothing was started. */
enum err_code bulk_start(struct coordinator *c,
                         struct session *session,
                         uint64_t id,
                         const json_t *args,
                         struct err *err) MUST_USE;

#endif
