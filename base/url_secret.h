/* SPDX-License-Identifier: Apache-2.0 */
/* url_secret.h – removes credentials from URLs. */
#ifndef BASE_URL_SECRET_H
#define BASE_URL_SECRET_H

#include "base/compiler.h"
#include "base/str.h"
#include "base/strbuf.h"

/* Appends the text without the credentials of its URLs. An ssh user name stays;
 * otherwise everything before '@' is removed, because tokens are also passed as user
 * names. */
void url_hide_secrets(struct str text, struct strbuf *out);

/* The same for one URL; mem_free. */
char *url_without_secret(const char *url) MUST_USE;

#endif
