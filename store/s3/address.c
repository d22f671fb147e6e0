/* SPDX-License-Identifier: Apache-2.0 */
/* address.c – parses S3 addresses and builds bucket URLs. */
#include "store/s3/internal.h"

#include "base/ascii.h"
#include "base/minmax.h"

#define SCHEME "s3://"

static enum err_code check_bucket(struct str bucket, struct err *err)
{
    bool good = bucket.len >= 3 && bucket.len <= 63 && ascii_is_alnum(bucket.ptr[0])
                && ascii_is_alnum(bucket.ptr[bucket.len - 1]);
    for (size_t i = 0; i < bucket.len && good; i++) {
        char c = bucket.ptr[i];
        good = ascii_is_alnum(c) || c == '-' || c == '_'
               || (c == '.' && bucket.ptr[i - 1] != '.');
    }
    return good ? ERR_OK
                : err_set(err, ERR_INVALID,
                          "'%.*s' is not a valid bucket name: expected 3 to 63 "
                          "letters, digits, dots and hyphens",
                          (int)(MIN_OF(bucket.len, 80)),
                          bucket.len > 0 ? bucket.ptr : "");
}

static enum err_code check_prefix(struct str prefix, struct err *err)
{
    struct str rest = prefix;
    struct str part;
    if (prefix.len > BUCKET_PREFIX_BYTES_MAX || !str_is_utf8(prefix)) {
        return err_set(err, ERR_INVALID,
                       "the S3 prefix must be UTF-8 and at most %d bytes long",
                       BUCKET_PREFIX_BYTES_MAX);
    }
    for (size_t i = 0; i < prefix.len; i++) {
        if ((unsigned char)prefix.ptr[i] < 0x20 || prefix.ptr[i] == 0x7f) {
            return err_set(err, ERR_INVALID,
                           "the S3 prefix contains a control character");
        }
    }
    while (prefix.len > 0 && str_split_next(&rest, '/', &part)) {
        if (part.len == 0 || str_eq_c(part, ".") || str_eq_c(part, "..")) {
            return err_set(err, ERR_INVALID,
                           "the S3 prefix has an empty, '.' or '..' component");
        }
    }
    return ERR_OK;
}

enum err_code
bucket_address_parse(const char *text, struct bucket_address *out, struct err *err)
{
    struct str whole = str_from(text);
    if (!str_starts(whole, STR_LIT(SCHEME))) {
        return err_set(err, ERR_INVALID, "'%.80s': expected s3://BUCKET/PREFIX", text);
    }
    struct str rest = str_sub(whole, strlen(SCHEME), whole.len);
    size_t slash = str_chr(rest, '/');
    struct str bucket = str_sub(rest, 0, slash);
    struct str prefix = str_sub(rest, slash + 1, rest.len);
    while (prefix.len > 0 && prefix.ptr[prefix.len - 1] == '/') {
        prefix.len--;
    }
    enum err_code code = check_bucket(bucket, err);
    code = code == ERR_OK ? check_prefix(prefix, err) : code;
    if (code == ERR_OK) {
        out->bucket = mem_strndup(bucket.ptr, bucket.len);
        out->prefix =
            prefix.len > 0 ? mem_strndup(prefix.ptr, prefix.len) : mem_strdup("");
    }
    return code;
}

void bucket_address_fini(struct bucket_address *address)
{
    mem_free(address->bucket);
    mem_free(address->prefix);
    *address = (struct bucket_address){ .bucket = NULL };
}

char *bucket_address_print(const struct bucket_address *address)
{
    return mem_printf(SCHEME "%s%s%s", address->bucket,
                      address->prefix[0] != '\0' ? "/" : "", address->prefix);
}

char *bucket_url(const char *endpoint, const char *region, const char *bucket)
{
    if (endpoint != NULL) {
        size_t len = strlen(endpoint);
        while (len > 0 && endpoint[len - 1] == '/') {
            len--;
        }
        return mem_printf("%.*s/%s", (int)len, endpoint, bucket);
    }
    const char *end = strncmp(region, "cn-", 3) == 0 ? ".cn" : "";
    return strchr(bucket, '.') != NULL || strchr(bucket, '_') != NULL
               ? mem_printf("https://s3.%s.amazonaws.com%s/%s", region, end, bucket)
               : mem_printf("https://%s.s3.%s.amazonaws.com%s", bucket, region, end);
}
