/* SPDX-License-Identifier: Apache-2.0 */
/* snapshot.c – loads the policy, and keeps the writer's copy up to date. */
#include "store/access/access.h"

#include <unistd.h>

#include "base/mem.h"
#include "base/sys/user.h"
#include "store/store_internal.h"

/* No new model gets the experiment of a deleted one, whatever it is called. */
static void load_monitoring(struct db *db, struct policy *policy)
{
    static const char sql[] = "SELECT e.id, m.id FROM experiments e LEFT JOIN models m"
                              " ON m.name = substr(e.name, instr(e.name, '/') + 1)"
                              " AND e.name NOT GLOB '*" MONITORING_DELETED_MARK "*'"
                              " WHERE e.name GLOB '" MONITORING_EXPERIMENT_PREFIX "*'";
    AUTO_STMT struct stmt row = { .raw = NULL };
    DB_TRY(db, stmt_open(&row, db, sql, &db->failure));
    while (row.raw != NULL && stmt_next(&row)) {
        policy_add_monitoring(policy, col_i64(&row, 0), col_i64(&row, 1));
    }
}

static struct stmt *
select_range(struct db *db, enum sql_id sql, int64_t first, int64_t last)
{
    struct stmt *stmt = stmt_of(db, sql, (uint64_t)first);
    bind_i64(stmt, last);
    return stmt;
}

static void
load_subjects(struct db *db, struct policy *policy, int64_t first, int64_t last)
{
    for (struct stmt *row = select_range(db, SQL_POLICY_SUBJECTS, first, last);
         stmt_next(row);) {
        policy_add_subject(policy,
                           (struct subject_row){ .id = col_u32(row, 0),
                                                 .name = col_text(row, 1),
                                                 .admin = col_i64(row, 2) != 0,
                                                 .removed = col_i64(row, 3) != 0,
                                                 .has_account = !col_is_null(row, 4),
                                                 .uid = col_u32(row, 4) });
    }
    for (struct stmt *row = select_range(db, SQL_POLICY_MEMBERS, first, last);
         stmt_next(row);) {
        policy_add_member(policy, col_u32(row, 0), col_u32(row, 1));
    }
    for (struct stmt *row = select_range(db, SQL_POLICY_GRANTS, first, last);
         stmt_next(row);) {
        policy_add_grant(
            policy, (struct grant_row){ .subject = col_u32(row, 0),
                                        .scope = (enum policy_scope)col_u32(row, 1),
                                        .object = col_i64(row, 2),
                                        .run = col_i64(row, 3) != 0,
                                        .level = (enum permission)col_u32(row, 4) });
    }
    for (struct stmt *row = select_range(db, SQL_POLICY_TOKENS, first, last);
         stmt_next(row);) {
        policy_add_token(policy, col_text(row, 0),
                         (struct token_row){ .id = col_i64(row, 1),
                                             .user = col_u32(row, 2),
                                             .read_only = col_i64(row, 3) != 0,
                                             .expires_ms = col_i64(row, 4) });
    }
    for (struct stmt *row = stmt_use(db, SQL_TOKEN_NEXT); stmt_next(row);) {
        if (col_i64(row, 0) > 1) {
            policy_set_has_tokens(policy);
        }
    }
    load_monitoring(db, policy);
}

struct policy *policy_load(struct db *db)
{
    struct policy *policy = policy_create();
    load_subjects(db, policy, POLICY_EVERYBODY_ID, INT64_MAX);
    return policy;
}

void store_policy_update(struct store *store, int64_t first, int64_t last)
{
    bool may_layer = !store->policy_stale && first > POLICY_EVERYBODY_ID;
    AUTO_POLICY struct policy *layer =
        may_layer ? policy_create_layer(store->policy) : NULL;
    if (layer != NULL) {
        load_subjects(&store->db, layer, first, last);
    }
    store->policy_stale = layer == NULL || !db_ok(&store->db);
    if (!store->policy_stale) {
        policy_unref(store->policy);
        store->policy = policy_ref(layer);
    }
}

struct policy *store_policy(struct store *store)
{
    if (store->policy == NULL || store->policy_stale) {
        struct policy *loaded = policy_load(&store->db);
        /* After a failure nothing is written, so the old snapshot does no harm. */
        store->policy_stale = !db_ok(&store->db);
        if (store->policy_stale && store->policy != NULL) {
            policy_unref(loaded);
        } else {
            policy_unref(store->policy);
            store->policy = loaded;
        }
    }
    return store->policy;
}

void store_grant_creator(struct store *store,
                         const char *creator,
                         enum policy_scope scope,
                         int64_t id)
{
    struct db *db = &store->db;
    struct stmt *stmt = stmt_use(db, SQL_SUBJECT_FIND);
    bind_text(stmt, creator);
    int64_t user = stmt_i64(stmt, 0);
    if (user > 0) {
        stmt = stmt_of(db, SQL_GRANT_PUT, (uint64_t)user);
        bind_i64(stmt, scope);
        bind_i64(stmt, id);
        bind_i64(stmt, 0);
        bind_i64(stmt, PERMISSION_MANAGE);
        stmt_do(stmt);
    }
    /* Inserting an imported experiment may also have deleted grants. */
    store->policy_stale = true;
}

struct principal store_owner(void)
{
    AUTO_FREE char *name = user_name(getuid());
    return principal_make(PRINCIPAL_OWNER, name);
}
