/* SPDX-License-Identifier: Apache-2.0 */
/* policy_internal.h – the layout of a policy, for the files of this directory. */
#ifndef CORE_ACCESS_POLICY_INTERNAL_H
#define CORE_ACCESS_POLICY_INTERNAL_H

#include <stdatomic.h>

#include "base/map.h"
#include "base/vec.h"
#include "core/access/access.h"

/* A user, a group or everybody. */
struct policy_subject {
    struct subject_row row;
    char *name;                             /* owned; row.name points to it */
    VEC(uint32_t) groups;                   /* of a user */
    struct map_u64 levels[POLICY_SCOPE_NR]; /* object → enum permission, owned */
    struct map_u64 runs;                    /* experiments with RUN; values unused */
    bool hides;                             /* one of its grants is NO_PERMISSIONS */
};

struct policy {
    atomic_uint refs;
    struct policy *base; /* has what this layer lacks, except `monitored`; or NULL */
    unsigned depth;      /* layers below it */
    bool has_users;
    bool has_tokens;
    struct map_u64 subjects;  /* id → struct policy_subject, owned */
    struct map_str names;     /* the same by name */
    struct map_u64 accounts;  /* users by uid */
    struct map_u64 tokens;    /* id → struct token_row, owned */
    struct map_str token_ids; /* the same by hash */
    struct map_u64 monitored; /* monitoring experiment → its model's int64_t, owned */
};

/* Looks a key up in one of the maps, from the newest layer down. */
#define POLICY_BY_ID(in, map, id) policy_by_id(in, offsetof(struct policy, map), id)
#define POLICY_BY_NAME(in, map, name)                                                  \
    policy_by_name(in, offsetof(struct policy, map), name)
const void *policy_by_id(const struct policy *policy, size_t map, uint64_t id);
const void *policy_by_name(const struct policy *policy, size_t map, struct str name);

/* The user of exactly that name, also a removed one; NULL for any other name. */
const struct policy_subject *policy_find_user(const struct policy *policy,
                                              const char *name);

#endif
