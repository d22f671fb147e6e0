/* SPDX-License-Identifier: Apache-2.0 */
/* chat.h – adapts a notification to the chat service that a URL belongs to. */
#ifndef CORE_NOTIFY_CHAT_H
#define CORE_NOTIFY_CHAT_H

#include "base/compiler.h"
#include "base/json.h"

/* The body to post, as one line; mem_free. The notification's `text` may quote a trial,
 * so nothing in it will mention anybody or become a link. Other fields stay as they
 * are. */
char *chat_payload(const char *url, const json_t *notification) MUST_USE;

#endif
