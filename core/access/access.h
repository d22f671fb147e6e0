/* SPDX-License-Identifier: Apache-2.0 */
/* access.h – users, grants and the decision whether a caller may act. Pure. */
#ifndef CORE_ACCESS_ACCESS_H
#define CORE_ACCESS_ACCESS_H

#include "base/base.h"

/* ---- principal.c: the verified identity of a caller. It is a plain value that can be
 * copied between threads, and it holds no rights: those are looked up in the current
 * policy (core/access/policy.c) for each request. */

/* Groups that a proxy reports are kept only if the home knows them. */
#define PRINCIPAL_GROUPS_MAX 32

enum principal_kind {
    PRINCIPAL_NONE,   /* not authenticated, and refused everything */
    PRINCIPAL_OWNER,  /* the Unix account that can open the home's files */
    PRINCIPAL_KEY,    /* a hand-made key without a user, or the HTTP token */
    PRINCIPAL_USER,   /* by token, key, Unix account or proxy */
    PRINCIPAL_READER, /* a read-only token without a user */
    PRINCIPAL_AGENT,  /* a key that was obtained by joining */
    PRINCIPAL_TRIAL,
    PRINCIPAL_KIND_NR
};

struct principal {
    enum principal_kind kind;
    /* The user, the key, or the owner's Unix account; "token:ID" for a reader; the
     * sweep's owner for a trial. Empty for the HTTP token and for trials of the home's
     * owner. */
    char name[NAME_BYTES_MAX + 1];
    int64_t token;   /* id of the token that it presented; 0: none */
    bool read_only;  /* it presented a read-only token */
    bool by_account; /* it was identified by the Unix account `uid` */
    uint32_t uid;
    uint32_t groups[PRINCIPAL_GROUPS_MAX]; /* ids of groups from a proxy; 0 ends them */
    uint64_t run_key;                      /* a trial's own run; 0: unknown */
};

/* `name` may be NULL. A name that is too long gives PRINCIPAL_NONE. */
struct principal principal_make(enum principal_kind kind, const char *name) MUST_USE;

/* The owner to record for a sweep that it submits: the name of a user or key, or NULL
 * for the home's owner and the HTTP token. Borrowed from `who`. */
const char *principal_sweep_owner(const struct principal *who);

/* "owner", "key", "user", "reader", "agent", "trial" or "none". */
const char *principal_kind_name(enum principal_kind kind);

/* ---- policy.c: an immutable snapshot of users, groups, tokens and grants, and the one
 * function that decides whether a principal may do something. Pure and thread-safe.
 * The cost of a decision depends only on the number of the caller's groups. */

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
                           struct err *err);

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

/* ---- policy_build.c: fills a new policy, before it is shared. Subjects come first;
 * rows that name an unknown one are ignored. */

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
/* A policy whose subjects and tokens replace or add to those of `base`. NULL if there
 * are too many layers. */
struct policy *policy_create_layer(struct policy *base) MUST_USE;
void policy_add_subject(struct policy *policy, struct subject_row row);
void policy_add_member(struct policy *policy, uint32_t user, uint32_t group);
void policy_add_grant(struct policy *policy, struct grant_row row);
/* Marks a model's monitoring experiment. model 0: it has been deleted. */
void policy_add_monitoring(struct policy *policy, int64_t experiment, int64_t model);
void policy_add_token(struct policy *policy, const char *hash, struct token_row row);
/* Records that a token was created, even if all are revoked. */
void policy_set_has_tokens(struct policy *policy);

/* ---- private name: names the private experiment that each caller has in a home with
 * users. Only that caller can create it, and it starts hidden from `everybody`. */

/* Followed by the caller's name. */
#define PRIVATE_EXPERIMENT_PREFIX "winnow-private/"

/* Followed by a model's name: the experiment with samples of its requests. It has the
 * model's editors and managers, and is renamed and deleted with the model. */
#define MONITORING_EXPERIMENT_PREFIX "winnow-monitoring/"
/* In the name that it gets when its model is deleted. */
#define MONITORING_DELETED_MARK " (of a deleted model, "
/* Creating a run with this tag returns the experiment's active run with the same value,
 * if there is one, so that racing servers share a window. */
#define MONITORING_KEY_TAG "winnow.window.key"
/* Starts the key of a copied reference or importance, which is an internal run. */
#define MONITORING_RESULT_KEY "result "

#endif
