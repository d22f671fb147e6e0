/* SPDX-License-Identifier: Apache-2.0 */
/* access.c – reads region, endpoint and TLS settings with the precedence of the AWS
 * tools. */
#include "store/s3/internal.h"

#include <strings.h>

#include "base/sys/environ.h"

/* With the pauses of request.c they span about 3 s. */
#define ATTEMPTS_DEFAULT 6u
#define ATTEMPTS_LIMIT   100u

static bool is_true(const char *text)
{
    return text != NULL && strcasecmp(text, "true") == 0;
}

static char *configured_endpoint(const struct aws_profile *profile)
{
    const char *for_s3 = environ_nonempty("AWS_ENDPOINT_URL_S3");
    struct str in_services =
        ini_nested(aws_section_get(profile->services, "s3"), "endpoint_url");
    if (is_true(aws_setting(profile, "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS",
                            "ignore_configured_endpoint_urls"))) {
        return NULL;
    }
    if (for_s3 != NULL) {
        return mem_strdup(for_s3);
    }
    return environ_nonempty("AWS_ENDPOINT_URL") == NULL && in_services.len > 0
               ? mem_strndup(in_services.ptr, in_services.len)
               : mem_strdup(aws_setting(profile, "AWS_ENDPOINT_URL", "endpoint_url"));
}

static const char *configured_region(const struct aws_profile *profile)
{
    const char *region = environ_nonempty("AWS_REGION");
    region =
        region != NULL ? region : aws_setting(profile, "AWS_DEFAULT_REGION", "region");
    return region != NULL ? region : "us-east-1";
}

/* libcurl would guess a scheme, and a region becomes part of a host name. */
static enum err_code
check_server(const char *region, const char *endpoint, struct err *err)
{
    struct str url = str_from(endpoint);
    if (strpbrk(region, " \t\r\n/:@?#\"'") != NULL) {
        return err_set(err, ERR_INVALID,
                       "'%.60s' is not a region name (AWS_REGION, or region in the "
                       "profile)",
                       region);
    }
    if (endpoint != NULL
        && (strpbrk(endpoint, " \t\r\n") != NULL
            || !(str_starts(url, STR_LIT("http://"))
                 || str_starts(url, STR_LIT("https://"))))) {
        return err_set(
            err, ERR_INVALID,
            "'%.100s' is not a server address: expected http://HOST:PORT or "
            "https://HOST (AWS_ENDPOINT_URL, or endpoint_url in the profile)",
            endpoint);
    }
    return ERR_OK;
}

static enum err_code
read_attempts(const struct aws_profile *profile, unsigned *out, struct err *err)
{
    const char *text = aws_setting(profile, "AWS_MAX_ATTEMPTS", "max_attempts");
    uint64_t attempts = ATTEMPTS_DEFAULT;
    if (text != NULL
        && (num_parse_u64(str_from(text), &attempts) != ERR_OK || attempts == 0)) {
        return err_set(err, ERR_INVALID,
                       "AWS_MAX_ATTEMPTS or max_attempts is '%.40s': expected an "
                       "integer from 1",
                       text);
    }
    *out = attempts < ATTEMPTS_LIMIT ? (unsigned)attempts : ATTEMPTS_LIMIT;
    return ERR_OK;
}

enum err_code bucket_access_read(const struct aws_profile *profile,
                                 const char *server,
                                 struct bucket_access *out,
                                 struct err *err)
{
    const char *space = strchr(server, ' ');
    struct str style = ini_nested(aws_profile_get(profile, "s3"), "addressing_style");
    *out = (struct bucket_access){
        .authorities = mem_strdup(aws_setting(profile, "AWS_CA_BUNDLE", "ca_bundle")),
        .virtual_host = str_eq_c(style, "virtual"),
    };
    if (server[0] != '\0') {
        out->region = mem_strndup(server, strcspn(server, " "));
        out->endpoint = space != NULL ? mem_strdup(space + 1) : NULL;
    } else {
        out->region = mem_strdup(configured_region(profile));
        out->endpoint = configured_endpoint(profile);
    }
    if (out->endpoint == NULL
        && is_true(
            aws_setting(profile, "AWS_USE_FIPS_ENDPOINT", "use_fips_endpoint"))) {
        return err_set(
            err, ERR_INVALID,
            "use_fips_endpoint is not supported: set AWS_ENDPOINT_URL to the "
            "FIPS endpoint");
    }
    enum err_code code = check_server(out->region, out->endpoint, err);
    return code == ERR_OK ? read_attempts(profile, &out->attempts, err) : code;
}

void bucket_access_fini(struct bucket_access *access)
{
    mem_free(access->region);
    mem_free(access->endpoint);
    mem_free(access->authorities);
    *access = (struct bucket_access){ .region = NULL };
}

char *bucket_access_url(const struct bucket_access *access, const char *bucket)
{
    const char *scheme_end =
        access->endpoint != NULL ? strstr(access->endpoint, "://") : NULL;
    if (scheme_end == NULL) {
        return bucket_url(access->endpoint, access->region, bucket);
    }
    const char *host = scheme_end + strlen("://");
    size_t len = strlen(host);
    bool is_name = host[0] != '[' && strspn(host, "0123456789.") < strcspn(host, ":/");
    if (!access->virtual_host || !is_name) {
        return bucket_url(access->endpoint, access->region, bucket);
    }
    while (len > 0 && host[len - 1] == '/') {
        len--;
    }
    return mem_printf("%.*s%s.%.*s", (int)(host - access->endpoint), access->endpoint,
                      bucket, (int)len, host);
}
