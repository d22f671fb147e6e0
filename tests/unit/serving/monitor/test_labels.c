/* SPDX-License-Identifier: Apache-2.0 */
/* test_labels.c – which ids match, and the warnings about those that do not. */
#include "tests/lib/test.h"

#include "serving/monitor/monitor.h"

#include <string.h>

#include "base/mem.h"

struct example {
    const char *served;   /* the id, as JSON */
    const char *labelled; /* likewise */
    size_t windows;       /* in which it was served */
    size_t rows;          /* that get the label */
    const char *warning;  /* NULL: none */
};

static void check(const struct example *example)
{
    AUTO_JSON json_t *window = json_object();
    AUTO_SAMPLE struct sample sample = { .seen = 0 };
    AUTO_FREE char *stored = mem_printf("{\"seen\":1,\"limit\":9}\n{\"key\":1,\"time\":"
                                        "5,\"id\":%s,\"input\":{},\"prediction\":1}\n",
                                        example->served);
    CLEANUP(labels_fini) struct labels labels = { .keeps_inputs = false };
    struct err err = {};
    sample_init(&sample, 0);
    assert_ok(sample_merge(&sample, str_from(stored), &err), &err);
    for (size_t i = 0; i < example->windows; i++) {
        assert_int_equal(labels_add_window(&labels, &sample, 5, window), 0);
    }
    /* Its only row is older than the period. */
    assert_int_equal(labels_add_window(&labels, &sample, 6, window), 0);
    labels_add(&labels, str_from(example->labelled), STR_LIT("1"), 2);
    labels_end(&labels);
    const char *warning = json_string_value(json_array_get(labels.warnings, 0));
    assert_int_equal(labels.rows.len, example->rows);
    assert_true(labels.coverage == (example->rows > 0 ? 1.0 : 0.0));
    assert_true(example->warning != NULL
                    ? warning != NULL && strstr(warning, example->warning) != NULL
                    : warning == NULL);
}

static void ids(void **)
{
    static const struct example examples[] = {
        { "\"12\"", "12.0", 1, 1, NULL },
        { "\"12\"", "\"12.00\"", 1, 1, NULL },
        { "\"12\"", "\"12.01\"", 1, 0, "most labels match no" },
        { "\"1000\"", "\"1,000\"", 1, 0, "'1000', which is '1,000'" },
        { "\"1000\"", "\"1000,00\"", 1, 0, "'1000', which is '1000,00'" },
        { "\"12\"", "12", 2, 2, "earlier window" },
        { "\"ab\"", "\"AB\"", 1, 0, "'ab', which is 'AB'" },
        { "\"1\"", "\"A-1\"", 1, 0, "('A-1') are written like the served ones ('1')" },
        { "\"1234567890123456789\"", "1234567890123456789", 1, 1, NULL },
        { "\"1234567890123450000\"", "1234567890123450000", 1, 1, NULL },
        { "\"1234567890123456789\"", "1234567890123450000", 1, 0, "look rounded" },
        { "\"1234567890123456789\"", "\"1.23457E+18\"", 1, 0, "look rounded" },
    };
    for (size_t i = 0; i < ARRAY_LEN(examples); i++) {
        check(&examples[i]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = { TEST(ids) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
