/* SPDX-License-Identifier: Apache-2.0 */
/* signed_post.h – posts an entry of the audit log to a webhook, signed as the Standard
 * Webhooks specification describes. Blocking. */
#ifndef COORDINATOR_WEBHOOKS_SIGNED_POST_H
#define COORDINATOR_WEBHOOKS_SIGNED_POST_H

#include "base/base.h"
#include "base/json.h"
#include "coordinator/notify/notify.h"

/* `delivery` is a result of store_webhook_next that has an entry. */
enum err_code
signed_post(const json_t *delivery, struct send_times *times, struct err *err);

#endif
