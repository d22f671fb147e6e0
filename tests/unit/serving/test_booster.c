/* SPDX-License-Identifier: Apache-2.0 */
/* test_booster.c – reading XGBoost and LightGBM files, and the matrix that rows become.
 * Needs neither library. */
#include "tests/lib/test.h"

#include <string.h>

#include "base/mem.h"
#include "base/sys/fsx.h"
#include "serving/model/booster.h"
#include "serving/model/model.h"

#define XGBOOST  "flavors: {xgboost: {data: m}}\n"
#define LIGHTGBM "flavors: {lightgbm: {data: m}}\n"
#define COLUMNS                                                                        \
    "{'form':'columns','columns':[{'name':'a b'},{'name':'c'},{'name':'d'}]}"

/* JSON is written with single quotes here. */
static char *requote(const char *text)
{
    char *copy = mem_strdup(text);
    for (char *c = strchr(copy, '\''); c != NULL; c = strchr(c, '\'')) {
        *c = '"';
    }
    return copy;
}

/* Without a head: the model's description. Otherwise the matrix of the rows. An error
 * gives its code and message. */
static char *
outcome(const char *mlmodel, struct str file, const char *head, const char *rows)
{
    AUTO_MLMODEL struct mlmodel model = { .run = NULL };
    AUTO_BOOSTER struct booster booster = { .kind = MODEL_PYTHON };
    CLEANUP(booster_input_fini) struct booster_input input = { .booster = NULL };
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(4096);
    AUTO_JSON json_t *form = NULL;
    AUTO_FREE double *cells = NULL;
    struct err err = {};
    size_t count = 0;
    assert_ok(mlmodel_parse(str_from(mlmodel), "MLmodel", &model, &err), &err);
    enum err_code code = booster_read(&model, file, &booster, &err);
    code = code == ERR_OK ? booster_check_inputs(&model, &err) : code;
    if (code == ERR_OK && head == NULL) {
        booster_describe(&booster, &out);
    } else if (code == ERR_OK) {
        AUTO_FREE char *text = requote(head);
        AUTO_FREE char *lines = requote(rows);
        assert_int_equal(json_parse(text, strlen(text), &form, NULL), ERR_OK);
        for (const char *c = rows; *c != '\0'; c++) {
            count += *c == '\n' ? 1u : 0u;
        }
        code = booster_input_init(&input, &booster, form, &err);
        code = code == ERR_OK ? booster_input_read(&input, lines, count, &cells, &err)
                              : code;
    }
    for (size_t i = 0; cells != NULL && i < count * booster.features.len; i++) {
        strbuf_addf(&out, "%s%.10g", i > 0 ? " " : "", cells[i]);
    }
    return code == ERR_OK ? strbuf_take(&out)
                          : mem_printf("%s: %s", err_name(code), err.msg);
}

/* An error must only start with `wanted`. Takes `got`. */
static void expect(char *got, const char *wanted)
{
    bool is_error = str_starts(str_from(wanted), STR_LIT("ERR_"));
    if (is_error ? !str_starts(str_from(got), str_from(wanted))
                 : strcmp(got, wanted) != 0) {
        fail_msg("got \"%s\", expected \"%s\"", got, wanted);
    }
    mem_free(got);
}

static char *lightgbm(const char *mlmodel,
                      const char *infos,
                      const char *lists,
                      const char *head,
                      const char *rows)
{
    AUTO_FREE char *text =
        mem_printf("tree\nversion=v4\nmax_feature_idx=2\nfeature_names=a_b c "
                   "d\nfeature_infos=%s\n\n"
                   "Tree=0\n\nend of trees\n\npandas_categorical:%s\n",
                   infos, lists);
    AUTO_FREE char *file = requote(text);
    return outcome(mlmodel, str_from(file), head, rows);
}

static char *
xgboost(const char *mlmodel, const char *learner, const char *head, const char *rows)
{
    AUTO_FREE char *text =
        mem_printf("{'learner':{%s,'gradient_booster':{'name':'gbtree'},"
                   "'learner_model_param':{'num_feature':'3'}},'version':[1,7,4]}",
                   learner);
    AUTO_FREE char *file = requote(text);
    return outcome(mlmodel, str_from(file), head, rows);
}

static void columns_match_by_name(void **)
{
    static const char *const cases[][3] = {
        { "{'name':'d'},{'name':'id'},{'name':'a b'},{'name':'c'}",
          "[3,'x',true,null]\n", "1 nan 3" },
        { "{'name':'0'},{'name':'1'},{'name':'2'}", "[1,2,3]\n", "1 2 3" },
        { "{'type':'float'},{'type':'double'},{}", "[0.1,0.1,1e999]\n",
          "0.1000000015 0.1 inf" },
        { "{'name':'x'},{'name':'c'},{'name':'d'}", "[1,2,3]\n",
          "ERR_USAGE: the model's column 'a_b' is missing" },
        { "{'name':'x'},{'name':'y'},{'name':'z'}", "[1,2,3]\n",
          "ERR_USAGE: the model's column 'a_b' is missing" },
        { "{'name':'a b'},{'name':'a_b'}", "[1,2]\n",
          "ERR_USAGE: the columns 'a b' and 'a_b'" },
        { "{},{}", "[1,2]\n", "ERR_USAGE: the model expects 3 columns, but got 2" },
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        AUTO_FREE char *head =
            mem_printf("{'form':'columns','columns':[%s]}", cases[i][0]);
        expect(lightgbm(LIGHTGBM, "[0:1] [0:1] [0:1]", "null", head, cases[i][1]),
               cases[i][2]);
    }
    expect(
        xgboost(XGBOOST, "'feature_names':['2','0','1']",
                "{'form':'columns','columns':[{'name':'0'},{'name':'1'},{'name':'2'}]}",
                "[5,6,7]\n"),
        "7 5 6");
}

static void lightgbm_categories_become_codes(void **)
{
    static const char *const cases[][4] = {
        /* feature_infos, pandas_categorical, rows, matrix */
        { "-1:0:1 [0:1] -1:1:2", "[['x','\\u00e9'],[10,20,30]]",
          "['é',1,30.0]\n['new',0,40]\n[null,0,'10']\n", "1 1 2 nan 0 nan nan 0 0" },
        { "0:1 0:1 0:1", "[['007','8'],[false,true],[0.10000000149011612,0.5]]",
          "[7,true,0.1]\n['7',0,0.5]\n", "0 1 0 nan 0 1" },
        { "0:1 none none", "[[9007199254740992,9007199254740995]]",
          "[9007199254740995,0,0]\n[9007199254740993,0,0]\n", "1 0 0 nan 0 0" },
        { "0:1 none none", "[['01','001']]", "[1,0,0]\n",
          "ERR_USAGE: column 'a b', row 1: the number matches several" },
        { "0:1 none none", "[['x','y']]", "['x',0,0]\n[1,0,0]\n",
          "ERR_USAGE: column 'a b', row 2: the model's categories are strings" },
        /* An ordered category next to a flag and a categorical column of integers. */
        { "[0:1] [0:1] 0:1", "[['lo','hi']]", "[1,'hi',0]\n", "1 1 0" },
        { "[0:1] [0:1] [0:1]", "[['lo','hi']]", "[1,null,0]\n", "1 nan 0" },
        { "[0:5] [0:1] [-1:1]", "[[10,20]]", "[5,20,1]\n", "5 1 1" },
        { "none [0:1] none", "[[10,20]]", "[5,20,1]\n",
          "ERR_USAGE: the file does not show whether column 'c'" },
        { "0:1 0:1 [0:9]", "[[10,20]]", "[1,20,1]\n",
          "ERR_USAGE: the file does not show whether column 'a_b'" },
        { "0:1 none none", "[['','y']]", "['',0,0]\n[null,0,0]\n", "0 0 0 nan 0 0" },
        { "0:1 none none", "[['','y']]", "[NaN,0,0]\n",
          "ERR_USAGE: column 'a b', row 1: an empty cell" },
        /* One file, two models: either column may have been the category. */
        { "[0:2] 0:1:2 [0:9]", "[[1,2,3]]", "[0,3,5]\n[1,1,5]\n", "0 2 5 1 0 5" },
        { "[0:2] 0:1:2 [0:9]", "[[1,2,3]]", "[3,0,5]\n",
          "ERR_USAGE: the file does not" },
        { "[0:2] 0:1:2 [0:9]", "[[1,2,3]]", "[1,1,5]\n",
          "ERR_USAGE: the file does not" },
        { "[0:1] 0:1:2 [0:9]", "[[10,20,40]]", "[20,1,5]\n",
          "ERR_USAGE: the file does not" },
        { "[0:2] 0:1:2 [0:9]", "[[10,20,40]]", "[1,77,5]\n", "1 nan 5" },
        { "[0:1] 0:1:2 [0:9]", "[[1,2,3]]", "[1,1,5]\n", "1 0 5" },
        { "[0:1] 0:1 [0:9]", "[[1,2]]", "[true,1,5]\n", "1 0 5" },
        { "[0:1] 0:1 [0:9]", "[[0,1]]", "[1,1,5]\n", "1 1 5" },
        { "[0:9] [0:9] [0:9]", "[[10,20]]", "[1,20,1]\n", "ERR_INVALID" },
        { "0:1 none none", "[[10,20", "[1,20,1]\n", "ERR_CORRUPT" },
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        expect(lightgbm(LIGHTGBM, cases[i][0], cases[i][1], COLUMNS, cases[i][2]),
               cases[i][3]);
    }
    expect(lightgbm(LIGHTGBM "metadata: {categories: {c: [20, 10]}}", "0:1 0:1 [0:9]",
                    "[[10,20]]", COLUMNS, "[1,20,1]\n"),
           "1 1 1");
    expect(lightgbm(LIGHTGBM, "[0:1] 0:1 [0:9]", "[[10,20]]", NULL, NULL),
           "Booster, all iterations, columns by name, categories in 'c'");
    expect(lightgbm(LIGHTGBM, "[0:1] 0:1 [0:9]", "[['x','y']]", "{'form':'tensor'}",
                    "[0,1,2]\n"),
           "0 1 2");
    expect(lightgbm(LIGHTGBM, "[0:1] 0:1 [0:9]", "[[1,2]]", "{'form':'tensor'}",
                    "[0,1,2]\n"),
           "ERR_USAGE: numbers in a matrix");
}

static void xgboost_categories_must_be_declared(void **)
{
    static const char types[] = "'feature_types':['float','c','int']";
    static const char named[] =
        "'feature_types':['float','c','int'],'feature_names':['a b','c','d']";
    expect(xgboost(XGBOOST "metadata: {categories: {c: [y, x], d: [3]}}", named,
                   COLUMNS, "[1,'y',3]\n"),
           "1 0 3");
    expect(xgboost(XGBOOST, types, COLUMNS, "[1,2,3]\n"), "1 2 3");
    expect(xgboost(XGBOOST, named, NULL, NULL),
           "ERR_INVALID: column 'c' is categorical");
    expect(xgboost(XGBOOST "metadata: {categories: {c: [y, x]}}", named, COLUMNS,
                   "[1,'x',3]\n"),
           "1 1 3");
    expect(xgboost(XGBOOST "metadata: {categories: {c: [x, x]}}", named, NULL, NULL),
           "ERR_INVALID: metadata.categories: 'c' has a repeated");
    expect(xgboost(XGBOOST "metadata: {categories: {e: [x]}}", named, NULL, NULL),
           "ERR_INVALID: column 'c' is categorical");
}

static void the_class_decides_iterations_and_missing(void **)
{
    static const char stopped[] = "'attributes':{'best_iteration':'2','scikit_learn':"
                                  "'{\\'missing\\':-1,\\'base_score\\':NaN,\\'_"
                                  "estimator_type\\':\\'regressor\\'}'}";
    expect(xgboost(XGBOOST, stopped, NULL, NULL),
           "XGBRegressor, best iteration 2, missing=-1, columns by position");
    expect(xgboost(XGBOOST, stopped, COLUMNS, "[-1,0,1]\n"), "nan 0 1");
    expect(xgboost(XGBOOST, "'attributes':{'best_iteration':'2'}", NULL, NULL),
           "Booster, all iterations, columns by position");
    expect(xgboost("flavors: {xgboost: {data: m, model_class: xgboost.Booster}}",
                   stopped, NULL, NULL),
           "Booster, all iterations, columns by position");
    expect(xgboost("flavors: {xgboost: {data: m, model_class: xgboost.XGBClassifier}}",
                   stopped, NULL, NULL),
           "ERR_INVALID: MLmodel specifies the class");
}

static void anything_unknown_needs_python(void **)
{
    static const char *const cases[][2] = {
        { XGBOOST, "'calibration':{}" },
        { XGBOOST, "'feature_types':['float','text','int']" },
        { XGBOOST, "'attributes':{'scikit_learn':'{}'}" },
        { XGBOOST, "'gradient_booster':{'name':'other'}" },
        { XGBOOST,
          "'gradient_booster':{'name':'gbtree','model':{'cats':{'enc':[{}]}}}" },
        { "flavors: {xgboost: {data: m, model_class: mine.XGBRegressor}}", NULL },
        { "flavors: {xgboost: {data: m}, python_function: {loader_module: mine}}",
          NULL },
        { "flavors: {xgboost: {data: m}, python_function: {predict_fn: apply}}", NULL },
        { XGBOOST "signature: {inputs: [{name: a, type: datetime}]}", NULL },
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        const char *learner = cases[i][1] != NULL ? cases[i][1] : "'attributes':{}";
        expect(xgboost(cases[i][0], learner, NULL, NULL), "ERR_UNSUPPORTED");
    }
    expect(lightgbm(LIGHTGBM, "none none none\nscaling=2", "null", NULL, NULL),
           "ERR_UNSUPPORTED: the file has the unknown key 'scaling'");
}

/* Files of the real libraries, whole and truncated. */
static void single_files(void **)
{
    static const char *const cases[][2] = {
        { "old-three/model.ubj",
          "XGBClassifier, class labels, best iteration 3, columns by name" },
        { "xgb-linear/model.ubj", "XGBRegressor, all iterations, columns by name" },
        { "xgb-booster/model.ubj", "Booster, all iterations, columns by name" },
        { "lgb-two/model.lgb", "Booster, all iterations, columns by name" },
        { "../../fuzz/corpora/mlmodel/xgboost-legacy",
          "XGBClassifier, class labels, best iteration 1, columns by position" },
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        AUTO_FREE char *path = fsx_path_join(MODELS, cases[i][0]);
        AUTO_STRBUF struct strbuf bytes = STRBUF_INIT((size_t)1 << 20);
        assert_int_equal(fsx_read_file(path, &bytes, NULL), ERR_OK);
        struct str file = strbuf_str(&bytes);
        AUTO_FREE char *mlmodel =
            native_file_mlmodel("m", str_sub(file, 0, NATIVE_FILE_HEAD_BYTES));
        assert_non_null(mlmodel);
        expect(outcome(mlmodel, file, NULL, NULL), cases[i][1]);
        if (!booster_is_legacy_xgboost(file)) {
            expect(outcome(mlmodel, str_sub(file, 0, file.len - 200), NULL, NULL),
                   "ERR_CORRUPT");
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(columns_match_by_name),
        TEST(lightgbm_categories_become_codes),
        TEST(xgboost_categories_must_be_declared),
        TEST(the_class_decides_iterations_and_missing),
        TEST(anything_unknown_needs_python),
        TEST(single_files),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
