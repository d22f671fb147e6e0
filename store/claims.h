/* SPDX-License-Identifier: Apache-2.0 */
/* claims.h – artifacts that an agent has named but not yet uploaded in full.
 *
 * Whoever can read a run can read the files whose hashes it has. So in a home with
 * users, the hash that an agent reports is stored as a claim, "HASH:SENDER", which
 * equals no hash and gives access to nothing. When that sender has uploaded all bytes,
 * the coordinator replaces the claim by the hash. */
#ifndef STORE_CLAIMS_H
#define STORE_CLAIMS_H

#include "base/base.h"

struct db;
struct stmt;
struct store_reader;

/* A sender is this many hexadecimal digits. */
#define CLAIM_SENDER_LEN 32
/* In a request of the home's owner to EP_ARTIFACT_KEEP: the claim or provisional hash
 * to replace by its `hash`. */
#define CLAIM_CONFIRM_FIELD "confirm"

/* In the column `hash`, a claim is the hash's bytes followed by the sender's digits. */
struct claim {
    unsigned char bytes[32 + CLAIM_SENDER_LEN];
    size_t len;
};

/* From "HASH:SENDER" or a plain "HASH". */
bool claim_parse(const char *text, struct claim *out);
/* The column's sender (owned), or NULL if it has a plain hash. */
char *claim_sender(struct stmt *row, int column) MUST_USE;
/* Where the sender's uploads arrive; HOME/artifacts for NULL. Owned. */
char *claim_upload_dir(const char *home, const char *sender) MUST_USE;

/* Whether any sender claims the hash with these 32 bytes. */
bool claims_exist(struct db *db, const void *hash);
enum err_code store_hash_is_claimed(struct store_reader *reader,
                                    const char *hash,
                                    bool *claimed_out,
                                    struct err *err);

#endif
