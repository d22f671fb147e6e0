/* SPDX-License-Identifier: Apache-2.0 */
/* gpu_error.c – recognises GPU out-of-memory errors in a failed program's output. */
#include "agent/process/streams.h"

static const char *const OUT_OF_MEMORY[] = {
    "CUDA out of memory", /* PyTorch's allocator */
    "HIP out of memory",
    "CUDA error: out of memory", /* the runtime, the driver and their libraries */
    "HIP error: out of memory",
    "CUDA_ERROR_OUT_OF_MEMORY",
    "Cuda failure 2 'out of memory'",
    "BLAS_STATUS_ALLOC_FAILED",
    "CUDNN_STATUS_ALLOC_FAILED",
    "CUDNN_STATUS_INTERNAL_ERROR_DEVICE_ALLOCATION_FAILED",
    "by allocator GPU_", /* TensorFlow, after "OOM when allocating tensor" */
    "failed to allocate memory [Op:",
    "Dst tensor is not initialized",
    "Out of memory while trying to allocate", /* XLA, for JAX and TensorFlow */
    "RESOURCE_EXHAUSTED: Failed to allocate request for",
    NULL
};
static const char *const WARNINGS[] = { "WARNING", "Warning", "warning", NULL };
/* Signs that a later traceback results from the error: a chained exception, a
 * destructor, or a launcher such as torchrun. */
static const char *const CONSEQUENCES[] = { "During handling of the above exception",
                                            "was the direct cause of",
                                            "Exception ignored",
                                            "ChildFailedError",
                                            "CalledProcessError",
                                            NULL };

static bool contains_any(struct str text, const char *const *parts)
{
    while (*parts != NULL && !str_contains(text, *parts)) {
        parts++;
    }
    return *parts != NULL;
}

bool gpu_error_is_out_of_memory(struct str output)
{
    bool is_found = false;
    struct str after = STR_LIT("");
    struct str line;
    while (str_split_next(&output, '\n', &line)) {
        if (contains_any(line, OUT_OF_MEMORY) && !contains_any(line, WARNINGS)) {
            is_found = true;
            after = output;
        }
    }
    bool has_later_error = str_contains(after, "Traceback (most recent call last)");
    return is_found && (!has_later_error || contains_any(after, CONSEQUENCES));
}
