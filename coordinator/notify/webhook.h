/* SPDX-License-Identifier: Apache-2.0 */
/* webhook.h – posts JSON to a URL. Blocking. */
#ifndef COORDINATOR_NOTIFY_WEBHOOK_H
#define COORDINATOR_NOTIFY_WEBHOOK_H

#include <stdint.h>

#include "base/err.h"

/* Only http and https, also after redirects; the response body is discarded.
 * `extra_headers` is NULL or ends in NULL. ERR_INVALID: a retry would fail in the same
 * way. */
enum err_code webhook_post(const char *url,
                           const char *json,
                           const char *const *extra_headers,
                           int64_t limit_ms,
                           struct err *err) MUST_USE;

#endif
