/* SPDX-License-Identifier: Apache-2.0 */
/* webhooks.h – the stored webhooks of a home, as the coordinator reads them to deliver
 * changes of the registry. The audit log is their queue. */
#ifndef STORE_WEBHOOKS_H
#define STORE_WEBHOOKS_H

#include "store/store.h"

/* A secret is this prefix and the key in base64, as Standard Webhooks specifies. */
#define WEBHOOK_SECRET_PREFIX "whsec_"
#define WEBHOOK_KEY_BYTES     32

/* An array of the ids of all webhooks. */
enum err_code
store_webhook_ids(struct store_reader *reader, json_t **out, struct err *err);

/* {"name", "url", "secret", "entry"?}, with the first undelivered entry after `*after`.
 * If there is none, `*after` moves to the end of the log. ERR_NOTFOUND: the webhook was
 * removed. */
enum err_code store_webhook_next(struct store_reader *reader,
                                 int64_t id,
                                 int64_t *after,
                                 json_t **out,
                                 struct err *err);

#endif
