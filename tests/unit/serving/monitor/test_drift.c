/* SPDX-License-Identifier: Apache-2.0 */
/* test_drift.c – profiles and reports: the vectors of tests/golden/drift.json, odd
 * columns, merged profiles, requirements, and error rates on seeded data. */
#include "tests/lib/test.h"

#include "serving/monitor/internal.h"

#include <math.h>
#include <string.h>

#include "base/json_reader.h"
#include "base/mem.h"
#include "base/rng.h"
#include "base/sys/fsx.h"
#include "serving/monitor/monitor.h"

#define TEXT_BYTES_MAX ((size_t)1024 * 1024)

static json_t *parse(const char *text)
{
    struct err err = {};
    json_t *value = NULL;
    assert_ok(json_parse(text, strlen(text), &value, &err), &err);
    return value;
}

/* A row for each value, in the column `name`. Predictions are 0, 1, 0, … */
static void make_sample(const char *name, const json_t *values, struct sample *out)
{
    AUTO_STRBUF struct strbuf rows = STRBUF_INIT(TEXT_BYTES_MAX);
    AUTO_STRBUF struct strbuf response = STRBUF_INIT(TEXT_BYTES_MAX);
    AUTO_FREE char *head =
        mem_printf("{\"form\":\"columns\",\"columns\":[{\"name\":\"%s\"}]}", name);
    for (size_t i = 0; i < json_array_size(values); i++) {
        AUTO_FREE char *cell = json_dump_line(json_array_get(values, i));
        strbuf_addf(&rows, "[%s]\n", cell);
        strbuf_addf(&response, "%c%zu", i == 0 ? '[' : ',', i % 2);
    }
    strbuf_addc(&response, ']');
    const struct work work = { .head = head,
                               .rows = rows.ptr,
                               .rows_len = rows.len,
                               .count = (uint32_t)json_array_size(values) };
    sample_init(out, 1);
    sample_add(out, NULL, &work, strbuf_str(&response), 0);
}

/* As it is read from its artifact. */
static json_t *reference_of(const json_t *values)
{
    AUTO_SAMPLE struct sample sample;
    make_sample("x", values, &sample);
    AUTO_JSON json_t *layout = json_object();
    AUTO_JSON json_t *reference = profile_reference(&sample, layout, true);
    AUTO_FREE char *text = json_dump_line(reference);
    return parse(text);
}

static json_t *
part_of(const json_t *reference, const char *name, const json_t *values, double rate)
{
    AUTO_SAMPLE struct sample sample;
    make_sample(name, values, &sample);
    json_t *part = json_object();
    json_put_f64(part, "rate", rate);
    json_put(part, "profile", profile_count(reference, &sample));
    return part;
}

static json_t *report_of(const json_t *before, const json_t *after)
{
    AUTO_JSON json_t *reference = reference_of(before);
    AUTO_JSON json_t *parts = json_array();
    json_push(parts, part_of(reference, "x", after, 1.0));
    return report_make(reference, parts, NULL);
}

static json_t *column_of(const json_t *report, const char *name)
{
    const json_t *columns = json_object_get(report, "columns");
    for (size_t i = 0; i < json_array_size(columns); i++) {
        if (strcmp(json_text(json_array_get(columns, i), "name"), name) == 0) {
            return json_array_get(columns, i);
        }
    }
    return NULL;
}

/* The list, that many times. */
static json_t *repeat(const char *list, size_t times)
{
    AUTO_JSON json_t *items = parse(list);
    json_t *all = json_array();
    for (size_t i = 0; i < times; i++) {
        assert_int_equal(json_array_extend(all, items), 0);
    }
    return all;
}

static void
assert_same_list(const json_t *a, const char *key, const json_t *b, const char *other)
{
    const json_t *got = json_object_get(a, key);
    const json_t *expected = json_object_get(b, other);
    assert_int_equal(json_array_size(got), json_array_size(expected));
    for (size_t i = 0; i < json_array_size(got); i++) {
        const json_t *x = json_array_get(got, i);
        const json_t *y = json_array_get(expected, i);
        assert_near(json_number_value(x), json_number_value(y), 0.0);
        assert_true(json_is_number(x) || json_equal(x, y));
    }
}

static struct drift_counts counts_of(const json_t *column, const char *key)
{
    struct drift_counts counts = { .bins = {} };
    for (size_t i = 0; i < DRIFT_BINS_MAX; i++) {
        counts.bins[i] =
            json_number_value(json_array_get(json_object_get(column, key), i));
    }
    return counts;
}

static void check_vector(const json_t *one)
{
    const json_t *before = json_object_get(one, "reference");
    const json_t *after = json_object_get(one, "window");
    AUTO_JSON json_t *report = report_of(before, after);
    const json_t *column = column_of(report, "x");
    assert_same_list(column, "edges", one, "edges");
    assert_same_list(column, "categories", one, "categories");
    assert_same_list(column, "reference_counts", one, "reference_counts");
    assert_same_list(column, "counts", one, "window_counts");
    assert_near(json_num(column, "gap"), json_num(one, "gap"), 1e-12);
    double noise =
        drift_noise((double)json_array_size(before), (double)json_array_size(after),
                    (size_t)json_int(one, "columns"));
    assert_near(noise, json_num(one, "noise"), 1e-12);
    /* With the vector's number of columns, and without the bias of categories. */
    const struct drift_counts reference = counts_of(column, "reference_counts");
    const struct drift_counts window = counts_of(column, "counts");
    struct drift_result result =
        drift_test(DRIFT_INTEGERS, &reference, &window, profile_bins(column),
                   (size_t)json_int(one, "columns"));
    assert_int_equal(strcmp(result.verdict, "drift") == 0, json_flag(one, "drifts"));
}

static void vectors(void **)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(TEXT_BYTES_MAX);
    struct err err = {};
    assert_ok(fsx_read_file(GOLDEN "/drift.json", &text, &err), &err);
    AUTO_JSON json_t *golden = parse(strbuf_cstr(&text));
    const json_t *cases = json_object_get(golden, "cases");
    assert_int_equal(json_array_size(cases), 17);
    for (size_t i = 0; i < json_array_size(cases); i++) {
        check_vector(json_array_get(cases, i));
    }
    for (size_t i = 0; i < 4; i++) {
        const json_t *one = json_array_get(json_object_get(golden, "noise"), i);
        double noise = drift_noise(json_num(one, "m"), json_num(one, "n"),
                                   (size_t)json_int(one, "columns"));
        assert_near(noise, json_num(one, "noise"), 1e-12);
        assert_near(noise, json_num(one, "scipy"), 1e-6);
    }
}

struct odd_column {
    const char *before, *after; /* each is repeated 100 times */
    const char *verdict;
    double missing, unseen, out_of_range; /* -1: null */
};

static void assert_share(const json_t *column, const char *key, double expected)
{
    assert_int_equal(json_is_null(json_object_get(column, key)), expected < 0.0);
    assert_near(json_num(column, key), fmax(expected, 0.0), 1e-12);
}

static void check_odd_column(const struct odd_column *one)
{
    AUTO_JSON json_t *before = repeat(one->before, 100);
    AUTO_JSON json_t *after = repeat(one->after, 100);
    AUTO_JSON json_t *report = report_of(before, after);
    const json_t *column = column_of(report, "x");
    assert_string_equal(json_text(report, "verdict"), one->verdict);
    assert_share(column, "missing", one->missing);
    assert_share(column, "unseen", one->unseen);
    assert_share(column, "out_of_range", one->out_of_range);
    assert_string_equal(json_text(column_of(report, "prediction"), "type"), "category");
}

static void odd_columns(void **)
{
    static const struct odd_column table[] = {
        { "[5,5]", "[5,5]", "no_drift", 0, 0, 0 },
        { "[5,5]", "[5,4,6,null]", "drift", 0.25, 0, 0.5 },
        { "[null,null]", "[null,null]", "no_drift", 1, 0, -1 },
        { "[null,null]", "[null,3]", "drift", 0.5, 0.5, -1 },
        { "[1,2]", "[\"1\",\"2.0\"]", "no_drift", 0, 0, 0 },
        { "[1,2]", "[1,\"two\"]", "drift", 0, 0.5, 0 },
        { "[1,2,3,\"n/a\"]", "[1,2,3,\"n/a\"]", "no_drift", 0, -1, 0 },
        { "[\"a\",\"b\"]", "[\"a\",2]", "drift", 0, 0.5, -1 },
        { "[\"1\",\"0\"]", "[1,-0.0]", "no_drift", 0, 0, 0 },
        { "[true,false]", "[true,true]", "drift", 0, 0, 0 },
        /* Rounding is no change, but small steps in a narrow column are. */
        { "[0.1,0.7]", "[0.1000000015,0.6999999881]", "no_drift", 0, 0, 0 },
        { "[0,3.333333333e-6]", "[0,0.0000033333]", "no_drift", 0, 0, 0 },
        { "[0.3,0.30000000000000004]", "[0.3000000119]", "no_drift", 0, 0, 0 },
        { "[1e-12,2e-12]", "[2e-12,3e-12]", "drift", 0, 0, 0.5 },
        { "[1700000000,1700000060]", "[1700000061]", "drift", 0, 0, 1 },
        { "[20240101]", "[20240102]", "drift", 0, 0, 1 },
        { "[-1.7976931348623157e308,1e19,1e20,5e-324]",
          "[-1.7976931348623157e308,1e19,1e20,5e-324]", "no_drift", 0, 0, 0 },
    };
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        check_odd_column(&table[i]);
    }
}

static void too_few_rows(void **)
{
    AUTO_JSON json_t *before = repeat("[1,2]", 500);
    AUTO_JSON json_t *after = parse("[1,2]");
    AUTO_JSON json_t *tiny = report_of(before, after);
    assert_string_equal(json_text(tiny, "verdict"), "too_few_rows");
    assert_near(json_num(column_of(tiny, "x"), "gap"), 0.0, 0.0);

    AUTO_JSON json_t *reference = reference_of(before);
    AUTO_JSON json_t *parts = json_array();
    json_push(parts, part_of(reference, "renamed", before, 1.0));
    AUTO_JSON json_t *renamed = report_make(reference, parts, NULL);
    assert_string_equal(json_text(renamed, "verdict"), "drift");
    assert_share(column_of(renamed, "x"), "missing", 1);
    assert_int_equal(json_array_size(json_object_get(renamed, "warnings")), 2);

    json_array_clear(parts);
    AUTO_JSON json_t *empty = report_make(reference, parts, NULL);
    assert_string_equal(json_text(empty, "verdict"), "too_few_rows");
    assert_int_equal(json_int(empty, "rows"), 0);
    assert_share(column_of(empty, "x"), "gap", -1);
    assert_share(column_of(empty, "x"), "limit", -1);
}

/* The second server saw three times as many rows, and kept as many. */
static void merged_profiles(void **)
{
    AUTO_JSON json_t *before = repeat("[1,2,2,2]", 100);
    AUTO_JSON json_t *ones = repeat("[1]", 300);
    AUTO_JSON json_t *twos = repeat("[2]", 300);
    AUTO_JSON json_t *reference = reference_of(before);
    AUTO_JSON json_t *replaced = reference_of(ones);
    AUTO_JSON json_t *parts = json_array();
    json_push(parts, part_of(reference, "x", ones, 0.6));
    json_push(parts, part_of(reference, "x", twos, 0.2));
    json_push(parts, part_of(replaced, "x", ones, 0.1));
    AUTO_JSON json_t *report = report_make(reference, parts, "prediction");
    assert_int_equal(json_int(report, "rows"), 400);
    assert_near(json_num(column_of(report, "x"), "gap"), 0.0, 1e-12);
    assert_null(column_of(report, "prediction"));
    assert_int_equal(json_array_size(json_object_get(report, "warnings")), 1);
}

static void requirements(void **)
{
    AUTO_JSON json_t *before = repeat("[1]", 400);
    AUTO_JSON json_t *after = repeat("[1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,null]", 20);
    AUTO_JSON json_t *report = report_of(before, after);
    AUTO_JSON json_t *loose = parse("[\"missing < 0.07 and out_of_range == 0\"]");
    AUTO_JSON json_t *tight = parse("[\"missing<reference_missing+0.01\"]");
    AUTO_JSON json_t *wrong = parse("[\"mising < 0.01\"]");
    struct err err = {};
    assert_ok(report_require(report, loose, &err), &err);
    assert_string_equal(json_text(report, "verdict"), "no_drift");
    assert_ok(report_require(report, tight, &err), &err);
    assert_string_equal(json_text(report, "verdict"), "drift");
    assert_int_equal(json_int(report, "drifting"), 1);
    assert_non_null(json_object_get(column_of(report, "x"), "failed"));
    assert_code(report_require(NULL, wrong, &err), ERR_INVALID);
    assert_non_null(strstr(err.msg, "'missing'"));
}

/* categories 0: normal numbers. */
static json_t *draw(struct rng *rng, size_t rows, uint64_t categories, double shift)
{
    json_t *values = json_array();
    for (size_t i = 0; i < rows && categories == 0; i++) {
        json_push(values, json_f64(round(100.0 * (rng_normal(rng) + shift))));
    }
    for (size_t i = 0; i < rows && categories > 0; i++) {
        AUTO_FREE char *text = mem_printf("c%u", (unsigned)rng_below(rng, categories));
        json_push(values, json_utf8(text));
    }
    return values;
}

static size_t count_drifts(size_t rows, uint64_t categories, double shift)
{
    struct rng rng = rng_stream(38, categories, str_from("drift"), RNG_TEST);
    size_t found = 0;
    for (size_t i = 0; i < 5; i++) {
        AUTO_JSON json_t *before = draw(&rng, rows, categories, 0.0);
        AUTO_JSON json_t *after = draw(&rng, 1000, categories, shift);
        AUTO_JSON json_t *report = report_of(before, after);
        found += (size_t)json_int(report, "drifting");
        assert_int_equal(
            json_is_null(json_object_get(column_of(report, "x"), "unseen")),
            categories > DRIFT_CATEGORIES_MAX);
    }
    return found;
}

/* Without the bias of categories, most of their windows would drift. */
static void simulation(void **)
{
    assert_int_equal(count_drifts(1000, 0, 0.0), 0);
    assert_int_equal(count_drifts(1000, 0, 0.5), 5);
    assert_int_equal(count_drifts(200, 50, 0.0), 0);
    assert_int_equal(count_drifts(1000, 500, 0.0), 0);
    assert_int_equal(count_drifts(300, 1000000, 0.0), 0);
}

/* 2,000 rows, of which every `every`th has one of the values first, first + step, … */
struct cycle {
    const char *prefix; /* NULL: numbers */
    double first, step;
    size_t values, every;
};

static json_t *cycle(struct cycle of)
{
    json_t *values = json_array();
    for (size_t i = 0; i < 2000; i++) {
        double value = of.first + of.step * (double)(i / of.every % of.values);
        AUTO_FREE char *text =
            mem_printf("%s%g", of.prefix != NULL ? of.prefix : "", value);
        json_t *cell = of.prefix != NULL ? json_utf8(text) : json_f64(value);
        json_push(values, cell);
        if (i % of.every != 0) {
            assert_int_equal(json_array_set_new(values, i, json_null()), 0);
        }
    }
    return values;
}

static void
check_cycles(struct cycle a, struct cycle b, const char *verdict, const char *note)
{
    AUTO_JSON json_t *before = cycle(a);
    AUTO_JSON json_t *after = cycle(b);
    AUTO_JSON json_t *report = report_of(before, after);
    const json_t *column = column_of(report, "x");
    bool drifts = strcmp(verdict, "drift") == 0;
    assert_string_equal(json_text(column, "verdict"), verdict);
    assert_non_null(strstr(json_text(column, "note"), note));
    assert_int_equal(json_num(column, "gap") > 2 * json_num(column, "limit"), drifts);
    assert_string_equal(json_text(report, "verdict"), drifts ? "drift" : "no_drift");
}

/* The gap of all rows is below 0.1 in each case. */
static void changes_with_a_small_gap(void **)
{
    const struct cycle texts = { "c", 10, 1, 40, 1 };
    const struct cycle codes = { NULL, 0, 10, 30, 1 };
    const struct cycle prices = { NULL, 0.99, 1, 30, 1 };
    const struct cycle names = { "n", 0, 1, 2000, 1 };
    const struct cycle sparse = { NULL, 0.5, 1, 50, 12 };
    const struct cycle rare = { NULL, 0.5, 1, 5, 400 };
    check_cycles(texts, (struct cycle){ "c", 10, 2, 20, 1 }, "drift", "changed bins");
    check_cycles(codes, (struct cycle){ NULL, 5, 10, 30, 1 }, "drift", "changed bins");
    check_cycles(prices, (struct cycle){ NULL, 1, 1, 30, 1 }, "no_drift", "");
    check_cycles(names, (struct cycle){ "x", 0, 1, 1, 1 }, "drift", "changed bins");
    check_cycles(names, (struct cycle){ "x", 0, 1, 2000, 1 }, "partly_compared",
                 "rare");
    check_cycles(sparse, (struct cycle){ NULL, 99, 1, 50, 12 }, "drift", "missing");
    check_cycles(sparse, sparse, "no_drift", "");
    check_cycles(rare, rare, "partly_compared", "too few");
}

/* Eight comments in the reference say nothing about the next ones. */
static void sparse_texts(void **)
{
    const struct cycle few = { "a", 0, 1, 8, 250 };
    check_cycles(few, (struct cycle){ "b", 0, 1, 20, 100 }, "partly_compared",
                 "too few");
}

int main(void)
{
    const struct CMUnitTest tests[] = { TEST(vectors),
                                        TEST(odd_columns),
                                        TEST(too_few_rows),
                                        TEST(merged_profiles),
                                        TEST(requirements),
                                        TEST(simulation),
                                        TEST(changes_with_a_small_gap),
                                        TEST(sparse_texts) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
