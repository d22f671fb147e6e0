/* SPDX-License-Identifier: Apache-2.0 */
/* token.h – generates and recognises access tokens. Thread-safe. */
#ifndef STORE_ACCESS_TOKEN_H
#define STORE_ACCESS_TOKEN_H

#include "core/access/policy.h"

/* Distinguishes tokens from other passwords, also for secret scanners. */
#define TOKEN_PREFIX "wnw_"
/* A SHA-256 in hexadecimal digits, with its NUL. */
#define TOKEN_HASH_SIZE 65

/* A new token, for mem_free. */
char *token_generate(void) MUST_USE;
void token_hash(const char *token, char hash_out[TOKEN_HASH_SIZE]);

/* PRINCIPAL_NONE if the token is NULL, unknown, revoked or expired. */
struct principal
token_principal(const struct policy *policy, const char *token, int64_t now_ms);

#endif
