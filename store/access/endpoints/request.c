/* SPDX-License-Identifier: Apache-2.0 */
/* request.c – dispatches the endpoints below access/. It checks the right that each one
 * needs on the home; handlers check the rights on single tokens and objects. */
#include "store/access/endpoints/request.h"

#include "base/mem.h"
#include "base/sys/clock.h"
#include "store/access/access.h"

static const struct {
    void (*fn)(struct access_request *r);
    enum policy_action needs;
    bool updates_policy; /* by store_policy_update, which saves a full load */
} handlers[EP_NR] = {
    [EP_WHOAMI] = { access_whoami, MAY_CONNECT, false },
    [EP_USER_CREATE] = { access_user_create, MAY_ADMIN, true },
    [EP_USER_UPDATE] = { access_user_update, MAY_ADMIN, false },
    [EP_USER_DELETE] = { access_user_delete, MAY_ADMIN, false },
    [EP_USER_LIST] = { access_user_list, MAY_ADMIN, false },
    [EP_GROUP_ADD] = { access_group_add, MAY_ADMIN, false },
    [EP_GROUP_REMOVE_USERS] = { access_group_remove_users, MAY_ADMIN, false },
    [EP_GROUP_DELETE] = { access_group_delete, MAY_ADMIN, false },
    [EP_GROUP_LIST] = { access_group_list, MAY_ADMIN, false },
    [EP_TOKEN_CREATE] = { access_token_create, MAY_EDIT, false },
    [EP_TOKEN_EXPIRE] = { access_token_expire, MAY_EDIT, false },
    [EP_TOKEN_REVOKE] = { access_token_revoke, MAY_EDIT, false },
    [EP_TOKEN_LIST] = { access_token_list, MAY_READ, false },
    [EP_GRANT_SET] = { access_grant_set, MAY_EDIT, true },
    [EP_GRANT_DELETE] = { access_grant_delete, MAY_EDIT, true },
    [EP_GRANT_LIST] = { access_grant_list, MAY_READ, false },
};

static const struct policy_target home = { .scope = SCOPE_HOME };

struct policy *track_policy(struct track *t)
{
    return t->store != NULL ? policy_ref(store_policy(t->store)) : policy_load(t->db);
}

bool access_require(struct access_request *r,
                    enum policy_action action,
                    struct policy_target target,
                    const char *name)
{
    DB_TRY(r->db,
           policy_check(r->policy, r->who, action, target, name, &r->db->failure));
    return db_ok(r->db);
}

bool access_is_admin(const struct access_request *r)
{
    return policy_may(r->policy, r->who, MAY_ADMIN, home);
}

static json_t *column_value(struct stmt *row, int column, char mark)
{
    if (mark == '*') {
        json_t *list = json_array();
        struct str rest = str_from(col_text(row, column));
        for (struct str one; rest.len > 0 && str_split_next(&rest, ',', &one);) {
            json_push(list, json_stringn(one.ptr, one.len));
        }
        return list;
    }
    return mark == '?'                ? json_boolean(col_i64(row, column) != 0)
           : col_is_null(row, column) ? json_null()
           : col_is_text(row, column) ? json_utf8(col_text(row, column))
                                      : json_integer(col_i64(row, column));
}

json_t *access_rows(struct stmt *row, const char *fields)
{
    json_t *rows = json_array();
    while (stmt_next(row)) {
        json_t *object = json_object();
        struct str rest = str_from(fields);
        struct str field;
        for (int column = 0; str_split_next(&rest, ' ', &field); column++) {
            char mark = field.ptr[field.len - 1];
            AUTO_FREE char *name =
                mem_strndup(field.ptr, field.len - (mark == '?' || mark == '*'));
            json_put(object, name, column_value(row, column, mark));
        }
        json_push(rows, object);
    }
    return rows;
}

void access_put_first(struct access_request *r, const char *key, json_t *rows)
{
    if (json_array_size(rows) > 0) {
        json_put(r->response, key, json_incref(json_array_get(rows, 0)));
    }
    json_decref(rows);
}

static void run_write(struct access_request *r)
{
    struct db *db = r->db;
    stmt_do(stmt_use(db, SQL_ACCESS_BEGIN));
    if (!db_ok(db)) {
        return;
    }
    handlers[r->t->op->endpoint].fn(r);
    if (!db_ok(db) || !handlers[r->t->op->endpoint].updates_policy) {
        r->t->store->policy_stale = true;
    }
    if (!db_ok(db)) {
        db_reset(db);
        IGNORE_ERR(stmt_run(stmt_use(db, SQL_ACCESS_UNDO), NULL),
                   "it fails only if the whole transaction has failed");
    }
    IGNORE_ERR(stmt_run(stmt_use(db, SQL_ACCESS_END), NULL), "the commit ends it too");
}

static void dispatch(struct track *t)
{
    AUTO_POLICY struct policy *policy = track_policy(t);
    AUTO_JSON json_t *response = json_object();
    struct access_request r = { .t = t,
                                .db = t->db,
                                .args = t->request,
                                .who = &t->op->who,
                                .policy = policy,
                                .now_ms = clock_wall().ms,
                                .response = response };
    if (!access_require(&r, handlers[t->op->endpoint].needs, home, NULL)) {
        return;
    }
    if (endpoint_get(t->op->endpoint)->writes) {
        run_write(&r);
    } else {
        handlers[t->op->endpoint].fn(&r);
    }
    json_emit(response, t->out, false);
}

track_fn access_fn(enum endpoint_id id)
{
    return handlers[id].fn != NULL ? dispatch : NULL;
}
