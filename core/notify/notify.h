/* SPDX-License-Identifier: Apache-2.0 */
/* notify.h – formats notifications. Pure. */
#ifndef CORE_NOTIFY_NOTIFY_H
#define CORE_NOTIFY_NOTIFY_H

#include "base/base.h"
#include "base/json.h"

/* ---- chat.c: adapts a notification to the chat service that a URL belongs to. */

/* Whether the payload for this URL is only the text, instead of JSON. */
bool chat_takes_plain_text(const char *url);

/* The body to post; mem_free. The notification's `text` may quote a trial, so nothing
 * in it will mention anybody or become a link. Other fields stay as they are. */
char *chat_payload(const char *url, const json_t *notification) MUST_USE;

/* ---- url_mask.c: masks webhook URLs, since anyone who has one can post to it. */

/* The length of "http://" or "https://" at the start of the text, or 0. */
size_t url_scheme_len(struct str text);

/* Only the scheme and host, or the variable that the URL begins with; mem_free. */
char *url_origin(const char *url) MUST_USE;

/* A sweep file with three stars for each URL in `notify`, and in comments that
 * mention a URL or hook. It is still a valid file; mem_free. */
char *url_mask_sweep_text(const char *text) MUST_USE;

#endif
