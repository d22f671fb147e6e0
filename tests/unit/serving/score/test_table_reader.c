/* SPDX-License-Identifier: Apache-2.0 */
/* test_table_reader.c – the cells that a model gets from a file. */
#include "tests/lib/test.h"

#include <string.h>

#include <zlib.h>

#include "base/mem.h"
#include "base/sys/fsx.h"
#include "serving/model/model.h"
#include "serving/score/score.h"

#define TEXT_MAX ((size_t)64 * 1024 * 1024)
#define MIB      ((size_t)1024 * 1024)
#define X        "[{name: x, type: double}]"
#define X_Y      "[{name: x, type: double}, {name: y, type: double}]"
#define N        "[{name: x, type: long}]"
#define S        "[{name: s, type: string}]"

struct example {
    const char *text;
    const char *inputs;  /* of the signature; NULL: none */
    const char *want;    /* the end of the rows, or a part of the error */
    const char *option;  /* of --decimal or --column-type; NULL: none */
    const char *warning; /* a part of it; NULL: there is none */
};

static const atomic_bool never;

static enum err_code open_reader(const char *path,
                                 const struct example *example,
                                 struct mlmodel *model,
                                 struct reader **out,
                                 struct err *err)
{
    struct reader_config config = { .path = path, .stop = &never };
    if (example->inputs != NULL) {
        AUTO_FREE char *text = mem_printf(
            "flavors: {command: {run: x}}\nsignature: {inputs: %s}", example->inputs);
        assert_int_equal(mlmodel_parse(str_from(text), "MLmodel", model, err), ERR_OK);
        config.signature = model->signature;
    }
    const char *option = example->option;
    if (option != NULL && strchr(option, '=') != NULL) {
        assert_int_equal(table_options_add_type(&config.options, option, err), ERR_OK);
    } else if (option != NULL) {
        assert_int_equal(table_options_set_decimal(&config.options, option, err),
                         ERR_OK);
    }
    return reader_open(&config, out, err);
}

static enum err_code
read_rows(struct reader *reader, struct strbuf *rows, struct err *err)
{
    for (;;) {
        struct chunk *chunk = NULL;
        enum err_code code = reader_next(reader, 1000, &chunk, err);
        if (chunk == NULL) {
            return code;
        }
        strbuf_add_str(rows, strbuf_str(&chunk->sent.text));
        chunk_destroy(chunk);
    }
}

static void check_file(const char *path, const struct example *example)
{
    AUTO_MLMODEL struct mlmodel model = { .run = NULL };
    AUTO_STRBUF struct strbuf rows = STRBUF_INIT(TEXT_MAX);
    struct reader *reader = NULL;
    struct err err = {};
    enum err_code code = open_reader(path, example, &model, &reader, &err);
    code = code == ERR_OK ? read_rows(reader, &rows, &err) : code;
    struct str got = strbuf_str(&rows);
    if (got.len > MIB / 8) {
        got = str_sub(got, got.len - strlen(example->want), got.len);
    }
    if (code == ERR_OK ? !str_eq_c(got, example->want)
                       : strstr(err.msg, example->want) == NULL) {
        fail_msg("%.80s\ngives %.*s %s\nand not %s", example->text,
                 STR_ARG(str_head(got, 200)), err.msg, example->want);
    }
    const char *warnings = code == ERR_OK ? reader_warnings(reader) : "";
    if (example->warning != NULL ? strstr(warnings, example->warning) == NULL
                                 : warnings[0] != '\0') {
        fail_msg("%.80s\nwarns: %s", example->text, warnings);
    }
    reader_close(reader);
}

static void check_all(const struct example *examples, size_t len)
{
    AUTO_TMPDIR struct tmpdir dir;
    tmpdir_init(&dir);
    for (size_t i = 0; i < len; i++) {
        check_file(tmpdir_write(&dir, "in", examples[i].text), &examples[i]);
    }
}

static void decimal_marks(void **)
{
    static const struct example examples[] = {
        { "t,x\n\"3,17\",12.375\n", X, .want = "[\"3,17\",12.375]," },
        { "t,x\n\"3,17\",0.5\n4,12.375\n", NULL, "[\"3,17\",0.5],[\"4\",12.375],",
          .warning = "lists" },
        { "t,x\n\"3,17\",1\n", NULL,
          .want = "row 1, line 2: '3,17' in column 't' is either" },
        { "t,x\n\"3,17\",1\n", NULL, .want = "[3.17,1],", .option = "comma" },
        { "x;y\n0,5;0.5\n1.125;1.125\n", X_Y, .want = "[0.5,0.5],[1125,1.125]," },
        { "x;y\n0,5;1,125\n", X_Y, .want = "[0.5,1.125]," },
        { "x;y\n0,5;1.125\n", X_Y, .want = "'1.125' in column 'y' is ambiguous" },
        { "x;y\n1;1.125\n", X_Y, .want = "--decimal point or --decimal comma" },
        { "x;y\n1;1.125\n", X_Y, .want = "[1,1.125],", .option = "point" },
        { "x\tp\n1.200\t3,50\n850\t4,99\n", X,
          .want = "'1.200' in column 'x' is ambiguous" },
        { "x\tp\n1.234\t3,50\n", X, "[1.234,3.50],", .warning = "--decimal" },
        { "x\n1.200\n850.000\n", X, .want = "[1.200],[850.000]," },
        { "x\n12.000\n", N, .want = "is ambiguous" },
        { "x,y\n12.000,0.500\n", N, .want = "[12.000,0.500]," },
        { "x,y\n0.5,\"1,125\"\n", X_Y, .want = "[0.5,1125]," },
        { "x;y\n0,5;1\n0.5;1\n1.5;1\n", X_Y,
          .want = "row 1, line 2: '0,5' in column 'x' contradicts" },
        { "x\n0,5\n-1,5E-03\n1 234,5\n", NULL, .want = "[0.5],[-1.5E-03],[1234.5]," },
        { "x\n.5\n+5.\n007\n1'234.5\n-inf\n", X,
          .want = "[0.5],[5.0],[7],[1234.5],[-Infinity]," },
    };
    check_all(examples, ARRAY_LEN(examples));
}

static void types_and_missing_values(void **)
{
    static const struct example examples[] = {
        { "s\nAB1\n007\nXY2\nZ\n12E3\n", NULL,
          .want = "[\"AB1\"],[\"007\"],[\"XY2\"],[\"Z\"],[\"12E3\"]," },
        { "s\n01234\n10115\n", NULL, "[\"01234\"],[\"10115\"],", .warning = "codes" },
        { "s\n01234\n", NULL, .want = "[1234],", .option = "s=number" },
        { "s\n1\n?\n2\n", NULL, "[\"1\"],[\"?\"],[\"2\"],", .warning = "row 2" },
        { "s\n1\n?\n", NULL, .want = "row 2, line 3: '?'", .option = "s=number" },
        { "s\n1\n", NULL, .want = "'t', which is not a column", .option = "t=number" },
        { "s\n1\n", S, .want = "contradicts the model's signature",
          .option = "s=number" },
        { "x\nmany\n", X, .want = "[\"many\"]," },
        { "x\n18446744073709551617\n", NULL, .want = "[18446744073709551617]," },
        { "b\nTRUE\nFALSCH\nNA\n", NULL, .want = "[true],[false],[NaN]," },
        { "x\n NA\n#N/A\nnull\nnan\n1\n", X, .want = "[NaN],[NaN],[NaN],[NaN],[1]," },
        { "s\nDE\nNA\n", S, .want = "[\"DE\"],[\"NA\"]," },
        { "\"s\"\n\"NA\"\nNA\n", S, .want = "[\"NA\"],[NaN]," },
        { "s\nDE\nNA\n", NULL, "[\"DE\"],[NaN],", .warning = "'s=string'" },
        { "s\nK\xF6ln\n", S, .want = "row 1, line 2: column 's' is not UTF-8" },
        { "x,\xF6\n1,2\n", X, .want = "[1,2]," },
    };
    check_all(examples, ARRAY_LEN(examples));
}

static void rows_and_cells(void **)
{
    static const struct example examples[] = {
        { "x, s\n1, cat\n2, \"a, b\" \n", NULL, .want = "[1,\"cat\"],[2,\"a, b\"]," },
        { "x,s\n1, cat\n2,dog\n", NULL, .want = "[1,\" cat\"],[2,\"dog\"]," },
        { "s\na\n\"\"\n\n---\n\n", S, .want = "[\"a\"],[NaN],[NaN],[\"---\"]," },
        { "s\r\r\na\r\r\nb\r\r\n", S, .want = "[\"a\"],[\"b\"]," },
        { "x,y\n\n,\n  \n1\n", X_Y, .want = "[NaN,NaN],[1,NaN]," },
        { "a,b\nf(x,y)\n", NULL, .want = "[\"f(x\",\"y)\"]," },
        { "Title\na,b\n1,2\n", NULL, "[1,2],",
          .warning = "line 2 is read as the header" },
        { "x,s\n1,\"open\n2,b\n3,\"c d\"\n", NULL,
          .want = "line 2: missing closing quote" },
        { "s,t\n\"open,\"c\"\n", NULL, .want = "line 2: missing closing quote" },
        { "s\n\"big\" one\n", NULL, .want = "[\"big one\"]," },
        { "x,n\n1,2\n\nx,y\n3,4\n", X_Y, .want = "line 4: a second header" },
        { "1,2\nx,y\n3,4\n", X_Y, "[3,4],", .warning = "lines above it" },
        { "Title\nx,y\n3,4\n", X_Y, .want = "[3,4]," },
        { "\"x\" \"y\"\n\"1\" 1.5 3\n", NULL, .want = "[1.5,3]," },
        { "\"s\"\n\"1\" \"a\"\n", S, .want = "[\"a\"]," },
        { "x y\n1.5 3\n", NULL, "[1.5,3],", .warning = "--delimiter space" },
        { "full name\nAda King\n", NULL, .want = "[\"Ada King\"]," },
        { "s x y\na  0\n", X_Y, .want = "fewer cells than columns" },
        { " s\n0 a\n1 b\n", S, .want = "more cells than columns" },
        { "1.5,2.5\n3,4\n", NULL, "[3,4],", .warning = "although it has numbers" },
        { "0,1\n3,4\n", NULL, .want = "[3,4]," },
        { "s|t\n a |\"b \"\n", NULL, .want = "[\" a \",\"b \"]," },
        { "s | t\n a |\"b \" \n", NULL, .want = "[\"a\",\"b \"]," },
        { "a,a\n1,2\n", NULL, .want = "duplicate column 'a'" },
        { "price, net;n\n1,5;2\n", NULL, .want = "[1.5,2]," },
        { "[id],x\n1,2\n", NULL, .want = "[1,2]," },
        { "{\"id\": 12345678901234567890, \"x\": NaN}\n{}\n", X,
          .want = "{\"x\":NaN,\"id\":12345678901234567890},{\"x\":NaN}," },
        { "# rows\n{\"a\":1,\"b\":2}\n", NULL, .want = "line 2 looks like JSON" },
        { "PK\x03\x04zipped", NULL, .want = ".xlsx" },
        { "PAR1\x15\x04\x15\x10", NULL, .want = "Parquet" },
    };
    check_all(examples, ARRAY_LEN(examples));
}

/* Repeats `part` until the text is larger than the sample. */
static char *long_text(const char *head, const char *part, const char *tail)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(TEXT_MAX);
    strbuf_adds(&text, head);
    while (text.len < MIB + MIB / 8) {
        strbuf_adds(&text, part);
    }
    strbuf_adds(&text, tail);
    return strbuf_take(&text);
}

#define LONG                                                                           \
    "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"

static void files_larger_than_the_sample(void **)
{
    static const char *const cases[][4] = {
        { "s;x\n", LONG ";0,5\n", "b;0.5\n",
          "row 13880, line 13881: '0.5' in column 'x'" },
        { "s,x\n", LONG ",1\n", "b,007\n", "--column-type" },
        { "s,x\n", LONG ",\n", "b,word\n", "[\"b\",\"word\"]," },
        { "s;x\n", LONG, ";0,5\nb;1.234,5\n", "[\"b\",1234.5]," },
        { "{\"s\":\"", LONG, "\",\"x\":1}\n", "\",\"x\":1}," },
        { "s\tx\n", "\"a\n" LONG "\"\t1\n", "b\t2\n", "[\"b\",2]," },
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        AUTO_FREE char *text = long_text(cases[i][0], cases[i][1], cases[i][2]);
        check_all(&(struct example){ .text = text, .want = cases[i][3] }, 1);
    }
    AUTO_FREE char *late = long_text("s\n", LONG "\n", "NA\n");
    check_all(&(struct example){ late, NULL, "[NaN],", .warning = "'s=string'" }, 1);
}

/* A reader that skips rows has the decisions of one that read them. */
static void resuming(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    AUTO_STRBUF struct strbuf rows = STRBUF_INIT(TEXT_MAX);
    const struct example plain = { .text = "s;x\nAB;0,5\n1;1.125" };
    struct reader *reader = NULL;
    struct chunk *chunks[2] = { NULL };
    struct err err = {};
    bool same = false;
    tmpdir_init(&dir);
    assert_ok(
        open_reader(tmpdir_write(&dir, "in", plain.text), &plain, NULL, &reader, &err),
        &err);
    assert_ok(reader_next(reader, 1, &chunks[0], &err), &err);
    assert_ok(reader_next(reader, 1, &chunks[1], &err), &err);
    reader_close(reader);
    const char *grown = tmpdir_write(&dir, "in", "s;x\nAB;0,5\n1;1.125.000");
    assert_ok(open_reader(grown, &plain, NULL, &reader, &err), &err);
    assert_ok(reader_pass(reader, &chunks[0]->end, &same, &err), &err);
    assert_true(same);
    assert_ok(reader_pass(reader, &chunks[1]->end, &same, &err), &err);
    assert_false(same);
    assert_ok(read_rows(reader, &rows, &err), &err);
    assert_string_equal(strbuf_cstr(&rows), "[\"1\",1125000],");
    reader_close(reader);
    chunk_destroy(chunks[0]);
    chunk_destroy(chunks[1]);
}

static void labels(void **)
{
    static const char *const cases[][2] = {
        { "y;x\n0,5;1\nNA;2\n",
          "{\"dataframe_split\":{\"columns\":[\"x\"],\"data\":[[1],[2]]}}" },
        { "{\"y\":0.5,\"x\":1}\n{\"x\":2}\n",
          "{\"dataframe_records\":[{\"x\":1},{\"x\":2}]}" },
    };
    AUTO_TMPDIR struct tmpdir dir;
    tmpdir_init(&dir);
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        AUTO_STRBUF struct strbuf body = STRBUF_INIT(TEXT_MAX);
        const struct example plain = { .text = cases[i][0] };
        struct reader *reader = NULL;
        struct chunk *chunk = NULL;
        struct err err = {};
        assert_int_equal(open_reader(tmpdir_write(&dir, "in", plain.text), &plain, NULL,
                                     &reader, &err),
                         ERR_OK);
        reader_set_label(reader, 0);
        assert_int_equal(reader_next(reader, 2, &chunk, &err), ERR_OK);
        (void)reader_request(reader, chunk, 0, 2, &body);
        assert_string_equal(strbuf_cstr(&body), cases[i][1]);
        assert_true(str_eq_c(reader_label(reader, 0), "0.5"));
        assert_true(str_eq_c(reader_label(reader, 1), "null"));
        chunk_destroy(chunk);
        reader_close(reader);
    }
}

static void gzip_files(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    AUTO_FREE char *first = long_text("s,x\n", LONG ",1\n", "");
    AUTO_STRBUF struct strbuf bytes = STRBUF_INIT(TEXT_MAX);
    struct err err = {};
    tmpdir_init(&dir);
    const char *path = tmpdir_path(&dir, "in.gz");
    for (size_t member = 0; member < 2; member++) {
        gzFile file = gzopen(path, "ab1");
        assert_true(gzputs(file, member == 0 ? first : "b,2\n") > 0);
        assert_int_equal(gzclose(file), Z_OK);
    }
    check_file(path,
               &(struct example){ .text = "two members", .want = "1],[\"b\",2]," });
    assert_ok(fsx_read_file(path, &bytes, &err), &err);
    assert_ok(fsx_write_atomic(path, bytes.ptr, bytes.len - 5, 0600, &err), &err);
    check_file(path,
               &(struct example){ .text = "cut", .want = "gzip data is truncated" });
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(decimal_marks),  TEST(types_and_missing_values),
        TEST(rows_and_cells), TEST(files_larger_than_the_sample),
        TEST(resuming),       TEST(labels),
        TEST(gzip_files),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
