/* SPDX-License-Identifier: Apache-2.0 */
/* test_measure.c – metrics against those of scikit-learn 1.8 for the same rows, in the
 * forms in which models answer. */
#include "tests/lib/test.h"

#include "serving/measure/measure.h"

#include <math.h>
#include <string.h>

#define NONE NAN

struct sample {
    const char *labels;
    const char *predictions;
    struct metrics metrics; /* in the order of METRIC_TABLE */
};

static enum err_code measure(const char *labels,
                             const char *predictions,
                             struct metrics *out,
                             struct err *err)
{
    AUTO_JSON json_t *all = NULL;
    AUTO_JSON json_t *said = NULL;
    assert_ok(json_parse(labels, strlen(labels), &all, err), err);
    assert_ok(json_parse(predictions, strlen(predictions), &said, err), err);
    assert_int_equal(json_array_size(all), json_array_size(said));
    struct measure *measure = measure_create();
    for (size_t i = 0; i < json_array_size(all); i++) {
        IGNORE_ERR(
            measure_add(measure, json_array_get(all, i), json_array_get(said, i), NULL),
            "it is counted");
    }
    enum err_code code = measure_end(measure, out, err);
    measure_destroy(measure);
    return code;
}

static void check(const struct sample *sample)
{
    struct metrics found;
    struct err err = { 0 };
    assert_ok(measure(sample->labels, sample->predictions, &found, &err), &err);
    for (enum metric i = 0; i < METRIC_NR; i++) {
        double want = sample->metrics.values[i];
        if (isnan(want) != isnan(found.values[i])
            || fabs(want - found.values[i]) > 1e-14) {
            fail_msg("%s of %s: got %.17g, expected %.17g", metric_name(i),
                     sample->predictions, found.values[i], want);
        }
    }
}

static void known_values(void **state)
{
    UNUSED(state);
    static const struct sample samples[] = {
        { "[\"cat\", \"dog\", \"cat\", \"bird\", \"dog\", \"dog\", \"cat\"]",
          "[\"cat\", \"dog\", \"dog\", \"bird\", \"cat\", \"fish\", \"cat\"]",
          { { 0.5714285714285714, 0.6666666666666666, 0.5166666666666666, NONE, NONE,
              NONE, NONE, 7, 0 } } },
        /* a probability for each class, in their order or by name */
        { "[0, 1, 2, 2, 1, 0]",
          "[[0.7, 0.2, 0.1], [0.3, 0.4, 0.3], [0.1, 0.1, 0.8], [0.5, 0.3, 0.2],"
          " [0.2, 0.7, 0.1], [0.25, 0.5, 0.25]]",
          { { 0.6666666666666666, 0.6666666666666666, 0.6555555555555556,
              0.8080860741033035, NONE, NONE, NONE, 6, 0 } } },
        { "[0, 1, 2, 2, 1, 0]",
          "[{\"2\": 0.1, \"1\": 0.2, \"0\": 0.7}, {\"0\": 0.3, \"1\": 0.4, \"2\": 0.3},"
          " {\"0\": 0.1, \"1\": 0.1, \"2\": 0.8}, {\"0\": 0.5, \"1\": 0.3, \"2\": 0.2},"
          " {\"0\": 0.2, \"1\": 0.7, \"2\": 0.1}, {\"0\": 0.25, \"1\": 0.5, \"2\": "
          "0.25}]",
          { { 0.6666666666666666, 0.6666666666666666, 0.6555555555555556,
              0.8080860741033035, NONE, NONE, NONE, 6, 0 } } },
        /* how likely the row is of class 1 */
        { "[\"False\", \"True\", \"True\", \"False\", \"True\"]",
          "[0.1, 0.8, 0.35, 0.6, 1.0]",
          { { 0.6, 0.5833333333333333, 0.5833333333333333, 0.45892338466897387, NONE,
              NONE, NONE, 5, 0 } } },
        { "[3, -0.5, 2, 7]",
          "[{\"y\": 2.5}, {\"y\": 0.0}, [2], 8]",
          { { NONE, NONE, NONE, NONE, 0.6123724356957945, 0.5, 0.9486081370449679, 4,
              0 } } },
    };
    for (size_t i = 0; i < ARRAY_LEN(samples); i++) {
        check(&samples[i]);
    }
}

static void check_kind(const char *labels, const char *predictions, bool classes)
{
    struct metrics found;
    struct err err = { 0 };
    assert_ok(measure(labels, predictions, &found, &err), &err);
    assert_int_equal(isnan(found.values[METRIC_RMSE]), classes);
    assert_int_equal(isnan(found.values[METRIC_ACCURACY]), !classes);
    assert_true(!classes || found.values[METRIC_ACCURACY] == 1.0);
}

/* The same class in another spelling; whole numbers that are no classes. */
static void kinds(void **state)
{
    UNUSED(state);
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
    };
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        check_kind(table[i].labels, table[i].predictions, table[i].classes);
    }
}

static void rejected(void **state)
{
    UNUSED(state);
    struct metrics found;
    struct err err = { 0 };
    assert_ok(measure("[1, 2, 2, 1]", "[[3, 4], null, 2, {\"a\": 1, \"b\": 1}]", &found,
                      &err),
              &err);
    assert_true(found.values[METRIC_ROWS] == 4.0);
    assert_true(found.values[METRIC_REJECTED] == 3.0);
    assert_true(found.values[METRIC_ACCURACY] == 1.0);
    assert_code(measure("[1]", "[null]", &found, &err), ERR_INVALID);
    assert_string_equal(err.msg, "the model rejected all 1 rows");
    assert_code(measure("[]", "[]", &found, &err), ERR_INVALID);
    assert_string_equal(err.msg, "there are no rows");
    assert_code(
        measure("[\"a\", \"b\"]", "[[0.5, 0.25, 0.25], [0, 0, 1]]", &found, &err),
        ERR_INVALID);
    assert_non_null(strstr(err.msg, "3 probabilities per row"));
}

int main(void)
{
    const struct CMUnitTest tests[] = { TEST(known_values), TEST(kinds),
                                        TEST(rejected) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
