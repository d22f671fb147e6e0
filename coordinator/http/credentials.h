/* SPDX-License-Identifier: Apache-2.0 */
/* credentials.h – identifies the sender of an HTTP request by a token, a trusted
 * proxy's headers, or the Unix account of a local connection, in that order. */
#ifndef COORDINATOR_HTTP_CREDENTIALS_H
#define COORDINATOR_HTTP_CREDENTIALS_H

#include <stdbool.h>

#include "core/access/policy.h"

struct http_request;

/* What the coordinator accepts besides the policy's tokens. NULL: not configured. */
struct credentials_config {
    char *token; /* of --http-token-file */
    char *user_header, *groups_header, *proxy_secret;
    struct principal owner;
};

/* Static. */
struct refusal {
    const char *name; /* for the log */
    unsigned status;
    const char *message;
    bool is_guess; /* the client sent a wrong secret */
};

/* Whether clients other than the home's owner can authenticate. */
bool credentials_exist(const struct credentials_config *config,
                       const struct policy *policy);

/* PRINCIPAL_NONE: *refusal_out is the reason. `takes_file`: the body may have any type.
 */
struct principal credentials_verify(const struct credentials_config *config,
                                    const struct policy *policy,
                                    struct http_request *request,
                                    bool takes_file,
                                    struct refusal *refusal_out);

#endif
