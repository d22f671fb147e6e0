/* SPDX-License-Identifier: Apache-2.0 */
/* test_permutation.c – permutation importance of command models: the reference values
 * of NumPy and SciPy, and the rows that a model gets. */
#include "tests/lib/test.h"

#include <string.h>

#include "base/json_reader.h"
#include "base/mem.h"
#include "base/sys/fsx.h"
#include "serving/check/internal.h"
#include "serving/importance/features.h"
#include "serving/importance/importance.h"

#define BYTES_MAX 65536

static json_t *read_json(const char *path)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(BYTES_MAX);
    struct err err = {};
    json_t *json = NULL;
    assert_ok(fsx_read_file(path, &text, &err), &err);
    assert_ok(json_parse(text.ptr, text.len, &json, &err), &err);
    return json;
}

static double number_at(const json_t *list, size_t i)
{
    return json_number_value(json_array_get(list, i));
}

static void unexpected_warning(const char *fmt, ...)
{
    fail_msg("%s", fmt);
}

static const char *write_rows(struct tmpdir *dir, const json_t *golden)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(BYTES_MAX);
    const json_t *rows = json_object_get(golden, "rows");
    strbuf_adds(&text, "x0,x1,x2,y\n");
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        strbuf_addf(&text, "%g,%g,%g,%g\n", number_at(row, 0), number_at(row, 1),
                    number_at(row, 2), number_at(json_object_get(golden, "labels"), i));
    }
    return tmpdir_write(dir, "rows.csv", strbuf_cstr(&text));
}

static void test_golden(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    AUTO_MODEL_FOLDER struct model_folder folder = { .name = NULL };
    AUTO_JSON json_t *golden = read_json(GOLDEN "/permutation.json");
    const struct where where = { .home = NULL };
    struct err err = {};
    struct metrics metrics;
    uint32_t orders[3 * 8];
    for (size_t i = 0; i < ARRAY_LEN(orders); i++) {
        const json_t *order =
            json_array_get(json_object_get(golden, "shuffles"), i / 8);
        orders[i] = (uint32_t)number_at(order, i % 8);
    }
    tmpdir_init(&dir);
    tmpdir_write(&dir, "MLmodel",
                 "flavors:\n  command: {run: sh model.sh, rows: csv}\n"
                 "signature:\n  inputs: '[{\"type\": \"long\", \"name\": \"x0\"}, "
                 "{\"type\": \"long\", \"name\": \"x1\"}, "
                 "{\"type\": \"long\", \"name\": \"x2\"}]'\n");
    tmpdir_write(
        &dir, "model.sh",
        "read -r header; while IFS=, read -r a b c; do echo $((3 * a + b)); done\n");
    assert_ok(model_folder_open(&where, dir.path, &folder, &err), &err);
    const struct evaluate_options options = { .measure.task = TASK_REGRESSION,
                                              .batching = BATCHING_ON };
    const struct evaluate_config config = { .folder = &folder,
                                            .data = write_rows(&dir, golden),
                                            .label = "y",
                                            .options = &options,
                                            .results = dir.path,
                                            .log = unexpected_warning };
    const struct permutation_options permutation = {
        .metric = METRIC_NR, .repeats = 3, .rows_max = 8, .orders = orders
    };
    assert_ok(permutation_compute(&config, &permutation, &metrics, &err), &err);

    AUTO_JSON json_t *result = read_json(tmpdir_path(&dir, PERMUTATION_FILE));
    assert_string_equal(json_text(result, "metric"), "rmse");
    assert_near(json_num(result, "baseline"), json_num(golden, "rmse"), 1e-12);
    assert_false(json_flag(result, "sampled"));
    for (size_t i = 0; i < 3; i++) {
        const json_t *column = json_array_get(json_object_get(result, "columns"), i);
        assert_int_equal(json_text(column, "name")[1], '0' + i);
        assert_near(json_num(column, "importance"),
                    number_at(json_object_get(golden, "mean_rise"), i), 1e-12);
        assert_near(json_num(column, "standard_error"),
                    number_at(json_object_get(golden, "standard_error"), i), 1e-12);
    }
}

/* The first of the file's two rows, with the named feature of the second. */
static void expect_joined(const char *file, const char *name, const char *expected)
{
    AUTO_TMPDIR struct tmpdir dir;
    AUTO_HELD_OUT struct held_out data = { .reader = NULL };
    AUTO_STRBUF struct strbuf joined = STRBUF_INIT(BYTES_MAX);
    CLEANUP(features_fini) struct features features = { .rows = 0 };
    const struct table_options options = { .delimiter = '\0' };
    struct chunk *chunk = NULL;
    struct err err = {};
    struct str rows[2];
    tmpdir_init(&dir);
    assert_ok(held_out_open(tmpdir_write(&dir, "rows", file), NULL, &options, "y",
                            &data, &err),
              &err);
    assert_ok(reader_next(data.reader, 2, &chunk, &err), &err);
    for (size_t i = 0; i < 2; i++) {
        rows[i] = lines_between(&chunk->sent, i, i + 1);
        rows[i].len--;
    }
    assert_ok(features_cut(data.reader, NULL, rows, 2, &features, &err), &err);
    for (size_t i = 0; i < features.list.len; i++) {
        features.list.ptr[i].is_shuffled = strcmp(features.list.ptr[i].name, name) == 0;
    }
    features_join(&features, 0, 1, &joined);
    chunk_destroy(chunk);
    assert_string_equal(strbuf_cstr(&joined), expected);
}

static void test_table_cells(void **)
{
    const char *file = ",a,y,b\n0,1,5,x\n1,,6,\"[p,\"\"q\"\"]\"\n";
    expect_joined(file, "b", "[1,\"[p,\\\"q\\\"]\"],");
    expect_joined(file, "a", "[NaN,\"x\"],");
}

static void test_json_fields(void **)
{
    const char *file = "{\"a\": 12345678901234567890, \"y\": 1, \"b,\\\"\": \"u\"}\n"
                       "{\"b,\\\"\": {\"c\": [1, 2]}, \"y\": 0}\n";
    expect_joined(file, "b,\"",
                  "{\"a\":12345678901234567890,\"b,\\\"\":{\"c\": [1, 2]}},");
    expect_joined(file, "a", "{\"a\":NaN,\"b,\\\"\":\"u\"},");
}

static void test_tensors(void **)
{
    const char *file = "{\"t\":[[1,2],[3,4]],\"ragged\":[1,[2]],\"y\":1}\n"
                       "{\"t\":[[5,6],[7,8]],\"ragged\":[[3],4],\"y\":0}\n";
    expect_joined(file, "t[0]", "{\"t\":[[5,2],[3,4]],\"ragged\":[1,[2]]},");
    expect_joined(file, "t[2]", "{\"t\":[[1,2],[7,4]],\"ragged\":[1,[2]]},");
    expect_joined(file, "ragged", "{\"t\":[[1,2],[3,4]],\"ragged\":[[3],4]},");
}

int main(void)
{
    const struct CMUnitTest tests[] = { TEST(test_golden), TEST(test_table_cells),
                                        TEST(test_json_fields), TEST(test_tensors) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
