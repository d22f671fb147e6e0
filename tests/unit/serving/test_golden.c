/* SPDX-License-Identifier: Apache-2.0 */
/* test_golden.c – questions that MLflow's scoring server answered (tests/golden): the
 * same ones are refused here, with the same code, but for those that it gets wrong. */
#include "tests/lib/test.h"

#include <string.h>

#include "base/json.h"
#include "base/json_reader.h"
#include "base/sys/fsx.h"
#include "serving/model/model.h"

/* By name, and why. */
static const struct {
    const char *name;
    const char *code; /* here */
} other[] = {
    /* The model is asked, and refuses or fails itself. */
    { "null in a number column", "" },
    { "i: null in dataframe_records", "" }, /* the column is optional */
    { "returns raises", "" },
    { "returns set", "" },
    { "message without content", "" },
    { "split without rows", "INVALID_PARAMETER_VALUE" }, /* the model never sees it */
    /* MLflow turns them into other numbers. */
    { "i: 1.5 in dataframe_records", "BAD_REQUEST" },
    { "i: 1099511627776 in dataframe_records", "BAD_REQUEST" },
    { "l: 9223372036854775808 in dataframe_records", "BAD_REQUEST" },
    { "t: 1750000000000 in dataframe_records", "BAD_REQUEST" }, /* 1970 there */
    /* MLflow ignores it. */
    { "unknown name", "INVALID_PARAMETER_VALUE" },
    { "no type", "415" },       /* 500 there */
    { "case of the type", "" }, /* RFC 9110: it does not count */
};

/* "" for an answer; else what an error says to clients. */
static const char *expected_code(const json_t *golden, json_t **response)
{
    const char *name = json_text(golden, "name");
    for (size_t i = 0; i < ARRAY_LEN(other); i++) {
        if (strcmp(name, other[i].name) == 0) {
            return other[i].code;
        }
    }
    int64_t status = json_integer_value(json_object_get(golden, "status"));
    if (status == 200 || status == 415) {
        return status == 200 ? "" : "415";
    }
    const char *text = json_text(golden, "answer");
    assert_ok(json_parse(text, strlen(text), response, NULL), &(struct err){});
    return json_text(*response, "error_code");
}

static const char *submit(const json_t *models, const json_t *golden)
{
    struct err err = {};
    struct work work = { .head = NULL };
    AUTO_MLMODEL struct mlmodel model = { .run = NULL };
    const char *text = json_text(models, json_text(golden, "model"));
    assert_ok(mlmodel_parse(str_from(text), "MLmodel", &model, &err), &err);
    enum err_code code = request_read(
        &model, MODEL_PYTHON, json_string_value(json_object_get(golden, "type")),
        str_from(json_text(golden, "body")), &work, &err);
    work_fini(&work);
    return code == ERR_OK            ? ""
           : code == ERR_UNSUPPORTED ? "415"
                                     : err_mlflow_code(code);
}

static void as_mlflow(void **)
{
    struct err err = {};
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(10000000);
    AUTO_JSON json_t *golden = NULL;
    assert_ok(fsx_read_file(GOLDEN "/serving.json", &text, &err), &err);
    assert_ok(json_parse(text.ptr, text.len, &golden, &err), &err);
    const json_t *cases = json_object_get(golden, "cases");
    size_t sent = 0;
    for (size_t i = 0; i < json_array_size(cases); i++) {
        const json_t *one = json_array_get(cases, i);
        if (strcmp(json_text(one, "method"), "POST") != 0
            || strcmp(json_text(one, "path"), "/invocations") != 0) {
            continue;
        }
        AUTO_JSON json_t *response = NULL;
        const char *want = expected_code(one, &response);
        const char *got = submit(json_object_get(golden, "models"), one);
        if (strcmp(want, got) != 0) {
            fail_msg("%s: '%s', expected '%s'", json_text(one, "name"), got, want);
        }
        sent++;
    }
    assert_true(sent > 100);
}

int main(void)
{
    const struct CMUnitTest tests[] = { TEST(as_mlflow) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
