/* SPDX-License-Identifier: Apache-2.0 */
/* address.h – "s3://BUCKET/PREFIX" and how its parts stand in a URL. Pure. */
#ifndef STORE_S3_ADDRESS_H
#define STORE_S3_ADDRESS_H

#include "base/compiler.h"
#include "base/err.h"
#include "base/str.h"
#include "base/strbuf.h"

/* Of a prefix; a key of S3 has 1,024, and ours end in 98. */
#define BUCKET_PREFIX_BYTES_MAX 900

struct bucket_address {
    char *bucket;
    char *prefix; /* without slashes at its ends; "" when there is none */
};

/* ERR_INVALID: what is wrong with it. */
enum err_code bucket_address_parse(const char *text,
                                   struct bucket_address *out,
                                   struct err *err) MUST_USE;
void bucket_address_fini(struct bucket_address *address);
#define AUTO_BUCKET_ADDRESS CLEANUP(bucket_address_fini)
/* The same address always as the same text (mem_free). */
char *bucket_address_print(const struct bucket_address *address) MUST_USE;

/* Appends text as it stands in a URL and as signatures want it: everything but
 * unreserved characters, and slashes with `path`, as %XX. */
void bucket_escape(struct str text, bool path, struct strbuf *out);

/* The URL of a bucket without a slash at its end (mem_free). With an endpoint of its
 * own, and where dots in the name would not fit Amazon's certificate, the bucket is the
 * first part of the path. */
char *bucket_url(const char *endpoint, const char *region, const char *bucket) MUST_USE;

#endif
