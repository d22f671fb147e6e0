/* SPDX-License-Identifier: Apache-2.0 */
/* join.c – see joining.h. Owns the order in which addresses are tried. Knows the
 * request `join` of coordinator/peers/join_requests.h. Does not know what an agent
 * does. */
#include "agent/join/join.h"

#include <string.h>
#include <time.h>
#include <unistd.h>

#include "agent/batch/task.h"
#include "agent/identity.h"
#include "base/json.h"
#include "base/json_reader.h"
#include "base/mem.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "base/sys/log.h"
#include "coordinator/client/access.h"
#include "coordinator/client/client.h"
#include "proto/join_token.h"

/* Each address has so long to answer; a thousand agents may join at once. Where nobody
 * is, the transport says so earlier. */
#define ANSWER_MS 30000
/* Between two rounds through the addresses. */
#define AGAIN_S          3
#define ERRORS_BYTES_MAX ((size_t)64 * 1024)

static char *access_path(const char *work_dir)
{
    return fsx_path_join(work_dir, JOINED_FILE);
}

/* ---- asking ---- */

struct attempt {
    const struct joining *joining;
    struct join_token token;
    struct keys_agent guest; /* the token's own pair */
    struct joined *out;
    bool told;  /* what is wrong with each address */
    bool final; /* the coordinator itself has refused */
};

static enum err_code
ask_join(struct client *client, struct keys_agent *keys, struct err *err)
{
    AUTO_JSON json_t *args = json_object();
    AUTO_JSON json_t *answer = NULL;
    AUTO_FREE char *name = task_agent_name();
    json_put_str(args, "public", keys->public_key);
    json_put_str(args, "name", name);
    json_put_i64(args, "time_ms", clock_wall().ms);
    enum err_code code = client_request(client, "join", args, &answer, err);
    const char *given = json_text(answer, "name");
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
                                    .keys = &attempt->guest,
                                    .timeout_ms = ANSWER_MS };
    enum err_code code = client_open(&config, &client, err);
    if (code == ERR_OK) {
        code = ask_join(client, &attempt->out->keys, err);
        attempt->final = code != ERR_OK && code != ERR_CLOSED && code != ERR_TIMEOUT;
    }
    client_close(client);
    if (code == ERR_OK) {
        attempt->out->endpoint = mem_strdup(endpoint);
    }
    return code;
}

/* The i-th address to try; owned; NULL behind the last. */
static char *place(const struct attempt *attempt, size_t i)
{
    const char *given = attempt->joining->connect;
    if (given != NULL) {
        return i == 0 ? mem_strdup(given) : NULL;
    }
    return join_token_endpoint(&attempt->token, i);
}

static void say_each(warn_fn *warn, struct str lines)
{
    struct str line;
    while (str_split_next(&lines, '\n', &line)) {
        warn("%.*s", STR_ARG(line));
    }
}

/* Tries each address once, and says what is wrong with them if none leads there. *hope:
 * some may answer later. The error is that of the last address, or the coordinator's
 * own.
 */
static enum err_code join_anywhere(struct attempt *attempt, bool *hope, struct err *err)
{
    AUTO_STRBUF struct strbuf trouble = STRBUF_INIT(ERRORS_BYTES_MAX);
    enum err_code code = err_set(err, ERR_INVALID, "the token names no address");
    *hope = false;
    for (size_t i = 0;; i++) {
        AUTO_FREE char *endpoint = place(attempt, i);
        if (endpoint == NULL) {
            if (!attempt->told) {
                say_each(attempt->joining->warn, strbuf_str(&trouble));
            }
            return code;
        }
        *err = (struct err){ 0 };
        code = join_at(attempt, endpoint, err);
        if (code == ERR_OK || attempt->final) {
            return code;
        }
        strbuf_addf(&trouble, "%s%s", trouble.len > 0 ? "\n" : "", err->msg);
        *hope = *hope || code == ERR_CLOSED || code == ERR_TIMEOUT;
    }
}

static enum err_code join_at_last(struct attempt *attempt, struct err *err)
{
    struct mono began = clock_mono();
    int64_t try_ms = attempt->joining->try_ms;
    for (;;) {
        bool hope = false;
        enum err_code code = join_anywhere(attempt, &hope, err);
        if (code == ERR_OK || attempt->final) {
            return code;
        }
        if (!hope) {
            return err_set(err, code, "no coordinator lets this agent join");
        }
        if (try_ms > 0 && mono_diff_ms(clock_mono(), began) >= try_ms) {
            return err_set(err, ERR_TIMEOUT, "no coordinator answered in time");
        }
        if (!attempt->told) {
            attempt->joining->warn(
                "trying on; --connect tcp://HOST:PORT names another address");
        }
        attempt->told = true;
        nanosleep(&(struct timespec){ .tv_sec = AGAIN_S }, NULL);
    }
}

/* ---- the key in the work-dir ---- */

/* Whether the kept key opens the door there. */
static enum err_code try_key(const struct keys_agent *keys, const char *endpoint)
{
    struct client *client = NULL;
    struct err err = { 0 };
    struct client_config config = { .endpoint = endpoint,
                                    .keys = keys,
                                    .timeout_ms = ANSWER_MS };
    enum err_code code = client_open(&config, &client, &err);
    client_close(client);
    return code;
}

/* The address that the key goes with, first the one that it had; owned. If nobody
 * answers that one is right: the coordinator may be away. NULL: the key is to be
 * admitted again. */
static char *find_place(const struct attempt *attempt, const char *before)
{
    const struct keys_agent *keys = &attempt->out->keys;
    const char *first =
        attempt->joining->connect != NULL ? attempt->joining->connect : before;
    enum err_code code = try_key(keys, first);
    bool denied = code == ERR_DENIED;
    for (size_t i = 0; code != ERR_OK; i++) {
        AUTO_FREE char *endpoint = place(attempt, i);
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

/* The pair that is kept is used again, also where it is to be admitted again. */
static bool find_kept(const struct attempt *attempt)
{
    struct joined *out = attempt->out;
    struct access access;
    AUTO_FREE char *path = access_path(out->work_dir);
    if (!access_read(path, &access)) {
        return false;
    }
    if (keys_load_agent(path, &out->keys, NULL) == ERR_OK
        && strcmp(out->keys.coordinator_key, attempt->token.coordinator_key) == 0) {
        out->endpoint = find_place(attempt, access.endpoint);
    } else {
        keys_wipe_agent(&out->keys);
    }
    access_fini(&access);
    return out->endpoint != NULL;
}

static enum err_code keep(const struct joined *joined, struct err *err)
{
    AUTO_FREE char *path = access_path(joined->work_dir);
    return access_save(path, joined->endpoint, &joined->keys, err);
}

void joined_keep(const struct joined *joined, warn_fn *warn)
{
    struct err err = { 0 };
    AUTO_FREE char *path =
        joined->work_dir != NULL ? access_path(joined->work_dir) : NULL;
    if (path != NULL && !fsx_exists(path) && keep(joined, &err) != ERR_OK) {
        warn("%s; after a restart this agent needs a new token", err.msg);
    }
}

enum err_code
joining_run(const struct joining *joining, struct joined *out, struct err *err)
{
    struct attempt attempt = { .joining = joining, .out = out };
    *out = (struct joined){ .lock_fd = 0 };
    enum err_code code =
        join_token_parse(str_trim(str_from(joining->token)), &attempt.token, err);
    if (code == ERR_OK) {
        code = identity_lock(joining->work_dir, &out->work_dir, &out->lock_fd, err);
    }
    if (code != ERR_OK) {
        return code;
    }
    if (find_kept(&attempt)) {
        return keep(out, err);
    }
    join_token_keys(&attempt.token, &attempt.guest);
    if (out->keys.public_key[0] == '\0') {
        code = keys_make_agent(attempt.token.coordinator_key, &out->keys, err);
    }
    code = code == ERR_OK ? join_at_last(&attempt, err) : code;
    keys_wipe_agent(&attempt.guest);
    return code == ERR_OK ? keep(out, err) : code;
}

void joined_fini(struct joined *joined)
{
    keys_wipe_agent(&joined->keys);
    mem_free(joined->work_dir);
    mem_free(joined->endpoint);
}
