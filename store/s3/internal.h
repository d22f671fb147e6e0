/* SPDX-License-Identifier: Apache-2.0 */
/* internal.h – declarations that only the files of store/s3/ use. */
#ifndef STORE_S3_INTERNAL_H
#define STORE_S3_INTERNAL_H

#include "base/base.h"
#include "base/json.h"
#include "base/times.h"
#include "package/blob.h"
#include "store/s3/s3.h"

/* ---- access.c: which server is contacted, and how: from the environment variables and
 * the profile that the AWS tools read. */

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
                                 struct err *err);
void bucket_access_fini(struct bucket_access *access);
#define AUTO_BUCKET_ACCESS CLEANUP(bucket_access_fini)

/* The URL of the bucket, without a slash at its end (mem_free). */
char *bucket_access_url(const struct bucket_access *access,
                        const char *bucket) MUST_USE;

/* ---- address.c: S3 addresses ("s3://BUCKET/PREFIX") and their URL encoding. Pure. */

/* An S3 key has at most 1,024 bytes, and winnow appends 98 to the prefix. */
#define BUCKET_PREFIX_BYTES_MAX 900

struct bucket_address {
    char *bucket;
    char *prefix; /* without slashes at its ends; "" when there is none */
};

/* ERR_INVALID if the address is malformed. */
enum err_code
bucket_address_parse(const char *text, struct bucket_address *out, struct err *err);
void bucket_address_fini(struct bucket_address *address);
#define AUTO_BUCKET_ADDRESS CLEANUP(bucket_address_fini)
/* The canonical form of the address (mem_free). */
char *bucket_address_print(const struct bucket_address *address) MUST_USE;

/* The URL of a bucket without a trailing slash (mem_free). It is path-style for a
 * custom endpoint, and for names that Amazon's certificate does not cover. */
char *bucket_url(const char *endpoint, const char *region, const char *bucket) MUST_USE;

/* ---- shared: shared by bucket.c and parts.c. */

struct bucket {
    struct bucket_address address;
    struct bucket_connection *connection;
    const atomic_bool *stop; /* may be NULL */
};

/* PREFIX/FOLDER/NAME, URL-encoded (mem_free). */
char *
bucket_key(const struct bucket *bucket, const char *folder, const char *name) MUST_USE;

/* Larger files use a multipart upload, with parts of at least this size. */
#define PART_BYTES ((uint64_t)16 * 1024 * 1024)
/* S3's limit for one upload. */
#define PARTS_MAX 10000

/* A file's parts, and the SHA-256 of each. */
struct bucket_parts {
    uint64_t bytes; /* of each but the last */
    size_t len;
    struct blob_hash *hashes; /* mem_free, also after an error */
};

/* Reads the file once. ERR_CORRUPT: its bytes do not have the hash that names it. */
enum err_code bucket_hash_parts(const struct bucket *bucket,
                                const struct bucket_file *file,
                                struct bucket_parts *out,
                                struct err *err);
enum err_code bucket_put_parts(struct bucket *bucket,
                               const struct bucket_file *file,
                               const struct bucket_parts *parts,
                               struct err *err);

/* ---- credentials.c: finds credentials in the order of the AWS tools: environment
 * variables, the credentials file, credential_process, the config file. They are never
 * stored, and no network address is contacted for them. Blocking; any thread. */

/* Zeroed: none. All strings are owned. */
struct aws_credentials {
    char *key, *secret;
    char *token;           /* of a session; NULL: none */
    bool from_environment; /* so they cannot be renewed */
    char *process;        /* the credential_process that printed them; NULL: none … */
    struct wall renew_at; /* … it runs again from then on … */
    struct wall expires;  /* … and if that fails, they are used until then */
};

/* Brings *credentials up to date: files are read each time, a credential_process runs
 * only when its last output is about to expire. ERR_DENIED: there are none, or their
 * source is not supported; the message names it. */
enum err_code aws_credentials_update(struct aws_credentials *credentials,
                                     const struct aws_profile *profile,
                                     struct err *err);
/* Leaves it zeroed. */
void aws_credentials_fini(struct aws_credentials *credentials);

/* ---- error_response.c: converts an S3 error response to an error with a remedy. Pure.
 */

struct bucket_error_response {
    long status;
    struct str body;    /* as the server sent it */
    const char *region; /* from x-amz-bucket-region; "": none */
    const char *bucket, *endpoint, *key;
    bool key_is_fixed; /* it is from the environment, so it cannot be renewed */
};

enum err_code bucket_explain_error(const struct bucket_error_response *response,
                                   struct err *err);

/* ---- ini.c: the syntax of ~/.aws/config and ~/.aws/credentials, which is that of
 * Python's configparser and shlex, as botocore uses them. Pure. */

/* Gives {section: {key: value}}, in the file's order, with keys in lower case. The
 * lines of a value are joined with '\n'. ERR_INVALID: the message has the line's number
 * but not its text, which may be a secret. */
enum err_code ini_parse(struct str text, json_t **out, struct err *err);

/* The value of `key` in a value that consists of indented `key = value` lines; empty if
 * there is none. Borrowed from `value`, which may be NULL. */
struct str ini_nested(const char *value, const char *key);

/* Splits at spaces, with the quotes and backslashes of a POSIX shell; nothing is
 * expanded. Gives an array of strings, or NULL if a quote is not closed. */
json_t *ini_split_words(struct str text) MUST_USE;

/* ---- profile.c: the selected profile of ~/.aws/config and ~/.aws/credentials.
 * Blocking; any thread. */

/* Sections are objects of strings, or NULL if the file has no such section. */
struct aws_profile {
    const char *name; /* borrowed from the environment */
    json_t *credentials;
    json_t *config;
    json_t *services; /* the section of the config file that the profile refers to */
};

/* Missing files are no error. ERR_DENIED: a file has wrong syntax, or a profile or
 * section that was asked for does not exist. */
enum err_code aws_profile_read(struct aws_profile *out, struct err *err);
void aws_profile_fini(struct aws_profile *profile);
#define AUTO_AWS_PROFILE CLEANUP(aws_profile_fini)

/* These return NULL for what is missing or empty. */
const char *aws_section_get(const json_t *section, const char *key);
/* The credentials file overrides the config file. */
const char *aws_profile_get(const struct aws_profile *profile, const char *key);
/* The environment variable overrides the profile. */
const char *
aws_setting(const struct aws_profile *profile, const char *variable, const char *key);

#endif
