/* SPDX-License-Identifier: Apache-2.0 */
/* snapshot.h – reads the policy (core/access/policy.h) from a store. */
#ifndef STORE_ACCESS_SNAPSHOT_H
#define STORE_ACCESS_SNAPSHOT_H

#include "core/access/policy.h"

struct db;
struct store;
struct track;

/* A new snapshot, for policy_unref. It is incomplete if the connection has failed. */
struct policy *policy_load(struct db *db) MUST_USE;

/* The writer's snapshot, including the changes of the open transaction. Borrowed until
 * the next change; for the writer's thread. */
struct policy *store_policy(struct store *store);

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

#endif
