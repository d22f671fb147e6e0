/* SPDX-License-Identifier: Apache-2.0 */
/* test_secret_mask.c – secrets are masked however a stream is split. */
#include "tests/lib/test.h"

#include <string.h>

#include "agent/process/streams.h"
#include "base/mem.h"

static void add_secret(struct secret_mask *mask, const char *value)
{
    struct err err = {};
    assert_ok(secret_mask_add(mask, "NAME", value, &err), &err);
}

static void expect_masked(const char *const *values, const char *text, const char *want)
{
    struct secret_mask mask = { .starts = { false } };
    for (size_t i = 0; values[i] != NULL; i++) {
        add_secret(&mask, values[i]);
    }
    AUTO_FREE char *whole = secret_mask_text(&mask, text);
    assert_string_equal(whole, want);
    for (size_t size = 1; size <= strlen(text); size++) {
        struct secret_stream stream = { .masked = 0 };
        AUTO_STRBUF struct strbuf out = STRBUF_INIT(1024);
        for (size_t at = 0; at < strlen(text); at += size) {
            struct str chunk = str_sub(str_from(text), at, size);
            strbuf_add_str(&out, secret_stream_add(&stream, &mask, chunk, false));
        }
        strbuf_add_str(&out, secret_stream_add(&stream, &mask, STR_LIT(""), true));
        assert_string_equal(strbuf_cstr(&out), want);
        secret_stream_fini(&stream);
    }
    secret_mask_fini(&mask);
}

static void test_any_split(void **)
{
    const char *const one[] = { "hf_abcdef", NULL };
    expect_masked(one, "a hf_hf_abcdef b\nhf_abcdefhf_abcdef", "a hf_*** b\n******");
    expect_masked(one, "ends like one: hf_abc", "ends like one: hf_abc");
    const char *const overlap[] = { "k2345678", "5678abcd", "k2345678-long", NULL };
    expect_masked(overlap, "<k2345678abcd> k2345678-long k2345678-lo",
                  "<***> *** ***-lo");
}

static void test_other_forms(void **)
{
    const char *const quoted[] = { "pass/\"word\"\n", NULL };
    expect_masked(quoted, "pass/\"word\" pass/\\\"word\\\" pass%2F%22word%22",
                  "*** *** ***");
    expect_masked(quoted, "pass/%22word%22 pass/\\\\\\\"word\\\\\\\"", "*** ***");
    const char *const wide[] = { "p\xc3\xa4ss \xf0\x9f\x94\x91", NULL };
    expect_masked(wide, "p\\u00e4ss \\ud83d\\udd11|p%C3%A4ss+%F0%9F%94%91", "***|***");
    const char *const lines[] = { "first line\nsecond line", NULL };
    expect_masked(lines, "first line\nsecond line|first line\r\nsecond line",
                  "***|***\r\n***");
}

static void test_unusable_values(void **)
{
    struct secret_mask mask = { .starts = { false } };
    assert_code(secret_mask_add(&mask, "PIN", "1234", NULL), ERR_INVALID);
    assert_code(secret_mask_add(&mask, "PIN", "12345678", NULL), ERR_INVALID);
    assert_code(secret_mask_add(&mask, "PIN", NULL, NULL), ERR_NOTFOUND);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_any_split),
        TEST(test_other_forms),
        TEST(test_unusable_values),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
