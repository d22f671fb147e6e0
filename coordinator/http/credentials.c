/* SPDX-License-Identifier: Apache-2.0 */
/* credentials.c – verifies the credentials of an HTTP request.
 *
 * Wrong credentials never fall back to the Unix account: the owner who tries a revoked
 * token, or a proxy that runs as root, would get full access. */
#include "coordinator/http/internal.h"

#include <strings.h>

#include "base/sys/clock.h"
#include "base/sys/socket_owner.h"
#include "http/args.h"
#include "http/http.h"
#include "http/server.h"
#include "store/access/access.h"

#define PROXY_SECRET_HEADER "X-Winnow-Proxy-Secret"

static const struct refusal NO_TOKEN = {
    "no_token", 401,
    "the server requires authentication: send a token as 'Authorization: Bearer "
    "TOKEN' (MLFLOW_TRACKING_TOKEN)",
    false
};
static const struct refusal WRONG_TOKEN = {
    "wrong_token", 401,
    "the token is wrong, expired or revoked: check MLFLOW_TRACKING_TOKEN, "
    "MLFLOW_TRACKING_PASSWORD and ~/.mlflow/credentials, or ask an admin for a new one",
    true
};
static const struct refusal WRONG_NAME = {
    "wrong_name", 401,
    "the user name belongs to someone other than the token's holder: correct "
    "MLFLOW_TRACKING_USERNAME, or send only MLFLOW_TRACKING_TOKEN",
    false
};
static const struct refusal WRONG_SECRET = { "wrong_proxy_secret", 401,
                                             "the header " PROXY_SECRET_HEADER
                                             " does not match --http-proxy-secret-file",
                                             true };
static const struct refusal UNKNOWN_USER = {
    "unknown_user", 403,
    "the user that the proxy reports is not a user of this coordinator: ask an admin "
    "to run winnow users add",
    false
};

static struct principal refuse(struct refusal refusal, struct refusal *out)
{
    *out = refusal;
    return (struct principal){ .kind = PRINCIPAL_NONE };
}

static struct principal refuse_head(enum access_verdict verdict, struct refusal *out)
{
    struct refusal refusal = { .name = access_name(verdict),
                               .status = verdict == ACCESS_NOT_JSON ? 400 : 403,
                               .message = access_reason(verdict) };
    return refuse(refusal, out);
}

bool credentials_exist(const struct credentials_config *config,
                       const struct policy *policy)
{
    return config->token != NULL || config->user_header != NULL
           || policy_has_users(policy) || policy_has_tokens(policy);
}

/* Basic requires some user name, so one that belongs to nobody is ignored. */
static struct principal check_name(struct principal who,
                                   const struct policy *policy,
                                   struct http_request *request,
                                   struct refusal *out)
{
    AUTO_FREE char *name = http_user(request);
    bool is_foreign = name != NULL && strcasecmp(name, who.name) != 0
                      && policy_user(policy, name, NULL).kind != PRINCIPAL_NONE;
    return is_foreign ? refuse(WRONG_NAME, out) : who;
}

static struct principal verify_proxy(const struct credentials_config *config,
                                     const struct policy *policy,
                                     struct http_request *request,
                                     bool takes_file,
                                     struct refusal *out)
{
    if (!http_token_eq(config->proxy_secret,
                       http_request_header(request, PROXY_SECRET_HEADER))) {
        return refuse(WRONG_SECRET, out);
    }
    const char *user = http_request_only_header(request, config->user_header);
    if (user == NULL || user[0] == '\0') {
        return refuse(NO_TOKEN, out);
    }
    struct access_head head = access_head_of(request, takes_file);
    enum access_verdict verdict = access_check_proxied(&head);
    if (verdict != ACCESS_GIVEN) {
        return refuse_head(verdict, out);
    }
    const char *groups = config->groups_header != NULL
                             ? http_request_only_header(request, config->groups_header)
                             : NULL;
    struct principal who = policy_user(policy, user, groups);
    return who.kind != PRINCIPAL_NONE ? who : refuse(UNKNOWN_USER, out);
}

/* The account of such a connection is the proxy's, not the client's. */
static bool is_forwarded(struct http_request *request)
{
    static const char *const headers[] = {
        "Forwarded",        "Via",
        "X-Forwarded-For",  "X-Forwarded-Host",
        "X-Forwarded-User", "X-Forwarded-Proto",
        "X-Real-IP",        PROXY_SECRET_HEADER,
    };
    for (size_t i = 0; i < ARRAY_LEN(headers); i++) {
        if (http_request_header(request, headers[i]) != NULL) {
            return true;
        }
    }
    return false;
}

static struct principal verify_account(const struct credentials_config *config,
                                       const struct policy *policy,
                                       struct http_request *request,
                                       bool takes_file,
                                       struct refusal *out)
{
    uid_t uid = 0;
    struct principal who = { .kind = PRINCIPAL_NONE };
    bool is_shared = credentials_exist(config, policy);
    if (!(is_shared && is_forwarded(request))
        && http_request_owner(request, &uid) == ERR_OK) {
        who =
            socket_owner_is_trusted(uid) ? config->owner : policy_account(policy, uid);
    }
    struct access_head head = access_head_of(request, takes_file);
    enum access_verdict verdict = access_check(&head, who.kind != PRINCIPAL_NONE);
    if (is_shared && (verdict == ACCESS_OTHER_USER || verdict == ACCESS_FOREIGN_NAME)) {
        return refuse(NO_TOKEN, out); /* 401 makes the web page prompt for a token */
    }
    return verdict == ACCESS_GIVEN ? who : refuse_head(verdict, out);
}

struct principal credentials_verify(const struct credentials_config *config,
                                    const struct policy *policy,
                                    struct http_request *request,
                                    bool takes_file,
                                    struct refusal *refusal_out)
{
    AUTO_FREE char *token = http_token(request);
    if (token != NULL && config->token != NULL && http_token_eq(config->token, token)) {
        return check_name(principal_make(PRINCIPAL_KEY, NULL), policy, request,
                          refusal_out);
    }
    if (str_starts(str_from(token), STR_LIT(TOKEN_PREFIX))) {
        struct principal who = token_principal(policy, token, clock_wall().ms);
        return who.kind != PRINCIPAL_NONE
                   ? check_name(who, policy, request, refusal_out)
                   : refuse(WRONG_TOKEN, refusal_out);
    }
    /* Proxies pass on the credentials of their own login, which are not tokens. */
    if (config->user_header != NULL
        && http_request_header(request, PROXY_SECRET_HEADER) != NULL) {
        return verify_proxy(config, policy, request, takes_file, refusal_out);
    }
    /* A single user's clients may send credentials that are meant for another server.
     */
    bool has_header =
        token != NULL || http_request_header(request, "Authorization") != NULL;
    bool trusts_accounts = config->token == NULL && config->user_header == NULL;
    if (!trusts_accounts || (has_header && policy_has_users(policy))) {
        return refuse(token != NULL ? WRONG_TOKEN : NO_TOKEN, refusal_out);
    }
    return verify_account(config, policy, request, takes_file, refusal_out);
}
