/* SPDX-License-Identifier: Apache-2.0 */
/* policy_build.h – fills a new policy, before it is shared. Subjects come first; rows
 * that name an unknown one are ignored. */
#ifndef CORE_ACCESS_POLICY_BUILD_H
#define CORE_ACCESS_POLICY_BUILD_H

#include "core/access/policy.h"

/* The id of "everybody", which every policy has. */
#define POLICY_EVERYBODY_ID 0

/* A user, or a group if the name starts with '@'. */
struct subject_row {
    uint32_t id;
    const char *name;
    bool admin;
    bool removed;
    bool has_account;
    uint32_t uid;
};

struct grant_row {
    uint32_t subject;
    enum policy_scope scope;
    int64_t object; /* or POLICY_ANY */
    bool run;       /* the right RUN, instead of a level */
    enum permission level;
};

struct token_row {
    int64_t id;
    uint32_t user; /* 0: a read-only token without a user */
    bool read_only;
    int64_t expires_ms; /* 0: never */
};

struct policy *policy_create(void) MUST_USE;
void policy_add_subject(struct policy *policy, struct subject_row row);
void policy_add_member(struct policy *policy, uint32_t user, uint32_t group);
void policy_add_grant(struct policy *policy, struct grant_row row);
/* Marks a model's monitoring experiment. model 0: it has been deleted. */
void policy_add_monitoring(struct policy *policy, int64_t experiment, int64_t model);
void policy_add_token(struct policy *policy, const char *hash, struct token_row row);
/* Records that a token was created, even if all are revoked. */
void policy_set_has_tokens(struct policy *policy);

#endif
