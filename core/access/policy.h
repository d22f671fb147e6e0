/* SPDX-License-Identifier: Apache-2.0 */
/* policy.h – an immutable snapshot of users, groups, tokens and grants, and the one
 * function that decides whether a principal may do something. Pure and thread-safe.
 * The cost of a decision depends only on the number of the caller's groups. */
#ifndef CORE_ACCESS_POLICY_H
#define CORE_ACCESS_POLICY_H

#include <stdbool.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "core/access/principal.h"

/* The subject that all users belong to. Groups are written "@NAME". */
#define POLICY_EVERYBODY "everybody"
/* The id in a grant for all experiments or all models. As the id of a target, it stands
 * for any object without grants of its own. */
#define POLICY_ANY INT64_C(-1)

/* MLflow's permission levels. The numbers are stored. */
enum permission {
    PERMISSION_NONE = 0,
    PERMISSION_READ = 1,
    PERMISSION_EDIT = 2,
    PERMISSION_MANAGE = 3,
    PERMISSION_NR
};

/* The numbers are stored. */
enum policy_scope {
    SCOPE_HOME = 0,       /* no object */
    SCOPE_EXPERIMENT = 1, /* with its sweeps, runs, files and logged models */
    SCOPE_MODEL = 2,      /* a registered model */
    POLICY_SCOPE_NR
};

enum policy_action {
    MAY_CONNECT, /* any valid principal: ping, version */
    MAY_READ,    /* READ. On SCOPE_HOME: send queries, whose results are filtered */
    MAY_EDIT,    /* EDIT: log, tag, rename, add versions, set stages and aliases */
    MAY_DELETE,  /* MANAGE: delete and restore. EDIT is enough for a sweep's owner */
    MAY_GRANT,   /* MANAGE: grant, revoke, protect */
    MAY_CONTROL, /* pause, resume, stop…: the sweep's owner with READ, or MANAGE */
    MAY_APPROVE, /* EDIT, but not for trials; policy_includes checks who is named */
    MAY_CREATE,  /* a new experiment or model */
    /* RUN and EDIT on the experiment. With POLICY_ANY, an experiment that the sweep
     * creates: RUN on all experiments. On SCOPE_HOME: RUN on at least one. */
    MAY_RUN,
    MAY_WORK,    /* connect as an agent; users need RUN on some experiment */
    MAY_OPERATE, /* drain, gc: admins, hand-made keys and the HTTP token */
    MAY_ADMIN,   /* users, RUN, pools, notify commands: the owner and admins */
    MAY_NR
};

/* What an action applies to. Zeroed, it is the home. */
struct policy_target {
    int64_t id;        /* experiments.id or models.id */
    const char *owner; /* for a sweep or its trials: principal_sweep_owner; else NULL */
    enum policy_scope scope;
    /* The caller is an agent and this is an assigned sweep, or the caller is a trial
     * and this is its own run or something that was logged below it. */
    bool own;
};

struct policy;

/* Takes another reference, from any thread. */
struct policy *policy_ref(struct policy *policy) MUST_USE;
/* NULL is allowed. */
void policy_unref(struct policy *policy);
void policy_cleanup(struct policy **policy);
#define AUTO_POLICY CLEANUP(policy_cleanup)

/* ---- decisions ---- */

bool policy_may(const struct policy *policy,
                const struct principal *who,
                enum policy_action action,
                struct policy_target target) MUST_USE;

/* The same decision as an error. ERR_NOTFOUND: the caller may not read the object, and
 * the message must be replaced by that of an absent object. ERR_DENIED: the message
 * names what is missing. `name` describes the object, as in "experiment 'vision'", and
 * may be NULL. */
enum err_code policy_check(const struct policy *policy,
                           const struct principal *who,
                           enum policy_action action,
                           struct policy_target target,
                           const char *name,
                           struct err *err) MUST_USE;

/* The effective level on an object. On the home it is EDIT for users and trials. */
enum permission policy_level(const struct policy *policy,
                             const struct principal *who,
                             struct policy_target target);

/* Whether nothing is hidden from the principal, so that queries need no filter. */
bool policy_reads_all(const struct policy *policy, const struct principal *who);

/* Whether `subject` ("alice", "@leads" or "everybody") includes this user. */
bool policy_includes(const struct policy *policy,
                     const char *subject,
                     const struct principal *who);

/* Whether a user or group of that name exists, or it is "everybody". */
bool policy_has_subject(const struct policy *policy, const char *subject);

/* Whether a user was ever added. Removing all users does not lift the restrictions. */
bool policy_has_users(const struct policy *policy);

/* Whether a token was ever created. */
bool policy_has_tokens(const struct policy *policy);

/* ---- identities; each gives PRINCIPAL_NONE if the policy does not know it ---- */

/* In any case of letters. `groups` is a proxy's header, separated by commas or bars, or
 * NULL. */
struct principal
policy_user(const struct policy *policy, const char *name, const char *groups);

/* The user who is linked to a Unix account. */
struct principal policy_account(const struct policy *policy, uint32_t uid);

/* A hand-made key. A key that has the name of a user is that user's, and is refused
 * once the user is removed. Any other is PRINCIPAL_KEY. */
struct principal policy_key(const struct policy *policy, const char *key_name);

/* By the token's SHA-256 in hexadecimal digits; see token_principal. */
struct principal
policy_token(const struct policy *policy, const char *hash, int64_t now_ms);

/* False once its user is removed, its token is revoked or has expired, or its Unix
 * account is unlinked. Decisions check all of this except the time. */
bool policy_is_valid(const struct policy *policy,
                     const struct principal *who,
                     int64_t now_ms);

/* "NO_PERMISSIONS", "READ", "EDIT" or "MANAGE". */
const char *permission_name(enum permission level);

#endif
