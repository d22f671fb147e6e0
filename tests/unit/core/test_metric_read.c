/* SPDX-License-Identifier: Apache-2.0 */
/* test_metric_read.c – which bodies the quick reader of metrics takes. That it reads
 * them right is compared by tests/fuzz/fuzz_metric_read.c. */
#include "tests/lib/test.h"

#include "base/mem.h"
#include "core/tracking/metric_read.h"

/* Reads `{"metrics": [TEXT], "params": []}`. */
static struct metric_batch *read_list(const char *text)
{
    AUTO_STRBUF struct strbuf rest = STRBUF_INIT(1000);
    AUTO_FREE char *body = mem_printf("{\"metrics\": [%s], \"params\": []}", text);
    struct metric_batch *batch = metric_read(str_from(body), &rest);
    assert_string_equal(strbuf_cstr(&rest),
                        batch != NULL ? "{\"metrics\": [], \"params\": []}" : "");
    return batch;
}

static void what_clients_send_is_taken(void **)
{
    struct metric_batch *batch = read_list(
        "{\"key\": \"loss\", \"value\": 0.25, \"timestamp\": 17, \"step\": 3},"
        "{\"key\": \"val acc\", \"value\": -2, \"timestamp\": 18},"
        "{\"step\":4,\"timestamp\":19,\"value\":1e-3,\"key\":\"loss\"}");
    assert_non_null(batch);
    assert_int_equal(batch->names.len, 2);
    assert_string_equal(batch->names.ptr[1], "val acc");
    assert_int_equal(batch->points.len, 3);
    assert_int_equal(batch->points.ptr[0].step, 3);
    assert_int_equal(batch->points.ptr[1].time_ms, 18);
    assert_true(batch->points.ptr[1].value == -2.0);
    assert_int_equal(batch->points.ptr[1].step, 0);
    assert_int_equal(batch->points.ptr[2].name, 0);
    assert_true(batch->points.ptr[2].value == 1e-3);
    metric_batch_destroy(batch);
}

static void the_rest_is_left_alone(void **)
{
    static const char *const others[] = {
        "",
        "1",
        "{\"key\": \"a\", \"value\": 1}",
        "{\"key\": \"a\", \"value\": \"NaN\", \"timestamp\": 1}",
        "{\"key\": \"a\", \"value\": 1, \"timestamp\": -1}",
        "{\"key\": \"a\", \"value\": 1, \"timestamp\": 1.0}",
        "{\"key\": \"a\", \"value\": 1e999, \"timestamp\": 1}",
        "{\"key\": \"a\", \"value\": 1, \"timestamp\": 1, \"step\": null}",
        "{\"key\": \"a\", \"value\": 1, \"timestamp\": 1, \"timestamp\": 1}",
        "{\"key\": \"a\", \"value\": 1, \"timestamp\": 1, \"model_id\": \"m\"}",
        "{\"key\": \"../a\", \"value\": 1, \"timestamp\": 1}",
        "{\"key\": \"\xc3\xa4\", \"value\": 1, \"timestamp\": 1}",
        "{\"key\": \"a\", \"value\": 1, \"timestamp\": 1},",
    };
    for (size_t i = 0; i < ARRAY_LEN(others); i++) {
        assert_null(read_list(others[i]));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(what_clients_send_is_taken),
        TEST(the_rest_is_left_alone),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
