/* SPDX-License-Identifier: Apache-2.0 */
/* test_sample.c – rows have one representation, and samples are bounded, unbiased and
 * mergeable. */
#include "serving/monitor/monitor.h"

#include <math.h>
#include <string.h>

#include "base/json_reader.h"
#include "base/mem.h"
#include "serving/model/model.h"
#include "tests/lib/test.h"

#define TEXT_MAX (4 * SAMPLE_BYTES_MAX)
#define JSON     "application/json"
#define NAMED                                                                          \
    "[{\"name\": \"x\", \"type\": \"double\"}, {\"name\": \"s\", \"type\": "           \
    "\"string\"}]"
#define UNNAMED "[{\"type\": \"double\"}, {\"type\": \"double\"}]"
#define TENSOR                                                                         \
    "[{\"type\": \"tensor\", \"tensor-spec\": {\"dtype\": \"float64\", \"shape\": "    \
    "[-1, 2]}}]"

static void print_cell(void *ctx, const struct row_cell *cell)
{
    strbuf_addf(ctx, " %.*s=", STR_ARG(cell->name));
    if (cell->kind == ROW_NUMBER) {
        strbuf_addf(ctx, "%g", cell->number);
    } else {
        strbuf_addf(ctx, cell->kind == ROW_TEXT ? "'%.*s'" : "-%.*s",
                    STR_ARG(cell->text));
    }
}

struct way {
    enum model_kind kind;
    bool csv;
};

/* Samples a request of one row with the id column "id". */
static void
check_row(struct way way, const char *inputs, const char *body, const char *expected)
{
    struct err err = {};
    struct mlmodel model = { .csv = way.csv, .id_column = "id" };
    struct work work = { .head = NULL };
    AUTO_JSON json_t *json = NULL;
    AUTO_SAMPLE struct sample sample;
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(TEXT_MAX);
    void *value = NULL;
    size_t pos = 0;
    sample_init(&sample, 1);
    assert_ok(json_parse(inputs, strlen(inputs), &json, &err), &err);
    assert_ok(signature_read(json_array_size(json) > 0 ? json : NULL, NULL,
                             &model.signature, &err),
              &err);
    assert_ok(request_read(&model, way.kind, body[0] == '{' ? JSON : "text/csv",
                           str_from(body), &work, &err),
              &err);
    assert_true(strstr(inputs, "\"id\"") != NULL || strstr(work.rows, "77") == NULL);
    sample_add(&sample, model.signature, &work, STR_LIT("[1]"), 0);
    assert_true(map_u64_next(&sample.rows, &pos, NULL, &value));
    const struct sample_row *row = value;
    strbuf_add_str(&text, row->id);
    AUTO_JSON json_t *layout = json_object();
    row_learn_layout(layout, model.signature, row->input, row->prediction);
    assert_true(row_cells(layout, row->input, row->prediction, print_cell, &text));
    assert_string_equal(strbuf_cstr(&text), expected);
    work_fini(&work);
    signature_destroy(model.signature);
}

static const struct way ways[] = { { MODEL_PYTHON, false },
                                   { MODEL_XGBOOST, false },
                                   { MODEL_COMMAND, false },
                                   { MODEL_COMMAND, true } };

static void formats_agree(void **)
{
    static const char *const bodies[] = {
        "id,s,x\n18446744073709551577,\" a,\"\"b\",1.5\n",
        "{\"dataframe_records\":[{\"x\":1.5,\"s\":\" "
        "a,\\\"b\",\"id\":18446744073709551577}]}",
        "{\"dataframe_split\":{\"columns\":[\"x\",\"id\",\"s\"],\"data\":[[\"1.5\","
        "\"18446744073709551577\",\" a,\\\"b\"]]}}",
        "{\"inputs\":{\"id\":[18446744073709551577.0],\"x\":[1.5],\"s\":[\" "
        "a,\\\"b\"]}}",
    };
    for (size_t i = 0; i < ARRAY_LEN(ways); i++) {
        for (size_t k = 0; k < ARRAY_LEN(bodies); k++) {
            check_row(ways[i], NAMED, bodies[k],
                      "\"18446744073709551577\" x=1.5 s=' a,\"b' prediction=1");
        }
        check_row(ways[i], NAMED, "x,s,id\n,,0077\n", "\"0077\" x=- s=- prediction=1");
        check_row(ways[i], NAMED, "{\"dataframe_records\":[{\"x\":1,\"s\":5}]}",
                  " x=1 s='5' prediction=1");
    }
}

static void ids_do_not_shift_positions(void **)
{
    static const char *const by_position = "\"77\" [0]=1 [1]=2 prediction=1";
    for (size_t i = 0; i < ARRAY_LEN(ways) - 1; i++) {
        check_row(ways[i], UNNAMED, "id,a,b\n77,1,2\n", by_position);
        check_row(ways[i], TENSOR, "a,id,b\n1,77,2\n", by_position);
        check_row(ways[i], TENSOR, "{\"inputs\":{\"id\":[77],\"v\":[[1,2]]}}",
                  by_position);
        check_row(ways[i], TENSOR, "{\"inputs\":[[1,2]]}", " [0]=1 [1]=2 prediction=1");
        check_row(ways[i], "[]", "id,a\n77,1\n", "\"77\" a=1 prediction=1");
        check_row(ways[i], "[]", "{\"inputs\":[{\"id\":77,\"a\":1}]}",
                  "\"77\" a=1 prediction=1");
        check_row(ways[i], "[{\"name\": \"id\", \"type\": \"long\"}]", "id\n77\n",
                  "\"77\" id=77 prediction=1");
    }
    check_row(ways[0], "[]", "{\"prompt\":\"a\",\"id\":77}",
              "\"77\" prompt='a' prediction=1");
}

static void cells_are_flat(void **)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(TEXT_MAX);
    row_cells(NULL,
              STR_LIT("{\"a\":[[1,NaN],[-1e999]],\"b\":{\"c\":true},\"prediction\":1,"
                      "\"prediction_age\":2}"),
              STR_LIT("{\"p\":[0.5],\"label\":\"x\"}"), print_cell, &text);
    assert_string_equal(strbuf_cstr(&text),
                        " a[0]=1 a[1]=- a[2]=-1.79769e+308 b.c=1 input.prediction=1 "
                        "prediction_age=2 prediction.p[0]=0.5 prediction.label='x'");
}

static void check_cells(const json_t *layout, const char *input, const char *expected)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(TEXT_MAX);
    assert_true(row_cells(layout, str_from(input), STR_LIT(""), print_cell, &text));
    assert_string_equal(strbuf_cstr(&text), expected);
}

static void spellings_agree(void **)
{
    check_cells(NULL, "[true,\"TRUE\",\"False\",\"1.0\",\" 2\",\"?\"]",
                " [0]=1 [1]=1 [2]=0 [3]=1 [4]=2 [5]='?'");
    check_cells(NULL,
                "[\"1970-01-02\",\"1970-01-02T00:00:00.000\",\"1970-01-02 "
                "01:00+01:00\",\"19700102\"]",
                " [0]=86400 [1]=86400 [2]=86400 [3]=1.97001e+07");
}

static void inputs_have_the_names_of_the_reference(void **)
{
    AUTO_JSON json_t *named = json_object();
    AUTO_JSON json_t *unnamed = json_object();
    row_learn_layout(named, NULL, STR_LIT("{\"b c\":0,\"a\":0}"), STR_LIT("0"));
    check_cells(named, "[1,2]", " b c=1 a=2");
    check_cells(named, "[1,2,3]", " [0]=1 [1]=2 [2]=3");
    check_cells(named, "{\"a\":1,\"x\":2}", " a=1 x=2");
    AUTO_JSON json_t *lightgbm = json_pack("{sb}", "underscores", 1);
    row_learn_layout(lightgbm, NULL, STR_LIT("{\"b c\":0,\"a\":0}"), STR_LIT("0"));
    check_cells(lightgbm, "{\"a\":1,\"b_c\":2}", " a=1 b c=2");
    row_learn_layout(unnamed, NULL, STR_LIT("[0,0]"), STR_LIT("0"));
    check_cells(unnamed, "{\"a\":1,\"x\":2}", " [0]=1 [1]=2");
}

static void cut_rows_are_noted(void **)
{
    AUTO_JSON json_t *layout = json_object();
    AUTO_STRBUF struct strbuf row = STRBUF_INIT(TEXT_MAX);
    for (size_t len = 1; len <= ROW_INPUTS_MAX + 1; len++) {
        strbuf_adds(&row, len == 1 ? "[0]" : ",0]");
        if (len >= ROW_INPUTS_MAX) {
            row_learn_layout(layout, NULL, strbuf_str(&row), STR_LIT("0"));
            assert_int_equal(json_flag(layout, "cut"), len > ROW_INPUTS_MAX);
        }
        strbuf_truncate(&row, row.len - 1);
    }
}

/* Offers the rows with the ids [from, to). Every 100th is `long_bytes` longer. */
static void offer(struct sample *sample, int from, int to, int long_bytes)
{
    AUTO_FREE char *head = mem_strdup("{\"form\":\"values\"}");
    for (int i = from; i < to; i++) {
        AUTO_FREE char *id = mem_printf("%d\n", i);
        AUTO_FREE char *line =
            mem_printf("\"%*s\"\n", i % 100 == 0 ? long_bytes : 0, "");
        const struct work work = {
            .head = head, .rows = line, .ids = id, .rows_len = strlen(line), .count = 1
        };
        sample_add(sample, NULL, &work, STR_LIT("[0]"), 0);
    }
}

static void merge(struct sample *into, const struct sample *part)
{
    struct err err = {};
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(TEXT_MAX);
    sample_print(part, true, &text);
    assert_ok(sample_merge(into, strbuf_str(&text), &err), &err);
}

static void merged_parts_equal_the_whole(void **)
{
    struct sample samples[4];
    uint64_t key = 0;
    for (size_t i = 0; i < ARRAY_LEN(samples); i++) {
        sample_init(&samples[i], i);
    }
    offer(&samples[0], 0, 15000, 0);
    offer(&samples[1], 0, 12000, 0);
    offer(&samples[2], 11000, 15000, 0);
    merge(&samples[3], &samples[2]);
    merge(&samples[3], &samples[1]);
    assert_int_equal(map_u64_len(&samples[0].rows), SAMPLE_ROWS_MAX);
    assert_int_equal(map_u64_len(&samples[3].rows), SAMPLE_ROWS_MAX);
    assert_true(samples[3].limit == samples[0].limit);
    assert_true(fabs(sample_rate(&samples[0]) - 2.0 / 3) < 0.02);
    for (size_t pos = 0; map_u64_next(&samples[0].rows, &pos, &key, NULL);) {
        assert_true(map_u64_has(&samples[3].rows, key));
    }
    for (size_t i = 0; i < ARRAY_LEN(samples); i++) {
        sample_fini(&samples[i]);
    }
}

/* Short rows that come last would still fit, but must not fill the gap. */
static void the_byte_limit_has_no_bias(void **)
{
    AUTO_SAMPLE struct sample sample;
    sample_init(&sample, 0);
    sample.bytes = SAMPLE_BYTES_MAX - 200000; /* saves time */
    offer(&sample, 0, 4000, 20000);
    offer(&sample, 4000, 8000, 0);
    assert_true(sample.bytes <= SAMPLE_BYTES_MAX);
    assert_true(sample_rate(&sample) < 0.3);
    double estimate = (double)map_u64_len(&sample.rows) / sample_rate(&sample);
    assert_true(fabs(estimate / 8000 - 1) < 0.1);
}

static void unmatched_rows_are_counted(void **)
{
    AUTO_FREE char *head = mem_strdup("{\"form\":\"values\"}");
    AUTO_FREE char *rows = mem_strdup("1\n2\n3\n");
    AUTO_FREE char *ids = mem_strdup("7\n\"7\"\nnull\n");
    const struct work work = {
        .head = head, .rows = rows, .ids = ids, .rows_len = 6, .count = 3
    };
    AUTO_SAMPLE struct sample sample;
    sample_init(&sample, 0);
    sample_add(&sample, NULL, &work, STR_LIT("[1,2]"), 0);
    assert_true(sample.skipped == 3 && map_u64_len(&sample.rows) == 0);
    sample_add(&sample, NULL, &work, STR_LIT("{\"p\":[1,2,3]}"), 0);
    assert_true(sample.seen == 6 && sample.repeated == 1 && sample.without_id == 1);
    assert_int_equal(map_u64_len(&sample.rows), 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(formats_agree),
        TEST(ids_do_not_shift_positions),
        TEST(cells_are_flat),
        TEST(spellings_agree),
        TEST(inputs_have_the_names_of_the_reference),
        TEST(cut_rows_are_noted),
        TEST(merged_parts_equal_the_whole),
        TEST(the_byte_limit_has_no_bias),
        TEST(unmatched_rows_are_counted),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
