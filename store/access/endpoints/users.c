/* SPDX-License-Identifier: Apache-2.0 */
/* users.c – the endpoints for users and groups, and the rules for their names. */
#include "store/access/endpoints/request.h"

#include <unistd.h>

#include "base/ascii.h"
#include "base/base.h"
#include "base/sys/dir.h"
#include "base/sys/fsx.h"
#include "base/sys/socket_owner.h"
#include "base/sys/user.h"
#include "store/access/access.h"

/* Enough for the e-mail addresses that proxies report. */
#define SUBJECT_NAME_BYTES_MAX 100
/* Results of find_subject. */
#define SUBJECT_REMOVED (-1)
#define SUBJECT_UNKNOWN (-2)

/* ---- names ---- */

static int64_t find_subject(struct db *db, const char *name)
{
    struct stmt *stmt = stmt_use(db, SQL_SUBJECT_FIND);
    bind_text(stmt, name);
    return stmt_i64(stmt, SUBJECT_UNKNOWN);
}

int64_t access_subject(struct access_request *r, const char *name)
{
    AUTO_FREE char *group = mem_printf("@%s", name);
    const char *kind = name[0] == '@' ? "group" : "user";
    int64_t id = find_subject(r->db, name);
    if (id == SUBJECT_REMOVED) {
        db_fail(r->db, ERR_NOTFOUND, "%s '%.100s' was removed", kind, name);
    } else if (id < 0 && policy_has_subject(r->policy, group)) {
        db_fail(r->db, ERR_NOTFOUND, "no user '%.100s'; the group is '%.101s'", name,
                group);
    } else if (id < 0 && !access_is_admin(r)) {
        db_fail(r->db, ERR_NOTFOUND, "no %s '%.100s'; ask an admin for the name", kind,
                name);
    } else if (id < 0) {
        db_fail(r->db, ERR_NOTFOUND, "no %s '%.100s'; `winnow %ss` lists them", kind,
                name, kind);
    }
    return id;
}

int64_t access_user(struct access_request *r, const char *name)
{
    if (name[0] == '@' || strcmp(name, POLICY_EVERYBODY) == 0) {
        db_fail(r->db, ERR_INVALID, "'%.100s' is not a user", name);
    }
    return access_subject(r, name);
}

/* "@lab" for both "lab" and "@lab"; owned. */
static char *group_name(const char *name)
{
    return mem_printf("@%s", name + (name[0] == '@'));
}

static void check_spelling(struct db *db, const char *kind, const char *name)
{
    size_t len = strlen(name);
    if (len > SUBJECT_NAME_BYTES_MAX || !ascii_is_alnum(name[0])
        || strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789._-+@") != len) {
        db_fail(db, ERR_INVALID,
                "invalid %s name '%.60s': use up to %d lower-case letters, digits and "
                "._-+@, starting with a letter or digit",
                kind, name, SUBJECT_NAME_BYTES_MAX);
    } else if (strcmp(name, POLICY_EVERYBODY) == 0) {
        db_fail(db, ERR_INVALID,
                "the name '%s' is reserved for all users; choose another", name);
    }
}

static bool has_key(const char *home, const char *name)
{
    AUTO_FREE char *path = fsx_path_join(home, "keys/agents");
    AUTO_FREE char *file = mem_printf("%s.pub", name);
    AUTO_DIR struct dir dir = dir_open(path);
    while (dir_next(&dir)) {
        if (str_eq_nocase_c(str_from(dir.name), file)) {
            return true;
        }
    }
    return false;
}

/* The home's owner and keys appear under their names in logs and as owners of sweeps.
 * A user of the same name would inherit both, and the key would become the user's. */
static void check_unclaimed(struct access_request *r, const char *name)
{
    AUTO_FREE char *owner = user_name(getuid());
    struct stmt *owns = stmt_use(r->db, SQL_SUBJECT_OWNS_SWEEP);
    bind_text(owns, name);
    if (stmt_i64(owns, 0) != 0 || has_key(r->t->store->home, name)) {
        db_fail(r->db, ERR_EXISTS,
                "the name '%s' belongs to a key of this home, or to one that submitted "
                "sweeps; choose another",
                name);
    } else if (str_eq_nocase_c(str_from(owner), name) || strcmp(name, "root") == 0) {
        db_fail(r->db, ERR_EXISTS,
                "the name '%s' belongs to the home's owner, who is already an admin; "
                "choose another",
                name);
    }
}

static int64_t insert_subject(struct access_request *r, const char *name)
{
    bool is_group = name[0] == '@';
    int64_t id = find_subject(r->db, name);
    if (id == SUBJECT_REMOVED) {
        db_fail(r->db, ERR_EXISTS,
                "'%s' was removed, and names are never used again; choose another",
                name);
    } else if (id >= 0) {
        db_fail(r->db, ERR_EXISTS,
                "user '%s' already exists; change it with `winnow users set`", name);
    } else if (!is_group) {
        check_unclaimed(r, name);
    }
    struct stmt *stmt = stmt_of(r->db, SQL_SUBJECT_INSERT, (uint64_t)r->now_ms);
    bind_text(stmt, name);
    stmt_do(stmt);
    return find_subject(r->db, name);
}

static int64_t find_or_insert_group(struct access_request *r, const char *text)
{
    AUTO_FREE char *name = group_name(text);
    check_spelling(r->db, "group", name + 1);
    int64_t id = find_subject(r->db, name);
    return id >= 0 ? id : insert_subject(r, name);
}

/* Runs a statement with two numbers. */
static void run_pair(struct db *db, enum sql_id sql, int64_t first, int64_t second)
{
    struct stmt *stmt = stmt_of(db, sql, (uint64_t)first);
    bind_i64(stmt, second);
    stmt_do(stmt);
}

static void remove_subject(struct access_request *r, int64_t id)
{
    run_pair(r->db, SQL_SUBJECT_REMOVE, id, r->now_ms);
    run_pair(r->db, SQL_SUBJECT_REVOKE_TOKENS, id, r->now_ms);
    stmt_do(stmt_of(r->db, SQL_SUBJECT_DROP_MEMBERS, (uint64_t)id));
    stmt_do(stmt_of(r->db, SQL_SUBJECT_DROP_GRANTS, (uint64_t)id));
}

static struct stmt *select_subjects(struct db *db, enum sql_id sql, int64_t id)
{
    struct stmt *stmt = stmt_use(db, sql);
    if (id != 0) {
        bind_i64(stmt, id);
    } else {
        bind_null(stmt);
    }
    return stmt;
}

/* ---- users ---- */

json_t *access_users(struct access_request *r, int64_t id)
{
    return access_rows(select_subjects(r->db, SQL_USERS, id),
                       "name admin? groups* account uid created_time active_sweeps");
}

/* An empty name unlinks the account. */
static void link_account(struct access_request *r, int64_t user, const char *account)
{
    uid_t uid = 0;
    if (account[0] != '\0' && !user_find(account, &uid)) {
        db_fail(r->db, ERR_NOTFOUND,
                "no Unix account '%.100s' on the coordinator's machine", account);
        return;
    }
    struct principal linked = policy_account(r->policy, uid);
    if (account[0] != '\0' && socket_owner_is_trusted(uid)) {
        db_fail(r->db, ERR_INVALID,
                "the Unix account '%.100s' can open the home's files, so it is always "
                "an admin and cannot be linked",
                account);
    } else if (linked.kind == PRINCIPAL_USER
               && find_subject(r->db, linked.name) != user) {
        db_fail(r->db, ERR_EXISTS,
                "the Unix account '%.60s' is linked to user '%s'; unlink it first",
                account, linked.name);
    }
    struct stmt *stmt = stmt_of(r->db, SQL_USER_SET_ACCOUNT, (uint64_t)user);
    if (account[0] != '\0') {
        bind_i64(stmt, uid);
        bind_text(stmt, account);
    } else {
        bind_null(stmt);
        bind_null(stmt);
    }
    stmt_do(stmt);
}

/* Applies the fields that the request has. */
static void update_user(struct access_request *r, int64_t id)
{
    const json_t *groups = json_object_get(r->args, "groups");
    if (groups != NULL) {
        stmt_do(stmt_of(r->db, SQL_SUBJECT_DROP_MEMBERS, (uint64_t)id));
    }
    for (size_t i = 0; i < json_array_size(groups); i++) {
        const char *group = json_string_value(json_array_get(groups, i));
        run_pair(r->db, SQL_MEMBER_PUT, id, find_or_insert_group(r, group));
    }
    if (json_object_get(r->args, "admin") != NULL) {
        run_pair(r->db, SQL_USER_SET_ADMIN, id, json_flag(r->args, "admin"));
    }
    if (json_str(r->args, "account") != NULL) {
        link_account(r, id, json_str(r->args, "account"));
    }
    access_put_first(r, "user", access_users(r, id));
}

void access_user_create(struct access_request *r)
{
    const char *name = json_text(r->args, "name");
    check_spelling(r->db, "user", name);
    int64_t id = insert_subject(r, name);
    update_user(r, id);
    access_token_issue(r, id);
    /* Groups that were created for the user have higher ids. */
    store_policy_update(r->t->store, id, INT64_MAX);
}

void access_user_update(struct access_request *r)
{
    /* The list replaces the user's groups, so a typo would take away rights. */
    const json_t *groups = json_object_get(r->args, "groups");
    for (size_t i = 0; i < json_array_size(groups); i++) {
        AUTO_FREE char *name = group_name(json_string_value(json_array_get(groups, i)));
        if (find_subject(r->db, name) == SUBJECT_UNKNOWN) {
            db_fail(r->db, ERR_NOTFOUND,
                    "no group '%.100s'; `winnow groups add` creates one", name);
        }
    }
    update_user(r, access_user(r, json_text(r->args, "name")));
}

void access_user_delete(struct access_request *r)
{
    int64_t id = access_user(r, json_text(r->args, "name"));
    access_put_first(r, "user", access_users(r, id));
    remove_subject(r, id);
}

void access_user_list(struct access_request *r)
{
    const char *name = json_str(r->args, "name");
    json_put(r->response, "users",
             access_users(r, name != NULL ? access_user(r, name) : 0));
}

/* ---- groups ---- */

json_t *access_groups(struct access_request *r, int64_t id)
{
    return access_rows(select_subjects(r->db, SQL_GROUPS, id),
                       "name users* created_time");
}

static int64_t requested_group(struct access_request *r)
{
    AUTO_FREE char *name = group_name(json_text(r->args, "name"));
    return access_subject(r, name);
}

static void change_members(struct access_request *r, enum sql_id sql, int64_t group)
{
    const json_t *users = json_object_get(r->args, "users");
    for (size_t i = 0; i < json_array_size(users); i++) {
        const char *user = json_string_value(json_array_get(users, i));
        run_pair(r->db, sql, access_user(r, user), group);
        if (sql == SQL_MEMBER_DELETE && db_changes(r->db) == 0) {
            db_fail(r->db, ERR_NOTFOUND, "user '%.100s' is not in group '%.100s'", user,
                    json_text(r->args, "name"));
        }
    }
    access_put_first(r, "group", access_groups(r, group));
}

void access_group_add(struct access_request *r)
{
    change_members(r, SQL_MEMBER_PUT,
                   find_or_insert_group(r, json_text(r->args, "name")));
}

void access_group_remove_users(struct access_request *r)
{
    change_members(r, SQL_MEMBER_DELETE, requested_group(r));
}

void access_group_delete(struct access_request *r)
{
    int64_t id = requested_group(r);
    access_put_first(r, "group", access_groups(r, id));
    remove_subject(r, id);
}

void access_group_list(struct access_request *r)
{
    bool one = json_str(r->args, "name") != NULL;
    json_put(r->response, "groups", access_groups(r, one ? requested_group(r) : 0));
}
