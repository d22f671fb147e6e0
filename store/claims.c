/* SPDX-License-Identifier: Apache-2.0 */
/* claims.c – the stored form of claims, and their confirmation. */
#include "store/claims.h"

#include "store/store_internal.h"

bool claim_parse(const char *text, struct claim *out)
{
    struct artifact_hash hash;
    size_t len = strcspn(text, ":");
    AUTO_FREE char *hex = mem_strndup(text, len);
    size_t sender_len = text[len] != '\0' ? CLAIM_SENDER_LEN : 0;
    if (!artifact_hash_parse(hex, &hash)
        || (sender_len > 0 && strlen(text + len + 1) != sender_len)) {
        return false;
    }
    memcpy(out->bytes, hash.bytes, sizeof hash.bytes);
    memcpy(out->bytes + sizeof hash.bytes, text + strlen(text) - sender_len,
           sender_len);
    out->len = sizeof hash.bytes + sender_len;
    return true;
}

char *claim_sender(struct stmt *row, int column)
{
    size_t len = 0;
    const char *bytes = col_blob(row, column, &len);
    return len == ARTIFACT_HASH_BYTES + CLAIM_SENDER_LEN
               ? mem_strndup(bytes + ARTIFACT_HASH_BYTES, CLAIM_SENDER_LEN)
               : NULL;
}

/* Among the unfinished uploads of clients, so that `gc` removes abandoned ones. */
char *claim_upload_dir(const char *home, const char *sender)
{
    return sender != NULL ? mem_printf("%s/artifacts/.received/%s", home, sender)
                          : mem_printf("%s/artifacts", home);
}

bool claims_exist(struct db *db, const void *hash)
{
    static const char sql[] = "SELECT 1 FROM artifacts WHERE hash > ? AND hash < ?";
    unsigned char end[ARTIFACT_HASH_BYTES + 1] = { [ARTIFACT_HASH_BYTES] = 0xff };
    AUTO_STMT struct stmt row = { .db = db };
    memcpy(end, hash, ARTIFACT_HASH_BYTES);
    DB_TRY(db, stmt_open(&row, db, sql, &db->failure));
    bind_blob(&row, hash, ARTIFACT_HASH_BYTES);
    bind_blob(&row, end, sizeof end);
    return stmt_next(&row);
}
