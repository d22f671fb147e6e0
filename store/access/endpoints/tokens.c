/* SPDX-License-Identifier: Apache-2.0 */
/* tokens.c – the endpoints for tokens. Admins manage all tokens, and users their own.
 */
#include "store/access/endpoints/request.h"

#include "base/base.h"
#include "store/access/access.h"

#define TOKEN_LIFETIME_MS_DEFAULT   (INT64_C(365) * 24 * 60 * 60 * 1000)
#define TOKEN_DESCRIPTION_BYTES_MAX 500

/* The one user whose tokens the caller may manage; NULL for all. */
static const char *managed_user(struct access_request *r)
{
    if (r->who->kind == PRINCIPAL_USER && !access_is_admin(r)) {
        return r->who->name;
    }
    access_require(r, MAY_ADMIN, (struct policy_target){ .scope = SCOPE_HOME }, NULL);
    return NULL;
}

/* One token, or all if the id is 0. */
static json_t *select_tokens(struct access_request *r, int64_t id)
{
    const char *user = managed_user(r);
    struct stmt *row = stmt_of(r->db, SQL_TOKENS, (uint64_t)id);
    bind_text(row, user);
    bind_i64(row, r->now_ms);
    return access_rows(row, "id user read_only? state expires_time created_time "
                            "created_by description");
}

/* The time at which the requested lifetime ends, or 0 for never. A token that could
 * create a longer-lived one would never really expire, so only an admin's can. */
static int64_t requested_expiry(struct access_request *r, int64_t default_ms)
{
    int64_t lifetime_ms = json_object_get(r->args, "lifetime_ms") != NULL
                              ? json_int(r->args, "lifetime_ms")
                              : default_ms;
    if (lifetime_ms < 0) {
        db_fail(r->db, ERR_INVALID, "lifetime_ms must not be negative");
    }
    int64_t end = json_flag(r->args, "never_expires")
                      ? 0
                      : num_add_sat_i64(r->now_ms, lifetime_ms);
    int64_t limit =
        access_is_admin(r)
            ? 0
            : stmt_i64(stmt_of(r->db, SQL_TOKEN_EXPIRY, (uint64_t)r->who->token), 0);
    return limit != 0 && (end == 0 || end > limit) ? limit : end;
}

void access_token_issue(struct access_request *r, int64_t user)
{
    AUTO_FREE char *secret = token_generate();
    char hash[TOKEN_HASH_SIZE];
    token_hash(secret, hash);
    if (strlen(json_text(r->args, "description")) > TOKEN_DESCRIPTION_BYTES_MAX) {
        db_fail(r->db, ERR_INVALID, "the description has more than %d bytes",
                TOKEN_DESCRIPTION_BYTES_MAX);
    }
    int64_t expires_ms = requested_expiry(r, TOKEN_LIFETIME_MS_DEFAULT);
    int64_t id = stmt_i64(stmt_use(r->db, SQL_TOKEN_NEXT), 0);
    struct stmt *stmt = stmt_of(r->db, SQL_TOKEN_INSERT, (uint64_t)id);
    bind_text(stmt, hash);
    bind_i64(stmt, user);
    bind_i64(stmt, json_flag(r->args, "read_only"));
    bind_text(stmt, json_str(r->args, "description"));
    bind_text(stmt, r->who->name);
    bind_i64(stmt, r->now_ms);
    bind_i64(stmt, expires_ms);
    stmt_do(stmt);
    access_put_first(r, "token", select_tokens(r, id));
    json_put_str(r->response, "secret", secret);
}

void access_token_create(struct access_request *r)
{
    const char *own = managed_user(r);
    const char *user = json_str(r->args, "user");
    if (user == NULL && (own != NULL || !json_flag(r->args, "read_only"))) {
        user = r->who->kind == PRINCIPAL_USER ? r->who->name : NULL;
        if (user == NULL) {
            db_fail(r->db, ERR_INVALID,
                    "a token needs a user: specify --user NAME, or --read-only");
        }
    }
    if (own != NULL && (user == NULL || strcmp(user, own) != 0)) {
        db_fail(r->db, ERR_DENIED,
                "permission denied: only admins create tokens for others; specify "
                "--user %s",
                own);
    }
    access_token_issue(r, user != NULL ? access_user(r, user) : 0);
}

/* The request's token; those of other users do not exist for the caller. */
static int64_t requested_token(struct access_request *r, bool must_be_active)
{
    int64_t id = json_int(r->args, "id");
    AUTO_JSON json_t *found = select_tokens(r, id);
    const char *state = json_text(json_array_get(found, 0), "state");
    if (id == 0 || json_array_size(found) == 0) {
        db_fail(r->db, ERR_NOTFOUND, "no token %lld; `winnow tokens` lists them",
                (long long)id);
    } else if (must_be_active && strcmp(state, "active") != 0) {
        db_fail(r->db, ERR_STATE, "token %lld is %s; create a new one", (long long)id,
                state);
    }
    return id;
}

static void set_time(struct access_request *r, enum sql_id sql, int64_t id, int64_t ms)
{
    struct stmt *stmt = stmt_of(r->db, sql, (uint64_t)id);
    bind_i64(stmt, ms);
    stmt_do(stmt);
    access_put_first(r, "token", select_tokens(r, id));
}

void access_token_expire(struct access_request *r)
{
    int64_t id = requested_token(r, true);
    int64_t end = requested_expiry(r, 0);
    int64_t before = stmt_i64(stmt_of(r->db, SQL_TOKEN_EXPIRY, (uint64_t)id), 0);
    bool is_capped = json_flag(r->args, "never_expires")
                         ? end != 0
                         : end - r->now_ms < json_int(r->args, "lifetime_ms");
    if (is_capped && !access_is_admin(r) && (before == 0 || before > end)) {
        db_fail(r->db, ERR_DENIED,
                "permission denied: the token that you are using expires before the "
                "requested time; use your key or a longer-lived token");
    }
    set_time(r, SQL_TOKEN_EXPIRE, id, end);
}

void access_token_revoke(struct access_request *r)
{
    set_time(r, SQL_TOKEN_REVOKE, requested_token(r, false), r->now_ms);
}

void access_token_list(struct access_request *r)
{
    json_put(r->response, "tokens", select_tokens(r, json_int(r->args, "id")));
}
