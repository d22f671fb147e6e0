/* SPDX-License-Identifier: Apache-2.0 */
/* spared_runs.c – detaches runs from their parents, and attaches them again. */
#include "store/spared_runs.h"

#include "store/access/access.h"
#include "store/store_internal.h"

static void set_parent(struct db *db, uint64_t run, uint64_t parent)
{
    struct stmt *stmt = stmt_of(db, SQL_RUN_PARENT, run);
    bind_u64(stmt, parent);
    stmt_do(stmt);
}

void spare_runs(struct store *store,
                const struct principal *who,
                uint64_t root,
                bool removes,
                struct spared_runs *out)
{
    /* Trials and repeats always go with their sweep. */
    static const char sql[] =
        "WITH RECURSIVE t (id) AS (VALUES (?1) UNION SELECT c.id FROM runs c JOIN t"
        " ON c.parent = t.id) SELECT r.id, r.parent, r.experiment,"
        " coalesce(s.owner, r.owner, ''),"
        " r.lifecycle < (SELECT lifecycle FROM runs WHERE id = ?1)"
        " FROM t CROSS JOIN runs r ON r.id = t.id"
        " LEFT JOIN sweeps s ON s.run = r.id WHERE r.id <> ?1 AND r.kind IN (0, ?2)";
    const struct policy_target home = { .scope = SCOPE_HOME };
    AUTO_STMT struct stmt row = { .raw = NULL };
    struct db *db = &store->db;
    const struct policy *policy = store_policy(store);
    out->db = db;
    if (!policy_has_users(policy)
        || (!removes && policy_may(policy, who, MAY_OPERATE, home))) {
        return;
    }
    DB_TRY(db, stmt_open(&row, db, sql, &db->failure));
    if (!db_ok(db)) {
        return;
    }
    bind_u64(&row, root);
    bind_i64(&row, removes ? RUN_CLIENT : RUN_SWEEP);
    while (stmt_next(&row)) {
        const char *owner = col_text(&row, 3);
        const struct policy_target target = {
            .scope = SCOPE_EXPERIMENT,
            .id = col_i64(&row, 2),
            .owner = owner,
            .own = who->kind == PRINCIPAL_TRIAL
                   && strcmp(owner, text_or(principal_sweep_owner(who), "")) == 0,
        };
        bool outlives_root = removes && col_i64(&row, 4) != 0;
        if (outlives_root || !policy_may(policy, who, MAY_DELETE, target)) {
            vec_push(&out->links, col_u64(&row, 0));
            vec_push(&out->links, col_u64(&row, 1));
        }
    }
    for (size_t i = 0; i < out->links.len; i += 2) {
        set_parent(db, out->links.ptr[i], 0);
    }
}

void spared_runs_fini(struct spared_runs *spared)
{
    for (size_t i = 0; i < spared->links.len; i += 2) {
        uint64_t parent = spared->links.ptr[i + 1];
        if (stmt_i64(stmt_of(spared->db, SQL_RUN_PARENT_OF, parent), -1) >= 0) {
            set_parent(spared->db, spared->links.ptr[i], parent);
        }
    }
    vec_fini(&spared->links);
}
