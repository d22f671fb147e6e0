/* SPDX-License-Identifier: Apache-2.0 */
/* policy_build.c – builds a policy's indexes, and counts its references. */
#include "core/access/access.h"

#include "core/access/policy_internal.h"

/* Each layer saves a full load, and adds a step to lookups. */
#define LAYERS_MAX 16u

struct policy *policy_create(void)
{
    struct policy *policy = mem_alloc(sizeof *policy);
    atomic_init(&policy->refs, 1);
    policy_add_subject(policy, (struct subject_row){ .id = POLICY_EVERYBODY_ID,
                                                     .name = POLICY_EVERYBODY });
    return policy;
}

struct policy *policy_create_layer(struct policy *base)
{
    if (base->depth == LAYERS_MAX) {
        return NULL;
    }
    struct policy *policy = mem_alloc(sizeof *policy);
    atomic_init(&policy->refs, 1);
    policy->base = policy_ref(base);
    policy->depth = base->depth + 1;
    policy->has_users = base->has_users;
    return policy;
}

const void *policy_by_id(const struct policy *policy, size_t map, uint64_t id)
{
    const void *found = NULL;
    for (; policy != NULL && found == NULL; policy = policy->base) {
        found = map_u64_get((const void *)((const char *)policy + map), id);
    }
    return found;
}

const void *policy_by_name(const struct policy *policy, size_t map, struct str name)
{
    const void *found = NULL;
    for (; policy != NULL && found == NULL; policy = policy->base) {
        found = map_str_get((const void *)((const char *)policy + map), name);
    }
    return found;
}

void policy_add_subject(struct policy *policy, struct subject_row row)
{
    struct policy_subject *subject = mem_alloc(sizeof *subject);
    subject->name = mem_strdup(row.name);
    subject->row = row;
    subject->row.name = subject->name;
    map_u64_set(&policy->subjects, row.id, subject);
    map_str_set(&policy->names, str_from(row.name), subject);
    if (row.has_account) {
        map_u64_set(&policy->accounts, row.uid, subject);
    }
    policy->has_users |= policy_find_user(policy, row.name) != NULL;
}

void policy_add_member(struct policy *policy, uint32_t user, uint32_t group)
{
    struct policy_subject *subject = map_u64_get(&policy->subjects, user);
    if (subject != NULL) {
        vec_push(&subject->groups, group);
    }
}

void policy_add_grant(struct policy *policy, struct grant_row row)
{
    struct policy_subject *subject = map_u64_get(&policy->subjects, row.subject);
    if (subject != NULL && row.run) {
        map_u64_set(&subject->runs, (uint64_t)row.object, NULL);
    } else if (subject != NULL) {
        mem_free(map_u64_set(&subject->levels[row.scope], (uint64_t)row.object,
                             mem_dup(&row.level, sizeof row.level)));
        subject->hides |= row.level == PERMISSION_NONE;
    }
}

void policy_add_monitoring(struct policy *policy, int64_t experiment, int64_t model)
{
    map_u64_set(&policy->monitored, (uint64_t)experiment,
                mem_dup(&model, sizeof model));
}

void policy_add_token(struct policy *policy, const char *hash, struct token_row row)
{
    struct token_row *token = mem_dup(&row, sizeof row);
    map_u64_set(&policy->tokens, (uint64_t)row.id, token);
    map_str_set(&policy->token_ids, str_from(hash), token);
}

void policy_set_has_tokens(struct policy *policy)
{
    policy->has_tokens = true;
}

struct policy *policy_ref(struct policy *policy)
{
    atomic_fetch_add(&policy->refs, 1);
    return policy;
}

static void subject_destroy(struct policy_subject *subject)
{
    for (size_t scope = 0; scope < POLICY_SCOPE_NR; scope++) {
        map_u64_destroy_all(&subject->levels[scope], mem_free);
    }
    map_u64_fini(&subject->runs);
    vec_fini(&subject->groups);
    mem_free(subject->name);
    mem_free(subject);
}

void policy_unref(struct policy *policy)
{
    while (policy != NULL && atomic_fetch_sub(&policy->refs, 1) == 1) {
        struct policy *base = policy->base;
        map_u64_destroy_all(&policy->subjects, subject_destroy);
        map_str_fini(&policy->names);
        map_u64_fini(&policy->accounts);
        map_u64_destroy_all(&policy->tokens, mem_free);
        map_str_fini(&policy->token_ids);
        map_u64_destroy_all(&policy->monitored, mem_free);
        mem_free(policy);
        policy = base;
    }
}

void policy_cleanup(struct policy **policy)
{
    policy_unref(*policy);
}
