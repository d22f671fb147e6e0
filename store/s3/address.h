/* SPDX-License-Identifier: Apache-2.0 */
/* address.h – S3 addresses ("s3://BUCKET/PREFIX") and their URL encoding. Pure. */
#ifndef STORE_S3_ADDRESS_H
#define STORE_S3_ADDRESS_H

#include "base/compiler.h"
#include "base/err.h"
#include "base/str.h"
#include "base/strbuf.h"

/* An S3 key has at most 1,024 bytes, and winnow appends 98 to the prefix. */
#define BUCKET_PREFIX_BYTES_MAX 900

struct bucket_address {
    char *bucket;
    char *prefix; /* without slashes at its ends; "" when there is none */
};

/* ERR_INVALID if the address is malformed. */
enum err_code bucket_address_parse(const char *text,
                                   struct bucket_address *out,
                                   struct err *err) MUST_USE;
void bucket_address_fini(struct bucket_address *address);
#define AUTO_BUCKET_ADDRESS CLEANUP(bucket_address_fini)
/* The canonical form of the address (mem_free). */
char *bucket_address_print(const struct bucket_address *address) MUST_USE;

/* The URL of a bucket without a trailing slash (mem_free). It is path-style for a
 * custom endpoint, and for names that Amazon's certificate does not cover. */
char *bucket_url(const char *endpoint, const char *region, const char *bucket) MUST_USE;

#endif
