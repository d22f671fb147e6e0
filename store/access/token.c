/* SPDX-License-Identifier: Apache-2.0 */
/* token.c – access tokens. With 256 random bits they cannot be guessed, so a fast hash
 * without salt protects them, and the time of looking one up reveals nothing useful. */
#include "store/access/access.h"

#include <sodium.h>

#include "base/ascii.h"
#include "base/base.h"
#include "base/sys/clock.h"

#define TOKEN_RANDOM_BYTES 32

char *token_generate(void)
{
    uint8_t random[TOKEN_RANDOM_BYTES];
    char hex[2 * sizeof random + 1];
    clock_entropy(random, sizeof random);
    ascii_hex_print(random, sizeof random, hex);
    return mem_printf(TOKEN_PREFIX "%s", hex);
}

void token_hash(const char *token, char hash_out[TOKEN_HASH_SIZE])
{
    uint8_t digest[crypto_hash_sha256_BYTES];
    crypto_hash_sha256(digest, (const uint8_t *)token, strlen(token));
    ascii_hex_print(digest, sizeof digest, hash_out);
}

struct principal
token_principal(const struct policy *policy, const char *token, int64_t now_ms)
{
    char hash[TOKEN_HASH_SIZE];
    token_hash(token != NULL ? token : "", hash);
    return policy_token(policy, hash, now_ms);
}
