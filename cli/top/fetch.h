/* SPDX-License-Identifier: Apache-2.0 */
/* fetch.h – fetches the data for `winnow top` and carries out the user's actions.
 * Calls may block on a coordinator; make one at a time, from any thread. */
#ifndef CLI_TOP_FETCH_H
#define CLI_TOP_FETCH_H

#include "base/compiler.h"
#include "base/err.h"
#include "cli/top/update.h"
#include "client/connection/where.h"

struct top_fetch;

/* `where` is borrowed. Errors are those of look_open. */
enum err_code top_fetch_open(const struct where *where,
                             struct top_fetch **out,
                             struct err *err) MUST_USE;
/* NULL is fine. */
void top_fetch_close(struct top_fetch *fetch);

/* Fetches whatever may have changed since the last call. */
void top_fetch(struct top_fetch *fetch,
               const struct top_request *request,
               struct top_update *out);

#endif
