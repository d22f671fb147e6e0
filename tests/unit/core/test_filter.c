/* SPDX-License-Identifier: Apache-2.0 */
/* test_filter.c – what filters and orders mean once parsed, and what is said of bad
 * ones. Spellings and refusals are those of MLflow's own tests. */
#include "tests/lib/test.h"

#include <math.h>
#include <string.h>

#include "base/mem.h"
#include "core/tracking/filter.h"

/* The filter in its one spelling, or the message. Owned. */
static char *parsed(enum filter_of of, const char *text)
{
    struct err err = {};
    AUTO_FILTER struct filter filter = { .clauses = {} };
    if (filter_parse(of, str_from(text), &filter, &err) != ERR_OK) {
        return mem_strdup(err.msg);
    }
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(100000);
    filter_print(of, &filter, &out);
    return strbuf_take(&out);
}

static char *parsed_order(enum filter_of of, const char *text)
{
    struct err err = {};
    AUTO_FILTER_ORDER struct filter_order order = { .keys = {} };
    if (filter_order_parse(of, str_from(text), &order, &err) != ERR_OK) {
        return mem_strdup(err.msg);
    }
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(100000);
    filter_order_print(of, &order, &out);
    return strbuf_take(&out);
}

struct sample {
    enum filter_of of;
    const char *text;
    const char *gives; /* or what the message contains */
};

static void check(const struct sample *samples, size_t len, bool order, bool good)
{
    for (size_t i = 0; i < len; i++) {
        const struct sample *it = &samples[i];
        AUTO_FREE char *got =
            order ? parsed_order(it->of, it->text) : parsed(it->of, it->text);
        bool fits = good ? strcmp(got, it->gives) == 0 : strstr(got, it->gives) != NULL;
        if (!fits) {
            fail_msg("%s\n gave     %s\n expected %s", it->text, got, it->gives);
        }
    }
}

static void test_accepts_what_mlflow_accepts(void **)
{
    static const struct sample samples[] = {
        { FILTER_RUNS, "", "" },
        { FILTER_RUNS, " \n", "" },
        { FILTER_RUNS, "metric.acc >= 0.94", "metric.`acc` >= 0.94" },
        { FILTER_RUNS, "metric.acc>=100", "metric.`acc` >= 100" },
        { FILTER_RUNS, "params.m!='tf'", "param.`m` != 'tf'" },
        { FILTER_RUNS, "params.\"m\"!=\"tf\"", "param.`m` != 'tf'" },
        { FILTER_RUNS, "metrics.\"X//Y#$$@&Z\" = 3", "metric.`X//Y#$$@&Z` = 3" },
        { FILTER_RUNS, "metrics.rmse < 1 and params.model_class = 'LR'",
          "metric.`rmse` < 1 AND param.`model_class` = 'LR'" },
        { FILTER_RUNS, "`metric`.a >= 0.1", "metric.`a` >= 0.1" },
        { FILTER_RUNS, "`params`.\"a b\" = 'x'", "param.`a b` = 'x'" },
        { FILTER_RUNS, "metrics.`spacey name` > -5e-3",
          "metric.`spacey name` > -0.005" },
        { FILTER_RUNS, "tags.mlflow.parentRunId = '0a'",
          "tag.`mlflow.parentRunId` = '0a'" },
        { FILTER_RUNS, "params.m = \"L'Hosp\"", "param.`m` = 'L''Hosp'" },
        { FILTER_RUNS, "run.status = 'RUNNING'", "attribute.status = 'RUNNING'" },
        { FILTER_RUNS, "Created > 5 AND `Run Name` LIKE 'a%'",
          "attribute.start_time > 5 AND attribute.run_name LIKE 'a%'" },
        { FILTER_RUNS, "run name ilike 'a_'", "attribute.run_name ILIKE 'a_'" },
        { FILTER_RUNS, "run_id IN ('abc', 'Abc', \"0\")",
          "attribute.run_id IN ('abc', '0')" },
        { FILTER_RUNS, "attributes.run_id not in ('a',)",
          "attribute.run_id NOT IN ('a')" },
        { FILTER_RUNS, "datasets.name in ('a') and dataset.context = 'train'",
          "dataset.name IN ('a') AND dataset.context = 'train'" },
        { FILTER_RUNS, "tags.v IS NULL and params.lr is not null",
          "tag.`v` IS NULL AND param.`lr` IS NOT NULL" },
        { FILTER_EXPERIMENTS, "name ILIKE '%x' AND tag.a = 'b' AND creation_time > 5",
          "attribute.name ILIKE '%x' AND tag.`a` = 'b' AND attribute.creation_time > "
          "5" },
        { FILTER_MODELS, "tags.`mlflow.prompt.is_prompt` != 'true'",
          "tag.`mlflow.prompt.is_prompt` != 'true'" },
        { FILTER_VERSIONS, "version_number = '7' AND run_id IN ('a')",
          "attribute.version_number = 7 AND attribute.run_id IN ('a')" },
        { FILTER_VERSIONS, "source_path = 's3://x'",
          "attribute.source_path = 's3://x'" },
        { FILTER_LOGGED_MODELS,
          "metrics.f1 > 0.5 AND params.k IN ('Rbf') AND tags.a = 'b'",
          "metric.`f1` > 0.5 AND param.`k` IN ('Rbf') AND tag.`a` = 'b'" },
        { FILTER_LOGGED_MODELS, "name IN ('A', 'b') AND source_run_id = '0a'",
          "attribute.name IN ('A', 'b') AND attribute.source_run_id = '0a'" },
    };
    check(samples, ARRAY_LEN(samples), false, true);
}

static void test_people_may_ask_more(void **)
{
    static const struct sample samples[] = {
        { FILTER_WINNOW, "state IN ('failed', 'Lost') AND value IS NOT NULL",
          "attribute.state IN ('failed', 'Lost') AND attribute.value IS NOT NULL" },
        { FILTER_WINNOW, "params.lr <= 1e-3 AND params.k in ('rbf')",
          "param.`lr` <= 0.001 AND param.`k` IN ('rbf')" },
        { FILTER_WINNOW, "trial >= 10 and metrics.val-loss < 0.5",
          "attribute.number >= 10 AND metric.`val-loss` < 0.5" },
        { FILTER_WINNOW, "metrics.train/loss IS NULL", "metric.`train/loss` IS NULL" },
    };
    static const struct sample refused[] = {
        { FILTER_RUNS, "state = 'failed'", "no attribute 'state'" },
        { FILTER_RUNS, "params.lr < 5", "< cannot be used with param" },
        { FILTER_RUNS, "metrics.a IS NULL", "IS NULL cannot be used with metric" },
    };
    check(samples, ARRAY_LEN(samples), false, true);
    check(refused, ARRAY_LEN(refused), false, false);
}

static void test_refuses_with_column_and_expectation(void **)
{
    static const struct sample samples[] = {
        { FILTER_RUNS, "metric.acc >= 0.94; metrics.rmse < 1",
          "column 19: unexpected ';'" },
        { FILTER_RUNS, "m.acc >= 0.94", "column 1: no entity 'm' (metrics, params" },
        { FILTER_RUNS, "acc >= 0.94", "column 1: no attribute 'acc' (run_id" },
        { FILTER_RUNS, "attribute.start != 1", "no attribute 'start'" },
        { FILTER_RUNS, "statsu = 'x'", "did you mean 'status'?" },
        { FILTER_RUNS, "attribute.lifecycle_stage = 'ACTIVE'", "no attribute" },
        { FILTER_RUNS, "metrics.A > 0.1 OR params.B = 'LR'",
          "column 17: expected AND, got OR" },
        { FILTER_RUNS, "metrics.A > 0.1 AND (params.B = 'LR')",
          "column 21: expected a key" },
        { FILTER_RUNS, "metrics.A > 0.1 AND",
          "column 20: expected a key, such as metrics.loss or status, got the end" },
        { FILTER_RUNS, "`metrics.A > 0.1", "column 1: the quote ` is not closed" },
        { FILTER_RUNS, "tags.\xc3\xa4 = 'LR", "column 10: the quote ' is not closed" },
        { FILTER_RUNS, "params.acc = \"LR'", "is not closed" },
        { FILTER_RUNS, "tags.acc = = 'LR'",
          "column 12: expected a quoted string, got =" },
        { FILTER_RUNS, "attribute.status IS 'RUNNING'",
          "expected NULL, got 'RUNNING'" },
        { FILTER_RUNS, "metric.model = 'LR'", "expected a number, got 'LR'" },
        { FILTER_RUNS, "metric.model = '5'", "expected a number" },
        { FILTER_RUNS, "metrics.acc != metrics.acc", "expected a number" },
        { FILTER_RUNS, "params.acc = 5", "expected a quoted string, got 5" },
        { FILTER_RUNS, "params.acc = LR", "expected a quoted string, got LR" },
        { FILTER_RUNS, "params.acc = `LR`", "expected a quoted string" },
        { FILTER_RUNS, "attribute.status = 1", "expected a quoted string" },
        { FILTER_RUNS, "start_time = '5'", "expected a number" },
        { FILTER_RUNS, "1.0 > metrics.acc", "column 1: expected a key" },
        { FILTER_RUNS, "metric.acc !=", "expected a number, got the end" },
        { FILTER_RUNS, "params.acc LR !=", "expected an operator" },
        { FILTER_RUNS, "metrics.abc ~ 1", "'~' is not an operator" },
        { FILTER_RUNS, "metrics.abc == 1", "'==' is not an operator, use '='" },
        { FILTER_RUNS, "tags.abc > 'x'", "> cannot be used with tag (=, !=, LIKE" },
        { FILTER_RUNS, "start_time LIKE 1234", "LIKE cannot be used with start_time" },
        { FILTER_RUNS, "status IN ('a')", "IN cannot be used with status" },
        { FILTER_RUNS, "run_id IN ()", "expected a quoted string, got )" },
        { FILTER_RUNS, "run_id IN ('a' 'b')", "expected ',' or ')'" },
        { FILTER_RUNS, "run_id IN 'a'", "expected a list, such as ('a', 'b')" },
        { FILTER_RUNS, "run_id NOT LIKE 'a'", "expected IN after NOT" },
        { FILTER_RUNS, "dataset.profile = 'x'",
          "no dataset field 'profile' (name, digest" },
        { FILTER_RUNS, "metrics. = 1", "expected a name after 'metrics.'" },
        { FILTER_RUNS, "metrics.a > 5x", "'5x' is not a number" },
        { FILTER_WINNOW, "params.a > '5'", "> compares numbers" },
        { FILTER_EXPERIMENTS, "params.a = '1'",
          "no entity 'params' (tags or attribute)" },
        { FILTER_EXPERIMENTS, "experiment_id = 1", "no attribute 'experiment_id'" },
        { FILTER_MODELS, "run_id = 'a'", "no attribute 'run_id'" },
        { FILTER_LOGGED_MODELS, "datasets.name = 'a'",
          "no entity 'datasets' (metrics, params, tags or attributes)" },
        { FILTER_MODELS, "tags.a IS NULL", "IS NULL cannot be used" },
    };
    check(samples, ARRAY_LEN(samples), false, false);
}

static void test_orders(void **)
{
    static const struct sample samples[] = {
        { FILTER_RUNS, "metrics.acc DESC", "metric.`acc` DESC" },
        { FILTER_RUNS, "params.`a b` asc, start_time desc,status",
          "param.`a b`, attribute.start_time DESC, attribute.status" },
        { FILTER_WINNOW, "value", "attribute.value" },
        { FILTER_EXPERIMENTS, "experiment_id DESC", "attribute.experiment_id DESC" },
        { FILTER_MODELS, "timestamp", "attribute.timestamp" },
        { FILTER_VERSIONS, "version_number desc, name",
          "attribute.version_number DESC, attribute.name" },
    };
    static const struct sample refused[] = {
        { FILTER_RUNS, "", "column 1: expected a key" },
        { FILTER_RUNS, "metrics.a down", "column 11: expected ASC, DESC or ','" },
        { FILTER_RUNS, "metrics.a, metric.a desc", "column 12: the same key twice" },
        { FILTER_RUNS, "created, start_time", "the same key twice" },
        { FILTER_RUNS, "datasets.name", "cannot order by dataset" },
        { FILTER_RUNS, "lifecycle_stage", "no attribute to order by" },
        { FILTER_EXPERIMENTS, "tags.a", "cannot order by tag" },
        { FILTER_RUNS, "metrics.a,", "expected a key" },
    };
    check(samples, ARRAY_LEN(samples), true, true);
    check(refused, ARRAY_LEN(refused), true, false);
}

static void test_is_bounded(void **)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(FILTER_BYTES_MAX * 2);
    struct filter filter = { .clauses = {} };
    for (int i = 0; i < FILTER_CLAUSES_MAX; i++) {
        strbuf_addf(&text, "%smetrics.a > %d", i > 0 ? " AND " : "", i);
    }
    assert_code(filter_parse(FILTER_RUNS, strbuf_str(&text), &filter, NULL), ERR_OK);
    filter_fini(&filter);
    strbuf_adds(&text, " AND metrics.a > 1");
    assert_code(filter_parse(FILTER_RUNS, strbuf_str(&text), &filter, NULL),
                ERR_TOOBIG);
    while (text.len <= FILTER_BYTES_MAX) {
        strbuf_adds(&text, "                                                    ");
    }
    assert_code(filter_parse(FILTER_RUNS, strbuf_str(&text), &filter, NULL),
                ERR_TOOBIG);
}

static void test_numbers_beyond_a_double_are_infinite(void **)
{
    AUTO_FILTER struct filter filter = { .clauses = {} };
    assert_code(filter_parse(FILTER_RUNS, STR_LIT("metrics.a < -1e999"), &filter, NULL),
                ERR_OK);
    assert_true(isinf(filter.clauses.ptr[0].number));
    assert_true(filter.clauses.ptr[0].number < 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_accepts_what_mlflow_accepts),
        TEST(test_people_may_ask_more),
        TEST(test_refuses_with_column_and_expectation),
        TEST(test_orders),
        TEST(test_is_bounded),
        TEST(test_numbers_beyond_a_double_are_infinite),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
