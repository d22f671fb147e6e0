/* SPDX-License-Identifier: Apache-2.0 */
/* scan.c – the SQL function hash_rows. */
#include "store/query/scan.h"

#include <sqlite3.h>

#include "base/base.h"
#include "store/query/query.h"

struct receiver {
    scan_hash_fn *fn;
    void *ctx;
};

struct db *scan_db(struct store_reader *reader)
{
    return &reader->db;
}

static uint64_t value_bits(sqlite3_value *value)
{
    switch (sqlite3_value_type(value)) {
    case SQLITE_INTEGER:
        return (uint64_t)sqlite3_value_int64(value);
    case SQLITE_FLOAT:
        return f64_bits(sqlite3_value_double(value));
    case SQLITE_NULL:
        return UINT64_C(0x7ff8a5a5a5a5a5a5); /* a NaN, which SQLite never stores */
    default: {
        const char *bytes = sqlite3_value_blob(value);
        return str_hash64(
            str_from_n(text_or(bytes, ""), (size_t)sqlite3_value_bytes(value)));
    }
    }
}

static void hash_row(sqlite3_context *context, int len, sqlite3_value **values)
{
    const uint64_t odd = UINT64_C(0x9e3779b97f4a7c15);
    const struct receiver *to = sqlite3_user_data(context);
    uint64_t hash = odd;
    for (int i = 0; i < len; i++) {
        hash = (hash ^ value_bits(values[i])) * odd;
        hash = (hash ^ (hash >> 32)) * odd;
        hash ^= hash >> 29;
    }
    to->fn(to->ctx, sqlite3_value_int64(values[0]), hash);
}

void scan_hashes(struct db *db, const char *sql, scan_hash_fn *fn, void *ctx)
{
    const int flags = SQLITE_UTF8 | SQLITE_DIRECTONLY;
    struct receiver to = { .fn = fn, .ctx = ctx };
    int rc = sqlite3_create_function(db->raw, "hash_rows", -1, flags, &to, NULL,
                                     hash_row, sqlite3_result_null);
    DB_TRY(db, rc == SQLITE_OK ? db_exec(db, sql, &db->failure)
                               : db_error(db, rc, "read", &db->failure));
    IGNORE_ERR(sqlite3_create_function(db->raw, "hash_rows", -1, flags, NULL, NULL,
                                       NULL, NULL),
               "the next scan replaces it");
}
