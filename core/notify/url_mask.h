/* SPDX-License-Identifier: Apache-2.0 */
/* url_mask.h – hides the URLs of webhooks: whoever knows one can post to it. */
#ifndef CORE_NOTIFY_URL_MASK_H
#define CORE_NOTIFY_URL_MASK_H

#include "base/compiler.h"
#include "base/str.h"

/* The length of "http://" or "https://" at the start of the text, or 0. */
size_t url_scheme_len(struct str text);

/* Only the scheme and host, or the variable that the URL begins with; mem_free. */
char *url_origin(const char *url) MUST_USE;

/* A sweep file with three stars for each URL in `notify`, and in comments that
 * mention a URL or hook. It is still a valid file; mem_free. */
char *url_mask_sweep_text(const char *text) MUST_USE;

#endif
