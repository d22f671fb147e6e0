/* SPDX-License-Identifier: Apache-2.0 */
/* notice_send.h – sends one notification to a command or a URL. Blocking. */
#ifndef COORDINATOR_NOTIFY_NOTICE_SEND_H
#define COORDINATOR_NOTIFY_NOTICE_SEND_H

#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/strbuf.h"

struct notice;

/* The command gets the notice's JSON as its input, each member of it as WINNOW_NAME,
 * and the home as WINNOW_HOME; the URL gets the JSON as a POST. ERR_INVALID: another
 * try would come to the same. */
enum err_code notice_send(const struct notice *notice,
                          const char *home,
                          int64_t limit_ms,
                          struct err *err) MUST_USE;

/* Expands $NAME and ${NAME} from the environment of this process. */
enum err_code
notice_expand_url(const char *text, struct strbuf *out, struct err *err) MUST_USE;

/* Where it goes, for people: of a URL only scheme and host, because the rest of a
 * webhook's is a secret; mem_free. */
char *notice_target(const char *command, const char *url) MUST_USE;

#endif
