/* SPDX-License-Identifier: Apache-2.0 */
/* query_webhooks.c – finds what a webhook has yet to receive. */
#include "store/webhooks.h"

#include "store/query/query.h"
#include "store/track/audit/audit.h"

enum err_code
store_webhook_ids(struct store_reader *reader, json_t **out, struct err *err)
{
    *out = json_array();
    for (struct stmt *row = stmt_use(&reader->db, SQL_WEBHOOK_IDS); stmt_next(row);) {
        json_push(*out, json_integer(col_i64(row, 0)));
    }
    return db_end(&reader->db, err);
}

enum err_code store_webhook_next(struct store_reader *reader,
                                 int64_t id,
                                 int64_t *after,
                                 json_t **out,
                                 struct err *err)
{
    struct db *db = &reader->db;
    /* Read first, so that an entry that is committed meanwhile is not passed over. */
    int64_t last = stmt_i64(stmt_use(db, SQL_AUDIT_LAST), 0);
    struct stmt *row = stmt_of(db, SQL_WEBHOOK_ONE, (uint64_t)id);
    *out = json_object();
    if (!stmt_next(row)) {
        db_fail(db, ERR_NOTFOUND, "the webhook was removed");
        return db_end(db, err);
    }
    put_col_text(*out, "name", row, 0);
    put_col_text(*out, "url", row, 1);
    put_col_text(*out, "secret", row, 2);
    stmt_end(row);
    row = stmt_of(db, SQL_WEBHOOK_NEXT, (uint64_t)id);
    bind_i64(row, *after);
    json_t *entry = audit_get(db, stmt_i64(row, 0));
    if (entry != NULL) {
        json_put(*out, "entry", entry);
    } else if (db_ok(db)) {
        *after = last;
    }
    return db_end(db, err);
}
