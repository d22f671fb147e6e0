/* SPDX-License-Identifier: Apache-2.0 */
/* Which modes of a file keep a secret. */
#include "tests/lib/test.h"

#include <string.h>
#include <sys/stat.h>

#include "base/sys/fsx.h"
#include "base/sys/secret_file.h"

static void check_mode(const char *path, mode_t mode, enum err_code code)
{
    struct err err = {};
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(16);
    assert_int_equal(chmod(path, mode), 0);
    assert_code(secret_file_read(path, &text, &err), code);
    assert_string_equal(strbuf_cstr(&text), code == ERR_OK ? "x\n" : "");
    assert_true(code == ERR_OK || strstr(err.msg, "chmod 600 '") != NULL);
}

static void reads_what_only_its_owner_may_read(void **)
{
    static const mode_t open_modes[] = { 0640, 0604, 0620, 0602, 0644 };
    struct tmpdir dir;
    tmpdir_init(&dir);
    const char *path = tmpdir_path(&dir, "token");
    assert_code(fsx_write_atomic(path, "x\n", 2, 0600, NULL), ERR_OK);
    check_mode(path, 0600, ERR_OK);
    check_mode(path, 0400, ERR_OK);
    for (size_t i = 0; i < ARRAY_LEN(open_modes); i++) {
        check_mode(path, open_modes[i], ERR_DENIED);
    }
    tmpdir_fini(&dir);
}

static void names_a_file_that_is_not_there(void **)
{
    struct err err = {};
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(16);
    assert_code(secret_file_read("nowhere/token", &text, &err), ERR_NOTFOUND);
    assert_non_null(strstr(err.msg, "'nowhere/token'"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(reads_what_only_its_owner_may_read),
        TEST(names_a_file_that_is_not_there),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
