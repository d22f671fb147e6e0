/* SPDX-License-Identifier: Apache-2.0 */
/* test_usage.c – what others say about the machine and its GPUs. */
#include "agent/gpu/gpu_watch.h"
#include "agent/machine/node_usage.h"
#include "agent/process/streams.h"
#include "tests/lib/test.h"

#include <math.h>

static void test_ticks_of_all_cpus(void **)
{
    struct node_ticks ticks;
    assert_true(
        node_ticks_parse("cpu  100 5 50 1000 30 0 7 3 90 0\ncpu0 1 2\n", &ticks));
    assert_int_equal(ticks.busy, 165); /* guests are in user already */
    assert_int_equal(ticks.all, 1195);
    assert_true(node_ticks_parse("cpu 1 2 3 4 5\n", &ticks)); /* an old kernel */
    static const char *const bad[] = { "", "cpu0 1 2 3 4 5\n", "cpu 1 2 3\n",
                                       "cpu 1 2 x 4 5\n" };
    for (size_t i = 0; i < ARRAY_LEN(bad); i++) {
        assert_false(node_ticks_parse(bad[i], &ticks));
    }
}

#define GIB ((uint64_t)1 << 30)

static void test_card_that_uses_the_hosts_memory(void **)
{
    struct gpu_sample sample = {};
    gpu_sample_parse(&sample,
                     STR_LIT("0, GPU-a, 96, [N/A], [N/A], 40.1, Default\n"
                             "GPU-a, 7, 100000\nGPU-a, 8, 10000\n"),
                     120 * GIB);
    assert_near(sample.devices[0].total_mib, 120 * 1024, 0);
    double others = gpu_others_mib(&sample, sample.devices, GPU_TRIALS_NONE, 0);
    assert_near(others, 110000, 0);
    assert_true(gpu_is_busy(sample.devices, others));
    vec_fini(&sample.processes);
}

static void test_lines_of_nvidia_smi(void **)
{
    struct gpu_sample sample = {};
    const struct gpu_device *device = &sample.devices[0];
    gpu_sample_parse(
        &sample, STR_LIT("1, GPU-5f8c2d4e-1234, 87, 10240, 40960, 250.12, Default\r"),
        0);
    assert_string_equal(device->index, "1");
    assert_string_equal(device->uuid, "GPU-5f8c2d4e-1234");
    assert_ptr_equal(gpu_sample_find(&sample, "GPU-5f8c"), device);
    assert_near(device->busy_percent, 87, 0);
    assert_near(device->total_mib, 40960, 0);
    assert_near(device->power_w, 250.12, 0);
    assert_false(device->is_exclusive);
    gpu_sample_parse(
        &sample,
        STR_LIT("0, GPU-a, [Not Supported], 12, 100, [N/A], Exclusive_Process"), GIB);
    assert_true(device->is_exclusive);
    assert_near(device->total_mib, 100, 0);
    assert_true(isnan(device->busy_percent));
    assert_near(device->used_mib, 12, 0);
    static const char *const bad[] = {
        "",
        "No devices were found",
        "0, GPU-a, 1, 2, 3, 4",
        "0, GPU-a, 1, 2, 3, 4, Default, 6",
        ", GPU-a, 1, 2, 3, 4, Default",
    };
    for (size_t i = 0; i < ARRAY_LEN(bad); i++) {
        gpu_sample_parse(&sample, str_from(bad[i]), 0);
        assert_int_equal(sample.len, 0);
    }
}

static void test_memory_of_other_programs(void **)
{
    static const struct {
        const char *used, *processes; /* process 7 is our trial */
        double previous, ours, others;
        enum gpu_trials trials;
        bool busy;
    } rows[] = {
        /* A desktop, a listed colleague, a hidden one, and no data. */
        { "600", "", 0, 0, 600, GPU_TRIALS_NONE, false },
        { "9000", "GPU-a, 9, 8900", 0, 0, 9000, GPU_TRIALS_NONE, true },
        { "9000", "", 0, 0, 9000, GPU_TRIALS_NONE, true },
        { "[N/A]", "", 9000, 0, 0, GPU_TRIALS_NONE, false },
        /* A colleague joins our trial, is hidden, and leaves. */
        { "9000", "GPU-a, 7, 4000\nGPU-a, 9, 5000", 0, 4000, 5000, GPU_TRIALS_LISTED,
          true },
        { "9000", "GPU-a, 7, 4000", 5000, 4000, 5000, GPU_TRIALS_LISTED, true },
        { "4000", "GPU-a, 7, 4000\nGPU-b, 9, 5000", 5000, 4000, 0, GPU_TRIALS_LISTED,
          false },
        /* Our trial freed memory between the queries. */
        { "9000", "GPU-a, 7, 500", 0, 500, 0, GPU_TRIALS_LISTED, false },
        /* It has the host's process id, no size, or no row. */
        { "9000", "GPU-a, 4711, 8700", 300, 0, 300, GPU_TRIALS_UNLISTED, false },
        { "9000", "GPU-a, 7, [N/A]", 300, 0, 300, GPU_TRIALS_UNLISTED, false },
        { "9000", "", 5000, 0, 5000, GPU_TRIALS_UNLISTED, true },
    };
    struct gpu_sample sample = {};
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        AUTO_FREE char *text = mem_printf("0, GPU-a, 0, %s, 24000, 70, Default\n"
                                          "1, GPU-b, 0, 0, 24000, 70, Default\n%s",
                                          rows[i].used, rows[i].processes);
        gpu_sample_parse(&sample, str_from(text), 0);
        for (size_t k = 0; k < sample.processes.len; k++) {
            sample.processes.ptr[k].trial = sample.processes.ptr[k].pid == 7;
        }
        double others =
            gpu_others_mib(&sample, sample.devices, rows[i].trials, rows[i].previous);
        assert_near(others, rows[i].others, 0);
        assert_near(gpu_trial_mib(&sample, sample.devices, 1), rows[i].ours, 0);
        assert_int_equal(gpu_is_busy(sample.devices, others), rows[i].busy);
    }
    vec_fini(&sample.processes);
}

#define TRACEBACK "Traceback (most recent call last):\n  File \"train.py\", line 1\n"
#define TORCH_ERROR                                                                    \
    "torch.OutOfMemoryError: CUDA out of memory. Tried to allocate 2 GiB\n"

static void test_out_of_memory_errors(void **)
{
    static const struct {
        bool expected;
        const char *output;
    } rows[] = {
        { true, TRACEBACK TORCH_ERROR },
        { true, "torch.OutOfMemoryError: HIP out of memory." },
        { true, "RuntimeError: CUDA error: CUBLAS_STATUS_ALLOC_FAILED when calling" },
        { true, "OOM when allocating tensor with shape[9] by allocator GPU_0_bfc\n" },
        { true, "RESOURCE_EXHAUSTED: Out of memory while trying to allocate 9 bytes." },
        { true, "[rank1]: " TORCH_ERROR TRACEBACK "errors.ChildFailedError:\n====\n" },
        { true, TORCH_ERROR "During handling of the above exception\n" TRACEBACK },
        { true, "XGBoostError: Memory allocation error on worker 0: std::bad_alloc" },
        { true, "cupy.cuda.memory.OutOfMemoryError: Out of memory allocating 9 bytes" },
        { true, "RuntimeError: Triton Error [CUDA]: out of memory" },
        { true,
          "ValueError: Free memory on device cuda:0 (1/31 GiB) on startup is less "
          "than desired GPU memory utilization (0.9, 28 GiB).\n" TRACEBACK
          "RuntimeError: Engine core initialization failed. See root cause above." },
        { true, "ValueError: No available memory for the cache blocks. Try increasing "
                "`gpu_memory_utilization` when initializing the engine." },
        { false, "" },
        { false, "OOM when allocating tensor with shape[9] by allocator cpu\n" },
        { false, "RuntimeError: CUDA error: uncorrectable ECC error encountered\n" },
        { false, "WARNING: CUDA out of memory, skipping the batch\nloss is NaN\n" },
        { false, TORCH_ERROR "loss=1\n" TRACEBACK "KeyError: 'lr'\n" },
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        if (gpu_error_is_out_of_memory(str_from(rows[i].output)) != rows[i].expected) {
            fail_msg("%s", rows[i].output);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_ticks_of_all_cpus),
        TEST(test_lines_of_nvidia_smi),
        TEST(test_card_that_uses_the_hosts_memory),
        TEST(test_memory_of_other_programs),
        TEST(test_out_of_memory_errors),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
