/* SPDX-License-Identifier: Apache-2.0 */
/* test_score_file.c – from a file over a model's answers to a file: what the model is
 * asked, what stands in the output, and that a process that was killed is continued. */
#include "tests/lib/test.h"

#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/mem.h"
#include "base/sys/fsx.h"
#include "serving/score/score.h"

#define TEXT_MAX ((size_t)64 * 1024 * 1024)

static atomic_bool never;

/* One run of the command without workers. */
struct run {
    enum reader_output output;
    const char *model;
    bool errors;
    const char *text_column; /* that the model wants as text; NULL: none */
    size_t rows;             /* of a piece */
    size_t chunks_max;       /* then the process is killed; 0: never */
    struct strbuf sent;      /* all requests */
    char *why;               /* something is done anew */
    uint64_t went_on;        /* behind this row */
};

/* What the model says: `{"n":ROW}` or ROW for each, refusing what has "bad" in it. */
static void response(struct chunk *chunk, bool objects)
{
    for (size_t row = 0; row < chunk_rows(chunk); row++) {
        struct str sent = lines_between(&chunk->sent, row, row + 1);
        char text[64];
        (void)snprintf(text, sizeof text, objects ? "[{\"n\":%zu.5}]" : "[%zu.5]",
                       (size_t)chunk->begin.rows + row);
        if (str_find(sent, STR_LIT("bad")) < sent.len) {
            chunk_reject(chunk, row, ERR_USAGE, STR_LIT("=bad"));
        } else {
            assert_int_equal(
                chunk_set_response(chunk, row, row + 1, str_from(text), NULL), ERR_OK);
        }
    }
}

static enum err_code
pump(struct run *run, struct reader *reader, struct writer *writer, struct err *err)
{
    for (size_t n = 1;; n++) {
        struct chunk *chunk = NULL;
        enum err_code code = reader_next(reader, run->rows, &chunk, err);
        if (code != ERR_OK || chunk == NULL) {
            return code == ERR_OK ? writer_finish(writer, err) : code;
        }
        (void)reader_request(reader, chunk, 0, chunk_rows(chunk), &run->sent);
        response(chunk, run->text_column != NULL);
        code = writer_add(writer, chunk, err);
        chunk_destroy(chunk);
        if (code != ERR_OK || n == run->chunks_max) {
            return code;
        }
    }
}

static enum err_code
score(struct run *run, const char *from, const char *to, struct err *err)
{
    struct field fields[] = { { .name = (char[]){ "a" }, .type = FIELD_REAL },
                              { .name = (char[]){ "b" }, .type = FIELD_STRING } };
    struct signature signature = { .columns = fields, .columns_len = 2 };
    struct reader_config input = { .path = from,
                                   .output = run->output,
                                   .signature =
                                       run->text_column != NULL ? &signature : NULL,
                                   .stop = &never };
    struct writer_config output = {
        .path = to, .model = "m", .model_hash = run->model, .errors = run->errors
    };
    struct reader *reader = NULL;
    struct writer *writer = NULL;
    run->rows = run->rows > 0 ? run->rows : 2;
    strbuf_init(&run->sent, TEXT_MAX);
    enum err_code code = reader_open(&input, &reader, err);
    if (code == ERR_OK) {
        code = writer_open(&output, reader, &writer, &run->why, err);
    }
    if (code == ERR_OK) {
        run->went_on = writer_rows(writer);
        code = pump(run, reader, writer, err);
    }
    writer_close(writer);
    reader_close(reader);
    return code;
}

static void run_fini(struct run *run)
{
    strbuf_fini(&run->sent);
    mem_free(run->why);
    run->why = NULL;
}

static void assert_file(const char *path, const char *expected)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(TEXT_MAX);
    struct err err = {};
    assert_ok(fsx_read_file(path, &text, &err), &err);
    assert_string_equal(strbuf_cstr(&text), expected);
}

/* ---- tables ---- */

struct table_case {
    const char *text;
    enum reader_output output;
    const char *text_column;
    const char *sent; /* in pieces of two rows */
    const char *shown;
};

static void check_table(struct tmpdir *dir, const struct table_case *it)
{
    struct run run = { .output = it->output,
                       .model = "m/1",
                       .text_column = it->text_column };
    struct err err = {};
    const char *out = tmpdir_path(dir, "out");
    assert_ok(score(&run, tmpdir_write(dir, "in", it->text), out, &err), &err);
    assert_string_equal(strbuf_cstr(&run.sent), it->sent);
    assert_file(out, it->shown);
    run_fini(&run);
}

#define SPLIT(columns, data)                                                           \
    "{\"dataframe_split\":{\"columns\":[" columns "],\"data\":[" data "]}}"
#define A_B(data) SPLIT("\"a\",\"b\"", data)

static void test_tables(void **)
{
    static const struct table_case cases[] = {
        { "a,b\n1,x\n2,\"y,\nz\"\n", READER_CSV, NULL, A_B("[1,\"x\"],[2,\"y,\\nz\"]"),
          "a,b,prediction\n1,x,0.5\n2,\"y,\nz\",1.5\n" },
        /* As Excel saves it in most of Europe: its commas go out again. */
        { "\xEF\xBB\xBF"
          "a;b\r\n1,5;x\r\n1.234,5;y\r\n",
          READER_CSV, NULL, A_B("[1.5,\"x\"],[1234.5,\"y\"]"),
          "a;b;prediction\n\"1,5\";x;\"0,5\"\n\"1.234,5\";y;\"1,5\"\n" },
        { "a;b\n1,5;1,5\n", READER_CSV, "b", A_B("[1.5,\"1,5\"]"),
          "a;b;n\n\"1,5\";\"1,5\";\"0,5\"\n" },
        { "a\tb\n1\t\n", READER_JSON, NULL, A_B("[1,NaN]"),
          "{\"a\":1,\"b\":null,\"prediction\":0.5}\n" },
        /* Users' text is no formula, and no number. */
        { "id,b\n007,=1+1\n", READER_JSON, NULL,
          SPLIT("\"id\",\"b\"", "[\"007\",\"=1+1\"]"),
          "{\"id\":\"007\",\"b\":\"=1+1\",\"prediction\":0.5}\n" },
        { "id,b\n007,=1+1\n-1,'=2\n", READER_TSV, NULL,
          SPLIT("\"id\",\"b\"", "[\"007\",\"=1+1\"],[\"-1\",\"=2\"]"),
          "id\tb\tprediction\n007\t'=1+1\t0.5\n-1\t'=2\t1.5\n" },
        /* Columns without a name are no input; blank lines are no rows. */
        { ",a,prediction\n0,1,2\n\n,,\n1,,3\n", READER_CSV, NULL,
          SPLIT("\"a\",\"prediction\"", "[1,2],[NaN,NaN]")
              SPLIT("\"a\",\"prediction\"", "[NaN,3]"),
          ",a,prediction,prediction_2\n0,1,2,0.5\n,,,1.5\n1,,3,2.5\n" },
        /* R numbers its rows. */
        { "\"x\",\"y\"\n\"1\",5,7\n\"2\",6,8\n", READER_CSV, NULL,
          SPLIT("\"x\",\"y\"", "[5,7],[6,8]"),
          ",x,y,prediction\n1,5,7,0.5\n2,6,8,1.5\n" },
        /* A title stands above. */
        { "Flowers of May,\n\na,b\n1,2\n", READER_CSV, NULL, A_B("[1,2]"),
          "a,b,prediction\n1,2,0.5\n" },
        { "a,b\n1\n", READER_CSV, NULL, A_B("[1,NaN]"), "a,b,prediction\n1,,0.5\n" },
        { "only\n5\n6", READER_CSV, NULL, SPLIT("\"only\"", "[5],[6]"),
          "only,prediction\n5,0.5\n6,1.5\n" },
        { "a,b\n", READER_CSV, NULL, "", "a,b,prediction\n" },
        { "{\"a\":1,\"b\":\"=x\"}\n{\"b\":null}\n", READER_CSV, NULL,
          "{\"dataframe_records\":[{\"a\":1,\"b\":\"=x\"},{\"a\":NaN,\"b\":null}]}",
          "a,b,prediction\n1,'=x,0.5\n,,1.5\n" },
        { "[{\"a\": 1},\n {\"c\": {\"d\": [2]}}]\n", READER_JSON, NULL,
          "{\"dataframe_records\":[{\"a\":1,\"c\":NaN},{\"a\":NaN,\"c\":{\"d\": "
          "[2]}}]}",
          "{\"a\":1,\"prediction\":0.5}\n{\"c\":{\"d\":[2]},\"prediction\":1.5}\n" },
    };
    AUTO_TMPDIR struct tmpdir dir;
    tmpdir_init(&dir);
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        check_table(&dir, &cases[i]);
    }
}

static void test_bad_files(void **)
{
    static const struct {
        const char *text;
        const char *says;
    } cases[] = {
        { "", "is empty" },
        { "a,b\n1,2\n1,2,3\n", "row 2, line 3: more cells than columns, from '3'" },
        { "a,b\n1,\"2\n1,2\n", "row 1, line 2: missing closing quote" },
        { "a\tb\n1,234\t5\n", "row 1, line 2: '1,234' in column 'a' is ambiguous" },
        { "{\"a\":1}\n{\"a\":\n", "row 2, line 2: unterminated JSON object" },
        { "{\"a\":1}\n7\n", "row 2, line 2: expected a JSON object" },
        { "a,b\n1,bad\n", "row 1, line 2: =bad" },
    };
    AUTO_TMPDIR struct tmpdir dir;
    tmpdir_init(&dir);
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct run run = { .model = "m/1" };
        struct err err = {};
        const char *out = tmpdir_path(&dir, "out");
        assert_int_not_equal(
            score(&run, tmpdir_write(&dir, "in", cases[i].text), out, &err), ERR_OK);
        if (strstr(err.msg, cases[i].says) == NULL) {
            fail_msg("'%s' does not say '%s'", err.msg, cases[i].says);
        }
        assert_false(fsx_exists(out));
        run_fini(&run);
    }
}

static void test_errors_have_a_column(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    struct run run = { .model = "m/1", .errors = true };
    struct err err = {};
    tmpdir_init(&dir);
    const char *out = tmpdir_path(&dir, "out");
    const char *in = tmpdir_write(&dir, "in", "a\nbad\n1\nbad\n");
    assert_ok(score(&run, in, out, &err), &err);
    assert_file(out, "a,prediction,error\nbad,,'=bad\n1,1.5,\nbad,,'=bad\n");
    run_fini(&run);
}

/* ---- going on ---- */

/* Rows `a` from 0 on, with another first digit from `changed` on. */
static const char *
write_rows(struct tmpdir *dir, size_t rows, size_t changed, struct strbuf *expected)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(TEXT_MAX);
    strbuf_reset(expected);
    strbuf_adds(&text, "a\n");
    strbuf_adds(expected, "a,prediction\n");
    for (size_t i = 0; i < rows; i++) {
        const char *digit = i < changed ? "1" : "2";
        strbuf_addf(&text, "%s%zu\n", digit, i);
        strbuf_addf(expected, "%s%zu,%zu.5\n", digit, i, i);
    }
    return tmpdir_write(dir, "in", strbuf_cstr(&text));
}

struct next_case {
    size_t changed; /* between the two runs, from this row on */
    const char *model;
    uint64_t from; /* the second goes on behind this row */
    const char *why;
};

static void check_next(struct tmpdir *dir, const struct next_case *it)
{
    AUTO_STRBUF struct strbuf expected = STRBUF_INIT(TEXT_MAX);
    struct run killed = { .model = "m/1", .rows = 100, .chunks_max = 3 };
    struct run next = { .model = it->model, .rows = 7 };
    struct err err = {};
    const char *out = tmpdir_path(dir, "out");
    const char *in = write_rows(dir, 1000, 1000, &expected);
    assert_ok(score(&killed, in, out, &err), &err);
    assert_false(fsx_exists(out));
    in = write_rows(dir, 1000, it->changed, &expected);
    assert_ok(score(&next, in, out, &err), &err);
    assert_int_equal(next.went_on, it->from);
    assert_string_equal(next.why != NULL ? next.why : "", it->why);
    assert_file(out, strbuf_cstr(&expected));
    assert_false(fsx_exists(tmpdir_path(dir, "out.part")));
    assert_false(fsx_exists(tmpdir_path(dir, "out.journal")));
    run_fini(&killed);
    run_fini(&next);
    assert_ok(fsx_remove_tree(out, &err), &err);
}

static void test_goes_on(void **)
{
    static const struct next_case cases[] = {
        { 1000, "m/1", 300, "" },
        { 500, "m/1", 300, "" },
        { 200, "m/1", 0, "the input has changed after row 0" },
        { 1000, "m/2", 0,
          "the partial output was written by a different model (m, content hash m/1, "
          "now m/2)" },
    };
    AUTO_TMPDIR struct tmpdir dir;
    tmpdir_init(&dir);
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        check_next(&dir, &cases[i]);
    }
}

/* What lies behind the last mark may be anything after a crash. */
static void test_torn_ends(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    AUTO_STRBUF struct strbuf expected = STRBUF_INIT(TEXT_MAX);
    struct run killed = { .model = "m/1", .rows = 100, .chunks_max = 3 };
    struct run next = { .model = "m/1", .rows = 100 };
    struct err err = {};
    tmpdir_init(&dir);
    const char *out = tmpdir_path(&dir, "out");
    const char *in = write_rows(&dir, 1000, 1000, &expected);
    assert_ok(score(&killed, in, out, &err), &err);
    static const char *const files[] = { "out.part", "out.journal" };
    for (size_t i = 0; i < ARRAY_LEN(files); i++) {
        FILE *file = fopen(tmpdir_path(&dir, files[i]), "a");
        ASSERT(file != NULL);
        assert_true(fputs("{\"rows\":400,\"li", file) >= 0);
        assert_int_equal(fclose(file), 0);
    }
    assert_ok(score(&next, in, out, &err), &err);
    assert_int_equal(next.went_on, 300);
    assert_file(out, strbuf_cstr(&expected));
    run_fini(&killed);
    run_fini(&next);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_tables),  TEST(test_bad_files), TEST(test_errors_have_a_column),
        TEST(test_goes_on), TEST(test_torn_ends),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
