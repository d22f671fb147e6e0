/* SPDX-License-Identifier: Apache-2.0 */
/* join.c – tries the token's addresses in turn and sends the `join` request
 * (coordinator/peers/join_requests.c). */
#include "client/join/join.h"

#include <time.h>
#include <unistd.h>

#include "agent/batch/batch.h"
#include "agent/identity.h"
#include "base/json.h"
#include "base/json_reader.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "client/connection/client.h"
#include "client/connection/connection.h"
#include "proto/invites.h"

/* Timeout per address; a thousand agents may join concurrently. A refused connection
 * fails sooner. */
#define RESPONSE_MS 30000
/* Between two rounds through the addresses. */
#define RETRY_S          3
#define ERRORS_BYTES_MAX ((size_t)64 * 1024)
/* In the work-dir: the public key of the token that was last accepted. */
#define TOKEN_FILE "joined-with"

static char *access_path(const char *work_dir)
{
    return fsx_path_join(work_dir, JOINED_FILE);
}

/* ---- asking ---- */

struct attempt {
    const struct join_config *config;
    struct join_token token;
    struct keys_agent token_keys; /* the token's own pair */
    struct joined *out;
    bool warned; /* the errors of the addresses were reported */
    bool final;  /* the coordinator itself has refused */
};

static enum err_code
request_join(struct client *client, struct keys_agent *keys, struct err *err)
{
    AUTO_JSON json_t *args = json_object();
    AUTO_JSON json_t *response = NULL;
    AUTO_FREE char *name =
        keys->name[0] != '\0' ? mem_strdup(keys->name) : task_agent_name();
    json_put_str(args, "public", keys->public_key);
    json_put_str(args, "name", name);
    json_put_i64(args, "time_ms", clock_wall().ms);
    enum err_code code = client_request(client, "join", args, &response, err);
    const char *given = json_text(response, "name");
    if (code == ERR_OK && keys_name_check(given, err) == ERR_OK) {
        memcpy(keys->name, given, strlen(given) + 1);
    }
    return code != ERR_OK ? code : err->code;
}

/* Joins at one address. */
static enum err_code
join_at(struct attempt *attempt, const char *endpoint, struct err *err)
{
    struct client *client = NULL;
    struct client_config config = { .endpoint = endpoint,
                                    .keys = &attempt->token_keys,
                                    .timeout_ms = RESPONSE_MS,
                                    .accepts_any_version = true };
    enum err_code code = client_open(&config, &client, err);
    if (code == ERR_OK) {
        code = request_join(client, &attempt->out->keys, err);
        attempt->final = code != ERR_OK && code != ERR_CLOSED && code != ERR_TIMEOUT;
    }
    client_close(client);
    if (code == ERR_OK) {
        attempt->out->endpoint = mem_strdup(endpoint);
    }
    return code;
}

/* The i-th address to try; owned. NULL past the last. */
static char *endpoint_at(const struct attempt *attempt, size_t i)
{
    const char *given = attempt->config->connect;
    if (given != NULL) {
        return i == 0 ? mem_strdup(given) : NULL;
    }
    return join_token_endpoint(&attempt->token, i);
}

static void warn_lines(warn_fn *warn, struct str lines)
{
    struct str line;
    while (str_split_next(&lines, '\n', &line)) {
        warn("%.*s", STR_ARG(line));
    }
}

/* Tries each address once, and reports their errors if all fail. *retryable: one may
 * respond later. The error is that of the last address, or the coordinator's
 * rejection. */
static enum err_code
join_anywhere(struct attempt *attempt, bool *retryable, struct err *err)
{
    AUTO_STRBUF struct strbuf errors = STRBUF_INIT(ERRORS_BYTES_MAX);
    enum err_code code = err_set(err, ERR_INVALID, "the token contains no address");
    *retryable = false;
    for (size_t i = 0;; i++) {
        AUTO_FREE char *endpoint = endpoint_at(attempt, i);
        if (endpoint == NULL) {
            if (!attempt->warned) {
                warn_lines(attempt->config->warn, strbuf_str(&errors));
            }
            return code;
        }
        *err = (struct err){};
        code = join_at(attempt, endpoint, err);
        if (code == ERR_OK || attempt->final) {
            return code;
        }
        strbuf_addf(&errors, "%s%s", errors.len > 0 ? "\n" : "", err->msg);
        *retryable = *retryable || code == ERR_CLOSED || code == ERR_TIMEOUT;
    }
}

static enum err_code join_with_retries(struct attempt *attempt, struct err *err)
{
    struct mono began = clock_mono();
    int64_t try_ms = attempt->config->try_ms;
    for (;;) {
        bool retryable = false;
        enum err_code code = join_anywhere(attempt, &retryable, err);
        if (code == ERR_OK || attempt->final) {
            return code;
        }
        if (!retryable) {
            return err_set(err, code,
                           "cannot join: no address in the token accepted this agent");
        }
        if (try_ms > 0 && mono_diff_ms(clock_mono(), began) >= try_ms) {
            return err_set(err, ERR_TIMEOUT,
                           "cannot join: timed out waiting for the coordinator");
        }
        if (!attempt->warned) {
            attempt->config->warn(
                "retrying; to use another address, pass --connect tcp://HOST:PORT");
        }
        attempt->warned = true;
        nanosleep(&(struct timespec){ .tv_sec = RETRY_S }, NULL);
    }
}

/* ---- the key in the work-dir ---- */

/* Whether the coordinator at the endpoint accepts the saved key. */
static enum err_code try_key(const struct keys_agent *keys, const char *endpoint)
{
    struct client *client = NULL;
    struct err err = {};
    struct client_config config = { .endpoint = endpoint,
                                    .keys = keys,
                                    .timeout_ms = RESPONSE_MS,
                                    .accepts_any_version = true };
    enum err_code code = client_open(&config, &client, &err);
    client_close(client);
    return code;
}

/* The address that accepts the key (owned), trying the saved one first. If none
 * responds, the saved one: the coordinator may be down. NULL: the key must be admitted
 * again. */
static char *find_endpoint(const struct attempt *attempt, const char *before)
{
    const struct keys_agent *keys = &attempt->out->keys;
    const char *first =
        attempt->config->connect != NULL ? attempt->config->connect : before;
    enum err_code code = try_key(keys, first);
    bool denied = code == ERR_DENIED;
    for (size_t i = 0; code != ERR_OK; i++) {
        AUTO_FREE char *endpoint = endpoint_at(attempt, i);
        if (endpoint == NULL) {
            return denied ? NULL : mem_strdup(first);
        }
        if (strcmp(endpoint, first) != 0) {
            code = try_key(keys, endpoint);
            denied = denied || code == ERR_DENIED;
        }
        if (code == ERR_OK) {
            return mem_take(&endpoint);
        }
    }
    return mem_strdup(first);
}

/* The saved key pair is reused, even if it must be admitted again. */
static bool load_saved_key(const struct attempt *attempt)
{
    struct joined *out = attempt->out;
    struct access access;
    AUTO_FREE char *path = access_path(out->work_dir);
    if (!access_read(path, &access)) {
        return false;
    }
    if (keys_load_agent(path, &out->keys, NULL) == ERR_OK
        && strcmp(out->keys.coordinator_key, attempt->token.coordinator_key) == 0) {
        out->endpoint = find_endpoint(attempt, access.endpoint);
    } else {
        keys_wipe_agent(&out->keys);
    }
    access_fini(&access);
    return out->endpoint != NULL;
}

/* A token determines whose sweeps its agents run, and only the coordinator can check
 * that a new one agrees with the saved key. */
static enum err_code
check_token(struct attempt *attempt, const char *token_path, struct err *err)
{
    AUTO_STRBUF struct strbuf last = STRBUF_INIT((size_t)KEYS_TEXT_SIZE * 2);
    bool is_recorded = fsx_read_file(token_path, &last, NULL) == ERR_OK;
    if (is_recorded
        && strcmp(strbuf_cstr(&last), attempt->token_keys.public_key) == 0) {
        return ERR_OK;
    }
    AUTO_FREE char *endpoint = mem_take(&attempt->out->endpoint);
    struct join_config config = *attempt->config;
    struct attempt there = *attempt;
    config.connect = endpoint;
    there.config = &config;
    enum err_code code = join_with_retries(&there, err);
    keys_wipe_agent(&there.token_keys);
    if (code != ERR_DENIED || there.final || is_recorded) {
        return code;
    }
    /* Older versions kept no record, so this may be the token that it joined with. */
    config.warn("ignoring the token: this agent keeps its saved key, and runs the same "
                "users' sweeps as before");
    attempt->out->endpoint = mem_take(&endpoint);
    *err = (struct err){};
    return ERR_OK;
}

static enum err_code save_key(const struct joined *joined, struct err *err)
{
    AUTO_FREE char *path = access_path(joined->work_dir);
    return access_save(path, joined->endpoint, &joined->keys, err);
}

void joined_save(const struct joined *joined, warn_fn *warn)
{
    struct err err = {};
    AUTO_FREE char *path =
        joined->work_dir != NULL ? access_path(joined->work_dir) : NULL;
    if (path != NULL && !fsx_exists(path) && save_key(joined, &err) != ERR_OK) {
        warn("%s; after a restart this agent needs a new token", err.msg);
    }
}

enum err_code
join_run(const struct join_config *config, struct joined *out, struct err *err)
{
    struct attempt attempt = { .config = config, .out = out };
    *out = (struct joined){ .lock_fd = 0 };
    enum err_code code =
        join_token_parse(str_trim(str_from(config->token)), &attempt.token, err);
    if (code == ERR_OK) {
        code = identity_lock(config->work_dir, &out->work_dir, &out->lock_fd, err);
    }
    if (code != ERR_OK) {
        return code;
    }
    AUTO_FREE char *token_path = fsx_path_join(out->work_dir, TOKEN_FILE);
    join_token_keys(&attempt.token, &attempt.token_keys);
    if (load_saved_key(&attempt)) {
        code = check_token(&attempt, token_path, err);
    } else {
        if (out->keys.public_key[0] == '\0') {
            code = keys_make_agent(attempt.token.coordinator_key, &out->keys, err);
        }
        code = code == ERR_OK ? join_with_retries(&attempt, err) : code;
    }
    code = code == ERR_OK ? save_key(out, err) : code;
    if (code == ERR_OK) {
        const char *id = attempt.token_keys.public_key;
        code = fsx_write_atomic(token_path, id, strlen(id), 0600, err);
    }
    keys_wipe_agent(&attempt.token_keys);
    return code;
}

void joined_fini(struct joined *joined)
{
    keys_wipe_agent(&joined->keys);
    mem_free(joined->work_dir);
    mem_free(joined->endpoint);
}
