/* SPDX-License-Identifier: Apache-2.0 */
/* test_meta.c – texts of any kind come back from YAML, and are texts to it. */
#include "tests/lib/test.h"

#include "base/mem.h"
#include "base/yaml.h"
#include "client/mlflow/meta.h"

static void check_comes_back(const char *text)
{
    struct err err = {};
    AUTO_YAML struct yaml_node *root = NULL;
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(1000);
    meta_text(&out, "before", text);
    meta_number(&out, "number", -7);
    assert_ok(yaml_parse(out.ptr, out.len, "meta.yaml", &root, &err), &err);
    const struct yaml_node *node = yaml_get(root, "before");
    assert_int_equal(yaml_scalar_kind(node), YAML_STR);
    assert_string_equal(node->text, text);
    int64_t number = 0;
    assert_code(yaml_as_i64(yaml_get(root, "number"), &number), ERR_OK);
    assert_int_equal(number, -7);
}

static void test_texts(void **)
{
    static const char *const texts[] = {
        "",
        "null",
        "yes",
        "12",
        "2026-01-01",
        "a: b",
        "- x",
        "{}",
        "# no",
        " x ",
        "a\nb\r\nc\t",
        "\"'\\x",
        "\x01\x7f",
        "ü 日本 \U0001F600",
        /* ends of line and marks of byte order, which readers would change */
        "\xc2\x85 \u2028 \u2029 \uFEFF \uFFFE",
    };
    for (size_t i = 0; i < ARRAY_LEN(texts); i++) {
        check_comes_back(texts[i]);
    }
}

static void test_members(void **)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(1000);
    AUTO_JSON json_t *object = json_pack("{s:s, s:i, s:[{s:s, s:s}]}", "a", "x", "b", 3,
                                         "c", "key", "k: 1", "value", "");
    meta_member(&out, object, "a");
    meta_member(&out, object, "b");
    meta_member(&out, object, "absent");
    meta_pairs(&out, "c", json_object_get(object, "c"));
    meta_pairs(&out, "none", NULL);
    assert_string_equal(
        strbuf_cstr(&out),
        "a: \"x\"\nb: 3\nabsent: null\nc: {\"k: 1\": \"\"}\nnone: {}\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = { TEST(test_texts), TEST(test_members) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
