/* SPDX-License-Identifier: Apache-2.0 */
/* policy_identity.c – finds the principal of a name, Unix account, key or token, and
 * checks that it is still valid. */
#include "core/access/policy_internal.h"

#include "base/ascii.h"
#include "base/mem.h"

const struct policy_subject *policy_find_user(const struct policy *policy,
                                              const char *name)
{
    const struct policy_subject *subject =
        POLICY_BY_NAME(policy, names, str_from(name));
    return subject != NULL && name[0] != '@' && subject->row.id != POLICY_EVERYBODY_ID
               ? subject
               : NULL;
}

bool policy_has_subject(const struct policy *policy, const char *subject)
{
    const struct policy_subject *found =
        POLICY_BY_NAME(policy, names, str_from(subject));
    return found != NULL && !found->row.removed;
}

bool policy_has_users(const struct policy *policy)
{
    return policy->has_users;
}

static struct principal principal_of(const struct policy_subject *user)
{
    return user != NULL && !user->row.removed
               ? principal_make(PRINCIPAL_USER, user->name)
               : principal_make(PRINCIPAL_NONE, NULL);
}

static char *lower_case(const char *text)
{
    char *lower = mem_strdup(text != NULL ? text : "");
    for (char *c = lower; *c != '\0'; c++) {
        *c = ascii_lower(*c);
    }
    return lower;
}

/* Dropping a group could lift its NO_PERMISSIONS, so too many refuse the user. */
static void
add_groups(const struct policy *policy, const char *header, struct principal *who)
{
    AUTO_FREE char *list = lower_case(header);
    for (char *c = list; *c != '\0'; c++) {
        *c = (char)(*c == '|' ? ',' : *c);
    }
    size_t len = 0;
    struct str rest = str_from(list);
    for (struct str part; str_split_next(&rest, ',', &part);) {
        AUTO_FREE char *name = mem_printf("@%.*s", STR_ARG(str_trim(part)));
        const struct policy_subject *group =
            POLICY_BY_NAME(policy, names, str_from(name));
        if (group != NULL && len == PRINCIPAL_GROUPS_MAX) {
            who->kind = PRINCIPAL_NONE;
        } else if (group != NULL) {
            who->groups[len++] = group->row.id;
        }
    }
}

struct principal
policy_user(const struct policy *policy, const char *name, const char *groups)
{
    AUTO_FREE char *lower = lower_case(name);
    struct principal who = principal_of(policy_find_user(policy, lower));
    if (groups != NULL) {
        add_groups(policy, groups, &who);
    }
    return who;
}

struct principal policy_account(const struct policy *policy, uint32_t uid)
{
    struct principal who = principal_of(POLICY_BY_ID(policy, accounts, uid));
    who.by_account = true;
    who.uid = uid;
    return who;
}

struct principal policy_key(const struct policy *policy, const char *key_name)
{
    AUTO_FREE char *lower = lower_case(key_name);
    const struct policy_subject *user = policy_find_user(policy, lower);
    return user != NULL ? principal_of(user) : principal_make(PRINCIPAL_KEY, key_name);
}

static bool is_live(const struct token_row *token, int64_t now_ms)
{
    return token != NULL && (token->expires_ms == 0 || now_ms < token->expires_ms);
}

struct principal
policy_token(const struct policy *policy, const char *hash, int64_t now_ms)
{
    const struct token_row *token = POLICY_BY_NAME(policy, token_ids, str_from(hash));
    if (!is_live(token, now_ms)) {
        return principal_make(PRINCIPAL_NONE, NULL);
    }
    AUTO_FREE char *reader =
        token->user == 0 ? mem_printf("token:%lld", (long long)token->id) : NULL;
    struct principal who =
        reader != NULL ? principal_make(PRINCIPAL_READER, reader)
                       : principal_of(POLICY_BY_ID(policy, subjects, token->user));
    who.token = token->id;
    who.read_only = token->read_only || reader != NULL;
    return who;
}

bool policy_is_valid(const struct policy *policy,
                     const struct principal *who,
                     int64_t now_ms)
{
    if (who->token != 0
        && !is_live(POLICY_BY_ID(policy, tokens, (uint64_t)who->token), now_ms)) {
        return false;
    }
    if (who->kind != PRINCIPAL_USER) {
        return who->kind != PRINCIPAL_NONE;
    }
    const struct policy_subject *user = policy_find_user(policy, who->name);
    return user != NULL && !user->row.removed
           && (!who->by_account || POLICY_BY_ID(policy, accounts, who->uid) == user);
}

bool policy_has_tokens(const struct policy *policy)
{
    return policy->has_tokens;
}
