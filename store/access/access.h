/* SPDX-License-Identifier: Apache-2.0 */
/* access.h – stored users, groups and grants. */
#ifndef STORE_ACCESS_ACCESS_H
#define STORE_ACCESS_ACCESS_H

#include "core/access/access.h"

/* ---- snapshot.c: reads the policy (core/access/policy.c) from a store. */

struct db;
struct store;
struct track;

/* A new snapshot, for policy_unref. It is incomplete if the connection has failed. */
struct policy *policy_load(struct db *db) MUST_USE;

/* The writer's snapshot, including the changes of the open transaction. Borrowed until
 * the next change; for the writer's thread. */
struct policy *store_policy(struct store *store);
/* Reloads only the subjects with these ids, which are new or have other grants. It
 * cannot remove a token or an account. Call store_policy before the change. */
void store_policy_update(struct store *store, int64_t first, int64_t last);

/* The snapshot for a tracking request that reads or writes; for policy_unref. */
struct policy *track_policy(struct track *t) MUST_USE;

/* Gives a user MANAGE on an object that was just inserted. `creator` is the result of
 * principal_sweep_owner; names that are not users' get no grant. */
void store_grant_creator(struct store *store,
                         const char *creator,
                         enum policy_scope scope,
                         int64_t id);

/* The principal of this process, which can open the home's files. */
struct principal store_owner(void);

/* ---- token.c: generates and recognises access tokens. Thread-safe. */

/* Distinguishes tokens from other passwords, also for secret scanners. */
#define TOKEN_PREFIX "wnw_"
/* A SHA-256 in hexadecimal digits, with its NUL. */
#define TOKEN_HASH_SIZE 65

/* A new token, for mem_free. */
char *token_generate(void) MUST_USE;
void token_hash(const char *token, char hash_out[TOKEN_HASH_SIZE]);

/* PRINCIPAL_NONE if the token is NULL, unknown, revoked or expired. */
struct principal
token_principal(const struct policy *policy, const char *token, int64_t now_ms);

#endif
