/* SPDX-License-Identifier: Apache-2.0 */
/* signed_post.h – posts an entry of the audit log to a webhook, signed as the Standard
 * Webhooks specification describes. Blocking. */
#ifndef COORDINATOR_WEBHOOKS_SIGNED_POST_H
#define COORDINATOR_WEBHOOKS_SIGNED_POST_H

#include "base/base.h"
#include "base/json.h"

/* `delivery` is a result of store_webhook_next that has an entry. `retry_after_ms`: see
 * webhook_post. */
enum err_code signed_post(const json_t *delivery,
                          int64_t limit_ms,
                          int64_t *retry_after_ms,
                          struct err *err) MUST_USE;

#endif
