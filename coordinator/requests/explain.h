/* SPDX-License-Identifier: Apache-2.0 */
/* explain.h – what the engine answers to `explain`, as JSON.
 *
 * {"live": bool, "sweep": {…}, "trial"?: {…}, "agents"?: […],
 *  "reasons": [{"code", "text", "change"?}]}; docs/reference/json.md has the members.
 */
#ifndef COORDINATOR_REQUESTS_EXPLAIN_H
#define COORDINATOR_REQUESTS_EXPLAIN_H

#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/json.h"

struct engine;
struct sweep_scope;

/* Explains the sweep, or its trial number *trial when that is not NULL. *out is a new
 * reference. ERR_NOTFOUND when there is none. */
enum err_code explain_json(const struct engine *engine,
                           const struct sweep_scope *scope,
                           const char *sweep,
                           const uint32_t *trial,
                           json_t **out,
                           struct err *err);

/* engine_wait_reason of each sweep that has one, by its id. */
json_t *waiting_json(const struct engine *engine,
                     const struct sweep_scope *scope) MUST_USE;

#endif
