/* SPDX-License-Identifier: Apache-2.0 */
/* test_url_secret.c – no password of a URL is written down. */
#include "tests/lib/test.h"

#include "base/mem.h"
#include "base/url_secret.h"

static void test_urls(void **)
{
    static const char *const urls[][2] = {
        { "https://github.com/a/b.git", "https://github.com/a/b.git" },
        { "https://me:secret@github.com/a/b.git", "https://github.com/a/b.git" },
        { "https://token@github.com/a/b@c.git", "https://github.com/a/b@c.git" },
        { "https://me:se@cret@host/x", "https://host/x" },
        { "HTTPS://me:secret@host:8080/x", "HTTPS://host:8080/x" },
        { "https://me:se/cr@et@host/x", "https://host/x" },
        { "https://host:8080/a@b", "https://host:8080/a@b" },
        { "https://[::1]:8080/a@b", "https://[::1]:8080/a@b" },
        { "git+ssh://git:secret@host/a.git", "git+ssh://git@host/a.git" },
        { "ssh://git@host:22/a.git", "ssh://git@host:22/a.git" },
        { "ssh://git:secret@host/a.git", "ssh://git@host/a.git" },
        { "git@github.com:a/b.git", "git@github.com:a/b.git" },
        { "/srv/a@b", "/srv/a@b" },
        { "file:///srv/a@b", "file:///srv/a@b" },
    };
    for (size_t i = 0; i < ARRAY_LEN(urls); i++) {
        AUTO_FREE char *found = url_without_secret(urls[i][0]);
        assert_string_equal(found, urls[i][1]);
    }
}

static void test_messages(void **)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(1000);
    url_hide_secrets(STR_LIT("fatal: unable to access 'https://a:b@c/d/': see "
                             "ssh://git:x@h or me@example.org://"),
                     &out);
    assert_string_equal(strbuf_cstr(&out),
                        "fatal: unable to access 'https://c/d/': see "
                        "ssh://git@h or me@example.org://");
}

int main(void)
{
    const struct CMUnitTest tests[] = { TEST(test_urls), TEST(test_messages) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
