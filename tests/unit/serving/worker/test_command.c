/* SPDX-License-Identifier: Apache-2.0 */
/* test_command.c – models that are programs: rows in, a line for each out. */
#include "tests/lib/test.h"

#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "base/strbuf.h"
#include "serving/worker/internal.h"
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

static void each_row_has_its_line(void **)
{
    struct asked asked;
    static const uint32_t counts[] = { 2, 1, 0 };
    open_command(&asked, "while read -r x; do echo \"$x\"; done");
    assert_string_equal(asked_ask(&asked, LINES, "{\"a\":1}\n2\nred\n", counts),
                        "[{\"a\":1}, 2]\n[\"red\"]\n");
    assert_string_equal(asked_ask(&asked, LINES, "7\n", one), "[7]\n");
    close_command(&asked);
}

static void what_is_asked_whole_has_one_answer(void **)
{
    struct asked asked;
    open_command(&asked, "cat");
    assert_string_equal(
        asked_ask(&asked, "{\"form\":\"whole\"}", "{\"input\":1}\n", one),
        "{\"input\":1}\n");
    close_command(&asked);
}

/* The header comes once; for another one the program begins anew. */
static void csv_has_its_header(void **)
{
    struct asked asked;
    open_command(&asked, "read -r head; while read -r x; do echo \"$head:$x\"; done");
    const char *head = "{\"form\":\"lines\",\"header\":\"a,b\"}";
    assert_string_equal(asked_ask(&asked, head, "1,2\n", one), "[\"a,b:1,2\"]\n");
    assert_string_equal(asked_ask(&asked, head, "3,4\n", one), "[\"a,b:3,4\"]\n");
    head = "{\"form\":\"lines\",\"header\":\"b\"}";
    assert_string_equal(asked_ask(&asked, head, "5\n", one), "[\"b:5\"]\n");
    close_command(&asked);
}

/* More than both pipes hold, while the program reads and writes by turns. */
static void long_batches_pass(void **)
{
    struct asked asked;
    AUTO_STRBUF struct strbuf rows = STRBUF_INIT(SIZE_MAX / 2);
    static const uint32_t counts[] = { 200000, 0 };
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

static void says_how_it_ended(void **)
{
    assert_string_equal(ends_over("read -r x; exit 3"), "exit status 3");
    assert_string_equal(ends_over("read -r x; echo 1 >&2; echo no disk >&2; exit 3"),
                        "exit status 3: no disk");
    assert_non_null(strstr(ends_over("read -r x; kill -SEGV $$"), "signal 11"));
    assert_non_null(strstr(ends_over("read -r x; printf 'a\\377\\n'; cat"), "UTF-8"));
}

/* No response of the batch is delivered, and the stray line is the one quoted. */
static void stray_lines_end_it(void **)
{
    static const char *const cases[][2] = {
        { "echo hello; cat", "before it received a row: 'hello'" },
        { "printf loading; cat", "before it received a row: 'loading'" },
        { "read -r x; printf '1\\n2\\n'; cat", "than it received rows: '2'" },
        { "read -r x; echo so slow; sleep 0.02; echo 2; cat", "'so slow' or '2'" },
        { "read -r x; echo; echo 2; cat", "'' or '2'" },
        { "read -r x; echo 2; sleep 0.02; echo late; cat", "rows: 'late';" },
        { "cat | while read -r x; do echo 7; sleep 0.02; echo 2; done", "rows: '2';" },
        { "read -r x; printf '2\\n50%%'; cat", "rows: '50%'" },
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        const char *why = ends_over(cases[i][0]);
        if (strstr(why, cases[i][1]) == NULL) {
            fail_msg("%s: %s", cases[i][0], why);
        }
    }
}

static void only_messages_may_follow_the_end_of_input(void **)
{
    static const char *const cases[][2] = {
        { "cat; printf bye", "exit status 0" },
        { "cat; echo; echo scored 1 row; echo bye", "exit status 0" },
        { "read -r x; echo dog; cat; echo scored 1 row", "exit status 0" },
        /* These may be predictions that an earlier line has displaced. */
        { "cat; printf 2", "'2'" },
        { "cat; echo bye; echo 2", "'2'" },
        { "cat; echo '[2]'", "'[2]'" },
        { "read -r x; echo loading; cat; echo dog", "'dog'" },
        { "read -r x; echo so slow; cat; echo dog", "'so slow' or 'dog'" },
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct asked asked;
        open_command(&asked, cases[i][0]);
        assert_string_not_equal(asked_ask(&asked, LINES, "1\n", one), "");
        program_finish(asked.program);
        const char *why = asked_wait_end(&asked);
        if (strstr(why, cases[i][1]) == NULL) {
            fail_msg("%s: %s", cases[i][0], why);
        }
        close_command(&asked);
    }
}

static void a_program_may_exit_after_its_last_line(void **)
{
    struct asked asked;
    open_command(&asked, "read -r x; echo 5");
    assert_string_equal(asked_ask(&asked, LINES, "1\n", one), "[5]\n");
    assert_string_equal(asked_wait_end(&asked), "exit status 0");
    close_command(&asked);
}

static void row_ids_make_other_lines_harmless(void **)
{
    struct asked asked;
    static const uint32_t counts[] = { 2, 1, 0 };
    open_command(&asked,
                 "while read -r id x; do echo 9; [ $x = 0 ] || echo $id $x; done");
    asked.model.row_ids = true;
    assert_string_equal(asked_ask(&asked, LINES, "1\n2\n3\n", counts), "[1, 2]\n[3]\n");
    assert_string_equal(asked_ask(&asked, LINES, "0\n5\n6\n", counts), "");
    assert_non_null(strstr(asked_wait_end(&asked), "-4 ': 'r"));
    close_command(&asked);
}

static void lines_are_compared_with_the_outputs(void **)
{
    static const char real[] = "[{\"type\":\"double\"}]";
    static const char pair[] = "[{\"name\":\"a\",\"type\":\"string\"},"
                               "{\"name\":\"p\",\"type\":\"long\"}]";
    static const char tensor[] = "[{\"type\":\"tensor\",\"tensor-spec\":"
                                 "{\"dtype\":\"float32\",\"shape\":[-1,2]}}]";
    static const struct {
        const char *outputs, *line;
        bool fits;
    } cases[] = {
        { real, ".5", true },          { real, "NA", true },
        { real, "-inf\r", true },      { real, "loading", false },
        { real, "{\"a\":1}", false },  { pair, "{\"p\":3,\"a\":\"x\"}", true },
        { pair, "[\"x\",3]", true },   { pair, "x, 3", true },
        { pair, "x,3.5", false },      { pair, "{\"level\":\"info\"}", false },
        { pair, "so slow", false },    { tensor, "[0.5, 1e-3]", true },
        { tensor, "[INFO] 1", false },
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        AUTO_JSON json_t *json = json_loads(cases[i].outputs, 0, NULL);
        struct signature *outputs = NULL;
        struct err err = {};
        assert_int_equal(signature_read(json, NULL, &outputs, &err), ERR_OK);
        if (output_fits(outputs, str_from(cases[i].line)) != cases[i].fits) {
            fail_msg("%s", cases[i].line);
        }
        signature_destroy(outputs);
    }
}

static void what_hangs_is_ended(void **)
{
    struct asked asked;
    open_command(&asked, "trap '' TERM; read -r x; sleep 1000 & wait; wait");
    program_predict(asked.program, LINES, STR_LIT("1\n"), one, 1);
    uv_run(&asked.loop, UV_RUN_NOWAIT);
    close_command(&asked);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(each_row_has_its_line),
        TEST(what_is_asked_whole_has_one_answer),
        TEST(csv_has_its_header),
        TEST(long_batches_pass),
        TEST(says_how_it_ended),
        TEST(stray_lines_end_it),
        TEST(only_messages_may_follow_the_end_of_input),
        TEST(a_program_may_exit_after_its_last_line),
        TEST(row_ids_make_other_lines_harmless),
        TEST(lines_are_compared_with_the_outputs),
        TEST(what_hangs_is_ended),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
