/* SPDX-License-Identifier: Apache-2.0 */
/* test_link.c – what one side packs the other reads, and nothing malformed. */
#include "serving/serving.h"

#include "base/limits.h"
#include "base/mem.h"
#include "tests/lib/test.h"

#include <string.h>

static void test_batch(void **)
{
    static const uint32_t counts[] = { 2, 0, 70000 };
    struct link_frame sent = {
        .kind = LINK_WORK,
        .batch = UINT64_MAX,
        .head = "{\"columns\":[\"Größe\"]}",
        .rows = STR_LIT("[1]\n[2]\n[3]\n"),
        .counts = counts,
        .counts_len = ARRAY_LEN(counts),
    };
    struct link_frame got;
    struct link_read *hold = NULL;
    AUTO_FREE uint8_t *data = NULL;
    size_t len = 0;
    assert_int_equal(link_pack(&sent, &data, &len, NULL), ERR_OK);
    assert_int_equal(link_read(data, len, &got, &hold, NULL), ERR_OK);
    assert_int_equal(got.kind, LINK_WORK);
    assert_true(got.batch == UINT64_MAX);
    assert_string_equal(got.head, sent.head);
    assert_true(str_eq(got.rows, sent.rows));
    assert_int_equal(got.counts_len, 3);
    assert_int_equal(got.counts[2], 70000);
    assert_int_equal(got.responses_len, 0);
    assert_string_equal(got.text, "");
    link_release(hold);
}

static void test_responses(void **)
{
    const struct link_response responses[] = {
        { .code = ERR_OK, .text = STR_LIT("[0.5]") },
        { .code = ERR_USAGE, .text = STR_LIT("no such flower") },
        { .code = ERR_TOOBIG },
        { .code = ERR_CORRUPT, .text = STR_LIT("?") },
    };
    struct link_frame sent = { .kind = LINK_DONE,
                               .batch = 7,
                               .responses = responses,
                               .responses_len = ARRAY_LEN(responses) };
    struct link_frame got;
    struct link_read *hold = NULL;
    AUTO_FREE uint8_t *data = NULL;
    size_t len = 0;
    assert_int_equal(link_pack(&sent, &data, &len, NULL), ERR_OK);
    assert_int_equal(link_read(data, len, &got, &hold, NULL), ERR_OK);
    assert_int_equal(got.responses_len, 4);
    assert_int_equal(got.responses[0].code, ERR_OK);
    assert_true(str_eq_c(got.responses[0].text, "[0.5]"));
    assert_int_equal(got.responses[1].code, ERR_USAGE);
    assert_true(str_eq_c(got.responses[1].text, "no such flower"));
    assert_int_equal(got.responses[2].code, ERR_TOOBIG);
    assert_int_equal(got.responses[2].text.len, 0);
    assert_int_equal(got.responses[3].code, ERR_INTERNAL);
    link_release(hold);
}

/* Each frame cut anywhere, and each with any byte changed: it is refused or read, and
 * what is read stays within its text. */
static void test_malformed(void **)
{
    const struct link_response responses[] = {
        { .code = ERR_OK, .text = STR_LIT("[1]") },
        { .code = ERR_OK, .text = STR_LIT("[2]") },
    };
    struct link_frame sent = { .kind = LINK_DONE,
                               .batch = 300,
                               .responses = responses,
                               .responses_len = ARRAY_LEN(responses) };
    AUTO_FREE uint8_t *data = NULL;
    size_t len = 0;
    assert_int_equal(link_pack(&sent, &data, &len, NULL), ERR_OK);
    for (size_t i = 0; i < len * 256; i++) {
        AUTO_FREE uint8_t *bad = mem_dup(data, len);
        struct link_frame got;
        struct link_read *hold = NULL;
        size_t bytes = 0;
        bad[i / 256] = (uint8_t)(i % 256);
        size_t keep = i % 256 == data[i / 256] ? i / 256 : len;
        if (link_read(bad, keep, &got, &hold, NULL) == ERR_OK) {
            for (size_t k = 0; k < got.responses_len; k++) {
                bytes += got.responses[k].text.len;
            }
            assert_true(bytes <= len);
        }
        link_release(hold);
    }
}

static void test_limit(void **)
{
    AUTO_FREE char *rows = mem_alloc(MESSAGE_BYTES_MAX);
    AUTO_FREE uint8_t *data = NULL;
    size_t len = 0;
    struct link_frame sent = { .kind = LINK_WORK, .rows = { rows, MESSAGE_BYTES_MAX } };
    struct err err = {};
    assert_int_equal(link_pack(&sent, &data, &len, &err), ERR_TOOBIG);
    assert_non_null(strstr(err.msg, "8388608"));
    sent.rows.len = LINK_BYTES_MAX;
    assert_int_equal(link_pack(&sent, &data, &len, &err), ERR_OK);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_batch),
        cmocka_unit_test(test_responses),
        cmocka_unit_test(test_malformed),
        cmocka_unit_test(test_limit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
