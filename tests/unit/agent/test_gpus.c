/* SPDX-License-Identifier: Apache-2.0 */
/* test_gpus.c – devices by index and UUID, and what a trial is shown. */
#include "agent/gpu/gpus.h"
#include "tests/lib/test.h"

#include <string.h>

/* The environment for the mask as text, variables ended by a space. */
static const char *env_of(const struct gpus *gpus, uint64_t mask, struct strbuf *out)
{
    strbuf_reset(out);
    uint32_t n = gpus_print_env(gpus, mask, out);
    for (size_t i = 0; i < out->len; i++) {
        if (out->ptr[i] == '\0') {
            out->ptr[i] = ' ';
            n--;
        }
    }
    assert_int_equal(n, 0);
    return strbuf_cstr(out);
}

static void test_by_index(void **)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(4096);
    struct gpus gpus;
    struct err err = {};
    assert_ok(gpus_parse(" 2, 5", "--gpus", &gpus, &err), &err);
    assert_int_equal(gpus.numbers[1], 5);
    assert_string_equal(env_of(&gpus, 1 << 5, &out),
                        "CUDA_VISIBLE_DEVICES=5 CUDA_DEVICE_ORDER=PCI_BUS_ID ");
    assert_string_equal(env_of(&gpus, 0, &out),
                        "CUDA_VISIBLE_DEVICES= CUDA_DEVICE_ORDER=PCI_BUS_ID ");
    gpus_count(2, &gpus);
    assert_string_equal(env_of(&gpus, 3, &out),
                        "CUDA_VISIBLE_DEVICES=0,1 CUDA_DEVICE_ORDER=PCI_BUS_ID ");
    assert_true(gpus_is_variable(&gpus, "CUDA_DEVICE_ORDER=FASTEST_FIRST"));
    assert_true(gpus_is_variable(&gpus, "ROCR_VISIBLE_DEVICES="));
    assert_false(gpus_is_variable(&gpus, "CUDA_VISIBLE_DEVICES_X=1"));
    assert_ok(gpus_parse("", "--gpus", &gpus, &err), &err);
    assert_int_equal(gpus.len, 0);
}

static void test_wrong_lists(void **)
{
    static const char *const bad[] = { "64",   "1,1",  "0,,1",    "0,", "-1",
                                       "gpu0", "GPU-", "GPU-a b", "0;1" };
    struct gpus gpus;
    struct err err = {};
    for (size_t i = 0; i < ARRAY_LEN(bad); i++) {
        assert_code(gpus_parse(bad[i], "--gpus", &gpus, &err), ERR_USAGE);
        assert_non_null(strstr(err.msg, bad[i]));
    }
}

/* The library of CUDA stops at the first entry that it does not know. */
static void test_as_the_driver_reads_it(void **)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(4096);
    struct gpus gpus;
    gpus_parse_visible("3,-1,0", &gpus);
    assert_int_equal(gpus.len, 1);
    gpus_parse_visible("NoDevFiles", &gpus);
    assert_int_equal(gpus.len, 0);
    gpus_parse_visible("", &gpus);
    assert_int_equal(gpus.len, 0);
    gpus_parse_visible("GPU-5f8c-1,MIG-GPU-91aa/1/0", &gpus);
    assert_int_equal(gpus.len, 2);
    assert_int_equal(gpus.numbers[1], 1);
    /* In whatever order its own environment asked for. */
    assert_string_equal(env_of(&gpus, 2, &out),
                        "CUDA_VISIBLE_DEVICES=MIG-GPU-91aa/1/0 ");
    assert_false(gpus_is_variable(&gpus, "CUDA_DEVICE_ORDER=PCI_BUS_ID"));
}

static void test_amd(void **)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(4096);
    struct gpus gpus;
    gpus_count(2, &gpus);
    gpus.variable = GPUS_BY_ROCR;
    assert_string_equal(env_of(&gpus, 2, &out), "ROCR_VISIBLE_DEVICES=1 ");
    assert_true(gpus_is_variable(&gpus, "ROCR_VISIBLE_DEVICES=0,1"));
    gpus.variable = GPUS_BY_HIP;
    assert_string_equal(env_of(&gpus, 2, &out), "HIP_VISIBLE_DEVICES=1 ");
    assert_false(gpus_is_variable(&gpus, "ROCR_VISIBLE_DEVICES=0,1"));
}

static void test_sharing_keeps_the_users_values(void **)
{
    static const char *const entries[] = { "A=1", "TF_FORCE_GPU_ALLOW_GROWTH=false",
                                           nullptr };
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(1024);
    assert_int_equal(gpus_print_sharing(gpus_sharing_unset(entries), &out), 1);
    assert_string_equal(strbuf_cstr(&out), "XLA_PYTHON_CLIENT_PREALLOCATE=false");
    assert_int_equal(gpus_print_sharing(gpus_sharing_unset(entries + 2), &out), 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_sharing_keeps_the_users_values),
        TEST(test_by_index),
        TEST(test_wrong_lists),
        TEST(test_as_the_driver_reads_it),
        TEST(test_amd),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
