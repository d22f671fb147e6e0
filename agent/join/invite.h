/* SPDX-License-Identifier: Apache-2.0 */
/* invite.h – creates a join token and the command that starts an agent with it. */
#ifndef AGENT_JOIN_INVITE_H
#define AGENT_JOIN_INVITE_H

#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/strbuf.h"
#include "base/warn.h"

struct invite_request {
    const char *home;     /* of the coordinator, which has a key */
    const char *endpoint; /* where it listens */
    const char *address;  /* as in proto/addresses.h */
    int64_t for_ms;       /* 0: an hour */
    uint32_t uses;        /* 0: 100 */
    warn_fn *warn;
};

/* Records the invite, appends "winnow agent --join TOKEN" and reports its limits
 * through `warn`. */
enum err_code invite_print(const struct invite_request *request,
                           struct strbuf *out,
                           struct err *err) MUST_USE;

#endif
