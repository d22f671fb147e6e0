/* SPDX-License-Identifier: Apache-2.0 */
/* error_response.c – maps S3 error responses to error codes and messages. */
#include "store/s3/internal.h"

#include "base/minmax.h"

#define QUOTE_BYTES_MAX 120

/* The value that replaces %s in a message. */
enum with {
    WITH_NOTHING,
    WITH_BUCKET,
    WITH_KEY,
    WITH_ENDPOINT
};
struct known_error {
    const char *code, *message;
    enum err_code err;
    enum with with;
};

static const struct known_error known_errors[] = {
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

static const char *argument_of(const struct bucket_error_response *response,
                               const struct known_error *known_error)
{
    return known_error->with == WITH_BUCKET     ? response->bucket
           : known_error->with == WITH_KEY      ? response->key
           : known_error->with == WITH_ENDPOINT ? response->endpoint
                                                : "";
}

/* Reports a wrong region; the response names the right one in its body or a header. */
static enum err_code other_region(const struct bucket_error_response *response,
                                  struct str code,
                                  struct err *err)
{
    bool redirected = response->status == 301 || response->status == 307
                      || str_eq_c(code, "AuthorizationHeaderMalformed")
                      || str_eq_c(code, "IllegalLocationConstraintException");
    struct str region = bucket_element(response->body, "Region");
    if (region.len == 0) {
        region = str_from(response->region);
    }
    if (!redirected || region.len == 0 || region.len > 40) {
        return ERR_OK;
    }
    return err_set(err, ERR_INVALID,
                   "bucket '%s' is in region '%.*s': set AWS_REGION=%.*s (%.*s)",
                   response->bucket, STR_ARG(region), STR_ARG(region), STR_ARG(code));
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

enum err_code bucket_explain_error(const struct bucket_error_response *response,
                                   struct err *err)
{
    struct str code = bucket_element(response->body, "Code");
    enum err_code region = other_region(response, code, err);
    if (region != ERR_OK) {
        return region;
    }
    if (response->key_is_fixed && str_eq_c(code, "ExpiredToken")) {
        return err_set(
            err, ERR_DENIED,
            "AWS_SESSION_TOKEN has expired, and environment variables cannot "
            "be renewed: use a profile instead (ExpiredToken)");
    }
    for (size_t i = 0; i < ARRAY_LEN(known_errors); i++) {
        const struct known_error *known_error = &known_errors[i];
        if (str_eq_c(code, known_error->code)) {
            AUTO_FREE char *format = mem_strdup(known_error->message);
            char *mark = strstr(format, "%s");
            if (mark != NULL) {
                *mark = '\0';
            }
            return err_set(err, known_error->err, "%s%s%s (%s)", format,
                           argument_of(response, known_error),
                           mark != NULL ? mark + 2 : "", known_error->code);
        }
    }
    if (str_find(response->body, STR_LIT("HTTPS server")) < response->body.len
        || str_find(response->body, STR_LIT("HTTPS port")) < response->body.len) {
        return err_set(err, ERR_INVALID, "'%s' uses https, not http",
                       response->endpoint);
    }
    struct str message = bucket_element(response->body, "Message");
    return err_set(
        err, by_status(response->status), "'%s' returned HTTP %ld%s%.*s%s%.*s",
        response->endpoint, response->status, code.len > 0 ? ": " : "",
        (int)(MIN_OF(code.len, QUOTE_BYTES_MAX)), code.len > 0 ? code.ptr : "",
        message.len > 0 ? ": " : "", (int)(MIN_OF(message.len, QUOTE_BYTES_MAX)),
        message.len > 0 ? message.ptr : "");
}
