/* SPDX-License-Identifier: Apache-2.0 */
/* auth.c – checks the token of a request, or else applies the rules of http/access.h to
 * its headers, and logs rejected requests. */
#include "coordinator/http/auth.h"

#include <inttypes.h>
#include <string.h>

#include "base/mem.h"
#include "base/sys/clock.h"
#include "base/sys/log.h"
#include "base/sys/socket_owner.h"
#include "coordinator/coordinator_internal.h"
#include "coordinator/http/http_thread_internal.h"
#include "coordinator/http/page.h"
#include "http/args.h"

/* Between two lines about refusals for the same reason; a page may ask a thousand times
 * a second. */
#define LOG_AGAIN_MS 60000

static void log_refusal(struct http_thread *http,
                        const struct http_request *request,
                        enum access_verdict verdict)
{
    char path[128];
    struct mono now = clock_mono();
    struct mono last = http->refused[verdict].logged_at;
    if (last.ns != 0 && mono_diff_ms(now, last) < LOG_AGAIN_MS) {
        http->refused[verdict].unsaid++;
        return;
    }
    COORDINATOR_LOG(http->coordinator, LOG_LEVEL_WARN, "http_refused",
                    "reason=%s method=%s path=%s more_since_last=%" PRIu64,
                    access_name(verdict), http_request_method(request),
                    log_quote(str_from(http_request_path(request)), path, sizeof path),
                    http->refused[verdict].unsaid);
    http->refused[verdict].logged_at = now;
    http->refused[verdict].unsaid = 0;
}

static bool is_owner(struct http_request *request)
{
    uid_t uid = 0;
    return http_request_owner(request, &uid) == ERR_OK && socket_owner_is_trusted(uid);
}

static bool
admit_owner(struct http_thread *http, struct http_request *request, bool takes_file)
{
    struct access_head head = access_head_of(request, takes_file);
    enum access_verdict verdict = access_check(&head, is_owner(request));
    if (verdict == ACCESS_GIVEN) {
        return true;
    }
    log_refusal(http, request, verdict);
    http_thread_answer_err(http, http_request_id(request),
                           verdict == ACCESS_NOT_JSON ? ERR_INVALID : ERR_DENIED,
                           access_reason(verdict));
    return false;
}

static bool
admit_token(struct http_thread *http, struct http_request *request, const char *token)
{
    static const struct http_header ask = { "WWW-Authenticate", "Bearer" };
    static const char text[] =
        "{\"error_code\": \"UNAUTHENTICATED\", \"message\": \"the server requires "
        "authentication: send its token as 'Authorization: Bearer TOKEN' "
        "(MLFLOW_TRACKING_TOKEN)\"}";
    if ((token != NULL && http_token_eq(http->token, token))
        || strcmp(http_request_path(request), "/health") == 0
        || page_is_asked(request)) {
        return true;
    }
    struct http_answer answer = { .status = 401,
                                  .body = mem_strdup(text),
                                  .body_len = sizeof text - 1,
                                  .headers = &ask,
                                  .headers_len = 1 };
    http_answer(http->server, http_request_id(request), &answer);
    return false;
}

bool auth_check(struct http_thread *http, struct http_request *request, bool takes_file)
{
    if (http->token == NULL) {
        return admit_owner(http, request, takes_file);
    }
    AUTO_FREE char *token = http_token(request);
    return admit_token(http, request, token);
}

struct principal auth_principal(struct http_thread *http, struct http_request *request)
{
    UNUSED(request);
    return http->token != NULL ? principal_make(PRINCIPAL_KEY, NULL)
                               : http->coordinator->owner;
}
