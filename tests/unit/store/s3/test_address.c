/* SPDX-License-Identifier: Apache-2.0 */
/* test_address.c – addresses of buckets, and how they stand in URLs. */
#include "tests/lib/test.h"

#include <string.h>

#include "base/mem.h"
#include "base/text.h"
#include "store/s3/internal.h"

static void assert_reads(const char *text,
                         const char *bucket,
                         const char *prefix,
                         const char *again)
{
    struct err err = {};
    AUTO_BUCKET_ADDRESS struct bucket_address address = { .bucket = NULL };
    assert_ok(bucket_address_parse(text, &address, &err), &err);
    assert_string_equal(address.bucket, bucket);
    assert_string_equal(address.prefix, prefix);
    AUTO_FREE char *printed = bucket_address_print(&address);
    assert_string_equal(printed, again);
}

static void reads_addresses(void **)
{
    assert_reads("s3://lab", "lab", "", "s3://lab");
    assert_reads("s3://lab/", "lab", "", "s3://lab");
    assert_reads("s3://lab/a b/grün/", "lab", "a b/grün", "s3://lab/a b/grün");
    assert_reads("s3://my.lab-1/x", "my.lab-1", "x", "s3://my.lab-1/x");
}

static void refuses_others(void **)
{
    static const char *const cases[] = {
        "",
        "lab/x",
        "s3:/lab",
        "S3://lab",
        "s3://",
        "s3://ab",
        "s3://-lab",
        "s3://lab.",
        "s3://a..b",
        "s3://a b",
        "s3://lab//x",
        "s3://lab/x//y",
        "s3://lab/../x",
        "s3://lab/./x",
        "s3://lab/a\nb",
        "s3://lab/\xff",
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct bucket_address address = { .bucket = NULL };
        assert_int_equal(bucket_address_parse(cases[i], &address, NULL), ERR_INVALID);
    }
}

static void escapes_as_signatures_want_it(void **)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(1000);
    url_escape(str_from("epoch=3-a_b.c~d/e f+ü%"), true, &out);
    url_escape(str_from("/"), false, &out);
    assert_string_equal(strbuf_cstr(&out), "epoch%3D3-a_b.c~d/e%20f%2B%C3%BC%25%2F");
}

static void assert_url(const char *endpoint,
                       const char *region,
                       const char *bucket,
                       const char *expected)
{
    AUTO_FREE char *url = bucket_url(endpoint, region, bucket);
    assert_string_equal(url, expected);
}

/* A certificate for *.s3… covers no name with a dot. */
static void makes_urls(void **)
{
    assert_url(NULL, "eu-west-1", "lab", "https://lab.s3.eu-west-1.amazonaws.com");
    assert_url(NULL, "eu-west-1", "my.lab",
               "https://s3.eu-west-1.amazonaws.com/my.lab");
    assert_url(NULL, "cn-north-1", "lab", "https://lab.s3.cn-north-1.amazonaws.com.cn");
    assert_url("http://127.0.0.1:9000/", "x", "lab", "http://127.0.0.1:9000/lab");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reads_addresses),
        cmocka_unit_test(refuses_others),
        cmocka_unit_test(escapes_as_signatures_want_it),
        cmocka_unit_test(makes_urls),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
