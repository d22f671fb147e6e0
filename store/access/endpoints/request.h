/* SPDX-License-Identifier: Apache-2.0 */
/* request.h – what the handlers of the endpoints below access/ share. Errors are those
 * of the connection (store/stmt.h), and an error undoes the whole request. */
#ifndef STORE_ACCESS_ENDPOINTS_REQUEST_H
#define STORE_ACCESS_ENDPOINTS_REQUEST_H

#include "core/access/access.h"
#include "store/track/track.h"

struct access_request {
    struct track *t;
    struct db *db;
    const json_t *args;
    const struct principal *who;
    struct policy *policy; /* from before the request */
    int64_t now_ms;
    json_t *response;
};

/* ---- request.c ---- */

/* Fails the request unless the caller may do that. */
bool access_require(struct access_request *r,
                    enum policy_action action,
                    struct policy_target target,
                    const char *name);
bool access_is_admin(const struct access_request *r);

/* An array with an object for each row. `fields` names the columns, separated by
 * spaces; "?" after a name makes it a boolean, and "*" a list separated by commas. */
json_t *access_rows(struct stmt *row, const char *fields) MUST_USE;
/* Takes such an array, and puts its first object into the response. */
void access_put_first(struct access_request *r, const char *key, json_t *rows);

/* ---- users.c ---- */

/* The id of "alice", "@lab" or "everybody"; ERR_NOTFOUND. */
int64_t access_subject(struct access_request *r, const char *name);
/* The same for users only. */
int64_t access_user(struct access_request *r, const char *name);
/* The objects of one user or group, or of all if the id is 0. */
json_t *access_users(struct access_request *r, int64_t id) MUST_USE;
json_t *access_groups(struct access_request *r, int64_t id) MUST_USE;

void access_user_create(struct access_request *r);
void access_user_update(struct access_request *r);
void access_user_delete(struct access_request *r);
void access_user_list(struct access_request *r);
void access_group_add(struct access_request *r);
void access_group_remove_users(struct access_request *r);
void access_group_delete(struct access_request *r);
void access_group_list(struct access_request *r);

/* ---- tokens.c ---- */

/* Puts a new token with its secret into the response. `user` 0: it has none. */
void access_token_issue(struct access_request *r, int64_t user);

void access_token_create(struct access_request *r);
void access_token_expire(struct access_request *r);
void access_token_revoke(struct access_request *r);
void access_token_list(struct access_request *r);

/* ---- grants.c ---- */

void access_grant_set(struct access_request *r);
void access_grant_delete(struct access_request *r);
void access_grant_list(struct access_request *r);
void access_whoami(struct access_request *r);

#endif
