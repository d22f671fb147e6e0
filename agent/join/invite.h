/* SPDX-License-Identifier: Apache-2.0 */
/* invite.h – the line that starts an agent on another machine. */
#ifndef AGENT_JOIN_INVITE_H
#define AGENT_JOIN_INVITE_H

#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/strbuf.h"
#include "base/warn.h"

struct invite_wish {
    const char *home;     /* of the coordinator, which has a key */
    const char *endpoint; /* where it listens */
    const char *address;  /* as in places.h */
    int64_t for_ms;       /* 0: an hour */
    uint32_t uses;        /* 0: 100 */
    warn_fn *warn;
};

/* Lets agents join the home from now on. Appends "winnow agent --join TOKEN" and says
 * on stderr how long it serves. */
enum err_code invite_print(const struct invite_wish *wish,
                           struct strbuf *out,
                           struct err *err) MUST_USE;

#endif
