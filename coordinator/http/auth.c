/* SPDX-License-Identifier: Apache-2.0 */
/* auth.c – refuses requests without valid credentials, and disconnects those whose
 * credentials are revoked or expire.
 *
 * Frequent wrong secrets get their response at the next tick. A client that retries in
 * a loop then costs one request per tick, and nobody is locked out, as they would be by
 * blocking an address that a proxy or a machine's users share. */
#include "coordinator/http/internal.h"

#include <inttypes.h>

#include "base/sys/clock.h"
#include "base/sys/log.h"
#include "coordinator/coordinator_internal.h"
#include "coordinator/http/http_thread_internal.h"
#include "http/http.h"
#include "store/access/access.h"

/* Between two log lines about refusals for the same reason. */
#define LOG_AGAIN_MS     60000
#define TICK_MS          1000
#define GUESSES_PER_TICK 20
/* Each keeps a descriptor open. */
#define POSTPONED_MAX 256

struct refusal_log {
    struct mono logged_at;
    uint64_t skipped;
};

struct postponed {
    uint64_t id;
    struct refusal refusal;
};

struct auth {
    struct http_thread *http;
    struct credentials_config config;
    struct map_str logs; /* refusal's name → struct refusal_log */
    uv_async_t changed;
    uv_timer_t tick;  /* stopped while idle */
    unsigned guesses; /* since the last tick */
    VEC(struct postponed) postponed;
    uint64_t last_id; /* of the request that was checked last; 0: none */
    struct principal last_who;
};

static struct principal verify(const struct auth *auth,
                               struct http_request *request,
                               bool takes_file,
                               struct refusal *refusal_out)
{
    const struct policy *policy = http_thread_policy(auth->http);
    return credentials_verify(&auth->config, policy, request, takes_file, refusal_out);
}

static bool is_public(const struct auth *auth, const struct http_request *request)
{
    return (strcmp(http_request_path(request), "/health") == 0
            || page_is_asked(request))
           && auth_has_credentials(auth);
}

/* ---- refusals ---- */

static void
log_refusal(struct auth *auth, const struct http_request *request, const char *reason)
{
    char path[128];
    struct mono now = clock_mono();
    struct refusal_log *log = map_str_get(&auth->logs, str_from(reason));
    if (log == NULL) {
        log = mem_alloc(sizeof *log);
        map_str_set(&auth->logs, str_from(reason), log);
    } else if (mono_diff_ms(now, log->logged_at) < LOG_AGAIN_MS) {
        log->skipped++;
        return;
    }
    COORDINATOR_LOG(auth->http->coordinator, LOG_LEVEL_WARN, "http_refused",
                    "reason=%s method=%s path=%s more_since_last=%" PRIu64, reason,
                    http_request_method(request),
                    log_quote(str_from(http_request_path(request)), path, sizeof path),
                    log->skipped);
    *log = (struct refusal_log){ .logged_at = now };
}

static void send_refusal(const struct auth *auth, uint64_t id, struct refusal refusal)
{
    /* Not Basic: browsers would store the password and send it for any site. */
    static const struct http_header challenge = { "WWW-Authenticate", "Bearer" };
    if (refusal.status != 401) {
        http_thread_answer_err(auth->http, id,
                               refusal.status == 403 ? ERR_DENIED : ERR_INVALID,
                               refusal.message);
        return;
    }
    char *body = mem_printf(
        "{\"error_code\": \"UNAUTHENTICATED\", \"message\": \"%s\"}", refusal.message);
    struct http_answer answer = { .status = refusal.status,
                                  .body = body,
                                  .body_len = strlen(body),
                                  .headers = &challenge,
                                  .headers_len = 1 };
    http_answer(auth->http->server, id, &answer);
}

/* ---- open requests ---- */

static bool is_allowed(void *ctx, struct http_request *request)
{
    const struct auth *auth = ctx;
    return is_public(auth, request)
           || auth_principal(auth->http, request).kind != PRINCIPAL_NONE;
}

static void recheck_requests(struct auth *auth)
{
    while (auth->postponed.len > 0) {
        struct postponed next = vec_pop(&auth->postponed);
        send_refusal(auth, next.id, next.refusal);
    }
    auth->last_id = 0;
    http_disconnect_unless(auth->http->server, is_allowed, auth);
}

static void on_changed(uv_async_t *async)
{
    recheck_requests(async->data);
}

static void on_tick(uv_timer_t *timer)
{
    struct auth *auth = timer->data;
    auth->guesses = auth->postponed.len > 0 ? GUESSES_PER_TICK : 0;
    recheck_requests(auth);
    if (http_server_open(auth->http->server) == 0) {
        uv_timer_stop(timer);
    }
}

static void start_ticks(struct auth *auth)
{
    if (!uv_is_active((uv_handle_t *)&auth->tick)) {
        uv_timer_start(&auth->tick, on_tick, TICK_MS, TICK_MS);
    }
}

static void
refuse(struct auth *auth, struct http_request *request, struct refusal refusal)
{
    uint64_t id = http_request_id(request);
    if (auth->http->coordinator != NULL) {
        log_refusal(auth, request, refusal.name);
    }
    if (refusal.is_guess) {
        start_ticks(auth);
        if (++auth->guesses > GUESSES_PER_TICK && auth->postponed.len < POSTPONED_MAX) {
            http_request_postpone(request);
            vec_push(&auth->postponed, ((struct postponed){ id, refusal }));
            return;
        }
    }
    send_refusal(auth, id, refusal);
}

bool auth_check(struct http_thread *http, struct http_request *request, bool takes_file)
{
    struct auth *auth = http->auth;
    struct refusal refusal = { .name = NULL };
    auth->last_id = http_request_id(request);
    auth->last_who = verify(auth, request, takes_file, &refusal);
    if (auth->last_who.token != 0) {
        start_ticks(auth); /* it may expire during a transfer */
    }
    if (auth->last_who.kind != PRINCIPAL_NONE || is_public(auth, request)) {
        return true;
    }
    refuse(auth, request, refusal);
    return false;
}

struct principal auth_principal(struct http_thread *http, struct http_request *request)
{
    const struct auth *auth = http->auth;
    struct refusal unused;
    /* auth_check has checked the body's type. */
    return auth->last_id == http_request_id(request)
               ? auth->last_who
               : verify(auth, request, true, &unused);
}

void auth_policy_changed(struct auth *auth)
{
    uv_async_send(&auth->changed);
}

/* ---- lifecycle ---- */

struct auth *auth_create(struct http_thread *http,
                         const struct http_thread_config *config)
{
    struct auth *auth = mem_alloc(sizeof *auth);
    auth->http = http;
    auth->config = (struct credentials_config){
        .token = mem_strdup(config->token),
        .user_header = mem_strdup(config->proxy.user_header),
        .groups_header = mem_strdup(config->proxy.groups_header),
        .proxy_secret = mem_strdup(config->proxy.secret),
        .owner =
            config->coordinator != NULL ? config->coordinator->owner : store_owner(),
    };
    map_str_init(&auth->logs);
    return auth;
}

bool auth_has_credentials(const struct auth *auth)
{
    return credentials_exist(&auth->config, http_thread_policy(auth->http));
}

void auth_start(struct auth *auth)
{
    int rc = uv_async_init(&auth->http->loop, &auth->changed, on_changed);
    ASSERT(rc == 0);
    auth->changed.data = auth;
    rc = uv_timer_init(&auth->http->loop, &auth->tick);
    ASSERT(rc == 0);
    auth->tick.data = auth;
}

void auth_stop(struct auth *auth)
{
    uv_close((uv_handle_t *)&auth->changed, NULL);
    uv_close((uv_handle_t *)&auth->tick, NULL);
}

void auth_destroy(struct auth *auth)
{
    mem_free(auth->config.token);
    mem_free(auth->config.user_header);
    mem_free(auth->config.groups_header);
    mem_free(auth->config.proxy_secret);
    map_str_destroy_all(&auth->logs, mem_free);
    vec_fini(&auth->postponed);
    mem_free(auth);
}
