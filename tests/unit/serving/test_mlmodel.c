/* SPDX-License-Identifier: Apache-2.0 */
/* test_mlmodel.c – the file MLmodel as MLflow writes it, and as people save theirs. */
#include "tests/lib/test.h"

#include <string.h>

#include "base/mem.h"
#include "base/strbuf.h"
#include "serving/model/model.h"

static void parse(const char *text, struct mlmodel *out)
{
    struct err err = {};
    assert_ok(mlmodel_parse(str_from(text), "MLmodel", out, &err), &err);
}

static void expect_error(const char *text, enum err_code code, const char *part)
{
    struct mlmodel model = { .run = NULL };
    struct err err = {};
    assert_code(mlmodel_parse(str_from(text), "MLmodel", &model, &err), code);
    if (strstr(err.msg, part) == NULL) {
        fail_msg("'%s' is not in '%s'", part, err.msg);
    }
}

static const char iris[] =
    "flavors:\n"
    "  python_function:\n"
    "    env: {conda: conda.yaml, virtualenv: python_env.yaml}\n"
    "    loader_module: mlflow.sklearn\n"
    "    model_path: model.pkl\n"
    "    predict_fn: predict\n"
    "  sklearn:\n"
    "    pickled_model: model.pkl\n"
    "saved_input_example_info:\n"
    "  artifact_path: input_example.json\n"
    "  serving_input_path: serving_input_example.json\n"
    "signature:\n"
    "  inputs: '[{\"type\": \"double\", \"name\": \"sl\", \"required\": true}, "
    "{\"type\":\n"
    "    \"string\", \"name\": \"note\", \"required\": false}]'\n"
    "  outputs: null\n"
    "  params: '[{\"name\": \"add\", \"default\": 0.0, \"shape\": null, \"type\":\n"
    "    \"double\"}]'\n";

static void logged_by_mlflow(void **)
{
    AUTO_MLMODEL struct mlmodel model = { .run = NULL };
    parse(iris, &model);
    assert_true(model.has[MODEL_PYTHON]);
    assert_false(model.has[MODEL_COMMAND]);
    assert_string_equal(model.loader, "mlflow.sklearn");
    assert_string_equal(model.data[MODEL_PYTHON], "model.pkl");
    assert_string_equal(model.example, "serving_input_example.json");
    const struct signature *signature = model.signature;
    assert_int_equal(signature->columns_len, 2);
    assert_int_equal(signature->columns[0].type, FIELD_REAL);
    assert_true(signature->columns[0].required);
    assert_false(signature->columns[1].required);
    assert_string_equal(signature->columns[0].head,
                        "\"type\":\"double\",\"name\":\"sl\"");
    assert_string_equal(signature->params[0].head, "0");
}

/* The same with a mark at its beginning and Windows' ends of lines. */
static void saved_on_windows(void **)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(10000);
    strbuf_adds(&text, "\xef\xbb\xbf");
    for (const char *c = iris; *c != '\0'; c++) {
        strbuf_adds(&text, *c == '\n' ? "\r" : "");
        strbuf_addc(&text, *c);
    }
    AUTO_MLMODEL struct mlmodel model = { .run = NULL };
    parse(strbuf_cstr(&text), &model);
    assert_string_equal(model.loader, "mlflow.sklearn");
    assert_int_equal(model.signature->columns_len, 2);
}

static void libraries(void **)
{
    AUTO_MLMODEL struct mlmodel model = { .run = NULL };
    parse("flavors:\n"
          "  python_function: &all {data: model.ubj, loader_module: mlflow.xgboost}\n"
          "  xgboost:\n"
          "    <<: *all\n"
          "    model_class: xgboost.sklearn.XGBClassifier\n"
          "  lightgbm: {data: model.pkl}\n",
          &model);
    assert_true(model.has[MODEL_XGBOOST]);
    assert_false(model.has[MODEL_LIGHTGBM]);
    assert_string_equal(model.data[MODEL_XGBOOST], "model.ubj");
    assert_string_equal(model.class_name, "xgboost.sklearn.XGBClassifier");
    assert_null(model.signature);
}

static void written_by_hand(void **)
{
    AUTO_MLMODEL struct mlmodel model = { .run = NULL };
    parse("flavors:\n"
          "  command: {run: ./score --fast, rows: csv}\n"
          "signature:\n"
          "  inputs:\n"
          "  - {name: x, type: double}\n"
          "  - {name: tags, type: array, items: {type: string}}\n"
          "  params: [{name: add, type: long, default: 2}]\n",
          &model);
    assert_string_equal(model.run, "./score --fast");
    assert_true(model.csv);
    assert_int_equal(model.signature->columns[1].parts[0].type, FIELD_STRING);
    assert_string_equal(model.signature->params[0].head, "2");
}

static void tensors(void **)
{
    AUTO_MLMODEL struct mlmodel model = { .run = NULL };
    parse(
        "flavors: {python_function: {loader_module: mlflow.keras}}\n"
        "signature:\n"
        "  inputs: '[{\"type\": \"tensor\", \"tensor-spec\": {\"dtype\": \"float32\",\n"
        "    \"shape\": [-1, 4]}}]'\n",
        &model);
    assert_int_equal(model.signature->tensors_len, 1);
    assert_int_equal(model.signature->tensors[0].shape[1], 4);
    assert_int_equal(model.signature->tensors[0].field.bits, 32);
    assert_string_equal(model.signature->tensors[0].field.head,
                        "\"dtype\":\"float32\"");
}

static void wrong_ones(void **)
{
    static const char command[] = "flavors: {command: {run: ./a}}\n";
    AUTO_FREE char *far = mem_printf("%ssignature: {inputs: '[{'}\n", command);
    AUTO_FREE char *type =
        mem_printf("%ssignature: {inputs: [{name: x, type: real}]}\n", command);
    AUTO_FREE char *list = mem_printf("%ssignature: {inputs: {x: double}}\n", command);
    AUTO_FREE char *half = mem_printf(
        "%ssignature: {inputs: [{type: long}, {name: x, type: long}]}\n", command);
    expect_error("", ERR_INVALID, "MLmodel:");
    expect_error("run_id: 1\n", ERR_INVALID, "'flavors' is missing");
    expect_error("flavors: {spark: {}}\n", ERR_UNSUPPORTED, "no supported flavor");
    expect_error("flavors: {command: {}}\n", ERR_INVALID, "MLmodel:1:20: ");
    expect_error("flavors: {command: {run: a, rows: xml}}\n", ERR_INVALID,
                 "json or csv");
    expect_error("flavors: {command: {run: a, rows: csv}}\n", ERR_INVALID, "signature");
    expect_error("flavors: {xgboost: {data: ../../etc/passwd}}\n", ERR_INVALID,
                 "inside the model's directory");
    expect_error(far, ERR_INVALID, "'inputs' is not valid JSON: line 1");
    expect_error(type, ERR_INVALID, "inputs[0].type: unknown type 'real'");
    expect_error(list, ERR_INVALID, "'inputs' must be a list");
    expect_error(half, ERR_INVALID, "some have names");
}

static void base_class(void **)
{
    static const struct {
        const char *flavors, *class_name; /* NULL: unchanged */
    } cases[] = {
        { "python_function: {loader_module: mlflow.xgboost, data: m}, "
          "xgboost: {data: m, model_class: xgboost.core.Booster}",
          "xgboost.core.Booster" },
        { "python_function: {loader_module: mlflow.catboost, data: m}, "
          "catboost: {data: m, model_type: CatBoost, save_format: cbm}",
          "CatBoost" },
        { "xgboost: {data: m}, other: {big: 123456789012345678901234567890}",
          "xgboost.core.Booster" },
        { "xgboost: {data: m, model_class: xgboost.sklearn.XGBClassifier}", NULL },
        { "xgboost: {data: m, xgb_version: 1.7.4}", NULL },
        { "lightgbm: {data: m}", NULL },
        { "command: {run: a}", NULL },
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        AUTO_FREE char *text = mem_printf("flavors: {%s}\n", cases[i].flavors);
        AUTO_MLMODEL struct mlmodel before = { .run = NULL };
        AUTO_MLMODEL struct mlmodel after = { .run = NULL };
        parse(text, &before);
        AUTO_FREE char *changed = mlmodel_with_base_class(&before, str_from(text));
        assert_int_equal(changed != NULL, cases[i].class_name != NULL);
        if (changed != NULL) {
            parse(changed, &after);
            assert_string_equal(after.class_name, cases[i].class_name);
            assert_false(after.is_single_file);
            assert_null(after.signature);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(logged_by_mlflow), TEST(saved_on_windows), TEST(libraries),
        TEST(written_by_hand),  TEST(tensors),          TEST(wrong_ones),
        TEST(base_class),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
