/* SPDX-License-Identifier: Apache-2.0 */
/* test_library.c – models that C libraries read, beside what MLflow answers for the
 * same files (tests/fixtures/models/README.md). Models whose library is not here are
 * left out. */
#include "tests/lib/test.h"

#include <stdio.h>
#include <string.h>

#include "base/json.h"
#include "base/mem.h"
#include "base/strbuf.h"
#include "base/sys/fsx.h"
#include "tests/unit/serving/worker/asked.h"

#define FILE_BYTES_MAX ((size_t)4 * 1024 * 1024)
#define HEAD                                                                           \
    "{\"form\":\"columns\",\"columns\":[{\"name\":\"a\",\"type\":\"double\"},"         \
    "{\"name\":\"b\",\"type\":\"double\"},{\"name\":\"c\",\"type\":\"double\"}]}"

static char *read_text(const char *folder, const char *name)
{
    AUTO_FREE char *path = fsx_path_join(folder, name);
    struct strbuf text = STRBUF_INIT(FILE_BYTES_MAX);
    struct err err = {};
    assert_ok(fsx_read_file(path, &text, &err), &err);
    return strbuf_take(&text);
}

static enum model_kind parse_model(struct asked *asked, const char *folder)
{
    AUTO_FREE char *text = read_text(folder, MLMODEL_FILE);
    struct err err = {};
    *asked = (struct asked){ .why = NULL };
    assert_ok(mlmodel_parse(str_from(text), folder, &asked->model, &err), &err);
    return program_kind(&asked->model);
}

/* Numbers are told in single precision by one release and the next, and types count:
 * 1 is a label, and 1.0 is not. */
static bool is_same_cell(const json_t *a, const json_t *b)
{
    if (!json_is_real(a) || !json_is_real(b)) {
        return json_equal(a, b) != 0;
    }
    double off = json_real_value(a) - json_real_value(b);
    return off < 1e-6 && off > -1e-6;
}

typedef bool (*is_same_fn)(const json_t *a, const json_t *b);

static bool is_same_list(const json_t *a, const json_t *b, is_same_fn is_same)
{
    bool same = json_is_array(a) && json_is_array(b)
                && json_array_size(a) == json_array_size(b);
    for (size_t i = 0; same && i < json_array_size(a); i++) {
        same = is_same(json_array_get(a, i), json_array_get(b, i));
    }
    return same;
}

static bool is_same_row(const json_t *a, const json_t *b)
{
    return json_is_array(a) ? is_same_list(a, b, is_same_cell) : is_same_cell(a, b);
}

static void compare(const char *name, const char *got, struct str wanted)
{
    AUTO_JSON json_t *a = NULL;
    AUTO_JSON json_t *b = NULL;
    struct err err = {};
    assert_ok(json_parse(got, strlen(got), &a, &err), &err);
    assert_ok(json_parse(wanted.ptr, wanted.len, &b, &err), &err);
    if (!is_same_list(a, b, is_same_row)) {
        fail_msg("%s: %s\nand not %.*s", name, got, STR_ARG(wanted));
    }
}

/* False: its library is not here. */
static bool try_model(const char *name, const char *rows, struct str wanted)
{
    struct asked asked;
    AUTO_FREE char *folder = fsx_path_join(MODELS, name);
    uint32_t counts[] = { 0, 0 };
    for (const char *at = rows; *at != '\0'; at++) {
        counts[0] += *at == '\n';
    }
    enum model_kind kind = parse_model(&asked, folder);
    if (kind != MODEL_PYTHON) {
        asked_open(&asked, folder, kind);
        compare(name, asked_ask(&asked, HEAD, rows, counts), wanted);
        asked_close(&asked);
    }
    mlmodel_fini(&asked.model);
    return kind != MODEL_PYTHON;
}

static void responses_as_mlflow_does(void **)
{
    AUTO_FREE char *rows = read_text(MODELS, "rows.txt");
    AUTO_FREE char *responses = read_text(MODELS, "answers.txt");
    struct str rest = str_trim(str_from(responses));
    struct str line;
    size_t tried = 0;
    while (str_split_next(&rest, '\n', &line)) {
        size_t end = str_chr(line, ' ');
        AUTO_FREE char *name = mem_strndup(line.ptr, end);
        tried += try_model(name, rows, str_sub(line, end + 1, line.len));
    }
    print_message("%zu models answered\n", tried);
    if (tried == 0) {
        skip();
    }
}

/* What no row of numbers is, and other columns, are refused with the reason. */
static void refuses_what_it_cannot_read(void **)
{
    static const struct {
        const char *head;
        const char *rows;
        const char *says;
    } cases[] = {
        { HEAD, "[1, \"red\", 2]\n", "column 'b', row 1: the model expects a number" },
        { "{\"form\":\"columns\",\"columns\":[{\"name\":\"b\"},{\"name\":\"x\"},"
          "{\"name\":\"c\"}]}",
          "[1, 2, 3]\n", "the model's column 'a' is missing" },
        { "{\"form\":\"tensor\"}", "[1, 2]\n", "expects 3 columns, but got 2" },
        { "{\"form\":\"tensor\",\"params\":{\"iteration_range\":[3,1]}}", "[1, 2, 3]\n",
          "'iteration_range' must be" },
        { "{\"form\":\"values\"}", "7\n", "expects rows of numbers" },
    };
    static const uint32_t one[] = { 1, 0 };
    struct asked asked;
    enum model_kind kind = parse_model(&asked, MODELS "/old-two");
    if (kind == MODEL_PYTHON) {
        mlmodel_fini(&asked.model);
        skip();
    }
    asked_open(&asked, MODELS "/old-two", kind);
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        const char *response = asked_ask(&asked, cases[i].head, cases[i].rows, one);
        assert_int_equal(response[0], '!');
        assert_non_null(strstr(response, cases[i].says));
    }
    asked_close(&asked);
    mlmodel_fini(&asked.model);
}

/* Two stumps on x < 0.5, with the leaves -1 or 1, and 4 or -4. A missing x goes right.
 */
#define STUMP(id, leaves)                                                              \
    "{\"id\":" id ",\"base_weights\":[0.0,0.0,0.0],\"default_left\":[0,0,0],"          \
    "\"left_children\":[1,-1,-1],\"right_children\":[2,-1,-1],"                        \
    "\"parents\":[2147483647,0,0],\"loss_changes\":[1.0,0.0,0.0],"                     \
    "\"sum_hessian\":[2.0,1.0,1.0],\"split_indices\":[1,0,0],"                         \
    "\"split_conditions\":[0.5," leaves "],\"tree_param\":{\"num_deleted\":\"0\","     \
    "\"num_feature\":\"2\",\"num_nodes\":\"3\",\"size_leaf_vector\":\"0\"}}"
#define STUMPS                                                                         \
    "\xEF\xBB\xBF{\r\n "                                                               \
    "\"version\":[1,7,4],\"learner\":{\"feature_names\":[\"w\",\"x\"],"                \
    "\"attributes\":{\"best_iteration\":\"0\",\"scikit_learn\":"                       \
    "\"{\\\"_estimator_type\\\":\\\"classifier\\\"%s}\"},"                             \
    "\"gradient_booster\":{\"name\":\"gbtree\",\"model\":{\"gbtree_model_param\":"     \
    "{\"num_trees\":\"2\"},\"tree_info\":[0,0],\"trees\":[" STUMP(                     \
        "0", "-1.0,1.0") "," STUMP("1",                                                \
                                   "4.0,-4.0") "]}},"                                  \
                                               "\"learner_model_param\":{\"base_"      \
                                               "score\":\"0.5\",\"num_class\":\"0\","  \
                                               "\"num_feature\":\"2\"},\"objective\":" \
                                               "{\"name\":\"binary:logistic\","        \
                                               "\"reg_loss_param\":{\"scale_pos_"      \
                                               "weight\":\"1\"}}}}"

/* The MLmodel is the one that the first release generated for every XGBoost file. */
static void applies_the_class_of_a_single_file(void **)
{
    static const char mlmodel[] =
        "flavors:\n  python_function: {loader_module: mlflow.xgboost, data: m.bin}\n"
        "  xgboost: {data: m.bin, model_class: xgboost.core.Booster}\n";
    static const struct {
        const char *fields;
        const char *params;
        const char *wanted;
    } cases[] = {
        { "", "", "[0, 1]" },
        { "", "\"output_margin\":true", "[-1.0, 1.0]" },
        { "", "\"output_margin\":true,\"iteration_range\":[0,2]", "[3.0, -3.0]" },
        { ",\\\"missing\\\":0", "", "[1, 1]" },
        { ",\\\"_le\\\":{\\\"classes_\\\":[\\\"no\\\",\\\"yes\\\"]}", "",
          "[\"no\", \"yes\"]" },
    };
    static const uint32_t two[] = { 2, 0 };
    AUTO_TMPDIR struct tmpdir dir;
    tmpdir_init(&dir);
    tmpdir_write(&dir, MLMODEL_FILE, mlmodel);
    bool is_here = true;
    for (size_t i = 0; i < ARRAY_LEN(cases) && is_here; i++) {
        struct asked asked;
        AUTO_FREE char *file = mem_printf(STUMPS, cases[i].fields);
        AUTO_FREE char *head =
            mem_printf("{\"form\":\"columns\",\"columns\":[{\"name\":\"x\"},{\"name\":"
                       "\"w\"}],\"params\":{%s}}",
                       cases[i].params);
        tmpdir_write(&dir, "m.bin", file);
        is_here = parse_model(&asked, dir.path) == MODEL_XGBOOST;
        if (is_here) {
            asked_open(&asked, dir.path, MODEL_XGBOOST);
            assert_non_null(strstr(program_runtime(asked.program), "best iteration 0"));
            compare(file, asked_ask(&asked, head, "[0,1]\n[1,0]\n", two),
                    str_from(cases[i].wanted));
            asked_close(&asked);
        }
        mlmodel_fini(&asked.model);
    }
    if (!is_here) {
        tmpdir_fini(&dir);
        skip();
    }
}

static void leaves_unknown_parameters_to_python(void **)
{
    static const char text[] =
        "flavors: {xgboost: {data: m.json}}\n"
        "signature: {params: [{name: pred_leaf, type: boolean, default: false}]}\n";
    AUTO_MLMODEL struct mlmodel model = { .run = NULL };
    struct err err = {};
    assert_ok(mlmodel_parse(str_from(text), MLMODEL_FILE, &model, &err), &err);
    assert_int_equal(program_kind(&model), MODEL_PYTHON);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(responses_as_mlflow_does),
        TEST(refuses_what_it_cannot_read),
        TEST(applies_the_class_of_a_single_file),
        TEST(leaves_unknown_parameters_to_python),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
