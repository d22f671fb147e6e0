/* SPDX-License-Identifier: Apache-2.0 */
/* test_measure.c – metrics against those of scikit-learn for the same rows, in the
 * forms in which models answer. */
#include "tests/lib/test.h"

#include "serving/measure/measure.h"

#include <math.h>
#include <string.h>

#define NONE NAN

struct sample {
    const char *labels;
    const char *predictions;
    double values[METRIC_NR]; /* in the order of METRIC_TABLE */
};

static const struct measure_options inferred = { .task = TASK_ANY };

static void add_rows(struct measure *measure,
                     size_t version,
                     const char *labels,
                     const char *predictions,
                     const double *weights)
{
    AUTO_JSON json_t *expected = NULL;
    AUTO_JSON json_t *predicted = NULL;
    struct err err = {};
    assert_ok(json_parse(labels, strlen(labels), &expected, &err), &err);
    assert_ok(json_parse(predictions, strlen(predictions), &predicted, &err), &err);
    assert_int_equal(json_array_size(expected), json_array_size(predicted));
    for (size_t i = 0; i < json_array_size(expected); i++) {
        const struct measure_row row = { .line = i + 2,
                                         .label = json_array_get(expected, i),
                                         .prediction = json_array_get(predicted, i) };
        IGNORE_ERR(measure_add(measure, version, &row, NULL), "it is counted");
        if (weights != NULL) {
            measure_set_weight(measure, weights[i]);
        }
    }
}

/* baseline: NULL: there is one version. */
static enum err_code compare(const char *labels,
                             const char *predictions,
                             const char *baseline,
                             const struct measure_options *options,
                             struct measure_report *out,
                             struct err *err)
{
    static const char *const names[] = { "m/2", "m/1" };
    struct measure *measure = measure_create(names, baseline != NULL ? 2 : 1);
    add_rows(measure, 0, labels, predictions, NULL);
    if (baseline != NULL) {
        add_rows(measure, 1, labels, baseline, NULL);
    }
    enum err_code code = measure_end(measure, options, out, err);
    measure_destroy(measure);
    return code;
}

static enum err_code measure(const char *labels,
                             const char *predictions,
                             struct metrics *out,
                             struct err *err)
{
    AUTO_MEASURE_REPORT struct measure_report report = { .warnings = NULL };
    enum err_code code = compare(labels, predictions, NULL, &inferred, &report, err);
    *out = report.versions[0].metrics;
    return code;
}

static void assert_has(const char *text, const char *part)
{
    if (text == NULL || strstr(text, part) == NULL) {
        fail_msg("expected '%s' in '%s'", part, text != NULL ? text : "");
    }
}

static void check_values(const struct sample *sample, const struct metrics *found)
{
    for (enum metric i = 0; i < METRIC_NR; i++) {
        double want = sample->values[i];
        if (isnan(want) != isnan(found->values[i])
            || fabs(want - found->values[i]) > 1e-14) {
            fail_msg("%s of %s: got %.17g, expected %.17g", metric_name(i),
                     sample->predictions, found->values[i], want);
        }
    }
}

static void check(const struct sample *sample)
{
    struct metrics found;
    struct err err = {};
    assert_ok(measure(sample->labels, sample->predictions, &found, &err), &err);
    check_values(sample, &found);
}

static void known_values(void **)
{
    static const struct sample samples[] = {
        { "[\"cat\", \"dog\", \"cat\", \"bird\", \"dog\", \"dog\", \"cat\"]",
          "[\"cat\", \"dog\", \"dog\", \"bird\", \"cat\", \"fish\", \"cat\"]",
          { 0.5714285714285714, 0.6666666666666666, 0.5166666666666666, NONE, NONE,
            NONE, NONE, 0.5416666666666666, 0.5, NONE, NONE, 7, 0, NONE } },
        /* a probability for each class, in their order or by name */
        { "[0, 1, 2, 2, 1, 0]",
          "[[0.7, 0.2, 0.1], [0.3, 0.4, 0.3], [0.1, 0.1, 0.8], [0.5, 0.3, 0.2],"
          " [0.2, 0.7, 0.1], [0.25, 0.5, 0.25]]",
          { 0.6666666666666666, 0.6666666666666666, 0.6555555555555556,
            0.8080860741033035, NONE, NONE, NONE, 0.7222222222222222,
            0.6666666666666666, 0.7916666666666666, 0.7777777777777777, 6, 0, NONE } },
        { "[0, 1, 2, 2, 1, 0]",
          "[{\"2\": 0.1, \"1\": 0.2, \"0\": 0.7}, {\"0\": 0.3, \"1\": 0.4, \"2\": 0.3},"
          " {\"0\": 0.1, \"1\": 0.1, \"2\": 0.8}, {\"0\": 0.5, \"1\": 0.3, \"2\": 0.2},"
          " {\"0\": 0.2, \"1\": 0.7, \"2\": 0.1}, {\"0\": 0.25, \"1\": 0.5, \"2\": "
          "0.25}]",
          { 0.6666666666666666, 0.6666666666666666, 0.6555555555555556,
            0.8080860741033035, NONE, NONE, NONE, 0.7222222222222222,
            0.6666666666666666, 0.7916666666666666, 0.7777777777777777, 6, 0, NONE } },
        /* how likely the row is of class 1 */
        { "[\"False\", \"True\", \"True\", \"False\", \"True\"]",
          "[0.1, 0.8, 0.35, 0.6, 1.0]",
          { 0.6, 0.5833333333333333, 0.5833333333333333, 0.45892338466897387, NONE,
            NONE, NONE, 0.6666666666666666, 0.6666666666666666, 0.8333333333333334,
            0.9166666666666666, 5, 0, NONE } },
        { "[3, -0.5, 2, 7]",
          "[{\"y\": 2.5}, {\"y\": 0.0}, [2], 8]",
          { NONE, NONE, NONE, NONE, 0.6123724356957945, 0.5, 0.9486081370449679, NONE,
            NONE, NONE, NONE, 4, 0, NONE } },
    };
    for (size_t i = 0; i < ARRAY_LEN(samples); i++) {
        check(&samples[i]);
    }
}

/* The baseline has no weights of its own. */
static void check_weighted(const struct sample *sample)
{
    static const char *const names[] = { "m/2", "m/1" };
    static const double weights[] = { 1, 250.5, 1, 3.25, 1000, 1, 3.25, 250.5 };
    AUTO_MEASURE_REPORT struct measure_report report = { .warnings = NULL };
    struct measure *both = measure_create(names, ARRAY_LEN(names));
    struct err err = {};
    add_rows(both, 0, sample->labels, sample->predictions, weights);
    add_rows(both, 1, sample->labels, sample->predictions, NULL);
    assert_ok(measure_end(both, &inferred, &report, &err), &err);
    check_values(sample, &report.versions[0].metrics);
    check_values(sample, &report.versions[1].metrics);
    measure_destroy(both);
}

/* The values are scikit-learn's with sample_weight. */
static void weighted_values(void **)
{
    static const struct sample samples[] = {
        { "[0, 1, 1, 0, 1, 0, 1, 0]",
          "[0.1, 0.8, 0.35, 0.6, 0.6, 0.35, 0.9, 0.7]",
          { 0.8313472360145647, 0.5035115826720632, 0.4616166982125735,
            0.578103014210245, NONE, NONE, NONE, 0.8316749585406302, 0.9992030284917314,
            0.21353246714294088, 0.8657152373373794, 8, 0, NONE } },
        { "[0, 1, 2, 2, 1, 0, 0, 2]",
          "[[0.7, 0.2, 0.1], [0.3, 0.4, 0.3], [0.1, 0.1, 0.8], [0.5, 0.3, 0.2], [0.2, "
          "0.3, 0.5], [0.25, 0.5, 0.25], [0.5, 0.3, 0.2], [0.3, 0.3, 0.4]]",
          { 0.33515392254220455, 0.665695358693135, 0.44472127834471814,
            1.1072386464107853, NONE, NONE, NONE, 0.5878831243020856, 0.665695358693135,
            0.5802227089617741, 0.5364502644286084, 8, 0, NONE } },
        { "[3, -0.5, 2, 7, 1, 4, 0, 5]",
          "[2.5, 0, 2, 8, 1.5, 3, 0.25, 4.5]",
          { NONE, NONE, NONE, NONE, 0.5015389259802467, 0.5005379013571665,
            0.9141825136346261, NONE, NONE, NONE, NONE, 8, 0, NONE } },
        { "[0.1, 0.1, 0.1]",
          "[0.6, 0.6, 0.6]",
          { NONE, NONE, NONE, NONE, 0.5, 0.5, NONE, NONE, NONE, NONE, NONE, 3, 0,
            NONE } },
    };
    for (size_t i = 0; i < ARRAY_LEN(samples); i++) {
        check_weighted(&samples[i]);
    }
}

static void check_kind(const char *labels, const char *predictions, bool classes)
{
    struct metrics found;
    struct err err = {};
    assert_ok(measure(labels, predictions, &found, &err), &err);
    assert_int_equal(isnan(found.values[METRIC_RMSE]), classes);
    assert_int_equal(isnan(found.values[METRIC_ACCURACY]), !classes);
    assert_true(!classes || found.values[METRIC_ACCURACY] == 1.0);
}

/* The same class in another spelling; whole numbers that are no classes. */
static void kinds(void **)
{
    static const struct {
        const char *labels, *predictions;
        bool classes;
    } table[] = {
        { "[1, 0]", "[1.0, 0.0]", true },
        { "[\"1\", \"0\"]", "[true, false]", true },
        { "[1, 2, 3]", "[1.0, 2.5, 3.0]", false },
        { "[1, 2]", "[\"1\", \"2\"]", true },
        { "[0.5, 2]", "[1, 2]", false },
        /* a tree that estimates numbers, and a classifier of as many classes */
        { "[1,2,3,4,5,6,7,8,9,10,11,12,13,14,15,16,17,18,19,20,21]",
          "[1.0,2.0,3,4,5,6,7,8,9,10,11,12,13,14,15,16,17,18,19,20,21]", false },
        { "[1,2,3,4,5,6,7,8,9,10,11,12,13,14,15,16,17,18,19,20,21]",
          "[1,2,3,4,5,6,7,8,9,10,11,12,13,14,15,16,17,18,19,20,21]", true },
        /* counts that are off by one */
        { "[2,4,6,8,10,12,14,16,18,20,22,24,26,28,30,32,34,36,38,40,42]",
          "[3,5,6,9,11,13,15,16,19,21,23,25,26,29,31,33,35,37,39,41,43]", false },
        { "[-1, 1]", "[0.2, 0.7]", true },
        { "[0, 1]", "[-0.2, 0.7]", false },
        { "[\"No\", \"Yes\"]", "[0.2, 0.7]", true },
    };
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        check_kind(table[i].labels, table[i].predictions, table[i].classes);
    }
}

static void rejected(void **)
{
    struct metrics found;
    struct err err = {};
    assert_ok(measure("[1, 2, 2, 1]", "[[3, 4], null, 2, {\"a\": 1, \"b\": 1}]", &found,
                      &err),
              &err);
    assert_true(found.values[METRIC_ROWS] == 4.0);
    assert_true(found.values[METRIC_REJECTED] == 3.0);
    assert_true(found.values[METRIC_ACCURACY] == 1.0);
    assert_code(measure("[1]", "[null]", &found, &err), ERR_STATE);
    assert_has(err.msg, "m/2 rejected all 1 rows; line 2: ");
    assert_ok(measure("[1.5, null, \"\", 2]", "[1.5, 7, 7, 2]", &found, &err), &err);
    assert_true(found.values[METRIC_REJECTED] == 2.0);
    assert_true(found.values[METRIC_RMSE] == 0.0);
    assert_code(measure("[]", "[]", &found, &err), ERR_STATE);
    assert_string_equal(err.msg, "there are no rows");
    assert_code(
        measure("[\"a\", \"b\"]", "[[0.5, 0.25, 0.25], [0, 0, 1]]", &found, &err),
        ERR_INVALID);
    assert_non_null(strstr(err.msg, "3 probabilities per row"));
}

static void errors(void **)
{
    static const struct {
        const char *labels, *predictions;
        struct measure_options options;
        const char *message;
    } table[] = {
        { "[\"a\", \"b\"]",
          "[0, 1]",
          { .task = TASK_ANY },
          "('a', 'b') share no class with the predictions of m/2 (0, 1)" },
        { "[100, 200]", "[101, 201]", { .task = TASK_ANY }, "--task regression" },
        { "[\"a\"]",
          "[{\"p_a\": 1, \"p_b\": 0}]",
          { .task = TASK_ANY },
          "share no class" },
        { "[\"fraud\", \"ok\"]", "[0.9, 0.2]", { .task = TASK_ANY }, "--pos-label" },
        { "[0, 1, 2]", "[0.5, 1, 2]", { .task = TASK_CLASSIFICATION }, "such as 0.5" },
        { "[0, 1]",
          "[0.5, \"oops\"]",
          { .task = TASK_CLASSIFICATION },
          "'oops' for line 3" },
        { "[0, 1]",
          "[0, 1]",
          { .task = TASK_CLASSIFICATION, .pos_label = "2" },
          "not one of the classes 0, 1" },
        { "[2.2, \"?\"]",
          "[2.1, 3.1]",
          { .task = TASK_ANY },
          "label in line 3 is '?'" },
        { "[2.2, 3]",
          "[2.1, \"oops\"]",
          { .task = TASK_ANY },
          "predicts 'oops' for line 3" },
        { "[0]", "[[0.5, 0.5]]", { .task = TASK_REGRESSION }, "one number per row" },
        { "[0]", "[[0.5, 0.5]]", { .classes = "0,0" }, "each of the 2 classes" },
    };
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        AUTO_MEASURE_REPORT struct measure_report report = { .warnings = NULL };
        struct err err = {};
        assert_int_equal(compare(table[i].labels, table[i].predictions, NULL,
                                 &table[i].options, &report, &err),
                         ERR_INVALID);
        assert_has(err.msg, table[i].message);
    }
}

/* Each has a remedy instead of a misleading number. */
static void undefined_metrics(void **)
{
    static const struct measure_options options = { .task = TASK_CLASSIFICATION };
    static const struct {
        const char *labels, *predictions;
        enum metric metric;
        const char *reason;
    } table[] = {
        { "[0, 1]", "[0, 1]", METRIC_ROC_AUC, "predict_proba" },
        { "[0, 1]", "[0.0, 1.0]", METRIC_AVERAGE_PRECISION, "predict_proba" },
        { "[0, 1]", "[-2.5, 1.5]", METRIC_RECALL, "no threshold" },
        { "[0, 1]", "[-2.5, 1.5]", METRIC_LOG_LOSS, "no threshold" },
        { "[1, 2]", "[1, 2]", METRIC_PRECISION, "--pos-label" },
        { "[1, 2]", "[[0.6, 0.4], [0.3, 0.7]]", METRIC_AVERAGE_PRECISION,
          "--pos-label" },
        { "[1, 1]", "[0.2, 0.9]", METRIC_ROC_AUC, "every class" },
        { "[0, 1]", "[[0.6, 0.4, 0], [0, 0.7, 0.3]]", METRIC_ROC_AUC, "every class" },
    };
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        AUTO_MEASURE_REPORT struct measure_report report = { .warnings = NULL };
        struct err err = {};
        assert_int_equal(compare(table[i].labels, table[i].predictions, NULL, &options,
                                 &report, &err),
                         ERR_OK);
        assert_true(isnan(report.versions[0].metrics.values[table[i].metric]));
        assert_has(report.versions[0].metrics.reasons[table[i].metric],
                   table[i].reason);
    }
}

static void warnings(void **)
{
    static const char *const table[][3] = {
        { "[1, 2, 3]", "[0, 1, 2]",
          "never predicts the label 3, and no row has its class 0" },
        { "[1, 2, \"?\"]", "[1, 2, 2]", "pass it to --na" },
        { "[\"a\", \"b\", \"B\", \"\\\\N\", \"B\"]",
          "[\"a\", \"b\", \"b\", \"a\", \"a\"]",
          "3 of 5 rows count as errors, because their label ('B', " },
        { "[0, 1, -1]", "[0, 1, 1]", "their label (-1) is never predicted" },
        { "[0, 1, -1]", "[0.2, 0.9, 0.5]", "for the labels -1, 0, 1" },
        { "[1, 2]", "[[0, 1, 0], [0, 0, 1]]", "no row has the label 0" },
        { "[\"01\", \"1\"]", "[1, 1]", "count as one class" },
        { "[2, 10]", "[[0, 1], [1, 0]]", "may be 10, 2 (2 rows right)" },
        { "[\"2\", \"10\"]", "[[1, 0], [0, 1]]", "may be 2, 10 (2 rows right)" },
        { "[1, 2]", "[0.2, 0.9]", "name their class with --pos-label" },
        { "[\"1.1\", \"1.2\"]", "[\"1.1\", \"1.3\"]", "--task classification" },
        { "[0, 1, [1]]", "[0, 1, 1]", "a list or an object in 1 of 3" },
        { "[0, 1]", "[0, 0]", "precision and recall of m/2 are 0" },
        { "[0, 1, null]", "[0, 1, 1]", "missing in 1 of 3 rows, first in line 4" },
    };
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        AUTO_MEASURE_REPORT struct measure_report report = { .warnings = NULL };
        struct err err = {};
        assert_int_equal(
            compare(table[i][0], table[i][1], NULL, &inferred, &report, &err), ERR_OK);
        assert_has(json_string_value(json_array_get(report.warnings, 0)), table[i][2]);
    }
}

static void class_identity_and_order(void **)
{
    static const char diagonal[] = "[[1, 0, 0], [0, 1, 0], [0, 0, 1]]";
    static const struct {
        const char *labels, *predictions, *classes;
        double accuracy;
        size_t warnings;
    } table[] = {
        { "[\"10\", \"2\", \"x\"]", diagonal, NULL, 1, 0 },
        { "[\"false\", \"maybe\", \"true\"]", diagonal, NULL, 1, 0 },
        { "[\"+1\", \"-1\", \"0\"]", diagonal, NULL, 1, 0 },
        { "[2, 10, 33]", diagonal, NULL, 1, 0 },
        { "[10, 2, 33]", diagonal, "10, 2,33", 1, 0 },
        { "[\"b\", \"a\"]", "[[1, 0, 0], [0, 0, 1]]", "b,c,a", 1, 0 },
        { "[1, 2]", "[0.9, 0.2]", "2,1", 1, 0 },
        { "[\"1.1\", \"1.10\", \"1.2\"]", diagonal, NULL, 1, 1 },
        { "[\"1.1\", \"1.10\"]", "[\"1.1\", \"1.1\"]", NULL, 0.5, 2 },
        { "[9007199254740992, \"9007199254740993\"]",
          "[9007199254740993, 9007199254740993]", NULL, 0.5, 1 },
    };
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        const struct measure_options options = { .task = table[i].classes != NULL
                                                             ? TASK_CLASSIFICATION
                                                             : TASK_ANY,
                                                 .classes = table[i].classes };
        AUTO_MEASURE_REPORT struct measure_report report = { .warnings = NULL };
        struct err err = {};
        assert_int_equal(compare(table[i].labels, table[i].predictions, NULL, &options,
                                 &report, &err),
                         ERR_OK);
        assert_true(report.versions[0].metrics.values[METRIC_ACCURACY]
                    == table[i].accuracy);
        assert_int_equal(json_array_size(report.warnings), table[i].warnings);
    }
}

static void same_rows_and_task(void **)
{
    AUTO_MEASURE_REPORT struct measure_report rows = { .warnings = NULL };
    AUTO_MEASURE_REPORT struct measure_report task = { .warnings = NULL };
    struct err err = {};
    /* Each rejects a row that the other gets wrong. */
    assert_ok(compare("[0, 1, 1, 0]", "[null, 1, 0, 0]",
                      "[[0, 1], [0, 1], null, [0.4, 0.6]]", &inferred, &rows, &err),
              &err);
    assert_int_equal(rows.measured_rows, 2);
    assert_true(rows.versions[0].metrics.values[METRIC_ACCURACY] == 1.0);
    assert_true(rows.versions[1].metrics.values[METRIC_ACCURACY] == 0.5);
    assert_true(rows.versions[1].metrics.values[METRIC_REJECTED] == 1.0);
    assert_ok(
        compare("[1, 2, 3]", "[1, 2, 6]", "[1.5, 2.5, 3.5]", &inferred, &task, &err),
        &err);
    assert_true(task.versions[0].metrics.values[METRIC_MAE] == 1.0);
    assert_true(task.versions[1].metrics.values[METRIC_MAE] == 0.5);
}

int main(void)
{
    const struct CMUnitTest tests[] = { TEST(known_values),
                                        TEST(weighted_values),
                                        TEST(kinds),
                                        TEST(rejected),
                                        TEST(errors),
                                        TEST(undefined_metrics),
                                        TEST(warnings),
                                        TEST(same_rows_and_task),
                                        TEST(class_identity_and_order) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
