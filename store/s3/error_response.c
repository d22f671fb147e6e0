/* SPDX-License-Identifier: Apache-2.0 */
/* error_response.c – see refusal.h. Knows codes of S3's errors, as Amazon and others
 * use them.
 */
#include "store/s3/error_response.h"

#include <string.h>

#include "base/mem.h"
#include "store/s3/request.h"

#define WORDS_MAX 120

/* What an error code comes to. %s: one word that explains it. */
enum with {
    WITH_NOTHING,
    WITH_BUCKET,
    WITH_KEY,
    WITH_ENDPOINT
};
struct meaning {
    const char *code, *words;
    enum err_code err;
    enum with with;
};

static const struct meaning meanings[] = {
    { "NoSuchKey", "the file is not in bucket '%s'", ERR_NOTFOUND, WITH_BUCKET },
    { "NoSuchUpload", "no such upload in bucket '%s'", ERR_NOTFOUND, WITH_BUCKET },
    { "NoSuchBucket", "bucket '%s' does not exist", ERR_INVALID, WITH_BUCKET },
    { "AllAccessDisabled", "all access to bucket '%s' is disabled", ERR_DENIED,
      WITH_BUCKET },
    { "InvalidAccessKeyId", "the server does not recognise the access key '%s'",
      ERR_DENIED, WITH_KEY },
    { "SignatureDoesNotMatch", "the secret key does not match the access key '%s'",
      ERR_DENIED, WITH_KEY },
    { "AccessDenied",
      "access denied for the access key '%s': check its permissions on the bucket",
      ERR_DENIED, WITH_KEY },
    { "ExpiredToken", "the session token of the access key '%s' has expired",
      ERR_DENIED, WITH_KEY },
    { "InvalidToken", "AWS_SESSION_TOKEN does not match the access key '%s'",
      ERR_DENIED, WITH_KEY },
    { "InvalidTokenId", "AWS_SESSION_TOKEN does not match the access key '%s'",
      ERR_DENIED, WITH_KEY },
    { "RequestTimeTooSkewed",
      "the clocks of this machine and '%s' differ by more than 15 minutes", ERR_DENIED,
      WITH_ENDPOINT },
    { "RequestExpired", "the clocks of this machine and '%s' differ too much",
      ERR_DENIED, WITH_ENDPOINT },
    { "XAmzContentSHA256Mismatch",
      "the local file has been damaged: its bytes do not match its hash", ERR_CORRUPT,
      WITH_NOTHING },
    { "InvalidRange", "the file is truncated in bucket '%s'", ERR_CORRUPT,
      WITH_BUCKET },
    { "EntityTooLarge", "the file is too large for bucket '%s'", ERR_TOOBIG,
      WITH_BUCKET },
    { "RequestTimeout", "the upload to '%s' was too slow", ERR_AGAIN, WITH_ENDPOINT },
    { "SlowDown", "the server is throttling requests", ERR_AGAIN, WITH_NOTHING },
};

static const char *word_of(const struct bucket_refusal *refusal,
                           const struct meaning *meaning)
{
    return meaning->with == WITH_BUCKET     ? refusal->bucket
           : meaning->with == WITH_KEY      ? refusal->key
           : meaning->with == WITH_ENDPOINT ? refusal->endpoint
                                            : "";
}

/* Another region, which the answer names in one of several places. */
static enum err_code
other_region(const struct bucket_refusal *refusal, struct str code, struct err *err)
{
    bool told = refusal->status == 301 || refusal->status == 307
                || str_eq_c(code, "AuthorizationHeaderMalformed")
                || str_eq_c(code, "IllegalLocationConstraintException");
    struct str region = bucket_element(refusal->body, "Region");
    if (region.len == 0) {
        region = str_from(refusal->region);
    }
    if (!told || region.len == 0 || region.len > 40) {
        return ERR_OK;
    }
    return err_set(err, ERR_INVALID,
                   "bucket '%s' is in region '%.*s': set AWS_REGION=%.*s (%.*s)",
                   refusal->bucket, STR_ARG(region), STR_ARG(region), STR_ARG(code));
}

static enum err_code by_status(long status)
{
    bool transient = (status >= 500 && status != 501) || status == 408 || status == 429
                     || status == 200; /* it failed after it had sent the status */
    return status == 404                    ? ERR_NOTFOUND
           : status == 401 || status == 403 ? ERR_DENIED
           : transient                      ? ERR_AGAIN
                                            : ERR_INVALID;
}

enum err_code bucket_refused(const struct bucket_refusal *refusal, struct err *err)
{
    struct str code = bucket_element(refusal->body, "Code");
    enum err_code region = other_region(refusal, code, err);
    if (region != ERR_OK) {
        return region;
    }
    if (refusal->key_is_fixed && str_eq_c(code, "ExpiredToken")) {
        return err_set(
            err, ERR_DENIED,
            "AWS_SESSION_TOKEN has expired, and environment variables cannot "
            "be renewed: use a profile instead (ExpiredToken)");
    }
    for (size_t i = 0; i < ARRAY_LEN(meanings); i++) {
        const struct meaning *meaning = &meanings[i];
        if (str_eq_c(code, meaning->code)) {
            AUTO_FREE char *format = mem_strdup(meaning->words);
            char *mark = strstr(format, "%s");
            if (mark != NULL) {
                *mark = '\0';
            }
            return err_set(err, meaning->err, "%s%s%s (%s)", format,
                           word_of(refusal, meaning), mark != NULL ? mark + 2 : "",
                           meaning->code);
        }
    }
    if (str_find(refusal->body, STR_LIT("HTTPS server")) < refusal->body.len
        || str_find(refusal->body, STR_LIT("HTTPS port")) < refusal->body.len) {
        return err_set(err, ERR_INVALID, "'%s' uses https, not http",
                       refusal->endpoint);
    }
    struct str words = bucket_element(refusal->body, "Message");
    return err_set(err, by_status(refusal->status),
                   "'%s' returned HTTP %ld%s%.*s%s%.*s", refusal->endpoint,
                   refusal->status, code.len > 0 ? ": " : "",
                   (int)(code.len < WORDS_MAX ? code.len : WORDS_MAX),
                   code.len > 0 ? code.ptr : "", words.len > 0 ? ": " : "",
                   (int)(words.len < WORDS_MAX ? words.len : WORDS_MAX),
                   words.len > 0 ? words.ptr : "");
}
