/* SPDX-License-Identifier: Apache-2.0 */
/* test_error_response.c – what servers say, in words and as codes. */
#include "tests/lib/test.h"

#include <string.h>

#include "store/s3/internal.h"

static void says_what_it_means(void **)
{
    static const struct {
        long status;
        const char *body, *region;
        enum err_code code;
        const char *words;
    } cases[] = {
        { 404, "<Code>NoSuchKey</Code>", "", ERR_NOTFOUND,
          "the file is not in bucket 'lab'" },
        { 404, "<Code>NoSuchBucket</Code>", "", ERR_INVALID,
          "bucket 'lab' does not exist" },
        { 403, "<Code>SignatureDoesNotMatch</Code>", "", ERR_DENIED,
          "the access key 'AKIA'" },
        { 403, "<Code>RequestTimeTooSkewed</Code>", "", ERR_DENIED,
          "and 'http://s3' differ" },
        { 503, "<Code>SlowDown</Code>", "", ERR_AGAIN, "is throttling" },
        { 500, "", "", ERR_AGAIN, "returned HTTP 500" },
        { 400, "<Code>Odd</Code><Message>one</Message>", "", ERR_INVALID,
          "400: Odd: one" },
        { 301, "<Code>PermanentRedirect</Code>", "eu-west-1", ERR_INVALID,
          "set AWS_REGION=eu-west-1" },
        { 400, "<Code>AuthorizationHeaderMalformed</Code><Region>eu-2</Region>", "",
          ERR_INVALID, "set AWS_REGION=eu-2" },
        /* That a bucket has a region is no reason by itself. */
        { 403, "<Code>AccessDenied</Code>", "eu-west-1", ERR_DENIED,
          "access denied for the access key" },
        { 400, "Client sent an HTTP request to an HTTPS server.", "", ERR_INVALID,
          "uses https, not http" },
        { 400, "<Code>", "", ERR_INVALID, "HTTP 400" },
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct err err = {};
        const struct bucket_error_response response = { .status = cases[i].status,
                                                        .body = str_from(cases[i].body),
                                                        .region = cases[i].region,
                                                        .bucket = "lab",
                                                        .endpoint = "http://s3",
                                                        .key = "AKIA" };
        assert_int_equal(bucket_explain_error(&response, &err), cases[i].code);
        assert_non_null(strstr(err.msg, cases[i].words));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(says_what_it_means),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
