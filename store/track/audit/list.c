/* SPDX-License-Identifier: Apache-2.0 */
/* list.c – reads the audit log, as far as the caller may see it. */
#include "store/track/audit/audit.h"

#include "base/base.h"
#include "store/access/access.h"

#define PAGE_ENTRIES_MAX INT64_C(1000)

/* Of SQL_AUDIT_ENTRIES. */
enum column {
    COL_ID,
    COL_TIME,
    COL_USER,
    COL_USER_KIND,
    COL_CLAIMED_USER,
    COL_ACTION,
    COL_OBJECT,
    COL_MODEL,
    COL_VERSION,
    COL_DETAILS,
    COL_EXPERIMENT,
    COL_MODEL_ID,
};

static json_t *entry_json(struct stmt *row)
{
    static const char *const keys[] = {
        [COL_USER] = "user",
        [COL_USER_KIND] = "user_kind",
        [COL_CLAIMED_USER] = "claimed_user",
        [COL_ACTION] = "action",
        [COL_OBJECT] = "object",
        [COL_MODEL] = "model",
    };
    json_t *entry = json_object();
    json_put_i64(entry, "id", col_i64(row, COL_ID));
    json_put_i64(entry, "time", col_i64(row, COL_TIME));
    for (int column = COL_USER; column <= COL_MODEL; column++) {
        json_put_optional(entry, keys[column], col_text(row, column));
    }
    if (!col_is_null(row, COL_VERSION)) {
        json_put_i64(entry, "version", col_i64(row, COL_VERSION));
    }
    json_t *details = json_loads(col_text(row, COL_DETAILS), 0, NULL);
    json_put(entry, "details", details != NULL ? details : json_object());
    return entry;
}

json_t *audit_get(struct db *db, int64_t id)
{
    struct stmt *row = stmt_of(db, SQL_AUDIT_ONE, (uint64_t)id);
    json_t *entry = stmt_next(row) ? entry_json(row) : NULL;
    stmt_end(row);
    return entry;
}

/* Grants are for the object's managers, and entries without an object for admins. */
static bool
is_visible(const struct policy *policy, const struct principal *who, struct stmt *row)
{
    bool of_model = !col_is_null(row, COL_MODEL_ID);
    if (!of_model && col_is_null(row, COL_EXPERIMENT)) {
        return col_is_null(row, COL_MODEL)
                   ? policy_may(policy, who, MAY_ADMIN, (struct policy_target){})
                   : policy_reads_all(policy, who); /* deleted before schema 9 */
    }
    const struct policy_target target = {
        .scope = of_model ? SCOPE_MODEL : SCOPE_EXPERIMENT,
        .id = col_i64(row, of_model ? COL_MODEL_ID : COL_EXPERIMENT),
    };
    bool is_grant = text_has_head(col_text(row, COL_ACTION), "access", '/');
    return policy_may(policy, who, is_grant ? MAY_GRANT : MAY_READ, target);
}

void audit_list(struct track *t)
{
    AUTO_POLICY struct policy *policy = track_policy(t);
    AUTO_JSON json_t *response = json_object();
    json_t *entries = json_array();
    const char *token = track_text(t, "page_token");
    bool has_end = json_object_get(t->request, "until") != NULL;
    int64_t max = track_i64(t, "max_results");
    int64_t last = INT64_MAX;
    json_put(response, "entries", entries);
    if (token != NULL && num_parse_i64(str_from(token), &last) != ERR_OK) {
        db_fail(t->db, ERR_INVALID, "Invalid page token '%.60s'", token);
    }
    max = max > 0 && max < PAGE_ENTRIES_MAX ? max : PAGE_ENTRIES_MAX;
    struct stmt *row = stmt_use(t->db, SQL_AUDIT_LIST);
    bind_i64(row, last);
    bind_i64(row, track_i64(t, "since"));
    bind_i64(row, has_end ? track_i64(t, "until") : INT64_MAX);
    bind_text(row, track_text(t, "user"));
    bind_text(row, track_text(t, "action"));
    bind_text(row, track_text(t, "object"));
    while (stmt_next(row)) {
        if (!is_visible(policy, &t->op->who, row)) {
            continue;
        }
        if (json_array_size(entries) == (size_t)max) {
            json_put(response, "next_page_token",
                     json_sprintf("%lld", (long long)last));
            stmt_end(row);
            break;
        }
        last = col_i64(row, COL_ID);
        json_push(entries, entry_json(row));
    }
    json_emit(response, t->out, false);
}
