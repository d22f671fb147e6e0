/* SPDX-License-Identifier: Apache-2.0 */
/* test_request.c – MLflow's scoring protocol: the requests of tests/fixtures/serving,
 * content types, and answers. */
#include "tests/lib/test.h"

#include <string.h>

#include "base/mem.h"
#include "base/sys/fsx.h"
#include "serving/model/model.h"

#define JSON "application/json"
#define CSV  "text/csv"

/* ---- files of questions ---- */

/* What is asked now. */
struct owner {
    struct mlmodel model;
    struct strbuf got; /* the answer as the file has it */
};

static void set_model(struct owner *owner, struct str text)
{
    struct err err = {};
    mlmodel_fini(&owner->model);
    assert_ok(mlmodel_parse(text, "MLmodel", &owner->model, &err), &err);
}

/* Ends of lines, which stand as \n and \r in a body of CSV. */
static void add_body(struct str text, struct strbuf *out)
{
    bool escapes = text.len > 0 && text.ptr[0] != '{';
    for (size_t i = 0; i < text.len; i++) {
        char next = (char)(i + 1 < text.len ? text.ptr[i + 1] : '\0');
        if (escapes && text.ptr[i] == '\\' && (next == 'n' || next == 'r')) {
            strbuf_addc(out, (char)(next == 'n' ? '\n' : '\r'));
            i++;
        } else {
            strbuf_addc(out, text.ptr[i]);
        }
    }
}

static void submit(struct owner *owner, struct str text)
{
    struct work work = { .head = NULL };
    struct err err = {};
    AUTO_STRBUF struct strbuf body = STRBUF_INIT(100000);
    add_body(text, &body);
    enum model_kind kind =
        owner->model.has[MODEL_COMMAND] ? MODEL_COMMAND : MODEL_PYTHON;
    enum err_code code =
        request_read(&owner->model, kind, text.ptr[0] == '{' ? JSON : CSV,
                     strbuf_str(&body), &work, &err);
    strbuf_reset(&owner->got);
    if (code != ERR_OK) {
        assert_true(code == ERR_USAGE || code == ERR_INVALID);
        strbuf_addf(&owner->got, "  %s %s\n", code == ERR_USAGE ? "usage" : "invalid",
                    err.msg);
        return;
    }
    strbuf_addf(&owner->got, "  head %s\n", work.head);
    struct str rest = str_from_n(work.rows, work.rows_len);
    uint32_t count = 0;
    struct str row = { .len = 0 };
    while (str_split_next(&rest, '\n', &row) && rest.ptr != NULL) {
        strbuf_addf(&owner->got, "  row %.*s\n", STR_ARG(row));
        count++;
    }
    assert_int_equal(count, work.count);
    work_fini(&work);
}

/* Compares with the lines below the question and takes them off. */
static void compare(const struct owner *owner, struct str sent, struct str *rest)
{
    struct str got = strbuf_str(&owner->got);
    if (str_starts(got, STR_LIT("  head ")) && !str_starts(*rest, STR_LIT("  head "))) {
        got = str_sub(got, str_chr(got, '\n') + 1, got.len);
    }
    size_t len = 0;
    while (str_starts(str_sub(*rest, len, 2), STR_LIT("  "))) {
        struct str line = str_sub(*rest, len, rest->len);
        len += str_chr(line, '\n') + 1;
    }
    if (!str_eq(got, str_sub(*rest, 0, len))) {
        fail_msg("%.*s\n%.*s is not\n%.*s", STR_ARG(sent), STR_ARG(got),
                 STR_ARG(str_sub(*rest, 0, len)));
    }
    *rest = str_sub(*rest, len, rest->len);
}

static void submit_file(const char *name)
{
    AUTO_FREE char *path = mem_printf("%s/%s", REQUESTS, name);
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(1000000);
    struct err err = {};
    assert_ok(fsx_read_file(path, &text, &err), &err);
    struct owner owner = { .got = STRBUF_INIT(100000) };
    struct str rest = strbuf_str(&text);
    size_t sent = 0;
    while (rest.len > 0) {
        struct str line = str_sub(rest, 0, str_chr(rest, '\n'));
        rest = str_sub(rest, line.len + 1, rest.len);
        if (str_starts(line, STR_LIT("model "))) {
            set_model(&owner, str_sub(line, 6, line.len));
        } else if (str_starts(line, STR_LIT("ask "))) {
            submit(&owner, str_sub(line, 4, line.len));
            compare(&owner, line, &rest);
            sent++;
        } else {
            assert_true(line.len == 0 || line.ptr[0] == '#');
        }
    }
    assert_true(sent > 10);
    strbuf_fini(&owner.got);
    mlmodel_fini(&owner.model);
}

static void cells_fit_their_columns(void **)
{
    submit_file("values.txt");
}

static void bodies_have_many_forms(void **)
{
    submit_file("forms.txt");
}

static void tensors_have_a_shape(void **)
{
    submit_file("tensors.txt");
}

static void commands_read_lines(void **)
{
    submit_file("commands.txt");
}

/* ---- one question in all its forms ---- */

static const char iris[] =
    "{flavors: {python_function: {}}, signature: {inputs: [{name: sl, type: double}, "
    "{name: sw, type: double}, {name: pl, type: double}, {name: pw, type: double}]}}";

static enum err_code submit_iris(const char *type, const char *body, struct err *err)
{
    struct work work = { .head = NULL };
    AUTO_MLMODEL struct mlmodel model = { .run = NULL };
    assert_ok(mlmodel_parse(str_from(iris), "MLmodel", &model, err), err);
    enum err_code code =
        request_read(&model, MODEL_PYTHON, type, str_from(body), &work, err);
    if (code == ERR_OK) {
        assert_string_equal(work.rows, "[5.1,3.5,1.4,0.2]\n");
        assert_false(work.alone);
        assert_false(work.bare);
        work_fini(&work);
    }
    return code;
}

static void all_forms_say_the_same(void **)
{
    static const struct {
        const char *type;
        const char *body;
    } cases[] = {
        { JSON, "{\"dataframe_split\": {\"columns\": [\"sl\",\"sw\",\"pl\",\"pw\"], "
                "\"data\": [[5.1,3.5,1.4,0.2]]}}" },
        { JSON, "{\"dataframe_split\": {\"index\": [7], \"data\": [[5.1,3.5,1.4,0.2]],"
                "\n \"columns\": [\"sl\",\"sw\",\"pl\",\"pw\"]}, \"more\": 1}" },
        { "Application/JSON; charset=UTF-8",
          "{\"dataframe_records\": [{\"pw\":0.2,\"sl\":5.1,\"sw\":3.5,\"pl\":1.4}]}" },
        { JSON, "{\"instances\": [{\"sl\":5.1,\"sw\":3.5,\"pl\":1.4,\"pw\":0.2}]}" },
        { JSON, "{\"inputs\": {\"sl\":[5.1],\"sw\":[3.5],\"pl\":[1.4],\"pw\":[0.2]}}" },
        { JSON, "{\"inputs\": [{\"sl\":5.1,\"sw\":3.5,\"pl\":1.4,\"pw\":0.2}]}" },
        { JSON, "\xEF\xBB\xBF{\"inputs\": {\"s\\u006c\":5.1,\"sw\":3.5,\"pl\":1.4,"
                "\"pw\":0.2}}\r\n" },
        { CSV, "sl,sw,pl,pw\n5.1,3.5,1.4,0.2\n" },
        { CSV, "pw,\"pl\",sw,more,sl\r\n0.2,\"1.4\",3.5,\"a \"\"b\"\",\",5.1" },
        { "text/csv;charset=utf-8",
          "\xEF\xBB\xBF\n,sl,sw,pl,pw\n0,5.1,3.5,1.4,0.2\n\n" },
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct err err = {};
        enum err_code code = submit_iris(cases[i].type, cases[i].body, &err);
        assert_string_equal(err.msg, "");
        assert_int_equal(code, ERR_OK);
    }
}

static void other_types_are_refused(void **)
{
    static const struct {
        const char *type;
        const char *message;
    } cases[] = {
        { NULL, "no content type: send application/json or text/csv" },
        { "", "no content type: send application/json or text/csv" },
        { "text/plain", "unsupported content type: send application/json or text/csv" },
        { "application/json; charset=latin-1", "the charset must be UTF-8" },
        { "application/json; format=split",
          "the content type has a parameter besides charset" },
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct err err = {};
        assert_int_equal(submit_iris(cases[i].type, "{}", &err), ERR_UNSUPPORTED);
        assert_string_equal(err.msg, cases[i].message);
    }
}

static void parquet_goes_to_python_as_it_is(void **)
{
    static const char *const type = "application/vnd.apache.parquet";
    static const struct str file = { "PAR1\n\0\nPAR1", 11 };
    AUTO_MLMODEL struct mlmodel model = { .run = NULL };
    struct work work = { .head = NULL };
    struct err err = {};
    assert_ok(mlmodel_parse(str_from(iris), "MLmodel", &model, &err), &err);
    assert_ok(request_read(&model, MODEL_PYTHON, type, file, &work, &err), &err);
    assert_string_equal(work.head, "{\"form\":\"parquet\"}");
    assert_int_equal(work.rows_len, file.len);
    assert_memory_equal(work.rows, file.ptr, file.len);
    assert_true(work.alone);
    work_fini(&work);
    assert_code(request_read(&model, MODEL_XGBOOST, type, file, &work, &err),
                ERR_UNSUPPORTED);
}

/* ---- size ---- */

/* Rows that leave out nearly all columns may not take more memory than their body and
 * something. */
static void rows_grow_with_their_body(void **)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(1000000);
    strbuf_adds(&text, "{flavors: {python_function: {}}, signature: {inputs: [");
    for (size_t i = 0; i < 1000; i++) {
        strbuf_addf(&text, "{name: c%zu, type: double}, ", i);
    }
    strbuf_adds(&text, "]}}");
    AUTO_MLMODEL struct mlmodel model = { .run = NULL };
    struct err err = {};
    assert_ok(mlmodel_parse(strbuf_str(&text), "MLmodel", &model, &err), &err);
    strbuf_reset(&text);
    strbuf_adds(&text, "{\"dataframe_records\": [{");
    for (size_t i = 0; i < 1000; i++) {
        strbuf_addf(&text, "%s\"c%zu\": 1", i > 0 ? ", " : "", i);
    }
    strbuf_addc(&text, '}');
    for (size_t i = 0; i < 10000; i++) {
        strbuf_adds(&text, ",{}");
    }
    strbuf_adds(&text, "]}");
    struct work work = { .head = NULL };
    assert_code(
        request_read(&model, MODEL_PYTHON, JSON, strbuf_str(&text), &work, &err),
        ERR_TOOBIG);
    assert_null(work.head);
}

static void columns_have_a_limit(void **)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(10000000);
    AUTO_MLMODEL struct mlmodel model = { .run = NULL };
    struct err err = {};
    assert_ok(
        mlmodel_parse(STR_LIT("flavors: {python_function: {}}"), "m", &model, &err),
        &err);
    strbuf_adds(&text, "{\"dataframe_records\": [{}");
    for (size_t i = 0; i <= 100000; i++) {
        strbuf_addf(&text, ",{\"c%zu\":1}", i);
    }
    strbuf_adds(&text, "]}");
    struct work work = { .head = NULL };
    assert_code(
        request_read(&model, MODEL_PYTHON, JSON, strbuf_str(&text), &work, &err),
        ERR_TOOBIG);
    assert_string_equal(err.msg, "more than 100000 columns");
}

/* ---- answers ---- */

static void expect_response(bool bare, const char *response, const char *want)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(1000);
    response_print(bare, str_from(response), &out);
    assert_string_equal(strbuf_cstr(&out), want);
}

static void responses_are_always_json(void **)
{
    expect_response(false, "[0, 1]", "{\"predictions\": [0,1]}");
    expect_response(false, "[NaN, -Infinity, \"NaN\", {\"a b\": Infinity}]",
                    "{\"predictions\": [null,null,\"NaN\",{\"a b\":null}]}");
    expect_response(true, "{\"choices\": []}", "{\"choices\":[]}");
}

static void expect_line(const char *line, const char *want)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(1000);
    response_add_line(str_from(line), &out);
    assert_string_equal(strbuf_cstr(&out), want);
}

static void commands_response_in_lines(void **)
{
    expect_line("0.5", "0.5");
    expect_line(" {\"a\": nan} \r", "\"{\\\"a\\\": nan}\"");
    expect_line("NaN\r", "null");
    expect_line("virginica", "\"virginica\"");
    expect_line("007", "\"007\"");
    expect_line("", "\"\"");
    expect_line("\xFF", "\"\xEF\xBF\xBD\"");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(cells_fit_their_columns),
        TEST(bodies_have_many_forms),
        TEST(tensors_have_a_shape),
        TEST(commands_read_lines),
        TEST(all_forms_say_the_same),
        TEST(other_types_are_refused),
        TEST(rows_grow_with_their_body),
        TEST(responses_are_always_json),
        TEST(commands_response_in_lines),
        TEST(columns_have_a_limit),
        TEST(parquet_goes_to_python_as_it_is),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
