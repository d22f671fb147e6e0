/* SPDX-License-Identifier: Apache-2.0 */
/* test_spec_secret.c – the password of a project goes, the rest of the file stays. */
#include "tests/lib/test.h"

#include <string.h>

#include "base/mem.h"
#include "core/spec/spec_secret.h"

static void test_texts(void **)
{
    static const char *const texts[][2] = {
        { "project: {git: 'https://a:pw@h/x.git', rev: v1} # mine\nname: a # b\n",
          "project: {git: 'https://h/x.git', rev: v1} # mine\nname: a # b\n" },
        { "name: x\nproject:\n  # ours\n  git: https://token@h/x.git#sub\n  rev: a\n",
          "name: x\nproject:\n  # ours\n  git: https://h/x.git#sub\n  rev: a\n" },
        /* Written with escapes. */
        { "name: x\nproject: {git: \"https\\x3a//a:pw\\x40h/x\"}\n",
          "name: x\nproject: {git: \"https://h/x\"}\n" },
        /* In comments too. */
        { "# was https://a:old@h/x\nproject: {git: 'ssh://g:pw@h/x'} # or "
          "https://t@h\n",
          "# was https://h/x\nproject: {git: 'ssh://g@h/x'} # or https://h\n" },
        /* What the program needs it keeps. */
        { "command: get https://a:pw@h/x.git\nproject: {git: 'https://a:pw@h/x.git'}\n",
          "command: get https://a:pw@h/x.git\nproject: {git: \"https://h/x.git\"}\n" },
        { "command: \"get # https://a:pw@h/x\"\n",
          "command: \"get # https://a:pw@h/x\"\n" },
        { "project: {git: 'git@h:x'}\n", "project: {git: 'git@h:x'}\n" },
        { "a: [@\n", "a: [@\n" },
        { "", "" },
    };
    for (size_t i = 0; i < ARRAY_LEN(texts); i++) {
        AUTO_FREE char *text =
            spec_text_without_secret(texts[i][0], strlen(texts[i][0]));
        assert_string_equal(text, texts[i][1]);
        AUTO_FREE char *again = spec_text_without_secret(text, strlen(text));
        assert_string_equal(again, text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = { TEST(test_texts) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
