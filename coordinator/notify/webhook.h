/* SPDX-License-Identifier: Apache-2.0 */
/* webhook.h – a POST to a web address. Blocking; one thread at a time. */
#ifndef COORDINATOR_NOTIFY_WEBHOOK_H
#define COORDINATOR_NOTIFY_WEBHOOK_H

#include <stdint.h>

#include "base/err.h"

/* Only http and https, also behind redirects; the answer is dropped. ERR_INVALID:
 * another try would come to the same. */
enum err_code webhook_post(const char *url,
                           const char *json,
                           int64_t limit_ms,
                           struct err *err) MUST_USE;

#endif
