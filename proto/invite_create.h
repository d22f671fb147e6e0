/* SPDX-License-Identifier: Apache-2.0 */
/* invite_create.h – creates a join token and the command that starts an agent with it.
 */
#ifndef PROTO_INVITE_CREATE_H
#define PROTO_INVITE_CREATE_H

#include "base/base.h"

struct invite_request {
    const char *home;     /* of the coordinator, which has a key */
    const char *endpoint; /* where it listens */
    const char *address;  /* as in proto/addresses.h */
    int64_t for_ms;       /* 0: an hour */
    uint32_t uses;        /* 0: 100 */
    const char *user;     /* whose sweeps its agents run; NULL: everybody's */
};

/* Records the invite. Appends the line "winnow agent --join TOKEN" to `out`, and the
 * token's limits to `note`. */
enum err_code invite_create(const struct invite_request *request,
                            struct strbuf *out,
                            struct strbuf *note,
                            struct err *err) MUST_USE;

#endif
