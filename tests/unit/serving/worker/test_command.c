/* SPDX-License-Identifier: Apache-2.0 */
/* test_command.c – models that are programs: rows in, a line for each out. */
#include "tests/lib/test.h"

#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "base/strbuf.h"
#include "tests/unit/serving/worker/asked.h"

#define LINES "{\"form\":\"lines\"}"

static const uint32_t one[] = { 1, 0 };

static void open_command(struct asked *asked, const char *run)
{
    *asked = (struct asked){ .model = { .has = { [MODEL_COMMAND] = true } } };
    asked->model.run = mem_strdup(run);
    assert_int_equal(program_kind(&asked->model), MODEL_COMMAND);
    asked_open(asked, "/", MODEL_COMMAND);
}

static void close_command(struct asked *asked)
{
    asked_close(asked);
    mem_free(asked->model.run);
}

static void each_row_has_its_line(void **unused)
{
    struct asked asked;
    static const uint32_t counts[] = { 2, 1, 0 };
    UNUSED(unused);
    open_command(&asked, "while read -r x; do echo \"$x\"; done");
    assert_string_equal(asked_ask(&asked, LINES, "{\"a\":1}\n2\nred\n", counts),
                        "[{\"a\":1}, 2]\n[\"red\"]\n");
    assert_string_equal(asked_ask(&asked, LINES, "7\n", one), "[7]\n");
    close_command(&asked);
}

static void what_is_asked_whole_has_one_answer(void **unused)
{
    struct asked asked;
    UNUSED(unused);
    open_command(&asked, "cat");
    assert_string_equal(
        asked_ask(&asked, "{\"form\":\"whole\"}", "{\"input\":1}\n", one),
        "{\"input\":1}\n");
    close_command(&asked);
}

/* The header comes once; for another one the program begins anew. */
static void csv_has_its_header(void **unused)
{
    struct asked asked;
    UNUSED(unused);
    open_command(&asked, "read -r head; while read -r x; do echo \"$head:$x\"; done");
    const char *head = "{\"form\":\"lines\",\"header\":\"a,b\"}";
    assert_string_equal(asked_ask(&asked, head, "1,2\n", one), "[\"a,b:1,2\"]\n");
    assert_string_equal(asked_ask(&asked, head, "3,4\n", one), "[\"a,b:3,4\"]\n");
    head = "{\"form\":\"lines\",\"header\":\"b\"}";
    assert_string_equal(asked_ask(&asked, head, "5\n", one), "[\"b:5\"]\n");
    close_command(&asked);
}

/* More than both pipes hold, while the program reads and writes by turns. */
static void long_batches_pass(void **unused)
{
    struct asked asked;
    AUTO_STRBUF struct strbuf rows = STRBUF_INIT(SIZE_MAX / 2);
    static const uint32_t counts[] = { 200000, 0 };
    UNUSED(unused);
    for (uint32_t i = 0; i < counts[0]; i++) {
        strbuf_addf(&rows, "%u\n", i);
    }
    open_command(&asked, "cat");
    const char *response = asked_ask(&asked, LINES, strbuf_cstr(&rows), counts);
    assert_int_equal(strlen(response), rows.len + counts[0] + 1);
    assert_non_null(strstr(response, ", 199999]\n"));
    close_command(&asked);
}

static const char *ends_over(const char *run)
{
    static char why[256];
    struct asked asked;
    open_command(&asked, run);
    if (asked.program != NULL) {
        assert_string_equal(asked_ask(&asked, LINES, "1\n", one), "");
    }
    assert_true(snprintf(why, sizeof why, "%s", asked_wait_end(&asked)) > 0);
    close_command(&asked);
    return why;
}

static void says_how_it_ended(void **unused)
{
    UNUSED(unused);
    assert_string_equal(ends_over("read -r x; exit 3"), "exit status 3");
    assert_string_equal(ends_over("read -r x; echo 1 >&2; echo no disk >&2; exit 3"),
                        "exit status 3: no disk");
    assert_non_null(strstr(ends_over("read -r x; kill -SEGV $$"), "signal 11"));
    assert_non_null(strstr(ends_over("read -r x; printf 'a\\377\\n'; cat"), "UTF-8"));
}

/* Nobody could tell any more which line belongs to which row. */
static void a_line_too_many_is_the_end(void **unused)
{
    struct asked asked;
    UNUSED(unused);
    open_command(&asked, "read -r x; printf '1\\n2\\n'; cat");
    assert_string_equal(asked_ask(&asked, LINES, "1\n", one), "[1]\n");
    assert_non_null(
        strstr(asked_wait_end(&asked), "more lines than it received rows: '2'"));
    close_command(&asked);
}

static void what_hangs_is_ended(void **unused)
{
    struct asked asked;
    UNUSED(unused);
    open_command(&asked, "trap '' TERM; sleep 1000 & wait; wait");
    program_predict(asked.program, LINES, STR_LIT("1\n"), one, 1);
    uv_run(&asked.loop, UV_RUN_NOWAIT);
    close_command(&asked);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(each_row_has_its_line), TEST(what_is_asked_whole_has_one_answer),
        TEST(csv_has_its_header),    TEST(long_batches_pass),
        TEST(says_how_it_ended),     TEST(a_line_too_many_is_the_end),
        TEST(what_hangs_is_ended),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
