/* SPDX-License-Identifier: Apache-2.0 */
/* test_score_writer.c – the output of `winnow score`: its format, its prediction cells,
 * and when it is resumed. */
#include "tests/lib/test.h"

#include <string.h>

#include <zlib.h>

#include "base/mem.h"
#include "base/sys/fsx.h"
#include "serving/model/model.h"
#include "serving/score/internal.h"
#include "serving/score/score.h"

#define TEXT_MAX ((size_t)1024 * 1024)

/* One run over the file "in", a row at a time. */
struct run {
    struct writer_config config;
    const char *const *predictions; /* JSON, or '!' and an error; NULL interrupts */
    bool discard;
    uint64_t resumed_after;
    uint64_t failed;
    struct err why; /* earlier output was not resumed */
};

static bool
add_rows(const struct run *run, struct reader *reader, struct writer *writer)
{
    struct err err = {};
    for (uint64_t row = writer_rows(writer);; row++) {
        struct chunk *chunk = NULL;
        assert_int_equal(reader_next(reader, 1, &chunk, &err), ERR_OK);
        if (chunk == NULL || run->predictions[row] == NULL) {
            chunk_destroy(chunk);
            return chunk == NULL;
        }
        const char *text = run->predictions[row];
        AUTO_FREE char *list = mem_printf("[%s]", text);
        if (text[0] == '!') {
            chunk_reject(chunk, 0, ERR_USAGE, str_from(text + 1));
        } else {
            assert_int_equal(chunk_set_response(chunk, 0, 1, str_from(list), &err),
                             ERR_OK);
        }
        assert_int_equal(writer_add(writer, chunk, &err), ERR_OK);
        chunk_destroy(chunk);
    }
}

static void score(struct tmpdir *dir, const char *name, struct run *run)
{
    static atomic_bool never;
    AUTO_FREE char *path = mem_strdup(tmpdir_path(dir, name));
    AUTO_FREE char *why = NULL;
    struct reader_config input = { .path = tmpdir_path(dir, "in"), .stop = &never };
    struct writer_config output = run->config;
    struct reader *reader = NULL;
    struct writer *writer = NULL;
    struct err err = {};
    output.path = path;
    output.model = "m/1";
    assert_ok(output_name_format(path, NULL, &input.output, &err), &err);
    assert_ok(reader_open(&input, &reader, &err), &err);
    assert_ok(writer_open(&output, reader, &writer, &why, &err), &err);
    (void)err_set(&run->why, ERR_STATE, "%s", why != NULL ? why : "");
    run->resumed_after = writer_rows(writer);
    if (add_rows(run, reader, writer)) {
        assert_int_equal(writer_finish(writer, &err), ERR_OK);
    }
    run->failed = writer_failed_rows(writer);
    if (run->discard) {
        writer_discard(writer);
    }
    writer_close(writer);
    reader_close(reader);
}

static void assert_file(struct tmpdir *dir, const char *name, const char *expected)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(TEXT_MAX);
    struct err err = {};
    assert_ok(fsx_read_file(tmpdir_path(dir, name), &text, &err), &err);
    assert_string_equal(strbuf_cstr(&text), expected);
}

/* The file is a single gzip member with a correct checksum. */
static void assert_gzip(struct tmpdir *dir, const char *name, const char *expected)
{
    AUTO_STRBUF struct strbuf file = STRBUF_INIT(TEXT_MAX);
    char text[256] = "";
    struct err err = {};
    assert_ok(fsx_read_file(tmpdir_path(dir, name), &file, &err), &err);
    z_stream stream = { .next_in = (Bytef *)file.ptr,
                        .avail_in = (uInt)file.len,
                        .next_out = (Bytef *)text,
                        .avail_out = sizeof text - 1 };
    assert_int_equal(inflateInit2(&stream, MAX_WBITS + 16), Z_OK);
    assert_int_equal(inflate(&stream, Z_FINISH), Z_STREAM_END);
    assert_int_equal(stream.avail_in, 0);
    inflateEnd(&stream);
    assert_string_equal(text, expected);
}

static void test_names(void **)
{
    static const struct {
        const char *path;
        const char *format;
        enum reader_output output;
    } accepted[] = {
        { NULL, NULL, READER_SAME },         { "OUT.TSV", NULL, READER_TSV },
        { "a.jsonl.gz", NULL, READER_JSON }, { "a.gz", NULL, READER_SAME },
        { "a.xlsx/b", NULL, READER_SAME },   { "zip", NULL, READER_SAME },
        { "a.csv", "jsonl", READER_JSON }
    };
    static const char *const refused[] = { "a.xlsx", "a.Parquet", "a.parquet.gz",
                                           "a.csv.zst", "a.tar.gz" };
    enum reader_output output = READER_CSV;
    for (size_t i = 0; i < ARRAY_LEN(accepted); i++) {
        assert_int_equal(
            output_name_format(accepted[i].path, accepted[i].format, &output, NULL),
            ERR_OK);
        assert_int_equal(output, accepted[i].output);
    }
    for (size_t i = 0; i < ARRAY_LEN(refused); i++) {
        assert_int_equal(output_name_format(refused[i], NULL, &output, NULL),
                         ERR_USAGE);
        assert_int_equal(output_name_format(refused[i], "csv", &output, NULL),
                         ERR_USAGE);
    }
}

static void test_values(void **)
{
    static const struct form forms[] = { { false, ';', ',' },
                                         { false, '\t', '.' },
                                         { true, ',', '.' } };
    /* A prediction, then its cell in each of these forms. */
    static const char *const cases[][4] = {
        { "-2.5", "\"-2,5\"", "-2.5", "-2.5" },
        { "[18446744073709551617, NaN]", "\"[18446744073709551617,null]\"",
          "[18446744073709551617,null]", "[18446744073709551617,null]" },
        { "NaN", "", "", "null" },
        { "-Infinity", "-inf", "-inf", "-1e999" },
        { "true", "true", "true", "true" },
        { "\"=1+1\"", "'=1+1", "'=1+1", "\"=1+1\"" },
        { "\"=a\\tb\"", "'=a\tb", "\"'=a\tb\"", "\"=a\\tb\"" },
        { "\"\\\"a\"", "\"\"\"a\"", "\"\"\"a\"", "\"\\\"a\"" },
        { "[\"\\u00e4\"]", "\"[\"\"ä\"\"]\"", "[\"ä\"]", "[\"ä\"]" },
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        for (size_t j = 0; j < ARRAY_LEN(forms); j++) {
            AUTO_STRBUF struct strbuf cell = STRBUF_INIT(TEXT_MAX);
            assert_true(form_add_value(&forms[j], str_from(cases[i][0]), &cell));
            assert_string_equal(strbuf_cstr(&cell), cases[i][j + 1]);
        }
    }
    AUTO_STRBUF struct strbuf cell = STRBUF_INIT(TEXT_MAX);
    assert_true(
        form_add_value(&(struct form){ false, ',', ',' }, STR_LIT("0.5"), &cell));
    assert_string_equal(strbuf_cstr(&cell), "0.5");
}

static void test_responses(void **)
{
    struct response_rows rows = {};
    struct str columns = STR_LIT("{\"a\": [1, NaN], \"b\": [[2], \"x\"]}");
    assert_int_equal(response_split(STR_LIT("[]"), 1, &rows, NULL), ERR_CORRUPT);
    assert_int_equal(response_split(columns, 3, &rows, NULL), ERR_CORRUPT);
    assert_int_equal(response_split(columns, 2, &rows, NULL), ERR_OK);
    assert_true(str_eq_c(rows.values.ptr[0], "{\"a\":1,\"b\":[2]}"));
    assert_true(str_eq_c(rows.values.ptr[1], "{\"a\":NaN,\"b\":\"x\"}"));
    vec_fini(&rows.values);
    mem_free(rows.text);
}

/* Rejected rows at the start neither decide the columns nor call themselves row 1. */
static void test_errors_and_fields(void **)
{
    static const char *const predictions[] = {
        "!column 'x', row 1: too low",
        "!row 1 is short",
        "{\"p\": NaN, \"id\": 18446744073709551617}",
        "{\"id\": 2, \"p\": -0.5}",
        "7",
        "!row 12 of the weights"
    };
    AUTO_TMPDIR struct tmpdir dir;
    struct run run = { .config = { .errors = true }, .predictions = predictions };
    tmpdir_init(&dir);
    tmpdir_write(&dir, "in", "x\n1\n2\n3\n4\n5\n6\n");
    score(&dir, "out.tsv", &run);
    assert_file(&dir, "out.tsv",
                "x\tp\tid\terror\n1\t\t\tcolumn 'x': too low\n2\t\t\tthe row is short\n"
                "3\t\t18446744073709551617\t\n4\t-0.5\t2\t\n"
                "5\t\t\tthe prediction is not an object, unlike the first one\n"
                "6\t\t\trow 12 of the weights\n");
    assert_int_equal(run.failed, 4);
}

static const char *const interrupted[] = { "!no", "1", NULL };
static const char *const complete[] = { "2", "2", "2" };
static const char rows_text[] = "x\n1\n2\n3\n";

static void test_gzip(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    struct run run = { .config = { .model_hash = "a", .errors = true },
                       .predictions = interrupted };
    tmpdir_init(&dir);
    tmpdir_write(&dir, "in", rows_text);
    score(&dir, "out.csv.gz", &run);
    run.predictions = complete;
    score(&dir, "out.csv.gz", &run);
    assert_int_equal(run.resumed_after, 2);
    assert_int_equal(run.failed, 1);
    assert_gzip(&dir, "out.csv.gz", "x,prediction,error\n1,,no\n2,1,\n3,2,\n");
    tmpdir_write(&dir, "in", "x\n");
    score(&dir, "out.jsonl.gz", &run);
    assert_gzip(&dir, "out.jsonl.gz", "");
}

static void test_changed_settings_start_again(void **)
{
    static const struct {
        struct writer_config config;
        const char *why;
    } cases[] = {
        { { .model_hash = "b", .errors = true }, "a different model" },
        { { .errors = true }, "cannot be identified" },
        { { .model_hash = "a", .errors = true, .params = "{\"k\":1}" }, "--params" },
        { { .model_hash = "a", .errors = true, .env = "none" }, "--env" },
        { { .model_hash = "a", .errors = true, .is_unbatched = true }, "--batch" },
    };
    AUTO_TMPDIR struct tmpdir dir;
    tmpdir_init(&dir);
    tmpdir_write(&dir, "in", rows_text);
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct run first = { .config = { .model_hash = "a", .errors = true },
                             .predictions = interrupted };
        struct run second = { .config = cases[i].config, .predictions = complete };
        score(&dir, "out.csv", &first);
        score(&dir, "out.csv", &second);
        assert_non_null(strstr(second.why.msg, cases[i].why));
        assert_file(&dir, "out.csv", "x,prediction,error\n1,2,\n2,2,\n3,2,\n");
    }
}

/* It names a version, which may have been registered again since. */
static void test_released_journal_starts_again(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    struct run run = { .config = { .model_hash = "a" }, .predictions = complete };
    struct blob_hash hash;
    tmpdir_init(&dir);
    blob_of_bytes(rows_text, 4, &hash);
    AUTO_FREE char *journal = mem_printf(
        "{\"about\":{\"model\":\"m/1\",\"columns\":\"x\",\"format\":\",\",\"errors\":"
        "false},\"predictions\":{\"columns\":[{\"name\":\"prediction\"}]}}\n"
        "{\"rows\":1,\"line\":3,\"text\":4,\"hash\":\"%s\",\"bytes\":17}\n",
        hash.hex);
    tmpdir_write(&dir, "in", rows_text);
    tmpdir_write(&dir, "out.csv.journal", journal);
    tmpdir_write(&dir, "out.csv.part", "x,prediction\n1,9\n");
    score(&dir, "out.csv", &run);
    assert_non_null(strstr(run.why.msg, "another version of winnow"));
    assert_file(&dir, "out.csv", "x,prediction\n1,2\n2,2\n3,2\n");
}

static void test_partial_output_is_kept_until_discarded(void **)
{
    static const char *const nothing[] = { NULL };
    AUTO_TMPDIR struct tmpdir dir;
    struct run run = { .config = { .model_hash = "a", .errors = true },
                       .predictions = interrupted };
    struct run failing = { .config = { .model_hash = "b" }, .predictions = nothing };
    tmpdir_init(&dir);
    tmpdir_write(&dir, "in", rows_text);
    score(&dir, "out.csv", &run);
    score(&dir, "out.csv", &failing);
    run.discard = true;
    score(&dir, "out.csv", &run);
    assert_int_equal(run.resumed_after, 2);
    assert_false(fsx_exists(tmpdir_path(&dir, "out.csv.part")));
    assert_false(fsx_exists(tmpdir_path(&dir, "out.csv.journal")));
    score(&dir, "out.csv", &failing);
    assert_false(fsx_exists(tmpdir_path(&dir, "out.csv.part")));
}

static void test_model_hash(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    struct blob_hash hashes[3];
    struct err err = {};
    tmpdir_init(&dir);
    AUTO_FREE char *model = mem_strdup(tmpdir_path(&dir, "."));
    AUTO_FREE char *output = mem_strdup(tmpdir_path(&dir, "out.csv"));
    for (size_t i = 0; i < ARRAY_LEN(hashes); i++) {
        tmpdir_write(&dir, "weights", i < 2 ? "2" : "3");
        assert_int_equal(model_hash(model, output, &hashes[i], &err), ERR_OK);
        tmpdir_write(&dir, "out.csv.part", "x");
    }
    assert_true(blob_hash_eq(&hashes[0], &hashes[1]));
    assert_false(blob_hash_eq(&hashes[1], &hashes[2]));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_names),
        TEST(test_values),
        TEST(test_responses),
        TEST(test_errors_and_fields),
        TEST(test_gzip),
        TEST(test_changed_settings_start_again),
        TEST(test_released_journal_starts_again),
        TEST(test_partial_output_is_kept_until_discarded),
        TEST(test_model_hash),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
