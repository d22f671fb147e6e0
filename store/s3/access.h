/* SPDX-License-Identifier: Apache-2.0 */
/* access.h – which server is contacted, and how: from the environment variables and the
 * profile that the AWS tools read. */
#ifndef STORE_S3_ACCESS_H
#define STORE_S3_ACCESS_H

#include <stdbool.h>

#include "base/compiler.h"
#include "base/err.h"

struct aws_profile;

/* All strings are owned. */
struct bucket_access {
    char *region;      /* us-east-1 unless one is set */
    char *endpoint;    /* NULL: Amazon's */
    char *authorities; /* CA bundle; NULL: the system's */
    bool virtual_host; /* the bucket is part of the endpoint's host name */
    unsigned attempts; /* for a request that fails with a transient error */
};

/* Fills in *out, also if it returns an error about a wrong setting. `server` is
 * "REGION" or "REGION ENDPOINT" to override these two, or "". */
enum err_code bucket_access_read(const struct aws_profile *profile,
                                 const char *server,
                                 struct bucket_access *out,
                                 struct err *err) MUST_USE;
void bucket_access_fini(struct bucket_access *access);
#define AUTO_BUCKET_ACCESS CLEANUP(bucket_access_fini)

/* The URL of the bucket, without a slash at its end (mem_free). */
char *bucket_access_url(const struct bucket_access *access,
                        const char *bucket) MUST_USE;

#endif
