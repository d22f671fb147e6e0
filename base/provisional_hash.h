/* SPDX-License-Identifier: Apache-2.0 */
/* provisional_hash.h – identifies a large file until its SHA-256 is known.
 *
 * It has the form of a hash, so reports, uploads and the store carry it like one. No
 * content can be verified against it. */
#ifndef BASE_PROVISIONAL_HASH_H
#define BASE_PROVISIONAL_HASH_H

#include <string.h>

/* Random digits follow. Finding content whose hash begins so takes 2^128 tries. */
#define PROVISIONAL_HASH_PREFIX "57a6ed00000000000000000000000000"

static inline bool hash_is_provisional(const char *hex)
{
    return strncmp(hex, PROVISIONAL_HASH_PREFIX, sizeof PROVISIONAL_HASH_PREFIX - 1)
           == 0;
}

#endif
