/* SPDX-License-Identifier: Apache-2.0 */
/* test_command.c – what other programs say, and how they end. */
#include "tests/lib/test.h"

#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/mem.h"
#include "base/num.h"
#include "base/sys/clock.h"
#include "base/sys/command.h"
#include "base/sys/fsx.h"

/* Runs a line of shell. */
static enum err_code sh(const char *line,
                        const char *const *environment,
                        struct strbuf *out,
                        struct err *err)
{
    const char *const argv[] = { "sh", "-c", line, NULL };
    const struct command command = { .argv = argv,
                                     .environment = environment,
                                     .timeout_ms = 60000 };
    return command_run(&command, out, err);
}

static void test_output(void **)
{
    struct err err = {};
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(1000);
    assert_ok(sh("read x; echo \"<$x>\"; echo no >&2", NULL, &out, &err), &err);
    assert_string_equal(strbuf_cstr(&out), "<>\n"); /* nothing on standard input */
    assert_ok(sh("echo ignored", NULL, NULL, &err), &err);
}

static void test_input(void **)
{
    struct err err = {};
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(1 << 20);
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(1 << 20);
    static const char *const argv[] = { "cat", NULL };
    for (int i = 0; i < 50000; i++) { /* more than a pipe holds */
        strbuf_addf(&text, "%d\n", i);
    }
    const struct command command = { .argv = argv,
                                     .timeout_ms = 60000,
                                     .input = strbuf_str(&text) };
    assert_ok(command_run(&command, &out, &err), &err);
    assert_true(str_eq(strbuf_str(&out), strbuf_str(&text)));
}

/* Not when it waits for init to take it away. */
static bool runs(int64_t pid)
{
    AUTO_STRBUF struct strbuf stat = STRBUF_INIT(4096);
    AUTO_FREE char *path = mem_printf("/proc/%lld/stat", (long long)pid);
    return fsx_read_file(path, &stat, NULL) == ERR_OK
           && strstr(strbuf_cstr(&stat), ") Z ") == NULL;
}

/* Whatever it started ends with it, and both outputs are one. */
static void test_alone(void **)
{
    struct err err = {};
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(1000);
    static const char *const argv[] = {
        "sh", "-c",
        "sleep 1000 & echo $!; echo no >&2; (: </dev/tty) 2>/dev/null || exit 3", NULL
    };
    const struct command command = { .argv = argv, .timeout_ms = 60000, .alone = true };
    assert_code(command_run(&command, &out, &err), ERR_STATE);
    int64_t pid = 0;
    struct str text = strbuf_str(&out);
    size_t end = str_chr(text, '\n');
    assert_int_equal(num_parse_i64(str_sub(text, 0, end), &pid), ERR_OK);
    assert_true(str_eq_c(str_sub(text, end + 1, SIZE_MAX), "no\n"));
    for (int i = 0; i < 6000 && runs(pid); i++) {
        poll(NULL, 0, 10);
    }
    assert_false(runs(pid));
}

static void test_large_files(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    struct err err = {};
    tmpdir_init(&dir);
    const char *path = tmpdir_path(&dir, "file");
    /* The limit comes just after the start; never, and the test fails by its time. */
    static const char line[] = "while [ \"$(ulimit -f)\" = unlimited ]; do :; done\n"
                               "exec head -c 1000000 /dev/zero >\"$0\"";
    const char *const argv[] = { "sh", "-c", line, path, NULL };
    const struct command command = { .argv = argv,
                                     .timeout_ms = 20000,
                                     .file_bytes_max = 102400 };
    struct stat status;
    assert_int_equal(command_run(&command, NULL, &err), ERR_STATE);
    assert_int_equal(stat(path, &status), 0);
    assert_int_equal(status.st_size, 102400);
}

static void test_more_than_fits(void **)
{
    struct err err = {};
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(10);
    assert_ok(sh("i=0; while [ $i -lt 9999 ]; do echo 0123456789; i=$((i+1)); done",
                 NULL, &out, &err),
              &err);
    assert_int_equal(out.len, 10);
    assert_true(out.toobig);
}

static void test_environment(void **)
{
    static const char *const changes[] = { "WINNOW_A=new", "WINNOW_B", NULL };
    struct err err = {};
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(1000);
    setenv("WINNOW_A", "old", 1);
    setenv("WINNOW_B", "old", 1);
    setenv("WINNOW_C", "old", 1);
    assert_ok(sh("echo $WINNOW_A-$WINNOW_B-$WINNOW_C", changes, &out, &err), &err);
    assert_string_equal(strbuf_cstr(&out), "new--old\n");
}

static void test_failures(void **)
{
    struct err err = {};
    assert_code(sh("echo first >&2; echo 'fatal: why' >&2; echo 'fatal: so' >&2; echo "
                   "advice >&2; exit 3",
                   NULL, NULL, &err),
                ERR_STATE);
    assert_string_equal(err.msg, "fatal: why");
    assert_code(sh("echo a >&2; echo b >&2; exit 3", NULL, NULL, &err), ERR_STATE);
    assert_string_equal(err.msg, "b");
    assert_code(sh("kill -9 $$", NULL, NULL, &err), ERR_STATE);
    const char *const argv[] = { "winnow-no-such-program", NULL };
    const struct command none = { .argv = argv, .timeout_ms = 1000 };
    assert_code(command_run(&none, NULL, &err), ERR_NOTFOUND);
}

static void test_time(void **)
{
    struct err err = {};
    const char *const argv[] = { "sleep", "60", NULL };
    const struct command slow = { .argv = argv, .timeout_ms = 20 };
    assert_code(command_run(&slow, NULL, &err), ERR_TIMEOUT);
}

/* Its end counts, not that of what it left behind, which holds the same pipes. */
static void test_left_behind(void **)
{
    struct err err = {};
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(1000);
    struct mono begin = clock_mono();
    assert_ok(sh("sleep 50 & echo $!", NULL, &out, &err), &err);
    assert_true(mono_diff_ms(clock_mono(), begin) < 40000);
    AUTO_FREE char *kill = mem_printf("kill %s", strbuf_cstr(&out));
    assert_ok(sh(kill, NULL, NULL, &err), &err);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_input),    TEST(test_alone),          TEST(test_large_files),
        TEST(test_output),   TEST(test_more_than_fits), TEST(test_environment),
        TEST(test_failures), TEST(test_time),           TEST(test_left_behind)
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
